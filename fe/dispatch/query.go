package dispatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/session"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/query/plan"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/logical"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// Query is a query that backends run.
type Query struct {
	plan.Query
	// ShortYear is set by Read if the query has read a date such as 03/09/24.
	ShortYear string
	// Visits, unless it is nil, learns where the query is sent.
	Visits *Visits
	// ran is the latest plan, profiles what its fragments reported.
	ran      *plan.Plan
	profiles []*bepb.FragmentProfile
}

// Explain describes the latest plan and, if q.Profile is set, what its fragments did.
func (q *Query) Explain() []string { return q.ran.Explain(q.profiles) }

// Sink takes a query's result: its columns once, then blocks, each valid during the call.
// A nil function drops its part.
type Sink struct {
	Columns func([]value.Column) error
	Block   func(*block.Block) error
}

// Read plans a query at the current visible versions and hands its result to out. As long as
// out has received nothing, it plans again after a failure that another replica may not have.
func (d *Dispatcher) Read(ctx context.Context, r *Query, out Sink) error {
	return d.tryPlans(ctx, r, func(p *plan.Plan) (progress, error) { return d.runPlan(ctx, p, r, out) })
}

// Insert has the coordinator of a query write the result into a table. attempt speaks to it
// about one plan, and is called again after failures that Read would retry. The streams end with ctx.
func (d *Dispatcher) Insert(ctx context.Context, r *Query, attempt func(bepb.Backend_InsertClient, *bepb.QueryRequest) error) error {
	return d.tryPlans(ctx, r, func(p *plan.Plan) (progress, error) {
		stream, err := d.Backends.Insert(ctx, p.Coordinator)
		if err != nil {
			return sent, err
		}
		return running, attempt(stream, p.Request)
	})
}

// tryPlans calls run with one plan after another, as long as its failures allow it.
func (d *Dispatcher) tryPlans(ctx context.Context, r *Query, run func(*plan.Plan) (progress, error)) error {
	var f failover
	tr := r.Statement
	r.Run = func(p *plan.Plan) (*block.Block, []*bepb.FragmentProfile, error) {
		r.Visits.note(p.Coordinator.ID, p.Request)
		return d.fetch(ctx, p)
	}
	for {
		r.Avoid = f.avoid
		if err := d.Plan(r); err != nil {
			return f.noPlan(err)
		}
		p := r.ran
		p.Request.TellShortYear = !tr.QuotesHidden
		r.Visits.note(p.Coordinator.ID, p.Request)
		at, err := run(p)
		if err == nil {
			return nil
		}
		f.last = d.queryError(tr, p, err)
		if !d.tryAgain(ctx, &f, p, at, err) {
			return f.last
		}
	}
}

// tryAgain learns from the error of a plan, and reports whether another plan is worth it.
func (d *Dispatcher) tryAgain(ctx context.Context, f *failover, p *plan.Plan, at progress, err error) bool {
	place, ok := failedAt(p, err)
	if !ok || ctx.Err() != nil {
		return false
	}
	// A disk that has damaged one tablet may have damaged more than a query has plans.
	if place.TabletID == 0 || doriserr.Is(err, doriserr.Corrupt) {
		d.Router.Doubt(place.BackendID)
	}
	if !f.again(p, place, at, err) {
		return false
	}
	d.again.Add(1)
	d.Logger.Warn("query failed on a backend, planning it again", "backend_id", p.Coordinator.ID, "err", f.last)
	return true
}

// progress is how far a plan came.
type progress uint8

const (
	sent    progress = iota // its coordinator may not have got it
	running                 // its coordinator has taken it
	begun                   // somebody was given a part of the result
)

// runPlan runs a plan and says how far it came.
func (d *Dispatcher) runPlan(ctx context.Context, p *plan.Plan, r *Query, out Sink) (progress, error) {
	// Its end ends the stream.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := d.Backends.Query(ctx, p.Coordinator, p.Request)
	if err != nil {
		return sent, err
	}
	head, err := stream.Recv()
	if err != nil {
		return running, doriserr.FromStatus(err)
	}
	columns := schema.FromPB(head.Columns)
	b := block.New(value.Types(columns))
	for at := running; ; {
		chunk, err := stream.Recv()
		if err != nil && !errors.Is(err, io.EOF) {
			return at, doriserr.FromStatus(err)
		}
		if at != begun && out.Columns != nil {
			if err := out.Columns(columns); err != nil {
				return begun, err
			}
		}
		if at = begun; errors.Is(err, io.EOF) {
			return at, nil
		}
		if chunk.Profiles != nil {
			r.profiles = chunk.Profiles
		}
		r.ShortYear = cmp.Or(r.ShortYear, chunk.ShortYear)
		if chunk.Profiles != nil || chunk.ShortYear != "" || out.Block == nil {
			continue
		}
		b.Reset()
		if _, err := block.DecodeAppend(b, chunk.Block); err != nil {
			return at, fmt.Errorf("cannot read the backend's rows: %w", err)
		}
		if err := out.Block(b); err != nil {
			return at, err
		}
	}
}

