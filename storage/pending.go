package storage

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"

	"dorisgo/doriserr"
	"dorisgo/storage/disk"
	"dorisgo/storage/record"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// PendingRowset is a rowset to be written.
type PendingRowset struct {
	rowset.Meta
	// ReplicaID and FromClone are those of TabletReplica.
	ReplicaID int64
	FromClone bool
	// Data are the rows in the block codec, sorted by (key, ordinal); Bytes and
	// Checksum are of them. They are not kept after the call.
	Data []byte
	// File says that Data are the rowset's finished Parquet file instead. Checksum is then
	// of the file, and Bytes is about the size of its rows.
	File bool
}

// WritePending stores the rowsets of an undecided transaction: they are durable
// when it returns nil. It costs one batch and one fsync for each root that it
// touches. After an error some may be stored, which Abort removes.
//
// A higher owner epoch discards what earlier owners wrote, and their later
// calls are refused with doriserr.StaleEpoch. A rowset that is already there is not
// written again. doriserr.Conflict says that this BE has another replica of a tablet
// than the call names. Below the floor of free space the call is refused with
// doriserr.ExceededLimit, and a tablet that has Options.MaxVersions rowsets takes no
// more until it was compacted.
//
// A write may come after the publish that names its rowsets: what it brings to a
// tablet with a hole is then published, in order, before the call returns, unless another
// call is filling holes in that partition and does it.
func (e *Engine) WritePending(ctx context.Context, txnID int64, ownerEpoch uint64, rowsets []PendingRowset) error {
	return e.writePending(ctx, txnID, ownerEpoch, rowsets, false)
}

// Writes counts the calls that have brought pending rowsets.
func (e *Engine) Writes() int64 { return e.writes.Load() }

// InlineLimitBytes is the size from which a rowset becomes a file at once.
func (e *Engine) InlineLimitBytes() int64 { return e.opts.InlineLimitBytes }

// WriteReplayed is WritePending for rows that were acknowledged earlier and now
// come out of a WAL: it may use the reserve below the floor of free space, and more
// rowsets than MaxVersions.
func (e *Engine) WriteReplayed(ctx context.Context, txnID int64, ownerEpoch uint64, rowsets []PendingRowset) error {
	return e.writePending(ctx, txnID, ownerEpoch, rowsets, true)
}

func (e *Engine) writePending(ctx context.Context, txnID int64, ownerEpoch uint64, rowsets []PendingRowset, reserve bool) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	for i := range rowsets {
		if err := checkRowset(txnID, &rowsets[i]); err != nil {
			return err
		}
	}
	e.writes.Add(1)
	if err := e.findTablets(rowsets); err != nil {
		return err
	}
	if err := e.storePending(ctx, txnID, ownerEpoch, rowsets, reserve); err != nil {
		return err
	}
	return e.fillWritten(rowsets)
}

func (e *Engine) storePending(ctx context.Context, txnID int64, ownerEpoch uint64, rowsets []PendingRowset, reserve bool) error {
	tx := e.lockTxn(txnID)
	defer tx.unlock()
	if ownerEpoch < tx.epoch {
		return doriserr.New(doriserr.StaleEpoch, "owner epoch %[3]d is outdated: transaction %[1]d has %[2]d", txnID, tx.epoch, ownerEpoch)
	}
	w := &pendingWrite{e: e, tx: tx, epoch: ownerEpoch, reserve: reserve}
	defer func() {
		for _, rs := range w.made {
			rs.tablet.Store.Remove(rs.ID)
		}
	}()
	for i := range rowsets {
		if err := w.add(&rowsets[i]); err != nil {
			return err
		}
	}
	w.discardOlder(len(rowsets) == 0)
	if err := w.writeFiles(ctx); err != nil {
		return err
	}
	return w.commit()
}

func checkRowset(txnID int64, rs *PendingRowset) error {
	switch {
	case rs.ID == rowset.ID{} || rs.TxnID != txnID || rs.TabletID == 0 || rs.PartitionID == 0:
		return doriserr.New(doriserr.Internal, "rowset %s of transaction %d names tablet %d, partition %d, transaction %d",
			rs.ID, txnID, rs.TabletID, rs.PartitionID, rs.TxnID)
	case !rs.File && rs.Bytes != int64(len(rs.Data)) || rs.Checksum != rowset.Checksum(rs.Data):
		return corrupt("rowset %s of transaction %d arrived damaged: its checksum differs", rs.ID, txnID)
	}
	return nil
}

