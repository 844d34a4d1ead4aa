package storage

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/record"
)

// Abort removes what this BE holds of a transaction that is definitely aborted.
// The removal need not be durable on return: what a crash brings back is
// in PendingTxns again. A transaction of which nothing is held is not an error.
func (e *Engine) Abort(_ context.Context, txnID int64) error {
	tx := e.lockTxn(txnID)
	defer e.unlockTxn(tx)
	return e.removePending(tx, slices.Collect(maps.Values(tx.rowsets)), true)
}

// removePending removes rowsets of a transaction by a definite decision, with
// its owner records if all is set; tx.mu is held.
func (e *Engine) removePending(tx *txn, gone []*pendingRowset, all bool) error {
	for _, r := range e.roots {
		here := slices.DeleteFunc(slices.Clone(gone), func(rs *pendingRowset) bool { return rs.tablet.root != r })
		_, fenced := tx.fenced[r]
		if len(here) == 0 && !(fenced && all) {
			continue
		}
		err := r.Write(func(b *pebble.Batch) (err error) {
			for _, rs := range here {
				err = errors.Join(err, deletePending(b, rs))
			}
			if fenced && all {
				err = errors.Join(err, b.Delete(record.Key(record.KeyOwner, tx.id), nil))
			}
			return err
		})
		if err != nil {
			return err
		}
		for _, rs := range here {
			rs.tablet.store.RemoveOnceDurable(&rs.Record)
			delete(tx.rowsets, rs.ID)
		}
		if all {
			delete(tx.fenced, r)
		}
	}
	return nil
}
