package keyrun

import (
	"container/list"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

// Cache has the pages and the open files of all runs of a backend.
type Cache struct {
	files
	// lender gives up as much memory as the pages take, so that one limit covers both caches.
	lender *pebble.Cache
	limit  int64
	bytes  atomic.Int64
	misses atomic.Uint32

	mu sync.Mutex
	// pages are in the order in which they are considered for eviction.
	pages list.List
	// loans each give one part in loanParts of the limit back to the lender.
	loans []func()
}

const loanParts = 32

// NewCache returns a cache that takes up to half of the memory of Pebble's.
func NewCache(lender *pebble.Cache) *Cache {
	return &Cache{lender: lender, limit: lender.MaxSize() / 2, files: files{open: map[*Run]*openFile{}, wake: make(chan struct{}, 1)}}
}

// page is in memory for as long as its slot has it. Its parent has that slot, so a hit takes no lock.
type page struct {
	data     []byte
	children []slot
	used     atomic.Bool
	// These are guarded by Cache.mu.
	slot  *slot
	place *list.Element
}

type slot struct{ atomic.Pointer[page] }

// get returns nil if the page is not in memory, or there is no slot.
func (s *slot) get() *page {
	if s == nil {
		return nil
	}
	p := s.Load()
	if p != nil && !p.used.Load() {
		p.used.Store(true)
	}
	return p
}

// child is nil for a page outside the cache.
func (p *page) child(i int) *slot {
	if p.children == nil {
		return nil
	}
	return &p.children[i]
}

func (p *page) bytes() int64 {
	const overhead = 128
	return int64(cap(p.data) + 8*len(p.children) + overhead)
}

// admits reports whether a page that was missed should be kept. A nearly full cache takes only a few:
// a batch passes through all sections of a run, and would evict each just before its next use.
func (c *Cache) admits() bool { return c.bytes.Load() < c.limit/8*7 || c.misses.Add(1)%32 == 0 }

func (c *Cache) put(s *slot, data []byte, children int) *page {
	p := &page{data: data, children: make([]slot, children), slot: s}
	c.mu.Lock()
	defer c.mu.Unlock()
	if other := s.Load(); other != nil {
		return other
	}
	s.Store(p)
	p.place = c.pages.PushBack(p)
	c.bytes.Add(p.bytes())
	for chances := c.pages.Len(); c.bytes.Load() > c.limit; chances-- {
		oldest := c.pages.Front().Value.(*page)
		used := oldest.used.Swap(false)
		if used && chances > 0 {
			c.pages.MoveToBack(oldest.place)
		} else {
			c.evict(oldest.slot)
		}
	}
	c.settleLoans()
	return p
}

// forget evicts all of a run.
func (c *Cache) forget(r *Run) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.evict(&r.root)
	c.evict(&r.image)
	c.settleLoans()
}

// evict takes a page's children too, which could not be found without it.
func (c *Cache) evict(s *slot) {
	p := s.Load()
	if p == nil {
		return
	}
	s.Store(nil)
	c.pages.Remove(p.place)
	c.bytes.Add(-p.bytes())
	for i := range p.children {
		c.evict(&p.children[i])
	}
}

func (c *Cache) settleLoans() {
	part := c.limit/loanParts + 1
	need := int(c.bytes.Load() / part)
	for len(c.loans) < need {
		c.loans = append(c.loans, c.lender.Reserve(int(part)))
	}
	for n := len(c.loans) - 1; n > need; n-- {
		c.loans[n]()
		c.loans = c.loans[:n]
	}
}
