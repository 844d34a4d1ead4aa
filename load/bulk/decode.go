// Package bulk decodes the body of Elasticsearch's _bulk: a line with an action, a line with its
// document, and so on. An index is a table, and each action a row, in the order of the body.
package bulk

import (
	"bytes"
	"regexp"
	"time"

	"dorisgo/doriserr"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/value"
)

var layout = &record.Layout{
	Columns: []record.Column{{Name: "time", Type: "DATETIME(6) NOT NULL"}, {Name: "message", Type: "STRING"}, {Name: "doc", Type: "VARIANT"}},
	Key:     1, Time: "time", Searched: "message", Documents: true,
}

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
		if err := b.Reserve(d.noted); err != nil {
			return err
		}
		if err := b.End(b.Within(bytes.TrimRight(start[:len(start)-len(d.rest)], "\r\n"))); err != nil {
			return err
		}
	}
}

type decoder struct {
	b           *record.Batch
	rest, index []byte
	now         int64
	// last is the line of the last action, which most bodies repeat, and action what it says.
	last   []byte
	action action
	// table is the name for the table of the action's index, and indexText that index in the batch.
	table     []byte
	indexText record.Text
	// noted is the memory that the notes of the open row take.
	noted int
}

type action struct {
	kind      record.Action
	index, id []byte
	// condition names the key that makes the action depend on the stored document's version, if it has one.
	condition string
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
			d.table, d.indexText = d.undated(a.index), record.Text{}
		}
		d.action = a
	}
	a := &d.action
	d.last, d.noted = line, 0
	d.b.Begin(d.table, layout)
	row, id := d.b.Open(), d.b.Copy(a.id)
	row.Action = a.kind
	if a.condition != "" {
		d.b.Reject("%s is not supported, and without it the document could replace a newer one: leave it out, and give the table a sequence column to keep the newest", a.condition)
	}
	if len(a.id) == 0 && (a.kind == record.Update || a.kind == record.Delete) {
		d.b.Reject("the action %s needs an _id", a.kind)
	}
	if a.kind != record.Delete {
		d.document(d.line(), id)
	}
	if a.id != nil {
		d.b.Put([]byte(record.IDColumn), record.String, id)
	}
	return true
}

var actions = map[string]record.Action{"index": record.Index, "create": record.Create, "update": record.Update, "delete": record.Delete}

// readAction ignores the keys after the first, as Elasticsearch 8 does. A bad character is left to cost its row.
func readAction(line, index []byte) (a action, ok bool) {
	var first member
	isObject := eachMember(line, func(m member) {
		if first.key == nil {
			first = m
		}
	})
	kind, known := actions[string(first.name)]
	a = action{kind: kind, index: index}
	ok = eachMember(first.value, func(m member) {
		switch name := string(m.name); {
		case value.IsNullToken(m.value):
		case name == record.IndexColumn:
			a.index = value.Unquote(m.value)
		case name == record.IDColumn:
			a.id = value.Unquote(m.value)
		case name == "version", name == "if_seq_no", name == "if_primary_term":
			a.condition = name
		}
	})
	if a.kind == record.Create && len(a.id) == 0 {
		a.kind = record.CreateWithoutID
	}
	return a, isObject && known && ok
}

// undated is an index without the date at its end. In doubt, it keeps the date if a table has the whole name.
func (d *decoder) undated(index []byte) []byte {
	const longest = 255 // in Elasticsearch
	if n := len(index); n == 0 || n > longest || index[n-1] < '0' || index[n-1] > '9' {
		return index
	}
	if end := len(index) - len("-2026.03.04"); end > 0 && dated.Match(index[end:]) {
		return index[:end]
	}
	at := likelyDated.FindIndex(index)
	if at == nil || at[0] == 0 || d.find(record.PlainName(string(index))) != nil {
		return index
	}
	return index[:at[0]]
}

func (d *decoder) find(table string) *meta.Table {
	if d.b.Find == nil {
		return nil
	}
	return d.b.Find(table)
}

// columns are those of the table that the open row is likely to go to. They may be nil.
func (d *decoder) columns() *Columns {
	t := d.b.Open().Table
	if t == nil {
		return nil
	}
	c, known := t.Notes.(*Columns)
	if !known {
		if stored := d.find(t.Name); stored != nil {
			c = ColumnsOf(t, stored, string(d.index))
		}
		t.Notes = c
	}
	return c
}

// document puts the values of a row. The message is taken out of the document, or most of a log would be stored twice.
func (d *decoder) document(sent []byte, id record.Text) {
	text, reason := repaired(sent), ""
	asSent := sameToken(text, sent)
	if d.action.kind == record.Update {
		if text, _, reason = readUpdate(text); reason != "" {
			d.b.Reject("%s", reason)
		}
	}
	var doc document
	c := d.columns()
	switch isObject := c.parse(&doc, text, d.now); {
	case !isObject:
		d.b.Reject("the document is not a JSON object on one line, of at most %d levels", value.MaxJSONDepth)
		return
	case doc.badStamp:
		d.b.Reject("%s", doc.stampReason())
	case c != nil && asSent:
		if c.indexAt >= 0 && d.indexText == (record.Text{}) {
			d.indexText = d.b.Copy(d.action.index)
		}
		d.noted = c.note(d.b, id, d.indexText)
	}
	keep := d.b.Copy
	if asSent {
		keep = d.b.Within
	}
	d.b.PutTime(doc.micros)
	d.b.Open().Nanos, d.b.Open().Untimed = nanosOf(doc.stamp.value), doc.stamp.value == nil
	if doc.message.value == nil {
		d.b.Put([]byte("doc"), record.Document, keep(text))
		return
	}
	message := value.Unquote(doc.message.value)
	if !sameToken(message, doc.message.value[1:]) {
		keep = d.b.Copy
	}
	d.b.Put([]byte("message"), record.String, keep(message))
	d.b.Put([]byte("doc"), record.Document, d.b.Make(doc.appendRest))
}