// pendingWrite is one call of WritePending.
type pendingWrite struct {
	e       *Engine
	tx      *txn
	epoch   uint64
	reserve bool
	parts   []*pendingPart
	made    []*pendingRowset // those whose files go unless the call gets to its commit

	// The columns that were encoded last: those of all rowsets of a call are
	// mostly one slice.
	last struct {
		columns []value.Column
		encoded []byte
		id      rowset.ColumnsID
	}
}

func (w *pendingWrite) encodeColumns(columns []value.Column) ([]byte, rowset.ColumnsID) {
	l := &w.last
	if len(columns) == 0 || len(l.columns) != len(columns) || &l.columns[0] != &columns[0] {
		l.columns = columns
		l.encoded = rowset.AppendColumns(make([]byte, 0, 32*len(columns)), columns)
		l.id = rowset.HashColumns(l.encoded)
	}
	return l.encoded, l.id
}

// pendingPart is what a call does on one root. err is how it ended.
type pendingPart struct {
	root    *disk.Root
	add     []*pendingRowset
	data    [][]byte
	older   []*pendingRowset
	columns disk.NewColumns
	fence   bool
	err     error
}

func (w *pendingWrite) part(r *disk.Root) *pendingPart {
	if i := slices.IndexFunc(w.parts, func(p *pendingPart) bool { return p.root == r }); i >= 0 {
		return w.parts[i]
	}
	p := &pendingPart{root: r, columns: disk.NewColumns{}}
	w.parts = append(w.parts, p)
	return p
}

// add plans one rowset.
func (w *pendingWrite) add(rs *PendingRowset) error {
	t := w.e.tablets.get(rs.TabletID)
	if t == nil {
		if l, ok := w.e.tablets.lostOf(rs.TabletID); ok {
			return doriserr.New(doriserr.Internal, "tablet %d was lost with storage root %s, which is out of service", rs.TabletID, l.root)
		}
		return replica.DroppedError("tablet", rs.TabletID) // since findTablets
	}
	if t.Dropped() {
		return replica.DroppedError("tablet", rs.TabletID)
	}
	if old := w.tx.rowsets[rs.ID]; t.Has(rs.ID) || old != nil && old.OwnerEpoch == w.epoch && !old.damaged {
		return nil // a repeated call
	} else if old != nil && old.OwnerEpoch != w.epoch {
		return conflict("rowset %s of transaction %d was written by an earlier owner", rs.ID, rs.TxnID)
	}
	// No other replica could make the rows visible. The frontends refuse them too, but only a heartbeat later.
	if only := w.e.opts.OnlyReplica; t.ResumeAt() != 0 && only != nil && only(t.TabletID) {
		return corrupt("the only replica of tablet %d is damaged, and takes no rows until it is repaired: see dorisgo cluster status", t.TabletID)
	}
	if versions, _ := t.Rowsets(); versions >= w.e.opts.MaxVersions && !w.reserve {
		return doriserr.New(doriserr.TooManyVersions, "failed to init rowset builder. version count: %d, exceed limit: %d, tablet: %d. Please reduce the frequency of loading data or adjust the max_tablet_version_num in be.conf to a larger value.",
			versions, w.e.opts.MaxVersions, t.TabletID)
	}
	if err := w.e.checkColdWrite(t, &rs.Meta); err != nil {
		return err
	}
	p := w.part(t.Root)
	if slices.ContainsFunc(p.add, func(other *pendingRowset) bool { return other.ID == rs.ID }) {
		return conflict("rowset %s of transaction %d appears twice", rs.ID, rs.TxnID)
	}
	encoded, id := w.encodeColumns(rs.Columns)
	rec := rowset.Record{Meta: rs.Meta, ColumnsID: id, Kind: rowset.Inline, OwnerEpoch: w.epoch}
	if rs.File {
		rec.Kind, rec.FileBytes, rec.FileChecksum = rowset.File, int64(len(rs.Data)), rs.Checksum
	}
	cols, err := p.columns.Need(t.Root, id, encoded)
	if err != nil {
		return err
	}
	rec.Columns = cols
	p.add = append(p.add, &pendingRowset{Record: rec, tablet: t})
	p.data = append(p.data, rs.Data)
	return nil
}

