package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// LostIndexes are the tablets that are out of service because their key index lacks a part.
// A clone restores all of it; RebuildIndex is for those that have no other replica.
func (e *Engine) LostIndexes() (ids []int64) {
	for _, t := range e.tabletsSorted() {
		if loss, _, _ := t.indexLoss(); loss != nil {
			ids = append(ids, t.id)
		}
	}
	return ids
}

// indexLoss is nil unless the index is all that keeps the tablet out of service.
func (t *tabletState) indexLoss() (*pk.Loss, pk.Index, error) {
	t.mu.Lock()
	x, suspect := t.index(t.indexGen), t.Hole == 2 && !t.Added && t.DroppedMs == 0 && t.graph.Unique()
	t.mu.Unlock()
	if !suspect {
		return nil, x, nil
	}
	loss, err := x.Loss()
	return loss, x, err
}

// RebuildIndex makes a lost key index of the tablet's rowsets, and publishes what has come
// meanwhile. If they are all there as they were loaded, it is the same as before. Otherwise
// the delete marks tell which rows are alive, and only the memory of deleted keys stays lost.
// doriserr.Corrupt says that neither can be done. One that is cut off starts over.
func (e *Engine) RebuildIndex(ctx context.Context, tabletID int64) (err error) {
	t := e.tablet(tabletID)
	if t == nil {
		return nil
	}
	part := e.partition(t.PartitionID)
	part.indexMu.Lock()
	defer part.indexMu.Unlock()
	loss, x, err := t.indexLoss()
	if loss == nil || err != nil {
		return err
	}
	s := &Snapshot{e: e, TabletID: t.id}
	t.mu.Lock()
	s.hold(t, slices.Collect(t.graph.Live()))
	t.mu.Unlock()
	defer func() { err = errors.Join(err, s.Close()) }()
	entries, err := keptEntries(part, t.root)
	if err != nil {
		return err
	}
	exact := !slices.ContainsFunc(s.rowsets, func(rs *tablet.Rowset) bool { return rs.Purged != 0 || entries[rs.End] == nil })
	switch {
	case exact:
		err = s.publishAgain(ctx, x, entries)
	case !loss.Marks:
		err = s.restoreKeys(ctx, x, entries)
	default:
		// A merge has left out deletes whose rows may still be in other files.
		err = corrupt("it is no longer known which of its rows were replaced or deleted")
	}
	if err == nil {
		err = e.resume(part, t, x, loss.Resume)
	}
	if err != nil {
		return fmt.Errorf("cannot rebuild the key index of tablet %d: %w", t.id, err)
	}
	e.opts.Logger.Warn("the key index of a tablet was rebuilt from its rows", "tablet_id", t.id, "remembers_all_deletes", exact)
	return nil
}

// keptEntries are the publish entries that a root has of a partition, by version.
func keptEntries(part *partition, r *root) (map[int64]*record.Entry, error) {
	part.mu.Lock()
	defer part.mu.Unlock()
	entries, h := map[int64]*record.Entry{}, part.homes[r.index]
	if h == nil {
		return entries, nil
	}
	for v := h.Floor + 1; v <= h.through; v++ {
		entry, err := h.entry(part.id, v)
		if err != nil {
			return nil, err
		}
		entry.Rowsets, entries[v] = nil, &entry
	}
	return entries, nil
}

// publishAgain repeats what each version did to the index.
func (s *Snapshot) publishAgain(ctx context.Context, x pk.Index, entries map[int64]*record.Entry) error {
	// Reset takes the marks, so what is left must be enough.
	if err := s.e.checkAll(ctx, s.db, s.state, s.rowsets); err != nil {
		return err
	}
	if err := x.Reset(); err != nil {
		return err
	}
	for left := s.rowsets; len(left) > 0; {
		version := left[0].End
		p, err := x.Publish(pk.Version{Number: version, CountsAs: entries[version].CountsAs, Forget: entries[version].Forget})
		for ; err == nil && len(left) > 0 && left[0].End == version; left = left[1:] {
			err = s.e.addPart(ctx, p, s.state, left[0])
		}
		b := x.DB.NewBatch()
		if err == nil {
			err = p.Finish(b)
		}
		if err == nil {
			err = x.Apply(b)
		}
		if err := errors.Join(err, b.Close()); err != nil {
			return err
		}
	}
	return nil
}

