package bench

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"time"

	"dorisgo/internal/retry"
)

// gauges are what a server holds at one moment. Zero is unknown.
type gauges struct {
	rss int64
	// files are those of the tablet that has most.
	files              int64
	tablets, diskBytes int64
	// allocated is all that Go has allocated so far.
	allocated int64
}

// gauges leaves out a process that does not answer: a measurement shows that by itself.
func (t *Target) gauges(ctx context.Context) gauges {
	var g gauges
	for _, pid := range t.PIDs {
		g.rss += rssOf(pid)
	}
	for _, addr := range t.Metrics {
		text, err := Fetch(ctx, addr, "/metrics", "")
		if err != nil {
			continue
		}
		g.files = max(g.files, metric(text, "dorisgo_be_tablet_max_files"))
		g.tablets += metric(text, "dorisgo_be_tablets")
		g.diskBytes += metric(text, "doris_be_disks_local_used_capacity")
		g.allocated += metric(text, "go_memstats_alloc_bytes_total")
	}
	return g
}

// metric adds up the series of one name in Prometheus' text format.
func metric(text, name string) int64 {
	var sum float64
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, name+" ") || strings.HasPrefix(line, name+"{") {
			line = strings.TrimSpace(line)
			if v, err := strconv.ParseFloat(line[strings.LastIndexByte(line, ' ')+1:], 64); err == nil {
				sum += v
			}
		}
	}
	return int64(sum)
}

// sampler reads a server's gauges once a second, away from the thread that sends requests.
type sampler struct {
	read func() gauges
	end  func()

	mu                 sync.Mutex
	first, last        gauges
	mostFiles, mostRSS int64
}

func startSampler(ctx context.Context, read func() gauges) *sampler {
	s := &sampler{read: read}
	s.sample()
	s.first = s.last
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for retry.Sleep(ctx, time.Second) {
			s.sample()
		}
	})
	s.end = func() { cancel(); running.Wait() }
	return s
}

func (s *sampler) sample() gauges {
	g := s.read()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last, s.mostFiles, s.mostRSS = g, max(s.mostFiles, g.files), max(s.mostRSS, g.rss)
	return g
}

func (s *sampler) latest() gauges {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last
}

// finish ends the sampling and puts what it saw into a result that has its count.
func (s *sampler) finish(r *Result) {
	s.end()
	s.sample()
	r.FilesIdle, r.MostFiles, r.PeakRSS = s.last.files, s.mostFiles, s.mostRSS
	if s.first.allocated > 0 {
		r.Allocated = per(float64(max(0, s.last.allocated-s.first.allocated)), r.Count)
	}
}

func per(total float64, n int64) float64 {
	if n == 0 {
		return 0
	}
	return total / float64(n)
}

const (
	// A server is idle once it has used at most a tenth of a core per process in each idleStep of idleSpell.
	idleStep  = 200 * time.Millisecond
	idleSpell = 2 * time.Second
	// longestRest is how long dorisgo's compaction pauses at most.
	longestRest = 10 * time.Second
)

// payDebt waits for the work that a server has put off. It returns the server's CPU time when that
// ended, how long it took, and whether it did end within limit. Compaction rests as long as it
// has worked, so each spell of work asks for a longer silence.
func payDebt(ctx context.Context, limit time.Duration, processes int, cpu func() time.Duration) (used, took time.Duration, idle bool) {
	start := time.Now()
	used = cpu()
	// The nodes of an idle cluster still exchange heartbeats and probes.
	noise := time.Duration(processes) * idleStep / 10
	var worked, silent time.Duration
	for last := used; time.Since(start) < limit+silent && retry.Sleep(ctx, idleStep); {
		now := cpu()
		if now-last > noise {
			if silent >= time.Second {
				worked = 0
			}
			used, took, worked, silent = now, time.Since(start), worked+idleStep, 0
		} else if silent += idleStep; silent >= idleSpell+min(worked, longestRest) {
			return used, took, true
		}
		last = now
	}
	return used, took, false
}
