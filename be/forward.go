package be

import (
	"context"
	"slices"
	"sync/atomic"

	"dorisgo/be/catalog"
	berpc "dorisgo/be/rpc"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// forwarder implements write.Forwarder. It routes as the frontends do, by this backend's catalog, the leader's answers
// to its heartbeats, and its own pings. It is safe for concurrent use.
type forwarder struct {
	peers      *berpc.Peers
	router     router.Router
	backends   atomic.Pointer[[]router.Backend]
	leaderZone atomic.Pointer[string]
}

// Route implements write.Forwarder.
func (f *forwarder) Route(t *meta.Table, async bool, refused []int64) int64 {
	known := f.backends.Load()
	if known == nil {
		return 0
	}
	backends := *known
	if len(refused) > 0 {
		backends = slices.DeleteFunc(slices.Clone(backends), func(b router.Backend) bool { return slices.Contains(refused, b.ID) })
	}
	var zone string
	if leaders := f.leaderZone.Load(); leaders != nil && !async {
		zone = *leaders
	}
	table := router.TableOf(t, zone)
	table.Here = f.peers.Self
	id, err := f.router.Group(table, backends)
	if err != nil {
		return 0
	}
	return id
}

// Load implements write.Forwarder.
func (f *forwarder) Load(ctx context.Context, backendID int64, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	ctx, cancel := f.router.UntilSilent(ctx, backendID)
	defer cancel()
	return f.peers.Load(ctx, backendID, item)
}

// follow keeps the list of backends up to date until ctx ends.
func (f *forwarder) follow(ctx context.Context, c *catalog.Catalog) {
	c.OnChange(ctx, func() {
		var backends []router.Backend
		for _, b := range c.Backends() {
			backends = append(backends, router.BackendOf(b))
		}
		f.backends.Store(&backends)
	})
}

func (f *forwarder) noteReply(r *fepb.HeartbeatReply) {
	f.router.Hint(&fepb.Hints{Stopping: r.Stopping, Full: r.Full, Spread: r.Spread, Moved: r.Moved, Suspects: r.Suspects})
	f.router.SetBusy(r.Busy)
	f.leaderZone.Store(&r.LeaderZone)
}

// noteLinks avoids the backends that do not answer this one, although the leader may reach them.
func (f *forwarder) noteLinks(links map[int64]*bepb.Probe) {
	silent := router.Suspects{}
	for id, link := range links {
		if link.Silent {
			silent.Raise(id, fepb.Suspicion_SILENT)
		}
	}
	f.router.Avoid(silent)
}
