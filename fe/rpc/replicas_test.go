package rpc

import (
	"testing"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// Reports come with heartbeats, the newest of a tablet counts, and it is that of
// the replica that the catalog names.
func TestReplicaReports(t *testing.T) {
	n := newNode(t)
	s := newServer(n)
	be := n.do(&meta.RegisterBackend{UUID: "b", Host: "be"}).ID
	n.do(&meta.CreateDatabase{Name: "d"})
	n.do(&meta.CreateTable{DB: "d", Table: table("t", be)})
	tablet := n.tableByName("d", "t").Partitions[0].Tablets[0]
	replica := tablet.Replicas[0].ID
	if _, ok := s.cfg.Reports.Replica(be, tablet.ID, replica); ok {
		t.Error("a replica is known before its report")
	}
	for rows := range int64(2) {
		_, err := s.Heartbeat(t.Context(), &fepb.HeartbeatRequest{BackendId: be, BootEpoch: 1, Replicas: []*fepb.ReplicaState{
			{TabletId: tablet.ID, ReplicaId: replica, Rows: rows},
		}})
		if err != nil {
			t.Fatal(err)
		}
	}
	if r, ok := s.cfg.Reports.Replica(be, tablet.ID, replica); !ok || r.Rows != 1 {
		t.Errorf("%v, %v, want the second report", r, ok)
	}
	if _, ok := s.cfg.Reports.Replica(be, tablet.ID, replica+1); ok {
		t.Error("the report of another replica of the tablet was taken")
	}
}
