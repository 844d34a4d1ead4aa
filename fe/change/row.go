package change

import (
	"bytes"
	"slices"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/value"
)

// row is a row of a block. The zero row is none.
type row struct {
	b *block.Block
	i int
}

func (r row) exists() bool { return r.b != nil }

func (r row) equal(o row) bool {
	if !r.exists() || !o.exists() {
		return r.exists() == o.exists()
	}
	for c := range r.b.NumCols() {
		if !r.same(o, c) {
			return false
		}
	}
	return true
}

func (r row) same(o row, column int) bool {
	a, b := r.b.Col(column), o.b.Col(column)
	return a.IsNull(r.i) == b.IsNull(o.i) && bytes.Equal(a.Raw(r.i), b.Raw(o.i))
}

func (r row) bytes() (n int) {
	for c := 0; r.exists() && c < r.b.NumCols(); c++ {
		n += len(r.b.Col(c).Raw(r.i))
	}
	return n
}

// appendTo copies the row, and returns the copy.
func (r row) appendTo(b *block.Block) row {
	b.AppendRow(r.b, r.i)
	return lastRow(b)
}

func lastRow(b *block.Block) row { return row{b, b.Rows() - 1} }

// table is a table with the places of its special columns, -1 for those that it lacks.
type table struct {
	*meta.Table
	types, keyTypes []value.Type
	keyCols         []int
	sign, sequence  int
}

func newTable(def *meta.Table) *table {
	cols := def.Stored()
	t := &table{
		Table: def, types: value.Types(cols),
		sign:     slices.IndexFunc(cols, func(c value.Column) bool { return c.DeleteSign }),
		sequence: slices.IndexFunc(cols, func(c value.Column) bool { return c.Sequence }),
	}
	for i, c := range cols {
		if c.Key {
			t.keyCols, t.keyTypes = append(t.keyCols, i), append(t.keyTypes, c.Type)
		}
	}
	return t
}

func (t *table) keyOf(r row) string { return string(r.b.AppendKey(nil, t.keyCols, r.i)) }

// live is r, or no row if r is a delete.
func (t *table) live(r row) row {
	if r.exists() && r.b.Col(t.sign).Int64(r.i) != 0 {
		return row{}
	}
	return r
}

// replaces reports whether a later write wins over old, as storage will decide.
func (t *table) replaces(later, old row) bool {
	if t.sequence < 0 || !old.exists() {
		return true
	}
	a, b := later.b.Col(t.sequence), old.b.Col(t.sequence)
	return b.IsNull(old.i) || !a.IsNull(later.i) && value.Compare(a.Type(), a.Raw(later.i), b.Raw(old.i)) >= 0
}

// appendDelete appends the row that deletes old. It keeps old's sequence value, to win over it.
func (t *table) appendDelete(dst *block.Block, old row) {
	for i := range t.Columns {
		switch c := &t.Columns[i]; {
		case i == t.sign:
			dst.Col(i).AppendInt64(1)
		case !c.Key && c.Type.IsVar() && !c.Type.IsJSON() && !c.Type.IsNested() && !c.Type.IsSet():
			dst.Col(i).AppendBytes(nil)
		default:
			dst.Col(i).AppendFrom(old.b.Col(i), old.i)
		}
	}
	dst.EndRow()
}

// keySet is distinct keys of a table, in the order in which they were added.
type keySet struct {
	table *table
	// values has the key columns, ids their encodings and index the place of each id.
	values *block.Block
	ids    []string
	index  map[string]int
}

func (t *table) newKeys() *keySet {
	return &keySet{table: t, values: block.New(t.keyTypes), index: map[string]int{}}
}

// add adds the key in some columns of r, and returns its place.
func (k *keySet) add(r row, cols []int) int {
	id := string(r.b.AppendKey(nil, cols, r.i))
	if at, ok := k.index[id]; ok {
		return at
	}
	for i, c := range cols {
		k.values.Col(i).AppendFrom(r.b.Col(c), r.i)
	}
	k.values.EndRow()
	k.index[id], k.ids = len(k.ids), append(k.ids, id)
	return len(k.ids) - 1
}

// addAll adds a block of key columns, and returns k.
func (k *keySet) addAll(keys *block.Block) *keySet {
	cols := block.ColumnNumbers(keys.NumCols())
	for i := range keys.Rows() {
		k.add(row{keys, i}, cols)
	}
	return k
}

// arrange finds the row of each key among rows.
func (k *keySet) arrange(rows *block.Block) []row {
	out := make([]row, len(k.ids))
	for i := range rows.Rows() {
		if at, ok := k.index[k.table.keyOf(row{rows, i})]; ok {
			out[at] = row{rows, i}
		}
	}
	return out
}
