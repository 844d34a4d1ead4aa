package load

import (
	"fmt"

	"dorisgo/block"
)

// NewKeys is what a partial update does with a key that the table lacks.
type NewKeys uint8

// AppendNewKeys inserts a row with defaults, or filters it if a NOT NULL column has none.
// FilterNewKeys always filters it, and RefuseNewKeys fails the load.
const (
	AppendNewKeys NewKeys = iota
	FilterNewKeys
	RefuseNewKeys
)

// Partial describes a load that changes only some columns of a UNIQUE KEY table. In its
// blocks the others hold their defaults, or NULL even if they are NOT NULL.
type Partial struct {
	// Omitted are the indexes of the columns that no row gives.
	Omitted []int
	// Flexible blocks have one more column, with a byte for each of the table's: 1 if the
	// row omits it, else 0.
	Flexible bool
	NewKeys  NewKeys
	// Filter takes back a row of a block. If it is nil, such a row fails the load.
	Filter func(reason string, line []byte)
}

// Partial describes the load if it is a partial update, and is nil otherwise.
func (r *Rows) Partial(keys NewKeys) *Partial {
	if !r.m.partial {
		return nil
	}
	return &Partial{Omitted: r.m.omitted, Flexible: r.m.flexible, NewKeys: keys, Filter: func(reason string, line []byte) {
		r.counts.Loaded--
		r.filter(place{}, reason, line)
	}}
}

// omit leaves a column out of a partial update.
func (m *Mapping) omit(col int) error {
	m.fills = append(m.fills, fill{col, m.templates.Col(col)})
	keeps, err := m.table.KeepsOmitted(col)
	if keeps {
		m.omitted = append(m.omitted, col)
	}
	return err
}

// appendOmitted notes which columns a row of a flexible update omits, or gives the reason
// to filter it.
func (r *Rows) appendOmitted(b *block.Block, fields [][]byte) (reason string) {
	omitted := make([]byte, len(r.m.table.Columns))
	for _, t := range r.m.targets {
		if !isMissing(fields[t.field]) {
			continue
		}
		if keeps, err := r.m.table.KeepsOmitted(t.col); err != nil {
			return fmt.Sprintf("The key columns can not be omitted in flexible partial update, missing key column: %s", r.m.table.Columns[t.col].Name)
		} else if keeps {
			omitted[t.col] = 1
		}
	}
	b.Col(len(omitted)).AppendBytes(omitted)
	return ""
}
