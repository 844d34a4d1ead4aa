package txnmgr

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// TestACommitWaitsForEarlierGroups: the group before it is sealed, or passed after its lifetime if
// its backend is silent. Publish orders carry the outcome.
func TestACommitWaitsForEarlierGroups(t *testing.T) {
	const incarnation = 5 * time.Second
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
				Group: &txn.GroupRecord{Async: true, LifeMs: incarnation.Milliseconds()},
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
			if _, err := m.Commit(t.Context(), load, time.Minute); err != nil || time.Since(start) >= incarnation != silent {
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

// The first waiter's lease begins with the commit before it, and counts from about then.
func TestACommitHandsOverItsLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1)
		table, m := c.table("t1"), c.manager()
		var handedTo []string
		m.cfg.ProposeAndBegin = func(ctx context.Context, commit meta.Command, next *meta.BeginTxn) (meta.Result, error) {
			handedTo = append(handedTo, next.Label)
			defer func() { _, _ = c.apply(next) }() // only the state shows the outcome
			return c.Propose(ctx, commit)
		}
		defer lead(m, 1)()
		leases := make(chan *txn.Txn, 3)
		for _, label := range []string{"a", "b", "c"} {
			go func() {
				res, err := m.BeginLease(t.Context(), &meta.BeginTxn{
					RequestID: [16]byte{label[0]}, DBID: table.DBID, TableID: table.ID, Label: label, TimeoutMs: 5000,
					Uses: []txn.Use{{TableID: table.ID, SchemaVersion: 1, Read: true}},
				}, time.Minute)
				if err != nil {
					t.Error(err)
				}
				leases <- res.Txn
			}()
			synctest.Wait()
		}
		c.mu.Lock()
		c.refuse = func(command meta.Command) error {
			if begin, ok := command.(*meta.BeginTxn); ok {
				t.Errorf("the lease %s takes an entry of its own", begin.Label)
			}
			return nil
		}
		c.mu.Unlock()
		for range 3 {
			held := <-leases
			time.Sleep(3500 * time.Millisecond)
			_, err := m.Commit(t.Context(), &meta.CommitTxn{TxnID: held.ID, Bases: []txn.Base{{Version: 9}}}, time.Minute)
			synctest.Wait()
			if !doriserr.Is(err, doriserr.Conflict) || len(leases) > 0 {
				t.Errorf("a wrong commit of %s gives %v, and begins %d leases", held.Label, err, len(leases))
			}
			if _, err := m.Commit(t.Context(), &meta.CommitTxn{TxnID: held.ID}, time.Minute); err != nil {
				t.Errorf("the commit of %s gives %v", held.Label, err)
			}
		}
		if got := strings.Join(handedTo, ""); got != "bbcc" {
			t.Errorf("the commits came with the begins %q", got)
		}
	})
}

// TestTablesBecomeVisibleTogether: an order has one table of a transaction. The other one
// follows, or is truncated.
func TestTablesBecomeVisibleTogether(t *testing.T) {
	for _, truncated := range []bool{false, true} {
		c := newCluster(t, 1)
		a, b := c.table("t1"), c.table("t2")
		parts := append(c.begin("t1").Partitions, c.begin("t2").Partitions...)
		id := c.do(&meta.BeginTxn{DBID: a.DBID, TableID: a.ID, Label: "both", Uses: []txn.Use{{TableID: a.ID, SchemaVersion: 1}, {TableID: b.ID, SchemaVersion: 1}}}).ID
		c.do(&meta.CommitTxn{TxnID: id, Partitions: parts})
		m := c.manager()
		p := newPublisher(t.Context(), m, parts[0].Tablets[0].Backends[0], 1, newReports(m), nil)
		p.all = false
		for i, want := range []txn.State{txn.Committed, txn.Visible} {
			if p.dirty(parts[i : i+1]); i == 1 && truncated {
				c.do(&meta.TruncateTable{TableID: b.ID})
				p.rescan()
			}
			_, orders := p.next()
			for _, o := range orders {
				p.execute(o)
			}
			if c.state(id) != want {
				t.Fatalf("truncated %t: %s after order %d, want %s", truncated, c.state(id), i, want)
			}
		}
	}
}
