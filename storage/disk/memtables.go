package disk

import (
	"context"
	"errors"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/retry"
)

const (
	// A root rests if it gets fewer than restBytes in restTime.
	restTime  = 5 * time.Second
	restBytes = 64 << 10
	// renewBytes of writes come before each renewal, so that it adds little to Pebble's own flushes.
	renewBytes = 64 << 20
)

// RenewMemTables frees the memory of Pebble's write buffers whenever a burst of writes is over, until ctx ends.
func (r *Root) RenewMemTables(ctx context.Context) {
	var seen, renewed uint64
	for retry.Sleep(ctx, restTime) && r.Err() == nil {
		written := r.DB.Metrics().WAL.BytesIn
		if written-seen < restBytes && written-renewed >= renewBytes && r.mayCompact() {
			renewed = written
			if err := renewMemTables(ctx, r.DB); err != nil && ctx.Err() == nil {
				r.Log.Warn("cannot flush the key-value store", "root", r.Path, "err", err)
			}
		}
		seen = written
	}
}

// renewMemTables leaves Pebble with two memtables whose pages were never touched. It would take turns with the
// same two for ever, but has to allocate new ones while iterators hold those. Of the released ones it keeps the last.
func renewMemTables(ctx context.Context, db *pebble.DB) (err error) {
	var held []*pebble.Iterator
	defer func() {
		for _, it := range held {
			err = errors.Join(err, it.Close())
		}
	}()
	for range 3 {
		it, err := db.NewIter(nil)
		if err != nil {
			return err
		}
		held = append(held, it)
		flushed, err := db.AsyncFlush()
		if err != nil {
			return err
		}
		select {
		case <-flushed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}
