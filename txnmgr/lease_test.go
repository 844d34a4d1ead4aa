package txnmgr

import (
	"context"
	"errors"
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

// leaseLine is a leader that hands over leases, and the clients that ask it for them.
type leaseLine struct {
	*cluster
	m *Manager
	// begun gets each lease when its client does.
	begun chan *txn.Txn
	// handedTo has the labels of the begins that came with a commit.
	handedTo string
}

func newLeaseLine(t *testing.T) *leaseLine {
	l := &leaseLine{cluster: newCluster(t, 1), begun: make(chan *txn.Txn, 4)}
	l.m = l.manager()
	l.m.cfg.ProposeAndBegin = func(ctx context.Context, commit meta.Command, next *meta.BeginTxn) (meta.Result, error) {
		l.handedTo += next.Label
		defer func() { _, _ = l.apply(next) }() // only the state shows the outcome
		return l.Propose(ctx, commit)
	}
	t.Cleanup(lead(l.m, 1))
	return l
}

const testLeaseTime = 5 * time.Second

// ask returns once a new client has its lease, or waits in line.
func (l *leaseLine) ask(label string, uses ...txn.Use) {
	begin := &meta.BeginTxn{
		RequestID: [16]byte{label[0]}, DBID: l.table("t1").DBID, TableID: uses[0].TableID, Label: label, TimeoutMs: testLeaseTime.Milliseconds(), Uses: uses,
	}
	go func() {
		if res, err := l.m.BeginLease(l.t.Context(), begin, time.Minute); err == nil {
			l.begun <- res.Txn
		} else if l.t.Context().Err() == nil {
			l.t.Errorf("the begin of %s gives %v", label, err)
		}
	}()
	synctest.Wait()
}

func (l *leaseLine) writes(table string) txn.Use {
	return txn.Use{TableID: l.table(table).ID, SchemaVersion: 1}
}

func (l *leaseLine) reads(table string) txn.Use {
	return txn.Use{TableID: l.table(table).ID, SchemaVersion: 1, Read: true}
}

// commit ends a lease without rows.
func (l *leaseLine) commit(held *txn.Txn) {
	l.t.Helper()
	if _, err := l.m.Commit(l.t.Context(), &meta.CommitTxn{TxnID: held.ID}, time.Minute); err != nil {
		l.t.Errorf("the commit of %s gives %v", held.Label, err)
	}
}

// The first waiter's lease begins with the commit before it, and counts from about then.
func TestACommitHandsOverItsLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeaseLine(t)
		for _, label := range []string{"a", "b", "c"} {
			l.ask(label, l.reads("t1"))
		}
		l.setRefuse(func(command meta.Command) error {
			if begin, ok := command.(*meta.BeginTxn); ok {
				t.Errorf("the lease %s takes an entry of its own", begin.Label)
			}
			return nil
		})
		for range 3 {
			held := <-l.begun
			time.Sleep(3500 * time.Millisecond)
			_, err := l.m.Commit(t.Context(), &meta.CommitTxn{TxnID: held.ID, Bases: []txn.Base{{Version: 9}}}, time.Minute)
			synctest.Wait()
			if !doriserr.Is(err, doriserr.Conflict) || len(l.begun) > 0 {
				t.Errorf("a wrong commit of %s gives %v, and begins %d leases", held.Label, err, len(l.begun))
			}
			l.commit(held)
		}
		if l.handedTo != "bbcc" {
			t.Errorf("the commits came with the begins %q", l.handedTo)
		}
	})
}

// The log holds up a tick for most of a lease's time. The ticks that catch up must not count against the next lease.
func TestALateTickShortensNoLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const nearlyAll = testLeaseTime - 1500*time.Millisecond
		l := newLeaseLine(t)
		l.ask("a", l.reads("t1"))
		l.ask("b", l.reads("t1"))
		resumed := make(chan struct{})
		l.setRefuse(func(command meta.Command) error {
			if _, ok := command.(*meta.Tick); ok {
				<-resumed
			}
			return nil
		})
		time.Sleep(nearlyAll)
		l.commit(<-l.begun)
		close(resumed)
		next := <-l.begun
		time.Sleep(nearlyAll)
		l.commit(next)
	})
}

// Of the waiters, only d wants a's table. But c has asked before d for another of d's tables, which b keeps from c alone.
func TestAHandoverPassesNoEarlierWaiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeaseLine(t)
		l.ask("a", l.reads("t1"))
		l.ask("b", l.writes("t2"))
		l.ask("c", l.reads("t2"))
		l.ask("d", l.reads("t1"), l.writes("t2"))
		for _, want := range []string{"a", "b", "c", "d"} {
			held := <-l.begun
			if held.Label != want {
				t.Fatalf("%s gets its lease before %s", held.Label, want)
			}
			l.commit(held)
			synctest.Wait()
		}
	})
}

// The tables are locked from the handover on, so the next client must wait neither for a tick nor for a publish.
func TestTheNextLeaseIsAnsweredAtOnce(t *testing.T) {
	for _, tc := range []struct {
		name string
		rows bool
		// unknown has the commit's caller give up just before the log decides.
		unknown bool
	}{
		{name: "no rows"},
		{name: "rows that are not published", rows: true},
		{name: "an unknown outcome", unknown: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := newLeaseLine(t)
			l.setAnswer(func(ctx context.Context, _ *meta.Backend, _ *bepb.PublishRequest) error {
				<-ctx.Done()
				return ctx.Err()
			})
			commit := &meta.CommitTxn{}
			if tc.rows {
				commit = l.begin("t1")
			}
			if tc.unknown {
				l.m.cfg.ProposeAndBegin = func(_ context.Context, commit meta.Command, next *meta.BeginTxn) (meta.Result, error) {
					time.AfterFunc(time.Millisecond, func() {
						l.do(commit)
						l.do(next)
					})
					return meta.Result{}, doriserr.New(doriserr.Unknown, "no answer")
				}
			}
			l.ask("a", l.reads("t1"))
			l.ask("b", l.reads("t1"))
			commit.TxnID = (<-l.begun).ID
			if _, err := l.m.Commit(t.Context(), commit, 0); (err != nil) != tc.unknown {
				t.Errorf("%s: the commit gives %v", tc.name, err)
			}
			time.Sleep(l.m.cfg.Tick / 10)
			if len(l.begun) == 0 {
				t.Errorf("%s: the next client still waits", tc.name)
			}
		})
	}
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
