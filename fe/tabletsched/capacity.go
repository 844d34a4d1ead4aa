package tabletsched

import (
	"slices"

	"dorisgo/meta"
)

// A heartbeat shows how full a disk was. One plan may add many replicas, and the end of each clone causes another plan, so
// by heartbeats alone a small disk would get all that it is offered. So new replicas count from their plan until some time after their clone.

const (
	// arrivalMs is how long after its clone a replica may be missing from its backend's heartbeat.
	arrivalMs = 10_000
	// arrivalFactor leaves a new replica room for its first merges.
	arrivalFactor = 2
)

// arrival is a new replica, and when it was last planned or cloning.
type arrival struct{ bytes, seenMs int64 }

// recallArrivals begins the plan's count of incoming bytes.
func (p *planner) recallArrivals() {
	m := p.in.Memory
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
	return p.hasRoom(b, p.sizeOf(tablet)) && !slices.ContainsFunc(tablet.Replicas, func(r meta.Replica) bool { return r.BackendID == b.ID })
}

// hasRoom reports whether a backend is fit for new replicas, and stays below the watermark with some more bytes.
func (p *planner) hasRoom(b *meta.Backend, bytes int64) bool {
	if b == nil || !b.InService() || p.in.Suspects.Broken(b.ID) {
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
