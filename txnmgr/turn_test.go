package txnmgr

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// TestACommitWaitsItsTurn: the group before it is sealed, or passed after its life if
// its backend is silent. Publish orders carry the outcome.
func TestACommitWaitsItsTurn(t *testing.T) {
	const life = 5 * time.Second
	for _, silent := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 1)
			def := *c.table("t1")
			def.Name, def.Keys = "u", meta.UniqueKeys
			c.do(&meta.CreateTable{DB: "d", Table: &def})
			u, load := c.table("u"), c.begin("u")
			owner := txn.Owner{BackendID: u.Partitions[0].Tablets[0].Replicas[0].BackendID, BootEpoch: 1, OwnerEpoch: 1}
			group := &meta.CommitTxn{Owner: owner, Partitions: load.Partitions, TxnID: c.do(&meta.BeginTxn{
				DBID: u.DBID, TableID: u.ID, TableEpoch: u.Epoch, SchemaVersion: u.SchemaVersion, Label: "group_commit_1", Owner: owner,
				Group: &txn.GroupRecord{Async: true, LifeMs: life.Milliseconds()},
			}).ID}
			m := c.manager()
			m.cfg.Seal = func(_ context.Context, _ *meta.Backend, r *bepb.SealRequest) error {
				if silent || r.TableId != u.ID || r.Through != group.TxnID {
					return errors.New("no answer")
				}
				c.do(group)
				return nil
			}
			defer lead(m, 1)()
			start := time.Now()
			if _, err := m.Commit(t.Context(), load, time.Minute); err != nil || time.Since(start) >= life != silent {
				t.Fatalf("silent %t: %v after %v", silent, err, time.Since(start))
			}
			c.do(group)
			want := [3]int64{load.TxnID, 0, 2}
			if silent {
				want = [3]int64{group.TxnID, 1, 1}
			}
			c.View(func(s *meta.State) {
				o := NewOrder(s, owner.BackendID, 1)
				o.Collect(s, u.Partitions[0].ID, nil)
				if v := o.Request.Versions[1]; [3]int64{v.TxnId, v.CountsAs, v.Forget} != want {
					t.Errorf("silent %t: ordered %v, want %v", silent, v, want)
				}
			})
		})
	}
}
