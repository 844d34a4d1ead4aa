package txnmgr

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// state of a replica in the log.
func (c *cluster) missing(table string, backend int64) (v int64) {
	part := c.table(table).Partitions[0]
	c.View(func(s *meta.State) { v = s.FirstMissing(part.ID, part.Tablets[0].ID, backend) })
	return v
}

func (c *cluster) ids() []int64 { return slices.Sorted(maps.Keys(c.bes)) }

// without takes backends out of a commit's list.
func without(commit *meta.CommitTxn, backends ...int64) *meta.CommitTxn {
	tc := &commit.Partitions[0].Tablets[0]
	tc.Backends = slices.DeleteFunc(slices.Clone(tc.Backends), func(id int64) bool { return slices.Contains(backends, id) })
	return commit
}

// TestHoleIsReported: a BE that lacks what it was believed to hold counts for no
// majority, and the log learns of the hole before it learns of the publish.
func TestHoleIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		be := c.ids()
		tablet := c.table("t1").Partitions[0].Tablets[0].ID
		m := c.manager()
		defer lead(m, 1)()
		c.bes[be[1]].holes[tablet] = 2
		out, err := m.Commit(t.Context(), c.begin("t1"), time.Minute)
		if err != nil || out.State != txn.Visible {
			t.Fatalf("%+v, %v", out, err)
		}
		synctest.Wait()
		if v := c.missing("t1", be[1]); v != 2 {
			t.Errorf("the hole is known from version %d", v)
		}
		// A second one leaves no majority.
		c.bes[be[2]].holes[tablet] = 3
		out, err = m.Commit(t.Context(), c.begin("t1"), time.Second)
		if err != nil || out.State != txn.Committed {
			t.Errorf("with two replicas that lack it: %+v, %v", out, err)
		}
	})
}

// TestLateWriteIsReported: a BE that publishes what the commit did not know it
// had holds it from then on.
func TestLateWriteIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		be := c.ids()
		m := c.manager()
		defer lead(m, 1)()
		commit := without(c.begin("t1"), be[0])
		if out, err := m.Commit(t.Context(), commit, time.Minute); err != nil || out.State != txn.Visible {
			t.Fatalf("%+v, %v", out, err)
		}
		synctest.Wait()
		if v := c.missing("t1", be[0]); v != 0 {
			t.Errorf("version %d is still missing", v)
		}
		c.View(func(s *meta.State) {
			if tx := s.Txn(commit.TxnID); !tx.Holds(commit.Partitions[0].PartitionID, commit.Partitions[0].Tablets[0].TabletID, be[0]) {
				t.Error("the transaction does not know the replica")
			}
		})
	})
}

// TestALaterHoleIsReportedFirst: a late write closes the hole that the log knows
// of, and uncovers one that it does not know of. At no moment the replica counts
// as complete.
func TestALaterHoleIsReportedFirst(t *testing.T) {
	c := newCluster(t, 3)
	be := c.ids()
	part := c.table("t1").Partitions[0]
	late := without(c.begin("t1"), be[0])
	c.do(late)
	c.do(c.begin("t1"))
	var o Order
	var events []*meta.ReportReplica
	c.View(func(s *meta.State) {
		o = NewOrder(s, be[0], 1)
		o.Collect(s, part.ID, map[int64]int64{})
		reply := &bepb.PublishReply{Holes: []*bepb.TabletHole{{PartitionId: part.ID, TabletId: part.Tablets[0].ID, Version: 3}}}
		for _, v := range o.Request.Versions {
			reply.DoneTxnIds = append(reply.DoneTxnIds, v.TxnId)
		}
		events = o.Events(s, 1, reply)
	})
	if len(events) != 2 {
		t.Fatalf("%d events", len(events))
	}
	for i, want := range []int64{2, 3} {
		c.do(events[i])
		if v := c.missing("t1", be[0]); v != want {
			t.Errorf("after event %d, version %d is missing", i, v)
		}
	}
}

