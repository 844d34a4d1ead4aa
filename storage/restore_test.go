package storage_test

import (
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/storage"
	"dorisgo/storage/disk"
)

// removeAll removes the entries of a directory whose names begin with a prefix.
func removeAll(dir, prefix string) func(*testing.T, vfs.FS) {
	return func(t *testing.T, fs vfs.FS) {
		for _, name := range list(t, fs, dir) {
			if !strings.HasPrefix(name, prefix) {
				continue
			}
			if err := fs.RemoveAll(fs.PathJoin(dir, name)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func overwrite(path, text string) func(*testing.T, vfs.FS) {
	return func(t *testing.T, fs vfs.FS) { writeFile(t, fs, path, text) }
}

// closedRoot has an inline rowset in tablet 11 and a file in tablet 12.
func closedRoot(t *testing.T) (vfs.FS, disk.UUID) {
	fs := vfs.NewMem()
	e := open(t, options(fs))
	load(t, e, 2, 1, rows(1, 1, 11, 5), many(2, 1, 12, 0))
	id := e.Roots()[0].UUID
	closeEngine(t, e)
	closeEngine(t, open(t, options(fs))) // a second MANIFEST, and a table
	return fs, id
}

func TestOpenRestores(t *testing.T) {
	for name, damage := range map[string]func(*testing.T, vfs.FS){
		"no identity":        removeAll("/r1", "IDENTITY"),
		"a damaged identity": overwrite("/r1/IDENTITY", "hello"),
		"no manifest marker": removeAll("/r1/meta", "marker.manifest"),
		"no format marker":   removeAll("/r1/meta", "marker.format"),
	} {
		t.Run(name, func(t *testing.T) {
			fs, id := closedRoot(t)
			damage(t, fs)
			for range 2 {
				e := open(t, options(fs))
				wantRows(t, fs, e, 11, 2, 5)
				if root := e.Roots()[0]; root.UUID != id || root.Repaired() {
					t.Errorf("got %+v, want root %s without a loss", root, id)
				}
				closeEngine(t, e)
			}
		})
	}
}

func TestOpenGivesUpALostStoreOnlyOnRequest(t *testing.T) {
	for name, damage := range map[string]func(*testing.T, vfs.FS){
		"no Pebble":        removeAll("/r1", "meta"),
		"no MANIFEST":      removeAll("/r1/meta", "MANIFEST"),
		"a damaged DAMAGE": overwrite("/r1/DAMAGE", `{"kept":`),
	} {
		t.Run(name, func(t *testing.T) {
			fs, id := closedRoot(t)
			damage(t, fs)
			o := options(fs)
			o.AcceptLoss = []disk.UUID{{1}}
			if _, err := storage.Open(t.Context(), o); err == nil || !strings.Contains(err.Error(), "--accept-loss="+id.String()) {
				t.Fatalf("with another root's UUID: %v", err)
			}
			o.AcceptLoss = []disk.UUID{id}
			e := opened(t, o)
			if root := e.Roots()[0]; root.UUID != id || !root.Repaired() || !e.Loss().Tablet(11) {
				t.Errorf("got %+v, want root %s with a loss", root, id)
			}
			kept := "/r1/trash/" + list(t, fs, "/r1/trash")[0]
			if !strings.Contains(kept, "/damaged-") || len(list(t, fs, kept+"/unknown-12")) != 1 {
				t.Errorf("the Parquet file is not kept:\n%s", fs)
			}
		})
	}
}
