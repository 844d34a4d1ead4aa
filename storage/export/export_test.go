package export_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/doriserr"
	"dorisgo/query/duck"
	"dorisgo/storage"
	"dorisgo/storage/export"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// options are those of the storage and of its exporter.
type options struct {
	storage.Options
	LargeWorkBytes, IndexBytes int64
}

// plainTablet is tablet 1 of partition 1, with Parquet files on a real disk.
type plainTablet struct {
	plainReader
	options options
	now     time.Time
	rng     *rand.Rand
	model   string
	// schemas are all column lists so far. The first column is the key.
	schemas [][]value.Column
	version int64
	// tablet, unless it is 0, is the id of another tablet and its partition, to which loads go.
	tablet int64
}

var plainModels = []string{"duplicate", "unique", "aggregate"}

func newPlainTablet(tb testing.TB, model string, seed uint64, tune func(*options)) *plainTablet {
	root := tb.TempDir()
	p := &plainTablet{plainReader: plainReader{TB: tb}, now: time.Unix(1e9, 0), rng: rand.New(rand.NewPCG(seed, 0)), model: model, version: 1}
	var err error
	p.db, err = duck.Open(duck.Options{Dirs: []string{root}, Threads: 1})
	p.must(err)
	p.options.Options = storage.Options{
		Roots: []storage.Root{{Path: root}}, MinFreeBytes: -1, StaleSweep: -1, Now: func() time.Time { return p.now },
		Objects: new(storagetest.Bucket).Client(),
	}
	if tune != nil {
		tune(&p.options)
	}
	p.start()
	tb.Cleanup(func() { p.must(errors.Join(p.close(), p.db.Close())) })
	cols := []value.Column{{UniqueID: 1, Name: "k", Type: value.Type{Kind: value.Int}, Key: true, Nullable: true}, p.newColumn(2, value.Type{Kind: value.Int})}
	switch model {
	case "unique":
		cols[1].Sequence = seed%2 == 1
		cols = append(cols, value.Column{UniqueID: 3, Name: "sign", Type: value.Type{Kind: value.TinyInt}, DeleteSign: true})
	case "aggregate":
		cols[0].Aggregation, cols[1].Aggregation = value.Group, value.Sum
	}
	p.schemas = [][]value.Column{cols}
	return p
}

func (p *plainTablet) start() {
	var err error
	p.e, err = storage.Open(p.Context(), p.options.Options)
	p.must(err)
	p.x = export.New(p.e, export.Options{Now: p.options.Now, LargeWorkBytes: p.options.LargeWorkBytes, IndexBytes: p.options.IndexBytes})
	p.e.Visible(map[int64]int64{1: p.version})
}

func (p *plainTablet) columns() []value.Column { return p.schemas[len(p.schemas)-1] }

func (p *plainTablet) request() export.Request {
	return plainRequest(1, 1, p.version, p.columns())
}

func (p *plainTablet) files() []export.File {
	p.Helper()
	files, err := p.x.Files(p.Context(), p.request())
	p.must(err)
	return files
}

func (p *plainTablet) newColumn(id int32, t value.Type) value.Column {
	c := value.Column{UniqueID: id, Name: fmt.Sprint("c", id), Type: t, Nullable: true}
	if p.model == "aggregate" {
		c.Aggregation = []value.Aggregation{value.Replace, value.ReplaceIfNotNull}[p.rng.IntN(2)]
	}
	return c
}

func (p *plainTablet) add(t value.Type, initial *string) {
	c := p.newColumn(int32(len(p.schemas)+10), t)
	c.Default = initial
	p.schemas = append(p.schemas, append(slices.Clone(p.columns()), c))
}

// widen changes the type of the second column, so that files must be copied.
func (p *plainTablet) widen() {
	cols := slices.Clone(p.columns())
	cols[1].Type = wider[cols[1].Type.Kind]
	p.schemas = append(p.schemas, cols)
}

