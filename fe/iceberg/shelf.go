package feiceberg

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// Above softBytes, snapshots that nobody has used for idleTime are evicted; above hardBytes, any are.
	softBytes, hardBytes = 128 << 20, 512 << 20
	idleTime             = 2 * time.Minute
	// readTime is how long a snapshot stays after a use, whatever is known of its pins: readers
	// of its files renew those on the backends.
	readTime = 15 * time.Minute
)

// shelf keeps snapshots while their files are pinned, in bounded memory.
type shelf struct {
	mu sync.Mutex
	// tables have their entries in the order in which they were made.
	tables map[int64][]*entry
	// holders counts the entries that have a part.
	holders map[*part]int
	bytes   int64
}

// entry is a snapshot on the shelf.
type entry struct {
	*snapshot
	used time.Time
	// pins are the latest of each user.
	pins map[string]pin
}

func (e *entry) pinnedAt(t time.Time) bool {
	for _, p := range e.pins {
		if p.until.After(t) {
			return true
		}
	}
	return false
}

func (h *shelf) size() int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.bytes
}

// find returns the newest snapshot of a table that matches, or nil.
func (h *shelf) find(table int64, matches func(*snapshot) bool) *snapshot {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range slices.Backward(h.tables[table]) {
		if matches(e.snapshot) {
			return e.snapshot
		}
	}
	return nil
}

// readable are the snapshots of a table whose files are known to be pinned, newest first.
func (h *shelf) readable(table int64) (out []*snapshot) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	for _, e := range slices.Backward(h.tables[table]) {
		if e.pinnedAt(now) {
			out = append(out, e.snapshot)
		}
	}
	return out
}

func (h *shelf) add(s *snapshot) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.tables == nil {
		h.tables, h.holders = map[int64][]*entry{}, map[*part]int{}
	}
	now := time.Now()
	h.tables[s.table] = append(h.tables[s.table], &entry{snapshot: s, used: now, pins: map[string]pin{}})
	h.bytes += s.size()
	for _, p := range s.parts {
		if h.holders[p]++; h.holders[p] == 1 {
			h.bytes += p.bytes
		}
	}
	if h.bytes <= softBytes {
		return
	}
	for _, e := range h.byUse() {
		if e.snapshot != s && (h.bytes > hardBytes || h.bytes > softBytes && now.Sub(e.used) >= idleTime) {
			h.remove(e)
		}
	}
}

// use calls f with the entry of s, if it still has one.
func (h *shelf) use(s *snapshot, f func(*entry)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range slices.Backward(h.tables[s.table]) {
		if e.snapshot == s {
			e.used = time.Now()
			f(e)
			return
		}
	}
}

// pinned notes that a user has pinned the files of s.
func (h *shelf) pinned(s *snapshot, user string, p pin) {
	h.use(s, func(e *entry) { e.pins[user] = p })
}

// pinOf is a user's pin of s, if there is one.
func (h *shelf) pinOf(s *snapshot, user string) (p pin, ok bool) {
	h.use(s, func(e *entry) { p, ok = e.pins[user] })
	return p, ok
}

// renewed notes that a user's pin lasts longer.
func (h *shelf) renewed(table int64, user string, p pin) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range h.tables[table] {
		if old, ok := e.pins[user]; ok && old.moment == p.moment {
			e.pins[user] = p
		}
	}
}

// touch notes a use of s.
func (h *shelf) touch(s *snapshot) { h.use(s, func(*entry) {}) }

// sweep forgets what has expired.
func (h *shelf) sweep() {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	for _, e := range h.byUse() {
		if now.Sub(e.used) >= readTime && !e.pinnedAt(now) {
			h.remove(e)
		}
	}
}

// byUse are all entries, the least recently used first. It needs h.mu, as remove does.
func (h *shelf) byUse() []*entry {
	all := slices.Concat(slices.Collect(maps.Values(h.tables))...)
	slices.SortFunc(all, func(a, b *entry) int { return cmp.Or(a.used.Compare(b.used), cmp.Compare(a.Sequence, b.Sequence)) })
	return all
}

func (h *shelf) remove(e *entry) {
	if h.tables[e.table] = slices.DeleteFunc(h.tables[e.table], func(other *entry) bool { return other == e }); len(h.tables[e.table]) == 0 {
		delete(h.tables, e.table)
	}
	h.bytes -= e.size()
	for _, p := range e.parts {
		if h.holders[p]--; h.holders[p] == 0 {
			h.bytes -= p.bytes
			delete(h.holders, p)
		}
	}
}
