package exec

import (
	"cmp"
	"context"
	"iter"
	"log/slog"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/query/duck"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/eval"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablescan"
	"dorisgo/storage/tablet"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// addTablets pins a relation's tablets here, and adds the rows that the statement may need.
func (f *fragment) addTablets(ctx context.Context, in *duck.TableInput, t *bepb.QueryTable) error {
	if t.Shortcut != nil {
		return f.addByShortcut(ctx, in, t)
	}
	pins, err := f.pinAll(ctx, t.Tablets)
	if err != nil {
		return err
	}
	if t.Plain && !f.request.Background { // only a feed can be throttled
		return f.addPlain(ctx, in, pins)
	}
	scan, err := f.openScan(ctx, t, pins)
	if err != nil {
		return err
	}
	return f.addRows(ctx, in, scan, t.View)
}

// maxMatchedBytes bounds the texts that a scan matches against a pattern. The engine is faster at longer ones.
const maxMatchedBytes = 256

// backgroundCacheBytes is the size of a background scan's own cache, which displaces nothing that queries need.
const backgroundCacheBytes = 4 << 20

func (f *fragment) openScan(ctx context.Context, t *bepb.QueryTable, tablets pins) (*tablescan.Scan, error) {
	cols := schema.FromPB(t.Columns)
	r := tablescan.Request{Columns: cols, Domain: schema.DomainFromPB(t.Domains, cols), Words: schema.WordsFromPB(t.Words), SkipFolding: t.Unfolded}
	r.Prefilter, r.NullTested = f.prefilter(t, cols), t.NullTested
	for _, p := range t.Patterns {
		r.Tests = append(r.Tests, tablescan.TextTest{Column: int(p.Column), Passes: func(text []byte) bool {
			return len(text) > maxMatchedBytes || eval.LikeExactly(p.Like, string(text))
		}})
	}
	for _, p := range t.PathTests {
		set := schema.SetOfType(p.Values, value.Type{Kind: value.Kind(p.Kind)})
		r.Tests = append(r.Tests, tablescan.TextTest{Column: int(p.Values.Column), Passes: duck.VariantTest(set), Cheap: true})
	}
	if f.counts() {
		r.Counters = &f.profile.counters
	}
	cache := &f.Cache
	if f.request.Background {
		cache = &tablescan.Cache{Limit: backgroundCacheBytes}
	}
	scan, err := tablescan.Open(ctx, cache, tablets, r)
	return scan, f.blame(f.pins, err)
}

// prefilter has the engine compute that of a relation, if there is one.
func (f *fragment) prefilter(t *bepb.QueryTable, cols []value.Column) *tablescan.Prefilter {
	if t.Prefilter == nil || f.Duck == nil {
		return nil
	}
	tested := []value.Column{{Name: "__DORIS_ROW__", Type: value.Type{Kind: value.Int}}}
	p := &tablescan.Prefilter{}
	for _, i := range t.Prefilter.Columns {
		if strings.EqualFold(cols[i].Name, tested[0].Name) {
			return nil
		}
		p.Columns, tested = append(p.Columns, int(i)), append(tested, cols[i])
	}
	p.Passing = func(ctx context.Context, rows []*block.Block) ([]int32, bool) {
		return f.Duck.Passing(ctx, t.Prefilter.Sql, t.Name, tested, rows)
	}
	return p
}

// maxCopiedDocuments bounds the rows with split documents that are copied for a join. More of them are streamed, as files are.
const maxCopiedDocuments = 32 << 10

// addScan adds the rows of a scan to a relation.
func (f *fragment) addScan(ctx context.Context, in *duck.TableInput, scan *tablescan.Scan) error {
	q := tablescan.Query{Relations: len(f.request.Tables), Blocking: f.request.Blocking, Background: f.request.Background}
	q.Picks = len(f.request.PicksWithinDomains) > 0
	d, err := scan.Divide(ctx, q)
	if err != nil {
		return f.blame(f.pins, err)
	}
	tablescan.Expect(d.Units)
	if err := tablescan.AwaitS3(ctx, d.Units); err != nil {
		return f.blame(f.pins, err)
	}
	for _, rs := range scan.Unlisted {
		if err := f.addFile(ctx, in, rs); err != nil {
			return err
		}
	}
	for _, file := range d.Files {
		if err := f.addFile(ctx, in, file.Rowset); err != nil {
			return err
		}
		if scan.Words != nil { // the engine compares bounds by itself
			in.Files[len(in.Files)-1].Skip(file.Unwanted())
		}
	}
	switch {
	case len(d.Units) == 0:
	case q.OrdersJoins() && len(in.Files) == 0 && !d.Cold && (!d.Split || d.Rows <= maxCopiedDocuments):
		// These become a table, which has the statistics by which joins are ordered. Cold rows may be more than the disks hold.
		in.Rows = then(in.Rows, f.feed(scan, d).Blocks(ctx, len(in.Columns)))
	default:
		in.Feed = f.feed(scan, d)
	}
	return f.addUnfolded(ctx, in, scan)
}

// addFile leaves a file to the engine.
func (f *fragment) addFile(ctx context.Context, in *duck.TableInput, rs tablescan.Rowset) error {
	file, err := f.engineFile(ctx, rs, rs.Tablet.File(rs.Rowset))
	if err != nil {
		return err
	}
	file.Dead, err = rs.Tablet.DeadPositions(ctx, rs.Rowset)
	if err != nil {
		return f.failed(rs.TabletID, err)
	}
	in.Files = append(in.Files, file)
	return nil
}

// engineFile describes a rowset's file to the engine, and has the profile count what that reads of it.
func (f *fragment) engineFile(ctx context.Context, rs tablescan.Rowset, c rowfile.File) (duck.File, error) {
	file := duck.File{Path: c.Path, Source: c.Source, Rows: c.Rows, RowBytes: c.RowBytes, Without: c.Without}
	if !f.counts() {
		return file, nil
	}
	layout, err := f.Cache.Layout(ctx, rs)
	if err != nil {
		return file, f.blame(f.pins, err)
	}
	f.profile.own.EngineFiles++
	file.Trace(layout.Extents, func(e parquet.Extent) { f.profile.counters.NoteExtent(rs, e) })
	return file, nil
}

func (f *fragment) addUnfolded(ctx context.Context, in *duck.TableInput, scan *tablescan.Scan) error {
	for all := scan.Unfolded; len(all) > 0; {
		var rowsets []*tablet.Rowset
		s := all[0].Tablet
		for ; len(all) > 0 && all[0].Tablet == s; all = all[1:] {
			rowsets = append(rowsets, all[0].Rowset)
		}
		if err := f.addRuns(ctx, in, s, rowsets, scan.Domain); err != nil {
			return err
		}
	}
	return nil
}

// addRuns has the engine fold some rowsets of an AGGREGATE tablet, unless one is cold or their sets are too large.
func (f *fragment) addRuns(ctx context.Context, in *duck.TableInput, s *storage.Snapshot, rowsets []*tablet.Rowset, within domain.Columns) error {
	var bytes int64
	for _, rs := range rowsets {
		bytes += rs.Bytes
	}
	if tablet.AnyCold(rowsets) || !f.Duck.CanFold(in, bytes) {
		in.Rows, f.unfiltered = then(in.Rows, f.blamed(s.Folded(ctx, rowsets, in.Columns, within), s.TabletID)), true
		return f.countWhole(ctx, in, s, rowsets...)
	}
	runs, err := s.RunsOf(ctx, rowsets)
	if err != nil {
		return f.failed(s.TabletID, s.Handle().NoteDamage(err))
	}
	for i, r := range runs {
		var file duck.File
		if rs := (tablescan.Rowset{Tablet: s, Rowset: rowsets[i]}); rs.Inline() {
			f.countInline(rs)
		} else {
			file, err = f.engineFile(ctx, rs, r.File)
		}
		if err != nil {
			return err
		}
		in.Runs = append(in.Runs, duck.Run{Rows: r.Rows, Columns: r.Columns, File: file, Bytes: r.Bytes, Rank: r.Rank})
	}
	return nil
}

const (
	// parallelWork is from how much work on a feed pays for handing it to several threads.
	parallelWork = 2 * time.Millisecond
	// The engine pays for each block, so small results of units are joined until they have about
	// batchRows. batchBytes bounds what those units store, since their results are only estimated.
	batchRows  = 2048
	batchBytes = 16 << 20
	// A few rows with batchSetBytes of sets are work enough for a thread.
	batchSetBytes = 1 << 20
	// A prefilter is planned for each batch, so its batches have up to prefilterRows. The first singleUnits may satisfy a LIMIT.
	prefilterRows = 48 << 10
	singleUnits   = 2
)

// feed gives the engine the units that it does not read by itself.
func (f *fragment) feed(scan *tablescan.Scan, d tablescan.Division) *duck.Feed {
	var stored, widest int64
	for _, u := range d.Units {
		stored, widest = stored+int64(u.Rows), max(widest, u.Bytes()/int64(u.Rows))
	}
	rows := int64(batchRows)
	if d.Coded { // a unit that is not joined keeps its dictionaries
		rows /= 4
	}
	if d.SetBytes > 0 {
		rows = min(rows, batchSetBytes*d.Rows/d.SetBytes)
	}
	batches := batchesOf(d.Units, rows*stored/d.Rows, batchBytes)
	if d.Split && scan.Prefilter != nil && len(d.Units) > singleUnits {
		batches = append(batchesOf(d.Units[:singleUnits], 0, 0), batchesOf(d.Units[singleUnits:], prefilterRows, batchBytes)...)
	}
	feed := &duck.Feed{
		Units: len(batches), Rows: d.Rows, RowBytes: d.Rows * widest, Parallel: d.Work > parallelWork, Background: f.request.Background, Remote: d.Cold,
		Open: func(columns []int) duck.UnitReader {
			return &batchReader{fragment: f, reader: scan.NewReader(), batches: batches, columns: columns, mayCode: d.Coded}
		},
	}
	if d.Split && feed.Parallel && !feed.Background && !feed.Remote {
		feed.ReadAhead(cmp.Or(f.Logger, slog.Default()))
	}
	return feed
}

// unitBatch is some units, or one of several parts of a unit whose rows get long defaults.
type unitBatch struct {
	units       []*tablescan.Unit
	part, parts int
}

// batchesOf cuts units into batches, each of which stays within both limits or has one unit.
func batchesOf(units []*tablescan.Unit, maxRows, maxBytes int64) (batches []unitBatch) {
	for len(units) > 0 {
		n, rows, bytes := 1, int64(units[0].Rows), units[0].Bytes()
		for ; n < len(units) && rows+int64(units[n].Rows) <= maxRows && bytes+units[n].Bytes() <= maxBytes; n++ {
			rows, bytes = rows+int64(units[n].Rows), bytes+units[n].Bytes()
		}
		parts := int(units[0].LongDefaults()/batchBytes) + 1
		for part := range parts {
			batches = append(batches, unitBatch{units[:n], part, parts})
		}
		units = units[n:]
	}
	return batches
}

// batchReader reads each batch as one block.
type batchReader struct {
	fragment   *fragment
	reader     *tablescan.Reader
	batches    []unitBatch
	columns    []int
	rows, more block.Block
	mayCode    bool
	coded      tablescan.Coded
}

// Read implements duck.UnitReader.
func (r *batchReader) Read(ctx context.Context, batch int) (*block.Block, error) {
	defer duck.Measure(ctx)()
	b := r.batches[batch]
	if b.parts == 1 {
		done, err := r.reader.ReadPassing(ctx, b.units, &r.rows, r.columns)
		if done || err != nil {
			return &r.rows, r.fragment.blame(r.fragment.pins, err)
		}
	}
	for i, u := range b.units {
		into := &r.more
		if i == 0 {
			into = &r.rows
		}
		rows, err := r.reader.Select(ctx, u)
		if err == nil {
			err = r.reader.ReadRows(ctx, u, into, r.columns, rows[len(rows)*b.part/b.parts:len(rows)*(b.part+1)/b.parts])
		}
		if err != nil {
			return nil, r.fragment.blame(r.fragment.pins, err)
		}
		if i > 0 && into.Rows() > 0 {
			r.rows.AppendBlock(into)
		}
	}
	return &r.rows, nil
}

// ReadCoded implements duck.CodedReader.
func (r *batchReader) ReadCoded(ctx context.Context, batch int) (*block.Block, [][]int32, error) {
	if !r.mayCode || len(r.batches[batch].units) > 1 || r.batches[batch].parts > 1 { // each unit has its own dictionaries
		b, err := r.Read(ctx, batch)
		return b, nil, err
	}
	err := r.reader.ReadCoded(ctx, r.batches[batch].units[0], &r.coded, r.columns)
	return &r.coded.Rows, r.coded.Codes, r.fragment.blame(r.fragment.pins, err)
}

// Close implements duck.UnitReader.
func (*batchReader) Close() {}

type rowBlocks = iter.Seq2[*block.Block, error]

// then yields the blocks of first, which may be nil, and then those of second.
func then(first, second rowBlocks) rowBlocks {
	if first == nil {
		return second
	}
	return func(yield func(*block.Block, error) bool) {
		for b, err := range first {
			if !yield(b, err) || err != nil {
				return
			}
		}
		second(yield)
	}
}

// blamed says where the error of some rows happened.
func (e *Executor) blamed(rows rowBlocks, tabletID int64) rowBlocks {
	return func(yield func(*block.Block, error) bool) {
		for b, err := range rows {
			if err != nil {
				err = e.failed(tabletID, err)
			}
			if !yield(b, err) {
				return
			}
		}
	}
}
