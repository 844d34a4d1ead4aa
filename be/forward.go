package be

import (
	"context"
	"slices"
	"time"

	berpc "dorisgo/be/rpc"
	"dorisgo/internal/latest"
	"dorisgo/internal/probe"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// farPing is the round trip from which the way to a table's backend costs an async sender more than a group in its own
// zone costs the cluster. The zones of one region are less than 2 ms apart.
const farPing = 10 * time.Millisecond

// forwarder implements write.Forwarder. It routes as the frontends do, by this backend's catalog, the leader's answers
// to its heartbeats, and its own pings. It is safe for concurrent use.
type forwarder struct {
	peers      *berpc.Peers
	router     router.Router
	backends   latest.Value[[]*meta.Backend]
	leaderZone latest.Value[string]
	// far has the backends of whose last two pings one took at least farPing. A wrong entry only adds commits, whereas
	// a missing one delays every sender, so one quick ping does not remove it.
	far latest.Value[map[int64]bool]
	// lastPings belongs to the caller of noteLinks.
	lastPings map[int64]time.Duration
}

// Route implements write.Forwarder.
func (f *forwarder) Route(t *meta.Table, async bool, refused []int64) int64 {
	backends := f.backends.Get()
	if len(refused) > 0 {
		backends = slices.DeleteFunc(slices.Clone(backends), func(b *meta.Backend) bool { return slices.Contains(refused, b.ID) })
	}
	var zone string
	if !async {
		zone = f.leaderZone.Get()
	}
	table := router.TableOf(t, zone)
	table.Here = f.peers.Self
	table.OneBE = table.OneBE || async && !t.Spreads()
	id, err := f.router.Group(table, backends)
	if err == nil && async && !table.OneBE && f.far.Get()[id] {
		table.Zone = zoneOf(f.peers.Self, backends)
		id, err = f.router.Group(table, backends)
	}
	if err != nil {
		return 0
	}
	return id
}

func zoneOf(id int64, backends []*meta.Backend) string {
	if i := slices.IndexFunc(backends, func(b *meta.Backend) bool { return b.ID == id }); i >= 0 {
		return backends[i].Site.Zone
	}
	return ""
}

// Load implements write.Forwarder.
func (f *forwarder) Load(ctx context.Context, backendID int64, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	return f.peers.Load(ctx, backendID, item, f.router.GiveUpOn(backendID))
}

func (f *forwarder) noteReply(r *fepb.HeartbeatReply) {
	f.router.Hint(&fepb.Hints{Stopping: r.Stopping, Full: r.Full, Spread: r.Spread, Moved: r.Moved, Suspects: r.Suspects})
	f.router.SetBusy(r.Busy)
	f.leaderZone.Set(r.LeaderZone)
}

// noteLinks avoids the backends that do not answer this one, although the leader may reach them, and notes the far ones.
func (f *forwarder) noteLinks(links map[int64]probe.Reading[*bepb.Vitals]) {
	silent, far := router.Suspects{}, map[int64]bool{}
	pings := make(map[int64]time.Duration, len(links))
	for id, link := range links {
		if link.Silent {
			silent.Raise(id, fepb.Suspicion_SILENT)
		}
		pings[id] = link.Took
		if max(link.Took, f.lastPings[id]) >= farPing {
			far[id] = true
		}
	}
	f.router.Avoid(silent)
	f.far.Set(far)
	f.lastPings = pings
}
