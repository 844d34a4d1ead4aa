package summary

import (
	"cmp"
	"context"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/disk"
	"dorisgo/storage/replica"
	"dorisgo/storage/tablescan"
)

const (
	// A round looks for work, and then builds summaries for up to roundTime.
	roundEvery, eagerEvery, roundTime = 2 * time.Second, 20 * time.Millisecond, 10 * time.Second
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
	u, pause := &upkeep{Store: s, untidy: true, short: map[*disk.Root]time.Time{}}, roundEvery
	if s.Eager {
		pause = eagerEvery
	}
	for range retry.NowAndEvery(ctx, pause) {
		u.forgetIfNeeded()
		u.survey(ctx)
		if ctx.Err() != nil {
			return // the survey may lack tablets whose summaries are still good
		}
		if u.untidy {
			u.tidy()
			u.buildDue(ctx)
		}
	}
}

// forgetIfNeeded starts over from the files after damage, and when a root runs short of space.
func (u *upkeep) forgetIfNeeded() {
	forget := u.damaged.Load()
	for _, root := range u.Engine.DiskRoots() {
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
	for _, t := range u.Tables() {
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
			now.entries = append(now.entries, cmp.Or(u.entries[k], &entry{key: k, def: def, replica: t.Handle(), stem: def.stem(stored), since: now.changedAt}))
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
	for _, t := range u.tablets {
		for _, e := range t.entries {
			entries[e.key], wanted[cmp.Or(e.path, e.stem)] = e, !u.lacksSpace(e.replica.Root())
		}
	}
	u.mu.Lock()
	u.entries = entries
	readers := maps.Clone(u.readers)
	u.mu.Unlock()

	u.stored, u.untidy = map[string][]string{}, false
	for _, root := range u.Engine.DiskRoots() {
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

// buildDue starts with the summaries that may be on disk. Large files come next, since they save the most and last the longest.
func (u *upkeep) buildDue(ctx context.Context) {
	var due []*entry
	start := time.Now()
	for _, e := range u.entries {
		u.untidy = u.untidy || e.path == ""
		if e.path == "" && u.isDue(e) && !u.lacksSpace(e.replica.Root()) {
			due = append(due, e)
		}
	}
	slices.SortFunc(due, func(a, b *entry) int {
		return cmp.Or(len(u.stored[b.stem])-len(u.stored[a.stem]), cmp.Compare(b.rowset.Rows, a.rowset.Rows))
	})
	for _, e := range due {
		began := time.Now()
		if ctx.Err() != nil || began.Sub(start) > roundTime || e.replica.Root().Short() {
			return
		}
		if err := u.provide(ctx, e); err != nil && ctx.Err() == nil && !e.retired() {
			e.failedAt = began
			u.warn(e, err)
		}
		if start.Sub(u.loadedAt) < quietTime && !u.Eager {
			rest := time.Since(began) * time.Duration(max(0, loadedShare/runtime.GOMAXPROCS(0)-1))
			retry.Sleep(ctx, min(rest, time.Minute))
		}
	}
}

// warn logs at most one line for a view in retryDelay, since all of its files may fail alike.
func (u *upkeep) warn(e *entry, err error) {
	if time.Since(e.def.warnedAt) > retryDelay {
		e.def.warnedAt = time.Now()
		u.Logger.Warn("a file gets no summary for a materialized view, so queries read its rows", "view", e.def.view.Name, "tablet_id", e.rowset.TabletID, "err", err)
	}
}
