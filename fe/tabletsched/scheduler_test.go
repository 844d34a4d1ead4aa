package tabletsched

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// lead runs a term and returns how it ends.
func lead(s *Scheduler, term uint64) (end func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.Lead(ctx, term)
	}()
	return func() {
		cancel()
		<-done
	}
}

// TestRepair: a hole is repaired by an order that names the term and all
// replicas, after failures with growing pauses; then nothing more is ordered.
func TestRepair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		be := c.backends()
		id := c.table("t", be, be).ID
		c.commit(id)
		c.commit(id, be[2])
		fails := 3
		c.refuse = func(_ *meta.Backend, r *bepb.CloneTabletRequest) error {
			if r.Replica.TabletId == c.st.Table(id).Partitions[0].Tablets[0].ID && fails > 0 {
				fails--
				return errors.New("connection refused")
			}
			return nil
		}
		s := New(Config{Node: c, Cloned: c.cloned, Orders: c, Logger: slog.New(slog.DiscardHandler)})
		end := lead(s, 7)
		time.Sleep(3500 * time.Millisecond)
		if st := s.Stats(); st.Cloned != 1 || st.Failed != 2 || st.Unhealthy != 1 || st.Running != 0 {
			t.Errorf("after the first round: %+v", st)
		}
		time.Sleep(time.Minute)
		if st := s.Stats(); st != (Stats{Cloned: 2, Failed: 3, Bytes: 20}) {
			t.Errorf("at the end: %+v", st)
		}
		end()
		if st := s.Stats(); st.Unhealthy != -1 {
			t.Errorf("%d unhealthy tablets, by one that does not lead", st.Unhealthy)
		}
		c.wantHealthy(3)
		c.mu.Lock()
		defer c.mu.Unlock()
		if len(c.clones) != 5 {
			t.Errorf("%d orders", len(c.clones))
		}
		if r := c.clones[0]; r.Term != 7 || r.MetaEpoch != 1 || r.Index == 0 || len(r.Base.Replicas) != 2 || r.Base.Base != 1 {
			t.Errorf("the first order: %v", r)
		}
	})
}

// TestRepairDoesNotWait for what has nothing to do with a failure: each source is asked
// before a pause, and a backend that is back gets its clones whatever failed before.
func TestRepairDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		be := c.backends()
		id := c.table("t", be).ID
		c.commit(id)
		c.commit(id, be[2])
		gone := true // the target, and then a source
		c.refuse = func(_ *meta.Backend, r *bepb.CloneTabletRequest) error {
			if gone || r.SourceId == be[0] {
				return errors.New("connection refused")
			}
			return nil
		}
		s := New(Config{Node: c, Cloned: c.cloned, Orders: c, Logger: slog.New(slog.DiscardHandler)})
		defer lead(s, 1)()
		time.Sleep(10 * time.Minute)
		c.mu.Lock()
		gone = false
		c.mu.Unlock()
		c.do(&meta.RegisterBackend{FeatureLevel: meta.FeatureLevel, UUID: "3", Host: "h3", HeartbeatPort: 3})
		time.Sleep(1100 * time.Millisecond) // a look
		if st := s.Stats(); st.Cloned != 1 || st.Failed > 40 {
			t.Errorf("%+v", st)
		}
	})
}

// TestTerm: with the term the clones under way end, and the next one starts over.
func TestTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		be := c.backends()
		id := c.table("t", be).ID
		c.commit(id)
		c.commit(id, be[2])
		hang := hangingOrders{make(chan struct{}, 9)}
		s := New(Config{Node: c, Cloned: c.cloned, Orders: hang, Logger: slog.New(slog.DiscardHandler)})
		end := lead(s, 1)
		<-hang.asked
		time.Sleep(10 * time.Second)
		if st := s.Stats(); st.Running != 1 || len(hang.asked) != 0 {
			t.Errorf("%+v", st)
		}
		end()
		if st := s.Stats(); st.Running != 0 {
			t.Errorf("after the term: %+v", st)
		}
		defer lead(s, 2)()
		<-hang.asked
	})
}

type hangingOrders struct{ asked chan struct{} }

func (h hangingOrders) CloneTablet(ctx context.Context, _ *meta.Backend, _ *bepb.CloneTabletRequest) (*bepb.CloneTabletReply, error) {
	h.asked <- struct{}{}
	<-ctx.Done()
	return nil, ctx.Err()
}

// TestChanges: replicas are added and dropped through the log.
func TestChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 4)
		be := c.backends()
		id := c.table("t", be[:3]).ID
		c.commit(id)
		c.setAlive(be[0], false)
		s := New(Config{Node: c, Cloned: c.cloned, Orders: c, Logger: slog.New(slog.DiscardHandler)})
		defer lead(s, 1)()
		time.Sleep(2 * time.Minute)
		if st := s.Stats(); st != (Stats{Cloned: 1, Added: 1, Dropped: 1, Bytes: 10}) {
			t.Errorf("%+v", st)
		}
		c.wantHealthy(3)
	})
}

// A cluster that was healthy gets a new plan at once, also after what leaves the catalog as it is.
func TestCalmEnds(t *testing.T) {
	for name, change := range map[string]func(c *cluster, table int64){
		"a missed commit": func(c *cluster, table int64) { c.commit(table, c.backends()[0]) },
		"a dead backend":  func(c *cluster, _ int64) { c.setAlive(c.backends()[0], false) },
		"a new backend":   func(c *cluster, _ int64) { c.join("new") },
	} {
		c, s := newCluster(t, 3), New(Config{})
		table := c.table("t", c.backends(), c.backends(), c.backends())
		plan := func() Plan { return s.plan(c, &Input{Limits: DefaultLimits()}) }
		plan()
		calm := s.calm != nil
		change(c, table.ID)
		if p := plan(); !calm || p.Unhealthy+p.steps() == 0 {
			t.Errorf("%s: calm before is %v, and the plan %+v", name, calm, p)
		}
	}
}

// While a backend is down and no other can take its replicas, commits cause no new plans. The end of the repair delay does.
func TestADeadBackendCausesFewPlans(t *testing.T) {
	c, s := newCluster(t, 3), New(Config{})
	table := c.table("t", c.backends(), c.backends())
	c.setAlive(c.backends()[0], false)
	in, plans := &Input{Limits: DefaultLimits()}, 0
	for in.NowMs = 0; in.NowMs < 2*in.Limits.RepairDelayMs; in.NowMs += 1000 {
		c.commit(table.ID, c.backends()[0])
		before := s.calm
		if p := s.plan(c, in); p.Unhealthy != 2 || p.steps() > 0 {
			t.Fatalf("after %d ms: %+v", in.NowMs, p)
		}
		if s.calm == nil || s.calm != before {
			plans++
		}
	}
	c.join("spare")
	if p := s.plan(c, in); plans != 2 || len(p.Adds) != 2 {
		t.Errorf("%d plans, and with a spare backend %+v", plans, p)
	}
}

func TestWhatIsReplaceable(t *testing.T) {
	c := newCluster(t, 3)
	be := c.backends()
	shared := c.table("shared", be)
	c.table("alone", be[:1])
	want := func(n int) {
		t.Helper()
		if ids := meta.CopyOf(c).Replaceable(be[0]); len(ids) != n {
			t.Errorf("%v can be replaced, want %d tablets", ids, n)
		}
	}
	c.commit(shared.ID, be[1])
	want(1)
	c.setAlive(be[2], false)
	want(0)
}
