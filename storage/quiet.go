package storage

import (
	"context"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/replica"
)

const shortestRest, longestRest = 10 * time.Millisecond, time.Minute

// rests paces work that can wait: the function sleeps three times as long as the last step took. Thousands of
// tablets may fall quiet at once, as after a backfill or a start.
func rests(ctx context.Context) func() {
	start := time.Now()
	return func() {
		retry.Sleep(ctx, min(max(3*time.Since(start), shortestRest), longestRest))
		start = time.Now()
	}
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
	rest := rests(ctx)
	for ctx.Err() == nil {
		did, err := t.Settle(ctx)
		if !did && err == nil {
			return
		}
		if err != nil && ctx.Err() == nil {
			e.opts.Logger.Warn("cannot flush or merge a quiet tablet, will retry", "tablet_id", t.TabletID, "err", err)
		}
		rest()
	}
}
