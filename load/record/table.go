package record

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"dorisgo/sql/ddl"
)

// Column is a column as it is created.
type Column struct {
	// Type is SQL.
	Name, Type string
}

// Layout is what all tables of one kind begin with.
type Layout struct {
	Columns []Column
	// Key is how many of the columns sort the rows.
	Key int
	// Time names the column that chooses the partition. Searched names the one with an index
	// of its words, if there is one.
	Time, Searched string
}

// Table is one table's part of a Batch. Once the batch is decoded, each of its tables may be used
// by another goroutine.
type Table struct {
	Name   string
	Layout *Layout
	// Columns are the layout's, then those that rows have brought.
	Columns []Column
	// Rows are indexes in Batch.Rows. Good counts those that the decoder did not reject.
	Rows []int32
	Good int
	// Bytes is about the size of the rows.
	Bytes int64
	// Err is why the table's load failed. Its rows may have been stored nevertheless.
	Err error

	// byName has the columns by their folded names.
	byName map[string]int
	// lastRow is, for each column, the last row that had a value for it, counted from 1.
	lastRow []int32
}

// usualColumns is how many columns a table has room for at first. Many requests have only one row.
const usualColumns = 24

// reset makes t an empty table, in the memory that it has.
func (t *Table) reset(name string, l *Layout) {
	if t.byName == nil {
		t.Columns, t.byName, t.lastRow = make([]Column, 0, usualColumns), make(map[string]int, usualColumns), make([]int32, 0, usualColumns)
	}
	clear(t.byName)
	*t = Table{Name: name, Layout: l, Columns: t.Columns[:0], Rows: t.Rows[:0], byName: t.byName, lastRow: t.lastRow[:0]}
	for _, c := range l.Columns {
		t.add(folded(c.Name), c)
	}
}

func (t *Table) add(key string, c Column) {
	t.byName[key] = len(t.Columns)
	t.Columns, t.lastRow = append(t.Columns, c), append(t.lastRow, 0)
}

// formerName is sent as a string. If the next column had that name before a reset, it needs no copy and no check.
func (t *Table) formerName(sent []byte) (name string, same bool) {
	if former := t.Columns[len(t.Columns):cap(t.Columns)]; len(sent) > 0 && len(former) > 0 && former[0].Name == string(sent) {
		return former[0].Name, true
	}
	return string(sent), false
}

// truncate forgets all but the first n columns.
func (t *Table) truncate(n int) {
	for _, c := range t.Columns[n:] {
		delete(t.byName, folded(c.Name))
	}
	t.Columns, t.lastRow = t.Columns[:n], t.lastRow[:n]
}

// folded is equal for two names exactly if strings.EqualFold holds, by which SQL compares columns.
func folded(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= utf8.RuneSelf {
			least := r
			for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
				least = min(least, other)
			}
			r = least
		}
		if 'A' <= r && r <= 'Z' {
			r += 'a' - 'A'
		}
		return r
	}, name)
}

// PlainName is a sender's name for a database or table as SQL can have it: _ replaces each
// character that no name may contain, and precedes one that cannot be the first.
func PlainName(name string) string {
	if ddl.CheckTableName(name) == nil {
		return name
	}
	var plain strings.Builder
	for i, r := range name {
		switch {
		case unicode.IsLetter(r):
		case !unicode.IsNumber(r) && !unicode.IsMark(r) && r != '-':
			r = '_'
		case i == 0:
			plain.WriteByte('_')
		}
		plain.WriteRune(r)
	}
	return plain.String()
}
