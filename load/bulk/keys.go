package bulk

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"dorisgo/meta"
	"dorisgo/value"
)

// replacesRows reports whether a row of a table overwrites values of an earlier one with its key.
func replacesRows(t *meta.Table) bool {
	return t.Keys == meta.UniqueKeys || slices.ContainsFunc(t.Columns, func(c meta.Column) bool { return c.Aggregation.Replaces() })
}

// bindKey notes what the key of a table that replaces rows consists of.
func (c *Columns) bindKey(t *meta.Table) {
	c.keys = t.KeyColumns()
	c.keyedByID = slices.Contains(c.keys, c.idAt)
	c.keyedByTime = slices.Contains(c.keys, c.timeAt) && !c.keyedByID
	c.takesDeletes = c.keyedByID && t.Keys == meta.UniqueKeys && t.Sequence() == "" &&
		!slices.ContainsFunc(c.keys, func(at int) bool { return at != c.idAt && at != c.indexAt })
}

// RefusesDeletes gives the reason why the action delete cannot remove rows of the table, or "". c may be nil.
func (c *Columns) RefusesDeletes() (reason string) {
	if c != nil && c.takesDeletes {
		return ""
	}
	return "the action delete needs a table with UNIQUE KEY(_id) or UNIQUE KEY(_id, _index), and no sequence column: create one, or delete rows with SQL"
}

// changedKey gives the reason to filter a row whose key would be stored as another, or "".
func (c *Columns) changedKey(fields [][]byte, wasRepaired bool) (reason string) {
	for _, at := range c.keys {
		switch column := &c.columns[at]; {
		case wasRepaired && bytes.ContainsRune(fields[at], utf8.RuneError):
			return fmt.Sprintf("column_name[%s], the value is not valid UTF-8", column.Name)
		case rounds(fields[at], column.Type):
			return fmt.Sprintf("column_name[%s], field type conflict: %s would change the key %.40s, so it could overwrite a different row",
				column.Name, strings.ToUpper(column.Type.String()), fields[at])
		}
	}
	return ""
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
