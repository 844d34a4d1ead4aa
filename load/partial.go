package load

import (
	"fmt"
	"slices"

	"dorisgo/block"
	"dorisgo/value"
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
	return &Partial{Omitted: r.m.omitted, Flexible: r.m.kept != nil, NewKeys: keys, Filter: func(reason string, line []byte) {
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

// omitByRow lets each row omit other columns, and adds the column that says which.
func (m *Mapping) omitByRow() {
	m.kept = make([]bool, len(m.types))
	for col := range m.kept {
		m.kept[col], _ = m.table.KeepsOmitted(col) // a key keeps nothing
	}
	m.types = append(slices.Clip(m.types), value.Type{Kind: value.String})
}

// keeps reports whether a column keeps its stored value if a row lacks its field.
func (m *Mapping) keeps(col int) bool { return m.kept != nil && m.kept[col] }

// appendOmitted notes which columns a row omits, or gives the reason to filter it. For a
// computed column that is provisional, until omitsDerived.
func (r *Rows) appendOmitted(b *block.Block, lacks func(field int) bool) (reason string) {
	m := r.m
	r.omitted = append(r.omitted[:0], make([]byte, len(m.kept))...)
	for _, col := range m.omitted {
		r.omitted[col] = 1
	}
	for _, t := range m.targets {
		switch c := &m.table.Columns[t.col]; {
		case !lacks(t.field):
		case m.kept[t.col]:
			r.omitted[t.col] = 1
		case m.flexible && c.Key && !c.AutoIncrement:
			return fmt.Sprintf("The key columns can not be omitted in flexible partial update, missing key column: %s", c.Name)
		}
	}
	for _, s := range m.steps {
		for _, d := range s.derived {
			if m.kept[d.col] && slices.ContainsFunc(s.prog.Uses[d.output], lacks) {
				r.omitted[d.col] = 1
			}
		}
	}
	b.Col(len(m.kept)).AppendBytes(r.omitted)
	return ""
}

// omitsDerived decides whether a staged row omits a computed column: it does if it lacks a
// field of the expression, and the result is NULL or a set without members.
func (r *Rows) omitsDerived(row, col int, null bool) bool {
	if !r.m.keeps(col) {
		return false
	}
	omitted := r.stage.cols.Col(len(r.m.kept)).Raw(row)
	if !null {
		omitted[col] = 0
	}
	return omitted[col] == 1
}
