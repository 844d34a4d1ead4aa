package replica

import (
	"context"
	"fmt"
	"math"
	"time"

	"dorisgo/storage/compaction"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/tablet"
)

// Compact merges one run of neighbouring files into one file of some sizes, and reports whether one
// was due. Versions that lie within the run stay readable for Env.StaleSweep, and as long as a view
// holds them. Flushes, publishes and other compactions continue meanwhile. It may use the reserve
// below the floor of free space, since it frees more than it takes.
func (t *Replica) Compact(ctx context.Context, sizes tablet.Sizes) (bool, error) {
	_, visible := t.env.Versions(t.PartitionID)
	t.ScreenDeletes(ctx, visible)
	room := t.mergeRoom(sizes)
	policy, series := t.timeSeries()
	regroups := t.regroups()
	return t.compactPicked(ctx, func() ([]*tablet.Rowset, mergeFunc) {
		inputs, run := t.nextMerge(policy, series, regroups, sizes)
		if !compaction.Small.Has(inputs) && fileBytes(inputs) > room {
			return nil, nil
		}
		return inputs, run
	})
}

// mergeFunc does a compaction.
type mergeFunc func(ctx context.Context, inputs []*tablet.Rowset) error

// compactPicked does the compaction that pick returns under t.mu, and reports whether there was one.
func (t *Replica) compactPicked(ctx context.Context, pick func() ([]*tablet.Rowset, mergeFunc)) (bool, error) {
	t.compactMu.RLock()
	defer t.compactMu.RUnlock()
	var inputs []*tablet.Rowset
	var run mergeFunc
	t.mu.Lock()
	if !t.rec.Dropped() && !t.cloning {
		inputs, run = pick()
	}
	if inputs == nil {
		t.mu.Unlock()
		return false, nil
	}
	ctx, release := t.beginMerge(ctx, inputs)
	t.mu.Unlock()
	defer release()
	err := run(ctx, inputs)
	if err == nil || t.Dropped() {
		return err == nil, nil
	}
	return false, fmt.Errorf("cannot compact %d files of tablet %d: %w", len(inputs), t.TabletID, err)
}

// nextMerge returns the inputs of the merge that is due, if any, and what does it. t.mu is held.
func (t *Replica) nextMerge(policy compaction.TimeSeries, series, regroups bool, sizes tablet.Sizes) (inputs []*tablet.Rowset, run mergeFunc) {
	p := t.env.Policy.BySize(&t.graph)
	p.UpTo, p.Sizes = t.mergeLimit(), sizes
	if t.graph.Waiting(p) >= p.MinFiles && !series && t.graph.InlineAmongFiles() {
		t.env.WantFlush(t.TabletID)
	}
	switch {
	case series:
		inputs = t.env.Policy.SeriesRun(&t.graph, policy, p, t.env.Now(), &t.waitsSince)
	case regroups:
		inputs = t.regroupRun(sizes)
	default:
		inputs = t.graph.CompactRun(p)
	}
	for _, inputs := range [][]*tablet.Rowset{inputs, t.purgeRun(p.UpTo), t.graph.FoldRun(p.UpTo)} {
		if inputs != nil && sizes.Has(inputs) {
			return inputs, t.compactRun
		}
	}
	rs := t.graph.Unclean(p.UpTo)
	if file := []*tablet.Rowset{rs}; rs != nil && sizes.Has(file) {
		return file, t.applyDeletes
	}
	if _, droppable := t.graph.ColdDeletes(p.UpTo); rs == nil && droppable > 0 {
		t.env.WantFlush(t.TabletID) // it drops the DELETEs
	}
	return nil, nil
}

// regroups reports whether the tablet's table has a series key.
func (t *Replica) regroups() bool {
	return t.env.SeriesOf != nil && t.env.SeriesOf(t.PartitionID) != nil
}

// regroupRun picks the files to be merged now in such a tablet. t.mu is held.
func (t *Replica) regroupRun(sizes tablet.Sizes) []*tablet.Rowset {
	p := t.env.Policy.ForSeries(&t.graph)
	p.UpTo, p.Sizes = t.mergeLimit(), sizes
	run, urgent := t.env.Policy.RegroupRun(&t.graph, p)
	now := t.env.Now()
	switch wait := compaction.RegroupAt(t.regroupedAt, t.writtenAt, t.read).Sub(now); {
	case run == nil || !sizes.Has(run):
	case urgent || wait <= 0:
		t.regroupedAt, t.read = now, false
		return run
	case t.pause == nil:
		t.pause = time.AfterFunc(wait, func() { t.env.WantCompaction(t.TabletID) })
	default:
		t.pause.Reset(wait)
	}
	return nil
}

const (
	// A tablet rests so many times as long as a compaction took, but at most longestRest.
	restFactor  = 10
	longestRest = 30 * time.Second
	// A compaction of up to so many rows needs no rest.
	effortlessRows = 1 << 16
)

