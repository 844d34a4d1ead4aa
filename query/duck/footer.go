package duck

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// ColumnBytes returns the compressed size of in.Columns in in.Files, from their footers.
// A scan reads at most that much: filters and limits let it skip row groups.
//
// It takes a slot like a query, so close the query's Rows first.
func (d *DB) ColumnBytes(ctx context.Context, in *TableInput) (n int64, err error) {
	if len(in.Files) == 0 || len(in.Columns) == 0 {
		return 0, nil
	}
	if slices.ContainsFunc(in.Columns, hasPath) {
		return d.pathBytes(ctx, in)
	}
	ids := make([]string, len(in.Columns))
	for i, col := range in.Columns {
		ids[i] = strconv.Itoa(int(col.UniqueID))
	}
	sql := fmt.Sprintf(`SELECT CAST(coalesce(sum(total_compressed_size), 0) AS BIGINT)
		FROM parquet_metadata(%[1]s) m SEMI JOIN parquet_schema(%[1]s) s
		ON s.file_name = m.file_name AND s.name = m.path_in_schema AND s.field_id IN (%[2]s)`,
		pathList(in.Files), strings.Join(ids, ", "))
	err = d.run(ctx, func(ctx context.Context, c *conn) error {
		if err := c.watch(ctx, in); err != nil {
			return err
		}
		n, err = c.bigint(ctx, sql)
		return err
	})
	return n, err
}
