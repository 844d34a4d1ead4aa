package storage_test

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
)

// finished is the rowset of a version in tablet 11, as a file whose one row counts as so many
// bytes.
func finished(version, bytes int64) storage.PendingRowset {
	rs := rows(version, version, 11, version)
	b, _ := decodeRows(cols, rs.Data) // it was just encoded
	rs.Data = storagetest.Parquet(cols, b)
	rs.File, rs.Bytes, rs.Checksum = true, bytes, rowset.Checksum(rs.Data)
	return rs
}

func TestFinishedFileIsStoredAsItIs(t *testing.T) {
	fs := vfs.NewCrashableMem()
	o := options(fs)
	e := opened(t, o)
	damaged := finished(2, 10)
	damaged.Checksum++
	if err := e.WritePending(t.Context(), 2, 1, []storage.PendingRowset{damaged}); !doriserr.Is(err, doriserr.Corrupt) {
		t.Errorf("a file with another checksum: %v", err)
	}
	rs := finished(2, 10)
	write(t, e, 2, rs)

	crashed := fs.CrashClone(vfs.CrashCloneCfg{})
	e = opened(t, options(crashed))
	publish(t, e, order(2, 2, rs))
	wantRows(t, crashed, e, 11, 2, 2)
	if f := files(t, e, 11, 2); len(f) != 1 || f[0].Bytes != int64(len(rs.Data)) || f[0].RowBytes != 10 {
		t.Errorf("the tablet has %+v", f)
	}
}

// largeMerges fails each merge of large files with err, and never ends it by itself if that is nil.
type largeMerges struct {
	rowio.Codec
	err error
}

func failLargeMerges(err error) func(rowio.Codec) rowio.Codec {
	return func(c rowio.Codec) rowio.Codec { return largeMerges{c, err} }
}

func (c largeMerges) Write(ctx context.Context, path string, spec *rowfile.Spec) (parquet.Info, error) {
	if slices.ContainsFunc(spec.Inputs, func(f rowfile.Input) bool { return f.RowBytes > 1<<30 }) {
		if c.err == nil {
			<-ctx.Done()
		}
		return parquet.Info{}, cmp.Or(c.err, ctx.Err())
	}
	return c.Codec.Write(ctx, path, spec)
}