// rows have the keys, and random values otherwise.
func (p *plainTablet) rows(cols []value.Column, n int, key func(i int) int) *block.Block {
	b := block.New(value.Types(cols))
	for at, c := range cols {
		if !c.Key && !c.DeleteSign && c.Type.Kind != value.Variant && c.Aggregation != value.Sum {
			b.Col(at).AppendColumn(blocktest.Random(p.rng, cols[at:at+1], n).Col(0))
			continue
		}
		document := blocktest.Documents(p.rng)
		for i := range n {
			switch {
			case c.DeleteSign:
				b.Col(at).AppendInt64(p.rng.Int64N(8) / 7)
			case c.Aggregation == value.Sum && p.rng.IntN(5) == 0:
				b.Col(at).AppendNull()
			case c.Aggregation == value.Sum: // small, so that totals fit
				p.must(b.Col(at).AppendText(fmt.Append(nil, p.rng.IntN(2001)-1000), &block.ConvertOptions{}))
			case !c.Key:
				p.must(b.Col(at).AppendText(document(), &block.ConvertOptions{}))
			default:
				if k := key(i); k == 0 {
					b.Col(at).AppendNull()
				} else {
					b.Col(at).AppendInt64(int64(k))
				}
			}
		}
	}
	b.EndRows(n)
	return b
}

func (p *plainTablet) load(n int, key func(i int) int) {
	p.publish(len(p.schemas)-1, p.columns(), p.rows(p.columns(), n, key), 0, nil)
}

func (p *plainTablet) publish(schemaVersion int, cols []value.Column, b *block.Block, countsAs int64, del block.Predicate) {
	p.version++
	id := cmp.Or(p.tablet, 1)
	txn := (id-1)<<20 + p.version
	data := block.AppendEncoded(nil, b.Gather(b.SortPermutation([]int{0})))
	rs := storage.PendingRowset{Data: data, Meta: rowset.Meta{
		TabletID: id, PartitionID: id, TxnID: txn, SchemaVersion: int32(schemaVersion), Columns: cols,
		Rows: int64(b.Rows()), Bytes: int64(len(data)), Checksum: rowset.Checksum(data), Delete: del,
	}}
	binary.BigEndian.PutUint64(rs.ID[:], uint64(txn))
	p.must(p.e.WritePending(p.Context(), txn, 1, []storage.PendingRowset{rs}))
	_, err := p.e.Publish(p.Context(), storage.Publish{
		PartitionID: id, Version: p.version, TxnID: txn, Visible: p.version, CountsAs: countsAs,
		Tablets: []storage.PublishTablet{{TabletID: id, RowsetID: rs.ID}},
	})
	p.must(err)
}

func (p *plainTablet) compact() {
	p.must(p.e.Flush(p.Context(), 1))
	for again := true; again; {
		var err error
		again, err = p.e.Compact(p.Context(), 1)
		p.must(err)
	}
}

func (p *plainTablet) sweep() {
	p.x.Sweep()
	p.must(errors.Join(p.e.Sweep(p.Context()), p.e.SyncPublished(p.Context()), p.e.Trash(p.Context())))
}

func (p *plainTablet) filesIn(dir string) []string {
	paths, err := filepath.Glob(filepath.Join(p.options.Roots[0].Path, dir, "*.parquet"))
	p.must(err)
	return paths
}

// plainModel changes a tablet at random.
type plainModel struct {
	*plainTablet
	// altered is the version at the last ALTER.
	altered int64
	// held are files of earlier calls, and named has the bytes of every name so far.
	held  []export.File
	named map[string][]byte
}

const plainKeys = 1500

