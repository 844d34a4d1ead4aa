package txnmgr

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// newRoundCluster has one BE, small commits, and the tables t1 to t<tables>.
func newRoundCluster(t *testing.T, tables int) *cluster {
	c := newCluster(t, 1)
	c.do(&meta.RegisterBackend{
		UUID: "0", Host: "be0", HeartbeatPort: 9050, WALsReported: true, LastBootEpoch: 1, FeatureLevel: meta.FeatureLevel,
		Dirs: []meta.BackendDir{{UUID: "root0", Path: "/r"}},
	})
	c.do(&meta.RaiseFeatureLevel{Level: meta.FeatureLevel})
	for i := 3; i <= tables; i++ {
		def := *c.table("t1")
		def.Name = fmt.Sprint("t", i)
		c.do(&meta.CreateTable{DB: "d", Table: &def})
	}
	return c
}

func (c *cluster) beginSmall(table int) *meta.CommitTxn {
	commit := c.begin(fmt.Sprint("t", table))
	commit.Small = true
	return commit
}

// commitTime is how long a commit takes to be answered as VISIBLE.
func (c *cluster) commitTime(m *Manager, commit *meta.CommitTxn) time.Duration {
	start := time.Now()
	if out, err := m.Commit(c.t.Context(), commit, time.Hour); err != nil || out.State != txn.Visible {
		c.t.Errorf("transaction %d is %s: %v", commit.TxnID, out.State, err)
	}
	return time.Since(start)
}

// TestTroubleInARound: whatever is wrong with one partition of a round, the others wait for at most
// one round's patience, and later commits into them do not wait at all.
func TestTroubleInARound(t *testing.T) {
	for name, x := range map[string]struct {
		answer      func(ctx context.Context) error
		stuck, hole bool
		delay       time.Duration
	}{
		"fails":            {stuck: true},
		"has a hole":       {hole: true},
		"fails as a whole": {answer: func(context.Context) error { return errors.New("no") }, delay: firstPublishPause},
		"slow":             {answer: func(ctx context.Context) error { retry.Sleep(ctx, time.Second); return ctx.Err() }, delay: minPatience},
		"outlasts orders":  {answer: func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }, delay: minPatience},
		"ignores its end":  {answer: func(context.Context) error { time.Sleep(40 * time.Second); return nil }, delay: minPatience},
	} {
		for _, others := range []int{0, 5} {
			t.Run(fmt.Sprintf("%s beside %d", name, others), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					c := newRoundCluster(t, 6)
					be, bad := onlyID(c), c.table("t1").Partitions[0]
					c.bes[be].stuck[fmt.Sprintf("%d:2", bad.ID)] = x.stuck
					if x.hole {
						c.bes[be].holes[bad.Tablets[0].ID] = 2
					}
					c.refuse = func(cmd meta.Command) error {
						if _, hole := cmd.(*meta.ReportReplica); hole {
							time.Sleep(time.Second)
						}
						return nil
					}
					var shared atomic.Int64
					c.setAnswer(func(ctx context.Context, _ *meta.Backend, r *bepb.PublishRequest) error {
						if !names(r, bad.ID) {
							return nil
						}
						if slices.ContainsFunc(r.Versions, func(v *bepb.PublishVersion) bool { return v.PartitionId != bad.ID }) {
							shared.Add(1)
						}
						if x.answer == nil {
							return nil
						}
						return x.answer(ctx)
					})
					// All are in the log before the term begins, and so in its first round.
					commits := []*meta.CommitTxn{c.beginSmall(1)}
					for i := range others {
						commits = append(commits, c.beginSmall(i+2))
					}
					for _, commit := range commits {
						c.do(commit)
					}
					m := c.manager()
					defer lead(m, 1)()
					var clients sync.WaitGroup
					for _, commit := range commits[1:] {
						clients.Go(func() {
							if took := c.commitTime(m, commit); took > x.delay {
								t.Errorf("a commit in the same round took %s", took)
							}
						})
					}
					clients.Wait()
					for range 20 {
						time.Sleep(3 * time.Second)
						if took := c.commitTime(m, c.beginSmall(2)); took > 0 {
							t.Fatalf("a later commit took %s", took)
						}
					}
					if n := shared.Load(); n != int64(min(others, 1)) {
						t.Errorf("the partition shared %d orders", n)
					}
					c.setAnswer(nil)
					c.mu.Lock()
					clear(c.bes[be].stuck)
					c.mu.Unlock()
					time.Sleep(time.Minute)
					var missing int64
					c.View(func(s *meta.State) { missing = s.FirstMissing(bad.ID, bad.Tablets[0].ID, be) })
					if got := c.be(be).published[bad.ID]; got != 2 || x.hole != (missing == 2) {
						t.Errorf("in the end version %d is published, and version %d is missing", got, missing)
					}
				})
			})
		}
	}
}

