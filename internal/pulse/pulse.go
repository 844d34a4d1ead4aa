// Package pulse counts the loads and commits of each table, second by second, for the curves of the
// web page. It needs no goroutine: a second's slot is cleared when it is used again.
package pulse

import (
	"math"
	"sync"
	"time"
)

// Window is how many whole seconds are remembered.
const Window = 120

// NoTable stands for the id of a table that does not exist.
const NoTable = 0

// Latencies counts durations. Bucket i begins at shortest·2^(i/perDoubling); the first
// and the last one also take what is beyond them. Nodes exchange the buckets.
type Latencies [64]uint32

const (
	shortest    = 100 * time.Microsecond
	perDoubling = 3
)

func bucket(d time.Duration) int {
	return min(int(perDoubling*math.Log2(float64(max(d, shortest))/float64(shortest))), len(Latencies{})-1)
}

// Quantile estimates the duration that a share q of all stay below; 0 if there are none.
func (l *Latencies) Quantile(q float64) time.Duration {
	var rank float64
	for _, n := range l {
		rank += float64(n)
	}
	rank *= q
	for i, n := range l {
		if n > 0 && rank <= float64(n) {
			return time.Duration(float64(shortest) * math.Exp2((float64(i)+rank/float64(n))/perDoubling))
		}
		rank -= float64(n)
	}
	return 0
}

// Second is the loads that were answered in one second. Failed ones count in Failed alone.
type Second struct {
	Loads, Failed, Rows int64
	Latencies           Latencies
	// Commits ended in this second. DelayUs is the longest time that a load of theirs took from its arrival to its commit.
	Commits, DelayUs int64
}

// Add adds other loads.
func (s *Second) Add(o *Second) {
	s.Loads, s.Failed, s.Rows = s.Loads+o.Loads, s.Failed+o.Failed, s.Rows+o.Rows
	s.Commits += o.Commits
	s.DelayUs = max(s.DelayUs, o.DelayUs)
	for i, n := range &o.Latencies {
		s.Latencies[i] += n
	}
}

// Tables has the recent loads of tables. The zero value is ready for concurrent use.
type Tables struct {
	mu sync.Mutex
	// slots has the whole seconds and the present one.
	slots [Window + 1]slot
}

type slot struct {
	unix   int64
	tables map[int64]*Second
}

// Add counts a load that began at start and is answered now.
func (t *Tables) Add(table int64, start time.Time, rows int64, stored bool) {
	now := time.Now()
	took := bucket(now.Sub(start))
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.second(table, now.Unix())
	if !stored {
		s.Failed++
		return
	}
	s.Loads++
	s.Rows += rows
	s.Latencies[took]++
}

// AddCommit counts a commit that ends now, and whose first load arrived at first. That is zero if it is not known.
func (t *Tables) AddCommit(table int64, first time.Time) {
	now := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.second(table, now.Unix())
	s.Commits++
	if !first.IsZero() {
		s.DelayUs = max(s.DelayUs, now.Sub(first).Microseconds())
	}
}

// second returns a table's counts of the present second. t.mu is held.
func (t *Tables) second(table, unix int64) *Second {
	at := t.slot(unix)
	if at.unix != unix || at.tables == nil {
		*at = slot{unix, map[int64]*Second{}}
	}
	s := at.tables[table]
	if s == nil {
		s = &Second{}
		at.tables[table] = s
	}
	return s
}

func (t *Tables) slot(unix int64) *slot { return &t.slots[uint64(unix)%uint64(len(t.slots))] }

// Each visits the whole seconds in which a table had loads; the newest has age 0. Loads
// wait for visit, which must not keep s.
func (t *Tables) Each(visit func(table int64, age int, s *Second)) {
	newest := time.Now().Unix() - 1
	for age := range Window {
		unix := newest - int64(age)
		t.mu.Lock()
		if at := t.slot(unix); at.unix == unix {
			for table, s := range at.tables {
				visit(table, age, s)
			}
		}
		t.mu.Unlock()
	}
}
