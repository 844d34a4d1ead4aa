package txnmgr

import (
	"slices"
	"sync"

	"dorisgo/rpc/bepb"
)

// watchers are the callers that wait for a transaction to become visible. The zero value is ready for use.
type watchers struct {
	mu    sync.Mutex
	byTxn map[int64][]chan struct{}
}

// watch returns a channel that receives when a transaction may have become visible, until stop is called.
// txnID is the id in publish orders: txn.Txn.WrittenAs.
func (w *watchers) watch(txnID int64) (woken <-chan struct{}, stop func()) {
	c := make(chan struct{}, 1)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byTxn == nil {
		w.byTxn = map[int64][]chan struct{}{}
	}
	w.byTxn[txnID] = append(w.byTxn[txnID], c)
	return c, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.byTxn[txnID] = slices.DeleteFunc(w.byTxn[txnID], func(other chan struct{}) bool { return other == c })
		if len(w.byTxn[txnID]) == 0 {
			delete(w.byTxn, txnID)
		}
	}
}

// wake wakes the watchers of versions that a BE has confirmed. A BE without rows counts for no majority.
func (w *watchers) wake(versions []*bepb.PublishVersion) {
	for _, v := range versions {
		if len(v.Tablets) > 0 {
			w.mu.Lock()
			signal(w.byTxn[v.TxnId]...)
			w.mu.Unlock()
		}
	}
}

func (w *watchers) wakeAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, list := range w.byTxn {
		signal(list...)
	}
}

// signal sends to each channel that has room.
func signal(channels ...chan struct{}) {
	for _, c := range channels {
		select {
		case c <- struct{}{}:
		default:
		}
	}
}
