package duck

import (
	"context"
	"errors"

	"dorisgo/doriserr"
	"dorisgo/internal/share"
)

// DuckDB has one memory limit for a whole instance, so one user's queries can take all of the memory. A query of
// another user that finds none starts over in a spare instance, which works on its callers' threads.
// The same holds for the limit on spilled data.

// newSpare returns a DB with an eighth of the memory and the spill limit of d, but with enough memory for a small query.
func (d *DB) newSpare() *DB {
	memory := d.opts.MemoryLimitBytes
	return d.sibling(Options{
		Dirs: d.opts.Dirs, MemoryLimitBytes: max(memory/8, min(memory, smallMemory)), Threads: 1, spare: true,
		TempDir: d.opts.TempDir, SpillLimitBytes: (d.opts.SpillLimitBytes + 7) / 8,
	})
}

// startSpare starts a query that has failed with cause once more, if another user may have taken its memory.
func (d *DB) startSpare(ctx context.Context, q *Query, cause error) (*Rows, error) {
	_, ofEngine := errors.AsType[*engineError](cause)
	if !ofEngine || !doriserr.Is(clientError(cause), doriserr.ExceededLimit) || share.User(ctx) == "" || !d.slots.Crowded(ctx) {
		return nil, cause
	}
	r, err := d.spare.start(ctx, q)
	if err != nil && ctx.Err() == nil {
		return nil, cause
	}
	return r, err
}
