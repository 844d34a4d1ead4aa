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
	var hot int64
	for _, b := range in.Blocks {
		hot += int64(b.Rows())
	}
	return in.Rows == nil && hot > 0 && rowsIn(in.Files) >= max(hotFileMinRows, hotFileRatio*hot)
}

// writeHotFile copies a TEMP table to a file that is removed with the connection.
func (c *conn) writeHotFile(ctx context.Context, table string, cols []value.Column) (path string, err error) {
	if err := os.MkdirAll(c.in.tempDir, 0o755); err != nil {
		return "", err
	}
	path = filepath.Join(c.in.tempDir, rand.Text()+".parquet")
	c.hotFiles = append(c.hotFiles, path)
	return path, c.exec(ctx, fmt.Sprintf(`COPY (WITH "rows" AS (FROM %s) %s) TO %s `+
		"(FORMAT parquet, COMPRESSION uncompressed, DICTIONARY_SIZE_LIMIT 0, USE_TMP_FILE false, FIELD_IDS %s)",
		quoteIdent(table), selectStored(cols), quoteString(path), fieldIDs(cols)))
}
