package duck

import (
	"context"

	"dorisgo/value"
)

// DuckDB 2.0 plans a read_parquet with a schema map as one row, whatever its explicit_cardinality says, and
// would build the hash tables of joins from the largest files. So a feed without rows claims theirs. The feed
// comes first in a UNION ALL, whose numbers of distinct values are those of its first SELECT.

// estimate returns the SELECT of such a feed for the relation of the given name, or none for no rows.
func (c *conn) estimate(ctx context.Context, name string, cols []value.Column, rows int64) []string {
	if rows == 0 {
		return nil
	}
	in := TableInput{Name: name + ":estimate", Columns: cols, Feed: &Feed{Rows: rows}}
	c.offer(in.Name, &fedRelation{TableInput: in, conn: c, ctx: ctx})
	return []string{"SELECT * FROM " + quoteIdent(in.Name)}
}

// plainRows counts the rows in the relation's files, except those that joinList estimates.
func (in *TableInput) plainRows() (rows int64) {
	for _, f := range in.Files {
		if f.Except == nil && len(f.Deleted) == 0 {
			rows += f.RowsRead()
		}
	}
	for _, r := range in.Runs {
		rows += r.File.Rows
	}
	return rows
}

func rowsIn(files []File) (n int64) {
	for _, f := range files {
		n += f.RowsRead()
	}
	return n
}
