package bulk

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/value"
)

// Columns fills the columns that a user has given a table from the fields of the same names.
// Decode finds their values for the table as it is then. Fill parses a document again only if
// the table has changed since, or the document had to be repaired.
type Columns struct {
	// Unsuited names a column that some row has left out, because its field did not suit the column.
	Unsuited string
	// IDSeed, unless it is nil, decides the ids of the documents that have none, together with their places in the body.
	IDSeed []byte

	table   *meta.Table
	key     record.Key
	columns []meta.Column
	// index is that of the actions that name none.
	index []byte
	// byName has the columns that Decode has no value for, in lower case. objects has host for a column host.name.
	byName  map[string]int
	objects map[string]bool
	// own marks the columns of byName.
	own []bool
	// These are indexes in columns, or -1. messageAt is also -1 if that column is the user's.
	idAt, indexAt, timeAt, messageAt, docAt int

	// tokens are the values of the current row, and unplaced counts its fields that have no column.
	tokens   [][]byte
	unplaced int
	traits
	// updating says that its action is update, and hasID that the action has an _id.
	updating, hasID bool
	// offset is where the row begins in the body.
	offset int32
	// flattened has "host." if the row has something else than an object for host.
	flattened []string

	// notes are by record.Row.Note, which counts from 1.
	notes []note
	noted []notedToken
}

// traits are what is known of a document besides its tokens.
type traits struct {
	// whole says that each field has a column, and untimed that the column time gets the time of arrival.
	whole, untimed bool
	hasMessage     bool
}

// note is what Decode has found in a document. Its tokens are Columns.noted[first:end].
type note struct {
	id, index  record.Text
	first, end int32
	traits
}

type notedToken struct {
	text   record.Text
	column int32
}

// ColumnsOf is nil if the rows are not documents, or if the table has just the columns that Decode fills.
func ColumnsOf(rows *record.Table, t *meta.Table, index string) *Columns {
	if rows.Layout != layout {
		return nil
	}
	if c, _ := rows.Notes.(*Columns); c != nil && c.table == t {
		return c
	}
	columns, key := t.Visible(), record.KeyOf(t, layout)
	if !key.Replaces && !slices.ContainsFunc(columns, isOwn) && find(columns, "doc") >= 0 {
		return nil
	}
	c := &Columns{
		table: t, key: key, columns: columns, index: []byte(index), byName: map[string]int{}, objects: map[string]bool{},
		own: make([]bool, len(columns)), tokens: make([][]byte, len(columns)),
		idAt: find(columns, record.IDColumn), indexAt: find(columns, record.IndexColumn),
		timeAt: find(columns, "time"), messageAt: find(columns, "message"), docAt: find(columns, "doc"),
	}
	for i, column := range columns {
		if c.own[i] = isOwn(column) || i == c.idAt; !c.own[i] {
			continue
		}
		name := strings.ToLower(column.Name)
		c.byName[name] = i
		for end := range name {
			if name[end] == '.' {
				c.objects[name[:end]] = true
			}
		}
	}
	if c.messageAt >= 0 && c.own[c.messageAt] {
		c.messageAt = -1
	}
	return c
}

func find(columns []meta.Column, name string) int {
	return slices.IndexFunc(columns, func(c meta.Column) bool { return strings.EqualFold(c.Name, name) })
}

// isOwn is false for the columns that Decode fills, and for those that the table numbers itself:
// a field that happens to be named id would overwrite the row that was given its number.
func isOwn(c meta.Column) bool {
	switch strings.ToLower(c.Name) {
	case "time", "message", "_id":
		return !record.String.Fits(c.Type)
	}
	return !strings.EqualFold(c.Name, "doc") && !c.AutoIncrement
}

// fillsTime reports whether the table has a column for the time that Decode finds.
func (c *Columns) fillsTime() bool { return c.timeAt >= 0 && !c.own[c.timeAt] }

