package groupcommit

import (
	"context"
	"time"
)

// flushWait bounds the wait of Flush. A commit may wait for a table lease or a replay, or be the witness's.
const flushWait = 100 * time.Millisecond

// Flush is Want for a reader that does not know which groups have acknowledged rows. It returns the labels
// of the async groups that have taken no load, and leaves them open for the next writer.
//
// The reader must see all other groups decided in the log. So a group that this process does not know, or
// not yet, needs no rule here: one in a WAL of an earlier incarnation is simply not named.
//
// Flush waits briefly for the commits, since a frontend that follows would otherwise hear of them late.
func (m *Manager) Flush(ctx context.Context, tableID, txnID int64) (empty []string) {
	var loaded []*group
	m.hurry(tableID, txnID, func(t *table) { empty, loaded = t.flush(txnID) })
	if len(loaded) == 0 {
		return empty
	}
	ctx, cancel := context.WithTimeout(ctx, flushWait)
	defer cancel()
	for _, g := range loaded {
		select {
		case <-g.done:
		case <-ctx.Done():
		}
	}
	return empty
}

// flush is the part of Flush for which t.mu is held.
func (t *table) flush(txnID int64) (empty []string, loaded []*group) {
	for k, o := range t.opening { // the log may have its begin already
		if k.async {
			empty = append(empty, o.label)
		}
	}
	for q := range t.queues() {
		switch {
		case !q.async:
		case q.loads == 0:
			empty = append(empty, q.label)
		case q.txn.ID <= txnID:
			q.want()
			loaded = append(loaded, q.group)
		}
	}
	return empty, loaded
}
