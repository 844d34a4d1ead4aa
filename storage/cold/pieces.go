package cold

import (
	"sync"
	"time"

	"dorisgo/internal/filesum"
	"dorisgo/storage/rowset"
)

// pieceLife is how long a piece waits for its readers. The cache of scans keeps what is read again and again.
const pieceLife = time.Minute

// piece is what one request brings: the blocks of an object from first up to end.
type piece struct {
	object     rowset.ID
	first, end int64
	askedAt    time.Time

	// done is closed once the fields below are set.
	done chan struct{}
	data []byte
	err  error
	// abandoned says that the reader who asked for it has given up, so that the others must ask again.
	abandoned bool
}

func (p *piece) bytes() int64 { return (p.end - p.first) * filesum.BlockBytes }

func (p *piece) copyTo(dst []byte, at int64) (int, error) {
	if p.err != nil {
		return 0, p.err
	}
	return copy(dst, p.data[at-p.first*filesum.BlockBytes:]), nil
}

// pieceCache has the pieces that were asked for last, whether they have arrived or not. The zero value is ready for concurrent use.
type pieceCache struct {
	mu      sync.Mutex
	byBlock map[blockKey]*piece
	// queue has the oldest first, and bytes is its size.
	queue []*piece
	bytes int64
}

type blockKey struct {
	object rowset.ID
	block  int64
}

// claim returns the piece that has a block. If it is fresh, it reaches at most to the block end, and the caller must finish it.
func (c *pieceCache) claim(object rowset.ID, block, end, limit int64) (_ *piece, fresh bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.byBlock[blockKey{object, block}]; p != nil {
		return p, false
	}
	if c.byBlock == nil {
		c.byBlock = map[blockKey]*piece{}
	}
	p := &piece{object: object, first: block, end: block, askedAt: time.Now(), done: make(chan struct{})}
	for ; p.end < end && c.byBlock[blockKey{object, p.end}] == nil; p.end++ {
		c.byBlock[blockKey{object, p.end}] = p
	}
	c.queue, c.bytes = append(c.queue, p), c.bytes+p.bytes()
	for c.bytes > limit {
		c.dropOldest()
	}
	return p, true
}

// lacks reports whether nobody has asked for the byte at an offset.
func (c *pieceCache) lacks(object rowset.ID, at int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byBlock[blockKey{object, at / filesum.BlockBytes}] == nil
}

// finish wakes the readers of a piece. One without data is forgotten, so that the next read asks again.
func (c *pieceCache) finish(p *piece, data []byte, err error, abandoned bool) {
	if data == nil {
		c.mu.Lock()
		c.forget(p)
		c.mu.Unlock()
	}
	p.data, p.err, p.abandoned = data, err, abandoned
	close(p.done)
}

func (c *pieceCache) sweep() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.queue) > 0 && time.Since(c.queue[0].askedAt) > pieceLife {
		c.dropOldest()
	}
}

// dropOldest and forget are called with c.mu held.
func (c *pieceCache) dropOldest() {
	c.forget(c.queue[0])
	c.bytes -= c.queue[0].bytes()
	c.queue[0] = nil
	c.queue = c.queue[1:]
}

func (c *pieceCache) forget(p *piece) {
	for block := p.first; block < p.end; block++ {
		if k := (blockKey{p.object, block}); c.byBlock[k] == p {
			delete(c.byBlock, k)
		}
	}
}
