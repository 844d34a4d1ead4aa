package plan

import (
	"strings"
	"testing"

	"dorisgo/meta"
)

// TestTheOnlyReplicaIsDamaged: the error does not tell of a copy that cannot be made.
func TestTheOnlyReplicaIsDamaged(t *testing.T) {
	for name, damage := range map[string]func(*room, *meta.Tablet){
		"a version": func(r *room, tablet *meta.Tablet) {
			r.do(&meta.ReportReplica{TabletID: tablet.ID, BackendID: r.bes[0], BootEpoch: 1, ReplicaID: tablet.Replicas[0].ID, Event: meta.ReplicaMissing, Version: 2})
		},
		"all of it": func(r *room, _ *meta.Tablet) {
			r.do(&meta.RegisterBackend{UUID: "0", Host: "be0", RPCPort: 9060, Dirs: []meta.BackendDir{{UUID: "old"}}})
			r.do(&meta.RegisterBackend{UUID: "0", Host: "be0", RPCPort: 9060, Dirs: []meta.BackendDir{{UUID: "new"}}, AcceptLoss: []string{"old"}})
		},
	} {
		r := newRoom(t, 1)
		tb := r.create("t", []int{0})
		r.load(tb, 0, 0)
		damage(r, tb.Partitions[0].Tablets[0])
		if _, err := r.plan("t"); err == nil || !strings.Contains(err.Error(), "is damaged or lost") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
