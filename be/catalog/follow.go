package catalog

import (
	"context"
	"log/slog"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

const (
	// idleTimeout is how long an FE may be silent: it sends a keep-alive every second. It is
	// shorter than a backend's heartbeat timeout, so that a witness learns of its origin's death
	// in time even if this FE ran on the same machine.
	idleTimeout = 3 * time.Second
	// firstTimeout is how long the first event may take once the FE has answered, since it may
	// be the whole catalog.
	firstTimeout = 8 * time.Second
)

// Follow keeps the copy up to date until ctx ends, from any FE. When the stream breaks
// another one continues from the index that the copy has reached.
func (c *Catalog) Follow(ctx context.Context, fes *peer.Leader, backendID int64, log *slog.Logger) {
	backoff := retry.Backoff{Min: 20 * time.Millisecond, Max: time.Second}
	for ; ctx.Err() == nil; backoff.Wait(ctx) {
		started := time.Now()
		err := fes.Any(ctx, func(ctx context.Context, fe fepb.FrontendClient) error { return c.watch(ctx, fe, backendID) })
		if ctx.Err() != nil {
			return
		}
		log.Warn("catalog stream ended, reconnecting", "err", err)
		if time.Since(started) > 10*time.Second {
			backoff.Reset()
		}
	}
}

// watch applies what one FE sends until its stream ends.
func (c *Catalog) watch(ctx context.Context, fe fepb.FrontendClient, backendID int64) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	from, _ := c.Index()
	stream, err := peer.Taken(ctx, idleTimeout, func(ctx context.Context) (fepb.Frontend_WatchCatalogClient, error) {
		return fe.WatchCatalog(ctx, &fepb.WatchCatalogRequest{BackendId: backendID, From: from, TakesChanges: true})
	})
	if err != nil {
		return err
	}
	silent := time.AfterFunc(firstTimeout, cancel)
	defer silent.Stop()
	for {
		ev, err := stream.Recv()
		if err != nil {
			return err
		}
		silent.Reset(idleTimeout)
		if c.NoteMark != nil {
			c.NoteMark(ev.LogMark)
		}
		if err := c.Apply(ev); err != nil {
			return err
		}
	}
}
