package duck

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"

	"dorisgo/block"
	"dorisgo/value"
)

// A row group is in memory while it is written, so wide rows get smaller groups.
const (
	exportGroupRows  = 122880
	exportGroupBytes = 16 << 20
)

// ExportParquet writes blocks, in order, to a file for other programs: with the encodings of
// version 1, which every reader knows. It walks blocks once. The caller removes the file,
// also after an error.
func (d *DB) ExportParquet(ctx context.Context, path, codec string, cols []value.Column, blocks iter.Seq2[*block.Block, error]) error {
	size := int64(0)
	return d.run(ctx, func(ctx context.Context, c *conn) error {
		if size > 0 {
			return errors.New("the engine was replaced while it wrote a file")
		}
		if err := c.createTable(ctx, "rows", cols); err != nil {
			return err
		}
		size++
		rows, err := c.fillTable(ctx, "rows", cols, func(yield func(*block.Block, error) bool) {
			blocks(func(b *block.Block, err error) bool {
				if err == nil {
					size += int64(b.Bytes())
				}
				return yield(b, err)
			})
		})
		if err != nil {
			return err
		}
		return c.exec(ctx, fmt.Sprintf("COPY (%s) TO %s (FORMAT parquet, COMPRESSION %s, ROW_GROUP_SIZE %d, USE_TMP_FILE false)",
			selectExported(cols), quoteString(path), quoteString(codec), min(exportGroupRows, 1+rows*exportGroupBytes/size)))
	})
}

// selectExported reads the TEMP table "rows". A TIME becomes a text, as Parquet's ends at 24:00.
func selectExported(cols []value.Column) string {
	var times []string
	for _, c := range cols {
		if c.Type.Kind == value.Time {
			times = append(times, fmt.Sprintf("CAST(to_microseconds(%s) AS VARCHAR) AS %[1]s", quoteIdent(c.Name)))
		}
	}
	if times == nil {
		return selectSorted(cols, nil)
	}
	return "SELECT * REPLACE (" + strings.Join(times, ", ") + ") FROM (" + selectSorted(cols, nil) + ")"
}
