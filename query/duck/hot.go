package duck

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"

	"dorisgo/value"
)

// A UNION ALL of hot rows and files hides the files from the filters that DuckDB derives
// from a join or a top-N while it runs, and spoils its estimates. So a few hot rows beside
// large files become one more file, for the length of the query.
const (
	// hotFileMinRows is the number of rows in files from which the write pays off.
	hotFileMinRows = 500_000
	// hotFileRatio is the least number of rows in files for each hot row.
	hotFileRatio = 32
)

// mayBeLookup reports whether the query filters a single relation. Such a filter passes
// through a UNION, and may leave too little work to pay for a file. A wrong guess costs
// only time.
func (q *Query) mayBeLookup() bool {
	return len(q.Tables) == 1 && q.Filtered
}

// worthHotFile reports whether the relation's hot rows are cheap to write, compared with
// a scan of its files.
func (in *TableInput) worthHotFile() bool {
	hot := in.fedRows()
	return in.Rows == nil && hot > 0 && rowsIn(in.Files) >= max(hotFileMinRows, hotFileRatio*hot)
}

// writeHotFile copies the rows of a SELECT to a file that is removed with the connection.
func (c *conn) writeHotFile(ctx context.Context, rows string, cols []value.Column) (path string, err error) {
	if err := os.MkdirAll(c.in.tempDir, 0o755); err != nil {
		return "", err
	}
	path = filepath.Join(c.in.tempDir, rand.Text()+".parquet")
	c.hotFiles = append(c.hotFiles, path)
	return path, c.exec(ctx, fmt.Sprintf(`COPY (WITH "rows" AS (%s) %s) TO %s `+
		"(FORMAT parquet, COMPRESSION uncompressed, DICTIONARY_SIZE_LIMIT 0, USE_TMP_FILE false, FIELD_IDS %s)",
		rows, selectStored(cols), quoteString(path), fieldIDs(cols)))
}

// hotScans are the SELECTs of a relation's Blocks, Rows and Feed. With copied, the first two go to a table.
func (c *conn) hotScans(ctx context.Context, in TableInput, copied bool) (scans []string, _ error) {
	if copied {
		if err := c.copyHot(ctx, in.Name+":hot", &in); err != nil {
			return nil, err
		}
		scans, in.Blocks = append(scans, "SELECT * FROM "+quoteIdent(in.Name+":hot")), nil
	}
	if in.Feed == nil && len(in.Blocks) == 0 {
		return scans, nil
	}
	in.Name += ":feed"
	return append(scans, "SELECT * FROM "+quoteIdent(in.Name)), c.feed(ctx, in, resultBytes)
}

// copyHot makes a TEMP table of a relation's Blocks and Rows.
func (c *conn) copyHot(ctx context.Context, table string, in *TableInput) error {
	if err := c.createTable(ctx, table, in.Columns); err != nil {
		return err
	}
	_, err := c.fillTable(ctx, table, in.Columns, in.HotRows())
	return err
}
