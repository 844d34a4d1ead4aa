package page

import (
	"maps"
	"sync"

	"dorisgo/internal/pulse"
	"dorisgo/rpc/bepb"
)

// past keeps the last report of each backend process, for each user who watches the page. Backends count
// their loads in memory, so without it a backend that dies would take its share out of the whole
// curve, and the remaining ones would seem to have raised the rate. It is safe for concurrent use.
type past struct {
	mu      sync.Mutex
	reports map[reporter]report
}

// reporter is one process of a backend, as a user sees it. A restarted backend is a new one.
type reporter struct {
	user      string
	backend   int64
	bootEpoch uint64
}

// report has a backend's seconds, newest first, and the Unix time at which it was asked.
type report struct {
	at      int64
	seconds []*bepb.LoadSecond
}

// add replaces a reporter's last report.
func (p *past) add(from reporter, r report) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.reports == nil {
		p.reports = map[reporter]report{}
	}
	p.reports[from] = r
}

// sum adds up a user's reports as of the Unix time now, newest second first, and forgets all that are too old to count.
func (p *past) sum(user string, now int64) []pulse.Second {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.reports, func(_ reporter, r report) bool { return now-r.at >= pulse.Window })
	sums := make([]pulse.Second, pulse.Window)
	for from, r := range p.reports {
		if from.user != user {
			continue
		}
		for i, s := range r.seconds {
			if age := i + int(now-r.at); age >= 0 && age < len(sums) {
				one := pulse.Second{Loads: s.Loads, Failed: s.Failed, Rows: s.Rows, Commits: s.Commits, DelayUs: s.DelayUs}
				copy(one.Latencies[:], s.Latencies)
				sums[age].Add(&one)
			}
		}
	}
	return sums
}
