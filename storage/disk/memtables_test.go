package disk

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestRenewedMemTablesKeepTheirRows(t *testing.T) {
	db, err := pebble.Open("", &pebble.Options{FS: vfs.NewMem(), DisableWAL: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(db.Set([]byte("k"), []byte("v"), pebble.NoSync), renewMemTables(t.Context(), db)); err != nil {
		t.Fatal(err)
	}
	if tables := db.Metrics().Total().TablesCount; tables != 1 {
		t.Errorf("the row is in %d tables", tables)
	}
	if err := db.Close(); err != nil { // it reports leaked iterators
		t.Error(err)
	}
}