// restoreKeys gives each row that has no delete mark its entry.
func (s *Snapshot) restoreKeys(ctx context.Context, x pk.Index, entries map[int64]*record.Entry) (err error) {
	if s.dead, err = readDead(s.db, x, s.rowsets, s.last); err != nil {
		return err
	}
	salvaged := func(row pk.Row) bool {
		rs := tablet.Covering(s.rowsets, row)
		return rs != nil && rs.Rows == 0
	}
	if err := x.CutAt(s.last, salvaged); err != nil {
		return err
	}
	countsAs := func(version int64) int64 {
		if entry := entries[version]; entry != nil {
			return cmp.Or(entry.CountsAs, version)
		}
		return version
	}
	for _, rs := range s.rowsets {
		cols := pk.Needed(rs.Columns)
		if err := s.eachLive(ctx, rs, cols, func(b *block.Block) error { return x.Restore(cols, b, countsAs) }); err != nil {
			return err
		}
	}
	return nil
}

// eachLive visits the live rows of a rowset, as rows of cols and AddressColumns.
func (s *Snapshot) eachLive(ctx context.Context, rs *tablet.Rowset, cols []value.Column, visit func(*block.Block) error) error {
	for b, err := range s.liveBlocks(ctx, rs, cols) {
		if err == nil {
			err = visit(b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// resume puts a tablet back into service whose index is complete again; the partition's indexMu is held.
func (e *Engine) resume(part *partition, t *tabletState, x pk.Index, hole int64) error {
	part.mu.Lock()
	defer part.mu.Unlock()
	t.mu.Lock()
	for rs := range t.graph.Live() {
		rs.Dead = 0
	}
	err, distrusted := t.countDead(0, t.graph.Last()), t.Added
	t.mu.Unlock()
	if err != nil || distrusted {
		return err
	}
	if err := e.setHoleWith(t, hole, x.Found); err != nil {
		return err
	}
	defer e.wantMerges(t)
	return e.fill(part, t)
}

// setHoleWith moves a hole durably, in one batch with another change; the partition's lock is held.
func (e *Engine) setHoleWith(t *tabletState, hole int64, change func(*pebble.Batch) error) error {
	e.dropMu.RLock()
	defer e.dropMu.RUnlock()
	if t.isDropped() {
		return errDropped("tablet", t.id)
	}
	return t.storeHole(hole, t.root.WriteSync, change)
}

// auditIndex reads the key index and the row store of a UNIQUE tablet, and compares them with its
// live rows. If they differ, the tablet goes out of service.
func (s *Snapshot) auditIndex(ctx context.Context) error {
	if s.dead == nil {
		return nil
	}
	audit := pk.NewAudit()
	for _, rs := range s.rowsets {
		keys := slices.DeleteFunc(slices.Clone(rs.Columns), func(c value.Column) bool { return !c.Key })
		err := s.eachLive(ctx, rs, keys, func(b *block.Block) error {
			audit.Add(keys, b)
			return nil
		})
		if err != nil {
			return s.e.noteDamage(s.state, err)
		}
	}
	v, err := s.state.index(s.indexGen).View(s.db, min(s.Version, s.last))
	if err != nil {
		return err
	}
	err = audit.Finish(v, func() bool { return ctx.Err() == nil })
	if closed := v.Close(); err == nil || doriserr.Is(err, doriserr.VersionGone) {
		return errors.Join(closed, ctx.Err()) // scans reach further back than the index
	}
	if !errors.Is(err, pk.ErrDiffers) {
		return err
	}
	return errors.Join(err, s.e.loseIndex(s.state, s.indexGen))
}

// loseIndex takes a tablet out of service whose index is wrong.
func (e *Engine) loseIndex(t *tabletState, gen int64) error {
	part := e.partition(t.PartitionID)
	part.indexMu.Lock()
	defer part.indexMu.Unlock()
	part.mu.Lock()
	defer part.mu.Unlock()
	t.mu.Lock()
	stale, resume := t.indexGen != gen || t.Hole == 2, t.gapFree(part.throughOn(t.root))+1
	t.mu.Unlock()
	if stale {
		return nil
	}
	e.opts.Logger.Error("tablet is out of service on this backend: its key index does not match its rows", "tablet_id", t.id, "root", t.root.Path)
	x := t.index(gen)
	return e.setHoleWith(t, 2, func(b *pebble.Batch) error { return x.Distrust(b, resume) })
}
