// Package bulk decodes the body of Elasticsearch's _bulk: a line with an action, a line with its
// document, and so on. An index is a table, and each action a row, in the order of the body.
package bulk

import (
	"bytes"
	"regexp"
	"slices"
	"strconv"
	"time"

	"dorisgo/doriserr"
	"dorisgo/load/record"
	"dorisgo/value"
)

var layout = &record.Layout{
	Columns: []record.Column{{Name: "time", Type: "DATETIME(6) NOT NULL"}, {Name: "message", Type: "STRING"}, {Name: "doc", Type: "VARIANT"}},
	Key:     1, Time: "time", Searched: "message",
}

// messageKeys are where shippers put the text of a log line. The first that has a string counts.
var messageKeys = []string{"message", "log", "msg"}

// dated matches the end of an index of one day, such as logstash-2026.03.04. A partition does that job here.
var dated = regexp.MustCompile(`[-_.]\d{4}[-.]\d\d[-.]\d\d$`)

// Decode reads the body of a batch. index is that of the actions that name none, and now the time
// of the documents that have none. A malformed action is an error, since nobody knows what follows it.
func Decode(b *record.Batch, index string, now time.Time) error {
	d := decoder{b: b, rest: b.Body(), index: []byte(index), now: now.UnixMicro()}
	for {
		d.rest = bytes.TrimLeft(d.rest, " \t\r\n")
		start := d.rest
		if len(start) == 0 {
			return nil
		}
		if !d.item() {
			line := 1 + bytes.Count(b.Body()[:b.Within(start).Start], []byte("\n"))
			return doriserr.New(doriserr.DataQuality, `line %d is not an action such as {"index": {"_index": "logs"}}`, line)
		}
		if err := b.End(b.Within(bytes.TrimRight(start[:len(start)-len(d.rest)], "\r\n"))); err != nil {
			return err
		}
	}
}

// Action is the name of the action of a row that Decode has added.
func Action(b *record.Batch, r *record.Row) []byte {
	line, _, _ := bytes.Cut(b.Bytes(r.Source), []byte("\n"))
	e := value.NewEntries(value.Map, line)
	e.Next()
	return value.Unquote(e.Key)
}

type decoder struct {
	b           *record.Batch
	rest, index []byte
	now         int64
	// last is the line of the last action, which most bodies repeat, and action what it says.
	last   []byte
	action action
}

type action struct {
	name      string
	table, id []byte
}

func (d *decoder) line() (line []byte) {
	line, d.rest, _ = bytes.Cut(d.rest, []byte("\n"))
	return line
}

// item begins a row for an action and its document. It is false if the action is malformed.
func (d *decoder) item() bool {
	line := d.line()
	if !bytes.Equal(line, d.last) && !d.readAction(line) {
		return false
	}
	a := &d.action
	d.last = line
	d.b.Begin(a.table, layout)
	if a.name == "update" || a.name == "delete" {
		d.b.Reject("the action %s is not supported: use index or create, and change rows with SQL", a.name)
	}
	if a.name != "delete" {
		d.document(d.line())
	}
	if a.id != nil {
		d.b.Put([]byte("_id"), record.String, d.b.Copy(a.id))
	}
	return true
}

func (d *decoder) readAction(line []byte) bool {
	outer := value.NewEntries(value.Map, line)
	if !value.ValidJSON(line) || !outer.Next() {
		return false
	}
	a := action{name: string(value.Unquote(outer.Key)), table: d.index}
	e := value.NewEntries(value.Map, outer.Value)
	for e.Next() {
		switch key := string(value.Unquote(e.Key)); {
		case value.IsNullToken(e.Value):
		case key == "_index":
			a.table = value.Unquote(e.Value)
		case key == "_id":
			a.id = value.Unquote(e.Value)
		}
	}
	const dateBytes = len("-2026.03.04")
	if end := len(a.table) - dateBytes; end > 0 && dated.Match(a.table[end:]) {
		a.table = a.table[:end]
	}
	d.action = a
	return !e.Malformed() && !outer.Next() && slices.Contains([]string{"index", "create", "update", "delete"}, a.name)
}

// document puts the values of a row. The message is taken out of the document, or most of a log would be stored twice.
func (d *decoder) document(doc []byte) {
	e := value.NewEntries(value.Map, doc)
	if e.Malformed() || !value.ValidJSON(doc) {
		d.b.Reject("the document is not a JSON object on one line, in UTF-8, of at most %d levels", value.MaxJSONDepth)
		return
	}
	var messageKey, message, stamp []byte
	micros, rank := d.now, len(messageKeys)
	for e.Next() {
		switch key := string(value.Unquote(e.Key)); {
		case key == "@timestamp" && !value.IsNullToken(e.Value):
			stamp = value.Unquote(e.Value)
		case e.Value[0] != '"':
		case key == "timestamp" || key == "time" || key == "timereported": // these may mean anything, so only one form counts
			if t, err := time.Parse(time.RFC3339, string(value.Unquote(e.Value))); err == nil && t.Year() > 1970 {
				micros = t.UnixMicro()
			}
		default:
			if i := slices.Index(messageKeys[:rank], key); i >= 0 {
				rank, messageKey, message = i, e.Key, e.Value
			}
		}
	}
	if stamp != nil {
		micros = d.timestamp(stamp)
	}
	d.b.PutTime(micros)
	if message == nil {
		d.b.Put([]byte("doc"), record.Document, d.b.Within(doc))
		return
	}
	d.b.Put([]byte("message"), record.String, d.b.Copy(value.Unquote(message)))
	before, after := doc[:cap(doc)-cap(messageKey)], doc[cap(doc)-cap(message)+len(message):]
	d.b.Put([]byte("doc"), record.Document, d.b.Make(func(dst []byte) []byte { return appendJoined(dst, before, after) }))
}

// appendJoined appends what stood before and after a member of an object, without the member's comma.
func appendJoined(dst, before, after []byte) []byte {
	before, cut := bytes.CutSuffix(bytes.TrimSpace(before), []byte(","))
	if !cut {
		after = bytes.TrimPrefix(bytes.TrimSpace(after), []byte(","))
	}
	return append(append(dst, before...), after...)
}

// timestamp reads milliseconds since 1970 or a date, which is in UTC unless it names a zone.
func (d *decoder) timestamp(text []byte) int64 {
	const farMillis = 1e15 // beyond the years that PutTime takes
	if millis, err := strconv.ParseFloat(string(text), 64); err == nil && -farMillis < millis && millis < farMillis {
		return int64(millis * 1000)
	}
	micros, err := value.ParseDateTime(text, value.MaxDateTimeScale, time.UTC)
	if err != nil {
		d.b.Reject("column_name[time], the @timestamp %.40q is neither a time in ISO 8601 nor milliseconds since 1970", text)
	}
	return micros
}
