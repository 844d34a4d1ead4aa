package be

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/query/duck"
	"dorisgo/storage"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

// upsertTablet is a UNIQUE tablet with Parquet files on a real disk, and a map of what it holds.
type upsertTablet struct {
	testing.TB
	root    string
	db      *duck.DB
	e       *storage.Engine
	rng     *rand.Rand
	columns []value.Column
	version int64
	want    map[int64]int64
}

var upsertColumns = []value.Column{
	{UniqueID: 0, Name: "k", Type: value.Type{Kind: value.BigInt}, Key: true},
	{UniqueID: 1, Name: "v", Type: value.Type{Kind: value.BigInt}},
	{UniqueID: 2, Name: "text", Type: value.Type{Kind: value.String}},
	{UniqueID: 3, Name: "sign", Type: value.Type{Kind: value.TinyInt}, DeleteSign: true},
}

func (u *upsertTablet) must(err error) {
	u.Helper()
	if err != nil {
		u.Fatal(err)
	}
}

func newUpsertTablet(tb testing.TB, inlineBytes int64) *upsertTablet {
	u := &upsertTablet{TB: tb, root: tb.TempDir(), rng: rand.New(rand.NewPCG(1, 2)), version: 1, want: map[int64]int64{}}
	u.columns = slices.Clone(upsertColumns)
	var err error
	u.db, err = duck.Open(duck.Options{Dirs: []string{u.root}, Threads: 1})
	u.must(err)
	tb.Cleanup(func() { u.must(u.db.Close()) })
	u.e, err = storage.Open(tb.Context(), storage.Options{
		Roots: []storage.Root{{Path: u.root}}, MinFreeBytes: -1, StaleSweep: -1, InlineLimitBytes: inlineBytes,
		CacheBytes: 256 << 20,
	})
	u.must(err)
	tb.Cleanup(func() { u.must(u.e.Close()) })
	return u
}

// commit upserts rows with random keys and 180 random digits, as sysbench's rows have.
func (u *upsertTablet) commit(rows int, keys int64) {
	b := block.New(value.Types(upsertColumns))
	var text [180]byte
	for range rows {
		k, v := u.rng.Int64N(keys), u.rng.Int64()
		for i := range text {
			text[i] = '0' + byte(u.rng.IntN(10))
		}
		u.want[k] = v
		b.Col(0).AppendInt64(k)
		b.Col(1).AppendInt64(v)
		b.Col(2).AppendBytes(text[:])
		b.Col(3).AppendInt64(0)
		b.EndRow()
	}
	u.publish(b)
}

func (u *upsertTablet) publish(b *block.Block) {
	u.version++
	data := block.AppendEncoded(nil, b.Gather(b.SortPermutation(rowset.KeyColumns(u.columns))))
	rs := storage.PendingRowset{Data: data, Meta: rowset.Meta{
		TabletID: 1, PartitionID: 1, TxnID: u.version, Columns: u.columns, Rows: int64(b.Rows()), Bytes: int64(len(data)), Checksum: rowset.Checksum(data),
	}}
	binary.BigEndian.PutUint64(rs.ID[:], uint64(u.version))
	u.must(u.e.WritePending(u.Context(), u.version, 1, []storage.PendingRowset{rs}))
	_, err := u.e.Publish(u.Context(), storage.Publish{
		PartitionID: 1, Version: u.version, TxnID: u.version, Visible: u.version, Tablets: []storage.PublishTablet{{TabletID: 1, RowsetID: rs.ID}},
	})
	u.must(err)
}

// compact does the background work that is due.
func (u *upsertTablet) compact() {
	u.must(u.e.Flush(u.Context(), 1))
	for again := true; again; {
		var err error
		again, err = u.e.Compact(u.Context(), 1)
		u.must(err)
	}
	u.must(u.e.Sweep(u.Context()))
	u.must(u.e.SyncPublished(u.Context()))
}

