package bench

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/unix"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/groupcommit"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/meta/txn"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/storagetest"
)

// These benchmarks time the stages of a row of lineitem, each on one thread. All but the first
// are serial for a table or a tablet, so their time for a row bounds its rate on any number of cores.

// stage has the nanoseconds for a row in each round.
type stage struct{ wall, cpu []float64 }

func cpuTime(clock int32) time.Duration {
	var ts unix.Timespec
	_ = unix.ClockGettime(clock, &ts) // both clocks exist
	return time.Duration(ts.Nano())
}

// time runs f, which handles so many rows. clock says whose CPU time counts.
func (s *stage) time(rows int, clock int32, f func()) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	start, cpu := time.Now(), cpuTime(clock)
	f()
	s.cpu = append(s.cpu, float64(cpuTime(clock)-cpu)/float64(rows))
	s.wall = append(s.wall, float64(time.Since(start))/float64(rows))
}

// report gives the medians.
func (s *stage) report(b *testing.B) {
	slices.Sort(s.wall)
	slices.Sort(s.cpu)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(s.wall[len(s.wall)/2], "ns/row")
	b.ReportMetric(s.cpu[len(s.cpu)/2], "cpu-ns/row")
}

func succeed(b *testing.B, err error) {
	if err != nil {
		b.Helper()
		b.Fatal(err)
	}
}

// lineitem makes the rows of bench insert, and decodes them as a session does.
type lineitem struct {
	b      *testing.B
	source *pool
	table  *meta.Table
	target *insert.Target
}

func newLineitem(b *testing.B, unique, randomKeys bool) *lineitem {
	t, err := TableByColumns(16)
	succeed(b, err)
	create, err := ddl.Parse(t.createDoris("t", model{unique: unique}, 1, 1))
	succeed(b, err)
	l := &lineitem{b: b, source: &pool{g: NewGenerator(t, 1), size: poolRows, random: randomKeys}}
	if unique {
		l.source.again = rand.New(rand.NewPCG(1, 2))
	}
	l.table, err = create.(*ddl.CreateTable).Build(ddl.BuildOptions{})
	succeed(b, err)
	succeed(b, prop.AddHiddenColumns(l.table))
	l.table.DBID, l.table.ID, l.table.Epoch = 1, 2, 1
	l.table.Props.GroupCommitIntervalMs, l.table.Props.GroupCommitDataBytes = 1000, 64<<20
	l.target, err = insert.NewTarget(l.table, nil, time.Now(), time.UTC, true)
	succeed(b, err)
	return l
}

// statement returns what decodes an execution with the next n rows.
func (l *lineitem) statement(n int) func(into *block.Block) {
	t := l.source.g.t
	sql := []byte(t.placeholders(n))
	values := (&writer{source: l.source, format: Prepared}).appendRows(nil, n)
	var types []insert.ParamType
	for _, code := range bytes.Repeat(t.paramTypes(), n) {
		types = append(types, insert.ParamType{Type: code})
	}
	nulls, params, decoder := make([]byte, len(types)/8+1), &insert.Params{}, &insert.Decoder{}
	return func(into *block.Block) {
		params.Bind(types, nulls, values, nil)
		_, err := decoder.Decode(sql, 0, params, l.target, into)
		succeed(l.b, err)
	}
}

func (l *lineitem) rows(n int) *block.Block {
	rows := block.New(l.table.Types())
	l.statement(n)(rows)
	return rows
}

// BenchmarkStageDecode: from an execution of 100 rows to its load. Each connection does its own.
func BenchmarkStageDecode(b *testing.B) {
	l := newLineitem(b, false, false)
	var statements []func(*block.Block)
	for range 100 {
		statements = append(statements, l.statement(100))
	}
	rows, encoded, s := block.New(l.table.Types()), []byte(nil), stage{}
	for b.Loop() {
		s.time(100*100, unix.CLOCK_THREAD_CPUTIME_ID, func() {
			for _, decode := range statements {
				rows.Reset()
				decode(rows)
				encoded = block.AppendEncoded(encoded[:0], rows)
			}
		})
	}
	s.report(b)
}

// freeSink commits at once, and keeps nothing.
type freeSink struct{ groupcommit.Sink }

func (freeSink) Begin(_ context.Context, r groupcommit.BeginRequest) (groupcommit.Txn, error) {
	return groupcommit.Txn{ID: time.Now().UnixNano(), Label: r.Label, OwnerEpoch: 1}, nil
}

func (freeSink) Write(context.Context, groupcommit.Txn, *meta.Table, *block.Block) (groupcommit.Written, error) {
	return nil, nil
}

func (freeSink) Commit(context.Context, groupcommit.Txn, groupcommit.Written, int64) (groupcommit.Outcome, error) {
	return groupcommit.Outcome{State: txn.Visible}, nil
}
func (freeSink) Abort(context.Context, groupcommit.Txn, string) error { return nil }
func (freeSink) Release(context.Context, []int64) error               { return nil }

