package load

import (
	"fmt"
	"slices"

	"dorisgo/block"
	"dorisgo/meta"
)

// keyPart is a column that decides which stored row a new one replaces: a key column or the sequence column.
type keyPart struct {
	col int
	// fields are those that it is made of, none if the load leaves the column out.
	fields   []int
	computed bool
}

// partSet has a bit for each of Mapping.parts. Those after the 64th count as given.
type partSet uint64

// bindKey lists the parts that a row can lack. given are the columns that the load names.
func (m *Mapping) bindKey(given []bool) {
	m.replaces = ReplacesRows(m.table)
	for col := range m.table.Columns {
		c := &m.table.Columns[col]
		if !c.Key && (m.partial || c.Name != m.table.Sequence()) {
			continue
		}
		p := keyPart{col: col}
		if p.fields, p.computed = m.fieldsOf(col); given[col] && len(p.fields) == 0 {
			continue // a constant
		}
		if c.Key {
			m.wholeKey |= 1 << len(m.parts)
			m.keyFields = union(m.keyFields, p.fields)
		}
		m.parts = append(m.parts, p)
	}
}

// fieldsOf are the source fields that a column's value comes from.
func (m *Mapping) fieldsOf(col int) (fields []int, computed bool) {
	if i := slices.IndexFunc(m.targets, func(t target) bool { return t.col == col }); i >= 0 {
		return []int{m.targets[i].field}, false
	}
	for _, s := range m.steps {
		if i := slices.IndexFunc(s.derived, func(d derivedColumn) bool { return d.col == col }); i >= 0 {
			return s.prog.Uses[s.derived[i].output], true
		}
	}
	return nil, false
}

func union(list, more []int) []int {
	for _, n := range more {
		if !slices.Contains(list, n) {
			list = append(list, n)
		}
	}
	return list
}

// KeyFields are the source fields that the key is made of, in the key's order. They are known only
// with the option CheckKeys. The slice is not to be changed.
func (m *Mapping) KeyFields() []int { return m.keyFields }

// GetsNewKeys reports whether the load leaves a part of each key to AUTO_INCREMENT.
func (m *Mapping) GetsNewKeys() bool { return m.newKeys }

// GivesSign reports whether a load into a UNIQUE KEY table says which of its rows are deletes.
func (m *Mapping) GivesSign() bool { return m.sign >= 0 && !m.lacksSign }

// survey notes the fields of conditions that a row has, and returns the parts for which it lacks one.
func (r *Rows) survey(lacks func(field int) bool) (lacking partSet) {
	if len(r.unseen) > 0 && !r.deleting {
		r.unseen, r.surveyed = slices.DeleteFunc(r.unseen, func(f int) bool { return !lacks(f) }), true
	}
	for i := range r.m.parts {
		if fields := r.m.parts[i].fields; fields == nil || slices.ContainsFunc(fields, lacks) {
			lacking |= 1 << i
		}
	}
	return lacking
}

// needsSurvey is a quick look at a batch, which mostly spares the survey of its rows.
func (r *Rows) needsSurvey(cs *block.Cells) bool {
	for _, p := range r.m.parts {
		if p.fields == nil {
			return true
		}
		for _, f := range p.fields {
			for ; f < len(cs.At); f += cs.Stride {
				if cs.At[f].Start == block.MissingCell {
					return true
				}
			}
		}
	}
	return len(r.unseen) > 0
}

// checkKey decides about a converted row that lacks some parts. A null that its sender has written is a
// value like any other. So is, with a warning, a part of the key that is left out: many JSON encoders omit nulls.
func (r *Rows) checkKey(b *block.Block, row int, lacking partSet) (reason string) {
	if lacking == 0 {
		return ""
	}
	m := r.m
	deletes := m.sign >= 0 && isTrue(b.Col(m.sign), row)
	for i, p := range m.parts {
		switch null := b.Col(p.col).IsNull(row); {
		case p.computed && !null: // as with coalesce
			lacking &^= 1 << i
		case null && !deletes && m.table.Columns[p.col].AutoIncrement && m.table.Columns[p.col].Key:
			return "" // its new id sets it apart
		}
	}
	whole := lacking&m.wholeKey == m.wholeKey
	for i, p := range m.parts {
		switch c, null := &m.table.Columns[p.col], b.Col(p.col).IsNull(row); {
		case lacking&(1<<i) == 0:
		case !c.Key && (!deletes || c.HasTimedDefault()):
		case !c.Key:
			return fmt.Sprintf("column_name[%s], the delete lacks this sequence value, and would lose against its row: send it in deletes too", c.Name)
		case deletes && (whole || c.AutoIncrement), null && m.replaces && whole:
			return r.keylessReason(p.col, deletes)
		case null, whole, deletes, p.fields != nil && !c.HasTimedDefault():
			r.note(row, p.col, keyless, nil)
		}
	}
	return ""
}

// checkKeys is checkKey for a batch that has been converted. It reports whether all rows pass.
func (r *Rows) checkKeys(batch *Batch) bool {
	if !r.needsSurvey(&batch.cells) {
		return true
	}
	for i := range batch.Rows() {
		if lacking := r.surveyCells(batch, i); lacking != 0 && r.checkKey(r.b, r.b.Rows()+i, lacking) != "" {
			return false
		}
	}
	return true
}

func (r *Rows) surveyCells(batch *Batch, row int) partSet {
	cells := batch.cells.At[row*batch.cells.Stride:]
	return r.survey(func(f int) bool { return cells[f].Start == block.MissingCell })
}

func (r *Rows) keylessReason(col int, deletes bool) string {
	name := r.m.table.Columns[col].Name
	if deletes {
		return fmt.Sprintf("column_name[%s], the delete lacks this key column: read it from the field that deletes have, as with %s",
			name, r.Setting("columns", fmt.Sprintf("a, b, …, %s = coalesce(a, b)", name)))
	}
	return fmt.Sprintf("column_name[%s], the row lacks this key column, and would replace other such rows: %s", name, r.keyCure(col))
}

func (r *Rows) keyCure(col int) string {
	c, orNull := &r.m.table.Columns[col], ""
	if c.Nullable {
		orNull = " (as null if that is meant)"
	}
	return fmt.Sprintf("send it in every row%s, or name its field with %s", orNull, r.Setting("columns", fmt.Sprintf("field, …, %s = field", c.Name)))
}

// ReplacesRows reports whether a row of a table overwrites values of an earlier one with its key.
func ReplacesRows(t *meta.Table) bool {
	return t.Keys == meta.UniqueKeys || t.Replaces()
}
