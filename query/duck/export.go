package duck

import (
	"context"
	"fmt"
	"iter"
	"math"
	"strings"

	"dorisgo/block"
	"dorisgo/block/extsort"
	"dorisgo/value"
)

// ExportParquet writes blocks, in order, to a file for other programs: with the encodings of
// version 1, which every reader knows. It walks blocks once, and copies them. The caller
// removes the file, also after an error.
func (d *DB) ExportParquet(ctx context.Context, path, codec string, cols []value.Column, blocks iter.Seq2[*block.Block, error]) error {
	ctx, cancel := d.bound(ctx)
	defer cancel()
	// The rows are collected before a slot is taken, since they may come from a query of the same DB.
	o := extsort.Options{Dir: d.opts.TempDir, PieceBytes: d.opts.pieceBytes()}
	s, err := extsort.Sort(ctx, o, value.Types(cols), func(yield func(*block.Block, error) bool) {
		blocks(func(b *block.Block, err error) bool {
			if err == nil {
				err = checkBlock("rows", b, cols)
			}
			if err != nil {
				return yield(nil, err)
			}
			own := block.New(b.Types())
			own.AppendBlock(b)
			return yield(own, nil)
		})
	}, nil)
	if err != nil {
		return err
	}
	defer s.Close()
	return d.run(ctx, func(ctx context.Context, c *conn) error {
		return c.copyRows(ctx, s, o.PieceBytes, cols, path, codec)
	})
}

// selectExported reads the relation "rows". A TIME becomes a text, as Parquet's ends at 24:00.
func selectExported(cols []value.Column) string {
	list := make([]string, len(cols))
	for i, c := range cols {
		name := quoteIdent(c.Name)
		switch {
		case c.Type.Kind == value.Time:
			list[i] = fmt.Sprintf("CAST(to_microseconds(%s) AS VARCHAR) AS %[1]s", name)
		case c.Type.IsInstant():
			list[i] = fmt.Sprintf("make_timestamptz(epoch_us(%s)) AS %[1]s", name)
		case fileType(c.Type) != c.Type.EngineName():
			list[i] = fmt.Sprintf("CAST(%s AS %s) AS %[1]s", name, fileType(c.Type))
		default:
			list[i] = name
		}
	}
	return "SELECT " + strings.Join(list, ", ") + ` FROM "rows"`
}

// copyRows writes the rows of s, which have cols, to a Parquet file.
func (c *conn) copyRows(ctx context.Context, s *extsort.Sorter, pieceBytes int, cols []value.Column, path, codec string) error {
	next, err := s.Rows()
	if err != nil {
		return err
	}
	// Unlike a scan of a table, a feed cuts chunks by bytes, and DuckDB ends a row group only with a chunk.
	rows := &Feed{Units: math.MaxInt, Open: func([]int) UnitReader { return sortedRows(next) }}
	if err := c.feed(ctx, TableInput{Name: "rows", Columns: cols, Feed: rows}, pieceBytes); err != nil {
		return err
	}
	// DuckDB limits row groups by bytes only if it need not keep the order. It does all the
	// same, since this feed is read by one task.
	return c.exec(ctx, fmt.Sprintf("SET SESSION preserve_insertion_order=false; COPY (%s) TO %s "+
		"(FORMAT parquet, USE_TMP_FILE false, ROW_GROUP_SIZE_BYTES %d, COMPRESSION %s)", selectExported(cols), quoteString(path), pieceBytes, quoteString(codec)))
}

// sortedRows serves a single scan of all columns, in their order.
type sortedRows extsort.Source

func (next sortedRows) Read(context.Context, int) (*block.Block, error) {
	b, err := next()
	if b == nil && err == nil {
		return nil, errLastUnit
	}
	return b, err
}

func (sortedRows) Close() {}
