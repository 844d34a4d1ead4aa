package rowfile

import (
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/internal/fulltext"
	"dorisgo/value"
)

// Spec says what goes into a file: Blocks, or Inputs, or Runs.
type Spec struct {
	// Columns are written with their names and with UniqueID as field_id.
	Columns []value.Column
	// SortKey are the columns to sort by, as indexes in Columns, NULLs first. Rows with equal keys
	// keep their order. It is empty if the rows are in order already, and for Runs.
	SortKey []int
	// Series takes the place of SortKey in a merge of Inputs, if it fits the Columns.
	Series parquet.SeriesKey
	// Words are the fields that get word filters.
	Words []fulltext.Field
	// OmitPaths leaves out the columns of VARIANT paths, for a file that only other programs read.
	OmitPaths bool
	// Split stores no value of a VARIANT twice (parquet.Writer.SplitDocuments).
	Split bool

	// Blocks are walked once. If they are sorted or folded, they must not change afterwards.
	Blocks Blocks
	// Inputs are merged.
	Inputs []Input
	// Runs are folded, sorted by key and written with their ranks. Blocks, if set as well,
	// are earlier rows that have the Ranked columns.
	Runs []Run
	// Limit applies to the fold of Runs.
	Limit Limiter
	// SplitSets gives a key several rows if its bitmaps exceed MaxUnionBytes.
	SplitSets bool
}

// Write creates the file at path, and returns when it is closed. The caller removes it after an error.
func (c Codec) Write(ctx context.Context, path string, spec *Spec) (info parquet.Info, err error) {
	f, err := c.FS.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return info, err
	}
	switch {
	case spec.Runs != nil:
		info, err = c.writeFolded(ctx, f, spec)
	case spec.Inputs != nil:
		m := &merger{Codec: c, spec: spec, path: path}
		info, err = m.write(ctx, f)
	default:
		info, err = c.writeRows(ctx, f, spec, spec.Blocks)
	}
	return info, errors.Join(err, f.Close())
}

func (c Codec) newWriter(out io.Writer, spec *Spec) *parquet.Writer {
	w := parquet.NewWriter(out, spec.Columns, c.GroupBytes)
	w.FilterWords(spec.Words)
	if spec.OmitPaths {
		w.OmitPaths()
	}
	if spec.Split {
		w.SplitDocuments()
	}
	return w
}

func (c Codec) writeRows(ctx context.Context, out io.Writer, spec *Spec, blocks Blocks) (parquet.Info, error) {
	w := c.newWriter(out, spec)
	var err error
	if len(spec.SortKey) == 0 {
		err = writeAll(ctx, w, blocks)
	} else {
		err = c.writeSorted(ctx, w, spec, blocks)
	}
	if err != nil {
		return parquet.Info{}, err
	}
	return w.Close()
}

func (c Codec) writeSorted(ctx context.Context, w *parquet.Writer, spec *Spec, blocks Blocks) error {
	s, err := c.sort(ctx, spec.Columns, blocks, spec.SortKey)
	if err != nil {
		return err
	}
	defer s.Close()
	if rows, order := s.InMemory(); rows != nil {
		return w.WriteRows(rows, order)
	}
	next, err := s.Rows()
	if err != nil {
		return err
	}
	return writeAll(ctx, w, func(yield func(*block.Block, error) bool) {
		for {
			b, err := next()
			if b == nil && err == nil || !yield(b, err) {
				return
			}
		}
	})
}

func writeAll(ctx context.Context, w *parquet.Writer, blocks Blocks) error {
	for b, err := range blocks {
		if err := cmp.Or(err, context.Cause(ctx)); err != nil {
			return err
		}
		if err := w.Write(b); err != nil {
			return err
		}
	}
	return nil
}

// writeFolded leaves the ranks out of RowBytes, which is compared with that of loads.
func (c Codec) writeFolded(ctx context.Context, out io.Writer, spec *Spec) (parquet.Info, error) {
	ranked := &Spec{Columns: Ranked(spec.Columns), OmitPaths: spec.OmitPaths}
	if spec.SplitSets {
		spec.Limit.partBytes = MaxUnionBytes(int64(c.GroupBytes))
	}
	info, err := c.writeRows(ctx, out, ranked, c.foldRanked(ctx, spec.Blocks, spec.Runs, spec.Columns, spec.Limit))
	info.RowBytes -= 8 * int64(len(ranked.Columns)-len(spec.Columns)) * info.Rows
	return info, err
}
