package prop

import (
	"cmp"

	"dorisgo/meta"
	"dorisgo/value"
)

const periodZone = "partition.time_zone"

func parsePeriodZone(c *context, name, v string) error {
	var parsed meta.Dynamic
	err := parseZone(&parsed, name, v)
	c.p.Dynamic.PeriodZone = parsed.Zone
	return err
}

// settlePeriodZone gives local days to a new table whose clients read local times, since they drop and overwrite partitions by those.
func settlePeriodZone(c *context) error {
	var by value.Type
	if c.Partitioning.Kind == meta.ByRange && len(c.Partitioning.Columns) > 0 {
		by = c.Columns[c.Partitioning.Columns[0]].Type
	}
	switch d := &c.p.Dynamic; {
	case by.HasLocalZone():
		d.PeriodZone = cmp.Or(d.PeriodZone, d.Zone, c.Zone)
	case d.PeriodZone != "" && !by.IsInstant():
		return bad("%s needs RANGE partitions by a TIMESTAMPTZ or a DATETIME WITH LOCAL TIME ZONE", periodZone)
	}
	return nil
}
