package cooling

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// useTimeout bounds the listing or the emptying of one folder.
const useTimeout = 10 * time.Minute

// Use sends a request about a resource to the first backend that answers. A probe goes to all backends.
func (c *Cooler) Use(ctx context.Context, r *meta.Resource, q *bepb.ResourceRequest) (reply *bepb.ResourceReply, err error) {
	ctx, cancel := context.WithTimeout(ctx, useTimeout)
	defer cancel()
	var backends []*meta.Backend
	c.Node.View(func(st *meta.State) { backends = st.Backends() })
	q.Resource, err = &bepb.RepositoryAddress{Location: r.Location, Properties: r.Properties}, doriserr.New(doriserr.NoBackend, "No alive backend")
	backends = c.Router.Pinged().Unbroken(slices.DeleteFunc(slices.Clone(backends), func(be *meta.Backend) bool { return !be.Alive }))
	if q.Action == bepb.ResourceRequest_PROBE && len(backends) > 0 {
		return &bepb.ResourceReply{}, c.probe(ctx, backends, q)
	}
	for _, be := range backends {
		if unanswered(err) {
			reply, err = c.Backends.UseResource(ctx, be, q)
		}
	}
	return reply, err
}

func unanswered(err error) bool {
	return doriserr.Is(err, doriserr.NoBackend) || doriserr.Is(err, doriserr.Unknown)
}

// probe asks every backend, since each has its own network and identity. A backend that has just died is passed over.
func (c *Cooler) probe(ctx context.Context, backends []*meta.Backend, q *bepb.ResourceRequest) error {
	failures := make([]error, len(backends))
	var probes sync.WaitGroup
	for i, be := range backends {
		probes.Go(func() {
			if _, err := c.Backends.UseResource(ctx, be, q); err != nil {
				failures[i] = fmt.Errorf("backend %s: %w", be.Host, cmp.Or(context.Cause(ctx), err))
			}
		})
	}
	probes.Wait()
	if ctx.Err() == nil && slices.ContainsFunc(failures, func(err error) bool { return !unanswered(err) }) {
		failures = slices.DeleteFunc(failures, unanswered)
	}
	return cmp.Or(failures...)
}
