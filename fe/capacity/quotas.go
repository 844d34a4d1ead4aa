package capacity

import (
	"context"
	"slices"
	"sync"
	"time"

	"dorisgo/fe/reports"
	"dorisgo/fe/upkeep"
	"dorisgo/internal/retry"
	"dorisgo/meta"
)

const (
	// markEvery is how often the leader compares the sizes of databases with their quotas.
	markEvery = time.Second
	// shrinkEvery is how often the leader has the changed partitions of full databases compacted.
	shrinkEvery = 15 * time.Second
	// sizesWait is how long a new leader waits for the size of every tablet.
	sizesWait = 2 * time.Minute
)

// Quotas holds databases to their quotas of data. It is safe for concurrent use, once its exported fields are set.
type Quotas struct {
	upkeep.Env
	Backends reports.Measurer

	// shrinking has ids of databases, and shrunk the version at which each partition was last shrunk.
	shrinking upkeep.Busy
	shrunk    upkeep.Notes[int64, int64]
}

// Lead runs rounds until ctx ends with the term.
func (q *Quotas) Lead(ctx context.Context, _ uint64) {
	var rounds sync.WaitGroup
	defer rounds.Wait()
	rounds.Go(func() {
		for start := time.Now(); retry.Sleep(ctx, markEvery); {
			q.Mark(ctx, time.Since(start) > sizesWait)
		}
	})
	for retry.Sleep(ctx, shrinkEvery) {
		rounds.Go(func() { q.Shrink(ctx) })
	}
}

// Mark marks the databases that have reached their quota of data, or have got below it again. A new leader
// lacks sizes at first, so it lifts a mark on incomplete reports only if it has waited for them.
func (q *Quotas) Mark(ctx context.Context, waited bool) {
	dbs := meta.Read(q, (*meta.State).Databases)
	for _, db := range slices.DeleteFunc(dbs, func(d *meta.Database) bool { return d.DataQuota == 0 }) {
		size, _ := q.Reports.Charged(db.ID)
		full := size.LiveAll >= db.DataQuota
		if full == db.Full || !full && size.Unknown && !waited {
			continue
		}
		if err := q.Change(ctx, &meta.MarkFull{DatabaseID: db.ID, DataQuota: db.DataQuota, Full: full}); err != nil {
			q.Logger.Warn("cannot record whether a database is at its quota", "db", db.Name, "err", err)
			continue
		}
		q.Logger.Info("a database has crossed its quota of data", "db", db.Name, "takes_rows", !full, "bytes", size.LiveAll, "quota", db.DataQuota)
	}
}

// Shrink has the backends free what they can in the databases that are at their quota of data. Reports only estimate
// the share of dead rows, and the quota keeps out the writes that would cause a merge.
func (q *Quotas) Shrink(ctx context.Context) {
	full := map[int64][]*meta.Partition{}
	q.View(func(st *meta.State) {
		for _, db := range st.Databases() {
			if db.Full {
				full[db.ID] = st.ChargedPartitions(db.ID)
			}
		}
		q.shrunk.Prune(func(id int64) bool { return st.Partition(id) == nil })
	})
	var wg sync.WaitGroup
	for db, parts := range full {
		wg.Go(func() { q.shrinkChanged(ctx, db, parts) })
	}
	wg.Wait()
}

// shrinkChanged shrinks those of a database's partitions that have a new version, until the database has room.
func (q *Quotas) shrinkChanged(ctx context.Context, dbID int64, parts []*meta.Partition) {
	if !q.shrinking.TryLock(dbID) {
		return
	}
	defer q.shrinking.Unlock(dbID)
	for _, p := range parts {
		var db *meta.Database
		var visible int64
		q.View(func(st *meta.State) {
			v, _ := st.PartitionVersion(p.ID)
			db, visible = st.Database(dbID), v.Visible
		})
		if db == nil || !db.Full || ctx.Err() != nil {
			return
		}
		if q.shrunk.Get(p.ID) == visible {
			continue
		}
		// After a failure the reports' estimate counts, and the next call tries again.
		if _, err := q.Reports.Measure(ctx, q.Backends, []*meta.Partition{p}, true); err == nil {
			q.shrunk.Set(p.ID, visible)
		}
	}
}
