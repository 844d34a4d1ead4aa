package txnmgr

import (
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// AwaitEarlier waits for the async groups of a transaction's table that began before it, as
// a table lease does. It returns the committed version of each partition then.
func (m *Manager) AwaitEarlier(ctx context.Context, txnID int64, timeout time.Duration) (map[int64]int64, error) {
	var t *txn.Txn
	if m.cfg.Node.View(func(s *meta.State) { t = s.Txn(txnID) }); t == nil {
		return nil, doriserr.New(doriserr.TxnNotFound, "transaction [%d] not found", txnID)
	}
	if t.IsLease() {
		return m.awaitBelow(ctx, t.TableID, t.Barrier, timeout) // later groups wait for the lease
	}
	return m.awaitBelow(ctx, t.TableID, t.ID, timeout)
}

// AwaitBegun is AwaitEarlier for a draft, which has no transaction yet. It waits for the groups that have
// begun so far, so the state must show all that was acknowledged before the call. barrier is for the draft.
func (m *Manager) AwaitBegun(ctx context.Context, tableID int64, timeout time.Duration) (versions map[int64]int64, barrier int64, err error) {
	var level uint32
	m.cfg.Node.View(func(s *meta.State) { barrier, level = s.NextTxnID(), s.FeatureLevel() })
	versions, err = m.awaitBelow(ctx, tableID, barrier, timeout)
	if level < meta.BarrierLevel {
		barrier = 0
	}
	return versions, barrier, err
}

func (m *Manager) awaitBelow(ctx context.Context, tableID, barrier int64, timeout time.Duration) (map[int64]int64, error) {
	reader := &meta.BeginTxn{Uses: []txn.Use{{TableID: tableID, Read: true}}, Barrier: barrier}
	if err := m.awaitAcknowledged(ctx, m.termEnd(), reader, timeout); err != nil {
		return nil, err
	}
	versions := map[int64]int64{}
	m.cfg.Node.View(func(s *meta.State) {
		if table := s.Table(tableID); table != nil { // else the commit is refused
			for _, p := range table.AllPartitions() {
				v, _ := s.PartitionVersion(p.ID)
				versions[p.ID] = v.Committed
			}
		}
	})
	return versions, nil
}
