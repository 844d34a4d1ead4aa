package page

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"dorisgo/internal/parallel"
	"dorisgo/internal/pulse"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

const (
	// allTables takes the place of the name of a user who may load all tables. Such users share their reports.
	allTables = ""
	// RecordPause is the time between calls of Record, and so how much of a dead backend's past may be missing if no page was open.
	RecordPause = 5 * time.Second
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

// Record collects the reports of all tables, for the pages that are opened after a backend has died.
func (p *Page) Record(ctx context.Context) {
	var ids []int64
	p.cfg.Catalog.View(func(st *meta.State) {
		if all := st.Backends(); len(all) == 1 && p.cfg.Backends.Local(all[0]) != nil { // a standalone dies as one
			return
		}
		for _, t := range st.Tables(0) {
			ids = append(ids, t.ID)
		}
	})
	if ids != nil {
		p.past.ask(ctx, &p.cfg, allTables, ids, time.Now().Unix())
	}
}

// ask gets the backends' reports of a user's tables at the Unix time now, and keeps them. A reply is nil if its backend does not answer.
func (p *past) ask(ctx context.Context, cfg *Config, user string, ids []int64, now int64) (backends []*meta.Backend, replies []*bepb.StatusReply) {
	ctx, cancel := context.WithTimeout(ctx, backendTime)
	defer cancel()
	if user == allTables { // such a user finds all failed loads under Errors
		ids = append(slices.Clip(ids), pulse.NoTable)
	}
	cfg.Catalog.View(func(st *meta.State) { backends = st.Backends() })
	return backends, parallel.Map(backends, func(b *meta.Backend) *bepb.StatusReply {
		if !b.Alive {
			return nil
		}
		r, err := cfg.Backends.Status(ctx, b, ids...)
		if err != nil { // it names addresses, which are not for every user
			return nil
		}
		p.add(reporter{user, b.ID, b.BootEpoch}, report{now, r.Seconds})
		return r
	})
}

// add replaces a reporter's last report, and forgets all that are too old to count.
func (p *past) add(from reporter, r report) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.reports == nil {
		p.reports = map[reporter]report{}
	}
	maps.DeleteFunc(p.reports, func(_ reporter, old report) bool { return r.at-old.at >= pulse.Window })
	p.reports[from] = r
}

// sum adds up a user's reports as of the Unix time now, newest second first.
func (p *past) sum(user string, now int64) []pulse.Second {
	p.mu.Lock()
	defer p.mu.Unlock()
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
