package duck

import (
	"context"
	"crypto/rand"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/value"
)

// FileInfo is what WriteParquet made.
type FileInfo struct {
	Rows int64
	// Bytes is the size of the file.
	Bytes int64
	// RowBytes is about how much memory its rows take. Only FoldParquet sets it.
	RowBytes int64
}

// WriteParquet writes the rows of blocks, which have the columns cols, to a new
// Parquet file at path (absolute, inside Options.Dirs). With sortCols (indexes
// of cols) the rows are sorted by them, NULL first, and rows that are equal in
// them keep their order; without, they stay in order. The file is written under
// a temporary name in the same directory, fsynced through a descriptor of our
// own, renamed, and its directory fsynced: when WriteParquet returns, the file
// is durable, and before it was complete nothing had its name. After an error
// nothing is left behind. A path must never be used twice.
func (d *DB) WriteParquet(ctx context.Context, path string, cols []value.Column, blocks iter.Seq2[*block.Block, error], sortCols []int) (info FileInfo, err error) {
	err = d.run(ctx, func(ctx context.Context, c *conn) error {
		if err := c.createTable(ctx, "rows", cols); err != nil {
			return err
		}
		if info.Rows, err = c.fillTable(ctx, "rows", cols, blocks); err != nil {
			return err
		}
		info.Bytes, err = c.copyTo(ctx, path, cols, sortCols, info.Rows)
		return err
	})
	return info, err
}

// MergeParquet writes the rows of the relation in to a new file as WriteParquet
// does, without bringing them into Go. Rows that are equal in sortCols come in
// the order of in: blocks first, then the files, each in its own order.
func (d *DB) MergeParquet(ctx context.Context, path string, in TableInput, sortCols []int) (info FileInfo, err error) {
	in.Name = "input"
	err = d.run(ctx, func(ctx context.Context, c *conn) error {
		if err := c.create(ctx, in, false); err != nil {
			return err
		}
		if err := c.createTable(ctx, "rows", in.Columns); err != nil {
			return err
		}
		// The table gives each row its number: a sort in DuckDB is not stable.
		if err := c.exec(ctx, `INSERT INTO "rows" SELECT * FROM "input"`); err != nil {
			return err
		}
		if info.Rows, err = c.bigint(ctx, `SELECT count(*) FROM "rows"`); err != nil {
			return err
		}
		info.Bytes, err = c.copyTo(ctx, path, in.Columns, sortCols, info.Rows)
		return err
	})
	return info, err
}

// selectSorted reads the TEMP table "rows" in file order and file types.
func selectSorted(cols []value.Column, sortCols []int) string {
	var sb strings.Builder
	sb.WriteString("SELECT ")
	for i, col := range cols {
		if i > 0 {
			sb.WriteString(", ")
		}
		name := quoteIdent(col.Name)
		if fileType(col.Type) != sqlType(col.Type) {
			fmt.Fprintf(&sb, "CAST(%s AS %s) AS %s", name, fileType(col.Type), name)
			continue
		}
		sb.WriteString(name)
	}
	sb.WriteString(` FROM "rows"`)
	if len(sortCols) > 0 {
		sb.WriteString(" ORDER BY ")
		for _, i := range sortCols {
			// Qualified: a cast column of the same name would sort as text.
			sb.WriteString(`"rows".` + quoteIdent(cols[i].Name) + " ASC NULLS FIRST, ")
		}
		sb.WriteString(`"rows".rowid`)
	}
	return sb.String()
}

const (
	// scanGroupRows is DuckDB's size of a row group.
	scanGroupRows = 122880
	// lookupGroupRows is for files that are read by key, where one row unpacks its whole group.
	lookupGroupRows = 16384
	// groupsInMemory is how many row groups must fit into the memory limit. A writer holds its
	// group several times over and cannot spill it, beside its sort and other writers.
	groupsInMemory = 64
)

// groupRows chooses the size of row groups for the TEMP table "rows".
func (c *conn) groupRows(ctx context.Context, cols []value.Column, rows int64) (int64, error) {
	least, most := int64(vectorSize), int64(scanGroupRows)
	unique := slices.ContainsFunc(cols, func(c value.Column) bool { return c.DeleteSign })
	if unique && !slices.ContainsFunc(cols, func(c value.Column) bool { return c.RowStore }) {
		most = lookupGroupRows
	}
	if rows <= least {
		return most, nil
	}
	bytes, err := c.rowBytes(ctx, cols, rows)
	if err != nil {
		return 0, err
	}
	return max(least, min(most, c.in.memory/groupsInMemory/(bytes/rows))), nil
}

// rowBytes is about how much memory some columns of the TEMP table "rows" take.
func (c *conn) rowBytes(ctx context.Context, cols []value.Column, rows int64) (int64, error) {
	if rows == 0 {
		return 0, nil
	}
	width, lengths := 0, "0"
	for _, col := range cols {
		if !col.Type.IsVar() {
			width += col.Type.Width()
			continue
		}
		width, lengths = width+stringWidth, lengths+", sum(strlen("+quoteIdent(col.Name)+"))"
	}
	texts, err := c.bigint(ctx, `SELECT CAST(list_sum([`+lengths+`]) AS BIGINT) FROM "rows" LIMIT 1`)
	return int64(width)*rows + texts, err
}

// copyTo copies the TEMP table "rows" to a temporary name and makes the file durable under path.
func (c *conn) copyTo(ctx context.Context, path string, cols []value.Column, sortCols []int, rows int64) (size int64, err error) {
	group, err := c.groupRows(ctx, cols, rows)
	if err != nil {
		return 0, err
	}
	dir := filepath.Dir(path)
	tmp := filepath.Join(dir, rand.Text()+".tmp")
	defer func() {
		if err != nil {
			os.Remove(tmp)
		}
	}()
	// The encodings of version 2 make smaller files, which are read faster.
	sql := fmt.Sprintf("COPY (%s) TO %s (FORMAT parquet, PARQUET_VERSION V2, COMPRESSION zstd, USE_TMP_FILE false, FIELD_IDS %s, ROW_GROUP_SIZE %d)",
		selectSorted(cols, sortCols), quoteString(tmp), fieldIDs(cols), group)
	if err := c.exec(ctx, sql); err != nil {
		return 0, err
	}
	if size, err = c.files.sync(tmp); err != nil {
		return 0, err
	}
	if err := c.files.rename(tmp, path); err != nil {
		return 0, fmt.Errorf("cannot rename the file: %w", err)
	}
	if _, err := c.files.sync(dir); err != nil {
		// The name may be lost in a crash: such a file is none.
		os.Remove(path)
		return 0, err
	}
	return size, nil
}

// fieldIDs is the argument of COPY that stores the columns' unique ids in a file.
func fieldIDs(cols []value.Column) string {
	ids := make([]string, len(cols))
	for i, col := range cols {
		ids[i] = fmt.Sprintf("%s: %d", quoteIdent(col.Name), col.UniqueID)
	}
	return "{" + strings.Join(ids, ", ") + "}"
}

// bigint runs a query that returns one BIGINT.
func (c *conn) bigint(ctx context.Context, sql string) (int64, error) {
	r := &Rows{conn: c, ctx: ctx}
	var err error
	if r.res, err = c.query(ctx, sql); err != nil {
		return 0, err
	}
	defer destroy(&r.res)
	if err := r.describe(nil); err != nil {
		return 0, err
	}
	chunk, err := r.fetch(ctx)
	if err != nil {
		return 0, err
	}
	defer destroyChunk(&chunk)
	return r.read(chunk).Col(0).Int64(0), nil
}