func (m *plainModel) randomLoad() {
	schemaVersion, countsAs := max(0, len(m.schemas)-1-m.rng.IntN(5)/4), int64(0)
	first, spread := m.rng.IntN(plainKeys)*m.rng.IntN(2), []int{3, 30, plainKeys}[m.rng.IntN(3)]
	cols := m.schemas[schemaVersion]
	b := m.rows(cols, []int{1, 3, 9, 30, 400}[m.rng.IntN(5)], func(int) int { return (first + m.rng.IntN(spread)) % plainKeys })
	switch n := m.rng.IntN(4); {
	case n == 0 && m.model != "duplicate":
		countsAs = max(1, m.version-m.rng.Int64N(8))
	case n == 1 && m.model == "unique" && !m.e.HasCold(1):
		given := block.New([]value.Type{rowset.GivenColumn.Type})
		letters := append(bytes.Repeat([]byte{rowset.Given}, len(cols)), rowset.MayInsert)
		letters[1] = rowset.Omitted
		for range b.Rows() {
			given.Col(0).AppendBytes(letters)
		}
		cols, b = append(slices.Clone(cols), rowset.GivenColumn), b.Beside(given)
	}
	m.publish(schemaVersion, cols, b, countsAs, nil)
}

func (m *plainModel) delete() {
	cols := m.columns()
	term := block.Term{Column: cols[0], Op: block.Less, Values: block.New(value.Types(cols[:1]))}
	if c := cols[len(cols)-1]; m.model == "duplicate" && c.Type.Kind != value.Variant && m.rng.IntN(2) == 0 {
		term = block.Term{Column: c, Op: block.IsNull, Values: block.New([]value.Type{c.Type})}
	} else {
		term.Values.Col(0).AppendInt64(m.rng.Int64N(plainKeys / 4))
		term.Values.EndRow()
	}
	m.publish(len(m.schemas)-1, cols, block.New(value.Types(cols)), 0, block.Predicate{term})
}

var wider = map[value.Kind]value.Type{
	value.TinyInt: {Kind: value.SmallInt}, value.SmallInt: {Kind: value.Int}, value.Int: {Kind: value.BigInt}, value.BigInt: {Kind: value.LargeInt},
	value.Date: {Kind: value.DateTime, Scale: 6}, value.VarChar: {Kind: value.String}, value.Decimal: {Kind: value.Decimal, Precision: 38, Scale: 10},
}

func (m *plainModel) alter() {
	m.altered = m.version
	cols := slices.Clone(m.columns())
	at := 3 + m.rng.IntN(len(cols)-3)
	switch c, n := &cols[at], m.rng.IntN(6); {
	case n == 0:
		m.add(blocktest.Types[m.rng.IntN(len(blocktest.Types))], nil)
		return
	case n == 1:
		m.add(value.Type{Kind: value.Int}, new("7"))
		return
	case n == 2 && len(cols) > 4: // the name comes again, with another id
		name := c.Name
		*c = m.newColumn(int32(len(m.schemas)+10), c.Type)
		c.Name = name
	case n == 3:
		c.Name += "."
	default:
		if t, ok := wider[c.Type.Kind]; ok && c.Type.Precision < 38 {
			c.Type = t
		}
	}
	m.schemas = append(m.schemas, cols)
}

func (m *plainModel) step() {
	switch n := m.rng.IntN(40); {
	case n < 2:
		_, err := m.e.Cool(m.Context(), 1, storage.TabletReplica{TabletID: 1}, m.version, storagetest.Location)
		m.must(err)
	case n < 24:
		m.randomLoad()
	case n < 28:
		m.must(m.e.Flush(m.Context(), 1))
	case n < 32:
		_, err := m.e.Compact(m.Context(), 1)
		m.must(err)
	case n < 34:
		m.sweep()
	case n < 36 && m.model != "unique":
		m.delete()
	case n < 39:
		m.alter()
	default:
		release(m.held)
		m.held = nil
		m.must(m.close())
		m.start()
	}
}