// BenchmarkStageJoin: 32 loads get their places in a group ("add"), and then wait for the
// WAL's writer to checksum, write and fsync their frame ("wal"). Loads of 100 rows spend about half of "add" under the
// table's lock, which a profile shows as groupcommit.(*table).place; smaller ones all of it.
func BenchmarkStageJoin(b *testing.B) {
	for _, n := range []int{1, 100} {
		b.Run(fmt.Sprintf("add/rows=%d", n), func(b *testing.B) {
			add, _ := join(b, n)
			add.report(b)
		})
		b.Run(fmt.Sprintf("wal/rows=%d", n), func(b *testing.B) {
			_, frame := join(b, n)
			frame.report(b)
		})
	}
}

func join(b *testing.B, n int) (add, frame stage) {
	wals, err := wal.Open(vfs.Default, []string{b.TempDir()}, wal.Options{Limit: "1000000000"})
	succeed(b, err)
	defer wals.Close()
	m, err := groupcommit.New(groupcommit.Options{WAL: wals, Sink: freeSink{}})
	succeed(b, err)
	defer m.Stop(context.Background())
	succeed(b, m.Recover(b.Context()))
	l, loads, id := newLineitem(b, false, false), make([]groupcommit.Load, 32), uint64(0)
	for i := range loads {
		rows := l.rows(n)
		loads[i] = groupcommit.Load{Table: l.table, Async: true, Encoded: block.AppendEncoded(nil, rows), Rows: n, Bytes: int64(rows.Bytes())}
	}
	for b.Loop() {
		var last groupcommit.Joined
		add.time(len(loads)*n, unix.CLOCK_THREAD_CPUTIME_ID, func() {
			for i := range loads {
				id += 0x9e3779b97f4a7c15
				binary.LittleEndian.PutUint64(loads[i].RequestID[:], id)
				for ok := false; !ok; {
					if last, ok = m.TryAdd(&loads[i]); !ok { // it waits for a group, and the next try is a repeat
						_, err := m.Add(b.Context(), &loads[i])
						succeed(b, err)
					}
				}
			}
		})
		frame.time(len(loads)*n, unix.CLOCK_PROCESS_CPUTIME_ID, func() {
			_, err := last.Wait(b.Context())
			succeed(b, err)
		})
	}
	return add, frame
}

// groupRows is about what a group of 64 MB holds.
const groupRows = 400_000

// BenchmarkStageFlush: a full group is sorted, and encoded as the file of one tablet.
func BenchmarkStageFlush(b *testing.B) {
	for _, keys := range []string{"rising", "random"} {
		l := newLineitem(b, false, keys == "random")
		rows := l.rows(groupRows)
		order := rows.SortPermutation(l.table.KeyColumns())
		for name, f := range map[string]func(){
			"sort": func() { rows.SortPermutation(l.table.KeyColumns()) },
			"file": func() {
				w := parquet.NewWriter(io.Discard, l.table.Stored(), 16<<20)
				_ = w.WriteRows(rows, order) // Close returns the first error
				_, err := w.Close()
				succeed(b, err)
			},
		} {
			b.Run(name+"/"+keys, func(b *testing.B) {
				var s stage
				for b.Loop() {
					s.time(groupRows, unix.CLOCK_THREAD_CPUTIME_ID, f)
				}
				s.report(b)
			})
		}
	}
}

// BenchmarkStagePublish: the keys of five versions enter the index of a new UNIQUE tablet. Every
// second row replaces an earlier one.
func BenchmarkStagePublish(b *testing.B) {
	const versionRows, blockRows = 200_000, 16384
	l := newLineitem(b, true, false)
	var versions []*block.Block
	for range 5 {
		rows := l.rows(versionRows)
		versions = append(versions, rows.Gather(rows.SortPermutation(l.table.KeyColumns())))
	}
	var s stage
	for b.Loop() {
		cache := pebble.NewCache(256 << 20)
		db, err := pebble.Open(b.TempDir(), &pebble.Options{MemTableSize: 32 << 20, Cache: cache})
		succeed(b, err)
		runs := storagetest.Runs(db, []byte("a tablet's prefix"), keyrun.NewCache(cache), storagetest.RunDir{FS: vfs.Default, Path: b.TempDir()}, 512<<10)
		x := pk.Index{DB: db, Prefix: runs.Prefix, Apply: runs.Apply, Runs: runs}
		for i, rows := range versions {
			var blocks []*block.Block
			for from := 0; from < versionRows; from += blockRows {
				blocks = append(blocks, rows.Slice(from, min(from+blockRows, versionRows)))
			}
			s.time(versionRows, unix.CLOCK_THREAD_CPUTIME_ID, func() {
				p, err := x.PublishRun(pk.Version{Number: int64(i + 2)})
				succeed(b, err)
				for j, some := range blocks {
					succeed(b, p.Add(l.table.Stored(), some, j*blockRows))
				}
				p.EndPart()
				defer p.Close()
				batch := &record.Batch{Batch: db.NewBatch()}
				succeed(b, p.Finish(batch))
				succeed(b, x.Apply(batch.Batch))
				succeed(b, batch.RunThen())
			})
			_, err := x.MergeRuns(keyrun.Lanes-1, 1<<30, b.Context().Err)
			succeed(b, err)
		}
		succeed(b, db.Close())
		runs.Cache.CloseIdle()
		cache.Unref()
	}
	s.report(b)
}
