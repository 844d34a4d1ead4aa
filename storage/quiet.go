package storage

import (
	"context"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/replica"
)

const shortestRest, longestRest = 10 * time.Millisecond, time.Minute

// restAfter paces work that can wait: it sleeps three times as long as a step took. Thousands of
// tablets may fall quiet at once, as after a backfill or a start.
func restAfter(ctx context.Context, start time.Time) {
	retry.Sleep(ctx, min(max(3*time.Since(start), shortestRest), longestRest))
}

// runQuiet flushes and merges the tablets that the sweep has found quiet.
func (e *Engine) runQuiet(ctx context.Context) error {
	for e.quiet.Await(ctx) {
		for _, id := range e.quiet.Take() {
			if t := e.tablets.get(id); t != nil {
				e.settle(ctx, t)
			}
		}
	}
	return nil
}

func (e *Engine) settle(ctx context.Context, t *replica.Replica) {
	for ctx.Err() == nil {
		start := time.Now()
		did, err := t.Settle(ctx)
		if !did && err == nil {
			return
		}
		if err != nil && ctx.Err() == nil {
			e.opts.Logger.Warn("cannot flush or merge a quiet tablet, will retry", "tablet_id", t.TabletID, "err", err)
		}
		restAfter(ctx, start)
	}
}
