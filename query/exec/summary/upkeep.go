package summary

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/internal/turns"
	"dorisgo/meta"
	"dorisgo/storage/disk"
	"dorisgo/storage/replica"
	"dorisgo/storage/tablescan"
)

const (
	// A round looks for work, and starts a builder for each view that has some.
	roundEvery, eagerEvery = 2 * time.Second, 20 * time.Millisecond
	// In a tablet that is being loaded, a file waits for settleTime, since it may soon be merged or lose more
	// rows. One that has lost none stops waiting when the tablet has not changed for quietTime.
	settleTime, quietTime = time.Minute, 5 * time.Second
	// retryDelay follows a failure, and a lack of space.
	retryDelay = 10 * time.Minute
	// While rows are loaded, summaries take 1/loadedShare of the processors.
	loadedShare = 16
	// minRows are the fewest for which a summary is faster than the file.
	minRows = 1024
)

// upkeep is the state of Run.
type upkeep struct {
	*Store
	views   map[revision]*definition
	tablets map[int64]surveyed
	// stored has the paths of the files on disk, by their stems. untidy says that some may be left over.
	stored map[string][]string
	untidy bool
	// short has the last time at which each root lacked space.
	short map[*disk.Root]time.Time
	// versions adds up those of all replicas, and loadedAt is when that last changed.
	versions int64
	loadedAt time.Time
	// loading tells the builders that loadedAt is recent.
	loading atomic.Bool
	// building has the ids of the views that have a builder. Store.mu guards it.
	building map[int64]bool
	builders sync.WaitGroup
}

// surveyed is a tablet as it was when its entries were listed.
type surveyed struct {
	info    replica.Info
	views   []*definition
	entries []*entry
	// changedAt is zero until info changes.
	changedAt time.Time
}

// Run builds the summaries that the catalog asks for and removes the others, until ctx ends.
func (s *Store) Run(ctx context.Context) {
	s.mu.Lock()
	s.readers = map[string]int{}
	s.mu.Unlock()
	u, pause := &upkeep{Store: s, untidy: true, short: map[*disk.Root]time.Time{}, building: map[int64]bool{}}, roundEvery
	defer u.builders.Wait()
	if s.Eager {
		pause = eagerEvery
	}
	for range retry.NowAndEvery(ctx, pause) {
		u.forgetIfNeeded()
		u.survey(ctx)
		if ctx.Err() != nil {
			return // the survey may lack tablets whose summaries are still good
		}
		awakened := u.awakened.Swap(false)
		if u.untidy || awakened {
			u.tidy()
			u.buildDue(ctx)
		}
	}
}

// forgetIfNeeded starts over from the files after damage, and when a root runs short of space.
func (u *upkeep) forgetIfNeeded() {
	forget := u.damaged.Load()
	for _, root := range u.Engine.Roots() {
		if len(u.entries) > 0 && root.Short() {
			forget, u.short[root] = forget || !u.lacksSpace(root), time.Now()
		}
	}
	if forget {
		u.mu.Lock()
		defer u.mu.Unlock()
		u.entries, u.tablets, u.untidy = nil, nil, true
		u.damaged.Store(false)
	}
}

func (u *upkeep) lacksSpace(root *disk.Root) bool { return time.Since(u.short[root]) < retryDelay }

// revision changes whenever a view has to be translated again. Its summaries stay if that gives the same key.
type revision struct {
	viewID        int64
	schemaVersion int32
	hasHistory    bool
}

// viewsByPartition returns the views that want summaries of each partition.
func (u *upkeep) viewsByPartition() map[int64][]*definition {
	views, byPartition := map[revision]*definition{}, map[int64][]*definition{}
	for _, t := range u.Catalog.Tables() {
		for _, v := range t.MaterializedViews() {
			rev := revision{v.ID, t.SchemaVersion, v.History() != nil}
			def := u.views[rev]
			if def == nil {
				def = u.define(v)
			}
			views[rev] = def
			if def.Summarizer == nil {
				continue
			}
			for _, p := range t.Partitions {
				byPartition[p.ID] = append(byPartition[p.ID], def)
			}
		}
	}
	u.views = views
	return byPartition
}

// survey works out which summaries each tablet should have. An unchanged tablet keeps its list from the last round.
func (u *upkeep) survey(ctx context.Context) {
	var replicas []replica.Info
	views, tablets, versions := u.viewsByPartition(), map[int64]surveyed{}, int64(0)
	if len(views) > 0 {
		replicas = u.Engine.Replicas()
	}
	for _, info := range replicas {
		info.Sequence, info.Through = 0, u.Engine.PublishedVersion(info.PartitionID)
		versions += info.Through
		was, now := u.tablets[info.TabletID], surveyed{info: info, views: views[info.PartitionID]}
		switch {
		case now.views == nil:
		case was.info == info && slices.Equal(was.views, now.views) && !slices.ContainsFunc(was.entries, (*entry).retired):
			tablets[info.TabletID] = was
		default:
			tablets[info.TabletID], u.untidy = u.withEntries(ctx, now, was), true
		}
	}
	if u.versions != 0 && versions != u.versions {
		u.loadedAt = time.Now()
	}
	u.loading.Store(time.Since(u.loadedAt) < quietTime && !u.Eager)
	u.tablets, u.versions, u.untidy = tablets, versions, u.untidy || len(tablets) != len(u.tablets)
}

func (e *entry) retired() bool { return e.replica.Retired(e.rowset) }

