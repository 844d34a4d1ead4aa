package tablescan

import (
	"cmp"
	"maps"
	"sync"
	"time"
	"unique"

	"dorisgo/storage/replica"
	"dorisgo/storage/tablet"
)

// Cache keeps what scans have read of rowsets, which never change. All of it was checked when it was
// read. It keeps no file open. The zero value is ready for concurrent use.
type Cache struct {
	// Limit is its size in bytes; 0 means 64 MiB. It must not change after the first use.
	Limit int64

	mu    sync.Mutex
	items map[key]*item
	bytes int64
	// uses counts the uses of items. sweeps has its values at the last calls of Sweep, the oldest first.
	uses   int64
	sweeps [boundsIdleTime / SweepEvery]int64
}

const (
	// SweepEvery is how often the owner of a Cache calls Sweep.
	SweepEvery = 10 * time.Second
	// idleTime lets an item outlast the pause of a dashboard that is refreshed once a minute.
	idleTime = 90 * time.Second
	// boundsIdleTime is for the small items by which scans skip files without reading their footers.
	boundsIdleTime = 15 * time.Minute
	// itemBytes is what an item takes besides its value.
	itemBytes = 192
)

// key names a rowset by its address, since a repair may put another file under the same id.
type key struct {
	rowset *tablet.Rowset
	kind   kind
	chunkID
	// as is set for a vector whose values were converted.
	as unique.Handle[conversion]
}

// chunkID names a column by its unique id, in one unit of a rowset.
type chunkID struct{ unit, column int32 }

type kind int

const (
	sumsKind kind = iota
	footerKind
	outlineKind
	extentsKind
	statsKind
	dictionaryKind
	vectorKind
	addressesKind
)

type item struct {
	value       any
	replica     replica.Handle
	bytes, used int64
}

// cached returns an item of a rowset, which load makes and measures if the cache lacks it.
func cached[T any](s *source, k key, load func() (T, int, error)) (T, error) {
	if v, ok := s.scan.cache.get(k).(T); ok {
		return v, nil
	}
	v, bytes, err := load()
	if err == nil {
		s.scan.cache.put(k, s.Tablet.Handle(), v, bytes)
	}
	return v, err
}

func (c *Cache) limit() int64 { return cmp.Or(c.Limit, 64<<20) }

func (c *Cache) get(k key) any {
	c.mu.Lock()
	defer c.mu.Unlock()
	it := c.items[k]
	if it == nil {
		return nil
	}
	c.uses++
	it.used = c.uses
	return it.value
}

func (c *Cache) put(k key, of replica.Handle, value any, bytes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	limit, size := c.limit(), int64(bytes)+itemBytes
	if c.items[k] != nil {
		c.remove(k)
	}
	if size > limit/2 {
		return
	}
	for c.bytes+size > limit {
		c.remove(c.victim())
	}
	if c.items == nil {
		c.items = map[key]*item{}
	}
	c.uses++
	c.items[k], c.bytes = &item{value, of, size, c.uses}, c.bytes+size
}

// victim is the item that has the most bytes times idle time, among a few random ones. In a strict
// order by last use, a repeated scan of a little more than the limit would find nothing.
func (c *Cache) victim() (worst key) {
	left, most := 5, -1.0
	for k, it := range c.items {
		if cost := float64(it.bytes) * float64(c.uses-it.used); cost > most {
			worst, most = k, cost
		}
		left--
		if left == 0 {
			break
		}
	}
	return worst
}

func (c *Cache) remove(k key) {
	c.bytes -= c.items[k].bytes
	delete(c.items, k)
}

// Sweep releases the items that are idle, and those of rowsets that were merged away, dropped or damaged.
func (c *Cache) Sweep() {
	// A replica's lock may be held across a write, for which scans of other tablets should not wait.
	retired := c.releaseIdle()
	maps.DeleteFunc(retired, func(rs *tablet.Rowset, h replica.Handle) bool { return !h.Retired(rs) })
	if len(retired) == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for k := range c.items {
		if _, gone := retired[k.rowset]; gone {
			c.remove(k)
		}
	}
}

// releaseIdle returns the rowsets of the other items.
func (c *Cache) releaseIdle() map[*tablet.Rowset]replica.Handle {
	c.mu.Lock()
	defer c.mu.Unlock()
	rowsets, before := map[*tablet.Rowset]replica.Handle{}, len(c.items)
	for k, it := range c.items {
		idle := c.sweeps[(boundsIdleTime-idleTime)/SweepEvery]
		if k.kind == outlineKind || k.kind == statsKind {
			idle = c.sweeps[0]
		}
		if it.used <= idle {
			c.remove(k)
		} else {
			rowsets[k.rowset] = it.replica
		}
	}
	if len(c.items) < before/2 {
		c.items = maps.Collect(maps.All(c.items)) // a map never shrinks
	}
	copy(c.sweeps[:], c.sweeps[1:])
	c.sweeps[len(c.sweeps)-1] = c.uses
	return rowsets
}
