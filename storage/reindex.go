package storage

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/disk"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowio"
)

// indexLost reports whether a replica waits for RebuildIndex, because its key index lacks a part. A clone restores
// all of it; RebuildIndex is for a tablet that has no complete replica elsewhere.
func indexLost(t *replica.Replica) bool {
	loss, _ := t.IndexLoss()
	return loss != nil && !t.Record().Superseded()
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
	loss, err := t.IndexLoss()
	if loss == nil || err != nil {
		return err
	}
	s := t.ViewLive()
	defer func() { err = errors.Join(err, s.Close()) }()
	entries, err := keptEntries(part, t.Root)
	if err != nil {
		return err
	}
	exact := rowio.Replayable(s.Rowsets, entries)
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
		e.dead.Forget(t.Store)
		err = part.resume(t, loss.Resume)
	}
	if err != nil {
		return fmt.Errorf("cannot rebuild the key index of tablet %d: %w", t.TabletID, err)
	}
	e.opts.Logger.Warn("the key index of a tablet was rebuilt from its rows", "tablet_id", t.TabletID, "remembers_all_deletes", exact)
	return nil
}

// keptEntries are the publish entries that a root has of a partition, by version.
func keptEntries(part *partition, r *disk.Root) (map[int64]*record.Entry, error) {
	part.mu.Lock()
	defer part.mu.Unlock()
	entries, h := map[int64]*record.Entry{}, part.homes[r.Index]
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
func (p *partition) resume(t *replica.Replica, hole int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := t.CountDead(); err != nil || t.Record().Added || t.Record().Superseded() {
		return err
	}
	if err := p.setHoleSync(t, hole, t.Index().Found); err != nil {
		return err
	}
	defer t.WantMerges()
	return p.fill(t)
}

// auditIndex takes the tablet out of service if its key index does not match its rows.
func (e *Engine) auditIndex(ctx context.Context, s *Snapshot) error {
	err := s.AuditIndex(ctx)
	if !errors.Is(err, pk.ErrDiffers) {
		return err
	}
	part := e.partition(s.PartitionID)
	defer part.lockWithIndex()()
	t := s.replica
	if t.Hole() == 2 || !bytes.Equal(t.Index().Prefix, s.Index.Prefix) { // or a clone has replaced the index
		return err
	}
	e.opts.Logger.Error("tablet is out of service on this backend: its key index does not match its rows", "tablet_id", t.TabletID, "root", t.Root.Path)
	resume := t.Record().GapFree(part.throughOn(t.Root)) + 1
	return errors.Join(err, part.setHoleSync(t, 2, func(b *pebble.Batch) error { return s.Index.Distrust(b, resume) }))
}
