package meta

import "dorisgo/doriserr"

// KeepsOmitted reports whether a row keeps its value of column i when a partial update
// leaves that out; if not, it takes the default. A key column cannot be left out.
func (t *Table) KeepsOmitted(i int) (bool, error) {
	c := &t.Columns[i]
	if c.Key {
		return false, doriserr.New(doriserr.Analysis, "Partial update should include all key columns, missing: %s", c.Name)
	}
	stamped := c.OnUpdate && c.Default != nil && c.Default.Kind == DefaultCurrentTimestamp
	return c.Name != DeleteSignColumn && !stamped, nil
}
