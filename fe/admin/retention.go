package admin

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/cluster"
	"dorisgo/meta"
	"dorisgo/sql/partition"
)

// retentionRule removes the partitions that one property of a table gives up at a time.
type retentionRule func(context.Context, *meta.Table, time.Time) error

var errPaused = doriserr.New(doriserr.Blocked, "retention is paused, because the leader's clock is far ahead of the metadata's log: correct the clock, or run ADMIN CONFIRM CLOCK")

// retain applies rules in turn, each to what the one before has left of the table. They get only as much
// of the wall clock as the log's time bears out. If none fails but one is left to the next round, it returns errOvertaken.
func (s *Server) retain(ctx context.Context, table int64, wall time.Time, rules ...retentionRule) error {
	doubt := s.Cluster.Clock.Judge(wall)
	if doubt.Paused() {
		return errPaused
	}
	var failed, overtaken error
	for _, rule := range rules {
		t, err := s.Catalog.TableByID(table)
		if err == nil {
			err = rule(ctx, t, wall.Add(-doubt.Lag))
		}
		if errors.Is(err, errOvertaken) || doriserr.Is(err, doriserr.Conflict) || doriserr.Is(err, doriserr.UnknownTable) {
			overtaken = errOvertaken
		} else {
			failed = errors.Join(failed, err)
		}
	}
	return cmp.Or(failed, overtaken)
}

// removal is what a rule has decided.
type removal struct {
	parts []*meta.Partition
	// erase bypasses the recycle bin, which would keep the disk full.
	erase bool
	// rule is the property and limit its value. figures are more attributes for the log.
	rule    string
	limit   int64
	figures []any
}

// remove is how every rule drops partitions. Those that a precommitted load has rows for are left to a later round.
func (s *Server) remove(ctx context.Context, t *meta.Table, now time.Time, r removal) error {
	if t.ClosesPeriods() && !r.erase {
		r.parts = s.idle(r.parts, now)
	}
	if len(r.parts) == 0 {
		return nil
	}
	var held map[int64]bool
	s.Catalog.View(func(st *meta.State) { held = st.PrecommittedPartitions(t.ID) })
	var names []string
	var rows int64
	for _, p := range r.parts {
		if held[p.ID] {
			s.Logger.Info("retention keeps a partition until its precommitted loads end", "table", t.Name, "table_id", t.ID, "rule", r.rule, "partition", p.Name)
		} else {
			names, rows = append(names, p.Name), rows+s.Cluster.Size(p).Rows
		}
	}
	if len(names) == 0 {
		return nil
	}
	if err := s.checkClock(now); err != nil {
		return err
	}
	log := s.Logger.With("table", t.Name, "table_id", t.ID, "rule", r.rule, "limit", r.limit).With(r.figures...).With("partitions", names, "reported_rows", rows)
	err := s.change(ctx, &meta.DropPartitions{TableID: t.ID, Names: names, Force: r.erase, ExpectModIndex: t.ModIndex})
	switch {
	case doriserr.Is(err, doriserr.Conflict):
	case err != nil:
		log.Warn("retention may or may not have removed partitions", "err", err)
	case r.erase:
		log.Info("the oldest partitions were erased, for " + r.rule)
	default:
		log.Info("expired partitions were moved to the recycle bin")
	}
	return err
}

func (s *Server) retainByAge(ctx context.Context, t *meta.Table, now time.Time) error {
	parts, by, err := partition.Expired(t, now)
	if err != nil {
		return err
	}
	return s.remove(ctx, t, now, removal{parts: parts, rule: "dynamic_partition.start", limit: int64(t.Props.Dynamic.Start), figures: []any{"ended_by", by.Format(time.DateTime)}})
}

// warnOfUndated tells the user if retention is on, but cannot tell the age of some partitions.
func (s *request) warnOfUndated(t *meta.Table, d *meta.Dynamic, parts []*meta.Partition) {
	if i := slices.IndexFunc(parts, func(p *meta.Partition) bool { return p.Upper.Key == meta.MaxKey }); i >= 0 && d.TTL != "" {
		s.user.Warn("ttl will never drop partition " + parts[i].Name + ", which has no upper bound")
	}
	if d.RetentionBytes == 0 && d.TTL == "" && (!d.Enable || d.Start >= 0) {
		return
	}
	if i := slices.IndexFunc(parts, func(p *meta.Partition) bool { return partition.Undated(t, p) }); i >= 0 {
		s.user.Warn("retention will never drop partition " + parts[i].Name + ", nor any other whose upper bound is not a date of the form yyyyMMdd: use DROP PARTITION for them")
	}
}