// check reads the newest version or, as a caller that was overtaken does, an earlier one.
func (m *plainModel) check() {
	req := m.request()
	if m.rng.IntN(4) == 0 {
		req.Version = max(m.altered, m.version-m.rng.Int64N(4))
		req.URLPrefix += []string{"", "x/"}[m.rng.IntN(2)]
	}
	s, err := m.e.Snapshot(m.Context(), 1, 1, req.Version)
	if err != nil {
		return // it was swept
	}
	m.must(s.Close())
	// Queries are most of the test's cost, and an error in the cache would stay until the next.
	files, err := m.x.Files(m.Context(), req)
	if m.must(err); m.rng.IntN(4) == 0 || *plainSeeds > 1 {
		release(m.compare(req))
	}
	for _, f := range slices.Concat(m.held, files) {
		for _, h := range []*export.Handle{f.Data, f.Deletes} {
			if h == nil {
				continue
			}
			data := m.bytesOf(h)
			if was, ok := m.named[h.Name]; ok && !bytes.Equal(data, was) {
				m.Fatalf("%s has changed", h.Name)
			}
			m.named[h.Name] = data
		}
	}
	if m.rng.IntN(8) == 0 {
		m.held, files = files, m.held
	}
	release(files)
}

var plainSeeds = flag.Uint64("seeds", 1, "how many histories TestModel tries for each table model")

func TestModel(t *testing.T) {
	for seed := range *plainSeeds * 3 {
		model := plainModels[seed%3]
		t.Run(fmt.Sprint(model, " ", seed), func(t *testing.T) {
			m := &plainModel{named: map[string][]byte{}, plainTablet: newPlainTablet(t, model, seed, func(o *options) {
				o.InlineLimitBytes, o.CompactMinFiles, o.Files.GroupBytes = 24<<10>>(seed/3%3), 3, 8<<10
				o.LargeWorkBytes = []int64{16 << 10, 0}[seed/9%2]
				o.Splits = func(int64) bool { return seed%2 == 0 }
			})}
			for _, i := range m.rng.Perm(len(blocktest.Types))[:4] {
				m.add(blocktest.Types[i], nil)
			}
			m.add(value.Type{Kind: value.Variant}, nil)
			for range effort.Pick(8, 25, 60) {
				if m.step(); m.rng.IntN(3) > 0 {
					m.check()
				}
			}
			release(append(m.held, m.compare(m.request())...))
			m.now = m.now.Add(48 * time.Hour)
			if m.sweep(); len(m.filesIn("derived")) > 0 {
				t.Errorf("left over: %v", m.filesIn("derived"))
			}
		})
	}
}

// Calls cost what is new: they return the same files for what has not changed, and few for the rest.
func TestFilesAreReused(t *testing.T) {
	for _, model := range plainModels {
		p := newPlainTablet(t, model, 0, nil)
		p.load(8000, func(i int) int { return i })
		p.compact()
		first := p.files()
		var written, most int64
		for n := range 20 {
			p.load(600, func(i int) int { return 7900 + 590*n + i })
			files, again := p.files(), p.files()
			for i, f := range files {
				if f.Data.Name != again[i].Data.Name || f.Deletes != nil && f.Deletes.Name != again[i].Deletes.Name || f.Data.Retired() {
					t.Fatalf("%s: %s was not kept", model, f.Data.Name)
				}
			}
			if n < 5 && files[0].Data.Name != first[0].Data.Name {
				t.Errorf("%s: the tablet's file was copied", model)
			}
			written, most = written+files[len(files)-1].Data.Rows, max(most, int64(len(files)))
			release(append(files, again...))
		}
		release(append(first, p.compare(p.request())...))
		if written > 5*20*600 || most > 4 {
			t.Errorf("%s: %d rows were written, and there were up to %d files", model, written, most)
		}
	}
}

