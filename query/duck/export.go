package duck

import (
	"context"
	"fmt"
	"iter"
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
		return c.copyRows(ctx, s, o.PieceBytes, cols, selectExported(cols), path, "COMPRESSION "+quoteString(codec))
	})
}

// selectExported reads the relation "rows". A TIME becomes a text, as Parquet's ends at 24:00.
func selectExported(cols []value.Column) string {
	var times []string
	for _, c := range cols {
		if c.Type.Kind == value.Time {
			times = append(times, fmt.Sprintf("CAST(to_microseconds(%s) AS VARCHAR) AS %[1]s", quoteIdent(c.Name)))
		}
	}
	if times == nil {
		return selectStored(cols)
	}
	return "SELECT * REPLACE (" + strings.Join(times, ", ") + ") FROM (" + selectStored(cols) + ")"
}