// check scans a compacted tablet into one file, compares that with the map and returns its size.
func (u *upsertTablet) check() int64 {
	s, err := u.e.Snapshot(u.Context(), 1, 1, u.version)
	u.must(err)
	defer s.Close()
	in := duck.TableInput{Name: "t", Columns: upsertColumns}
	for _, rs := range s.Rowsets {
		dead, err := s.DeadPositions(u.Context(), rs)
		u.must(err)
		in.Files = append(in.Files, duck.File{Path: s.File(rs).Path, Rows: rs.Rows, Dead: dead})
	}
	path := filepath.Join(u.root, rowset.ID{}.Part(uint32(u.version)).String())
	scan := u.db.Blocks(u.Context(), &duck.Query{SQL: "FROM t", Tables: []duck.TableInput{in}, Types: value.Types(upsertColumns)})
	codec := rowfile.Sized(1 << 30)
	codec.FS = vfs.Default
	info, err := codec.Write(u.Context(), path, &rowfile.Spec{Columns: upsertColumns, Blocks: scan, SortKey: []int{0}})
	u.must(err)
	sum, err := u.e.Checksum(u.Context(), 1, 1, 0, u.version)
	if err != nil || info.Rows != int64(len(u.want)) || sum.Rows != info.Rows {
		u.Fatalf("%d rows scanned and %d summed, want %d: %v", info.Rows, sum.Rows, len(u.want), err)
	}
	for b, err := range codec.Read(u.Context(), rowfile.File{Path: path, Bytes: info.Bytes, Columns: upsertColumns}, upsertColumns[:2]) {
		u.must(err)
		for i := range b.Rows() {
			if k, v := b.Col(0).Int64(i), b.Col(1).Int64(i); u.want[k] != v {
				u.Fatalf("key %d has %d, want %d", k, v, u.want[k])
			}
		}
	}
	return info.Bytes
}

func (u *upsertTablet) storeRows(on bool) {
	for i := range u.columns {
		u.columns[i].RowStore = on
	}
}

func (u *upsertTablet) newest() storage.Lookup {
	return storage.Lookup{PartitionID: 1, TabletID: 1, Version: u.version, Columns: upsertColumns[1:3]}
}

// lookUp reads n keys and compares their rows with the map.
func (u *upsertTablet) lookUp(first, n int64) {
	var keys [][]byte
	for i := range n {
		keys = append(keys, storagetest.Key(first+i))
	}
	b, found, err := u.e.RowsByKey(u.Context(), u.newest(), keys)
	if err != nil {
		u.Fatal(err)
	}
	for i := range n {
		want, exists := u.want[first+i]
		if row, ok := slices.BinarySearch(found, int32(i)); ok != exists || ok && b.Col(0).Int64(row) != want {
			u.Fatalf("key %d: found %t, want %d", first+i, ok, want)
		}
	}
}

func (u *upsertTablet) bytesIn(pattern string) (n float64) {
	u.must(filepath.Walk(u.root, func(_ string, info fs.FileInfo, err error) error {
		if err == nil { // Pebble may remove a file meanwhile
			if ok, _ := filepath.Match(pattern, info.Name()); ok {
				n += float64(info.Size())
			}
		}
		return nil
	}))
	return n
}

// TestUpsertsInParquet has dead rows in the files of loads, flushes and compactions, and a file without a live row.
func TestUpsertsInParquet(t *testing.T) {
	u := newUpsertTablet(t, 64<<10)
	for _, c := range [][2]int{{1, 1}, {1, 1}, {5000, 50000}, {200, 5000}, {200, 5000}, {9000, 20000}, {100, 5000}} {
		u.commit(c[0], int64(c[1]))
		u.compact()
		u.check()
		u.lookUp(0, 3000)
	}
}

