package bulk

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/value"
)

// Columns fills the columns that a user has given a table from the fields of the same names.
// Decode cannot, since it runs before the tables are known.
type Columns struct {
	columns []meta.Column
	// index is that of the actions that name none.
	index []byte
	// byName has the columns that Decode has no value for, in lower case. objects has host for a column host.name.
	byName  map[string]int
	objects map[string]bool
	// own marks the columns of byName.
	own []bool
	// These are indexes in columns, or -1.
	idAt, indexAt, timeAt int
	// keys are nil unless rows replace each other. keyedByID says that _id is one, and keyedByTime that time is, without _id.
	keys                                 []int
	keyedByID, keyedByTime, takesDeletes bool
	// timeIsFixed says that partitions have been planned by the time that Decode has found.
	timeIsFixed bool

	// tokens are the values of the current row. whole says that they are all that was sent.
	tokens [][]byte
	whole  bool
}

// ColumnsOf is nil if the rows are not documents, or if the table has just the columns that Decode fills.
func ColumnsOf(rows *record.Table, t *meta.Table, index string) *Columns {
	if rows.Layout != layout {
		return nil
	}
	columns, replaces := t.Visible(), replacesRows(t)
	if !replaces && !slices.ContainsFunc(columns, isOwn) && find(columns, "doc") >= 0 {
		return nil
	}
	c := &Columns{
		columns: columns, index: []byte(index), byName: map[string]int{}, objects: map[string]bool{},
		own: make([]bool, len(columns)), tokens: make([][]byte, len(columns)),
		idAt: find(columns, "_id"), indexAt: find(columns, "_index"), timeAt: find(columns, "time"), timeIsFixed: t.Partitioning.Auto,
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
	if replaces {
		c.bindKey(t)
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

// Fill sets the fields of a good row for the user's columns, or gives the reason to filter it.
func (c *Columns) Fill(source []byte, fields [][]byte) (reason string) {
	line, sent, _ := bytes.Cut(source, []byte("\n"))
	doc := repaired(sent)
	a, _ := readAction(line, c.index)
	known := scan(doc, time.Now().UnixMicro())
	clear(c.tokens)
	c.whole = a.id == nil || c.idAt >= 0
	if c.timeAt >= 0 && !c.own[c.timeAt] && known.stamp == nil {
		if !c.timeIsFixed && couldBeTime(value.Unquote(known.doubtful)) {
			c.tokens[c.timeAt], known.stamp = known.doubtful, known.doubtful
		} else if c.keyedByTime {
			return "column_name[time], the document has no value for this key column, so it could overwrite a different row: send @timestamp"
		}
	}
	c.collect(nil, doc, &known)
	c.identify(a)
	for i, token := range c.tokens {
		if token == nil {
			continue
		}
		column := &c.columns[i]
		if fields[i] = field(token, column.Type); losesFraction(fields[i], column.Type) {
			return fmt.Sprintf("column_name[%s], field type conflict: the value is a float, and the column is %s", column.Name, strings.ToUpper(column.Type.String()))
		}
	}
	return c.changedKey(fields, !bytes.Equal(doc, sent))
}

// Spares reports whether the row that was just filled does without Decode's value for a column.
// at is -1 for one that the table lacks. c may be nil.
func (c *Columns) Spares(at int) bool {
	return c != nil && (at < 0 && c.whole || at >= 0 && (c.own[at] || c.tokens[at] != nil))
}

// collect finds the tokens in an object. prefix is its path, with a dot.
func (c *Columns) collect(prefix, object []byte, known *knownFields) {
	for e := value.NewEntries(value.Map, object); e.Next(); {
		path := value.Unquote(e.Key)
		if prefix != nil {
			path = slices.Concat(prefix, path)
		}
		name := bytes.ToLower(path)
		at, placed := c.byName[string(name)]
		switch {
		case placed && c.tokens[at] == nil:
			c.tokens[at] = e.Value
		case placed: // of two spellings, the column's own counts
			if c.whole = false; c.columns[at].Name == string(path) {
				c.tokens[at] = e.Value
			}
		case sameToken(e.Value, known.stamp):
			placed = c.timeAt >= 0 && !c.own[c.timeAt]
		case sameToken(e.Value, known.message):
			at = find(c.columns, "message")
			placed = at >= 0 && !c.own[at]
		}
		if e.Value[0] == '{' && c.objects[string(name)] {
			c.collect(slices.Concat(path, []byte(".")), e.Value, known)
		} else if !placed {
			c.whole = false
		}
	}
}

func sameToken(a, b []byte) bool { return len(b) > 0 && &a[0] == &b[0] }

// identify sets _index and _id. Like Elasticsearch it makes up an id, or the documents without one would replace each other.
func (c *Columns) identify(a action) {
	if c.indexAt >= 0 {
		c.tokens[c.indexAt] = value.AppendQuoted(nil, a.index)
	}
	const idBytes = 20
	switch {
	case c.idAt >= 0 && len(a.id) > 0:
		c.tokens[c.idAt] = value.AppendQuoted(nil, a.id)
	case c.keyedByID && c.tokens[c.idAt] == nil && record.String.Fits(c.columns[c.idAt].Type):
		c.tokens[c.idAt] = strconv.AppendQuote(nil, rand.Text()[:idBytes])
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