// fetch implements plan.Runner.
func (d *Dispatcher) fetch(ctx context.Context, p *plan.Plan) (rows *block.Block, _ []*bepb.FragmentProfile, err error) {
	var r Query
	_, err = d.runPlan(ctx, p, &r, Sink{
		Columns: func(cols []value.Column) error {
			rows = block.New(value.Types(cols))
			return nil
		},
		Block: func(b *block.Block) error {
			rows.AppendBlock(b)
			return nil
		},
	})
	return rows, r.profiles, err
}

// queryError is a failure of a query: nothing was changed, so that a broken
// connection is no doubt but a failure. The backend that failed was read for
// tablets: one of them is named, like a tablet of a BE known to be dead.
func (d *Dispatcher) queryError(tr *translate.Translated, p *plan.Plan, err error) error {
	if tr.QuotesHidden && doriserr.Is(err, doriserr.Analysis) {
		return doriserr.New(doriserr.Analysis, "an expression of the statement or of a view has failed: a user who may read the view's tables is told why")
	}
	if !doriserr.Is(err, doriserr.Unknown) {
		return err
	}
	be := p.Coordinator
	if place, ok := doriserr.PlaceOf(err); ok && place.BackendID != be.ID {
		if other := d.Catalog.Snapshot().Backends[place.BackendID]; other != nil {
			be = other
		}
	}
	if id, tablet := p.TabletOn(be.ID); tablet != nil {
		i := slices.IndexFunc(tr.Tables, func(ref logical.TableRef) bool { return ref.Table.ID == id })
		return doriserr.New(doriserr.Internal, "tablet %d of table %s cannot be read: backend %d (%s) failed: %s",
			tablet.TabletId, tr.Tables[i].Table.Name, be.ID, be.Host, err)
	}
	return doriserr.New(doriserr.Internal, "backend %d (%s), which ran the query, failed: %s", be.ID, be.Host, err)
}

// Plan makes a plan for Explain, with the visible versions and the backends of one moment.
func (d *Dispatcher) Plan(r *Query) (err error) {
	r.Seed, r.Suspects = d.queries.Add(1), d.Router.Suspects()
	r.Near = d.Router.Near(d.Zone)
	r.ran, err = plan.Make(d.Catalog.View, &r.Query)
	return err
}

// FileColumns asks the backends that can read a call's files, until one answers.
func (d *Dispatcher) FileColumns(ctx context.Context, id string, call *logical.FileCall) ([]*bepb.ColumnDesc, error) {
	ctx, cancel := context.WithCancel(ctx) // ends the stream
	defer cancel()
	all := slices.DeleteFunc(d.Router.Health().Ranked(d.Catalog.LiveBackends()), func(be *meta.Backend) bool { return call.Backend != 0 && call.Backend != be.ID })
	last := doriserr.New(doriserr.NoBackend, "No alive backend")
	if call.Backend != 0 {
		last = doriserr.New(doriserr.NoBackend, "backend %d does not exist or is not alive: see SHOW BACKENDS", call.Backend)
	}
	r := &bepb.QueryRequest{QueryId: id, User: share.User(ctx), Part: true, Files: &bepb.FileScan{Function: call.Function, Properties: call.Properties, TimeZone: call.TimeZone}}
	for _, be := range all[:min(len(all), maxLost)] {
		stream, err := d.Backends.Query(ctx, be, r)
		if err == nil {
			var head *bepb.QueryChunk
			if head, err = stream.Recv(); err == nil {
				return head.Columns, nil
			}
			err = doriserr.FromStatus(err)
		}
		if !unreachable(err) || ctx.Err() != nil {
			return nil, err
		}
		last = doriserr.New(doriserr.NoBackend, "backend %d (%s) cannot read the files of %s(): %s", be.ID, be.Host, call.Function, err)
	}
	return nil, last
}

// RowCount counts a table's visible rows. Its caller has no session, so the global read_own_writes applies.
func (d *Dispatcher) RowCount(ctx context.Context, db, table string) (int64, error) {
	if err := d.Catalog.CatchUp(ctx, false); err != nil {
		return 0, err
	}
	_, t, err := d.Catalog.BaseTable(db, table)
	if err != nil {
		return 0, err
	}
	if r := session.New(d.Catalog.Globals()).Reads(); r.All {
		if err := d.AwaitAll(ctx, r.Timeout, t); err != nil {
			return 0, err
		}
	}
	tr, err := translate.Select("SELECT count(*) FROM t", &translate.Env{Catalog: translate.Tables{"t": t}, DB: db, Shortcuts: true})
	if err != nil {
		return 0, err
	}
	rows, count := 0, int64(0)
	err = d.Read(ctx, &Query{Query: plan.Query{ID: "0000000000000000-0000000000000000", Statement: tr}}, Sink{Block: func(b *block.Block) error {
		if rows += b.Rows(); b.Rows() > 0 {
			count = b.Col(0).Int64(0)
		}
		return nil
	}})
	if err == nil && rows != 1 {
		err = doriserr.New(doriserr.Internal, "a count gave %d rows", rows)
	}
	return count, err
}
