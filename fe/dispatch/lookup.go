package dispatch

import (
	"context"
	"maps"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/query/plan"
	"dorisgo/query/point"
	"dorisgo/rpc/bepb"
)

// lookupWait is how long a backend may take over rows that others have as well.
const lookupWait = 3 * time.Second

// Lookup fills reads with rows of one moment; point.Route says at which versions. at
// changes only on success. A replica that fails is replaced by another, within the bounds
// of ctx. Catching up and privileges are the caller's.
func (d *Dispatcher) Lookup(ctx context.Context, at point.Versions, reads ...*point.Read) error {
	var f failover
	for {
		versions := maps.Clone(at)
		calls, err := point.Route(d.Catalog.View, &plan.Query{Avoid: f.avoid, Suspects: d.Router.Suspects(), Near: d.Router.Near(d.Zone)}, versions, reads)
		if err != nil {
			return f.noPlan(err)
		}
		be, err := d.callAll(ctx, calls)
		if err == nil {
			maps.Copy(at, versions)
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		place, ok := doriserr.PlaceOf(err)
		if !ok && unreachable(err) {
			place, ok = doriserr.Place{BackendID: be}, true
			d.Router.Doubt(be)
			// Nothing was changed, so a broken connection leaves no doubt.
			err = doriserr.New(doriserr.Internal, "rows of table %s cannot be read: backend %d failed: %s", reads[0].Table.Name, be, err)
		}
		if f.plans++; !ok || f.plans >= maxPlans {
			return err
		}
		f.learn(place, err)
		f.last = err
		d.again.Add(1)
		d.Logger.Warn("read by key failed on a backend, trying again", "backend_id", be, "err", err)
	}
}

// callAll makes calls at the same time. With an error it names the backend.
func (d *Dispatcher) callAll(ctx context.Context, calls []*point.Call) (backend int64, err error) {
	answers := make([]struct {
		reply *bepb.LookupReply
		err   error
	}, len(calls))
	var others sync.WaitGroup
	for i, c := range calls {
		if a := &answers[i]; i < len(calls)-1 {
			others.Go(func() { a.reply, a.err = d.call(ctx, c) })
		} else {
			a.reply, a.err = d.call(ctx, c)
		}
	}
	others.Wait()
	for i, c := range calls {
		if err = answers[i].err; err == nil {
			err = c.Take(answers[i].reply)
		}
		if err != nil {
			return c.Backend.ID, err
		}
	}
	return 0, nil
}

func (d *Dispatcher) call(ctx context.Context, c *point.Call) (*bepb.LookupReply, error) {
	if !c.Alternatives {
		return d.Backends.Lookup(ctx, c.Backend, &c.Request)
	}
	ctx, cancel := context.WithTimeout(ctx, lookupWait)
	defer cancel()
	reply, err := d.Backends.Lookup(ctx, c.Backend, &c.Request)
	if err != nil && ctx.Err() != nil {
		err = doriserr.New(doriserr.NoBackend, "no answer within %s", lookupWait)
	}
	return reply, err
}