// purgeRun picks a file of which a fifth is dead, so that four rows are copied for each that is dropped.
// Under a stream of upserts that would be most of the work, so a tablet that has not rested waits for a third. t.mu is held.
func (t *Replica) purgeRun(upTo int64) []*tablet.Rowset {
	if t.env.Now().Before(t.restsUntil) {
		return t.graph.PurgeRun(upTo, 3)
	}
	return t.graph.PurgeRun(upTo, 5)
}

func (t *Replica) restSince(start time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.env.Now()
	t.restsUntil = now.Add(min(max(t.restsUntil.Sub(now), 0)+restFactor*now.Sub(start), longestRest))
}

// beginMerge pins the inputs, so that they stay whatever replaces them meanwhile. The context ends
// when the replica is dropped. t.mu is held, but not for release.
func (t *Replica) beginMerge(ctx context.Context, inputs []*tablet.Rowset) (_ context.Context, release func()) {
	ctx, cancel := context.WithCancel(ctx)
	unpin := t.pin(inputs)
	for _, in := range inputs {
		in.Merging = true
	}
	if t.merges == nil {
		t.merges = map[*tablet.Rowset]context.CancelFunc{}
	}
	t.merges[inputs[0]] = cancel
	return ctx, func() {
		cancel()
		unpin()
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.merges, inputs[0])
		for _, in := range inputs {
			in.Merging = false
		}
	}
}

// mergeRoom is how large the files of a merge that is not small may be. Such a merge can wait, so
// it leaves half of the space above the floor to loads. One of several passes takes twice the
// space of its files.
func (t *Replica) mergeRoom(sizes tablet.Sizes) int64 {
	spare, limited := t.Root.Spare()
	if sizes == compaction.Small || !limited {
		return math.MaxInt64
	}
	return spare / 4
}

func fileBytes(rowsets []*tablet.Rowset) (n int64) {
	for _, rs := range rowsets {
		n += rs.FileBytes
	}
	return n
}

func (t *Replica) compactRun(ctx context.Context, inputs []*tablet.Rowset) error {
	out, err := t.mergeOutput(inputs)
	if err != nil {
		return err
	}
	for _, in := range inputs {
		out.Merges = max(out.Merges, in.Merges+1)
	}
	if len(inputs) == 1 && !t.regroups() {
		out.Merges-- // a time series still has to merge it
	}
	if err := t.Root.CheckSpace(fileBytes(inputs), true); err != nil {
		return err
	}
	if out.Rows > effortlessRows {
		defer t.restSince(t.env.Now())
	}
	replaced, err := t.merge(ctx, inputs, out)
	if replaced {
		t.env.Compactions.Add(1)
		t.env.CompactedBytes.Add(fileBytes(inputs))
	}
	return err
}

// applyDeletes rewrites a file without the rows that DELETEs hide, or notes that it has none.
//
// A DELETE in a DUPLICATE or AGGREGATE tablet is an inline rowset with a predicate and no rows.
// Readers and merges apply it to older rowsets. Compaction visits each older file for it,
// and then a flush drops it.
func (t *Replica) applyDeletes(ctx context.Context, file []*tablet.Rowset) error {
	rs := file[0]
	t.mu.Lock()
	d := t.graph.Deletes(t.mergeLimit())
	predicates := d.For(rs)
	t.mu.Unlock()
	left, err := t.Reader().RowsLeft(ctx, rs, predicates)
	if err != nil {
		return t.NoteDamage(err)
	}
	switch {
	case left < rs.Rows && rs.Cold():
		return t.rewriteCold(ctx, file)
	case left < rs.Rows:
		return t.compactRun(ctx, file)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	rs.Clean = max(rs.Clean, d.Last())
	t.noteChange()
	return nil
}

// timeSeries is the tablet's time-series policy; false if it has none.
func (t *Replica) timeSeries() (compaction.TimeSeries, bool) {
	if t.env.TimeSeries == nil {
		return compaction.TimeSeries{}, false
	}
	return t.env.TimeSeries(t.PartitionID)
}

// Backlog is compaction.Tablets.Backlog. A time series has none: its files wait on purpose.
func (t *Replica) Backlog() int {
	if _, series := t.timeSeries(); series {
		return -1
	}
	regroups := t.regroups()
	t.mu.Lock()
	defer t.mu.Unlock()
	if regroups {
		return t.env.Policy.RegroupBacklog(&t.graph)
	}
	runs := t.runs.Len() - keyrun.Crowd
	if files := t.graph.Len() - t.inline; files < t.env.Policy.MinFiles { // each write asks, and the inline rowsets may be hundreds
		return max(-1, runs)
	}
	return max(t.env.Policy.Backlog(&t.graph), runs)
}

// WantOverdue asks for a compaction if a time series or a purge has waited long enough, or DELETEs have become visible.
func (t *Replica) WantOverdue() {
	policy, series := t.timeSeries()
	t.mu.Lock()
	defer t.mu.Unlock()
	aged := series && !t.waitsSince.IsZero() && t.env.Now().Sub(t.waitsSince) >= policy.After
	if aged || !t.restsUntil.IsZero() && t.purgeRun(t.mergeLimit()) != nil || t.graph.Deletes(t.mergeLimit()).Last() != 0 {
		t.env.WantCompaction(t.TabletID)
	}
}
