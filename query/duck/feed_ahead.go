package duck

import (
	"context"
	"log/slog"
	"runtime"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"dorisgo/block"
	"dorisgo/doriserr"
)

// maxAhead bounds the units that a feed reads at a time for one thread, and so their memory.
const maxAhead = 8

// ReadAhead makes a feed read several units side by side while it has only one reader. The engine scans a feed with one thread
// when it keeps the order of the rows. The logger takes the stack of a panic.
func (f *Feed) ReadAhead(logger *slog.Logger) {
	open, readers := f.Open, new(atomic.Int32)
	f.Open = func(columns []int) UnitReader {
		readers.Add(1)
		return &aheadReader{open: func() UnitReader { return open(columns) }, units: f.Units, readers: readers, logger: logger}
	}
}

type aheadReader struct {
	open  func() UnitReader
	units int
	// readers counts those of the feed that are open.
	readers *atomic.Int32
	logger  *slog.Logger
	// blocks has the units from first on, each in the memory of one of the workers.
	first   int
	blocks  []*block.Block
	workers []UnitReader
}

// Read implements UnitReader. It begins with few units, since a LIMIT may need no more.
func (r *aheadReader) Read(ctx context.Context, unit int) (*block.Block, error) {
	if i := unit - r.first; i >= 0 && i < len(r.blocks) {
		return r.blocks[i], nil
	}
	n := 1
	if r.readers.Load() == 1 {
		n = min(1+unit/2, r.units-unit, runtime.GOMAXPROCS(0), maxAhead)
	}
	for len(r.workers) < n {
		r.workers = append(r.workers, r.open())
	}
	if n == 1 {
		r.blocks = nil
		return r.workers[0].Read(ctx, unit)
	}
	var reads errgroup.Group
	r.first, r.blocks = unit, make([]*block.Block, n)
	for i := range n {
		reads.Go(func() (err error) {
			defer doriserr.Catch(r.logger, &err)
			r.blocks[i], err = r.workers[i].Read(ctx, unit+i)
			return err
		})
	}
	err := reads.Wait()
	return r.blocks[0], err
}

// Close implements UnitReader.
func (r *aheadReader) Close() {
	r.readers.Add(-1)
	for _, w := range r.workers {
		w.Close()
	}
}
