// Package retention drops the partitions that a table's properties give up (docs/internals/protocol/tables.md#safe-retention).
//
// A rule only chooses partitions: by their age or number (rules.go), or by their size (size.go), of which some may be exempt (exempt.go). A rule that depends on
// what partitions hold has the replicas measured first (measure.go). Each choice then passes the guards in remove.go, the
// only place that drops a partition. Whatever is unknown or in doubt makes retention remove less.
//
// Start at Keeper.Lead.
package retention

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/reports"
	"dorisgo/fe/upkeep"
	"dorisgo/fe/wallclock"
	"dorisgo/internal/retry"
	"dorisgo/meta"
)

// tick is how often the leader reads its clock, trims bad rows, and looks whether a round is due: the interval may be set at any time.
const tick = 5 * time.Second

// Keeper is safe for concurrent use, once its exported fields are set.
type Keeper struct {
	upkeep.Env
	Backends reports.Measurer
	Clock    *wallclock.Clock
	// AddDue is partitions.Maker.AddDue.
	AddDue func(ctx context.Context, tableID int64, now time.Time) error

	// measuring, statuses and excesses go by the id of a table, and sightings by that of a partition.
	measuring upkeep.Busy
	statuses  upkeep.Notes[int64, Status]
	excesses  upkeep.Notes[int64, int64]
	sightings upkeep.Notes[int64, sighting]
}

// Status is when a table's due partitions were last added and its expired ones dropped, and why that failed.
type Status struct {
	At        time.Time
	Add, Drop error
	// Failures counts the rounds in a row that have failed.
	Failures int
	// Excess is by how many exempt bytes the table exceeds partition.retention_bytes.
	Excess int64
}

// Status is zero for a table that has had no round in this term.
func (k *Keeper) Status(tableID int64) Status { return k.statuses.Get(tableID) }

// Lead runs rounds until ctx ends with the term. logged is the time of the last command of an earlier term.
func (k *Keeper) Lead(ctx context.Context, logged time.Time) {
	k.Clock.Begin(logged)
	defer k.Clock.End()
	defer k.statuses.Prune(func(int64) bool { return true })
	var rounds sync.WaitGroup
	defer rounds.Wait()
	// The first reading comes at once: from now on, the entries of the log have this clock's times.
	k.Clock.Observe(ctx, time.Now())
	for last := (time.Time{}); retry.Sleep(ctx, tick); {
		k.Clock.Observe(ctx, time.Now())
		rounds.Go(func() { k.TrimBadRows(ctx, time.Now()) })
		if l := k.Limits(); l.KeepPartitions && time.Since(last) >= l.KeepPartitionsEvery {
			last = time.Now()
			rounds.Go(func() { k.Round(ctx, time.Now()) })
		}
	}
}

// Round adds the partitions that are due at a time, and removes those that the rules give up. Tables do not wait for each other's merges.
func (k *Keeper) Round(ctx context.Context, now time.Time) {
	var tables sync.WaitGroup
	defer tables.Wait()
	kept := map[int64]bool{}
	for _, t := range k.Tables(0) {
		kept[t.RejectedID] = true
		if !t.Props.Dynamic.Enable && !t.HasRetention() || ctx.Err() != nil {
			continue
		}
		kept[t.ID] = true
		s := Status{At: now, Add: k.AddDue(ctx, t.ID, now)}
		tables.Go(func() {
			s.Drop = k.retain(ctx, t.ID, now, k.byTTLOfViews, k.byTTL, k.byAge, k.byCount, k.settle, k.bySize)
			s.Excess = k.excesses.Get(t.ID)
			k.note(ctx, t.ID, t.Name, s)
		})
	}
	k.statuses.Prune(func(id int64) bool { return !kept[id] })
	k.excesses.Prune(func(id int64) bool { return !kept[id] })
	k.View(func(st *meta.State) { k.sightings.Prune(func(id int64) bool { return st.Partition(id) == nil }) })
}

// TrimBadRows keeps the tables of bad rows within their owners' limits.
func (k *Keeper) TrimBadRows(ctx context.Context, now time.Time) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, t := range k.Tables(0) {
		if t.RejectedID == 0 {
			continue
		}
		wg.Go(func() {
			b := badRowRules{k, t.Props.BadRows}
			k.note(ctx, t.RejectedID, t.Name+meta.RejectedSuffix, Status{At: now, Drop: k.retain(ctx, t.RejectedID, now, b.byAge, b.bySize)})
		})
	}
}

var errPaused = doriserr.New(doriserr.Blocked, "retention is paused, because the leader's clock is far ahead of the metadata's log: correct the clock, or run ADMIN CONFIRM CLOCK")

// retain applies rules in turn, each to what the one before has left of the table. They get only as much
// of the wall clock as the log's time bears out. If none fails but one is left to the next round, it returns errOvertaken.
func (k *Keeper) retain(ctx context.Context, table int64, wall time.Time, rules ...rule) error {
	doubt := k.Clock.Judge(wall)
	if doubt.Paused() {
		return errPaused
	}
	var failed, overtaken error
	for _, apply := range rules {
		t, err := k.TableByID(table)
		if err == nil {
			err = apply(ctx, t, wall.Add(-doubt.Lag))
		}
		if errors.Is(err, errOvertaken) || doriserr.Is(err, doriserr.Conflict) || doriserr.Is(err, doriserr.UnknownTable) {
			overtaken = errOvertaken
		} else {
			failed = errors.Join(failed, err)
		}
	}
	return cmp.Or(failed, overtaken)
}

// note records how a round has ended for a table. A pause is not the table's failure, and a
// round that was overtaken says nothing about the rules.
func (k *Keeper) note(ctx context.Context, tableID int64, name string, s Status) {
	overtaken := errors.Is(s.Drop, errOvertaken)
	if overtaken {
		s.Drop = nil
	}
	if ctx.Err() != nil || overtaken && s.Add == nil {
		return
	}
	if s.Add != nil || s.Drop != nil && !errors.Is(s.Drop, errPaused) {
		k.Logger.Warn("cannot keep the partitions of a table up to date", "table", name, "table_id", tableID, "err", errors.Join(s.Add, s.Drop))
		s.Failures = k.Status(tableID).Failures + 1
	}
	k.statuses.Set(tableID, s)
}
