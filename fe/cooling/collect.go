package cooling

import (
	"cmp"
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

const (
	// A folder is looked at once in collectEvery even without a reason, since a repair may have left an object unused.
	collectEvery = 7 * day
	// heldPause is the wait for an object that a reader or an upload holds.
	heldPause = time.Hour
)

// mayCollect reports whether the cluster owns a folder, and has lately found no other cluster's token there. c.mu is held.
func (c *Cooler) mayCollect(r *meta.Resource) bool {
	return r.Ownership == meta.FolderOwned && time.Since(c.comparedAt[r.ID]) < useTimeout+sweepRounds*c.Every
}

// collect has the objects of a partition deleted that no replica has needed for a day.
func (c *Cooler) collect(ctx context.Context, term uint64, p aged, h *history) error {
	now := time.Now()
	c.mu.Lock()
	h.collectAt = now.Add(collectEvery) // a visit that ends meanwhile brings that forward
	c.mu.Unlock()
	next, err := c.collectOnce(ctx, term, p, now)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil || next.Before(h.collectAt) {
		h.collectAt = next
	}
	return err
}

func (c *Cooler) collectOnce(ctx context.Context, term uint64, p aged, now time.Time) (next time.Time, _ error) {
	q := &bepb.ResourceRequest{Action: bepb.ResourceRequest_COLLECT, PartitionId: p.ID, Census: &bepb.Census{AtMs: now.UnixMilli()}}
	var absent error
	for _, tablet := range p.Tablets {
		replicas, err := c.ask(ctx, &bepb.CoolTabletRequest{Term: term, PartitionId: p.ID, TabletId: tablet.ID, Census: true})
		if len(replicas) == 0 && doriserr.Is(err, doriserr.NoBackend) { // the status already reports the tablet
			return now.Add(maxRounds * c.Every), nil
		}
		absent = cmp.Or(absent, err)
		for _, r := range replicas {
			q.Census.Live = append(q.Census.Live, r.state.Census.GetLive()...)
			q.Census.Held = append(q.Census.Held, r.state.Census.GetHeld()...)
		}
	}
	resource := c.newest(p.resource)
	if absent != nil { // a replica that has not answered may need any object
		q.Action = bepb.ResourceRequest_FIND_UNUSED
		if reply, err := c.Use(ctx, resource, q); err != nil || reply.HasUnused {
			return next, absent
		}
		return now.Add(collectEvery), nil
	}
	c.mu.Lock()
	may := c.mayCollect(resource)
	c.mu.Unlock()
	if !may {
		return next, doriserr.New(doriserr.Blocked, "the owner's token in resource %s could not be checked: the leader's log has the reason", resource.Name)
	}
	reply, err := c.Use(ctx, resource, q)
	switch {
	case err != nil:
		return next, err
	case reply.NextMs == 0:
		return now.Add(collectEvery), nil
	case reply.NextMs <= now.UnixMilli():
		return now.Add(heldPause), nil
	}
	return time.UnixMilli(reply.NextMs), nil
}
