package storage_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/storage"
	"dorisgo/storage/pk"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

func (r *uniqueReplica) runFiles() []string {
	return slices.DeleteFunc(list(r.t, r.o.FS, "/r1/data/11"), func(name string) bool { return !strings.HasSuffix(name, ".keys") })
}

// inBackground calls Run during f, and until that has nothing more to do.
func (r *uniqueReplica) inBackground(f func()) {
	ctx, cancel := context.WithCancel(r.t.Context())
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	wg.Go(func() { r.Run(ctx) })
	f()
	time.Sleep(time.Second)
}

// TestKeyRuns: a root keeps the format of earlier releases until runs are allowed. Then they are merged
// beside publishes and reads, and leave no files behind.
func TestKeyRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newUnique(t, vfs.NewMem(), 2, 60)
		r.o.InlineLimitBytes = 1
		defer r.start().stop()
		hasFormat := func(want string) {
			rewrite(t, r.o.FS, "/r1/IDENTITY", func(b []byte) []byte {
				if !strings.Contains(string(b), want) {
					t.Errorf("got %q, want %s", b, want)
				}
				return b
			})
		}
		r.load(2, 10)
		hasFormat("format 1")
		r.AllowKeyRuns()
		r.inBackground(func() {
			for v := int64(11); v <= 60; v++ {
				r.load(v, v)
				r.checkLookups(v, v)
			}
		})
		noError(t, r.SetBootEpoch(t.Context(), 5))
		hasFormat("format 2")
		runs := storage.KeyRuns(r.Engine, uniqueTablet)
		if !runs.Complete() || runs.Len() > 10 || len(r.runFiles()) != runs.Len() {
			t.Errorf("%d runs, complete: %t, in the files %v", runs.Len(), runs.Complete(), r.runFiles())
		}
		before, estimate := runs.Bytes().Files, runs.Bytes().Live
		r.inBackground(func() { time.Sleep(time.Minute) })
		if after := runs.Bytes().Files; after > before/2 || estimate > 2*after || estimate < after/2 {
			t.Errorf("%d bytes have become %d without their history; the estimate was %d", before, after, estimate)
		}
		r.state(60, 60)
	})
}

// A Shrink that is to make room in a quota must not add to the reported size, as a flush of Pebble does.
func TestReportedSizeOfSmallRuns(t *testing.T) {
	r := newUnique(t, vfs.NewMem(), 2, 10)
	r.runs = true
	defer r.start().stop()
	shrunk := func(version int64) replica.Info {
		r.mergeKeys()
		_, err := r.Measure(t.Context(), part, uniqueTablet, version, true)
		noError(t, err)
		return replicaInfo(r.Engine, uniqueTablet)
	}
	r.load(2, 9)
	db := r.Roots()[0].DB
	noError(t, db.Flush()) // leaves Pebble no reason of its own to flush
	r.mergeKeys()
	if !storage.KeyRuns(r.Engine, uniqueTablet).Complete() {
		t.Fatal("the index has not changed to runs")
	}
	flushes := db.Metrics().Flush.Count
	shrunk(9)
	if db.Metrics().Flush.Count != flushes {
		t.Error("the Shrink has flushed Pebble")
	}
	r.load(10, 10)
	noError(t, db.Flush())
	if info := shrunk(10); info.DeadBytes <= 0 || info.DeadBytes >= info.Bytes {
		t.Errorf("%d of %d bytes are dead, with replaced keys in the index", info.DeadBytes, info.Bytes)
	}
}

// TestPublishMeetsDamagedRun: the partition continues, and the tablet gets its versions after the rebuild.
func TestPublishMeetsDamagedRun(t *testing.T) {
	r := newUnique(t, vfs.NewMem(), 0, 12)
	r.runs, r.o.InlineLimitBytes = true, 1
	r.start().load(2, 8)
	r.stop()
	for _, name := range r.runFiles() {
		noError(t, r.o.FS.Remove("/r1/data/11/"+name))
	}
	defer r.start().stop()
	r.load(9, 12)
	noError(t, storage.CheckKeys(r.Engine, uniqueTablet))
	noError(t, r.RebuildIndex(t.Context(), uniqueTablet))
	r.check(12, 12)
}

// TestKeyRunDamage: a run that is damaged gives no wrong answer, and the index is rebuilt from the rows.
func TestKeyRunDamage(t *testing.T) {
	for name, spoil := range map[string]func(r *uniqueReplica, path string){
		"missing": func(r *uniqueReplica, path string) { noError(r.t, r.o.FS.Remove(path)) },
		"short": func(r *uniqueReplica, path string) {
			rewrite(r.t, r.o.FS, path, func(b []byte) []byte { return b[:9] })
		},
		"garbled": func(r *uniqueReplica, path string) {
			rewrite(r.t, r.o.FS, path, func(b []byte) []byte { return append([]byte("xy"), b[2:]...) })
		},
	} {
		for seed := range uint64(3) {
			t.Run(fmt.Sprint(name, " ", seed), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := newUnique(t, vfs.NewMem(), seed, 12)
					r.runs = true
					r.start().load(2, 12)
					flush(t, r.Engine, uniqueTablet)
					r.stop()
					spoil(r, "/r1/data/11/"+r.runFiles()[0])
					defer r.start().stop()
					_, err := r.RowsInRange(t.Context(), lookupAt(12, 1), pk.Range{}, 1000)
					r.inBackground(func() {})
					if _, behind := errors.AsType[*replica.BehindError](err); !behind || len(r.LostIndexes()) != 1 {
						t.Fatalf("read: %v; lost: %v", err, r.LostIndexes())
					}
					noError(t, r.RebuildIndex(t.Context(), uniqueTablet))
					r.check(12, 12)
					r.state(12, 12)
					r.mergeKeys()
					if left := r.runFiles(); len(left) > 0 {
						t.Errorf("%v are left", left)
					}
				})
			})
		}
	}
}

// TestInlineRunsShareABatch: a version does not hold the row stores of all its tablets in memory.
func TestInlineRunsShareABatch(t *testing.T) {
	const tablets, keys = 4, 4 << 10
	o := options(vfs.NewMem())
	o.InlineLimitBytes, o.InlineBatchBytes = 512<<10, 256<<10
	e := opened(t, o)
	e.AllowKeyRuns()
	cols := storagetest.UniqueColumns(false)
	cols[0].RowStore = true
	b := block.New(value.Types(cols))
	for k := range int64(4 * keys) { // enough rows to change to runs
		for i, v := range []int64{1, k / 4, 0, 0} {
			b.Col(i).AppendInt64(v)
		}
		b.EndRow()
	}
	var rowsets []storage.PendingRowset
	for id := range int64(tablets) {
		rs := rows(id+1, 1, id+1)
		rs.Columns, rs.Rows, rs.Data = cols, int64(b.Rows()), block.AppendEncoded(nil, b)
		rs.Bytes, rs.Checksum = int64(len(rs.Data)), rowset.Checksum(rs.Data)
		rowsets = append(rowsets, rs)
	}
	write(t, e, 1, rowsets...)
	publish(t, e, order(2, 1, rowsets...))
	for _, rs := range rowsets {
		if size := storage.KeyRuns(e, rs.TabletID).Bytes(); size.Files == 0 {
			t.Errorf("tablet %d has %d of %d bytes in files", rs.TabletID, size.Files, size.Live)
		}
	}
}
