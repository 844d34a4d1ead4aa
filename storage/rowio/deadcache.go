package rowio

import (
	"cmp"
	"slices"
	"sync"

	"dorisgo/storage/tablet"
)

// DeadCache keeps the dead rows of the tablets that queries read, so that the next query needs only the
// delete marks that have come since. It is safe for concurrent use.
type DeadCache struct {
	// Limit bounds its memory, in bytes.
	Limit int64

	mu      sync.Mutex
	tablets map[deadKey]*deadHistory
	bytes   int64
}

// deadKey names a generation of a replica's key index.
type deadKey struct {
	store *Store
	index string
}

func (r *Reader) deadKey() deadKey { return deadKey{r.Store, string(r.Index.Prefix)} }

// deadVersion has the dead rows of a tablet at a version.
type deadVersion struct {
	version int64
	rowsets []*tablet.Rowset
	sets    deadSets
}

type deadHistory struct {
	// versions has the newest first.
	versions []deadVersion
	bytes    int64
	// idle counts the calls of Age since its last use.
	idle int
}

const (
	// keptVersions is more than one, since queries do not arrive in the order of their versions.
	keptVersions = 3
	maxIdle      = 20
)

// Live is Reader.Live with the help of the cache.
func (c *DeadCache) Live(r *Reader) (*Live, error) {
	if !r.Unique() {
		return r.Live()
	}
	known := c.upTo(r.deadKey(), r.Version)
	if known.version != r.Version || !slices.Equal(known.rowsets, r.Rowsets) {
		sets, err := r.readDead(r.Rowsets, known)
		if err != nil {
			return nil, err
		}
		known = deadVersion{r.Version, r.Rowsets, sets}
		c.put(r.deadKey(), known)
	}
	return &Live{Reader: r, dead: known.sets, cache: c}, nil
}

// upTo returns the newest entry that is not above a version, or else an empty one.
func (c *DeadCache) upTo(key deadKey, version int64) deadVersion {
	c.mu.Lock()
	defer c.mu.Unlock()
	if h := c.tablets[key]; h != nil {
		h.idle = 0
		for _, v := range h.versions {
			if v.version <= version {
				return v
			}
		}
	}
	return deadVersion{}
}

func (c *DeadCache) put(key deadKey, v deadVersion) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.tablets == nil {
		c.tablets = map[deadKey]*deadHistory{}
	}
	h := cmp.Or(c.tablets[key], &deadHistory{})
	c.tablets[key] = h
	h.versions = append(slices.DeleteFunc(h.versions, func(o deadVersion) bool { return o.version == v.version }), v)
	slices.SortFunc(h.versions, func(a, b deadVersion) int { return cmp.Compare(b.version, a.version) })
	c.trim(h, keptVersions)
	if c.bytes > c.Limit {
		c.trim(h, 1)
	}
	if h.bytes > c.Limit {
		c.remove(key)
	}
	// At random: scans go through the tablets in turn, which defeats an order by last use.
	for other := range c.tablets {
		if c.bytes <= c.Limit {
			break
		}
		c.remove(other)
	}
}

// trim keeps the newest n versions of a tablet, and measures them. Like remove, it needs c.mu.
func (c *DeadCache) trim(h *deadHistory, n int) {
	h.versions = slices.Delete(h.versions, min(n, len(h.versions)), len(h.versions))
	var bytes int64
	var newer deadSets
	for _, v := range h.versions {
		bytes += partBytes * int64(4+len(v.sets))
		for rs, d := range v.sets {
			if d == nil || d == newer[rs] {
				continue
			}
			bytes += d.bytes
			if newer[rs] == nil || newer[rs].file != d.file {
				bytes += d.file.reserved
			}
		}
		newer = v.sets
	}
	c.bytes, h.bytes = c.bytes+bytes-h.bytes, bytes
}

func (c *DeadCache) remove(key deadKey) {
	c.bytes -= c.tablets[key].bytes
	delete(c.tablets, key)
}

// indexRoom is the memory that a new AddressIndex may take. A quarter stays free for sets, which save
// more time for their size.
func (c *DeadCache) indexRoom() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.Limit/4*3 - c.bytes
}

// reserve charges the size of a file's index to the cache. It reports false if there is no room.
func (c *DeadCache) reserve(key deadKey, f *mergedFile, bytes int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.tablets[key]
	if h == nil || c.bytes+bytes-f.reserved > c.Limit {
		return false
	}
	f.reserved = bytes
	c.trim(h, keptVersions)
	return true
}

// Age forgets the tablets that no query has read during the last maxIdle calls.
func (c *DeadCache) Age() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key, h := range c.tablets {
		h.idle++
		if h.idle > maxIdle {
			c.remove(key)
		}
	}
}

// Forget evicts a replica's entries after its delete marks were rebuilt.
func (c *DeadCache) Forget(s *Store) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key := range c.tablets {
		if key.store == s {
			c.remove(key)
		}
	}
}
