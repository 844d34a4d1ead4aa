package cooling

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/parallel"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// useTimeout bounds the listing or the emptying of one folder.
const useTimeout = 10 * time.Minute

// Use sends a request about a resource to the first backend that answers. A probe goes to all backends.
func (c *Cooler) Use(ctx context.Context, r *meta.Resource, q *bepb.ResourceRequest) (reply *bepb.ResourceReply, err error) {
	ctx, cancel := context.WithTimeout(ctx, useTimeout)
	defer cancel()
	backends := meta.Read(c.Node, (*meta.State).Backends)
	q.Resource = &bepb.RepositoryAddress{Location: r.Location, Properties: r.Properties}
	health := c.Router.Health()
	if workers := health.Workers(backends); q.Action == bepb.ResourceRequest_PROBE && len(workers) > 0 {
		return &bepb.ResourceReply{}, c.probe(ctx, workers, q)
	}
	err = health.Ask(ctx, backends, func(be *meta.Backend) (err error) {
		reply, err = c.Backends.UseResource(ctx, be, q)
		return err
	})
	return reply, err
}

// backendGone leaves out timeouts, which may be those of S3.
func backendGone(err error) bool {
	return doriserr.Is(err, doriserr.NoBackend) || doriserr.Is(err, doriserr.Unknown)
}

// probe asks every backend, since each has its own network and identity. A backend that has just died is passed over.
func (c *Cooler) probe(ctx context.Context, backends []*meta.Backend, q *bepb.ResourceRequest) error {
	failures := parallel.Map(backends, func(be *meta.Backend) error {
		if _, err := c.Backends.UseResource(ctx, be, q); err != nil {
			return fmt.Errorf("backend %s: %w", be.Host, cmp.Or(context.Cause(ctx), err))
		}
		return nil
	})
	if ctx.Err() == nil && slices.ContainsFunc(failures, func(err error) bool { return !backendGone(err) }) {
		failures = slices.DeleteFunc(failures, backendGone)
	}
	return cmp.Or(failures...)
}
