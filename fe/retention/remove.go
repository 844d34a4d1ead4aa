package retention

import (
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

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
func (k *Keeper) remove(ctx context.Context, t *meta.Table, now time.Time, r removal) error {
	if t.ClosesPeriods() && !r.erase {
		r.parts = k.idle(r.parts, now)
	}
	if len(r.parts) == 0 {
		return nil
	}
	var held map[int64]bool
	k.View(func(st *meta.State) { held = st.PrecommittedPartitions(t.ID) })
	var names []string
	var rows int64
	for _, p := range r.parts {
		if held[p.ID] {
			k.Logger.Info("retention keeps a partition until its precommitted loads end", "table", t.Name, "table_id", t.ID, "rule", r.rule, "partition", p.Name)
		} else {
			names, rows = append(names, p.Name), rows+k.Reports.Size(p).Rows
		}
	}
	if len(names) == 0 {
		return nil
	}
	if err := k.checkClock(now); err != nil {
		return err
	}
	log := k.Logger.With("table", t.Name, "table_id", t.ID, "rule", r.rule, "limit", r.limit).With(r.figures...).With("partitions", names, "reported_rows", rows)
	err := k.Change(ctx, &meta.DropPartitions{TableID: t.ID, Names: names, Force: r.erase, ExpectModIndex: t.ModIndex})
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

// clockSlack is how far the leader's clock may be ahead of a backend's last heartbeat.
const clockSlack = time.Minute

// checkClock refuses a time that most backends have not reached: a leader whose clock is ahead
// would drop partitions early.
func (k *Keeper) checkClock(now time.Time) error {
	all, agree := 0, 0
	k.View(func(st *meta.State) { all = len(st.Backends()) })
	for _, b := range k.Reports.Beats() {
		if now.Sub(b.Wall) < clockSlack {
			agree++
		}
	}
	if 2*agree <= all {
		return doriserr.New(doriserr.Blocked, "nothing is dropped while only %d of %d backends confirm the leader's time: check the clocks", agree, all)
	}
	return nil
}

// idleRounds is for how many rounds of retention a period must get no rows before it is closed.
const idleRounds = 10

// sighting is since when the leader has known a version of an expired partition. Unlike the time of
// the version, that does not depend on a wall clock.
type sighting struct {
	version int64
	since   time.Time
}

// idle leaves out the partitions that a backfill may still be writing, or has just asked for.
func (k *Keeper) idle(parts []*meta.Partition, now time.Time) (idle []*meta.Partition) {
	wait := idleRounds * k.Limits().KeepPartitionsEvery
	k.View(func(st *meta.State) {
		for _, p := range parts {
			v, _ := st.PartitionVersion(p.ID)
			seen := k.sightings.Get(p.ID)
			if seen.since.IsZero() || seen.version != v.Visible {
				seen = sighting{v.Visible, time.Now()}
				k.sightings.Set(p.ID, seen)
			}
			if time.Since(seen.since) >= wait || v.VisibleTimeMs != 0 && now.Sub(time.UnixMilli(v.VisibleTimeMs)) >= wait {
				idle = append(idle, p)
			}
		}
	})
	return idle
}
