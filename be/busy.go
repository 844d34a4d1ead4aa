package be

import "time"

const (
	// busyShare is the use of the processors from which requests slow each other down.
	busyShare = 0.7
	// busyFor outlasts the relief that other zones bring, or the work would swing back at once.
	busyFor = 30 * time.Second
)

// workload decides whether a backend needs the help of other zones. One goroutine uses it.
type workload struct {
	// used is the CPU time for each processor at the last sample.
	used               time.Duration
	sampled, busyUntil time.Time
}

// sample reports whether the backend counts as busy. A lone request would be no faster elsewhere.
func (w *workload) sample(used time.Duration, requests int, queued bool) (busy bool) {
	now := time.Now()
	share := float64(used-w.used) / float64(now.Sub(w.sampled))
	w.used, w.sampled = used, now
	if queued || requests > 1 && share >= busyShare {
		w.busyUntil = now.Add(busyFor)
	}
	return now.Before(w.busyUntil)
}

func (n *Node) sampleWorkload(w *workload) (busy bool) {
	if n.cfg.CPUTime == nil {
		return false
	}
	queue := &n.executor.Queue
	loads := max(n.inflight.Count(), n.requests.Count()) // some loads count as both
	return w.sample(n.cfg.CPUTime(), loads+queue.Len(), queue.Len() > queue.Slots)
}
