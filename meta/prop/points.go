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

// CheckPoints refuses a table with merge_points in which the rows of one time might not meet in one tablet.
func CheckPoints(t *meta.Table) error {
	if !t.Props.MergePoints {
		return nil
	}
	key := t.KeyColumns()
	if t.Keys == meta.DuplicateKeys && len(key) == 1 && len(t.DistCols) == 0 && (!t.Partitioned() || slices.Equal(t.Partitioning.Columns, key)) {
		if c := &t.Columns[key[0]]; c.Type.Kind == value.DateTime && c.Type.Scale == value.MaxDateTimeScale && !c.Nullable {
			return nil
		}
	}
	return bad("a table with merge_points needs a DUPLICATE KEY of one DATETIME(6) NOT NULL column, no partitions by another column, " +
		"and DISTRIBUTED BY RANDOM: for another layout, create a table without that property")
}
