package write

import (
	"slices"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/value"
)

// checkQuota refuses rows for a database that is at its quota. It is asked before a load is acknowledged, and never
// for the rows of a WAL. What frees space passes: deletes, and the histories that retention waits for.
// rows is nil if they are not decoded.
func (w *Writer) checkQuota(t *meta.Table, rows *block.Block) error {
	db, _ := w.Tables.Catalog.DatabaseByID(t.DBID)
	err := db.CheckNotFull()
	if err == nil || t.IsHistory || rows != nil && onlyDeletes(t, rows) {
		return nil
	}
	return err
}

func onlyDeletes(t *meta.Table, rows *block.Block) bool {
	sign := slices.IndexFunc(t.Stored(), func(c value.Column) bool { return c.DeleteSign })
	for row := range rows.Rows() {
		if sign < 0 || rows.Col(sign).Int64(row) == 0 {
			return false
		}
	}
	return true
}
