package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"dorisgo/internal/share"
)

// Spool takes results out of the engine, so that a client that reads slowly keeps no
// place there, no memory of it and no tablet pinned. What does not fit into memory
// goes to files without a name. The zero value keeps nothing in files.
type Spool struct {
	// Dir takes the files.
	Dir string
	// Files is how many bytes all results may have in files, as things are now; nil
	// is none.
	Files func() int64

	memory, disk atomic.Int64
	// byUser has each user's part of memory, as an *atomic.Int64.
	byUser sync.Map
}

const (
	// spoolMemory is what all results may have in memory.
	spoolMemory = 64 << 20
	// userMemory is what the results of one user may have in memory even if other users have taken all room.
	userMemory = 4 << 20
)

// reserve takes n bytes for a result that has own, unless that left less to the others
// than the result has: so there is always some left, however many there are.
func reserve(used *atomic.Int64, limit, own, n int64) bool {
	if own+n > limit-used.Load()-n {
		return false
	}
	used.Add(n)
	return true
}

// result is the blocks of one result between the query, which adds them, and the
// client's stream, which takes them.
type result struct {
	s *Spool
	// ofUser is the entry in s.byUser.
	ofUser *atomic.Int64
	// more and room have a token when a block or the end came, or one was taken.
	more, room chan struct{}

	mu sync.Mutex
	// blocks are older than those in the file.
	blocks   [][]byte
	inMemory int64
	// file has blocks of sizes between read and written.
	file          *os.File
	sizes         []int
	read, written int64
	// err is set at the end: io.EOF, or why the query failed.
	err error
}

func (s *Spool) result(ctx context.Context) *result {
	ofUser, _ := s.byUser.LoadOrStore(share.User(ctx), new(atomic.Int64))
	return &result{s: s, ofUser: ofUser.(*atomic.Int64), more: make(chan struct{}, 1), room: make(chan struct{}, 1)}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// add gives a block away. It waits while there is no room for it.
func (r *result) add(ctx context.Context, p []byte) error {
	for {
		switch kept, err := r.keep(p); {
		case err != nil:
			return err
		case kept:
			signal(r.more)
			return nil
		}
		select {
		case <-r.room:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (r *result) keep(p []byte) (bool, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := int64(len(p))
	if r.written == 0 {
		assured := len(r.blocks) == 0 || r.ofUser.Load()+n <= userMemory // one block always has a place
		if assured {
			r.s.memory.Add(n)
		}
		if assured || reserve(&r.s.memory, spoolMemory, r.inMemory, n) {
			r.ofUser.Add(n)
			r.blocks, r.inMemory = append(r.blocks, p), r.inMemory+n
			return true, nil
		}
	}
	if r.s.Files == nil || !reserve(&r.s.disk, r.s.Files(), r.written, n) {
		return false, nil
	}
	r.written += n
	r.sizes = append(r.sizes, len(p))
	if err := r.open(); err != nil {
		return false, err
	}
	if _, err := r.file.WriteAt(p, r.written-n); err != nil {
		return false, fmt.Errorf("cannot buffer a result for its client: %w", err)
	}
	return true, nil
}

// open makes the file, whose name is gone at once: nothing is left after a crash.
func (r *result) open() (err error) {
	if r.file != nil {
		return nil
	}
	if r.file, err = os.CreateTemp(r.s.Dir, "result-*"); err != nil {
		return fmt.Errorf("cannot buffer a result for its client: %w", err)
	}
	return os.Remove(r.file.Name())
}

// end notes that no block comes any more, and why.
func (r *result) end(err error) {
	r.mu.Lock()
	r.err = cmp.Or(err, io.EOF)
	r.mu.Unlock()
	signal(r.more)
}

// next is the next block, or the reason why there is none: io.EOF after the last. A
// failure comes before the blocks that are still there.
func (r *result) next() ([]byte, error) {
	for {
		if p, err := r.take(); p != nil || err != nil {
			signal(r.room)
			return p, err
		}
		<-r.more
	}
}

func (r *result) take() ([]byte, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.err != nil && !errors.Is(r.err, io.EOF):
		return nil, r.err
	case len(r.blocks) > 0:
		p := r.blocks[0]
		r.blocks[0] = nil
		r.blocks, r.inMemory = r.blocks[1:], r.inMemory-int64(len(p))
		r.s.memory.Add(-int64(len(p)))
		r.ofUser.Add(-int64(len(p)))
		return p, nil
	case r.read < r.written:
		return r.load()
	}
	return nil, r.err
}

// load reads a block from the file, which is emptied after the last.
func (r *result) load() ([]byte, error) {
	p := make([]byte, r.sizes[0])
	if _, err := r.file.ReadAt(p, r.read); err != nil {
		return nil, fmt.Errorf("cannot read a result back: %w", err)
	}
	r.read, r.sizes = r.read+int64(len(p)), r.sizes[1:]
	if r.read < r.written {
		return p, nil
	}
	r.s.disk.Add(-r.written)
	r.read, r.written = 0, 0
	if err := r.file.Truncate(0); err != nil {
		return nil, fmt.Errorf("cannot empty the file of a result: %w", err)
	}
	return p, nil
}

// close gives everything back. No one adds or takes any more.
func (r *result) close() {
	r.s.memory.Add(-r.inMemory)
	r.ofUser.Add(-r.inMemory)
	r.s.disk.Add(-r.written)
	if r.file != nil {
		_ = r.file.Close() // no one needs what it had
	}
}