// Past is partition.Past in the zone that rows have their times in. In the leader's own, today's partition might seem past.
func (s *Server) Past(t *meta.Table, now time.Time) ([]*meta.Partition, error) {
	zone, err := s.Catalog.Zone()
	if err != nil {
		return nil, err
	}
	return partition.Past(t, now.In(zone))
}

// spareEmpty is by how many the empty past partitions may outnumber partition.retention_count. Running loads
// may be about to fill them, but a table whose rows are all deleted must not collect them for ever.
const spareEmpty = 100

func (s *Server) retainByCount(ctx context.Context, t *meta.Table, now time.Time) error {
	limit := int(t.Props.Dynamic.RetentionCount)
	if limit == 0 {
		return nil
	}
	past, err := s.Past(t, now)
	if err != nil || len(past) <= limit {
		return err
	}
	return s.removeMeasured(ctx, t, now, measuredRule{parts: past, decide: func(m *measurement) (removal, error) {
		past, err := s.Past(m.table, now)
		return beyondCount(m, past, limit), err
	}})
}

func beyondCount(m *measurement, past []*meta.Partition, limit int) removal {
	var parts []*meta.Partition
	filled, empty := 0, 0
	for _, p := range slices.Backward(past) {
		c := m.of[p.ID]
		if filled >= limit || c.empty && empty >= limit+spareEmpty {
			parts = append(parts, p)
		}
		if c.hasRows {
			filled++
		} else if c.empty {
			empty++
		}
	}
	slices.Reverse(parts)
	return removal{parts: parts, rule: "partition.retention_count", limit: int64(limit), figures: []any{"past_with_rows", filled, "past_empty", empty}}
}

// TrimBadRows keeps the tables of bad rows within their owners' limits. The leader calls it, as it does KeepPartitions.
func (s *Server) TrimBadRows(ctx context.Context, now time.Time) {
	var tables []*meta.Table
	s.Catalog.View(func(st *meta.State) { tables = st.Tables(0) })
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, t := range tables {
		if t.RejectedID == 0 {
			continue
		}
		wg.Go(func() {
			b := badRowRules{s, t.Props.BadRows}
			s.noteUpkeep(ctx, t.RejectedID, t.Name+meta.RejectedSuffix, cluster.Upkeep{At: now, Drop: s.retain(ctx, t.RejectedID, now, b.byAge, b.bySize)})
		})
	}
}

// badRowRules are the retention rules of a table of bad rows.
type badRowRules struct {
	*Server
	limits meta.BadRows
}

func (b badRowRules) byAge(ctx context.Context, t *meta.Table, now time.Time) error {
	by := now.UTC().AddDate(0, 0, -int(b.limits.Days()))
	parts, err := partition.Ended(t, by)
	if err != nil {
		return err
	}
	return b.remove(ctx, t, now, removal{parts: parts, erase: true, rule: "bad_rows_keep_days", limit: int64(b.limits.Days()), figures: []any{"ended_by", by.Format(time.DateTime)}})
}

// bySize also stops new rows while today's alone are too many.
func (b badRowRules) bySize(ctx context.Context, t *meta.Table, now time.Time) error {
	known := !b.Cluster.LiveSize(t.Partitions...).Unknown
	left, err := b.eraseExcess(ctx, t, now, removal{rule: "bad_rows_max_bytes", limit: b.limits.Bytes()}, partition.Ended)
	full := left > b.limits.Bytes()
	if err != nil || full == t.Props.BadRows.Full || !full && !known {
		return err
	}
	if t, err = b.Catalog.TableByID(t.ID); err != nil {
		return err
	}
	props := t.Props
	props.BadRows.Full = full
	if err = b.change(ctx, &meta.AlterTableProps{TableID: t.ID, Props: props, ExpectModIndex: t.ModIndex}); err == nil && full {
		b.Logger.Warn("a table of bad rows is full: truncate it or raise bad_rows_max_bytes", "table", t.Name, "table_id", t.ID, "bytes", left)
	}
	return err
}

// clockSlack is how far the leader's clock may be ahead of a backend's last heartbeat.
const clockSlack = time.Minute

// checkClock refuses a time that most backends have not reached: a leader whose clock is ahead
// would drop partitions early.
func (s *Server) checkClock(now time.Time) error {
	all, agree := 0, 0
	s.Catalog.View(func(st *meta.State) { all = len(st.Backends()) })
	for _, b := range s.Cluster.Beats() {
		if now.Sub(b.Wall) < clockSlack {
			agree++
		}
	}
	if 2*agree <= all {
		return doriserr.New(doriserr.Blocked, "nothing is dropped while only %d of %d backends confirm the leader's time: check the clocks", agree, all)
	}
	return nil
}
