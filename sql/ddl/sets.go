package ddl

import (
	"strings"

	"dorisgo/meta"
	"dorisgo/value"
	"dorisgo/value/sets"
)

// namesSet reports whether a column is a BITMAP or an HLL. As in Doris, those are NOT NULL unless declared otherwise.
func (c *ColumnDef) namesSet() bool {
	t, _ := value.ParseType(c.TypeName) // the builder reports a wrong type
	return t.IsSet()
}

// defaultToEmpty gives a BITMAP or an HLL its default.
func defaultToEmpty(c *meta.Column) error {
	switch d := c.Default; {
	case !c.Type.IsSet():
	case d != nil && d.Kind != meta.DefaultNull && d.Text != sets.Empty:
		return analysis("the default of column %s can only be %s", c.Name, EmptySetName(c.Type))
	case c.Aggregation != value.ReplaceIfNotNull: // where an omitted value must keep the stored one
		c.Default = literal(sets.Empty)
	}
	return nil
}

// EmptySetName spells the default of a BITMAP or an HLL.
func EmptySetName(t value.Type) string { return strings.ToUpper(t.String()) + "_EMPTY" }
