// Package bulk decodes the body of Elasticsearch's _bulk: a line with an action, a line with its
// document, and so on. An index is a table, and each action a row, in the order of the body.
package bulk

import (
	"bytes"
	"regexp"
	"slices"
	"time"
	"unicode/utf8"

	"dorisgo/doriserr"
	"dorisgo/load/record"
	"dorisgo/value"
	"dorisgo/value/jsonscan"
)

var layout = &record.Layout{
	Columns: []record.Column{{Name: "time", Type: "DATETIME(6) NOT NULL"}, {Name: "message", Type: "STRING"}, {Name: "doc", Type: "VARIANT"}},
	Key:     1, Time: "time", Searched: "message",
}

// messageKeys are where shippers put the text of a log line. The first that has a string counts.
var messageKeys = []string{"message", "log", "msg"}

// dated matches the end of an index of one day, such as logstash-2026.03.04. A partition does that job here.
var dated = regexp.MustCompile(`[-_.]\d{4}[-.]\d\d[-.]\d\d$`)

// likelyDated matches the other spellings of a day or an hour. They may as well be a customer's number.
var likelyDated = regexp.MustCompile(`[-_.](19|20)\d\d[-_.]?(0[1-9]|1[0-2])[-_.]?(0[1-9]|[12]\d|3[01])([-_.]([01]\d|2[0-3]))?$`)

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
	// table is the name for the table of the action's index.
	table []byte
}

type action struct {
	name      string
	index, id []byte
}

func (d *decoder) line() (line []byte) {
	line, d.rest, _ = bytes.Cut(d.rest, []byte("\n"))
	return line
}

// item begins a row for an action and its document. It is false if the action is malformed.
func (d *decoder) item() bool {
	line := d.line()
	if !bytes.Equal(line, d.last) {
		a, ok := readAction(line, d.index)
		if !ok {
			return false
		}
		if !bytes.Equal(a.index, d.action.index) {
			d.table = d.undated(a.index)
		}
		d.action = a
	}
	a := &d.action
	d.last = line
	d.b.Begin(d.table, layout)
	switch {
	case a.name == "update":
		d.b.Reject("the action update is not supported: use index or create, and change rows with SQL")
		d.line()
	case a.name != "delete":
		d.document(d.line())
	case len(a.id) == 0:
		d.b.Reject("the action delete needs an _id")
	default:
		d.b.Delete()
	}
	if a.id != nil {
		d.b.Put([]byte("_id"), record.String, d.b.Copy(a.id))
	}
	return true
}

// readAction ignores the keys after the first, as Elasticsearch 8 does. A bad character is left to cost its row.
func readAction(line, index []byte) (a action, ok bool) {
	outer := value.NewEntries(value.Map, line)
	if end, _ := jsonscan.Value(line, 0, value.MaxJSONDepth); end < 0 || jsonscan.SkipSpace(line, end) < len(line) || !outer.Next() {
		return a, false
	}
	a = action{name: string(value.Unquote(outer.Key)), index: index}
	e := value.NewEntries(value.Map, outer.Value)
	for e.Next() {
		switch key := string(value.Unquote(e.Key)); {
		case value.IsNullToken(e.Value):
		case key == "_index":
			a.index = value.Unquote(e.Value)
		case key == "_id":
			a.id = value.Unquote(e.Value)
		}
	}
	return a, !e.Malformed() && slices.Contains([]string{"index", "create", "update", "delete"}, a.name)
}

// undated is an index without the date at its end. In doubt, a table of the whole name decides.
func (d *decoder) undated(index []byte) []byte {
	const longest = 255 // in Elasticsearch
	if n := len(index); n == 0 || n > longest || index[n-1] < '0' || index[n-1] > '9' {
		return index
	}
	if end := len(index) - len("-2026.03.04"); end > 0 && dated.Match(index[end:]) {
		return index[:end]
	}
	if at := likelyDated.FindIndex(index); at != nil && at[0] > 0 && (d.b.Exists == nil || !d.b.Exists(record.PlainName(string(index)))) {
		return index[:at[0]]
	}
	return index
}

// repaired has U+FFFD for each half of an emoji, and for bytes that are not UTF-8.
func repaired(doc []byte) []byte {
	if !utf8.Valid(doc) {
		doc = bytes.ToValidUTF8(doc, []byte("\uFFFD"))
	}
	return jsonscan.ReplaceHalfSurrogates(doc)
}

// knownFields are the tokens of a document that the columns of every table come from.
type knownFields struct {
	messageKey, message []byte
	// stamp is nil if micros is the time of arrival. doubtful is a field named time that was not taken.
	stamp, doubtful []byte
	micros          int64
	badStamp        bool
}

func scan(doc []byte, now int64) knownFields {
	k, rank, best := knownFields{micros: now}, len(messageKeys), likely
	var stamp []byte
	for e := value.NewEntries(value.Map, doc); e.Next(); {
		switch key := string(value.Unquote(e.Key)); {
		case key == "@timestamp" && !value.IsNullToken(e.Value) && string(e.Value) != unsetTime:
			stamp = e.Value
		case stamp == nil && (key == "timestamp" || key == "time" || key == "timereported"):
			if micros, c := guessTime(key, e.Value, now); c >= best {
				k.stamp, k.micros, best = e.Value, micros, c
			} else if key == "time" {
				k.doubtful = e.Value
			}
		case e.Value[0] == '"':
			if i := slices.Index(messageKeys[:rank], key); i >= 0 {
				rank, k.messageKey, k.message = i, e.Key, e.Value
			}
		}
	}
	if stamp != nil {
		micros, ok := timestamp(stamp)
		k.stamp, k.micros, k.badStamp = stamp, micros, !ok
	}
	return k
}

// document puts the values of a row. The message is taken out of the document, or most of a log would be stored twice.
func (d *decoder) document(doc []byte) {
	asSent := value.ValidJSON(doc)
	if !asSent {
		doc = repaired(doc)
	}
	if !asSent && !value.ValidJSON(doc) || doc[jsonscan.SkipSpace(doc, 0)] != '{' {
		d.b.Reject("the document is not a JSON object on one line, of at most %d levels", value.MaxJSONDepth)
		return
	}
	k := scan(doc, d.now)
	if k.badStamp {
		d.b.Reject("column_name[time], the @timestamp %.40q is neither a time in ISO 8601 nor milliseconds since 1970", value.Unquote(k.stamp))
	}
	d.b.PutTime(k.micros)
	switch {
	case k.message != nil:
		d.b.Put([]byte("message"), record.String, d.b.Copy(value.Unquote(k.message)))
		before, after := doc[:cap(doc)-cap(k.messageKey)], doc[cap(doc)-cap(k.message)+len(k.message):]
		d.b.Put([]byte("doc"), record.Document, d.b.Make(func(dst []byte) []byte { return appendJoined(dst, before, after) }))
	case asSent:
		d.b.Put([]byte("doc"), record.Document, d.b.Within(doc))
	default:
		d.b.Put([]byte("doc"), record.Document, d.b.Copy(doc))
	}
}

// appendJoined appends what stood before and after a member of an object, without the member's comma.
func appendJoined(dst, before, after []byte) []byte {
	before, cut := bytes.CutSuffix(bytes.TrimSpace(before), []byte(","))
	if !cut {
		after = bytes.TrimPrefix(bytes.TrimSpace(after), []byte(","))
	}
	return append(append(dst, before...), after...)
}
