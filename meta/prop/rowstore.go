package prop

import (
	"slices"
	"strings"

	"dorisgo/meta"
)

const orientation = "orientation"

func parseStoreRow(c *context, name, v string) (err error) {
	c.p.StoreRowColumn, err = parseBool(name, v)
	return err
}

func parseRowStoreColumns(c *context, _, v string) error {
	var names []string
	for name := range strings.SplitSeq(v, ",") {
		col := column(c, strings.TrimSpace(name))
		if col == nil {
			return bad("Column does not exist in table. Invalid columns: %s%s", strings.TrimSpace(name), suggestColumn(c, strings.TrimSpace(name)))
		}
		names = append(names, col.Name)
	}
	c.p.RowStoreColumns = strings.Join(names, ",")
	return nil
}

// parseOrientation reads Hologres' names for layouts.
func parseOrientation(c *context, name, v string) error {
	layout := layoutName(v)
	if !slices.Contains([]string{"column", "row", "row,column", "column,row"}, layout) {
		return bad(`%s must be "column", "row" or "row,column", not %q`, name, v)
	}
	c.p.StoreRowColumn = layout != "column"
	return nil
}

func layoutName(v string) string { return strings.ToLower(strings.ReplaceAll(v, " ", "")) }

func checkRowStore(c *context) error {
	c.p.StoreRowColumn = c.p.StoreRowColumn || c.p.RowStoreColumns != ""
	if c.p.StoreRowColumn && c.Keys == meta.AggregateKeys {
		return bad("Aggregate table can't support row column now")
	}
	return nil
}

func showStoreRow(t *meta.Table) (string, bool) {
	return "true", t.Props.StoreRowColumn && t.Props.RowStoreColumns == ""
}

// LayoutWarning says how a new table is stored if its properties suggest otherwise, else it is empty.
func LayoutWarning(t *meta.Table, props []Property) string {
	rowsOnly := func(p Property) bool { return find(p.Key) == find(orientation) && layoutName(p.Value) == "row" }
	switch {
	case !t.Props.StoreRowColumn:
	case t.Keys != meta.UniqueKeys:
		return "the row store is not built: only UNIQUE KEY tables are read by key"
	case slices.ContainsFunc(props, rowsOnly):
		return `orientation "row" gives "row,column": the table is stored by column, with a copy of each row for reads by key`
	}
	return ""
}
