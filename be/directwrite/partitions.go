package directwrite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// Durations in microseconds.
const (
	// quarterHour is the unit of all time zones' offsets, so no partition begins within a quarter of an hour.
	quarterHour = int64(15 * time.Minute / time.Microsecond)
	oneDay      = 24 * 4 * quarterHour
	// present is the distance from now within which a row counts as neither history nor forecast.
	present = 7 * oneDay
	// lastMonth is the age from which the month of a row has certainly ended.
	lastMonth = 32 * oneDay
)

// probeBytes is how much of a part reserveByRows holds at a time.
const probeBytes = 256 << 10

// addDistantPartitions makes the partitions for rows of the distant past and future, and rejects the rows that get no
// partition. The load itself makes the partitions of the present.
func (s *Service) addDistantPartitions(ctx context.Context, p *tablePart) (err error) {
	t, full := p.plan.Table, ""
	if !t.Partitioning.Auto || !p.isPartitionedByTime() {
		return nil
	}
	for range leaderTries {
		g := partitionGuard{table: t, zone: p.partitionZone(), now: time.Now().UnixMicro(), limits: s.pipeline.Limits, full: full, global: p.plan.Location, clockLead: p.plan.ClockLead}
		for _, i := range p.rows {
			if row := &p.records.Rows[i]; row.Reason == "" {
				row.Reason = g.refuses(row.Micros)
				row.Expired = row.Reason != "" && g.expired
			}
		}
		if len(g.added) == 0 {
			break
		}
		t, err = s.writer.Sink.AddPartitions(ctx, t, g.added)
		if errors.As(err, &sink.PartitionLimitError{}) {
			full = err.Error()
		} else if err != nil {
			return err
		}
	}
	return nil
}

// reservePartitions fails if a quota or metadata_memory_limit refuses a partition that the part's rows need. Such a refusal
// lasts, so each retry would store the rows of the request's other tables again.
func (s *Service) reservePartitions(ctx context.Context, p *tablePart) error {
	t := p.plan.Table
	switch {
	case !t.Partitioning.Auto && p.plan.Awaited == nil:
		return nil
	case !p.isPartitionedByTime():
		return s.reserveByRows(ctx, p)
	}
	probe, zone, seen := newProbe(t), p.partitionZone(), map[int64]bool{}
	for _, i := range p.rows {
		row := &p.records.Rows[i]
		if quarter := row.Micros / quarterHour; row.Reason == "" && !seen[quarter] {
			seen[quarter] = true
			_ = appendTime(probe, t, row.Micros, zone) // the load filters a time that does not fit
		}
	}
	return s.writer.Reserve(ctx, t, probe)
}

// reserveByRows converts the part's rows as their load will, a block at a time, and reserves their partitions.
func (s *Service) reserveByRows(ctx context.Context, p *tablePart) error {
	t, limits := p.plan.Table, s.pipeline.Limits()
	m, errMapping := load.NewMapping(t, load.MappingOptions{Strict: true, Location: p.plan.Location, Now: time.Now(), StringLimit: limits.StringLimit})
	filter, errFilter := partition.NewFilter(t, nil)
	if errMapping != nil || errFilter != nil || slices.Contains(t.Partitioning.Columns, t.AutoColumn()) {
		return nil //nolint:nilerr // the load reports these errors, and only the load numbers its rows
	}
	filter.Awaited = p.plan.Awaited
	f := fieldFiller{tablePart: p, columns: t.Visible(), fields: make([][]byte, m.Fields()), maxRowBytes: limits.MaxRowBytes, timeAt: -1}
	rows, probe := load.NewRows(m, load.RowOptions{Partitions: filter, Omit: p.documents.Omit}), block.New(m.Types())
	rows.Start(probe)
	for _, i := range p.rows {
		row := &p.records.Rows[i]
		if filled := row.Reason == "" && f.fill(row) == ""; !filled {
			continue
		}
		if row.Action == record.Update || row.Action == record.Delete {
			rows.Delete(f.fields, nil) // which needs only the key
		} else {
			rows.Append(f.fields, nil)
		}
		if probe.Bytes() >= probeBytes {
			if err := s.writer.Reserve(ctx, t, probe); err != nil {
				return err
			}
			probe.Reset()
		}
	}
	return s.writer.Reserve(ctx, t, probe)
}

// isPartitionedByTime reports whether the rows' times alone choose their partitions.
func (p *tablePart) isPartitionedByTime() bool {
	return isPartitionedBy(p.plan.Table, p.table.Layout.Time)
}

func isPartitionedBy(t *meta.Table, column string) bool {
	by := &t.Partitioning
	return len(by.Columns) == 1 && by.Kind != meta.ByList && strings.EqualFold(t.Columns[by.Columns[0]].Name, column)
}

