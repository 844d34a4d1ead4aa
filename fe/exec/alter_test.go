package exec

import (
	"testing"

	"dorisgo/meta"
)

// A backend that still knows a dropped table gives it the Stream Loads for the next one of its name.
func TestBackendsKnowOfADropBeforeItsClient(t *testing.T) {
	w, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db")
	for _, drop := range []string{"DROP TABLE t3", "DROP DATABASE db"} {
		must(t, run, createT3, drop)
		w.View(func(st *meta.State) {
			for _, be := range st.Backends() {
				if got, _ := w.catalogs.Load(be.ID); got != st.CatalogIndex() {
					t.Errorf("%s: backend %d has confirmed index %v, want %d", drop, be.ID, got, st.CatalogIndex())
				}
			}
		})
	}
}

func TestTheRecycleBinShowsNoSizeThatItDoesNotKnow(t *testing.T) {
	_, session := start(t)
	r := must(t, session("root"), "CREATE DATABASE db", "USE db", createT3, "DROP TABLE t3", "SHOW CATALOG RECYCLE BIN WHERE RowCount = '' AND DataSize = ''")
	if len(r.Rows) != 1 {
		t.Error("no backend has reported, and the table has a size")
	}
}
