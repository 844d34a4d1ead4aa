package be

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	berpc "dorisgo/be/rpc"
	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/storage"
	"dorisgo/storage/rowset"
)

// doubts are the transactions of identity.OldTxns that are not settled. The zero value is ready, and safe for concurrent use.
type doubts struct {
	mu    sync.Mutex
	byTxn map[int64]doubt
}

// doubt names a table if saving its rows has failed.
type doubt struct {
	unsaved bool
	tableID int64
}

func (d *doubts) set(txnID int64, state doubt) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byTxn == nil {
		d.byTxn = map[int64]doubt{}
	}
	d.byTxn[txnID] = state
}

func (d *doubts) remove(txnID int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.byTxn, txnID)
}

func (d *doubts) all() map[int64]doubt {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.byTxn)
}

// inDoubt reports whether a tablet or partition has rowsets that must stay. Dropping the partition gives up those that cannot be saved.
func (n *Node) inDoubt(id int64) bool {
	for txnID, d := range n.doubts.all() {
		if slices.ContainsFunc(n.Engine.Pending(txnID), func(rs rowset.Meta) bool { return rs.TabletID == id || rs.PartitionID == id && !d.unsaved }) {
			return true
		}
	}
	return false
}

// settleDoubts returns the task that removes rowsets in doubt, once their outcome is known or their rows are quarantined
// (docs/internals/protocol/cluster.md#commits-in-doubt).
func (n *Node) settleDoubts() func(context.Context) error {
	waitsSince := map[int64]time.Time{}
	return func(ctx context.Context) error {
		r := &fepb.OutcomesRequest{BeforeRecovery: true, ExistedFsm: map[int64]int64{}}
		for id := range n.doubts.all() {
			r.TxnIds = append(r.TxnIds, id)
			if txn.IsDraftID(id) {
				r.ExistedFsm[id] = -1 // before any time of the recovered clock
			}
		}
		if len(r.TxnIds) == 0 {
			return nil
		}
		asking, cancel := context.WithTimeout(ctx, resolveEvery)
		defer cancel()
		reply, err := peer.Ask(asking, n.cfg.Leader, fepb.FrontendClient.Outcomes, r)
		for _, o := range reply.GetOutcomes() {
			if state := txn.State(o.State); state != txn.Visible && state != txn.Aborted && (state != 0 || !o.Gone) {
				continue
			}
			if waitsSince[o.TxnId].IsZero() {
				waitsSince[o.TxnId] = time.Now()
				n.Groups.Retry() // replays have backed off while partitions were not reconciled
			}
			// Any transaction but a draft may be a group, whose WAL is about to be replayed.
			if rowsets := n.unexplained(o); len(rowsets) == 0 || txn.IsDraftID(o.TxnId) || time.Since(waitsSince[o.TxnId]) >= replayGrace {
				err = errors.Join(err, n.settle(ctx, o, rowsets))
			}
		}
		return err
	}
}

// unexplained are the pending rowsets that neither a final outcome nor the replay of a WAL accounts for.
func (n *Node) unexplained(o *fepb.Outcome) []rowset.Meta {
	rowsets := slices.DeleteFunc(n.Engine.Pending(o.TxnId), func(rs rowset.Meta) bool {
		return o.State != 0 || slices.ContainsFunc(o.Partitions, func(p *fepb.PartitionWrite) bool { return p.PartitionId == rs.PartitionID })
	})
	if len(rowsets) > 0 {
		_, published, _ := n.Engine.PublishedTxns(rowsets[0].PartitionID, 0) // without the entries, the rows stay in doubt
		if slices.ContainsFunc(published, func(t storage.PublishedTxn) bool { return t.ID != o.TxnId && t.Group == rowsets[0].ID.Group() }) {
			return nil
		}
	}
	return rowsets
}

// settle quarantines rowsets, and then acts on the outcome. The same rows get the same label on all replicas,
// and in all attempts to write their transaction.
func (n *Node) settle(ctx context.Context, o *fepb.Outcome, rowsets []rowset.Meta) error {
	tables, repeats := n.orphans.tableIDs(), map[string]int{}
	for i, rs := range rowsets {
		inAttempt := fmt.Sprintf("%x %d", rs.ID[:12], rs.Checksum)
		repeats[inAttempt]++
		label := fmt.Sprintf("txn_%019d_%d_%08x_%d", rs.TxnID, rs.TabletID, rs.Checksum, repeats[inAttempt])
		h := &wal.Header{TableID: tables[rs.PartitionID], Columns: rs.Columns, Label: label}
		encoded, err := n.Engine.ReadPending(ctx, rs)
		switch {
		case rs.Bytes*int64(len(rowsets)-i) > n.WALs.Space()[0].Available: // a huge load must not fill the disk
			err = wal.ErrNoSpace
		case doriserr.Is(err, doriserr.Corrupt):
			h.Label += "_damaged"
			err = n.WALs.SaveDoubtful(h, 0, nil)
		case err == nil:
			err = n.WALs.SaveDoubtful(h, int(rs.Rows), encoded)
		}
		if err != nil {
			n.doubts.set(o.TxnId, doubt{unsaved: true, tableID: h.TableID})
			return err
		}
	}
	n.doubts.remove(o.TxnId)
	// Without the sync, rowsets that a crash brought back would be quarantined again, perhaps after an operator has loaded their rows.
	return errors.Join(berpc.Resolve(ctx, n.Engine, o), n.Engine.SyncPublished(ctx))
}
