package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/storage/disk"
	"dorisgo/storage/record"
	"dorisgo/storage/repair"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// recover takes what a root holds into memory. All of it is durable: Pebble
// has written what it found in its log to tables before it opened.
func (e *Engine) recover(ctx context.Context, r *disk.Root) error {
	rec := &recovery{e: e, r: r, damage: r.Damage(), named: repair.Inventory{Dirs: map[string]bool{}, Files: map[string]repair.File{}}}
	for _, s := range []struct {
		letter byte
		load   func(k, v []byte) error
	}{
		{record.KeyColumns, rec.column},
		{record.KeyTablet, rec.tablet},
		{record.KeyIndexGen, rec.indexGen},
		{record.KeyRemoved, rec.removed},
		{record.KeyPartition, rec.partition},
		{record.KeyEntry, rec.entry},
		{record.KeyLive, rec.live},
		{record.KeyReplaced, rec.replace},
		{record.KeyPending, rec.pending},
		{record.KeyOwner, rec.owner},
	} {
		if err := r.Scan(ctx, s.letter, s.load); err != nil {
			return err
		}
	}
	if err := errors.Join(rec.dropReplaced(), rec.dropOrphans()); err != nil {
		return err
	}
	if err := rec.keyRuns(); err != nil {
		return err
	}
	if err := rec.named.Check(r); err != nil {
		return err
	}
	return rec.holes()
}

type recovery struct {
	e        *Engine
	r        *disk.Root
	damage   disk.Damage
	replaced []replacedRowset
	orphans  []pendingRowset // of tablets that are gone from the root
	named    repair.Inventory
}

type replacedRowset struct {
	rowset.Record
	tablet *replica.Replica
}

func (rec *recovery) column(k, v []byte) error {
	cols, err := rowset.DecodeColumns(v)
	if err != nil {
		return err
	}
	id := rowset.ColumnsID(k[1:])
	if rowset.HashColumns(v) != id {
		return corrupt("column list %s is damaged", id)
	}
	rec.r.NoteColumns(id, cols)
	return nil
}

func (rec *recovery) tablet(k, v []byte) error {
	t, err := record.DecodeTablet(v)
	if err != nil {
		return err
	}
	id := record.KeyNum(k, 0)
	if other := rec.e.tablets.get(id); other != nil {
		return corrupt("tablet %d is in root %s as well", id, other.Root.Path)
	}
	state := replica.Stored(&rec.e.env, rec.r, id, t)
	rec.e.tablets.byID.put(id, state)
	rec.named.Dirs[state.Store.Dir()] = t.DroppedMs == 0 // Trash moves a dropped one as a whole
	return nil
}

func (rec *recovery) indexGen(k, v []byte) error {
	t := rec.e.tablets.get(record.KeyNum(k, 0))
	if t == nil || t.Root != rec.r {
		return corrupt("the key index of tablet %d has no tablet record", record.KeyNum(k, 0))
	}
	gen, err := record.DecodeNumber("index generation", v)
	t.SetStoredIndex(gen)
	return err
}

func (rec *recovery) removed(k, v []byte) error {
	partitionID, err := record.DecodeNumber("removed replica", v)
	if err == nil {
		rec.e.tablets.noteRemoved(record.KeyNum(k, 0), record.KeyNum(k, 1), partitionID)
	}
	return err
}

func (rec *recovery) partition(k, v []byte) error {
	p, err := record.DecodePartition(v)
	if err != nil {
		return err
	}
	part := rec.e.partition(record.KeyNum(k, 0))
	h := newHome(rec.r, p.Floor)
	h.Partition = p
	part.homes[rec.r.Index] = h
	part.dropped = part.dropped || p.DroppedMs != 0
	return nil
}

