package exec

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/insert"
	"dorisgo/sql/partition"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// standsAlone reports whether an INSERT writes beside the table's own partitions. Such a one is
// always a transaction of its own, and looks for no keys.
func standsAlone(h *insert.Header) bool { return h.Overwrite || h.Temporary }

// replacesPartitions reports whether the rows of an INSERT are to take the place of chosen partitions, now or by REPLACE PARTITION.
func replacesPartitions(h *insert.Header) bool {
	return standsAlone(h) && (h.Detect || len(h.Partitions) > 0)
}

// checkAlone refuses what an INSERT that standsAlone cannot do.
func (s *Session) checkAlone(c *cachedTarget, st *statement) error {
	h, what := c.header, "INSERT into TEMPORARY PARTITION"
	if h.Overwrite {
		what = "INSERT OVERWRITE"
	}
	switch {
	case !standsAlone(h):
		return nil
	case s.txn != nil:
		return doriserr.New(doriserr.Unsupported, "%s is not supported inside a transaction: COMMIT or ROLLBACK first", what)
	case h.Replace, h.Ignore, st.assign != nil:
		return doriserr.New(doriserr.Unsupported, "%s takes no REPLACE, IGNORE or ON DUPLICATE KEY UPDATE", what)
	case h.Overwrite && st.token.Key != 0:
		return noToken(what)
	case h.Overwrite && len(c.target.Kept()) > 0:
		return doriserr.New(doriserr.Unsupported, "%s cannot be a partial update: turn enable_unique_key_partial_update off", what)
	case replacesPartitions(h) && hasForeignPeriods(c.table, s.vars.Location()):
		return doriserr.New(doriserr.Unsupported, "the partitions of table %s are periods of %s, so %s in this session's time zone could lose the rows at their edges: "+
			"run SET time_zone = '%[2]s' first", c.table.Name, partition.Zone(c.table), what)
	case !s.vars.Autocommit():
		s.user.WarnOnce(what + " is committed at once although autocommit is off: ROLLBACK does not undo it")
	}
	return s.srv.Admin.CheckReplacing()
}

// adoptTableZone runs a statement that replaces partitions with the table's own rows in the zone of those
// partitions. A condition on dates then selects whole partitions, as it does on a plain DATETIME.
func (s *Session) adoptTableZone(c *cachedTarget, q syntax.Query) error {
	if !replacesPartitions(c.header) || !hasForeignPeriods(c.table, s.vars.Location()) || !s.readsOnlyTarget(c, q) {
		return nil
	}
	hint := token.Hint{Variable: true, Name: "time_zone", Value: partition.Zone(c.table).String()}
	s.hints = append(slices.Clip(s.hints), hint)
	_, err := s.vars.Hint(hint)
	s.user.WarnOnce(fmt.Sprintf("the statement ran in time zone %s, which the partitions of table %s follow", hint.Value, c.table.Name))
	return cmp.Or(err, c.target.Begin(time.Now(), s.vars.Location(), s.vars.InsertStrict()))
}

// readsOnlyTarget reports whether a query takes its times from the target alone. Those of another table,
// or Unix times, may cover a day of the session's zone.
func (s *Session) readsOnlyTarget(c *cachedTarget, q syntax.Query) bool {
	other := func(t *syntax.TableName) bool { return t.Name != c.table.Name || cmp.Or(t.DB, s.vars.DB) != c.db }
	unixTime := func(f *syntax.Call) bool {
		return strings.HasPrefix(f.Name, "from_") || f.Name == "unix_timestamp" || strings.HasSuffix(f.Name, "second_timestamp")
	}
	return syntax.Contains[*syntax.TableName](q, nil) && !syntax.Contains(q, other) && !syntax.Contains[*syntax.TableFunc](q, nil) && !syntax.Contains(q, unixTime)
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

// overwriteOf says what an INSERT replaces, nil if nothing.
func (s *Session) overwriteOf(h *insert.Header, t *meta.Table) *bepb.Overwrite {
	if !h.Overwrite {
		return nil
	}
	return &bepb.Overwrite{
		Whole:         !t.Partitioned() || len(h.Partitions) == 0 && !h.Detect,
		NewPartitions: s.vars.Bool("enable_auto_create_when_overwrite"),
	}
}

// endGroups comes before the commit of an INSERT OVERWRITE.
func (s *Session) endGroups(ctx context.Context, c *cachedTarget) error {
	if !c.header.Overwrite {
		return nil
	}
	return dispatch.NotStored(s.srv.Admin.EndGroups(ctx, c.table))
}

// warnOfLateSwitch tells the client of an INSERT OVERWRITE that its next load may be replaced too.
func (s *Session) warnOfLateSwitch(c *cachedTarget, reply *bepb.LoadReply) {
	if c.header != nil && c.header.Overwrite && txn.State(reply.State) == txn.Committed {
		s.user.Warn(fmt.Sprintf("the old rows stay until transaction %d is visible, and it will replace those that are loaded until then too", reply.TxnId))
	}
}
