package rpc

import (
	"strings"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/internal/logmark"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// shortLog ends at entry 10.
type shortLog struct {
	confirmed bool
	stopped   string
}

func (l *shortLog) Mark() logmark.Mark                  { return logmark.Mark{Index: 10} }
func (l *shortLog) Lacks(m logmark.Mark) bool           { return m.Index > 10 }
func (l *shortLog) Confirm()                            { l.confirmed = true }
func (l *shortLog) WentBack(reason string, _ ...string) { l.stopped = reason }

// withPartition returns a node with a backend and a table, and the id of the table's partition.
func withPartition(t *testing.T) (n *node, be meta.Result, partition int64) {
	n = newNode(t)
	be = n.do(&meta.RegisterBackend{UUID: "u", Host: "h", HeartbeatPort: 1})
	n.do(&meta.CreateDatabase{Name: "d"})
	n.do(&meta.CreateTable{DB: "d", Table: table("t", be.ID)})
	return n, be, n.tableByName("d", "t").Partitions[0].ID
}

func TestABackendProvesThatTheMetadataWentBack(t *testing.T) {
	for name, tc := range map[string]struct {
		mark uint64
		// partition is added to the id of the table's partition.
		partition, version int64
		recovered, deposed bool
		stopped            string
	}{
		"nothing new":                {mark: 10, version: 1},
		"a later entry":              {mark: 11, version: 1, stopped: "the backend on h has seen entry 11"},
		"a later version":            {version: 2, stopped: "version 2 of partition"},
		"a later partition":          {partition: 100, version: 1, stopped: "version 1 of partition"},
		"a version after a recovery": {version: 2, recovered: true},
		"an orphan":                  {partition: 100, version: 2, recovered: true},
		"a deposed leader":           {mark: 11, version: 2, deposed: true},
	} {
		for _, call := range []string{"Register", "Heartbeat"} {
			n, be, partition := withPartition(t)
			if tc.recovered {
				n.View(func(st *meta.State) { st.StartEpoch("fe") })
			}
			log := &shortLog{}
			n.log = log
			s := newServer(n)
			n.deposed = tc.deposed
			mark, published := &fepb.LogMark{Index: tc.mark}, map[int64]int64{partition + tc.partition: tc.version}
			var err error
			if call == "Register" {
				_, err = s.Register(t.Context(), &fepb.RegisterRequest{Uuid: "u", Host: "h", HeartbeatPort: 1, LogMark: mark, Published: published})
			} else {
				_, err = s.Heartbeat(t.Context(), &fepb.HeartbeatRequest{BackendId: be.ID, BootEpoch: be.BootEpoch, LogMark: mark, Durable: published})
			}
			fine := tc.stopped == "" && !tc.deposed
			if (err == nil) != fine || log.confirmed != fine || (log.stopped == "") != (tc.stopped == "") || !strings.Contains(log.stopped, tc.stopped) {
				t.Errorf("%s, %s: %v, and the log is %+v", name, call, err, log)
			}
		}
	}
}

func TestABackendThatARecoveryForgot(t *testing.T) {
	for name, tc := range map[string]struct {
		epoch     uint64
		partition int64
		joins     bool
	}{
		"with forgotten partitions":  {3, 100, true},
		"with a known partition":     {3, 0, false},
		"dropped since the recovery": {4, 100, false},
		"of release 0.5.0":           {0, 100, false},
	} {
		n, _, partition := withPartition(t)
		n.View(func(st *meta.State) { st.StartEpoch("fe") })
		_, err := newServer(n).Register(t.Context(), &fepb.RegisterRequest{
			Uuid: "other", ClusterId: "c", Host: "h2", HeartbeatPort: 1, MetaEpoch: tc.epoch, Published: map[int64]int64{partition + tc.partition: 1},
		})
		if (err == nil) != tc.joins || err != nil && !doriserr.Is(doriserr.FromStatus(err), doriserr.Conflict) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestABackendOfAnotherClusterStopsNoFrontend(t *testing.T) {
	n, _, partition := withPartition(t)
	log := &shortLog{}
	n.log = log
	s := newServer(n)
	_, err := s.Register(t.Context(), &fepb.RegisterRequest{Uuid: "other", Host: "h2", HeartbeatPort: 1, Published: map[int64]int64{partition + 100: 2}})
	if !doriserr.Is(doriserr.FromStatus(err), doriserr.Conflict) || log.stopped != "" {
		t.Errorf("%v, and the log is %+v", err, log)
	}
}
