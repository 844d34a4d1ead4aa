package meta

import "dorisgo/doriserr"

// KeepsOmitted reports whether a row keeps its value of column i when a partial update
// leaves that out; if not, it takes the default. A key column cannot be left out, unless it
// is numbered automatically.
func (t *Table) KeepsOmitted(i int) (bool, error) {
	c := &t.Columns[i]
	if c.Key && !c.AutoIncrement {
		return false, doriserr.New(doriserr.Analysis, "Partial update should include all key columns, missing: %s", c.Name)
	}
	stamped := c.OnUpdate && c.Default != nil && c.Default.Kind == DefaultCurrentTimestamp
	return !c.Key && c.Name != DeleteSignColumn && !stamped, nil
}

// NullHarm says what other data a NULL in column i destroys, "" for none. A value that
// cannot be converted must not become such a NULL.
func (t *Table) NullHarm(i int, partialUpdate bool) string {
	switch c := &t.Columns[i]; {
	case c.Key && t.Keys != DuplicateKeys:
		return "rows with NULL in their keys merge"
	case c.Name == t.Sequence():
		return "a row with NULL as its sequence value counts as the oldest"
	case partialUpdate:
		return "NULL in a partial update erases the stored value"
	}
	return ""
}