// parse is document.parse, and makes the document the current row. c may be nil.
func (c *Columns) parse(d *document, text []byte, now int64) bool {
	if c == nil {
		return d.parse(text, now, nil)
	}
	clear(c.tokens)
	c.unplaced, c.flattened = 0, c.flattened[:0]
	isObject := d.parse(text, now, c)
	c.untimed = c.fillsTime() && d.stamp.value == nil
	// Automatic partitions are planned by the time that Decode has found.
	if c.untimed && d.doubtful != nil && !c.table.Partitioning.Auto && couldBeTime(value.Unquote(d.doubtful)) {
		c.tokens[c.timeAt], c.untimed = d.doubtful, false
		c.unplaced--
	}
	if c.fillsTime() && c.lacksColumn(&d.stamp) {
		c.unplaced--
	}
	if c.messageAt >= 0 && c.lacksColumn(&d.message) {
		c.unplaced--
	}
	c.whole, c.hasMessage = c.unplaced == 0, d.message.value != nil
	if c.key.OnlyID && c.docAt >= 0 && d.message.value != nil && string(d.message.name) != "message" {
		c.tokens[c.docAt] = text // an update must know which field the message came from
	}
	return isObject
}

func (c *Columns) lacksColumn(m *member) bool {
	_, has := c.byName[string(m.name)]
	return m.value != nil && !has
}

// collect finds the columns for a field of the current row, and for the fields within it.
func (c *Columns) collect(path, token []byte) {
	name := path
	if slices.ContainsFunc(path, func(b byte) bool { return b-'A' < 26 || b >= utf8.RuneSelf }) {
		name = bytes.ToLower(path)
	}
	at, placed := c.byName[string(name)]
	switch {
	case placed && c.tokens[at] == nil:
		c.tokens[at] = token
	case placed: // of two spellings, the column's own counts
		c.unplaced++
		if c.columns[at].Name == string(path) {
			c.tokens[at] = token
		}
	}
	switch isParent := c.objects[string(name)]; {
	case isParent && token[0] == '{':
		eachMember(token, func(m member) { c.collect(slices.Concat(path, []byte("."), m.name), m.value) })
		return
	case isParent:
		c.flattened = append(c.flattened, string(name)+".")
	}
	if !placed {
		c.unplaced++
	}
}

// note keeps the current row, whose tokens lie in the body, for the open row of b. It returns about how many bytes that takes.
func (c *Columns) note(b *record.Batch, id, index record.Text) int {
	const noteBytes, tokenBytes = 36, 16
	first := len(c.noted)
	for at, token := range c.tokens {
		if token != nil {
			c.noted = append(c.noted, notedToken{b.Within(token), int32(at)})
		}
	}
	c.notes = append(c.notes, note{id, index, int32(first), int32(len(c.noted)), c.traits})
	b.Open().Note = int32(len(c.notes))
	return noteBytes + tokenBytes*(len(c.noted)-first)
}

// source takes apart the lines of a good row.
func (c *Columns) source(b *record.Batch, row *record.Row) (a action, doc []byte) {
	line, doc, _ := bytes.Cut(b.Bytes(row.Source), []byte("\n"))
	a, _ = readAction(line, c.index)
	return a, doc
}

// recall makes a good row the current one.
func (c *Columns) recall(b *record.Batch, row *record.Row) (id, index []byte, wasRepaired bool) {
	if row.Note > 0 && c.notes != nil {
		n := &c.notes[row.Note-1]
		clear(c.tokens)
		for _, t := range c.noted[n.first:n.end] {
			c.tokens[t.column] = b.Bytes(t.text)
		}
		c.traits = n.traits
		return b.Bytes(n.id), b.Bytes(n.index), false
	}
	a, sent := c.source(b, row)
	text := repaired(sent)
	wasRepaired = !bytes.Equal(text, sent)
	if a.kind == record.Update {
		text, _, _ = readUpdate(text)
	}
	c.parse(&document{}, text, time.Now().UnixMicro())
	return a.id, a.index, wasRepaired
}

// Fill sets the fields of a good row for the user's columns, or gives the reason to filter it.
func (c *Columns) Fill(b *record.Batch, row *record.Row, fields [][]byte) (reason string) {
	id, index, wasRepaired := c.recall(b, row)
	c.whole, c.updating = c.whole && (len(id) == 0 || c.idAt >= 0), row.Action == record.Update
	c.offset = row.Source.Start
	if reason := c.setFields(id, index, fields); reason != "" {
		return reason
	}
	return c.key.CheckDocument(fields, wasRepaired)
}

