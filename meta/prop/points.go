package prop

import (
	"slices"

	"dorisgo/meta"
	"dorisgo/value"
)

func parseMergePoints(c *context, name, v string) (err error) {
	c.p.MergePoints, err = parseBool(name, v)
	return err
}

// CheckPoints refuses a table with merge_points in which the rows of one time might not meet in one tablet,
// or different times might look the same.
func CheckPoints(t *meta.Table) error {
	if !t.Props.MergePoints {
		return nil
	}
	key := t.KeyColumns()
	if t.Keys == meta.DuplicateKeys && len(key) == 1 && len(t.DistCols) == 0 && (!t.Partitioned() || slices.Equal(t.Partitioning.Columns, key)) {
		if c := &t.Columns[key[0]]; c.Type.IsInstant() && c.Type.Scale == value.MaxDateTimeScale && !c.Nullable {
			return nil
		}
	}
	return bad("a table with merge_points needs a DUPLICATE KEY of its first column, a DATETIME(6) WITH LOCAL TIME ZONE NOT NULL, " +
		"no partitions by another column, and DISTRIBUTED BY RANDOM: for another layout, create a table without that property")
}
