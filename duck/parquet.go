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
//
// It takes the same memory for any number of rows, and so does reading the file: row
// groups are cut by bytes. It walks blocks once, which must not change afterwards.
func (d *DB) WriteParquet(ctx context.Context, path string, cols []value.Column, blocks iter.Seq2[*block.Block, error], sortCols []int) (info FileInfo, err error) {
	s, err := d.sort(ctx, cols, blocks, sortCols)
	if err != nil {
		return info, err
	}
	defer s.close()
	info.Rows = s.rows
	err = d.run(ctx, func(ctx context.Context, c *conn) error {
		info.Bytes, err = c.copyTo(ctx, path, cols, s)
		return err
	})
	return info, err
}

// MergeParquet writes the rows of the relation in to a new file as WriteParquet
// does. Rows that are equal in sortCols come in
// the order of in: blocks first, then the files, each in its own order.
func (d *DB) MergeParquet(ctx context.Context, path string, in TableInput, sortCols []int) (info FileInfo, err error) {
	in.Name = "input"
	q := &Query{SQL: `FROM "input"`, Tables: []TableInput{in}, Types: value.Types(in.Columns), Wide: true}
	return d.WriteParquet(ctx, path, in.Columns, d.Blocks(ctx, q), sortCols)
}

// selectStored reads the relation "rows" in the types of files.
func selectStored(cols []value.Column) string {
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
	return sb.String()
}

const (
	// scanGroupRows is DuckDB's size of a row group.
	scanGroupRows = 122880
	// lookupGroupRows is for files that are read by key, where one row unpacks its whole group.
	lookupGroupRows = 16384
)

// groupRows is how many rows a row group has if they are narrow.
func groupRows(cols []value.Column) int {
	unique := slices.ContainsFunc(cols, func(c value.Column) bool { return c.DeleteSign })
	if unique && !slices.ContainsFunc(cols, func(c value.Column) bool { return c.RowStore }) {
		return lookupGroupRows
	}
	return scanGroupRows
}

// copyTo writes the rows of s under a temporary name and makes the file durable under path.
func (c *conn) copyTo(ctx context.Context, path string, cols []value.Column, s *sorter) (size int64, err error) {
	dir := filepath.Dir(path)
	tmp := filepath.Join(dir, rand.Text()+".tmp")
	defer func() {
		if err != nil {
			os.Remove(tmp)
		}
	}()
	// The encodings of version 2 make smaller files, which are read faster.
	options := fmt.Sprintf("PARQUET_VERSION V2, COMPRESSION zstd, FIELD_IDS %s, ROW_GROUP_SIZE %d", fieldIDs(cols), groupRows(cols))
	if err := c.copyRows(ctx, s, cols, selectStored(cols), tmp, options); err != nil {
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
	return r.read(chunk, 0, 1).Col(0).Int64(0), nil
}
