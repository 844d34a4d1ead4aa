package record

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/value"
)

const (
	// IDColumn and IndexColumn together identify a document.
	IDColumn, IndexColumn = "_id", "_index"
	// nanosColumn is the key column that keeps apart the points of one microsecond, in a table that has it.
	nanosColumn = "time__ns"
)

// Key has the rules by which no row silently replaces a different one in a stored table. Its
// methods give the reason to filter a row, or "". One goroutine uses it.
type Key struct {
	table *meta.Table
	// Columns are those by which rows replace or join each other, nil if they never do.
	Columns []int
	// Replaces says that a row overwrites values of an earlier one with its key.
	Replaces bool
	// HasID says that they are documents, and that _id is part of that key. OnlyID says that an
	// action's _id and _index suffice to find a row and change it.
	HasID, OnlyID bool
	// Warning is set once a row that was let pass may have overwritten a different one.
	Warning string
	// These are among Columns, or -1.
	timeAt, nanosAt int
	// timeName is what the layout calls the time. hasOtherTime says that the key has a DATE or DATETIME of another name.
	timeName     string
	hasOtherTime bool
	// inexact are the key columns that may store two values as one.
	inexact   []int
	documents bool
	nanos     [3]byte
}

// KeyOf is the key of a stored table, for rows of a layout.
func KeyOf(t *meta.Table, l *Layout) Key {
	k := Key{table: t, timeAt: -1, nanosAt: -1, timeName: l.Time, documents: l.Documents}
	if t.Keys == meta.DuplicateKeys {
		return k
	}
	k.Columns, k.Replaces = t.KeyColumns(), load.ReplacesRows(t)
	others := len(k.Columns)
	for _, at := range k.Columns {
		c := &t.Columns[at]
		switch strings.ToLower(c.Name) {
		case IDColumn:
			k.HasID, others = k.Replaces && l.Documents, others-1
		case IndexColumn:
			others--
		case l.Time:
			k.timeAt = at
		case nanosColumn:
			k.nanosAt = at
		default:
			k.hasOtherTime = k.hasOtherTime || isTimeType(c)
		}
		if kind := c.Type.Kind; kind == value.Date || kind == value.DateTime || kind == value.Decimal || at == k.timeAt && c.Type.IsVar() {
			k.inexact = append(k.inexact, at)
		}
	}
	k.OnlyID = k.HasID && others == 0 && t.Keys == meta.UniqueKeys && t.Sequence() == ""
	if k.nanosAt >= 0 {
		k.inexact = slices.DeleteFunc(k.inexact, func(at int) bool {
			return at == k.timeAt && t.Columns[at].Type.IsInstant() && t.Columns[at].Type.Scale == value.MaxDateTimeScale
		})
	}
	if !k.Replaces || k.HasID || len(k.inexact) == 0 {
		k.inexact = nil
	}
	return k
}

// RefusesAction checks that a delete or an update can find its row, and that a create overwrites none.
func (k *Key) RefusesAction(a Action) (reason string) {
	if a == Create && k.HasID && k.table.Keys != meta.UniqueKeys {
		return "the action create could overwrite a document of an AGGREGATE KEY table: use the action index, or a UNIQUE KEY table"
	}
	if k.OnlyID || a != Delete && a != Update {
		return ""
	}
	return fmt.Sprintf("the action %s needs a table with UNIQUE KEY(_id) or UNIQUE KEY(_id, _index), and no sequence column: create one, or %[1]s rows with SQL", a)
}

// Complete sets the field for time__ns, and checks that a row has a key. A part that it lacks is NULL, with a warning:
// points leave out tags, and many JSON encoders nulls. A Guard keeps such a row from overwriting a different one.
func (k *Key) Complete(row *Row, fields [][]byte) (reason string) {
	var lacking *meta.Column
	given := false
	for _, at := range k.Columns {
		c, field := &k.table.Columns[at], fields[at]
		switch missing := load.IsMissing(field); {
		case field != nil && !missing:
			given = given || !strings.EqualFold(c.Name, IndexColumn)
		case c.AutoIncrement:
			return ""
		case at == k.nanosAt:
			fields[at] = strconv.AppendInt(k.nanos[:0], int64(row.Nanos), 10)
		case lacking == nil && (!missing || !hasDefault(c)):
			lacking = c
		}
	}
	switch {
	case lacking == nil:
	case !lacking.Nullable || k.Replaces && !given:
		return fmt.Sprintf("column_name[%s], the row has no value for this key column, so it could overwrite a different row: send one, or give the column a DEFAULT", lacking.Name)
	case k.Warning == "":
		k.Warning = fmt.Sprintf("some rows have no value for the key column %s, so rows that differ only there count as one: send one, or give the column a DEFAULT", lacking.Name)
	}
	return ""
}

// CheckDocument checks that a document's key is stored as it was sent. repaired says that its bad characters were replaced.
func (k *Key) CheckDocument(fields [][]byte, repaired bool) (reason string) {
	if !k.Replaces {
		return ""
	}
	for _, at := range k.Columns {
		switch c := &k.table.Columns[at]; {
		case repaired && bytes.ContainsRune(fields[at], utf8.RuneError):
			return fmt.Sprintf("column_name[%s], the value is not valid UTF-8", c.Name)
		case rounds(fields[at], c.Type):
			return fmt.Sprintf("column_name[%s], field type conflict: %s would change the key %.40s, so it could overwrite a different row",
				c.Name, strings.ToUpper(c.Type.String()), fields[at])
		}
	}
	return ""
}

// GetsNewID reports whether AUTO_INCREMENT will give row n of b a key of its own.
func (k *Key) GetsNewID(b *block.Block, n int) bool {
	return slices.ContainsFunc(k.Columns, func(at int) bool { return k.table.Columns[at].AutoIncrement && b.Col(at).IsNull(n) })
}

// rounds finds a number that a DECIMAL or BOOLEAN column takes, but cannot hold.
func rounds(text []byte, t value.Type) bool {
	if t.Kind != value.Decimal && t.Kind != value.Boolean {
		return false
	}
	x, err := strconv.ParseFloat(string(text), 64)
	_, fraction, _ := strings.Cut(strconv.FormatFloat(x, 'f', -1, 64), ".")
	return err == nil && (len(fraction) > int(t.Scale) || t.Kind == value.Boolean && x != 0 && x != 1)
}
