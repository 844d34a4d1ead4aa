package dispatch

import (
	"context"
	"slices"

	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
)

// aim says where a load should go (docs/internals/protocol/placement.md#requests-follow-zones).
type aim struct {
	// table is nil if the load shares no commit, and so needs no particular backend.
	table *meta.Table
	zone  string
}

// smallInsert is the size up to which an INSERT travels to the leader's zone, to share the commits of all frontends.
const smallInsert = 64 << 10

func (d *Dispatcher) aimItem(t *meta.Table, item *bepb.LoadItem) aim {
	switch {
	case !item.Shares:
		return d.aimMode(t, meta.CommitMode(item.Mode))
	case item.Bytes <= smallInsert:
		return aim{t, d.leaderZone()}
	}
	return aim{t, d.Zone}
}

func (d *Dispatcher) aimMode(t *meta.Table, mode meta.CommitMode) aim {
	switch mode {
	case meta.AsyncMode: // an election must not move the groups, whose order would then make loads wait
		return aim{table: t}
	case meta.SyncMode:
		return aim{t, d.leaderZone()}
	default:
		return aim{zone: d.Zone}
	}
}

func (d *Dispatcher) leaderZone() string { return d.Catalog.Snapshot().Zones[d.Catalog.Leader()] }

// route chooses the BE of a load. A BE that has already refused the load is the last resort.
func (d *Dispatcher) route(to aim, tried map[int64]bool) (*meta.Backend, error) {
	be, err := d.routeAround(to, tried)
	if err != nil && len(tried) > 0 {
		clear(tried)
		return d.routeAround(to, tried)
	}
	return be, err
}

// routeAround chooses among the BEs that have not been tried, and fails if none of those takes loads.
func (d *Dispatcher) routeAround(to aim, tried map[int64]bool) (_ *meta.Backend, err error) {
	set := d.Catalog.Snapshot()
	list := set.Routes
	if len(tried) > 0 {
		list = slices.DeleteFunc(slices.Clone(list), func(b *meta.Backend) bool { return tried[b.ID] })
	}
	var id int64
	if t := to.table; t != nil {
		id, err = d.Router.Group(router.TableOf(t, to.zone), list)
	} else {
		id, err = d.Router.Any(to.zone, list)
	}
	if err != nil {
		return nil, err
	}
	return set.Backends[id], nil
}

// reachTries is how often another BE is chosen for one that cannot be reached.
const reachTries = 2

// Redirect is route for a client that goes there itself: one that has just died counts
// as alive for some seconds, and would refuse the client's retries too.
func (d *Dispatcher) Redirect(ctx context.Context, t *meta.Table, mode meta.CommitMode) (*meta.Backend, error) {
	tried := map[int64]bool{}
	for i := 0; ; i++ {
		be, err := d.route(d.aimMode(t, mode), tried)
		if err != nil || i == reachTries {
			return be, err
		}
		err = d.Backends.Reach(ctx, be)
		if err == nil {
			return be, nil
		}
		tried[be.ID] = true
	}
}
