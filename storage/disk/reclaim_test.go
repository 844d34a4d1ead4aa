package disk

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/storage/record"
)

// Each key is the only one of its table, and so its first and its last.
func TestADeletedKeyLeavesTheManifest(t *testing.T) {
	for _, tables := range []int{1, 100} {
		t.Run(fmt.Sprint(tables, " tables"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fs := vfs.NewCrashableMem()
				r, err := Open(t.Context(), "/r", testOptions(fs))
				must(t, err)
				defer r.Close()
				key := func(i int) []byte { return fmt.Appendf(record.Key(record.KeyIndex), "%03d@example.com", i) }
				for i := range tables + 3 {
					must(t, errors.Join(r.DB.Set(key(i), []byte("v"), pebble.NoSync), r.DB.Compact(t.Context(), key(i), key(i+1), false)))
				}
				for i := range 3 {
					if filesWith(t, r, key(i)) == nil {
						t.Fatalf("the search does not find %s", key(i))
					}
					must(t, r.DB.Delete(key(i), pebble.NoSync))
					purge(t, r, func() {})
					if found := filesWith(t, r, key(i)); found != nil {
						t.Errorf("%s is still in %v", key(i), found)
					}
				}
				after, err := Open(t.Context(), "/r", testOptions(fs.CrashClone(vfs.CrashCloneCfg{})))
				must(t, err)
				defer after.Close()
				if v, err := after.Get(key(3)); string(v) != "v" || after.Damage().Behind {
					t.Errorf("after a crash a live key has the value %q: %v, %+v", v, err, after.Damage())
				}
			})
		})
	}
}

// Queries keep taking snapshots while a purge runs.
func TestADeletedKeyLeavesBesideSnapshots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, err := Open(t.Context(), "/r", testOptions(vfs.NewMem()))
		must(t, err)
		defer r.Close()
		// An older snapshot lets the delete reach the lowest level, where it is the first key of its table.
		key, older := []byte("ann@example.com"), r.DB.NewSnapshot()
		must(t, r.DB.Delete(key, pebble.NoSync))
		for i := range 100 {
			must(t, r.DB.Set(fmt.Append(nil, "b", i), nil, pebble.NoSync))
		}
		must(t, errors.Join(r.DB.Compact(t.Context(), []byte{0}, []byte{0xff}, false), older.Close()))
		purge(t, r, func() {
			s := r.DB.NewSnapshot()
			time.AfterFunc(time.Second, func() { s.Close() })
		})
		if found := filesWith(t, r, key); found != nil {
			t.Errorf("it is still in %v", found)
		}
		time.Sleep(2 * time.Second)
	})
}

func purge(t *testing.T, r *Root, rest func()) {
	t.Helper()
	if done, err := r.Purge(t.Context(), rest); !done || err != nil {
		t.Fatalf("the purge is not done: %v", err)
	}
	synctest.Wait()
}

func filesWith(t *testing.T, r *Root, key []byte) (found []string) {
	t.Helper()
	synctest.Wait()
	names, err := r.FS.List(r.MetaDir())
	must(t, err)
	for _, name := range names {
		f, err := r.FS.Open(r.FS.PathJoin(r.MetaDir(), name))
		must(t, err)
		data, err := io.ReadAll(f)
		must(t, errors.Join(err, f.Close()))
		if bytes.Contains(data, key) {
			found = append(found, name)
		}
	}
	return found
}
