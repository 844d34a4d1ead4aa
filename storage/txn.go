package storage

import (
	"context"
	"maps"
	"slices"
	"sync"

	"dorisgo/block"
	"dorisgo/storage/disk"
	"dorisgo/storage/record"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// txn is what this BE holds of an undecided transaction.
type txn struct {
	e  *Engine
	id int64
	mu sync.Mutex // guards what follows
	// epoch is the highest owner epoch that was seen.
	epoch   uint64
	rowsets map[rowset.ID]*pendingRowset
	// fenced are the roots that have an owner record.
	fenced map[*disk.Root]struct{}
	// gone says that the map of transactions does not have it any more.
	gone bool
}

type pendingRowset struct {
	rowset.Record
	tablet *replica.Replica
	// damaged says that its file was missing at the start.
	damaged bool
	// waits is the version of the publish that named the rowset while its tablet
	// had a hole, 0 if none did since the start. It waits for the hole.
	waits int64
}

// remove adds to a batch that the rowset and its data go.
func (rs *pendingRowset) remove(b *record.Batch) {
	b.RemovePending(&rs.Record)
	b.RemoveData(&rs.Record)
}

// lockTxn finds or makes a transaction and locks it.
func (e *Engine) lockTxn(id int64) *txn {
	for {
		e.mu.Lock()
		tx := e.txns[id]
		if tx == nil {
			tx = &txn{e: e, id: id, rowsets: map[rowset.ID]*pendingRowset{}, fenced: map[*disk.Root]struct{}{}}
			e.txns[id] = tx
		}
		e.mu.Unlock()
		tx.mu.Lock()
		if !tx.gone {
			return tx
		}
		tx.mu.Unlock()
	}
}

// unlock unlocks a transaction and forgets it if nothing of it is left.
func (tx *txn) unlock() {
	if len(tx.rowsets) == 0 && len(tx.fenced) == 0 {
		tx.gone = true
		tx.e.mu.Lock()
		delete(tx.e.txns, tx.id)
		tx.e.mu.Unlock()
	}
	tx.mu.Unlock()
}

// named finds the rowsets of a tablet that a list names; false if one is not
// here or lost its file. tx.mu is held.
func (tx *txn) named(t *replica.Replica, list []PublishTablet) (rowsets []*pendingRowset, ok bool) {
	for _, n := range list {
		if n.TabletID != t.TabletID {
			continue
		}
		rs := tx.rowsets[n.RowsetID]
		if rs == nil || rs.tablet != t || rs.damaged {
			return nil, false
		}
		rowsets = append(rowsets, rs)
	}
	return rowsets, true
}

// PendingTxns are the undecided transactions of which this BE holds something,
// in order. A starting BE asks for the outcome of each and then publishes or
// aborts it; nothing else ever removes them.
func (e *Engine) PendingTxns() []int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Sorted(maps.Keys(e.txns))
}

// Pending describes the pending rowsets of a transaction, in no order.
func (e *Engine) Pending(txnID int64) (list []rowset.Meta) {
	tx := e.lockTxn(txnID)
	defer tx.unlock()
	for _, rs := range tx.rowsets {
		list = append(list, rs.Meta)
	}
	return list
}

// ReadPending returns the rows of a pending rowset in the block codec.
func (e *Engine) ReadPending(ctx context.Context, m rowset.Meta) ([]byte, error) {
	tx := e.lockTxn(m.TxnID)
	defer tx.unlock()
	rs := tx.rowsets[m.ID]
	if rs == nil || rs.damaged {
		return nil, corrupt("pending rowset %s of transaction %d is missing", m.ID, m.TxnID)
	}
	rows, err := rs.tablet.Reader().ReadAll(ctx, &tablet.Rowset{Record: rs.Record})
	if err != nil {
		return nil, err
	}
	return block.AppendEncoded(nil, rows), nil
}