// TestKeysInParquet finds rows in a file by the extremes of each type of key, and by NULL.
func TestKeysInParquet(t *testing.T) {
	u := newUpsertTablet(t, 0)
	u.columns = []value.Column{upsertColumns[3]}
	texts := [][2]string{{"0", "0"}}
	add := func(typ value.Type, low, high string) {
		id := int32(10 + len(texts))
		u.columns = append(u.columns, value.Column{UniqueID: id, Name: fmt.Sprint(`k"`, id), Type: typ, Key: true, Nullable: true})
		texts = append(texts, [2]string{low, high})
	}
	add(value.Type{Kind: value.VarChar, Length: 999}, "\x00'", strings.Repeat("가", 300))
	add(value.Type{Kind: value.Char, Length: 9}, "", "a ")
	add(value.Type{Kind: value.Boolean}, "0", "1")
	add(value.Type{Kind: value.TinyInt}, "-128", "127")
	add(value.Type{Kind: value.LargeInt}, "-170141183460469231731687303715884105728", "9")
	add(value.Type{Kind: value.Decimal, Precision: 9, Scale: 2}, "-0.01", "9999999.99")
	add(value.Type{Kind: value.Decimal, Precision: 38}, "-1", strings.Repeat("9", 38))
	add(value.Type{Kind: value.Date}, "0000-01-01", "9999-12-31")
	add(value.Type{Kind: value.DateTime, Scale: 6}, "0000-03-01 00:00:00", "1969-12-31 23:59:59.999999")
	b := block.New(value.Types(u.columns))
	for i, pair := range texts {
		for _, text := range pair {
			u.must(b.Col(i).AppendText([]byte(text), &block.ConvertOptions{}))
		}
		b.Col(i).AppendNull()
	}
	b.EndRows(3)
	u.publish(b)
	u.compact()
	l := u.newest()
	l.Columns = u.columns
	for _, rows := range [][]int32{{0}, {1}, {1, 0}, {2, 1}} {
		var keys [][]byte
		for _, i := range rows {
			keys = append(keys, b.AppendKey(nil, rowset.KeyColumns(u.columns), int(i)))
		}
		got, _, err := u.e.RowsByKey(t.Context(), l, keys)
		if err != nil || !slices.Equal(block.AppendEncoded(nil, got), block.AppendEncoded(nil, b.Gather(rows))) {
			t.Errorf("rows %v: got %v, %v", rows, got, err)
		}
	}
}

func cpuTime(b *testing.B) (ns int64) {
	var use syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &use); err != nil {
		b.Fatal(err)
	}
	return use.Utime.Nano() + use.Stime.Nano()
}

// BenchmarkLookups reads a tablet of about 100,000 rows by key.
func BenchmarkLookups(b *testing.B) {
	const keys = 120_000
	for _, rowStore := range []bool{true, false} {
		u := newUpsertTablet(b, 0)
		u.storeRows(rowStore)
		for range 200 {
			u.commit(1000, keys)
		}
		u.compact()
		run := func(name string, read func(key int64)) {
			b.Run(fmt.Sprintf("store=%t/%s", rowStore, name), func(b *testing.B) {
				start := cpuTime(b)
				for u.TB = b; b.Loop(); {
					read(u.rng.Int64N(keys))
				}
				b.ReportMetric(float64(cpuTime(b)-start)/1e3/float64(b.N), "cpu-µs/op")
			})
		}
		run("key", func(k int64) { u.lookUp(k, 1) })
		run("5000keys", func(k int64) { u.lookUp(k, 5000) })
		run("range100", func(k int64) {
			_, err := u.e.RowsInRange(u.Context(), u.newest(), pk.Range{From: storagetest.Key(k)}, 100)
			u.must(err)
		})
	}
}

// BenchmarkMillionUpserts writes 1,000,000 rows over 100,000 keys in 1,000 commits and
// compares the disk with one Parquet file of the live rows. Pebble's logs are reported
// apart: they are reused, and their size does not depend on the data.
func BenchmarkMillionUpserts(b *testing.B) {
	for b.Loop() {
		u := newUpsertTablet(b, 0)
		for i := 1; i <= 1000; i++ {
			u.commit(1000, 100_000)
			if i%40 == 0 { // storage.Options.FlushBytes
				u.compact()
			}
		}
		live := float64(u.check())
		files, tables := u.bytesIn("*.parquet"), u.bytesIn("*.sst")
		b.ReportMetric(live/1e6, "live-MB")
		b.ReportMetric(files/1e6, "parquet-MB")
		b.ReportMetric(tables/1e6, "pebble-MB")
		b.ReportMetric(u.bytesIn("*.log")/1e6, "log-MB")
		if files+tables > 3*live {
			b.Errorf("%.0f bytes in files and %.0f in Pebble for %.0f live ones", files, tables, live)
		}
	}
}
