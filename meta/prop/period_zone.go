package prop

import (
	"cmp"

	"dorisgo/meta"
	"dorisgo/value"
)

const periodZone = "partition.time_zone"

func parsePeriodZone(c *context, name, v string) error {
	if c.alter && !c.byLocalTimes() { // the bounds of the existing partitions follow the old zone
		return errImmutable(name)
	}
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
	case d.PeriodZone != "" && !by.IsInstant() && !c.byLocalTimes():
		return bad("%s needs RANGE partitions by a date or time", periodZone)
	}
	return nil
}

func (c *context) byLocalTimes() bool {
	t := &meta.Table{Columns: c.Columns, Partitioning: c.Partitioning}
	return t.ByLocalTimes() && CheckDated(t) == nil
}

// settleRetentionZone gives a table of local times the RetentionZone with its first rule of retention. Dynamic partitions have a zone of their own.
func settleRetentionZone(c *context, old *meta.Dynamic) {
	switch d := &c.p.Dynamic; {
	case !c.byLocalTimes():
	case d.Zone != "" && d.PeriodZone != "":
		c.dropped(periodZone, d.PeriodZone, "the table follows "+dynamic+"time_zone")
		d.PeriodZone = ""
	case d.Zone == "" && d.Expires() && !old.Expires():
		d.PeriodZone = cmp.Or(d.PeriodZone, c.RetentionZone)
	}
}
