package dispatch

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"dorisgo/block"
	"dorisgo/doriserr"
	ferpc "dorisgo/fe/rpc"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/txnmgr"
	"dorisgo/value"
)

// leaseWorld is a world with a real leader's side, and the tables a and b. It needs synctest.
type leaseWorld struct {
	*world
	unusedNode
	t      *testing.T
	leader *ferpc.Server
	txns   *txnmgr.Manager
	// before fails calls to the leader that it does not get, after those that it has carried out.
	before, after func(request any) error
	publishTime   atomic.Int64
}

type unusedNode struct{ ferpc.Node }

func newLeaseWorld(t *testing.T) *leaseWorld {
	pass := func(any) error { return nil }
	w := &leaseWorld{world: &world{state: meta.New()}, t: t, before: pass, after: pass}
	w.do(&meta.InitCluster{ClusterID: "c", MetaEpoch: 1})
	w.do(&meta.RaiseFeatureLevel{Level: meta.FeatureLevel})
	w.do(&meta.CreateDatabase{Name: "d"})
	be := w.do(&meta.RegisterBackend{UUID: "b1", Host: "be1", HeartbeatPort: 3, FeatureLevel: meta.FeatureLevel}).ID
	for _, name := range []string{"a", "b"} {
		w.do(&meta.CreateTable{DB: "d", Table: &meta.Table{
			Name: name, Keys: meta.UniqueKeys, Buckets: 1, Props: meta.Properties{ReplicationNum: 1},
			Columns:    []meta.Column{{Name: "k", Type: value.Type{Kind: value.Int}, Key: true}},
			Partitions: []*meta.Partition{{Name: name, Tablets: []*meta.Tablet{{Replicas: []meta.Replica{{BackendID: be}}}}}},
		}})
	}
	w.load = func(_ int, item *bepb.LoadItem) (*bepb.LoadReply, error) {
		b, err := proto.Marshal(w.written(item.TableId))
		return &bepb.LoadReply{Written: b}, err
	}
	log := slog.New(slog.DiscardHandler)
	w.txns = txnmgr.New(txnmgr.Config{Node: w, Orders: w, ProposeAndBegin: w.proposeAndBegin, Logger: log})
	w.leader = ferpc.New(ferpc.Config{Node: w, Txns: w.txns, Logger: log})
	w.server = newDispatcher(w)
	w.server.Leader = func() peer.Caller { return w }
	var term sync.WaitGroup
	term.Go(func() { w.txns.Lead(t.Context(), 1) })
	t.Cleanup(term.Wait)
	synctest.Wait()
	return w
}

func (w *leaseWorld) do(c meta.Command) meta.Result {
	res, err := w.Change(w.t.Context(), c)
	if err != nil {
		w.t.Error(err)
	}
	return res
}

func (w *leaseWorld) Propose(ctx context.Context, c meta.Command) (meta.Result, error) {
	return w.Change(ctx, c)
}

func (w *leaseWorld) proposeAndBegin(ctx context.Context, c meta.Command, next *meta.BeginTxn) (meta.Result, error) {
	defer func() { _, _ = w.Change(ctx, next) }() // only the state shows the outcome
	return w.Change(ctx, c)
}

func (w *leaseWorld) ReadIndex(context.Context, bool) (uint64, error) { return w.AppliedIndex(), nil }

func (w *leaseWorld) WaitApplied(ctx context.Context, index uint64) error {
	for w.AppliedIndex() < index && ctx.Err() == nil {
		time.Sleep(10 * time.Millisecond)
	}
	return ctx.Err()
}

func (w *leaseWorld) Publish(_ context.Context, _ *meta.Backend, r *bepb.PublishRequest) (*bepb.PublishReply, error) {
	time.Sleep(time.Duration(w.publishTime.Load()))
	reply := &bepb.PublishReply{}
	for _, v := range r.Versions {
		reply.DoneTxnIds = append(reply.DoneTxnIds, v.TxnId)
	}
	return reply, nil
}

func (w *leaseWorld) Seal(context.Context, *meta.Backend, *bepb.SealRequest) error { return nil }

func (w *leaseWorld) Call(ctx context.Context, f func(context.Context, fepb.FrontendClient) error) error {
	return f(ctx, fepb.NewFrontendClient(leaseConn{w: w}))
}

type leaseConn struct {
	grpc.ClientConnInterface
	w *leaseWorld
}

