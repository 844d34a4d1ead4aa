package bench

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/dustin/go-humanize"
)

// spell is a part of a long measurement. Its sizes are those at its end.
type spell struct {
	end  time.Duration
	rate float64
	// wait and read are the medians of the writers' requests and of the SELECT beside them.
	wait, read time.Duration
	gauges
	// allFiles are those of the server's directory, and raftBytes is its largest raft.db.
	allFiles, raftBytes int64
}

// watcher cuts a pass into spells.
type watcher struct {
	every  time.Duration
	gauges func() gauges
	dir    string
	say    func(string)

	spells []spell
	// These are of the pass when the last spell ended.
	since   time.Duration
	count   int64
	latency Histogram

	mu    sync.Mutex
	reads Histogram // of this spell
}

// look ends a spell if it is time.
func (w *watcher) look(p *pass) {
	if p.elapsed/w.every == w.since/w.every {
		return
	}
	s := spell{end: p.elapsed, gauges: w.gauges(), wait: p.latency.since(&w.latency).Quantile(0.5)}
	s.rate = float64(p.count-w.count) / (p.elapsed - w.since).Seconds()
	s.allFiles, s.raftBytes = survey(w.dir)
	w.mu.Lock()
	s.read, w.reads = w.reads.Quantile(0.5), Histogram{}
	w.mu.Unlock()
	w.spells, w.since, w.count, w.latency = append(w.spells, s), p.elapsed, p.count, p.latency

	line := fmt.Sprintf("%.0f s, %s/s", s.end.Seconds(), commas(s.rate))
	if s.rss > 0 {
		line += ", RSS " + humanize.Bytes(uint64(s.rss))
	}
	if s.tablets > 0 {
		line += fmt.Sprintf(", files %d, on disk %s", s.files, humanize.Bytes(uint64(s.diskBytes)))
	}
	w.say(line)
}

// survey looks through the directory of a running server, whose files come and go meanwhile.
func survey(dir string) (files, raftBytes int64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, gone error) error {
		if gone == nil && !e.IsDir() {
			files++
		}
		if gone == nil && e.Name() == "raft.db" {
			if info, err := e.Info(); err == nil {
				raftBytes = max(raftBytes, info.Size())
			}
		}
		return nil
	})
	return files, raftBytes
}

// soakPeriod is that of the SELECTs of a soak. It is in step with no usual interval.
const soakPeriod = 473 * time.Millisecond

func (w *watcher) noteRead(took time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reads.Add(took)
}

// soakTable is in Markdown, and empty unless the result is of a soak.
func (r *Result) soakTable() string {
	if len(r.spells) == 0 {
		return ""
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\n%s:\n\n| until s | rows/s | median wait ms | median SELECT ms | RSS MB | files of a tablet | all files | raft.db MB |\n|%s\n",
		r.name(), strings.Repeat("--:|", 8))
	for _, s := range r.spells {
		fmt.Fprintf(&b, "| %.0f | %s | %s | %s | %s | %d | %d | %s |\n", s.end.Seconds(), Figure(s.rate), Figure(s.wait.Seconds()*1e3),
			Figure(s.read.Seconds()*1e3), Figure(float64(s.rss)/1e6), s.files, s.allFiles, Figure(float64(s.raftBytes)/1e6))
	}
	return b.String()
}
