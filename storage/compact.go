package storage

import (
	"context"
	"fmt"
	"math"

	"dorisgo/storage/compaction"
	"dorisgo/storage/tablet"
)

// Compact merges one run of neighbouring files of a tablet into one file,
// and reports whether there was one. None ends above the visible version.
// Versions that lie within a run stay
// readable for Options.StaleSweep, and as long as a snapshot holds them. Flushes
// and publishes of the tablet continue meanwhile. It may use the reserve below the
// floor of free space, since it frees more than it takes. A tablet that is not
// here is not an error.
func (e *Engine) Compact(ctx context.Context, tabletID int64) (did bool, err error) {
	return e.compactSizes(ctx, tabletID, tablet.Sizes{})
}

// compactSizes is Compact for an output of some sizes. Several may run in one tablet.
func (e *Engine) compactSizes(ctx context.Context, tabletID int64, sizes tablet.Sizes) (did bool, err error) {
	t := e.tablets.get(tabletID)
	if t == nil {
		return false, nil
	}
	t.compactMu.RLock()
	defer t.compactMu.RUnlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	room := t.root.mergeRoom(sizes)
	policy, series := t.timeSeries()
	t.mu.Lock()
	inputs, run := t.nextMerge(policy, series, sizes)
	if inputs == nil || !compaction.Small.Has(inputs) && fileBytes(inputs) > room {
		t.mu.Unlock()
		t.noteWork(ctx, Compacting, sizes.Above, nil)
		return false, nil
	}
	release := t.beginMerge(inputs, cancel)
	t.mu.Unlock()
	defer release()
	err = run(ctx, inputs)
	if err != nil && t.isDropped() {
		return false, nil
	} else if err != nil {
		err = fmt.Errorf("cannot compact %d files of tablet %d: %w", len(inputs), tabletID, err)
	}
	t.noteWork(ctx, Compacting, sizes.Above, err)
	return err == nil, err
}

// nextMerge returns the inputs of the merge that is due, if any, and what does it. t.mu is held.
func (t *tabletState) nextMerge(policy TimeSeries, series bool, sizes tablet.Sizes) (inputs []*tablet.Rowset, run func(context.Context, []*tablet.Rowset) error) {
	if t.DroppedMs != 0 || t.cloning {
		return nil, nil
	}
	p := t.e.policy.BySize(&t.graph)
	p.UpTo, p.Sizes = t.mergeLimit(), sizes
	if t.graph.Waiting(p) >= p.MinFiles && !series && t.graph.InlineAmongFiles() {
		t.e.flush.Want(t.id)
	}
	if series {
		inputs = t.e.policy.SeriesRun(&t.graph, policy, p, t.e.opts.Now(), &t.waitsSince)
	} else {
		inputs = t.graph.CompactRun(p)
	}
	for _, inputs := range [][]*tablet.Rowset{inputs, t.graph.PurgeRun(p.UpTo), t.graph.FoldRun(p.UpTo)} {
		if inputs != nil && sizes.Has(inputs) {
			return inputs, t.compactRun
		}
	}
	rs := t.graph.Unclean(p.UpTo)
	if file := []*tablet.Rowset{rs}; rs != nil && sizes.Has(file) {
		return file, t.clean
	}
	if rs == nil && t.graph.Deletes(p.UpTo).Last() != 0 {
		t.e.flush.Want(t.id) // it drops the DELETEs
	}
	return nil, nil
}

// beginMerge holds the inputs like a reader's, so that they stay whatever replaces them meanwhile.
// The removal of the tablet calls cancel. t.mu is held, but not for release.
func (t *tabletState) beginMerge(inputs []*tablet.Rowset, cancel context.CancelFunc) (release func()) {
	t.ref(inputs)
	for _, in := range inputs {
		in.Merging = true
	}
	if t.merges == nil {
		t.merges = map[*tablet.Rowset]context.CancelFunc{}
	}
	t.merges[inputs[0]] = cancel
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.snapshots--
		delete(t.merges, inputs[0])
		for _, in := range inputs {
			in.Unref()
			in.Merging = false
		}
	}
}

// mergeRoom is how large the files of a merge that is not small may be. Such a merge can wait, so
// it leaves half of the space above the floor to loads. One of several passes takes twice the
// space of its files.
func (r *root) mergeRoom(sizes tablet.Sizes) int64 {
	spare, limited := r.Spare()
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

func (t *tabletState) compactRun(ctx context.Context, inputs []*tablet.Rowset) error {
	out, err := t.e.mergeOutput(inputs)
	if err != nil {
		return err
	}
	for _, in := range inputs {
		out.Merges = max(out.Merges, in.Merges+1)
	}
	if len(inputs) == 1 {
		out.Merges-- // a time series still has to merge it
	}
	if err := t.root.CheckSpace(fileBytes(inputs), true); err != nil {
		return err
	}
	replaced, err := t.merge(ctx, inputs, out)
	if replaced {
		t.e.stats.compactions.Add(1)
		t.e.stats.compactedBytes.Add(fileBytes(inputs))
	}
	return err
}

// A DELETE in a DUPLICATE or AGGREGATE tablet is an inline rowset with a predicate and no rows.
// Readers and merges apply it to older rowsets. Compaction visits each older file for it,
// and then a flush drops it.

// clean rewrites a file without the rows that DELETEs hide, or notes that it has none.
func (t *tabletState) clean(ctx context.Context, file []*tablet.Rowset) error {
	rs := file[0]
	t.mu.Lock()
	d := t.graph.Deletes(t.mergeLimit())
	predicates := d.For(rs)
	t.mu.Unlock()
	left, err := t.reader().RowsLeft(ctx, rs, predicates)
	if err != nil {
		return t.noteDamage(err)
	}
	if left < rs.Rows {
		return t.compactRun(ctx, file)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	rs.Clean = max(rs.Clean, d.Last())
	return nil
}

// timeSeries is a tablet's time-series policy; false if it has none.
func (t *tabletState) timeSeries() (TimeSeries, bool) {
	if t.e.opts.TimeSeries == nil {
		return TimeSeries{}, false
	}
	return t.e.opts.TimeSeries(t.PartitionID)
}

// wantOverdue asks for a compaction if a time series has waited long enough, or DELETEs have become visible.
func (t *tabletState) wantOverdue() {
	policy, series := t.timeSeries()
	t.mu.Lock()
	defer t.mu.Unlock()
	aged := series && !t.waitsSince.IsZero() && t.e.opts.Now().Sub(t.waitsSince) >= policy.After
	if aged || t.graph.Deletes(t.mergeLimit()).Last() != 0 {
		t.e.compact.Want(t.id)
	}
}
