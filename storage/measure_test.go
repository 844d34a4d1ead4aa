package storage_test

import (
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/storage"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

// A key index and its row store count towards a tablet's size, but their replaced entries do not.
func TestReplacedRowsAddNoSize(t *testing.T) {
	r := &uniqueReplica{t: t, o: options(vfs.NewMem()), stored: 4}
	defer r.start().stop()
	random := rand.New(rand.NewPCG(1, 0))
	var first int64
	for v := int64(2); v <= 5; v++ {
		b := block.New(value.Types(storagetest.UniqueColumns(false)))
		for k := range int64(10_000) {
			for i, n := range []int64{random.Int64(), k, 0, 0} {
				b.Col(i).AppendInt64(n)
			}
			b.EndRow()
		}
		r.history = append(r.history, storagetest.Upserts{Parts: []*block.Block{b}})
		r.load(v, v)
		noError(t, storage.FlushPebble(r.Engine, false))
		c, err := r.Measure(t.Context(), part, uniqueTablet, v, true)
		if v == 2 {
			first = c.Bytes
		}
		if files := r.Stats().Bytes["/r1"]; err != nil || c.Bytes <= files || c.Bytes > first*11/10 {
			t.Errorf("version %d: %d bytes with %d in files, %d at first; %v", v, c.Bytes, files, first, err)
		}
	}
}
