package router

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"

	"dorisgo/doriserr"
	"dorisgo/internal/latest"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// Table is what a choice needs to know of a table.
type Table struct {
	ID int64
	// OneBE keeps the table on one BE, whatever its load.
	OneBE bool
	// Zone is preferred, unless it is empty.
	Zone string
	// Here, unless it is 0, is the BE that has the load. It keeps the load if it is among those that the table spreads over.
	Here int64
}

// TableOf describes a table of the catalog, whose loads prefer a zone.
func TableOf(t *meta.Table, zone string) Table {
	return Table{ID: t.ID, OneBE: t.Keys != meta.DuplicateKeys, Zone: zone}
}

// Router chooses BEs by the catalog, the leader's newest hints and the stops that BEs announce.
// Without hints, or with old ones, its choices are worse and not wrong: a BE refuses what it
// cannot take. It is safe for concurrent use; its zero value is ready.
type Router struct {
	hints      atomic.Pointer[fepb.Hints]
	suspicions suspicions
	stops      stops
	busy       latest.Value[[]int64]
	next       atomic.Uint64
}

// Hint replaces the leader's hints. They are not changed afterwards.
func (r *Router) Hint(h *fepb.Hints) { r.merge(func(*suspicions) { r.hints.Store(h) }) }

// Full reports whether a BE has little disk left.
func (r *Router) Full(backendID int64) bool {
	return slices.Contains(r.hints.Load().GetFull(), backendID)
}

// Flight is where a BE serves Arrow Flight, nil if that is not known. It must not be changed.
func (r *Router) Flight(backendID int64) *fepb.FlightPort {
	return r.hints.Load().GetFlight()[backendID]
}

// Group is the BE of a group commit load.
func (r *Router) Group(t Table, backends []*meta.Backend) (int64, error) {
	c, err := r.among(backends)
	if err != nil {
		return 0, err
	}
	if width := min(int(c.hints.GetSpread()[t.ID]), c.usable); width > 1 && !t.OneBE {
		among := c.rank(t.ID)[:width]
		if slices.Contains(among, t.Here) {
			return t.Here, nil
		}
		return among[rand.IntN(width)], nil
	}
	c.prefer(r.Near(t.Zone))
	if id, moved := c.hints.GetMoved()[t.ID]; moved && slices.ContainsFunc(backends, func(b *meta.Backend) bool { return b.ID == id && c.takes(b) }) {
		return id, nil
	}
	return c.best(t.ID), nil
}

// Any is the BE of a load that merges with no other: the next one in turn, if possible within a zone.
func (r *Router) Any(zone string, backends []*meta.Backend) (int64, error) {
	c, err := r.among(backends)
	if err != nil {
		return 0, doriserr.New(doriserr.NoBackend, "No backend available for load, please check the status of your backends., policy: round_robin")
	}
	c.prefer(r.Near(zone))
	skip := (r.next.Add(1) - 1) % uint64(c.usable)
	for _, b := range c.backends {
		if !c.takes(b) {
			continue
		}
		if skip == 0 {
			return b.ID, nil
		}
		skip--
	}
	return 0, doriserr.New(doriserr.Internal, "BUG: fewer backends take loads than were counted")
}

// candidates are the BEs that take loads and have the least drawback. A choice tests
// each BE several times, so all fields are snapshots.
type candidates struct {
	hints    *fepb.Hints
	stops    stopEpochs
	suspects Suspects
	backends []*meta.Backend
	drawback drawback
	near     Near
	usable   int
}

// drawback ranks BEs by their suspicion. A full disk is worse than slowness, and better than silence.
type drawback uint8

const (
	full  = 2*drawback(fepb.Suspicion_SLOW) + 1
	worst = 2 * drawback(fepb.Suspicion_BROKEN)
)

func (r *Router) among(backends []*meta.Backend) (candidates, error) {
	c := candidates{hints: r.hints.Load(), stops: r.stops.epochs.Get(), suspects: r.Suspects(), backends: backends}
	alive := false
	for ; c.drawback <= worst; c.drawback++ {
		for _, b := range backends {
			alive = alive || b.Alive
			if c.takes(b) {
				c.usable++
			}
		}
		if c.usable > 0 {
			return c, nil
		}
	}
	if !alive {
		return c, doriserr.New(doriserr.NoBackend, "No alive backend")
	}
	return c, doriserr.New(doriserr.NoBackend, "No suitable backend , backends = [%s]", c.describe())
}

func (c *candidates) takes(b *meta.Backend) bool {
	return b.Alive && !c.leaves(b) && c.drawbackOf(b) == c.drawback && (c.near.Zone == "" || c.near.Has(b.ID, b.Site.Zone))
}

// prefer keeps only the near candidates, if there are any.
func (c *candidates) prefer(near Near) {
	n := 0
	for _, b := range c.backends {
		if near.Has(b.ID, b.Site.Zone) && c.takes(b) {
			n++
		}
	}
	if n > 0 {
		c.near, c.usable = near, n
	}
}

func (c *candidates) drawbackOf(b *meta.Backend) drawback {
	d := 2 * drawback(c.suspects[b.ID])
	if slices.Contains(c.hints.GetFull(), b.ID) {
		return max(d, full)
	}
	return d
}

func (c *candidates) leaves(b *meta.Backend) bool {
	return b.Decommissioned || stopping(c.hints, c.stops, b.ID, b.BootEpoch)
}

// best is the first BE in a table's rank. Nearly every load asks for no more than
// that, so it allocates nothing.
func (c *candidates) best(table int64) (id int64) {
	var top uint64
	for _, b := range c.backends {
		if score := mix(uint64(table), uint64(b.ID)); c.takes(b) && (id == 0 || score > top || score == top && b.ID < id) {
			id, top = b.ID, score
		}
	}
	return id
}

// rank orders the BEs for a table: rendezvous hashing, so that the loss of a BE
// moves that BE's tables alone.
func (c *candidates) rank(table int64) []int64 {
	var ids []int64
	for _, b := range c.backends {
		if c.takes(b) {
			ids = append(ids, b.ID)
		}
	}
	slices.SortFunc(ids, func(a, b int64) int {
		return cmp.Or(cmp.Compare(mix(uint64(table), uint64(b)), mix(uint64(table), uint64(a))), cmp.Compare(a, b))
	})
	return ids
}

func (c *candidates) describe() string {
	parts := make([]string, len(c.backends))
	for i, b := range c.backends {
		parts[i] = fmt.Sprintf("{ beId=%d, alive=%t, active=%t, decommission=%t }", b.ID, b.Alive, b.Alive, c.leaves(b))
	}
	return strings.Join(parts, ", ")
}

// mix hashes two numbers into one (the finaliser of SplitMix64 over both).
func mix(a, b uint64) uint64 {
	x := a*0x9e3779b97f4a7c15 ^ b
	for range 2 {
		x ^= x >> 30
		x *= 0xbf58476d1ce4e5b9
		x ^= x >> 27
		x *= 0x94d049bb133111eb
		x ^= x >> 31
		x += b
	}
	return x
}
