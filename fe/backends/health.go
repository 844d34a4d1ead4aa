package backends

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"dorisgo/internal/latest"
	"dorisgo/internal/probe"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

const (
	// pollInterval is the pause between polls of the backends.
	pollInterval = 250 * time.Millisecond
	// A backend is silent after minPolls to maxPolls without an answer, and out of reach after lostPolls.
	minPolls, maxPolls = 4, 16
	lostPolls          = 20
	// Other backends may notice a silence of awayPolls, and may report it for settlePolls after its end.
	awayPolls, settlePolls = 8, 16
)

// Health pings all backends, whose answers tell of their own links and disks, and decides which ones to go round
// (docs/internals/protocol/cluster.md#suspects). It is safe for concurrent use.
type Health struct {
	Ping func(ctx context.Context, be peer.Node) (*bepb.Vitals, error)
	// PingLarge sends padding on another connection. It may be nil.
	PingLarge func(ctx context.Context, be peer.Node, padding []byte) error
	// Cluster returns the backends to ping, and the address by which they know this frontend.
	Cluster func() (backends []*meta.Backend, self string)
	// Beats reports whether a backend's heartbeats arrive at this frontend. It may be nil.
	Beats func(id int64) bool
	// Tell gets the suspects after each poll.
	Tell func(router.Suspects)
	// TellBusy gets the backends that have too much work. It may be nil.
	TellBusy func(ids []int64)
	// GiveUp ends the calls to a backend that are under way.
	GiveUp func(*meta.Backend)
	Logger *slog.Logger

	last latest.Value[verdict]
}

// Reach is how well a frontend is connected to the backends, including those that count as dead.
type Reach struct {
	// Usable answer this frontend, and are not broken in themselves. Mutual are those of them that can also dial it.
	Usable, Mutual []int64
	// Delay is the median round trip to the usable ones, 0 if it is not known.
	Delay time.Duration
	// Slow answer far later than most backends.
	Slow []int64
}

// Reach is that of the last poll.
func (h *Health) Reach() Reach { return h.last.Get().reach }

// Faults are those of the last poll.
func (h *Health) Faults() []Fault { return h.last.Get().faults }

// incarnation is one run of a backend's process.
type incarnation struct {
	peer.Node
	bootEpoch uint64
}

// Run polls the backends until ctx ends.
func (h *Health) Run(ctx context.Context) {
	prober := probe.Prober[incarnation, *bepb.Vitals]{
		MinPolls: minPolls, MaxPolls: maxPolls,
		Ask: func(ctx context.Context, be incarnation) (*bepb.Vitals, error) { return h.Ping(ctx, be.Node) },
	}
	if h.PingLarge != nil {
		prober.AskLarge = func(ctx context.Context, be incarnation, padding []byte) error {
			return h.PingLarge(ctx, be.Node, padding)
		}
	}
	defer prober.Wait()
	var before map[incarnation]sighting
	for ; ctx.Err() == nil; retry.Sleep(ctx, pollInterval) {
		backends, self := h.Cluster()
		targets := make([]incarnation, len(backends))
		for i, be := range backends {
			targets[i] = incarnation{node(be), be.BootEpoch}
		}
		readings, now := prober.Poll(ctx, targets), map[incarnation]sighting{}
		seen := make([]sighting, len(backends))
		for i, at := range targets {
			seen[i] = h.follow(before[at], sighting{Backend: backends[i], Reading: readings[at]})
			now[at] = seen[i]
		}
		before = now
		h.publish(judge(seen, self))
	}
}

// follow completes a sighting by the one before, and ends the waits that have become hopeless.
func (h *Health) follow(was, is sighting) sighting {
	if is.Quiet < awayPolls {
		is.present = was.present + 1
	}
	is.onset = max(was.onset-1, 0)
	if before := was.slowestDisk(); before > 0 && probe.Slow(is.slowestDisk(), before) {
		is.onset = onsetPolls
	}
	is.beats = is.Silent && h.Beats != nil && h.Beats(is.ID)
	// Writes have to resume within 10 s of the loss of a zone, and a silent connection lasts for 15.
	lostWithZone := was.Silent && was.Alive && !is.Alive && is.Site.Zone != ""
	is.stuck = is.Answer.GetStuck() && h.last.Get().suspects.Broken(is.ID)
	if lostWithZone || is.stuck && !was.stuck {
		h.GiveUp(is.Backend)
	}
	return is
}

func (h *Health) publish(v *verdict) {
	was := h.last.Get().suspects
	h.last.Set(*v)
	h.Tell(v.suspects)
	if h.TellBusy != nil {
		h.TellBusy(v.busy)
	}
	for id, level := range v.suspects {
		if level <= was[id] {
			continue
		}
		why := "it does not answer pings"
		if i := slices.IndexFunc(v.faults, func(f Fault) bool { return f.BackendID == id }); i >= 0 {
			why = v.faults[i].What
		}
		h.Logger.Warn("a backend is suspected, new loads go to others", "backend_id", id, "level", level.String(), "why", why)
	}
	for id := range was {
		if v.suspects[id] == fepb.Suspicion_SOUND {
			h.Logger.Info("a backend is no longer suspected", "backend_id", id)
		}
	}
}

// onsetPolls is how far apart the backends may report a slowness that has hit all their disks at once.
const onsetPolls = 4
