package storage_test

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/storage"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// TestPartialModel is TestUniqueModel with partial updates.
func TestPartialModel(t *testing.T) {
	for seed := uint64(firstPartial); seed < firstPartial+effort.Pick[uint64](1, 2, 4); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { uniqueModel(t, seed, nil) })
	}
}

// TestPartialFiles: whole rowsets leave no file of the pending ones, and old rows that
// cannot be read leave a hole, not a stuck partition.
func TestPartialFiles(t *testing.T) {
	const dir = "/r1/data/11/"
	r := newUnique(t, vfs.NewMem(), firstPartial+2, 5)
	r.o.InlineLimitBytes = 1
	defer r.start().stop()
	r.load(2, 4)
	if len(list(t, r.o.FS, dir)) == r.Stats().Files {
		t.Error("pending files went before their publish was durable")
	}
	r.load(5, 5)
	noError(t, r.SyncPublished(t.Context()))
	files := list(t, r.o.FS, dir)
	if n := r.Stats().Files; len(files) != n {
		t.Errorf("%d files for %d rowsets", len(files), n)
	}
	for _, name := range files {
		noError(t, r.o.FS.Remove(dir+name))
	}
	if r.load(6, 6); r.hole() != 6 {
		t.Errorf("hole %d, want 6", r.hole())
	}
}

// TestPartialOverAddedColumn: a row that is older than a column keeps what readers saw there.
func TestPartialOverAddedColumn(t *testing.T) {
	o := options(vfs.NewMem())
	row := func(v int64, cols []value.Column, texts ...string) storage.PendingRowset {
		b, rs := block.New(value.Types(cols)), rows(v, v, uniqueTablet, 0)
		for i, text := range texts {
			noError(t, b.Col(i).AppendText([]byte(text), &block.ConvertOptions{}))
		}
		b.EndRow()
		rs.Columns, rs.Data = cols, block.AppendEncoded(nil, b)
		rs.Bytes, rs.Checksum = int64(len(rs.Data)), rowset.Checksum(rs.Data)
		return rs
	}
	cols := storagetest.UniqueColumns(false)
	cols[0].Default = new("42")
	update := row(3, append(cols, rowset.GivenColumn), "7", "1", "1", "0", "ogggi")
	e := open(t, o)
	load(t, e, 2, 2, row(2, cols[1:], "1", "0", "0"))
	write(t, e, 3, update)
	closeEngine(t, e)
	e = open(t, o)
	publish(t, e, order(3, 3, update))
	closeEngine(t, e)
	wantRows(t, o.FS, opened(t, o), uniqueTablet, 3, 42)
}
