package storage

import (
	"context"
	"fmt"
	"math"

	"dorisgo/storage/compaction"
	"dorisgo/storage/pk"
	"dorisgo/storage/tablet"
	"dorisgo/value"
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
	t := e.tablet(tabletID)
	if t == nil {
		return false, nil
	}
	t.compactMu.RLock()
	defer t.compactMu.RUnlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	room := t.root.mergeRoom(sizes)
	policy, series := e.policyOf(t)
	t.mu.Lock()
	inputs, run := e.nextMerge(t, policy, series, sizes)
	if inputs == nil || !compaction.Small.Has(inputs) && fileBytes(inputs) > room {
		t.mu.Unlock()
		e.noteWork(ctx, Compacting, t, sizes.Above, nil)
		return false, nil
	}
	release := t.beginMerge(inputs, cancel)
	t.mu.Unlock()
	defer release()
	if err = run(ctx, t, inputs); err != nil && t.isDropped() {
		return false, nil
	} else if err != nil {
		err = fmt.Errorf("cannot compact %d files of tablet %d: %w", len(inputs), tabletID, err)
	}
	e.noteWork(ctx, Compacting, t, sizes.Above, err)
	return err == nil, err
}

// nextMerge returns the inputs of the merge that is due, if any, and what does it. t.mu is held.
func (e *Engine) nextMerge(t *tabletState, policy TimeSeries, series bool, sizes tablet.Sizes) (
	inputs []*tablet.Rowset, run func(context.Context, *tabletState, []*tablet.Rowset) error,
) {
	if t.DroppedMs != 0 || t.cloning {
		return nil, nil
	}
	p := e.compactPolicy(t)
	p.UpTo, p.Sizes = e.mergeLimit(t), sizes
	if t.graph.Waiting(p) >= p.MinFiles && !series && t.graph.InlineAmongFiles() {
		e.flush.Want(t.id)
	}
	for _, inputs := range [][]*tablet.Rowset{e.compactInputs(t, policy, series, p), t.graph.PurgeRun(p.UpTo), t.graph.FoldRun(p.UpTo)} {
		if inputs != nil && sizes.Has(inputs) {
			return inputs, e.compactRun
		}
	}
	rs := t.graph.Unclean(p.UpTo)
	if inputs = []*tablet.Rowset{rs}; rs != nil && sizes.Has(inputs) {
		return inputs, e.clean
	}
	if rs == nil && t.graph.Deletes(p.UpTo).Last() != 0 {
		e.flush.Want(t.id) // it drops the DELETEs
	}
	return nil, nil
}

// beginMerge holds the inputs like a reader's, so that they stay whatever replaces them meanwhile.
// The removal of the tablet calls cancel. t.mu is held, but not for release.
func (t *tabletState) beginMerge(inputs []*tablet.Rowset, cancel context.CancelFunc) (release func()) {
	for _, in := range inputs {
		in.Ref()
		in.Merging = true
	}
	if t.snapshots++; t.merges == nil {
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

// The sizes of the largest files, in bytes of rows, unless Options.CompactMaxBytes is set.
const (
	// keyedFileBytes is for UNIQUE tablets, where a read by key needs a file's footer, and for
	// AGGREGATE tablets, whose merges fold and sort all of their rows.
	keyedFileBytes     = 256 << 20
	duplicateFileBytes = 64 << 30
	// A footer describes each column of each row group, and readers hold all of it. It may have a
	// column chunk for so many bytes of a row group.
	groupBytesPerChunk = 256
)

// compactPolicy is that of a tablet which is not a time series. t.mu is held.
func (e *Engine) compactPolicy(t *tabletState) tablet.CompactPolicy {
	p := tablet.CompactPolicy{MinFiles: e.opts.CompactMinFiles, MaxFiles: 64, MaxBytes: e.opts.CompactMaxBytes}
	if p.MaxBytes != 0 {
		return p
	}
	p.MaxBytes = keyedFileBytes
	for rs := range t.graph.Live() {
		if !pk.Unique(rs.Columns) && !value.Aggregated(rs.Columns) {
			groupBytes := int64(e.opts.Files.GroupBytes)
			groups := groupBytes / groupBytesPerChunk / int64(max(len(rs.Columns), 1))
			p.MaxBytes = min(max(groups*groupBytes, keyedFileBytes), duplicateFileBytes)
		}
		break
	}
	return p
}

func (e *Engine) compactRun(ctx context.Context, t *tabletState, inputs []*tablet.Rowset) error {
	out, err := e.mergeOutput(inputs)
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
	replaced, err := e.merge(ctx, t, inputs, out)
	if replaced {
		e.stats.compactions.Add(1)
		e.stats.compactedBytes.Add(fileBytes(inputs))
	}
	return err
}

// A DELETE in a DUPLICATE or AGGREGATE tablet is an inline rowset with a predicate and no rows.
// Readers and merges apply it to older rowsets. Compaction visits each older file for it,
// and then a flush drops it.

// clean rewrites a file without the rows that DELETEs hide, or notes that it has none.
func (e *Engine) clean(ctx context.Context, t *tabletState, file []*tablet.Rowset) error {
	rs := file[0]
	t.mu.Lock()
	d := t.graph.Deletes(e.mergeLimit(t))
	predicates := d.For(rs)
	t.mu.Unlock()
	left, err := t.reader().RowsLeft(ctx, rs, predicates)
	if err != nil {
		return e.noteDamage(t, err)
	}
	if left < rs.Rows {
		return e.compactRun(ctx, t, file)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	rs.Clean = max(rs.Clean, d.Last())
	return nil
}

// wantCleaning asks for the compaction of tablets whose DELETEs have become visible.
func (e *Engine) wantCleaning() {
	for _, t := range e.tabletsSorted() {
		t.mu.Lock()
		due := t.graph.Deletes(e.mergeLimit(t)).Last() != 0
		t.mu.Unlock()
		if due {
			e.compact.Want(t.id)
		}
	}
}
