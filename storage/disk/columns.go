package disk

import (
	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// Columns returns a column list that the root has stored durably. All of its rowsets share the slice.
func (r *Root) Columns(id rowset.ColumnsID) ([]value.Column, bool) {
	stored, ok := r.columns.Load(id)
	cols, _ := stored.([]value.Column)
	return cols, ok
}

// NoteColumns says that a column list is stored durably.
func (r *Root) NoteColumns(id rowset.ColumnsID, cols []value.Column) { r.columns.Store(id, cols) }

// NewColumns are the column lists that a write must store, because its root lacks them.
type NewColumns map[rowset.ColumnsID]columnList

type columnList struct {
	encoded []byte
	decoded []value.Column
}

// Need returns a column list as a restart would read it, and adds it to n unless the root has it.
func (n NewColumns) Need(r *Root, id rowset.ColumnsID, encoded []byte) ([]value.Column, error) {
	if cols, ok := r.Columns(id); ok {
		return cols, nil
	}
	if _, ok := n[id]; !ok {
		cols, err := rowset.DecodeColumns(encoded)
		if err != nil {
			return nil, err
		}
		n[id] = columnList{encoded, cols}
	}
	return n[id].decoded, nil
}

// Put adds the lists to a batch of Root.WriteSync.
func (n NewColumns) Put(r *Root, b *record.Batch) {
	for id, list := range n {
		b.Put(record.ColumnsKey(id), list.encoded)
		b.Then(func() { r.NoteColumns(id, list.decoded) })
	}
}
