package cooling

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

const (
	// The resources are listed listSoon rounds after a change of the catalog, and otherwise every listLate rounds.
	listSoon, listLate = 12, 720
	// maxMarked bounds the erased partitions that wait in the metadata for one resource. The rest wait in the bucket.
	maxMarked = 10_000
	// useTimeout bounds the listing or the emptying of one folder.
	useTimeout = 10 * time.Minute
)

// Use sends a request about a resource to the first backend that answers. A probe goes to all backends.
func (c *Cooler) Use(ctx context.Context, r *meta.Resource, q *bepb.ResourceRequest) (reply *bepb.ResourceReply, err error) {
	ctx, cancel := context.WithTimeout(ctx, useTimeout)
	defer cancel()
	var backends []*meta.Backend
	c.Node.View(func(st *meta.State) { backends = st.Backends() })
	q.Resource, err = &bepb.RepositoryAddress{Location: r.Location, Properties: r.Properties}, doriserr.New(doriserr.NoBackend, "No alive backend")
	backends = slices.DeleteFunc(slices.Clone(backends), func(be *meta.Backend) bool { return !be.Alive })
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

// deleteErased is the only place that has objects deleted.
func (c *Cooler) deleteErased(ctx context.Context) {
	var listed uint64
	for rounds := 0; retry.Sleep(ctx, listSoon*c.Every); rounds += listSoon {
		var resources []*meta.Resource
		var index uint64
		c.Node.View(func(st *meta.State) {
			resources, index = st.Resources(), st.CatalogIndex()
			if index == listed && rounds < listLate && !slices.ContainsFunc(resources, func(r *meta.Resource) bool { return len(st.Deletable(r)) > 0 }) {
				resources = nil
			}
		})
		for _, r := range resources {
			if err := c.sweep(ctx, r); err != nil && ctx.Err() == nil {
				c.Logger.Warn("cannot delete the objects of erased partitions, will try again", "resource", r.Name, "err", err)
			}
			listed, rounds = index, 0
		}
	}
}

// sweep empties the folders whose day is over, and notes in the log which erased partitions still have one.
func (c *Cooler) sweep(ctx context.Context, r *meta.Resource) (failed error) {
	var deletable []int64
	c.Node.View(func(st *meta.State) { deletable = st.Deletable(r) })
	for i := 0; i < len(deletable) && failed == nil; i++ {
		_, failed = c.Use(ctx, r, &bepb.ResourceRequest{Action: bepb.ResourceRequest_ERASE, PartitionId: deletable[i]})
		if failed == nil {
			c.Logger.Info("the objects of an erased partition were deleted", "resource", r.Name, "partition_id", deletable[i])
		}
	}
	reply, err := c.Use(ctx, r, &bepb.ResourceRequest{Action: bepb.ResourceRequest_LIST})
	if err != nil {
		return err
	}
	erased := slices.Sorted(slices.Values(reply.PartitionIds))
	c.Node.View(func(st *meta.State) {
		erased = slices.DeleteFunc(erased, func(id int64) bool { return !st.Erased(id) })
	})
	erased = erased[:min(len(erased), maxMarked)]
	if !slices.Equal(erased, slices.Sorted(maps.Keys(r.ErasedAt))) {
		_, err = c.Node.Propose(ctx, &meta.MarkErased{Resource: r.Name, PartitionIDs: erased})
	}
	return cmp.Or(failed, err)
}
