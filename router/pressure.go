package router

import (
	"sync"
	"time"
)

// spreadAt is how many groups' worth of bytes in one interval saturate a BE,
// maxWindow how many seconds are counted of longer intervals.
const (
	spreadAt  = 4
	maxWindow = 600
)

// Pressure counts what groups bring to their tables, on the leader, which hears of
// every commit. It is safe for concurrent use; its zero value is ready.
type Pressure struct {
	mu     sync.Mutex
	tables map[int64]*window
}

// Add counts a group of a table: its bytes in memory, and the table's
// group_commit_interval_ms and group_commit_data_bytes.
func (p *Pressure) Add(table, bytes int64, intervalMs, dataBytes int32, now time.Time) {
	p.add(table, bytes, spreadAt*int64(dataBytes), min(int64(intervalMs)/1000+1, maxWindow), now)
}

// AddRate is Add for a table that gets one more BE for each perSecond of its work, on average over some time.
func (p *Pressure) AddRate(table, work, perSecond int64, over time.Duration, now time.Time) {
	seconds := min(int64(over/time.Second)+1, maxWindow)
	p.add(table, work, perSecond*seconds, seconds, now)
}

func (p *Pressure) add(table, size, perBackend, seconds int64, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w := p.tables[table]
	if w == nil {
		if p.tables == nil {
			p.tables = map[int64]*window{}
		}
		w = &window{}
		p.tables[table] = w
	}
	w.perBackend = perBackend
	w.add(now, seconds, size)
}

// Spread is over how many BEs the loads of saturated tables go. Tables without
// groups in their last interval are forgotten.
func (p *Pressure) Spread(now time.Time) map[int64]int32 {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := map[int64]int32{}
	for id, w := range p.tables {
		w.add(now, int64(len(w.buckets)), 0)
		if w.sum == 0 {
			delete(p.tables, id)
		} else if n := w.sum / max(w.perBackend, 1); n > 0 {
			out[id] = int32(min(1+n, 1<<20))
		}
	}
	return out
}

// window counts bytes in buckets of a second.
type window struct {
	perBackend int64
	second     int64
	buckets    []int64
	sum        int64
}

// add counts size at now, in a window of the last n seconds.
func (w *window) add(now time.Time, n, size int64) {
	sec := now.Unix()
	if int64(len(w.buckets)) != n {
		w.buckets = make([]int64, n)
		w.sum, w.second = 0, sec
	}
	for ; w.second < sec; w.second++ {
		if sec-w.second > n {
			clear(w.buckets)
			w.sum, w.second = 0, sec
			break
		}
		i := (w.second + 1) % n
		w.sum -= w.buckets[i]
		w.buckets[i] = 0
	}
	w.buckets[w.second%n] += size
	w.sum += size
}