// discardOlder plans the removal of what earlier owners wrote. empty says that
// the owner has no rows.
func (w *pendingWrite) discardOlder(empty bool) {
	if w.epoch == w.tx.epoch {
		return
	}
	for _, old := range w.tx.rowsets {
		if old.OwnerEpoch < w.epoch {
			p := w.part(old.tablet.Root)
			p.older = append(p.older, old)
		}
	}
	// The epoch of a new rowset fences the earlier owners off; without one it
	// takes a record.
	fenced := false
	for _, p := range w.parts {
		p.fence = len(p.add) == 0
		fenced = fenced || len(p.add) > 0
	}
	if !fenced && len(w.parts) == 0 && (empty || w.tx.epoch > 0) {
		w.part(w.e.roots.ByID(w.tx.id)).fence = true
	}
}

// writeFiles decides which rowsets are too large for Pebble and writes those.
func (w *pendingWrite) writeFiles(ctx context.Context) error {
	for _, p := range w.parts {
		order := make([]int, len(p.add))
		var total, inline int64
		for i, rs := range p.add {
			order[i] = i
			total += int64(len(p.data[i])) + indexBytes(&rs.Record)
		}
		if err := p.root.CheckSpace(total, w.reserve); err != nil {
			return err
		}
		slices.SortStableFunc(order, func(a, b int) int { return int(p.add[a].Bytes - p.add[b].Bytes) })
		for _, i := range order {
			rs := p.add[i]
			if rs.Delete != nil || rs.Kind == rowset.Inline && rs.Bytes < w.e.opts.InlineLimitBytes && inline+rs.Bytes <= w.e.opts.InlineBatchBytes {
				inline += rs.Bytes
				continue
			}
			sums, err := w.writeFile(ctx, rs, p.data[i])
			if err != nil {
				return err
			}
			p.data[i] = sums
		}
	}
	return nil
}

func (w *pendingWrite) writeFile(ctx context.Context, rs *pendingRowset, data []byte) (sums []byte, err error) {
	if rs.Kind == rowset.File {
		sums, err = rs.tablet.Store.CopyFile(ctx, &rs.Record, bytes.NewReader(data))
	} else {
		sums, err = rs.tablet.Store.WriteEncoded(ctx, &rs.Record, data)
	}
	if err != nil {
		return nil, err
	}
	w.made = append(w.made, rs)
	return sums, nil
}

// commit writes every root's batch, at the same time, and takes what became
// durable into memory. After an error the files stay: the batch that failed may
// be durable anyway.
func (w *pendingWrite) commit() error {
	w.made = nil
	w.e.dropMu.RLock()
	defer w.e.dropMu.RUnlock()
	var roots sync.WaitGroup
	for _, p := range w.parts {
		if len(w.parts) == 1 {
			p.err = p.commit(w)
			break
		}
		roots.Go(func() { p.err = p.commit(w) })
	}
	roots.Wait()
	var err error
	for _, p := range w.parts {
		if p.err == nil {
			w.tx.epoch = w.epoch
			p.done(w.tx)
		}
		err = errors.Join(err, p.err)
	}
	return err
}

func (p *pendingPart) commit(w *pendingWrite) error {
	return p.root.WriteShared(func(b *record.Batch) {
		p.columns.Put(p.root, b)
		for _, old := range p.older {
			old.remove(b)
		}
		if p.fence {
			b.Put(record.Key(record.KeyOwner, w.tx.id), record.EncodeNumber(int64(w.epoch)))
		}
		for i, rs := range p.add {
			if rs.tablet.Dropped() {
				b.Check(replica.DroppedError("tablet", rs.TabletID))
			}
			b.PutPending(&rs.Record, p.data[i])
		}
	})
}

// done takes a durable part into memory.
func (p *pendingPart) done(tx *txn) {
	for _, old := range p.older {
		delete(tx.rowsets, old.ID)
		if old.Kind == rowset.File {
			old.tablet.Store.Remove(old.ID)
		}
	}
	if p.fence {
		tx.fenced[p.root] = struct{}{}
	}
	for _, rs := range p.add {
		tx.rowsets[rs.ID] = rs
	}
}
