package rpc

import (
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// A backend without its UUID gets that of its root's owner, unless the root is a copy of a live backend's.
func TestABackendIsRecognizedByItsRoot(t *testing.T) {
	for name, tc := range map[string]struct {
		host, root string
		dead       bool
		refusal    doriserr.Kind
	}{
		"at its address":       {host: "h", root: "r"},
		"after a move":         {host: "elsewhere", root: "r", dead: true},
		"beside its owner":     {host: "elsewhere", root: "r", refusal: doriserr.Blocked},
		"with an unknown root": {host: "elsewhere", root: "other", refusal: doriserr.Conflict},
	} {
		n := newNode(t)
		be := n.do(&meta.RegisterBackend{UUID: "u", Host: "h", HeartbeatPort: 1, Dirs: []meta.BackendDir{{UUID: "r"}}})
		n.do(&meta.SetBackendAlive{ID: be.ID, BootEpoch: be.BootEpoch, Alive: !tc.dead})
		reply, err := newServer(n).Register(t.Context(), &fepb.RegisterRequest{Host: tc.host, HeartbeatPort: 1, Dirs: []*fepb.Dir{{Uuid: tc.root, BootEpoch: 1}}})
		if tc.refusal == 0 && (reply.GetUuid() != "u" || reply.GetBackendId() != be.ID) || tc.refusal != 0 && !doriserr.Is(doriserr.FromStatus(err), tc.refusal) {
			t.Errorf("%s: %v, %v", name, reply, err)
		}
	}
}
