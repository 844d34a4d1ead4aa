package dispatch

import (
	"context"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/block/arrow"
	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/query/plan"
	"dorisgo/query/scan"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/value"
)

// Split plans a plain scan as plan.Split does, and finds out the columns of its result.
func (d *Dispatcher) Split(ctx context.Context, r *Query, apart bool) (plans []*plan.Plan, columns []value.Column, err error) {
	r.Seed, r.Suspects = d.queries.Add(1), d.Router.Suspects()
	if plans, err = plan.Split(d.Catalog.View, &r.Query, apart); len(plans) == 0 {
		return nil, nil, err
	}
	if request := plans[0].Request; request.Picks != nil {
		return plans, schema.FromPB(request.ResultTypes), nil
	}
	// The engine decides the types of expressions. It is asked with none of the tablets.
	empty := *r.Statement
	empty.Tables = slices.Clone(empty.Tables)
	empty.Tables[0].Tablets = []int64{}
	err = d.Read(ctx, &Query{Query: plan.Query{ID: r.ID, User: r.User, Statement: &empty}}, Sink{Columns: func(given []value.Column) error {
		columns = given
		return nil
	}})
	return plans, columns, err
}

// Relay sends a client the rows of a scan's ticket. Until the first of them, it turns to other
// replicas after a failure that they may not have.
func (d *Dispatcher) Relay(ctx context.Context, handle []byte, remoteHost string, slots *share.Queue, stream arrow.Stream) error {
	t, err := scan.Open(d.Self.ScanKeys(), handle, time.Now())
	if err == nil {
		err = d.Catalog.TryCatchUp(ctx)
	}
	if err == nil {
		err = t.Check(ticketCatalog{d.Catalog.Snapshot(), d.Catalog}, remoteHost)
	}
	if err != nil {
		return err
	}
	return t.Send(ctx, slots, stream, func(ctx context.Context, w *arrow.Writer) error { return d.readScan(ctx, t.Query, w.Write) })
}

func (d *Dispatcher) readScan(ctx context.Context, request *bepb.QueryRequest, take func(*block.Block) error) error {
	for f := new(failover); ; {
		p, err := plan.Place(d.Catalog.View, &plan.Query{Seed: d.queries.Add(1), Avoid: f.avoid, Suspects: d.Router.Suspects()}, request)
		if err != nil {
			return f.noPlan(err)
		}
		at, err := d.runScan(ctx, p, take)
		if err == nil {
			return nil
		}
		f.last = err
		if doriserr.Is(err, doriserr.Unknown) {
			f.last = doriserr.New(doriserr.NoBackend, "backend %d (%s), which ran the scan, failed: %s", p.Coordinator.ID, p.Coordinator.Host, err)
		}
		if !d.tryAgain(ctx, f, p, at, err) {
			return f.last
		}
	}
}

// runScan is runPlan, without messages if the backend is in this process.
func (d *Dispatcher) runScan(ctx context.Context, p *plan.Plan, take func(*block.Block) error) (progress, error) {
	at := running
	local, err := d.Backends.ScanLocally(ctx, p.Coordinator, p.Request, func(b *block.Block) error {
		at = begun
		return take(b)
	})
	if local {
		return at, err
	}
	return d.runPlan(ctx, p, &Query{}, Sink{Block: take})
}

// ticketCatalog implements scan.Catalog.
type ticketCatalog struct {
	*access.Snapshot
	catalog *access.Catalog
}

// Table implements scan.Catalog.
func (c ticketCatalog) Table(db, name string) *meta.Table {
	t, _ := c.catalog.Table(db, name)
	return t
}
