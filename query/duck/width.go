package duck

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/value"
)

// DuckDB cuts its work by rows, and a row may have megabytes. This file has what cuts it by bytes.

// pieceBytes is the size of a row group, and of what the engine is given at a time. A writer
// holds its group several times over and cannot spill it, beside other writers and readers.
func (o Options) pieceBytes() int { return parquet.GroupBytes(o.MemoryLimitBytes) }

// resultBytes bounds a block of a result, unless it is one row.
const resultBytes = 4 << 20

// textBytes estimates the texts of a row of the relation, in the file that has the widest.
func (in *TableInput) textBytes() int64 {
	var declared, widest int64
	for _, c := range in.Columns {
		if c.Type.IsVar() {
			declared += cmp.Or(int64(c.Type.Length), resultBytes)
		}
	}
	if in.Feed != nil {
		widest = in.Feed.RowBytes / max(in.Feed.Rows, 1)
	}
	for _, f := range in.Files {
		widest = max(widest, f.RowBytes/max(f.Rows, 1))
	}
	for _, r := range in.Runs {
		if r.Rows == nil {
			widest = max(widest, r.Bytes/max(r.File.Rows, 1))
		}
	}
	return min(declared, widest)
}

// The settings that a connection may change, although all others are locked.
const ownSettings = "['debug_enable_caching_operators', 'delim_join_as_cte', 'disabled_optimizers', 'merge_join_threshold', 'nested_loop_join_threshold', 'preserve_insertion_order']"

// fitBuffers keeps the engine from gathering wide rows, or those of a throttled scan: after a filter or a join it fills small chunks up.
func (c *conn) fitBuffers(ctx context.Context, q *Query) error {
	const gathered = 4 * resultBytes
	needsSmallChunks := func(in TableInput) bool {
		return in.textBytes()*int64(vectorSize) > gathered || in.Feed != nil && in.Feed.Background
	}
	if !q.Wide && !slices.ContainsFunc(q.Tables, needsSmallChunks) {
		return nil
	}
	return c.exec(ctx, "SET debug_enable_caching_operators=false")
}

// checkBlock refuses a block whose columns are not cols.
func checkBlock(table string, b *block.Block, cols []value.Column) error {
	if b.NumCols() != len(cols) {
		return fmt.Errorf("duck: a block of relation %q has %d columns, want %d", table, b.NumCols(), len(cols))
	}
	for i, col := range cols {
		if t := b.Col(i).Type(); t.Kind != col.Type.Kind || t.Scale != col.Type.Scale || t.Kind == value.Decimal && decimalWidth(t.Precision) != decimalWidth(col.Type.Precision) {
			return fmt.Errorf("duck: column %q has type %s in a block, want %s", col.Name, t, col.Type)
		}
	}
	return nil
}