func TestFilesOutliveTheirTablet(t *testing.T) {
	for name, end := range map[string]func(*plainTablet) error{
		"compaction": func(p *plainTablet) error { p.compact(); release(p.files()); return nil },
		"drop":       func(p *plainTablet) error { return p.e.DropPartition(p.Context(), 1) },
		"removal":    func(p *plainTablet) error { return p.e.RemoveReplica(p.Context(), 1, 1) },
	} {
		t.Run(name, func(t *testing.T) {
			p := newPlainTablet(t, "unique", 0, func(o *options) { o.TrashExpire, o.CompactMinFiles = -1, 2 })
			p.load(100, func(i int) int { return i })
			p.compact()
			p.load(100, func(i int) int { return 90 + i })
			stored, req, files := p.filesIn("data/1")[0], p.request(), p.files()
			want := slices.Concat(p.liveRows(req, files[0]), p.liveRows(req, files[1]))
			p.must(end(p))
			p.sweep()
			if _, err := os.Stat(stored); err == nil || !files[0].Data.Retired() || !files[1].Data.Retired() {
				t.Errorf("the handles keep more than their files: %v", err)
			}
			if got := slices.Concat(p.liveRows(req, files[0]), p.liveRows(req, files[1])); !slices.Equal(got, want) {
				t.Errorf("the rows have changed")
			}
			release(files)
			release(files)
			if _, err := files[0].Data.Open(); !doriserr.Is(err, doriserr.VersionGone) || len(p.filesIn("derived")) > 0 {
				t.Errorf("after the release: %v, %v", err, p.filesIn("derived"))
			}
		})
	}
}

// The rows of a merged file are found by a pass over it at first, and then by an index if there is room.
func TestFilesFindReplacedRows(t *testing.T) {
	for _, indexBytes := range []int64{512, 1 << 20} {
		p := newPlainTablet(t, "unique", 0, func(o *options) { o.IndexBytes = indexBytes })
		for range 5 {
			p.load(100, func(int) int { return p.rng.IntN(400) })
		}
		p.compact()
		for range 4 {
			p.load(20, func(int) int { return p.rng.IntN(400) })
			release(p.files())
		}
		release(p.compare(p.request()))
	}
}

// Merges between two calls may hide what an AGGREGATE tablet has gained or lost meanwhile.
func TestFoldedFilesAfterMerges(t *testing.T) {
	p := newPlainTablet(t, "aggregate", 0, func(o *options) { o.CompactMinFiles = 99 })
	load := func() { p.load(9, func(i int) int { return i }) }
	load()
	release(p.files())
	load()
	p.compact()
	p.sweep()
	load()
	release(p.compare(p.request()))

	p.compact()
	(&plainModel{plainTablet: p}).delete()
	p.compact()
	load()
	release(p.compare(p.request()))
}

type linklessDisk struct{ vfs.FS }

func (linklessDisk) Link(_, _ string) error { return errors.ErrUnsupported }

func TestFilesWithoutHardLinks(t *testing.T) {
	p := newPlainTablet(t, "duplicate", 0, func(o *options) { o.FS, o.TrashExpire = linklessDisk{vfs.Default}, -1 })
	p.load(3, func(i int) int { return i })
	p.compact()
	files := p.files()
	p.must(p.e.DropPartition(t.Context(), 1))
	p.sweep()
	p.liveRows(p.request(), files[0])
	release(files)
	if p.sweep(); len(p.filesIn("data/1")) > 0 {
		t.Errorf("left over: %v", p.filesIn("data/1"))
	}
}

func TestDerivedFilesGoWithARestart(t *testing.T) {
	p := newPlainTablet(t, "duplicate", 0, nil)
	p.load(3, func(i int) int { return i })
	before := p.files()
	p.must(p.close())
	if p.start(); len(p.filesIn("derived")) > 0 {
		t.Errorf("left over: %v", p.filesIn("derived"))
	}
	after := p.files()
	release(before)
	if p.liveRows(p.request(), after[0]); after[0].Data.Name == before[0].Data.Name {
		t.Errorf("%s was given twice", after[0].Data.Name)
	}
}

// gatedCodec reads a file only when it is let through.
type gatedCodec struct {
	rowio.Codec
	gate chan error
}

func (c gatedCodec) Read(ctx context.Context, f rowfile.File, cols []value.Column) iter.Seq2[*block.Block, error] {
	var err error
	select {
	case err = <-c.gate:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return func(yield func(*block.Block, error) bool) { yield(nil, err) }
	}
	return c.Codec.Read(ctx, f, cols)
}

