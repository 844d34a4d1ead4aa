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
	reader := &meta.BeginTxn{Uses: []txn.Use{{TableID: t.TableID, Read: true}}, Barrier: t.ID}
	if t.IsLease() {
		reader.Barrier = t.Barrier // later groups wait for the lease
	}
	if err := m.awaitAcknowledged(ctx, m.termEnd(), reader, timeout); err != nil {
		return nil, err
	}
	versions := map[int64]int64{}
	m.cfg.Node.View(func(s *meta.State) {
		if table := s.Table(t.TableID); table != nil { // else the commit is refused
			for _, p := range table.AllPartitions() {
				v, _ := s.PartitionVersion(p.ID)
				versions[p.ID] = v.Committed
			}
		}
	})
	return versions, nil
}
