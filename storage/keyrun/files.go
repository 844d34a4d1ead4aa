package keyrun

import (
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// maxOpenFiles is how many files stay open after their readers have finished.
const maxOpenFiles = 256

// files has the runs whose files are open, or wait to be removed.
type files struct {
	wake chan struct{}

	filesMu sync.Mutex
	open    map[*Run]*openFile
	garbage []*Run
}

type openFile struct {
	vfs.File
	readers int
}

// acquire returns a run's file, which stays open until release.
func (c *files) acquire(r *Run) (vfs.File, error) {
	r.mu.Lock() // so that a slow disk holds up only the readers of this run
	defer r.mu.Unlock()
	c.filesMu.Lock()
	f := c.open[r]
	if f != nil {
		f.readers++
	}
	c.filesMu.Unlock()
	if f != nil {
		return f.File, nil
	}
	file, err := r.set.FS.Open(r.set.path(r.id))
	if err != nil {
		return nil, err
	}
	c.filesMu.Lock()
	defer c.filesMu.Unlock()
	c.open[r] = &openFile{file, 1}
	return file, nil
}

func (c *files) release(r *Run) {
	c.filesMu.Lock()
	defer c.filesMu.Unlock()
	c.open[r].readers--
	if len(c.open) > maxOpenFiles {
		c.closeIfIdle(r)
	}
}

func (c *files) closeIfIdle(r *Run) {
	if f := c.open[r]; f != nil && f.readers == 0 {
		_ = f.Close() // it was only read
		delete(c.open, r)
	}
}

// CloseIdle closes the files that nobody reads at the moment.
func (c *files) CloseIdle() {
	c.filesMu.Lock()
	defer c.filesMu.Unlock()
	for r := range c.open {
		c.closeIfIdle(r)
	}
}

// discard leaves a file to RemoveGarbage: to remove a large one takes too long for a publish or a query.
func (c *files) discard(r *Run) {
	c.filesMu.Lock()
	defer c.filesMu.Unlock()
	c.closeIfIdle(r)
	c.garbage = append(c.garbage, r)
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// HasGarbage receives when RemoveGarbage has work.
func (c *files) HasGarbage() <-chan struct{} { return c.wake }

// RemoveGarbage removes the files that no record names and no reader has any more.
func (c *files) RemoveGarbage() {
	c.filesMu.Lock()
	garbage := c.garbage
	c.garbage = nil
	c.filesMu.Unlock()
	for _, r := range garbage {
		r.remove()
	}
}
