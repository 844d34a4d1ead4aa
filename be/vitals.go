package be

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	berpc "dorisgo/be/rpc"
	"dorisgo/internal/probe"
	"dorisgo/internal/retry"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

const (
	probeEvery = time.Second
	// A link is silent after so many polls without an answer, and a disk hangs.
	linkPolls, diskPolls = 3, 5
	// stuckPolls is how long calls wait for a disk that hangs.
	stuckPolls = 10
)

// watchVitals probes the links and disks of this backend until ctx ends. The frontends fetch the result with their pings.
func (n *Node) watchVitals(ctx context.Context, backends *berpc.Peers) {
	dirs := n.probedDirs()
	peers := probe.Prober[int64, *bepb.Vitals]{MinPolls: linkPolls, MaxPolls: linkPolls, Ask: backends.Ping, AskLarge: backends.PingLarge}
	frontends := probe.Prober[string, *fepb.StatusReply]{
		MinPolls: linkPolls, MaxPolls: linkPolls, Ask: n.pingFrontend,
		AskLarge: func(ctx context.Context, addr string, padding []byte) error {
			return n.cfg.Pool.PingFrontendLarge(ctx, peer.Node{Addr: addr}, padding)
		},
	}
	disks := probe.Prober[*probe.Disk, struct{}]{MinPolls: diskPolls, MaxPolls: diskPolls, Ask: probe.Touch}
	stuck := map[int64]bool{}
	var work workload
	for watched := false; ctx.Err() == nil; retry.Sleep(ctx, probeEvery) {
		var others []int64
		for _, b := range n.Catalog.Backends() {
			if b.ID != n.ID {
				others = append(others, b.ID)
			}
		}
		addrs := n.lastReply.Load().GetFrontends()
		// With one backend and one frontend, no other node could take the work, so probes are skipped.
		if watched = watched || len(others) > 0 || len(addrs) > 1; !watched {
			continue
		}
		v := &bepb.Vitals{Disks: map[string]*bepb.Probe{}}
		v.Busy = n.sampleWorkload(&work)
		readings := peers.Poll(ctx, others)
		n.giveUpOnStuck(stuck, readings)
		v.Peers, v.BestPeerUs = troubled(readings)
		n.forwarder.noteLinks(readings)
		v.Frontends, _ = troubled(frontends.Poll(ctx, addrs))
		for d, r := range disks.Poll(ctx, dirs) {
			v.Disks[strings.ToValidUTF8(d.Dir, "?")] = probeOf(r)
			v.Stuck = v.Stuck || r.Quiet > stuckPolls
		}
		n.vitals.Store(v)
	}
	peers.Wait()
	frontends.Wait()
	disks.Wait()
	for _, d := range dirs {
		d.Close()
	}
}

// giveUpOnStuck ends the calls to each backend that has just got stuck, since its connections would never time out. It keeps stuck up to date.
func (n *Node) giveUpOnStuck(stuck map[int64]bool, peers map[int64]probe.Reading[*bepb.Vitals]) {
	for _, b := range n.Catalog.Backends() {
		was := stuck[b.ID]
		stuck[b.ID] = peers[b.ID].Answer.GetStuck() && n.broken(b.ID)
		if stuck[b.ID] && !was {
			n.cfg.Pool.HangUp(b.UUID)
		}
	}
}

func (n *Node) stuck() bool { return n.vitals.Load().GetStuck() && n.broken(n.ID) }

// probedDirs are the storage roots, and the WAL directories that were configured elsewhere.
func (n *Node) probedDirs() (dirs []*probe.Disk) {
	for _, d := range n.Engine.Disks() {
		if d.InService {
			dirs = append(dirs, &probe.Disk{FS: n.cfg.FS, Dir: d.Path})
		}
	}
	for _, dir := range n.cfg.WALDirs {
		if !slices.Contains(n.cfg.Roots, filepath.Dir(dir)) {
			dirs = append(dirs, &probe.Disk{FS: n.cfg.FS, Dir: dir})
		}
	}
	return dirs
}

func (n *Node) pingFrontend(ctx context.Context, addr string) (*fepb.StatusReply, error) {
	return n.cfg.Pool.PingFrontend(ctx, peer.Node{Addr: addr}, &fepb.StatusRequest{})
}

func probeOf[A any](r probe.Reading[A]) *bepb.Probe {
	return &bepb.Probe{Silent: r.Silent, RoundTripUs: r.RoundTrip.Microseconds()}
}

// troubled returns the links that are silent or may count as slow, and the best round trip of all.
func troubled[K comparable, A any](readings map[K]probe.Reading[A]) (links map[K]*bepb.Probe, bestUs int64) {
	links = map[K]*bepb.Probe{}
	var best time.Duration
	for to, r := range readings {
		if best = probe.Best(best, r.RoundTrip); r.Silent || probe.Slow(r.RoundTrip, 0) {
			links[to] = probeOf(r)
		}
	}
	return links, best.Microseconds()
}

// suspicion is what the leader last said of a backend.
func (n *Node) suspicion(id int64) fepb.Suspicion { return n.lastReply.Load().GetSuspects()[id] }

func (n *Node) slow(id int64) bool { return n.suspicion(id) == fepb.Suspicion_SLOW }

func (n *Node) broken(id int64) bool { return n.suspicion(id) == fepb.Suspicion_BROKEN }

// noteReply keeps the answer to a heartbeat. If the suspects have changed, it frees the work that waits for a sick backend or link.
func (n *Node) noteReply(reply *fepb.HeartbeatReply) {
	n.answered.Store(new(time.Now()))
	n.forwarder.noteReply(reply)
	n.Resolver.NoteRetentionTime(reply.RetentionMs)
	before := n.lastReply.Swap(reply)
	if maps.Equal(before.GetSuspects(), reply.Suspects) {
		return
	}
	n.Groups.Review()
	if before.GetSuspects()[n.ID] > n.suspicion(n.ID) {
		n.Groups.Retry()
	}
	for _, b := range n.Catalog.Backends() {
		if level := n.suspicion(b.ID); level != before.GetSuspects()[b.ID] && (level == fepb.Suspicion_DOUBTFUL || level == fepb.Suspicion_SLOW) {
			n.Groups.CloseCopies(b.ID)
		}
		if n.suspicion(n.ID) != fepb.Suspicion_SOUND && n.suspicion(b.ID) < fepb.Suspicion_SILENT && n.vitals.Load().GetPeers()[b.ID].GetSilent() {
			n.cfg.Pool.HangUp(b.UUID) // the loads here fail now, and go to other backends
		}
	}
}
