package exec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/logical"
	"dorisgo/sql/partition"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// The partitions of a DATETIME WITH LOCAL TIME ZONE are periods of the table's zone. A session in another zone has other
// days, so a statement that replaces partitions with the rows of its own day could lose the rows at their edges.

// replacesForeignPeriods reports whether the rows of an INSERT are to take the place of such partitions, now or by REPLACE PARTITION.
func (s *Session) replacesForeignPeriods(c *cachedTarget) bool {
	h := c.header
	return standsAlone(h) && (h.Detect || len(h.Partitions) > 0) && hasForeignPeriods(c.table, s.vars.Location())
}

// hasForeignPeriods reports whether a table is partitioned by another zone's calendar, on a column that looks like a local time.
func hasForeignPeriods(t *meta.Table, zone *time.Location) bool {
	if t.Partitioning.Kind != meta.ByRange || !t.Columns[t.Partitioning.Columns[0]].Type.HasLocalZone() {
		return false
	}
	ours, theirs := value.Clock{Zone: zone}, value.Clock{Zone: partition.Zone(t)}
	for months := range 12 { // one zone has many names
		if at := time.Now().AddDate(0, -months, 0).UnixMicro(); ours.Offset(at) != theirs.Offset(at) {
			return true
		}
	}
	return false
}

// adoptTableZone runs a statement that replaces partitions with the table's own rows in the zone of those
// partitions. A condition on dates then selects whole partitions, as it does on a plain DATETIME.
func (s *Session) adoptTableZone(c *cachedTarget, q syntax.Query) error {
	if !s.replacesForeignPeriods(c) || !s.takesTimesFromTarget(c, q) {
		return nil
	}
	hint := token.Hint{Variable: true, Name: "time_zone", Value: partition.Zone(c.table).String()}
	s.hints = append(slices.Clip(s.hints), hint)
	_, _ = s.vars.Hint(hint) // if that fails, checkPeriods refuses the statement
	s.user.WarnOnce(fmt.Sprintf("the statement ran in time zone %s, which the partitions of table %s follow", hint.Value, c.table.Name))
	return c.target.Begin(time.Now(), s.vars.Location(), s.vars.InsertStrict())
}

// takesTimesFromTarget reports whether a query has no other source of times. Those of another table,
// or Unix times, may cover a day of the session's zone.
func (s *Session) takesTimesFromTarget(c *cachedTarget, q syntax.Query) bool {
	isTarget := func(t *syntax.TableName) bool { return t.Name == c.table.Name && cmp.Or(t.DB, s.vars.DB) == c.db }
	otherTimes := func(name *syntax.TableName) bool {
		t, _ := s.srv.Catalog.Table(cmp.Or(name.DB, s.vars.DB), name.Name) // nil for the name of a WITH
		isTime := func(c meta.Column) bool { return c.Type.Kind == value.Date || c.Type.Kind == value.DateTime }
		return t != nil && !isTarget(name) && (t.View != nil || slices.ContainsFunc(t.Columns, isTime))
	}
	unixTime := func(f *syntax.Call) bool {
		isFrom := f.Name == "from_unixtime" || strings.HasPrefix(f.Name, "from_") && strings.HasSuffix(f.Name, "second")
		return isFrom || f.Name == "unix_timestamp" || strings.HasSuffix(f.Name, "second_timestamp")
	}
	return syntax.Contains(q, isTarget) && !syntax.Contains(q, otherTimes) && !syntax.Contains[*syntax.TableFunc](q, nil) && !syntax.Contains(q, unixTime)
}

// checkPeriods refuses an INSERT whose session's days could make it lose rows. read are the tables of its query.
// rows is nil unless they are known before they are written.
func (s *Session) checkPeriods(c *cachedTarget, read []logical.TableRef, rows *block.Block) error {
	if !s.replacesForeignPeriods(c) {
		return nil
	}
	hasInstants := func(ref logical.TableRef) bool {
		return slices.ContainsFunc(ref.Table.Columns, func(c meta.Column) bool { return c.Type.IsInstant() })
	}
	// A row beyond the named partitions then fails the statement.
	confined := !c.header.Detect && s.vars.InsertStrict()
	zone := partition.Zone(c.table)
	if slices.ContainsFunc(read, hasInstants) || !confined && !s.haveSameDates(c.table, rows) {
		return doriserr.New(doriserr.Unsupported, "the partitions of table %s are periods of %s, so replacing them in this session's time zone could lose the rows at their edges: "+
			"run SET time_zone = '%[2]s' first", c.table.Name, zone)
	}
	s.user.WarnOnce(fmt.Sprintf("the partitions of table %s are periods of %s, not of this session's time zone", c.table.Name, zone))
	return nil
}

// haveSameDates reports whether each row has the same date in the session as in the table's zone.
func (s *Session) haveSameDates(t *meta.Table, rows *block.Block) bool {
	if rows == nil {
		return false
	}
	times := rows.Col(t.Partitioning.Columns[0])
	for i := range rows.Rows() {
		at := time.UnixMicro(times.Int64(i))
		if !times.IsNull(i) && at.In(s.vars.Location()).YearDay() != at.In(partition.Zone(t)).YearDay() {
			return false
		}
	}
	return true
}
