package rpc

import (
	"context"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// recognize puts a registered backend's UUID into the request of one that has lost it, but has one of
// its storage roots. Otherwise the replicas in that root would be unknown to a new backend, and removed.
func (s *Server) recognize(ctx context.Context, r *fepb.RegisterRequest) error {
	var owner *meta.Backend
	s.node.View(func(st *meta.State) {
		if st.BackendByUUID(r.Uuid) == nil {
			owner = rootOwner(st, r.Dirs)
		}
	})
	switch {
	case owner == nil && r.Uuid == "":
		return s.refuse(ctx, doriserr.New(doriserr.Conflict,
			"the file BACKEND in this backend's storage roots is damaged, and the cluster knows none of these roots: check the key frontends, or empty the roots and WAL directories to let the backend join as a new one"))
	case owner == nil:
		return nil
	case owner.Alive && (owner.Host != r.Host || owner.HeartbeatPort != int(r.HeartbeatPort)):
		return s.fail(doriserr.New(doriserr.Blocked,
			"a storage root of this backend has the UUID of one of backend %d, which is alive at %s:%d: a new backend needs empty directories", owner.ID, owner.Host, owner.HeartbeatPort))
	}
	r.Uuid = owner.UUID
	return nil
}

func rootOwner(st *meta.State, dirs []*fepb.Dir) *meta.Backend {
	for _, b := range st.Backends() {
		for _, d := range b.Dirs {
			if !d.WAL && slices.ContainsFunc(dirs, func(o *fepb.Dir) bool { return o.Uuid == d.UUID }) {
				return b
			}
		}
	}
	return nil
}
