package duck

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/value"
)

// scanExcept is the SELECT over files without the rows that their Except names, which it
// puts into a table with the given name.
func (c *conn) scanExcept(ctx context.Context, table string, cols []value.Column, files []File) (string, error) {
	by := files[0].ExceptBy
	return c.joinList(ctx, table, files[0].join(), scanFiles(slices.Concat(cols, by), files, false), by, files[0].Except)
}

// scanDeleted is scanExcept for a file's Deleted.
func (c *conn) scanDeleted(ctx context.Context, table string, cols []value.Column, f File) (string, error) {
	by := []value.Column{{Name: "file_row_number", Type: value.Type{Kind: value.BigInt}}}
	list := block.New(value.Types(by))
	for _, n := range f.Deleted {
		list.Col(0).AppendInt64(int64(n))
		list.EndRow()
	}
	return c.joinList(ctx, table, f.join(), scanFiles(cols, []File{f}, true, by[0].Name), by, list)
}

// joinList joins a scan of files with a list on the columns by, which the result leaves out.
func (c *conn) joinList(ctx context.Context, table, join, scan string, by []value.Column, list *block.Block) (string, error) {
	if err := c.createTable(ctx, table, by); err != nil {
		return "", err
	}
	if _, err := c.fillTable(ctx, table, by, sequence([]*block.Block{list})); err != nil {
		return "", err
	}
	var names []string
	for _, col := range by {
		names = append(names, quoteIdent(col.Name))
	}
	return fmt.Sprintf("SELECT f.* EXCLUDE (%[1]s) FROM (%[2]s) AS f %[4]s %[3]s USING (%[1]s)",
		strings.Join(names, ", "), scan, quoteIdent(table), join), nil
}

// join is how a file meets its list of rows.
func (f *File) join() string {
	if f.Inverted {
		return "SEMI JOIN"
	}
	return "ANTI JOIN"
}
