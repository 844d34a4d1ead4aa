package export

import (
	"context"
	"fmt"
	"io"
	"iter"
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/filesum"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// piece is a data file that is offered.
type piece struct {
	// sources are the rowsets whose rows it has, dead or not, in their order. Folded rows have none.
	sources []*tablet.Rowset
	// file is nil if it is the file of its one source. Handles then share link, which goes with them.
	file, link *derivedFile
	// tail, if it is set, gives the file of the source the columns that were added with a default. It is read from tailAt on.
	tail   *derivedFile
	tailAt int64
	// columns are those of the file, and of summary.
	columns  []value.Column
	summary  parquet.Summary
	rowBytes int64

	// deletes is its latest position delete file, which has the URL of prefix.
	deletes *derivedFile
	prefix  string
}

// smallPieceBytes is the size of rows below which a file costs its readers more than it costs to
// write them again.
const smallPieceBytes = 16 << 10

// largePieceBytes is the size of rows from which a file is worth having as it is. Loads of that
// size become files of their own, too.
const largePieceBytes = 1 << 20

// absorbs reports whether a new file takes in the rows of the one before it. So each file is more
// than twice as large as the next, and a row is written a logarithmic number of times.
func absorbs(newBytes, oldBytes int64) bool { return oldBytes <= max(2*newBytes, smallPieceBytes) }

// offerRowsets offers a tablet that needs no folding.
func (j *job) offerRowsets(ctx context.Context) error {
	j.folds = nil
	var inline []*tablet.Rowset
	for _, rs := range j.keepPieces() {
		if rs.Kind == rowset.Inline {
			inline = append(inline, rs)
			continue
		}
		p, err := j.filePiece(ctx, rs)
		if err != nil {
			return err
		}
		j.pieces = slices.Insert(j.pieces, 0, p) // those of inline rowsets stay last
	}
	if err := j.addInline(ctx, inline); err != nil {
		return err
	}
	if err := j.findDead(ctx); err != nil {
		return err
	}
	for _, p := range j.pieces {
		dead, positions := j.deadIn(p)
		if err := j.offer(p, dead, positions); err != nil {
			return err
		}
	}
	return nil
}

// keepPieces drops the pieces that are of no use for this call, and returns the rowsets that lack one.
func (j *job) keepPieces() []*tablet.Rowset {
	lacking := make(map[*tablet.Rowset]bool, len(j.Rowsets))
	for _, rs := range j.Rowsets {
		lacking[rs] = rs.Rows > 0
	}
	j.pieces = slices.DeleteFunc(j.pieces, func(p *piece) bool {
		if slices.ContainsFunc(p.sources, func(rs *tablet.Rowset) bool { return !lacking[rs] }) || !p.serves(j.req.Columns) {
			return true
		}
		for _, rs := range p.sources {
			lacking[rs] = false
		}
		return false
	})
	return slices.DeleteFunc(slices.Clone(j.Rowsets), func(rs *tablet.Rowset) bool { return !lacking[rs] })
}

// columnOf finds a column by its id, and looks first where it is if no column came or went.
func columnOf(cols []value.Column, id int32, likely int) int {
	if likely < len(cols) && cols[likely].UniqueID == id {
		return likely
	}
	return block.PlaceOf(cols, id)
}

// serves reports whether a reader that converts nothing gets the right values of cols. Iceberg
// allows some wider types, but its readers differ in how they then use a file's statistics.
func (p *piece) serves(cols []value.Column) bool {
	for i := range cols {
		c := &cols[i]
		if at := columnOf(p.columns, c.UniqueID, i); at >= 0 {
			if !parquet.ReadsAs(p.columns[at].Type, c.Type) {
				return false
			}
		} else if c.Default != nil || slices.ContainsFunc(p.sources, func(rs *tablet.Rowset) bool { return columnOf(rs.Columns, c.UniqueID, i) >= 0 }) {
			return false
		}
	}
	return true
}

// filePiece is a rowset's file, with a tail if it lacks defaults, or a copy of it with the columns that are asked for.
// Only a copy reads rows, and so needs S3 and the disk space for a cold file.
func (j *job) filePiece(ctx context.Context, rs *tablet.Rowset) (_ *piece, err error) {
	p := &piece{sources: []*tablet.Rowset{rs}, columns: rs.Columns, rowBytes: rs.Bytes}
	added := slices.DeleteFunc(slices.Clone(j.req.Columns), func(c value.Column) bool { return c.Default == nil || block.PlaceOf(rs.Columns, c.UniqueID) >= 0 })
	withTail := &piece{sources: p.sources, columns: slices.Concat(rs.Columns, added), rowBytes: rs.Bytes}
	if !withTail.serves(j.req.Columns) {
		return j.copyOf(ctx, rs)
	}
	if len(added) == 0 && !slices.ContainsFunc(rs.Columns, func(c value.Column) bool { return c.Type.Kind == value.Variant }) {
		return p, j.summarize(p)
	}
	f, size, err := j.open(ctx, p)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	r, err := parquet.Open(f, size, rs.Columns)
	switch {
	case err != nil:
		return nil, err
	case r.IsSplit():
		return j.copyOf(ctx, rs)
	case len(added) == 0:
		return p, j.summarize(p)
	}
	if err := j.spend(ctx, rs.Rows*int64(len(added)), copyWork); err != nil {
		return nil, err
	}
	withTail.tailAt = r.FooterAt()
	withTail.tail, err = j.deriveStream(size-r.FooterAt(), func(out io.Writer) (info parquet.Info, err error) {
		info.Bytes, err = r.WriteDefaults(out, added)
		return info, err
	})
	if err != nil {
		return nil, err
	}
	return withTail, j.summarize(withTail)
}

func (j *job) copyOf(ctx context.Context, rs *tablet.Rowset) (*piece, error) {
	if err := j.spend(ctx, rs.Bytes, copyWork); err != nil {
		return nil, err
	}
	return j.writePiece(ctx, []*tablet.Rowset{rs}, j.Read(ctx, rs, j.req.Columns))
}

// addInline writes one piece of inline rowsets, and of the pieces that it absorbs.
func (j *job) addInline(ctx context.Context, sources []*tablet.Rowset) error {
	if len(sources) == 0 {
		return nil
	}
	bytes, kept := tablet.RowBytes(sources), len(j.pieces)
	for ; kept > 0; kept-- {
		last := j.pieces[kept-1]
		if last.sources[0].Kind != rowset.Inline || last.rowBytes >= largePieceBytes || !absorbs(bytes, last.rowBytes) {
			break
		}
		sources, bytes = slices.Concat(last.sources, sources), bytes+last.rowBytes
	}
	if err := j.spend(ctx, bytes, inlineWork); err != nil {
		return err
	}
	p, err := j.writePiece(ctx, sources, j.ReadInline(ctx, sources, j.req.Columns))
	if err == nil {
		j.pieces = append(j.pieces[:kept], p)
	}
	return err
}

func diskBytes(rowsets []*tablet.Rowset) (n int64) {
	for _, rs := range rowsets {
		n += max(rs.DiskBytes(), rs.ParquetBytes())
	}
	return n
}

// writePiece writes blocks, which are all rows of sources with the columns of the request.
func (j *job) writePiece(ctx context.Context, sources []*tablet.Rowset, blocks iter.Seq2[*block.Block, error]) (_ *piece, err error) {
	p := &piece{sources: sources, columns: j.req.Columns, rowBytes: tablet.RowBytes(sources)}
	if p.file, err = j.deriveFile(ctx, diskBytes(sources), &rowfile.Spec{Columns: p.columns, Blocks: blocks, OmitPaths: true}); err != nil {
		return nil, err
	}
	return p, j.summarize(p)
}

// locate returns the path, the size and the source of a piece's file.
func (j *job) locate(p *piece) (string, int64, *filesum.Source) {
	if p.file != nil {
		return p.file.path, p.file.Bytes, p.file.source()
	}
	f := j.Store.File(p.sources[0])
	return f.Path, f.Bytes, f.Source
}

// open opens a piece's file, and returns its size.
func (j *job) open(ctx context.Context, p *piece) (filesum.File, int64, error) {
	path, size, source := j.locate(p)
	if p.file != nil {
		f, err := filesum.OpenWith(ctx, path, source, p.file.sums)
		return f, size, err
	}
	f, err := filesum.OpenWith(ctx, path, source, j.VerifiedSums(p.sources[0]))
	if err != nil || p.tail == nil {
		return f, size, err
	}
	f, err = p.tail.after(f, p.tailAt)
	return f, p.tailAt + p.tail.Bytes, err
}

func (j *job) summarize(p *piece) error {
	f, size, err := j.open(context.Background(), p) // even a cold file has its footer on the disk
	if err != nil {
		return err
	}
	defer f.Close()
	if p.summary, err = parquet.Summarize(f, size, p.columns); err != nil {
		return err
	}
	var rows int64
	for _, rs := range p.sources {
		rows += rs.Rows
	}
	if p.sources != nil && p.summary.Rows != rows {
		return corrupt("a file has %d rows instead of %d", p.summary.Rows, rows)
	}
	return nil
}

// offer adds a piece to the result unless all of its rows are dead. Rows only die, so their
// number tells whether the position deletes of an earlier call still hold.
func (j *job) offer(p *piece, dead int64, positions iter.Seq[int64]) (err error) {
	if dead == p.summary.Rows {
		p.deletes = nil
		return nil
	}
	f := File{Columns: p.stats(j.req.Columns), SplitOffsets: p.summary.SplitOffsets}
	if p.file != nil {
		f.Data = p.file.handle()
	} else {
		f.Data = j.rowsetHandle(p)
	}
	if p.tail != nil {
		f.Data.addTail(p.tail, p.tailAt)
	}
	f.Data.patches = p.summary.Patches
	if dead > 0 && (p.deletes == nil || p.deletes.Rows != dead || p.prefix != j.req.URLPrefix) {
		p.prefix = j.req.URLPrefix
		p.deletes, err = j.deriveStream(2*dead, func(out io.Writer) (parquet.Info, error) {
			return parquet.WritePositionDeletes(out, p.prefix+f.Data.Name, positions)
		})
	}
	if dead > 0 && err == nil {
		f.Deletes = p.deletes.handle()
	}
	j.files = append(j.files, f)
	if err != nil {
		return fmt.Errorf("cannot write position deletes: %w", err)
	}
	return nil
}

// stats are those of cols, which the piece serves.
func (p *piece) stats(cols []value.Column) []parquet.ColumnStats {
	if value.SameColumns(p.columns, cols) {
		return p.summary.Columns
	}
	stats := make([]parquet.ColumnStats, len(cols))
	for i := range cols {
		stats[i] = parquet.ColumnStats{UniqueID: cols[i].UniqueID, Nulls: p.summary.Rows, NaNs: -1}
		if at := columnOf(p.columns, cols[i].UniqueID, i); at >= 0 {
			stats[i] = p.summary.Columns[at]
		}
	}
	return stats
}