func (rec *recovery) entry(k, v []byte) error {
	id, version := record.KeyNum(k, 0), record.KeyNum(k, 1)
	h := rec.e.partition(id).homes[rec.r.Index]
	if h == nil || version != h.through+1 {
		return corrupt("the publish entries of partition %d have a hole before version %d", id, version)
	}
	if _, err := record.DecodeEntry(v); err != nil {
		return err
	}
	h.through = version
	h.durable.Store(version)
	return nil
}

var errNoTablet = errors.New("its tablet has no record")

// record decodes a rowset record and finds its tablet, nil if the tablet was
// dropped.
func (rec *recovery) record(v []byte) (r rowset.Record, t *replica.Replica, err error) {
	r, err = rowset.DecodeRecord(v)
	if err != nil {
		return r, nil, err
	}
	t = rec.e.tablets.get(r.TabletID)
	if t == nil || t.Root != rec.r {
		return r, nil, fmt.Errorf("%w: %w", corrupt("rowset %s", r.ID), errNoTablet)
	}
	cols, ok := rec.r.Columns(r.ColumnsID)
	if !ok {
		return r, nil, corrupt("rowset %s has no columns", r.ID)
	}
	r.Columns = cols
	if t.Dropped() {
		t = nil
	}
	return r, t, nil
}

func (rec *recovery) live(_, v []byte) error {
	r, t, err := rec.record(v)
	if err != nil || t == nil {
		return err
	}
	node := &tablet.Rowset{Record: r}
	rec.name(t, &r, &node.Damaged)
	return errors.Join(rec.checkInline(&r, &node.Damaged), t.AddStored(node))
}

// name notes that a file is known; damaged is set if the file is missing or has
// another length.
func (rec *recovery) name(t *replica.Replica, r *rowset.Record, damaged *bool) {
	if r.Kind == rowset.File {
		rec.named.Files[t.Store.Path(r.ID)] = repair.File{Bytes: r.FileBytes, Checksum: r.FileChecksum, Damaged: damaged}
	}
}

func (rec *recovery) replace(_, v []byte) error {
	r, t, err := rec.record(v)
	if err == nil && t != nil {
		rec.replaced = append(rec.replaced, replacedRowset{r, t})
		rec.name(t, &r, new(bool))
	}
	return err
}

func (rec *recovery) pending(k, v []byte) error {
	r, t, err := rec.record(v)
	if errors.Is(err, errNoTablet) {
		rec.orphans = append(rec.orphans, pendingRowset{Record: r})
		return nil
	}
	if err != nil {
		return err
	}
	rs := &pendingRowset{Record: r, tablet: rec.e.tablets.get(r.TabletID)}
	if t != nil {
		rec.name(t, &r, &rs.damaged)
		if err := rec.checkInline(&r, &rs.damaged); err != nil {
			return err
		}
	}
	tx := rec.e.lockTxn(record.KeyNum(k, 0))
	tx.rowsets[r.ID] = rs
	tx.epoch = max(tx.epoch, r.OwnerEpoch)
	tx.unlock()
	return nil
}

func (rec *recovery) owner(k, v []byte) error {
	epoch, err := record.DecodeNumber("owner", v)
	if err != nil {
		return err
	}
	tx := rec.e.lockTxn(record.KeyNum(k, 0))
	tx.fenced[rec.r] = struct{}{}
	tx.epoch = max(tx.epoch, uint64(epoch))
	tx.unlock()
	return nil
}

