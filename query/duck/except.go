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
	return c.withoutList(ctx, table, scanFiles(slices.Concat(cols, by), files, false), by, files[0].Except)
}

// scanDeleted is scanExcept for a file's Deleted.
func (c *conn) scanDeleted(ctx context.Context, table string, cols []value.Column, f File) (string, error) {
	by := []value.Column{{Name: "file_row_number", Type: value.Type{Kind: value.BigInt}}}
	list := block.New(value.Types(by))
	for _, n := range f.Deleted {
		list.Col(0).AppendInt64(int64(n))
		list.EndRow()
	}
	return c.withoutList(ctx, table, scanFiles(cols, []File{f}, true, by[0].Name), by, list)
}

// withoutList takes the rows that a list names out of a scan of files, and then the columns by which it names them.
func (c *conn) withoutList(ctx context.Context, table, scan string, by []value.Column, list *block.Block) (string, error) {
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
	return fmt.Sprintf("SELECT f.* EXCLUDE (%[1]s) FROM (%[2]s) AS f ANTI JOIN %[3]s USING (%[1]s)",
		strings.Join(names, ", "), scan, quoteIdent(table)), nil
}