// TestAHangingDisk: its partitions take all orders that a BE may have, and rounds go on beside them.
// Once the disk works again, its partitions return to the rounds.
func TestAHangingDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tables = maxOrders + 20
		c := newRoundCluster(t, tables)
		be, healthy, works := onlyID(c), c.table("t1").Partitions[0].ID, make(chan struct{})
		c.setAnswer(func(_ context.Context, _ *meta.Backend, r *bepb.PublishRequest) error {
			if slices.ContainsFunc(r.Versions, func(v *bepb.PublishVersion) bool { return v.PartitionId != healthy }) {
				<-works
			}
			time.Sleep(replyTime)
			return nil
		})
		for i := 2; i <= tables; i++ {
			c.do(c.beginSmall(i))
		}
		m := c.manager()
		defer lead(m, 1)()
		time.Sleep(time.Second)
		if took := c.commitTime(m, c.beginSmall(1)); took != replyTime {
			t.Errorf("a commit on another disk took %s", took)
		}
		close(works)
		var orders int
		for range 2 { // the first time they prove quick
			time.Sleep(time.Second)
			before := len(c.be(be).orders)
			var clients sync.WaitGroup
			for i := range tables {
				commit := c.beginSmall(i + 1)
				clients.Go(func() { c.commitTime(m, commit) })
			}
			clients.Wait()
			orders = len(c.be(be).orders) - before
		}
		if orders > 2 {
			t.Errorf("%d commits took %d orders", tables, orders)
		}
	})
}

func TestAnUnansweredRoundEndsInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newRoundCluster(t, 1)
		var first sync.Once
		lasted := make(chan time.Duration, 1)
		c.setAnswer(func(ctx context.Context, _ *meta.Backend, _ *bepb.PublishRequest) error {
			first.Do(func() {
				start := time.Now()
				<-ctx.Done()
				lasted <- time.Since(start)
			})
			time.Sleep(replyTime)
			return ctx.Err()
		})
		c.do(c.beginSmall(1))
		m := c.manager()
		defer lead(m, 1)()
		if took := <-lasted; took != orderTime {
			t.Errorf("the round was given up after %s, want %s", took, orderTime)
		}
		time.Sleep(time.Second)
		if took := c.commitTime(m, c.beginSmall(1)); took != replyTime {
			t.Errorf("the next commit took %s, want %s", took, replyTime)
		}
	})
}

// TestWhatARoundCarries: a large version travels by itself, and a backlog in rounds of a bounded size.
func TestWhatARoundCarries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newRoundCluster(t, 4)
		for range maxPublish / 2 {
			for table := range 3 {
				c.do(c.beginSmall(table + 1))
			}
		}
		c.do(c.begin("t4"))
		defer lead(c.manager(), 1)()
		synctest.Wait()
		var sizes []int
		for _, o := range c.be(onlyID(c)).orders {
			sizes = append(sizes, len(o))
		}
		slices.Sort(sizes)
		if !slices.Equal(sizes, []int{1, maxPublish / 2, maxPublish}) {
			t.Errorf("orders of %v versions", sizes)
		}
	})
}

// TestRoundsOnASlowNetwork: rounds that are all slow are soon not late any more.
func TestRoundsOnASlowNetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tables, trip = 20, 3 * minPatience
		c := newRoundCluster(t, tables)
		c.setAnswer(func(ctx context.Context, _ *meta.Backend, _ *bepb.PublishRequest) error {
			retry.Sleep(ctx, trip)
			return ctx.Err()
		})
		m := c.manager()
		defer lead(m, 1)()
		for range 3 {
			if took := c.commitTime(m, c.beginSmall(1)); took != trip {
				t.Errorf("a lone client's commit took %s", took)
			}
		}
		before := len(c.be(onlyID(c)).orders)
		var clients sync.WaitGroup
		for i := range tables {
			commit := c.beginSmall(i + 1)
			clients.Go(func() { c.commitTime(m, commit) })
		}
		clients.Wait()
		if orders := len(c.be(onlyID(c)).orders) - before; orders > 2 {
			t.Errorf("%d commits took %d orders", tables, orders)
		}
	})
}

// TestOrdersFollowRounds counts the orders of 100 busy tables. Without rounds a commit takes 3 and 19.
func TestOrdersFollowRounds(t *testing.T) {
	for backends, most := range map[int]float64{3: 0.25, 30: 2.5} {
		synctest.Test(t, func(t *testing.T) {
			const commits = 600
			c := newScaled(t, backends, 100, 10, 0)
			c.load(commits)
			if got := float64(c.orders.Load()) / commits; got > most {
				t.Errorf("%d backends: %.2f orders for a commit, want at most %.2f", backends, got, most)
			}
		})
	}
}

// TestALoneCommitWaitsForNothing: it takes one entry and one order. By its answer every backend of the
// partition has published it, with or without rows, so a query finds the version. No other backend gets an order.
func TestALoneCommitWaitsForNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newScaled(t, 30, 1, 4, 0)
		table, rng := c.tables[0], rand.New(rand.NewPCG(1, 1))
		var holders []int64
		c.View(func(s *meta.State) { holders = s.PartitionBackends(table.Partitions[0].ID) })
		synctest.Wait()
		for n := int64(1); n <= 5; n++ {
			start := time.Now()
			c.commit(table, n, rng)
			synctest.Wait()
			if took := time.Since(start); took != entryTime+replyTime || c.orders.Load() != n*int64(len(holders)) {
				t.Fatalf("commit %d took %s, after %d orders to %d backends", n, took, c.orders.Load(), len(holders))
			}
			for _, id := range holders {
				if got := c.backends[id].published[table.Partitions[0].ID]; got != txn.FirstVersion+n {
					t.Fatalf("after commit %d, backend %d has version %d", n, id, got)
				}
			}
		}
	})
}
