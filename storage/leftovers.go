package storage

import (
	"context"
	"maps"
	"slices"

	"dorisgo/storage/record"
	"dorisgo/storage/replica"
)

// waiting reports whether a hole waits for a rowset that a publish named. A
// hole that closed or that a clone filled waits for nothing.
func (rs *pendingRowset) waiting() bool {
	if rs.waits == 0 {
		return false
	}
	rec := rs.tablet.Record()
	return rec.Hole != 0 && rec.Hole <= rs.waits && !rec.Dropped()
}

// removeLeftovers removes the transaction's rowsets in a partition that were not
// published with it: the commit decided against their attempts, or their
// tablets have its rows by a clone. Those that a hole waits for stay.
func (p *publisher) removeLeftovers(tx *txn) error {
	for _, t := range p.Tablets {
		if rs := tx.rowsets[t.RowsetID]; rs != nil && rs.TabletID == t.TabletID {
			rs.waits = p.Version
		}
	}
	return tx.dropLeftovers(p.PartitionID)
}

// dropLeftovers removes the transaction's rowsets in a partition that no hole waits
// for, once it is known which do; tx.mu is held.
func (tx *txn) dropLeftovers(partitionID int64) error {
	var left []*pendingRowset
	for _, rs := range tx.rowsets {
		if rs.PartitionID == partitionID && !rs.waiting() {
			left = append(left, rs)
		}
	}
	all := len(left) == len(tx.rowsets)
	if len(left) == 0 && (!all || len(tx.fenced) == 0) {
		return nil
	}
	return tx.remove(left, all)
}

// DropLeftovers removes what this BE still holds of a transaction that is visible
// and published here, but for the rowsets that a hole waits for: what attempts
// left that its commit did not name, and what clones made needless. Like
// Abort's, the removal need not be durable on return.
func (e *Engine) DropLeftovers(ctx context.Context, txnID int64) error {
	tx := e.lockTxn(txnID)
	parts := map[int64]struct{}{}
	for _, rs := range tx.rowsets {
		parts[rs.PartitionID] = struct{}{}
	}
	tx.unlock()
	for _, id := range slices.Sorted(maps.Keys(parts)) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := e.partition(id).dropLeftovers(txnID); err != nil {
			return err
		}
	}
	tx = e.lockTxn(txnID)
	defer tx.unlock()
	if len(tx.rowsets) > 0 {
		return nil
	}
	return tx.remove(nil, true)
}

func (p *partition) dropLeftovers(txnID int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	tx := p.e.lockTxn(txnID)
	defer tx.unlock()
	for _, rs := range tx.rowsets {
		if rs.PartitionID != p.id || rs.waits != 0 {
			continue
		}
		if err := p.findWaits(tx, rs.tablet); err != nil {
			return err
		}
	}
	return tx.dropLeftovers(p.id)
}

// findWaits looks for the entry that published the transaction while a tablet
// had the hole that it has, after a start or a late write. p.mu and tx.mu
// are held.
func (p *partition) findWaits(tx *txn, t *replica.Replica) error {
	h, hole := p.homes[t.Root.Index], t.Hole()
	if h == nil || hole == 0 {
		return nil
	}
	for v := max(hole, h.Floor+1); v <= h.through; v++ {
		entry, err := h.entry(p.id, v)
		if err != nil {
			return err
		}
		if entry.TxnID != tx.id {
			continue
		}
		for _, n := range entry.Rowsets {
			if rs := tx.rowsets[n.RowsetID]; rs != nil && rs.TabletID == n.TabletID {
				rs.waits = v
			}
		}
		return nil
	}
	return nil
}

// Abort removes what this BE holds of a transaction that is definitely aborted.
// The removal need not be durable on return: what a crash brings back is
// in PendingTxns again. A transaction of which nothing is held is not an error.
func (e *Engine) Abort(_ context.Context, txnID int64) error {
	tx := e.lockTxn(txnID)
	defer tx.unlock()
	return tx.remove(slices.Collect(maps.Values(tx.rowsets)), true)
}

// remove removes rowsets of a transaction by a definite decision, with
// its owner records if all is set; tx.mu is held.
func (tx *txn) remove(gone []*pendingRowset, all bool) error {
	for _, r := range tx.e.roots {
		here := slices.DeleteFunc(slices.Clone(gone), func(rs *pendingRowset) bool { return rs.tablet.Root != r })
		_, fenced := tx.fenced[r]
		if len(here) == 0 && !(fenced && all) {
			continue
		}
		err := r.Write(func(b *record.Batch) {
			for _, rs := range here {
				rs.remove(b)
			}
			if fenced && all {
				b.Remove(record.Key(record.KeyOwner, tx.id))
			}
		})
		if err != nil {
			return err
		}
		for _, rs := range here {
			rs.tablet.Store.RemoveOnceDurable(&rs.Record)
			delete(tx.rowsets, rs.ID)
		}
		if all {
			delete(tx.fenced, r)
		}
	}
	return nil
}
