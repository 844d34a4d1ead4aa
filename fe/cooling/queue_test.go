package cooling

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/storage/tablet"
)

// indebted is a world whose tablet is cold, and gets into debt again at once.
type indebted struct {
	*world
	debt tablet.Debt
	// The backend silent does not answer, and the folder has the tokens others.
	silent string
	others []string
	// stuck gives each replica objects of its own, and fails all adoptions.
	stuck bool
	// tidy says that the folder has only live objects.
	tidy bool

	compactions, collections atomic.Int64
}

func (w *indebted) CoolTablet(_ context.Context, be *meta.Backend, r *bepb.CoolTabletRequest) (*bepb.CoolTabletReply, error) {
	if be.Host == w.silent {
		return nil, errors.New("no answer")
	}
	if r.Compact {
		w.compactions.Add(1)
	}
	reply := &bepb.CoolTabletReply{Census: &bepb.Census{Live: []string{be.Host}}}
	if w.stuck && r.SourceId != 0 {
		return nil, errors.New("cannot adopt")
	}
	if w.stuck {
		reply.Id = uint64(be.ID)
	}
	return reply, nil
}

func (w *indebted) UseResource(_ context.Context, _ *meta.Backend, q *bepb.ResourceRequest) (*bepb.ResourceReply, error) {
	if q.Action == bepb.ResourceRequest_COLLECT {
		w.collections.Add(1)
		if len(q.Census.Live) != 3 {
			w.T.Errorf("the census has only %v", q.Census.Live)
		}
	}
	return &bepb.ResourceReply{OtherTokens: w.others, HasUnused: !w.tidy}, nil
}

// TestWhenColdFilesAreCompacted watches for ten days.
func TestWhenColdFilesAreCompacted(t *testing.T) {
	const rounds = 10 * 24 * 12
	for _, tc := range []struct {
		name        string
		w           *indebted
		least, most int64
		collects    bool
		stalls      []Work
	}{
		{name: "never without debt", w: &indebted{}, collects: true},
		{name: "once in five days", w: &indebted{debt: tablet.SomeDebt}, least: 2, most: 3, collects: true},
		{name: "at once if it is urgent", w: &indebted{debt: tablet.UrgentDebt}, least: rounds, most: rounds, collects: true},
		{name: "not beside an absent replica", w: &indebted{debt: tablet.SomeDebt, silent: "be1"}, stalls: []Work{compacting, collecting}},
		{name: "unless it is urgent", w: &indebted{debt: tablet.UrgentDebt, silent: "be1"}, least: rounds, most: rounds, stalls: []Work{collecting}},
		{name: "nothing stalls without unused objects", w: &indebted{silent: "be1", tidy: true}},
		{name: "not for a replica that cannot adopt", w: &indebted{debt: tablet.UrgentDebt, stuck: true}, collects: true, stalls: []Work{compacting}},
		{name: "not in a shared folder", w: &indebted{debt: tablet.SomeDebt, others: []string{"copy"}}},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := tc.w
			w.world = newWorld(t, meta.StoragePolicy{AfterS: 1})
			w.write()
			c := &Cooler{
				Node: w, Backends: w, Checker: w, Past: w.past, Self: meta.SetDirectory{Frontend: "f"}, Logger: slog.New(slog.DiscardHandler), Every: 5 * time.Minute,
				Report: func(_, _, _ int64) (*fepb.ReplicaState, bool) {
					return &fepb.ReplicaState{ColdDebt: int32(w.debt)}, true
				},
			}
			ctx, cancel := context.WithCancel(t.Context())
			var leader sync.WaitGroup
			leader.Go(func() { c.Lead(ctx, 1) })
			time.Sleep(10*day + time.Minute)
			var stalls []Work
			for _, s := range c.Stalls() {
				stalls = append(stalls, s.Work)
			}
			cancel()
			leader.Wait()
			if n := w.compactions.Load(); n < tc.least || n > tc.most || (w.collections.Load() > 0) != tc.collects || !slices.Equal(stalls, tc.stalls) {
				t.Errorf("%s: %d compactions, %d collections, and the stalls %q", tc.name, n, w.collections.Load(), stalls)
			}
		})
	}
}

func TestEachTabletHasOneDayInFive(t *testing.T) {
	for id := range int64(100) {
		hours := 0
		for hour := range compactEvery / time.Hour {
			now := time.Unix(1e9, 0).Add(hour * time.Hour)
			if newLeader := (history{debtSince: now}); newLeader.hasTurn(id, time.Time{}, now) {
				hours++
			}
		}
		if hours != 24 {
			t.Errorf("tablet %d has its turn for %d hours", id, hours)
		}
	}
}

func TestOnlyAFailedCompactionPausesForLong(t *testing.T) {
	for err, want := range map[error]time.Duration{
		doriserr.New(doriserr.NoBackend, "a replica is down"): maxRounds,
		errUnfinished:              maxRounds,
		errors.New("AccessDenied"): maxCompactionRounds,
	} {
		synctest.Test(t, func(t *testing.T) {
			c, h := &Cooler{Every: time.Second}, &history{}
			for range 20 {
				c.finish(task{lane: lane{work: compacting}, history: h}, err)
			}
			if got := time.Until(h.retryAt); got != want*c.Every {
				t.Errorf("%v: a pause of %v", err, got)
			}
		})
	}
}

func TestAHungLaneHoldsUpNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Cooler{Logger: slog.New(slog.DiscardHandler)}
		c.forget()
		var started atomic.Int64
		var tasks []task
		for _, l := range slices.Repeat([]lane{{1, cooling}, {1, compacting}, {2, cooling}}, 20) {
			tasks = append(tasks, task{lane: l, history: &history{}, run: func(ctx context.Context) error {
				started.Add(1)
				if l.resourceID == 1 {
					<-ctx.Done()
				}
				return nil
			}})
		}
		for _, l := range c.enqueue(tasks, time.Now(), 3) {
			go c.drain(t.Context(), l)
		}
		synctest.Wait()
		if got := started.Load(); got != tasksAtOnce+1+20 {
			t.Errorf("%d tasks have started", got)
		}
	})
}