// A backend's reports of a replica come to the same in any order.
func TestReportsOvertakeEachOther(t *testing.T) {
	type report struct {
		kind string
		hole int64
	}
	for name, tt := range map[string]struct {
		made    []report
		missing int64
	}{
		"an empty replica is cloned": {[]report{{"publish", 2}, {"heartbeat", 2}, {"clone", 0}}, 0},
		"a clone is damaged":         {[]report{{"clone", 0}, {"heartbeat", 0}, {"publish", 2}}, 2},
		"and a heartbeat says so":    {[]report{{"publish", 2}, {"clone", 0}, {"heartbeat", 2}}, 2},
	} {
		for _, arrival := range [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
			c := newCluster(t, 1)
			m, part, added := c.manager(), c.table("t1").Partitions[0], c.register(1)
			c.do(c.begin("t1"))
			tablet := part.Tablets[0].ID
			replica := c.do(&meta.AddReplica{TabletID: tablet, BackendID: added}).ID
			o := &order{}
			c.View(func(s *meta.State) { o.Order, o.backend = NewOrder(s, added, 1), s.Backend(added) })
			for _, i := range arrival {
				var err error
				switch r, sequence := tt.made[i], uint64(i+1); r.kind {
				case "publish":
					err = m.publishedReplicas(t.Context(), o, &bepb.PublishReply{Holes: []*bepb.TabletHole{
						{PartitionId: part.ID, TabletId: tablet, ReplicaId: replica, Version: r.hole, Sequence: sequence},
					}})
				case "heartbeat":
					err = m.ReportReplicas(t.Context(), o.backend, []*fepb.ReplicaState{
						{PartitionId: part.ID, TabletId: tablet, ReplicaId: replica, Hole: r.hole, Through: 2 - r.hole/2, Sequence: sequence},
					})
				case "clone":
					err = m.Cloned(t.Context(), o.backend, &bepb.TabletReplica{TabletId: tablet, ReplicaId: replica}, &bepb.CloneTabletReply{Through: 2, Sequence: sequence})
				}
				if err != nil {
					t.Fatal(err)
				}
			}
			if v := c.missing("t1", added); v != tt.missing {
				t.Errorf("%s, in the order %v: version %d is missing, want %d", name, arrival, v, tt.missing)
			}
		}
	}
}

// TestBehindTheLog: a BE that was away for longer than the log is kept is told
// where the log begins, and its holes are known.
func TestBehindTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		be := c.ids()
		part := c.table("t1").Partitions[0].ID
		c.do(&meta.SetConfig{Key: meta.ConfigPublishLogMax, Value: "5"})
		c.do(&meta.SetBackendAlive{ID: be[2], BootEpoch: 1})
		for range 12 {
			commit := without(c.begin("t1"), be[2])
			c.do(commit)
			c.do(&meta.PublishDone{TxnID: commit.TxnID, BackendIDs: be[:2]})
		}
		for _, id := range be[:2] {
			c.do(&meta.ReportDurable{BackendID: id, BootEpoch: 1, Versions: []meta.DurableVersion{{PartitionID: part, Version: 11}}})
			c.bes[id].published[part] = 11
		}
		c.do(&meta.Tick{DeltaMs: 6000, Term: 1})
		c.View(func(s *meta.State) {
			if base := s.LogBase(part); base != 11 {
				t.Errorf("the log begins after version %d", base)
			}
		})
		c.do(&meta.SetBackendAlive{ID: be[2], BootEpoch: 1, Alive: true})
		defer lead(c.manager(), 1)()
		synctest.Wait()
		b := c.be(be[2])
		if len(b.bases) != 1 || b.bases[0].Base != 11 || len(b.bases[0].Replicas) != 1 || b.published[part] != 13 {
			t.Errorf("bases %v, published %d", b.bases, b.published[part])
		}
		if v := c.missing("t1", be[2]); v != 1+1 {
			t.Errorf("missing from version %d", v)
		}
		for _, id := range be[:2] {
			if b := c.be(id); len(b.bases) > 0 {
				t.Errorf("BE %d has what it needs and was told %v", id, b.bases)
			}
		}
	})
}