func (u *upkeep) withEntries(ctx context.Context, now, was surveyed) surveyed {
	t, err := u.Engine.Peek(ctx, now.info.PartitionID, now.info.TabletID)
	if err != nil {
		return was // the next round tries again
	}
	defer t.Close()
	now.changedAt = was.changedAt
	if was.views != nil && was.info != now.info && !u.Eager {
		now.changedAt = time.Now()
	}
	for _, stored := range t.Rowsets {
		rs := tablescan.Rowset{Tablet: t, Rowset: stored}
		if rs.Inline() || rs.Rows < minRows && !u.Eager {
			continue
		}
		for _, def := range now.views {
			k := keyOf(rs, def.Key)
			e := u.entries[k]
			// Equal views share an entry, but the work on it ends with the view that it names.
			if e == nil || !slices.ContainsFunc(now.views, func(d *definition) bool { return d.view.ID == e.def.view.ID }) {
				e = &entry{key: k, def: def, replica: t.Handle(), stem: def.stem(stored), since: now.changedAt}
			}
			now.entries = append(now.entries, e)
		}
	}
	return now
}

func (u *upkeep) isDue(e *entry) bool {
	quiet := e.hidden == "" && time.Since(u.tablets[e.rowset.TabletID].changedAt) > quietTime
	return (quiet || time.Since(e.since) > settleTime) && time.Since(e.failedAt) > retryDelay
}

// tidy publishes the surveyed entries to queries, and removes the files that no entry and no running query needs.
func (u *upkeep) tidy() {
	entries, wanted := map[key]*entry{}, map[string]bool{}
	u.mu.Lock()
	for _, t := range u.tablets {
		for _, e := range t.entries {
			entries[e.key], wanted[cmp.Or(e.path, e.stem)] = e, !u.lacksSpace(e.replica.Root())
		}
	}
	u.entries, u.untidy = entries, len(u.building) > 0 // a builder may leave a file behind
	readers := maps.Clone(u.readers)
	u.mu.Unlock()

	u.stored = map[string][]string{}
	for _, root := range u.Engine.Roots() {
		if root.Err() != nil {
			continue
		}
		names, _ := root.FS.List(dirOf(root)) // it is missing until the first summary
		for _, name := range names {
			path := root.FS.PathJoin(dirOf(root), name)
			switch stem, _, _ := strings.Cut(name, "."); {
			case wanted[path]:
			case wanted[stem]:
				u.stored[stem] = append(u.stored[stem], path)
			case readers[path] > 0:
				u.untidy = true
			default:
				root.Unlink(path)
			}
		}
	}
}

// buildDue starts a builder for each view that has none, and lacks summaries.
func (u *upkeep) buildDue(ctx context.Context) {
	due, stored := map[int64][]*entry{}, u.stored
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, e := range u.entries {
		if e.dormant() && (e.looked || stored[e.stem] == nil) {
			continue
		}
		u.untidy = u.untidy || e.path == ""
		if id := e.def.view.ID; e.path == "" && !u.building[id] && u.isDue(e) && !u.lacksSpace(e.replica.Root()) {
			due[id] = append(due[id], e)
		}
	}
	for id, entries := range due {
		u.building[id] = true
		u.builders.Go(func() {
			u.build(ctx, entries, stored)
			u.mu.Lock()
			defer u.mu.Unlock()
			delete(u.building, id)
		})
	}
}

// build provides the summaries of one view, each in a turn of its own. It starts with those that may be on disk.
// Large files come next, since they save the most and last the longest.
func (u *upkeep) build(ctx context.Context, due []*entry, stored map[string][]string) {
	slices.SortFunc(due, func(a, b *entry) int {
		return cmp.Or(len(stored[b.stem])-len(stored[a.stem]), cmp.Compare(b.rowset.Rows, a.rowset.Rows))
	})
	for _, e := range due {
		if !u.wanted(e) || e.replica.Root().Short() {
			continue
		}
		v := e.def.view
		job := turns.Job{DB: v.DBID, Table: v.Base.ID, View: v.ID, Preemptible: true, Wanted: func() bool { return u.wanted(e) }}
		err := u.Turns.Do(ctx, job, func(ctx context.Context) error {
			began := time.Now()
			err := u.provide(ctx, e, stored[e.stem])
			if err == nil && u.loading.Load() {
				rest := time.Since(began) * time.Duration(max(0, loadedShare/runtime.GOMAXPROCS(0)-1))
				retry.Sleep(ctx, min(rest, time.Minute))
			}
			return err
		})
		if err != nil && !errors.Is(err, turns.ErrUnwanted) && ctx.Err() == nil && u.wanted(e) {
			u.warn(e, err)
			u.mu.Lock()
			e.failedAt = time.Now()
			u.mu.Unlock()
		}
	}
}

// wanted reports whether a summary is still of use. It asks the catalog, since the next survey may be seconds away.
func (u *upkeep) wanted(e *entry) bool {
	t, ok := u.Catalog.TableByID(e.def.view.Base.ID)
	if !ok || e.retired() || !slices.ContainsFunc(t.Views, func(v *meta.Table) bool { return v.ID == e.def.view.ID }) ||
		!slices.ContainsFunc(t.Partitions, func(p *meta.Partition) bool { return p.ID == e.rowset.PartitionID }) {
		return false
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.entries[e.key] == e
}

// warn logs at most one line for a view in retryDelay, since all of its files may fail alike.
func (u *upkeep) warn(e *entry, err error) {
	if time.Since(e.def.warnedAt) > retryDelay {
		e.def.warnedAt = time.Now()
		u.Logger.Warn("a file gets no summary for a materialized view, so queries read its rows", "view", e.def.view.Name, "tablet_id", e.rowset.TabletID, "err", err)
	}
}