func (p *tablePart) partitionZone() *time.Location {
	if t := p.plan.Table; t.Columns[t.Partitioning.Columns[0]].Type.IsInstant() {
		return partition.Zone(t)
	}
	return cmp.Or(p.plan.Location, time.UTC)
}

// newProbe returns a block for rows with nothing but a time.
func newProbe(t *meta.Table) *block.Block {
	types := make([]value.Type, t.Partitioning.Columns[0]+1)
	for i := range types {
		types[i] = t.Columns[i].Type
	}
	return block.New(types)
}

func appendTime(probe *block.Block, t *meta.Table, micros int64, zone *time.Location) error {
	err := probe.Col(t.Partitioning.Columns[0]).AppendText(record.AppendTime(nil, micros), &block.ConvertOptions{Loc: zone})
	if err == nil {
		probe.EndRow()
	}
	return err
}

// partitionGuard plans partitions so that neither years of history nor a wrong clock use up max_auto_partition_num.
type partitionGuard struct {
	// table becomes a copy that has the added partitions.
	table *meta.Table
	added []*meta.Partition
	// zone is that of the partition column's values, and global the cluster's, or nil for UTC.
	zone, global *time.Location
	now          int64
	clockLead    time.Duration
	limits       func() ingest.Limits
	// full says why the leader makes no more partitions. It is empty until the leader has refused one.
	full string
	// expiry is set along with probe.
	expiry partition.Filter
	// probe is a row with nothing but a time. verdict is the result of judge for the last quarter of an hour.
	probe   *block.Block
	quarter int64
	verdict string
	// expired says that the verdict is for the row's age.
	expired bool
}

// refuses returns the reason to filter a row of some time, or "".
func (g *partitionGuard) refuses(micros int64) (reason string) {
	if g.now-present <= micros && micros <= g.now+oneDay {
		return ""
	}
	quarter := time.UnixMicro(micros).Truncate(15 * time.Minute).UnixMicro()
	if g.probe == nil {
		g.probe = newProbe(g.table)
		g.expiry, _ = partition.NewFilter(g.table, nil) // only names can be wrong
		g.expiry.RefuseExpired(time.UnixMicro(g.now).Add(-g.clockLead), g.global)
	} else if quarter == g.quarter {
		return g.verdict
	}
	g.quarter, g.verdict = quarter, g.judge(micros)
	return g.verdict
}

func (g *partitionGuard) judge(micros int64) (reason string) {
	t := g.table
	g.expired = false
	g.probe.Reset()
	if err := appendTime(g.probe, t, micros, g.zone); err != nil {
		return err.Error()
	}
	if partition.NewLocator(t, t.Epoch).Find(g.probe, 0) != nil {
		return ""
	}
	at, l := time.UnixMicro(micros).In(g.zone), g.limits()
	switch ahead := micros - g.now; {
	case g.expiry.Expires(g.probe, 0):
		g.expired = true
		return fmt.Sprintf("no partition is made for %s, since %s", at.Format(time.DateOnly), g.expiry.TooOld())
	case ahead > l.PartitionDaysAhead*oneDay:
		return fmt.Sprintf("no partition is made for %s, which is more than %d days ahead: check the sender's clock and precision, or raise max_auto_partition_days_ahead in be.conf",
			at.Format(time.DateOnly), l.PartitionDaysAhead)
	case len(t.Partitions) >= l.HistoryPartitions && (ahead < 0 || ahead > present):
		return fmt.Sprintf("no partition is made for %s, since the table has %d: check the sender's clock and precision, or raise max_auto_history_partition_num in be.conf",
			at.Format(time.DateOnly), len(t.Partitions))
	case g.full != "":
		return g.full
	}
	// Days that came in no order leave as many gaps, each of which needs a partition. So the count may double.
	crowded := len(t.Partitions) >= l.HistoryPartitions/4
	return g.add(at, crowded && micros < g.now-lastMonth && slices.Contains([]meta.TimeUnit{meta.Hour, meta.Day, meta.Week}, t.Partitioning.Unit))
}

// add plans the probe's partition. A monthly partition takes what its neighbors leave of the month.
func (g *partitionGuard) add(at time.Time, monthly bool) (reason string) {
	next := *g.table
	if monthly {
		next.Partitioning.Unit = meta.Month
	}
	needed, err := partition.Needed(&next, next.Epoch, g.probe)
	if err != nil {
		return err.Error()
	}
	p := needed[0]
	if monthly {
		p.Name = at.Format("m200601_0215") // a script that drops days by name must not drop a month
	}
	i, _ := slices.BinarySearchFunc(next.Partitions, p, meta.ByBounds)
	next.Partitioning, next.Partitions = g.table.Partitioning, slices.Insert(slices.Clip(next.Partitions), i, p)
	g.table, g.added = &next, append(g.added, p)
	return ""
}