// keyRuns finds the runs of the key indexes. A damaged one takes its tablet out of service once it is read.
func (rec *recovery) keyRuns() error {
	for _, t := range rec.e.tablets.sorted() {
		if t.Root != rec.r || !t.Unique() {
			continue
		}
		err := t.LoadKeyRuns(func(path string, bytes int64) { rec.named.Files[path] = repair.File{Bytes: bytes, Damaged: new(bool)} })
		if err == nil && t.Index().Runs.Len() > 0 {
			err = rec.r.AllowKeyRuns() // IDENTITY may have been restored, or be an older copy
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// dropReplaced removes what was replaced before the start: no one reads it any
// more, and the decision is durable. The files go first, since a full disk needs their space.
func (rec *recovery) dropReplaced() error {
	for i := range rec.replaced {
		if old := &rec.replaced[i]; old.Kind == rowset.File {
			old.tablet.Store.Remove(old.ID)
			delete(rec.named.Files, old.tablet.Store.Path(old.ID))
		}
	}
	if len(rec.replaced) == 0 || rec.r.ReadOnly {
		return nil
	}
	return rec.r.WriteSync(func(b *record.Batch) {
		for _, old := range rec.replaced {
			b.RemoveReplaced(old.tablet.Record().Gen, &old.Record)
		}
	})
}

// dropOrphans removes pending rowsets that have outlived their tablet's record, which expires only after a drop.
// A root may have some from an older release that crashed right after the drop.
func (rec *recovery) dropOrphans() error {
	if len(rec.orphans) == 0 || rec.r.ReadOnly {
		return nil
	}
	return rec.r.WriteSync(func(b *record.Batch) {
		for i := range rec.orphans {
			rec.orphans[i].remove(b)
		}
	})
}

// finishRecovery ends the recovery once every root was read.
func (e *Engine) finishRecovery(ctx context.Context) error {
	if err := e.rejoinRoots(); err != nil {
		return fmt.Errorf("cannot use a returned storage root: %w", err)
	}
	for _, p := range e.partitions.sorted() {
		p.mu.Lock()
		p.advance()
		p.mu.Unlock()
	}
	// A crash may have undone their removal, and they must not outlive their tablets' records.
	if err := e.dropPending(ctx); err != nil && !slices.ContainsFunc(e.roots, func(r *disk.Root) bool { return r.ReadOnly }) {
		return fmt.Errorf("cannot remove the pending rowsets of dropped tablets: %w", err)
	}
	for _, t := range e.tablets.sorted() {
		if t.Dropped() && e.tablets.beingRemoved(t) {
			if err := e.RemoveReplica(ctx, t.TabletID, t.Record().Replica); err != nil && !errors.Is(err, disk.ErrRefused) {
				return err
			}
			continue
		}
		if err := t.CountDead(); err != nil {
			return fmt.Errorf("cannot count the dead rows of tablet %d: %w", t.TabletID, err)
		}
		// A version that needs an unsupported file waits for ConvertFiles.
		if err := e.partition(t.PartitionID).lockAndFill(t); err != nil && !t.Root.ReadOnly && !doriserr.Is(err, doriserr.Unsupported) {
			return fmt.Errorf("cannot publish the missing versions of tablet %d: %w", t.TabletID, err)
		}
		t.WantMerges()
	}
	return nil
}

// holes takes tablets out of service from their first damaged rowset on.
func (rec *recovery) holes() error {
	var changed []*replica.Replica
	for _, t := range rec.e.tablets.sorted() {
		live := t.Live()
		i := slices.IndexFunc(live, func(rs *tablet.Rowset) bool { return rs.Damaged })
		if t.Root != rec.r || i < 0 {
			continue
		}
		stopped := t.StopAt(live[i], rec.e.partition(t.PartitionID).throughOn(rec.r))
		if stopped {
			changed = append(changed, t)
			logDamage(t, live[i])
		}
	}
	if len(changed) == 0 || rec.r.ReadOnly { // the next start finds them again
		return nil
	}
	return rec.r.WriteSync(func(b *record.Batch) {
		for _, t := range changed {
			t.Save(b, true)
		}
	})
}

// checkInline notes that an inline rowset has lost its rows in a gap.
func (rec *recovery) checkInline(r *rowset.Record, damaged *bool) error {
	k := record.DataKey(r.TabletID, r.TxnID, r.ID)
	if r.Kind != rowset.Inline || !rec.damage.Gaps.Touch(k) {
		return nil
	}
	data, err := rec.r.Get(k)
	*damaged = data == nil
	return err
}