func (c leaseConn) Invoke(ctx context.Context, _ string, request, reply any, _ ...grpc.CallOption) error {
	err := c.w.before(request)
	if err != nil {
		return err
	}
	var out proto.Message
	switch r := request.(type) {
	case *fepb.BeginRequest:
		out, err = c.w.leader.Begin(ctx, r)
	case *fepb.CommitRequest:
		out, err = c.w.leader.Commit(ctx, r)
	case *fepb.AbortRequest:
		out, err = c.w.leader.Abort(ctx, r)
	}
	if err != nil {
		return doriserr.FromStatus(err)
	}
	proto.Merge(reply.(proto.Message), out)
	return c.w.after(request)
}

func (w *leaseWorld) table(name string) (t *meta.Table) {
	w.View(func(s *meta.State) { t = s.TableByName(s.DatabaseByName("d").ID, name) })
	return t
}

// commits counts those of a table that are visible.
func (w *leaseWorld) commits(name string) int64 {
	var v meta.PartitionVersion
	id := w.table(name).Partitions[0].ID
	w.View(func(s *meta.State) { v, _ = s.PartitionVersion(id) })
	return v.Visible - txn.FirstVersion
}

func (w *leaseWorld) written(table int64) *fepb.CommitRequest {
	var p *meta.Partition
	w.View(func(s *meta.State) { p = s.Table(table).Partitions[0] })
	return &fepb.CommitRequest{Partitions: []*fepb.PartitionWrite{{
		PartitionId: p.ID, Tablets: []*fepb.TabletWrite{{TabletId: p.Tablets[0].ID, Rows: 1, Backends: []int64{p.Tablets[0].Replicas[0].BackendID}}},
	}}}
}

// beginLoad begins a load into a, and returns how it is committed.
func (w *leaseWorld) beginLoad(label string, group *txn.GroupRecord) (commit func()) {
	a := w.table("a")
	r := w.written(a.ID)
	be := r.Partitions[0].Tablets[0].Backends[0]
	r.Owner = &fepb.Owner{BackendId: be, BootEpoch: 1, OwnerEpoch: 1}
	r.TxnId = w.do(&meta.BeginTxn{
		DBID: a.DBID, TableID: a.ID, TableEpoch: a.Epoch, SchemaVersion: a.SchemaVersion, Label: label, Group: group, TimeoutMs: 600_000, Owner: txn.Owner{BackendID: be, BootEpoch: 1},
	}).ID
	return func() {
		if _, err := w.leader.Commit(w.t.Context(), r); err != nil {
			w.t.Error(err)
		}
	}
}

// update reads a, calls during, and writes a and b.
func (w *leaseWorld) update(ctx context.Context, during func(context.Context) error) error {
	a, b := w.table("a"), w.table("b")
	_, err := w.server.WithLease(ctx, LeaseRequest{Read: []*meta.Table{a}, Blind: []*meta.Table{a, b}, Visible: time.Minute}, func(ctx context.Context, t *Lease) error {
		rows := block.New(a.Types())
		rows.Col(0).AppendInt64(1)
		rows.EndRow()
		t.Write(a, rows)
		t.Write(b, rows)
		return during(ctx)
	})
	return err
}

// failFirst fails the first n requests of type R.
func failFirst[R any](n int, kind doriserr.Kind) func(any) error {
	return func(r any) error {
		if _, ok := r.(R); !ok || n == 0 {
			return nil
		}
		n--
		return doriserr.New(kind, "injected")
	}
}