// TestALargeMergeHoldsUpNothing: neither the merges of new files nor the removal of its tablet.
func TestALargeMergeHoldsUpNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options(vfs.NewMem())
		o.Now, o.WrapCodec, o.CompactMinFiles, o.CompactMaxBytes = time.Now, failLargeMerges(nil), 3, 1<<40
		e := opened(t, o)
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- e.Run(ctx) }()
		for i, bytes := range []int64{2 << 30, 2 << 30, 2 << 30, 100, 100, 100} {
			v := int64(i) + 2
			load(t, e, v, v, finished(v, bytes))
			time.Sleep(time.Minute)
		}
		if n := len(files(t, e, 11, 7)); n != 4 {
			t.Errorf("%d files, want the 3 large ones and 1 of the others", n)
		}
		if err := e.RemoveReplica(t.Context(), 11, 0); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Minute)
		if failures := e.Failures(); len(failures) > 0 || e.Stats().Files > 0 {
			t.Errorf("after the removal: %v, %+v", failures, e.Stats())
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// TestSmallMergesHideNoFailureOfALargeOne, which would leave the backend looking healthy.
func TestSmallMergesHideNoFailureOfALargeOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, broken := options(vfs.NewMem()), errors.New("broken")
		o.Now, o.WrapCodec, o.CompactMinFiles, o.CompactMaxBytes = time.Now, failLargeMerges(broken), 3, 1<<40
		e := opened(t, o)
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- e.Run(ctx) }()
		for i, bytes := range []int64{2 << 30, 2 << 30, 2 << 30, 100, 100, 100} {
			v := int64(i) + 2
			load(t, e, v, v, finished(v, bytes))
			time.Sleep(30 * time.Second)
			if f := e.Failures(); i >= 2 && (len(f) != 1 || !errors.Is(f[0].Err, broken)) {
				t.Errorf("the failures at version %d: %v", v, f)
			}
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// TestInlineRowsetsDoNotKeepFilesApart: small loads between large ones are flushed early.
func TestInlineRowsetsDoNotKeepFilesApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options(vfs.NewMem())
		o.Now = time.Now
		e := opened(t, o)
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- e.Run(ctx) }()
		for v := int64(2); v < 100; v += 2 {
			load(t, e, v, v, finished(v, 1000))
			load(t, e, v+1, v+1, rows(v+1, v+1, 11, v+1))
			time.Sleep(time.Minute)
			if n := e.Stats().MostFiles; n > 15 {
				t.Errorf("%d files at version %d", n, v)
			}
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

func TestSlowDownGrowsWithTheBacklog(t *testing.T) {
	e := opened(t, options(vfs.NewMem()))
	version, total := int64(1), time.Duration(0)
	for _, tt := range []struct {
		files, bytes int64
		want         time.Duration
	}{
		{16, 64 << 20, 0}, {17, 64 << 20, 1024 * time.Millisecond}, {17, 1 << 20, 16 * time.Millisecond}, {18, 64 << 20, 2048 * time.Millisecond},
		{20, 2048, 125 * time.Microsecond}, {48, 64 << 20, 3 * time.Second},
	} {
		for ; version <= tt.files; version++ {
			load(t, e, version+1, version+1, finished(version+1, 1<<20))
		}
		if got, backlog := e.SlowDown(1, []storage.PendingRowset{finished(99, tt.bytes)}); got != tt.want || backlog != got {
			t.Errorf("%d bytes behind %d files: %v, %v of it for their size, want %v", tt.bytes, tt.files, got, backlog, tt.want)
		}
		total += tt.want
	}
	compact(t, e, 11)
	if got, _ := e.SlowDown(1, []storage.PendingRowset{finished(99, 64<<20)}); got != 0 || e.Stats().SlowedDown != total {
		t.Errorf("%v after the compaction; %v in all, want %v", got, e.Stats().SlowedDown, total)
	}
}

// TestSmallCommitsSlowDownBeforeTheyAreRefused: nothing is flushed here.
func TestSmallCommitsSlowDownBeforeTheyAreRefused(t *testing.T) {
	o := options(vfs.NewMem())
	o.FlushRowsets, o.MaxVersions = 5, 20
	e := opened(t, o)
	want := map[int64]time.Duration{1: 0, 10: 0, 15: 750 * time.Millisecond, 20: 3 * time.Second}
	next := []storage.PendingRowset{rows(99, 99, 11, 1)}
	for n := int64(1); n <= 20; n++ {
		load(t, e, n+1, n, rows(n, n, 11, n))
		got, backlog := e.SlowDown(1, next)
		if d, ok := want[n]; ok && got != d || backlog != 0 {
			t.Errorf("behind %d rowsets: %v, %v of it for their size, want %v", n, got, backlog, d)
		}
	}
	check(t, e.Flush(t.Context(), 11))
	if got, _ := e.SlowDown(1, next); got != 0 {
		t.Errorf("after the flush: %v", got)
	}
}

// TestWritesArePacedToFitIntoMemory: there is room for 400 rowsets, each of which stays for 300 s.
func TestWritesArePacedToFitIntoMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options(vfs.NewMem())
		o.RowsetMemory, o.StaleSweep = 160_000, 300*time.Second
		e := opened(t, o)
		burst, _ := e.SlowDown(1, make([]storage.PendingRowset, 102))
		if next, _ := e.SlowDown(1, make([]storage.PendingRowset, 2)); burst != 0 || next != 2*time.Second {
			t.Errorf("the burst waits %v, and the next two rowsets %v", burst, next)
		}
		if other, _ := e.SlowDown(2, make([]storage.PendingRowset, 2)); other != 0 {
			t.Errorf("another table waits %v", other)
		}
	})
}

