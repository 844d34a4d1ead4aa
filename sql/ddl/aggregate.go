package ddl

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/value"
)

// checkAggregation checks the aggregation of a value column of an AGGREGATE KEY table.
func checkAggregation(c *meta.Column, d *ColumnDef) error {
	switch a := c.Aggregation; {
	case d.Aggregate == "":
		return analysis("should set aggregation type to non-key column in aggregate key table")
	case a == value.NoAggregation:
		return doriserr.New(doriserr.Unsupported, "aggregation type %s of column %s is not supported: use SUM, MIN, MAX, REPLACE, REPLACE_IF_NOT_NULL, BITMAP_UNION or HLL_UNION", d.Aggregate, c.Name)
	case !a.Takes(c.Type):
		return analysis("Aggregate type %s is not compatible with primitive type %s", a, strings.ToUpper(c.Type.String()))
	case a == value.ReplaceIfNotNull && !c.Nullable:
		return analysis("REPLACE_IF_NOT_NULL column must be nullable, maybe should use REPLACE, column:%s", c.Name)
	}
	return nil
}

// impliedAggregateKeys is the number of columns before the first one with an aggregation,
// -1 if none has one. Without a key clause they are an AGGREGATE KEY.
func (c *CreateTable) impliedAggregateKeys() int {
	return slices.IndexFunc(c.Columns, func(d ColumnDef) bool { return d.Aggregate != "" })
}

// checkAddedAggregation checks a column that ALTER TABLE adds.
func (b *builder) checkAddedAggregation(c *meta.Column) error {
	switch {
	case b.t.Keys != meta.AggregateKeys:
	case c.Aggregation == value.Sum && c.Initial != nil && strings.Trim(*c.Initial, "-0.") != "":
		// It would count once for each stored row, and merges change how many there are.
		return analysis("The default value of '%s' with SUM aggregation function must be zero", c.Name)
	case c.Aggregation.Replaces() && len(b.t.DistCols) == 0:
		return analysis("Can not add value column with aggregation type %s for olap table with random distribution : %s", c.Aggregation, c.Name)
	}
	return nil
}