func TestAChangeIsStoredOnceOrNotAtAll(t *testing.T) {
	for name, tc := range map[string]struct {
		fault             func(w *leaseWorld) // runs in the first computation
		computed, commits int64
		err               string
	}{
		"no fault":  {func(*leaseWorld) {}, 1, 1, ""},
		"slow":      {func(*leaseWorld) { time.Sleep(3 * leaseTime) }, 1, 1, ""},
		"expired":   {func(w *leaseWorld) { w.do(&meta.Tick{DeltaMs: leaseTime.Milliseconds(), Term: 1}) }, 2, 1, ""},
		"truncated": {func(w *leaseWorld) { w.do(&meta.TruncateTable{TableID: w.table("a").ID}) }, 2, 1, ""},
		"canceled":  {func(w *leaseWorld) { w.do(&meta.AbortTxn{TxnID: 2, Reason: "User Abort"}) }, 1, 0, "User Abort"},
		"backend lost": {func(w *leaseWorld) {
			load := w.load
			w.load = func(n int, item *bepb.LoadItem) (*bepb.LoadReply, error) {
				if n == 1 {
					return nil, doriserr.New(doriserr.Unknown, "injected")
				}
				return load(n, item)
			}
		}, 2, 1, ""},
		"commit lost":                 {func(w *leaseWorld) { w.before = failFirst[*fepb.CommitRequest](1, doriserr.Unknown) }, 1, 0, "no rows were changed"},
		"answer lost":                 {func(w *leaseWorld) { w.after = failFirst[*fepb.CommitRequest](9, doriserr.Unknown) }, 1, 1, ""},
		"always refused":              {func(w *leaseWorld) { w.before = failFirst[*fepb.CommitRequest](9, doriserr.FewReplicas) }, leaseTries, 0, "injected"},
		"refused, then a late commit": {func(w *leaseWorld) { w.after = failFirst[*fepb.CommitRequest](1, doriserr.FewReplicas) }, 1, 1, ""},
		"and no leader": {func(w *leaseWorld) {
			w.before, w.after = failFirst[*fepb.AbortRequest](1, doriserr.NotLeader), failFirst[*fepb.CommitRequest](1, doriserr.FewReplicas)
		}, 1, 1, "SHOW TRANSACTION FROM d"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newLeaseWorld(t)
			w.beginLoad("first", nil)()
			computed := int64(0)
			err := w.update(t.Context(), func(context.Context) error {
				if computed++; computed == 1 {
					tc.fault(w)
				}
				return nil
			})
			if (err == nil) != (tc.err == "") || err != nil && (!strings.Contains(err.Error(), tc.err) || doriserr.Is(err, doriserr.Unknown) != (tc.commits == 1)) {
				t.Errorf("%s: error %v, want %q", name, err, tc.err)
			}
			if got := w.commits("b"); computed != tc.computed || got != tc.commits {
				t.Errorf("%s: %d computations and %d commits, want %d and %d", name, computed, got, tc.computed, tc.commits)
			}
			w.View(func(s *meta.State) {
				if len(s.UndecidedTxns()) > 0 {
					t.Errorf("%s: the lease was not ended", name)
				}
			})
		})
	}
}

func TestWritersAreServedInOrderOfArrival(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeaseWorld(t)
		// A lease waits for two publishes, and keeps its place only for leaseHold.
		w.publishTime.Store(int64(leaseHold / 4))
		var writers sync.WaitGroup
		saw := make([]int64, 6)
		for i, label := range strings.Fields("a b c d e f") {
			writers.Go(func() {
				if err := w.update(t.Context(), func(context.Context) error {
					saw[i] = w.commits("a")
					time.Sleep(2 * leaseTime)
					return nil
				}); err != nil {
					t.Error(err)
				}
			})
			synctest.Wait()
			writers.Go(w.beginLoad(label, nil))
			synctest.Wait()
		}
		writers.Wait()
		if want := []int64{0, 2, 4, 6, 8, 10}; !slices.Equal(saw, want) {
			t.Errorf("the changes saw %v commits, want %v", saw, want)
		}
	})
}

func TestALeaseHoldsUpLoadsForABoundedTime(t *testing.T) {
	for name, tc := range map[string]struct {
		silent, killed bool
		bound          time.Duration
	}{"silent frontend": {silent: true, bound: leaseTime + time.Second}, "killed": {killed: true}, "endless": {bound: 5 * time.Minute}} {
		synctest.Test(t, func(t *testing.T) {
			w := newLeaseWorld(t)
			start := time.Now()
			w.before = func(any) error {
				if tc.silent && time.Since(start) > 0 {
					return doriserr.New(doriserr.Unknown, "injected")
				}
				return nil
			}
			ctx, kill := context.WithCancel(t.Context())
			failed := make(chan error)
			go func() { failed <- w.update(ctx, func(ctx context.Context) error { <-ctx.Done(); return nil }) }()
			synctest.Wait()
			if tc.killed {
				kill()
			}
			w.beginLoad("l", nil)()
			kill()
			if err := <-failed; err == nil || time.Since(start) > tc.bound || w.commits("b") > 0 {
				t.Errorf("%s: %v after %v", name, err, time.Since(start))
			}
		})
	}
}