// TestStrandedFilesSlowNoLoad: a file between two full ones waits for no compactor. Purges leave
// such files all over a large UNIQUE tablet.
func TestStrandedFilesSlowNoLoad(t *testing.T) {
	o := options(vfs.NewMem())
	o.CompactMaxBytes = 256 << 20
	e := opened(t, o)
	version := int64(1)
	add := func(times int, mebibytes ...int64) {
		for _, n := range slices.Repeat(mebibytes, times) {
			version++
			load(t, e, version, version, finished(version, n<<20))
		}
	}
	next := []storage.PendingRowset{finished(999, 1<<20)}
	add(20, 110, 200, 100, 5, 200)
	if did, err := e.Compact(t.Context(), 11); did || err != nil {
		t.Fatalf("there is something to merge: %v, %v", did, err)
	}
	if got, _ := e.SlowDown(1, next); got != 0 {
		t.Errorf("a load waits %v for compactors that have nothing to do", got)
	}
	add(10, 1)
	add(1, 200)
	add(7, 1)
	if got, _ := e.SlowDown(1, next); got != 16*time.Millisecond {
		t.Errorf("a load waits %v behind 17 files on both sides of a full one", got)
	}
}

// TestInheritedFilesAloneSlowNoLoad: older releases left any number of them, which take hours to merge.
func TestInheritedFilesAloneSlowNoLoad(t *testing.T) {
	o := options(vfs.NewMem())
	e := opened(t, o)
	for i, bytes := range slices.Concat(slices.Repeat([]int64{200 << 20}, 100), slices.Repeat([]int64{1 << 20}, 9)) {
		v, want := int64(i)+2, time.Duration(0)
		if load(t, e, v, v, finished(v, bytes)); i == 108 {
			want = 16 * time.Millisecond
		}
		if got, _ := e.SlowDown(1, []storage.PendingRowset{finished(999, 1<<20)}); got != want {
			t.Fatalf("a load waits %v behind %d files, want %v", got, i+1, want)
		}
	}
}

// TestMergedFilesCountTowardsTheBacklog: with random keys the large merges are those that fall behind.
func TestMergedFilesCountTowardsTheBacklog(t *testing.T) {
	o := options(vfs.NewMem())
	e := opened(t, o)
	for files := int64(1); files <= 18; files++ {
		load(t, e, files+1, files+1, finished(files+1, 512<<20))
		want := time.Duration(max(files-16, 0)) * 16 * time.Millisecond
		if got, _ := e.SlowDown(1, []storage.PendingRowset{finished(999, 1<<20)}); got != want {
			t.Fatalf("a load waits %v behind %d files, want %v", got, files, want)
		}
	}
}

// TestALargeMergeWaitsForRoom: four times the size of its files above the floor.
func TestALargeMergeWaitsForRoom(t *testing.T) {
	const floor = 1 << 20
	fs := &unevenDisks{FS: vfs.NewMem(), usage: map[string]vfs.DiskUsage{}}
	o := options(fs)
	o.MinFreeBytes, o.BallastBytes, o.CompactMinFiles, o.CompactMaxBytes = floor, -1, 3, 1<<40
	free := func(bytes int) {
		fs.usage[o.Roots[0].Path] = vfs.DiskUsage{AvailBytes: uint64(floor + bytes), TotalBytes: 1 << 30}
	}
	free(1 << 20)
	e, size := opened(t, o), 0
	for v := int64(2); v < 5; v++ {
		rs := finished(v, 2<<30)
		load(t, e, v, v, rs)
		size += len(rs.Data)
	}
	for times := 3; times <= 4; times++ {
		free(times * size)
		if did, err := e.Compact(t.Context(), 11); did != (times == 4) || err != nil {
			t.Errorf("with room for %d times its files: %v, %v", times, did, err)
		}
	}
}
