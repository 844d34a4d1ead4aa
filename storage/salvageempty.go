package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/internal/fsutil"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// giveUp empties the damaged rowsets. The tablet is still out of service afterwards.
func (s *salvage) giveUp(ctx context.Context) error {
	for _, rs := range s.pending {
		if err := s.emptyPending(rs); err != nil {
			return err
		}
	}
	for _, rs := range s.live {
		if err := s.emptyLive(ctx, rs); err != nil {
			return err
		}
	}
	return nil
}

// keptPath is where a rowset's file goes.
func (s *salvage) keptPath(rs *tablet.Rowset) string {
	return s.t.root.FS.PathJoin(s.dir, fmt.Sprintf("%d-%s%s", s.t.id, rs.ID, rowio.FileSuffix))
}

// setAside moves a rowset's file, if it has one. After a crash that is missing, so still damaged.
func (s *salvage) setAside(rs *tablet.Rowset) error {
	r := s.t.root
	s.e.opts.Logger.Error("rows are LOST: a damaged rowset is given up", "tablet_id", s.t.id, "rowset", rs.ID.String(),
		"first_version", rs.Start, "last_version", rs.End, "kept_in", s.dir)
	if !s.hasFile(rs) {
		return nil
	}
	if err := r.FS.MkdirAll(s.dir, 0o755); err != nil {
		return err
	}
	return errors.Join(fsutil.SyncDir(r.FS, r.FS.PathDir(s.dir)), fsutil.Rename(r.FS, s.t.store.Path(rs.ID), s.keptPath(rs)))
}

func (s *salvage) hasFile(rs *tablet.Rowset) bool {
	_, err := s.t.root.FS.Stat(s.t.store.Path(rs.ID))
	return rs.Kind == rowset.File && !isNotExist(err)
}

func noRows(cols []value.Column) *block.Block { return block.New(value.Types(cols)) }

// emptyPending takes the rows out of a rowset that was committed, under the id that its version names.
func (s *salvage) emptyPending(was *tablet.Rowset) error {
	s.part.indexMu.Lock()
	defer s.part.indexMu.Unlock()
	tx := s.e.lockTxn(was.TxnID)
	defer tx.unlock()
	s.e.dropMu.RLock()
	defer s.e.dropMu.RUnlock()
	rs := tx.rowsets[was.ID]
	if rs == nil || s.t.isDropped() {
		return errChanged(s.t)
	}
	if err := s.setAside(was); err != nil {
		return err
	}
	rec, data := rs.Record, block.AppendEncoded(nil, noRows(rs.Columns))
	rec.Kind, rec.FileBytes, rec.FileChecksum = rowset.Inline, 0, 0
	rec.Rows, rec.Bytes, rec.Checksum = 0, int64(len(data)), rowset.Checksum(data)
	err := s.t.root.WriteSync(func(b *pebble.Batch) error {
		return errors.Join(
			b.Set(record.PendingKey(rec.TxnID, rec.TabletID, rec.ID), rowset.AppendRecord(nil, &rec), nil),
			b.Set(record.DataKey(rec.TabletID, rec.TxnID, rec.ID), data, nil))
	})
	if err == nil {
		rs.Record, rs.damaged = rec, false
	}
	return err
}

func errChanged(t *tabletState) error {
	return conflict("tablet %d has changed meanwhile: try again", t.id)
}

// emptyLive puts a file without rows into a rowset's place.
func (s *salvage) emptyLive(ctx context.Context, rs *tablet.Rowset) error {
	t := s.t
	if rs.Delete != nil { // its record has all that it means
		return t.root.SetSync(record.DataKey(t.id, rs.TxnID, rs.ID), block.AppendEncoded(nil, noRows(rs.Columns)))
	}
	out, err := s.e.mergeOutput([]*tablet.Rowset{rs})
	if err != nil {
		return err
	}
	out.Rows, out.Bytes, out.Purged = 0, 0, rs.Purged
	spec := &rowfile.Spec{Columns: out.Columns, Blocks: func(func(*block.Block, error) bool) {}}
	switch {
	case pk.Unique(out.Columns):
		spec.Columns = slices.Concat(out.Columns, rowfile.AddressColumns)
	case value.Aggregated(out.Columns):
		spec.Blocks, spec.Runs = nil, []Run{{Rows: noRows(out.Columns), Columns: out.Columns}}
	}
	sums, err := t.store.WriteFile(ctx, &out.Record, spec)
	if err != nil {
		return err
	}
	switched, err := s.switchToEmpty(rs, out, sums)
	if !switched {
		t.store.Remove(out.ID)
	}
	return err
}

// switchToEmpty also notes, in the same batch, that the key index is to be rebuilt. It reports
// false if nothing was written.
func (s *salvage) switchToEmpty(rs, out *tablet.Rowset, sums []byte) (bool, error) {
	e, t := s.e, s.t
	s.part.indexMu.Lock()
	defer s.part.indexMu.Unlock()
	s.part.mu.Lock()
	defer s.part.mu.Unlock()
	e.dropMu.RLock()
	defer e.dropMu.RUnlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	inputs, resume := []*tablet.Rowset{rs}, t.resumeAt()
	if resume == 0 || !rs.Damaged || !t.graph.Replaceable(inputs) {
		return false, errChanged(t)
	}
	if err := s.setAside(rs); err != nil {
		return false, err
	}
	rec, now := t.Tablet, e.opts.Now().UnixMilli()
	if t.graph.Unique() {
		out.Purged, rec.Hole = max(t.graph.Last(), rs.Purged), 2
	}
	err := t.root.WriteSync(func(b *pebble.Batch) (err error) {
		if t.graph.Unique() {
			err = t.index(t.indexGen).Lose(b, nil, resume)
		}
		return errors.Join(err, b.Set(record.Key(record.KeyTablet, t.id), rec.Encode(), nil), switchBatch(b, t.Gen, inputs, out, sums, now))
	})
	if err != nil {
		return true, err
	}
	t.Hole = rec.Hole
	t.graph.Replace(inputs, out, now)
	t.recount()
	return true, nil
}