func TestAChangeWaitsForTheWALOfADeadBackendAndALoadDoesNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeaseWorld(t)
		replay := w.beginLoad("group_commit_1", &txn.GroupRecord{Async: true, LifeMs: 5000})
		failed := make(chan error, 1)
		go func() { failed <- w.update(t.Context(), func(context.Context) error { return errors.New("it read") }) }()
		synctest.Wait()
		if w.beginLoad("l", nil)(); len(failed) > 0 {
			t.Error("the load did not pass the change")
		}
		if err := <-failed; !doriserr.Is(err, doriserr.Blocked) || !strings.Contains(err.Error(), "group_commit_1") {
			t.Error(err)
		}
		time.AfterFunc(time.Second, replay)
		if err := w.server.AwaitAcknowledged(t.Context(), time.Minute, w.table("a")); err != nil || w.commits("a") != 2 {
			t.Errorf("%d commits are Visible: %v", w.commits("a"), err)
		}
	})
}

func TestAChangeWaitsForAsyncRowsThatALongLeaseHoldsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeaseWorld(t)
		var writers sync.WaitGroup
		defer writers.Wait()
		update := func() {
			if err := w.update(t.Context(), func(context.Context) error { time.Sleep(90 * time.Second); return nil }); err != nil {
				t.Error(err)
			}
		}
		writers.Go(update)
		synctest.Wait()
		writers.Go(w.beginLoad("group_commit_1", &txn.GroupRecord{Async: true, LifeMs: 5000}))
		update()
	})
}

func TestAwaitAcknowledged(t *testing.T) {
	group := func(w *leaseWorld) (commit func()) {
		return w.beginLoad("group_commit_1", &txn.GroupRecord{Async: true, LifeMs: 5000})
	}
	for _, tc := range []struct {
		name    string
		arrange func(*leaseWorld)
		takes   time.Duration
		failure string
	}{
		{"a running load", func(w *leaseWorld) { w.beginLoad("l", nil) }, 0, ""},
		{"a late publish", func(w *leaseWorld) {
			w.publishTime.Store(int64(2 * time.Second))
			go w.beginLoad("l", nil)()
		}, 2 * time.Second, ""},
		{"a group that stays open", func(w *leaseWorld) { group(w) }, time.Minute, "within 1m0s (label group_commit_1)"},
		{"a group on a dead backend", func(w *leaseWorld) {
			group(w)
			w.do(&meta.SetBackendAlive{ID: w.table("a").Partitions[0].Tablets[0].Replicas[0].BackendID, BootEpoch: 1})
		}, 0, "which has them, is not alive"},
		{"a group behind a long lease", func(w *leaseWorld) {
			go w.update(w.t.Context(), func(context.Context) error { time.Sleep(90 * time.Second); return nil })
			synctest.Wait()
			go group(w)()
		}, 90 * time.Second, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newLeaseWorld(t)
			tc.arrange(w)
			synctest.Wait()
			start := time.Now()
			err := w.server.AwaitAcknowledged(t.Context(), time.Minute, w.table("b"), w.table("a"))
			if took := time.Since(start); took.Round(time.Second) != tc.takes || (err == nil) != (tc.failure == "") || err != nil && !strings.Contains(err.Error(), tc.failure) {
				t.Errorf("%s: %v after %s", tc.name, err, took)
			}
			time.Sleep(time.Second) // for the writers' answers
		})
	}
}

func TestAnUnfitFrontendHoldsNoLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeaseWorld(t)
		var leases atomic.Int64
		w.server.Unfit = func() error {
			if leases.Load() == 0 {
				return nil
			}
			return doriserr.New(doriserr.Stopping, "its log is stuck")
		}
		ctx, cancel := context.WithTimeout(t.Context(), leaseTime)
		defer cancel()
		table := w.table("a")
		for range 2 {
			_, err := w.server.WithLease(ctx, LeaseRequest{Read: []*meta.Table{table}}, func(ctx context.Context, _ *Lease) error {
				leases.Add(1)
				<-ctx.Done()
				return ctx.Err()
			})
			var held bool
			w.View(func(s *meta.State) { held = s.LeaseHeld([]txn.Use{{TableID: table.ID}}) })
			if !doriserr.Is(err, doriserr.Stopping) || held || leases.Load() != 1 {
				t.Errorf("%d leases, one is held: %v: %v", leases.Load(), held, err)
			}
		}
	})
}
