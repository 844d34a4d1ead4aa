package tabletsched

import "dorisgo/meta"

// A heartbeat shows how full a disk was. One plan may add many replicas, and the end of each clone causes another plan, so
// by heartbeats alone a small disk would get all that it is offered. So new replicas count from their plan until some time after their clone.

const (
	// arrivalMs is how long after its clone a replica may be missing from its backend's heartbeat.
	arrivalMs = 10_000
	// arrivalFactor leaves a new replica room for its first merges.
	arrivalFactor = 2
	// headroom is how far below the watermark balancing leaves a disk, in percent of its size, so that it can grow for a while.
	headroom = 5
	// reliefPauseMs is how long a backend may take to remove a dropped replica, and to report that.
	reliefPauseMs = 15_000
)

// arrival is a new replica, and when it was last planned or cloning.
type arrival struct{ bytes, seenMs int64 }

// recallArrivals begins the plan's count of incoming bytes.
func (p *planner) recallArrivals() {
	m := &p.in.Memory
	if m.arrivals == nil {
		m.arrivals = map[Add]arrival{}
	}
	for at, a := range m.arrivals {
		if p.in.NowMs-a.seenMs > arrivalMs {
			delete(m.arrivals, at)
		} else {
			p.incoming[at.Backend] += a.bytes
		}
	}
}

// expect counts a replica that is planned or cloning.
func (p *planner) expect(tablet *meta.Tablet, backend int64) {
	at, bytes := Add{tablet.ID, backend}, p.sizeOf(tablet)*arrivalFactor
	p.incoming[backend] += bytes - p.in.Memory.arrivals[at].bytes
	p.in.Memory.arrivals[at] = arrival{bytes, p.in.NowMs}
}

// takes reports whether a backend can take one more replica of a tablet.
func (p *planner) takes(b *meta.Backend, tablet *meta.Tablet) bool {
	return p.hasRoom(b, p.sizeOf(tablet)) && tablet.On(b.ID) < 0
}

// hasRoom reports whether a backend is fit for new replicas, and stays below the watermark with some more bytes.
func (p *planner) hasRoom(b *meta.Backend, bytes int64) bool {
	if b == nil || !b.InService() || p.in.Unheard[b.ID] || p.in.Suspects.Broken(b.ID) {
		return false
	}
	beat := p.in.Beats[b.ID]
	beat.AvailBytes -= p.incoming[b.ID] + bytes
	return !beat.Full(p.in.Limits.HighWatermark)
}

// sizeOf is what a clone of a tablet takes, as far as its replicas have reported.
func (p *planner) sizeOf(tablet *meta.Tablet) (bytes int64) {
	if p.in.Report == nil {
		return 0
	}
	for _, r := range tablet.Replicas {
		report, _ := p.in.Report(r.BackendID, tablet.ID, r.ID)
		bytes = max(bytes, report.GetBytes())
	}
	return bytes
}

// fits reports whether a backend keeps its headroom with a replica of a tablet.
func (b *balancer) fits(to *meta.Backend, tablet *meta.Tablet) bool {
	return b.hasRoom(to, b.sizeOf(tablet)+b.in.Beats[to.ID].TotalBytes*headroom/100)
}

// relieveAll moves replicas off the disks that are above the watermark. A small one would otherwise stay full, since it has the fewest bytes.
func (b *balancer) relieveAll() {
	m := &b.in.Memory
	for _, be := range m.backends {
		if b.in.NowMs >= m.reliefMs && be.InService() && b.in.Beats[be.ID].Full(b.in.Limits.HighWatermark) {
			b.relieve(be.ID)
		}
	}
	for _, from := range b.leaving {
		if b.in.Beats[from].Full(b.in.Limits.HighWatermark) {
			m.reliefMs = b.in.NowMs + reliefPauseMs
		}
	}
}

// relieve plans the moves that give a backend its headroom, each to the backend with the fewest bytes.
func (b *balancer) relieve(from int64) {
	excess := b.in.Beats[from].Beyond(b.in.Limits.HighWatermark - headroom)
	for at := range b.pieces {
		x := &b.pieces[at]
		for i, tablet := range x.part.Tablets {
			if excess <= 0 || b.moving >= b.in.Limits.MaxBalancing {
				return
			}
			if x.weight == 0 || x.sizes[i] == 0 {
				continue
			}
			var best *meta.Backend
			for _, to := range b.in.Memory.backends {
				if b.movable(x, tablet, from, to) && b.fits(to, tablet) && (best == nil || b.bytes.load[to.ID] < b.bytes.load[best.ID]) {
					best = to
				}
			}
			if best != nil {
				b.plan(x, i, from, best.ID)
				excess -= x.sizes[i]
			}
		}
	}
}