func TestLargeWorkContinuesWithoutItsCaller(t *testing.T) {
	gate, broken := make(chan error), errors.New("broken")
	p := newPlainTablet(t, "duplicate", 0, func(o *options) {
		o.WrapCodec, o.LargeWorkBytes = func(c rowio.Codec) rowio.Codec { return gatedCodec{c, gate} }, 500
	})
	p.load(200, func(i int) int { return i })
	p.must(p.e.Flush(t.Context(), 1))
	release(p.files()) // which verifies the file
	begin := func() {
		t.Helper()
		hasty := p.request()
		hasty.Wait = 0
		for range 2 { // the second one finds the work under way
			_, err := p.x.Files(t.Context(), hasty)
			if _, ok := errors.AsType[*export.PreparingError](err); !ok || !doriserr.Is(err, doriserr.Blocked) || !strings.Contains(err.Error(), "ALTER TABLE") {
				t.Fatalf("got %v", err)
			}
		}
	}
	p.widen()
	begin()
	gate <- broken
	if _, err := p.x.Files(t.Context(), p.request()); !errors.Is(err, broken) {
		t.Fatalf("the next caller got %v", err)
	}
	begin()
	gate <- nil
	release(p.files())
	p.now = p.now.Add(2 * time.Hour)
	p.sweep()
	if files := p.files(); len(files) != 1 || len(files[0].Columns[1].Lower) != 8 {
		t.Errorf("got %+v", files)
	}
	p.widen()
	begin() // Close ends it
}

// shortDisk tells of as much free space as it is given.
type shortDisk struct {
	vfs.FS
	free *uint64
}

func (d shortDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: *d.free, TotalBytes: 1 << 40}, nil
}

func TestDerivedFilesLeaveRoomForLoads(t *testing.T) {
	const floor = 1 << 30
	free := uint64(2 * floor)
	p := newPlainTablet(t, "duplicate", 0, func(o *options) {
		o.FS, o.MinFreeBytes, o.BallastBytes = shortDisk{vfs.Default, &free}, floor, -1
	})
	p.load(3, func(i int) int { return i })
	release(p.files())
	free = floor + 4000
	p.load(3, func(i int) int { return i })
	if _, err := p.x.Files(t.Context(), p.request()); !doriserr.Is(err, doriserr.ExceededLimit) {
		t.Errorf("got %v", err)
	}
	if p.sweep(); len(p.filesIn("derived")) > 0 {
		t.Errorf("left over: %v", p.filesIn("derived"))
	}
	release(p.compare(p.request()))
}

func TestFilesNoticeDamage(t *testing.T) {
	for _, model := range []string{"duplicate", "aggregate"} {
		p := newPlainTablet(t, model, 0, nil)
		p.load(3, func(i int) int { return i })
		p.compact()
		p.load(3, func(i int) int { return i })
		p.must(os.Truncate(p.filesIn("data/1")[0], 20))
		if _, err := p.x.Files(t.Context(), p.request()); !errors.As(err, new(*replica.BehindError)) {
			t.Errorf("%s: got %v, which does not send the caller to another replica", model, err)
		}
	}
}

func TestFilesForManyCallers(t *testing.T) {
	p := newPlainTablet(t, "unique", 0, func(o *options) { o.StaleSweep, o.CompactMinFiles = time.Hour, 2 })
	var callers sync.WaitGroup
	for n := range 30 {
		p.load(50, func(int) int { return p.rng.IntN(200) })
		s, err := p.e.Snapshot(t.Context(), 1, 1, p.version)
		p.must(err)
		req, want := p.request(), s.Rows()
		p.must(s.Close())
		for range 3 {
			callers.Go(func() {
				files, err := p.x.Files(t.Context(), req)
				defer release(files)
				var rows int64
				for _, f := range files {
					if rows += f.Data.Rows; f.Deletes != nil {
						rows -= f.Deletes.Rows
					}
				}
				if err != nil || rows != want {
					t.Errorf("version %d has %d rows, want %d: %v", req.Version, rows, want, err)
				}
			})
		}
		if n%6 == 5 {
			p.compact()
			p.sweep()
		}
	}
	callers.Wait()
}