// Omit reports whether the row that was just filled may do without a field that does not suit its column,
// and sets Unsuited if so. That loses nothing while the field stays in doc. c may be nil.
func (c *Columns) Omit(at int) bool {
	if c == nil || c.updating || c.docAt < 0 || at >= len(c.columns) {
		return false
	}
	column := &c.columns[at]
	inDoc := c.own[at] && at != c.idAt && at != c.indexAt && !strings.EqualFold(column.Name, "message")
	hasDefault := column.Default != nil && column.Default.Kind != meta.DefaultNull
	// An aggregate outlasts the document, and retention may soon drop a row in the wrong partition.
	aggregated := column.Aggregation != value.NoAggregation && !column.Aggregation.Replaces()
	needed := aggregated || slices.Contains(c.table.Partitioning.Columns, at) || c.table.NullHarm(at, false) != ""
	if !inDoc || needed || !column.Nullable && !hasDefault {
		return false
	}
	c.Unsuited = column.Name
	return true
}

// Spares reports whether the row that was just filled does without Decode's value for a column.
// at is -1 for one that the table lacks. c may be nil.
func (c *Columns) Spares(at int) bool {
	return c != nil && (at < 0 && c.whole || at >= 0 && (c.own[at] || c.tokens[at] != nil))
}

// setFields sets the fields that the current row has tokens for, and _id and _index.
func (c *Columns) setFields(id, index []byte, fields [][]byte) (reason string) {
	if c.indexAt >= 0 {
		c.setText(c.indexAt, index, fields)
	}
	switch {
	case c.idAt >= 0 && len(id) > 0:
		c.setText(c.idAt, id, fields)
	case c.makesIDs() && c.tokens[c.idAt] == nil:
		c.setText(c.idAt, c.makeID(), fields)
	}
	for i, token := range c.tokens {
		if token == nil {
			continue
		}
		column := &c.columns[i]
		fields[i] = field(token, column.Type)
		switch {
		case !losesFraction(fields[i], column.Type):
		case c.Omit(i):
			fields[i] = load.Missing
		default:
			return fmt.Sprintf("column_name[%s], field type conflict: the value is a float, and the column is %s", column.Name, strings.ToUpper(column.Type.String()))
		}
	}
	return ""
}

// makesIDs reports whether documents without an id get one, as in Elasticsearch. Otherwise they would replace each other.
func (c *Columns) makesIDs() bool { return c.key.HasID && record.String.Fits(c.columns[c.idAt].Type) }

func (c *Columns) makeID() []byte {
	const idBytes = 20
	if c.IDSeed == nil {
		return []byte(rand.Text()[:idBytes])
	}
	sum := sha256.Sum256(binary.LittleEndian.AppendUint32(slices.Clip(c.IDSeed), uint32(c.offset)))
	return base32.StdEncoding.AppendEncode(nil, sum[:])[:idBytes]
}

// setText gives a column a text of the action. The usual type needs no token to be coerced from.
func (c *Columns) setText(at int, text []byte, fields [][]byte) {
	if c.columns[at].Type.Kind == value.VarChar {
		fields[at], c.tokens[at] = text, nil
	} else {
		c.tokens[at] = value.AppendQuoted(nil, text)
	}
}

// field is a token as the text for a column, nil for NULL. It coerces as Elasticsearch does.
func field(token []byte, t value.Type) []byte {
	if value.IsNullToken(token) {
		return nil
	}
	text := value.Unquote(token)
	switch {
	case t.IsJSON():
		return token
	case t.Kind == value.Array && token[0] != '[':
		return slices.Concat([]byte("["), token, []byte("]"))
	case len(text) == 0 && record.Integer.Fits(t):
		return nil
	case (t.Kind == value.Date || t.Kind == value.DateTime) && !isCompactDate(text):
		if micros, ok := epoch(text); ok {
			return record.AppendTime(nil, micros)
		}
	}
	return text
}

func isCompactDate(text []byte) bool {
	return (len(text) == len("20060102") || len(text) == len("20060102150405")) && bytes.IndexByte(text, '.') < 0
}

// losesFraction finds a number that a load would cut to an integer, which could be another row's key.
func losesFraction(text []byte, t value.Type) bool {
	if !record.Integer.Fits(t) || record.Float.Fits(t) || !bytes.ContainsAny(text, ".eE") {
		return false
	}
	x, err := strconv.ParseFloat(string(text), 64)
	return err == nil && x != math.Trunc(x)
}
