package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/tablet"
)

// LostIndexes are the tablets that are out of service because their key index lacks a part.
// A clone restores all of it; RebuildIndex is for those that have no other replica.
func (e *Engine) LostIndexes() (ids []int64) {
	for _, t := range e.tablets.sorted() {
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
	t := e.tablets.get(tabletID)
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
	s := t.viewLive()
	defer func() { err = errors.Join(err, s.Close()) }()
	entries, err := keptEntries(part, t.root)
	if err != nil {
		return err
	}
	exact := !slices.ContainsFunc(s.Rowsets, func(rs *tablet.Rowset) bool { return rs.Purged != 0 || entries[rs.End] == nil })
	switch {
	case exact:
		err = s.ReplayIndex(ctx, entries)
	case !loss.Marks:
		err = s.RestoreKeys(ctx, entries)
	default:
		// A merge has left out deletes whose rows may still be in other files.
		err = corrupt("it is no longer known which of its rows were replaced or deleted")
	}
	if err == nil {
		err = part.resume(t, x, loss.Resume)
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

// resume puts a tablet back into service whose index is complete again; the partition's indexMu is held.
func (p *partition) resume(t *tabletState, x pk.Index, hole int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	t.mu.Lock()
	for rs := range t.graph.Live() {
		rs.Dead = 0
	}
	err, distrusted := t.countDead(0, t.graph.Last()), t.Added
	t.mu.Unlock()
	if err != nil || distrusted {
		return err
	}
	if err := t.setHoleWith(hole, x.Found); err != nil {
		return err
	}
	defer t.wantMerges()
	return p.fill(t)
}

// loseIndex takes a tablet out of service whose index is wrong.
func (t *tabletState) loseIndex(gen int64) error {
	part := t.e.partition(t.PartitionID)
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
	t.e.opts.Logger.Error("tablet is out of service on this backend: its key index does not match its rows", "tablet_id", t.id, "root", t.root.Path)
	x := t.index(gen)
	return t.setHoleWith(2, func(b *pebble.Batch) error { return x.Distrust(b, resume) })
}

// auditIndex takes the tablet out of service if its key index does not match its rows.
func (s *Snapshot) auditIndex(ctx context.Context) error {
	err := s.AuditIndex(ctx)
	if t := s.view.t; errors.Is(err, pk.ErrDiffers) {
		return errors.Join(err, t.loseIndex(s.view.indexGen))
	}
	return err
}
