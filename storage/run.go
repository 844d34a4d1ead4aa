package storage

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"dorisgo/internal/retry"
	"dorisgo/storage/disk"
	"dorisgo/storage/keyrun"
)

// Run does the background work until ctx ends: it makes publishes durable soon
// after they return, flushes tablets that have many inline rowsets or are quiet, and removes
// what was replaced or expired, scrubs and heals. The engine starts no goroutine of its own.
// The caller stops Run before it closes the engine.
// A flush or compaction that fails is logged and tried again.
// A root that goes out of service is abandoned while there is
// another one (see abandonRoot); Run ends with an error when none is left, and with ErrDamaged
// or ErrRoom when the engine must be opened again.
func (e *Engine) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	e.ending.Store(false)
	defer e.endWith(ctx)()
	g.Go(func() error { return e.runRoots(ctx) })
	g.Go(func() error { return runSpace(ctx, e.roots) })
	for _, r := range e.roots {
		g.Go(func() error { return e.runSync(ctx, r) })
		g.Go(func() error { return (&reclaimer{tablets: &e.tablets, root: r}).run(ctx) })
		g.Go(func() error {
			r.RenewMemTables(ctx)
			return nil
		})
		g.Go(func() error {
			r.ScrubTables(ctx, e.opts.ScrubInterval)
			return nil
		})
	}
	g.Go(func() error { return e.runFlush(ctx) })
	g.Go(func() error { return e.compact.Run(ctx) })
	for lane := range keyrun.Lanes {
		g.Go(func() error { return e.runKeyMerges(ctx, lane) })
	}
	g.Go(func() error { return e.runKeyFiles(ctx) })
	g.Go(func() error { return e.runQuiet(ctx) })
	g.Go(func() error { return e.runSweep(ctx) })
	g.Go(func() error { return e.trash.run(ctx) })
	g.Go(func() error { return e.runScrub(ctx) })
	g.Go(func() error { return e.runHeal(ctx) })
	g.Go(func() error { return e.runCold(ctx) })
	return g.Wait()
}

// runSync syncs a root's publishes syncInterval after the first of them.
func (e *Engine) runSync(ctx context.Context, r *disk.Root) error {
	const syncInterval = 200 * time.Millisecond
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-r.SyncWanted():
		}
		if !retry.Sleep(ctx, syncInterval) {
			return nil
		}
		if r.Sync() != nil {
			return e.roots.Err()
		}
	}
}