// BenchmarkFiles measures the call that follows ten small commits to a tablet of a million
// rows. Their keys either rise, or are spread over the tablet.
func BenchmarkFiles(b *testing.B) {
	const rows = 1 << 20
	for _, model := range plainModels {
		for _, keys := range []string{"rising", "spread"} {
			b.Run(model+"/"+keys, func(b *testing.B) {
				p := newPlainTablet(b, model, 0, func(o *options) { o.Files.GroupBytes, o.InlineLimitBytes = 16<<20, 16<<20 })
				p.add(value.Type{Kind: value.Double}, nil)
				p.load(rows, func(i int) int { return i })
				p.compact()
				held, next, most := p.files(), rows, 0
				for n := 1; b.Loop(); n++ {
					b.StopTimer()
					for range 10 {
						p.load(10, func(int) int {
							if next++; keys == "spread" {
								return p.rng.IntN(rows)
							}
							return next
						})
					}
					if n%25 == 0 {
						p.compact()
						p.sweep()
					}
					b.StartTimer()
					files := p.files()
					release(held)
					held, most = files, max(most, len(files))
				}
				b.ReportMetric(float64(most), "files")
			})
		}
	}
}

func TestFilesOfEveryType(t *testing.T) {
	p := newPlainTablet(t, "duplicate", 0, func(o *options) { o.Files.GroupBytes = 8 << 10 })
	for _, typ := range blocktest.Types {
		p.add(typ, nil)
	}
	for i := range 12 {
		p.load(1+i*i, func(i int) int { return i })
		if i%3 == 2 {
			release(p.compare(p.request()))
		}
	}
	p.compact()
	release(p.compare(p.request()))
}

type panickingCodec struct{ rowio.Codec }

func (panickingCodec) Read(context.Context, rowfile.File, []value.Column) iter.Seq2[*block.Block, error] {
	panic("a bug")
}

// The frontend would take the same request to each replica, and so end all backends.
func TestFilesSurviveAPanic(t *testing.T) {
	p := newPlainTablet(t, "duplicate", 0, func(o *options) {
		o.WrapCodec = func(c rowio.Codec) rowio.Codec { return panickingCodec{c} }
	})
	p.load(200, func(i int) int { return i })
	p.must(p.e.Flush(t.Context(), 1))
	before := p.request()
	p.widen()
	if _, err := p.x.Files(t.Context(), p.request()); !doriserr.Is(err, doriserr.Internal) {
		t.Errorf("got %v", err)
	}
	files, err := p.x.Files(t.Context(), before)
	if p.must(err); len(files) != 1 || files[0].Data.Rows != 200 {
		t.Errorf("got %+v", files)
	}
	release(files)
}

// askedDisk has the test say how much space is free, once it has a channel for that.
type askedDisk struct {
	vfs.FS
	free chan uint64
}

func (d *askedDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	usage := vfs.DiskUsage{AvailBytes: 1 << 40, TotalBytes: 1 << 40}
	if d.free != nil {
		usage.AvailBytes = <-d.free
	}
	return usage, nil
}

// A listing ends at its first error, so a table would fail once for each tablet after space was freed.
func TestLargeWorkForgetsAFullDisk(t *testing.T) {
	disk := &askedDisk{FS: vfs.Default}
	p := newPlainTablet(t, "duplicate", 0, func(o *options) {
		o.FS, o.MinFreeBytes, o.BallastBytes, o.LargeWorkBytes = disk, 1<<30, -1, 500
	})
	p.load(200, func(i int) int { return i })
	p.must(p.e.Flush(t.Context(), 1))
	p.widen()
	hasty := p.request()
	hasty.Wait, disk.free = 0, make(chan uint64, 1)
	if _, err := p.x.Files(t.Context(), hasty); !doriserr.Is(err, doriserr.Blocked) {
		t.Fatalf("got %v", err)
	}
	disk.free <- 0
	disk.free <- 1 << 40
	release(p.files())
	disk.free = nil
}