// A repair may reach the log after its proposal has timed out. The backend reports damage only once in minutes.
func TestAnUnansweredRepairHidesNoDamage(t *testing.T) {
	c := newCluster(t, 3)
	m, part := c.manager(), c.table("t1").Partitions[0]
	tablet, replica := part.Tablets[0].ID, part.Tablets[0].Replicas[0]
	c.do(without(c.begin("t1"), replica.BackendID))
	report := func(hole, through int64, sequence uint64) error {
		return m.ReportReplicas(t.Context(), c.st.Backend(replica.BackendID), []*fepb.ReplicaState{
			{PartitionId: part.ID, TabletId: tablet, ReplicaId: replica.ID, Hole: hole, Through: through, Sequence: sequence},
		})
	}
	var undecided []meta.Command
	c.refuse = func(cmd meta.Command) error {
		undecided = append(undecided, cmd)
		return doriserr.New(doriserr.Unknown, "timed out")
	}
	if report(0, 2, 1) == nil {
		t.Fatal("the repair was answered")
	}
	if report(2, 1, 2) == nil {
		t.Error("the damage was acknowledged while the repair was undecided")
	}
	decide := func(meta.Command) error {
		for _, cmd := range undecided {
			_, _ = c.apply(cmd)
		}
		undecided = nil
		return nil
	}
	c.refuse = decide // a later proposal is decided after the earlier ones
	if err := errors.Join(report(2, 1, 3), decide(nil)); err != nil {
		t.Fatal(err)
	}
	if v := c.missing("t1", replica.BackendID); v != 2 {
		t.Fatalf("version %d is missing, want 2", v)
	}
	index := c.AppliedIndex()
	if err := report(2, 1, 4); err != nil || c.AppliedIndex() != index {
		t.Errorf("a report without news: %v, %d commands", err, c.AppliedIndex()-index)
	}
}

// A replica has a later hole than the one that the log knows, and that a clone has closed.
func TestACloneHidesNoLaterHole(t *testing.T) {
	for name, reply := range map[string]*bepb.CloneTabletReply{
		"a heartbeat overtakes the answer": {Through: 3, Sequence: 1},
		"the answer names the hole":        {Through: 2, Hole: 3, Sequence: 3},
	} {
		c := newCluster(t, 3)
		m, part := c.manager(), c.table("t1").Partitions[0]
		tablet, replica := part.Tablets[0].ID, part.Tablets[0].Replicas[0]
		c.do(without(c.begin("t1"), replica.BackendID))
		c.do(c.begin("t1"))
		be := c.st.Backend(replica.BackendID)
		var err error
		if reply.Hole == 0 {
			err = m.ReportReplicas(t.Context(), be, []*fepb.ReplicaState{{PartitionId: part.ID, TabletId: tablet, ReplicaId: replica.ID, Hole: 3, Through: 2, Sequence: 2}})
		}
		err = errors.Join(err, m.Cloned(t.Context(), be, &bepb.TabletReplica{TabletId: tablet, ReplicaId: replica.ID}, reply))
		if v := c.missing("t1", be.ID); err != nil || v != 3 {
			t.Errorf("%s: version %d is missing, want 3: %v", name, v, err)
		}
	}
}

// An older answer may still close the hole that the log knows, so a heartbeat's later one is recorded too, once.
func TestAHeartbeatRecordsALaterHole(t *testing.T) {
	c := newCluster(t, 3)
	part := c.table("t1").Partitions[0]
	tablet, replica := part.Tablets[0].ID, part.Tablets[0].Replicas[0]
	c.do(without(c.begin("t1"), replica.BackendID))
	c.do(c.begin("t1"))
	be := c.st.Backend(replica.BackendID)
	states := []*fepb.ReplicaState{{PartitionId: part.ID, TabletId: tablet, ReplicaId: replica.ID, Hole: 3, Through: 2}}
	for _, e := range BeatEvents(c.st, be, states) {
		c.do(e)
	}
	if again := BeatEvents(c.st, be, states); len(again) != 0 {
		t.Errorf("the same heartbeat gives %d more events", len(again))
	}
	c.do(&meta.ReportReplica{Event: meta.ReplicaRepaired, TabletID: tablet, BackendID: be.ID, BootEpoch: be.BootEpoch, Version: 2})
	if v := c.missing("t1", be.ID); v != 3 {
		t.Errorf("version %d is missing, want 3", v)
	}
}
