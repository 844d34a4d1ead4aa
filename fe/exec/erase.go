package exec

import (
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

// checkErase refuses an id that would erase more than the statement says. SHOW CATALOG
// RECYCLE BIN prints all three ids side by side, so the wrong one is easily copied.
func (s *Session) checkErase(e *ddl.EraseRecycled) error {
	var tables []*meta.Table
	s.srv.Node.View(func(st *meta.State) {
		tables = append(tables, st.Tables(0)...)
		for _, r := range st.RecycledTables() {
			tables = append(tables, r.Table)
		}
	})
	for _, t := range tables {
		switch {
		case t.DBID == e.ID && e.Kind != "dbid":
			return doriserr.New(doriserr.Analysis, "%d is a DbId: see SHOW CATALOG RECYCLE BIN", e.ID)
		case t.ID == e.ID && e.Kind != "tableid":
			return doriserr.New(doriserr.Analysis, "%d is a TableId: see SHOW CATALOG RECYCLE BIN", e.ID)
		}
	}
	return nil
}
