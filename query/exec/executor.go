package exec

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/share"
	"dorisgo/query/duck"
	"dorisgo/query/exec/summary"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/syntax"
	"dorisgo/storage"
	"dorisgo/storage/cold"
	"dorisgo/storage/pk"
	"dorisgo/storage/tablescan"
	"dorisgo/value"
)

// Storage pins and reads tablets; storage.Engine implements it.
type Storage interface {
	Snapshot(ctx context.Context, partitionID, tabletID, version int64) (*storage.Snapshot, error)
	RowsByKey(ctx context.Context, l storage.Lookup, keys [][]byte) (*block.Block, []int32, error)
	RowsInRange(ctx context.Context, l storage.Lookup, r pk.Range, limit int) (*block.Block, error)
	WaitPublished(ctx context.Context, partitionID, version int64) error
}

// Peers reach the other BEs of a query.
type Peers interface {
	Query(ctx context.Context, backendID int64, r *bepb.QueryRequest) (bepb.Backend_QueryClient, error)
}

// Executor runs fragments. It is safe for concurrent use.
type Executor struct {
	Self    int64
	Storage Storage
	Peers   Peers
	Duck    *duck.DB
	// Logger takes the stack of a panic; nil is the default logger.
	Logger *slog.Logger
	// Queue admits the statements that are coordinated here.
	Queue Queue
	// Spool has the rows that were computed and not sent yet.
	Spool Spool
	// ReadFiles sends the columns and rows of a table function.
	ReadFiles func(context.Context, *bepb.FileScan, func(*bepb.QueryChunk) error) error
	// Cache has what scans have read. The executor's owner sweeps it.
	Cache tablescan.Cache
	// Summaries are those of materialized views; nil for none.
	Summaries *summary.Store
	// HasCold is storage.Engine.HasCold; nil for none.
	HasCold func(partitionID int64) bool
	// StandIn is nil outside a simulation, which has no Duck.
	StandIn StandIn

	// copies counts the scans that bypass the engine.
	copies atomic.Int32
	bills  ledger
}

// sender takes a result: its columns, its rows, and its profiles if they were asked for.
type sender = func(*bepb.QueryChunk) error

// StandIn answers queries in DuckDB's place, or leaves them to the executor.
type StandIn func(context.Context, *bepb.QueryRequest, sender) (answered bool, err error)

// Query runs a statement. One goroutine calls send. A client that takes the rows slowly
// holds up no other query: the statement runs ahead of it. Query may change r. If r has picks,
// a chunk is valid only during its call.
func (e *Executor) Query(ctx context.Context, r *bepb.QueryRequest, send sender) error {
	if e.StandIn != nil {
		if answered, err := e.StandIn(ctx, r, send); answered {
			return err
		}
	}
	ctx, end := e.bills.open(share.WithUser(ctx, r.User), r.QueryId)
	defer end()
	if len(r.Picks) > 0 {
		if copied, err := e.sendCopy(ctx, r, send); copied {
			return err
		}
	}
	return e.query(ctx, r, send)
}

// query is Query by the engine.
func (e *Executor) query(ctx context.Context, r *bepb.QueryRequest, send sender) error {
	if r.Part {
		return e.run(ctx, r, asPart, send)
	}
	return e.spooled(ctx, send, func(ctx context.Context, send sender) error { return e.run(ctx, r, asStatement, send) })
}

// spooled sends a result while produce runs ahead.
func (e *Executor) spooled(ctx context.Context, send sender, produce func(context.Context, sender) error) error {
	ctx, cancel := context.WithCancel(ctx)
	rows, done := e.Spool.result(ctx), make(chan struct{})
	var head *bepb.QueryChunk   // set before the first block
	var tail []*bepb.QueryChunk // set before the end
	go func() {
		defer close(done)
		rows.end(produce(ctx, func(c *bepb.QueryChunk) error {
			switch {
			case head == nil:
				head = c
			case c.Profiles != nil, c.ShortYear != "":
				tail = append(tail, c)
			default:
				return rows.add(ctx, c.Block)
			}
			return nil
		}))
	}()
	defer func() {
		cancel()
		<-done
		rows.close()
	}()
	for first := true; ; first = false {
		p, err := rows.next()
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if first {
			if err := send(head); err != nil {
				return err
			}
		}
		if err != nil {
			return sendAll(tail, send)
		}
		if err := send(&bepb.QueryChunk{Block: p}); err != nil {
			return err
		}
	}
}

func sendAll(chunks []*bepb.QueryChunk, send sender) error {
	for _, c := range chunks {
		if err := send(c); err != nil {
			return err
		}
	}
	return nil
}

// role is what a request is to the statement.
type role uint8

const (
	// asStatement takes a slot in the queue; asShared runs within that slot.
	asStatement role = iota
	asShared
	// asPart has no slot, and so must not wait for other backends inside the engine.
	asPart
)

// fragment is a request while it runs.
type fragment struct {
	*Executor
	request *bepb.QueryRequest
	profile profile
	doubt   shortYear
	// edits adapt the SQL to the summaries that it reads.
	edits []syntax.Edit
	// unfiltered says that some rows may be outside the domains or fail the searches, since no tablescan.Reader has applied those.
	unfiltered bool
	// pins, results and summaries are released by close.
	pins      pins
	results   []*result
	summaries []*summary.Set
}

// pins are a statement's tablets here, at the versions that it reads.
type pins []*storage.Snapshot

func (f *fragment) close(ctx context.Context) {
	read := f.profile.counters.Read(context.WithoutCancel(ctx), &f.Cache)
	charge(ctx, &bepb.QueryCost{Rows: read.Rows, Bytes: read.Bytes})
	for _, s := range f.summaries {
		s.Close()
	}
	for _, s := range f.pins {
		s.Close()
	}
	for _, r := range f.results {
		r.close()
	}
}

// run computes a request's result.
func (e *Executor) run(ctx context.Context, r *bepb.QueryRequest, as role, send sender) (err error) {
	defer doriserr.Catch(cmp.Or(e.Logger, slog.Default()), &err)
	f, start := &fragment{Executor: e, request: r}, time.Now()
	defer f.close(ctx)
	if r.Profile {
		ctx = cold.Counting(ctx, &f.profile.traffic)
	}
	if as == asStatement {
		leave, err := e.Queue.enter(ctx, r.User, demand{heavy: r.Heavy, cold: e.readsCold(r)})
		charge(ctx, &bepb.QueryCost{QueuedNs: int64(time.Since(start))})
		if err != nil {
			return err
		}
		defer leave()
		f.profile.own.QueuedUs = time.Since(start).Microseconds()
	}
	if err := f.rows(ctx, as, f.doubt.telling(r, f.profile.returning(send))); err != nil {
		return err
	}
	if err := f.doubt.tell(r, send); err != nil || !r.Profile {
		return err
	}
	f.profile.own.Fragment, f.profile.own.BackendId, f.profile.own.ElapsedUs = r.Fragment, e.Self, time.Since(start).Microseconds()
	if err := f.countReads(ctx); err != nil {
		return err
	}
	return send(f.profile.chunk())
}

// rows sends the columns and the rows.
func (f *fragment) rows(ctx context.Context, as role, send sender) error {
	r := f.request
	if r.Files != nil {
		return f.ReadFiles(ctx, r.Files, send)
	}
	if err := f.share(ctx); err != nil {
		return err
	}
	if r.Sql == "" && r.Tables[0].Parts != nil {
		return f.forward(ctx, r.Tables[0].Parts, send)
	}
	q := &duck.Query{SQL: r.Sql, Unjoined: r.Unjoined, Types: value.Types(schema.FromPB(r.ResultTypes))}
	for _, t := range r.Tables {
		in, err := f.input(ctx, t)
		if err != nil {
			return err
		}
		if as == asPart && t.Parts != nil {
			if in.Rows, err = f.ahead(ctx, in.Rows); err != nil {
				return err
			}
		}
		q.Tables = append(q.Tables, *in)
	}
	if r.Sql == "" {
		return f.sendRelation(ctx, &q.Tables[0], f.pins, send)
	}
	switch {
	case f.edits != nil:
		q.SQL = string(syntax.Edited(q.SQL, f.edits))
	case len(r.Tables) == 1 && !f.unfiltered && withinDomains(r.Tables[0], &q.Tables[0]):
		if sent, err := f.sendPicks(ctx, q, send); sent {
			return err
		}
		sorted, err := sortWithoutEngine(ctx, q, r.SortedPicks)
		if err != nil {
			return err
		}
		if sorted != nil {
			return f.sendRelation(ctx, sorted, f.pins, send)
		}
		q.SQL = cmp.Or(r.SqlWithinDomains, q.SQL)
		if r.CountsWithinDomains {
			leaveUnread(&q.Tables[0])
		}
	}
	return f.compute(ctx, q, f.pins, send)
}

// compute runs a statement in the engine.
func (e *Executor) compute(ctx context.Context, q *duck.Query, pins pins, send sender) error {
	if e.Duck == nil {
		return doriserr.New(doriserr.Unsupported, "this backend has no query engine")
	}
	rows, err := e.Duck.Query(ctx, q)
	if err != nil {
		return e.blame(pins, err)
	}
	defer rows.Close()
	if err := send(&bepb.QueryChunk{Columns: schema.ToPB(rows.Columns())}); err != nil {
		return err
	}
	for {
		b, err := rows.Next(ctx)
		if date := rows.ShortYear(); date != "" {
			if err := send(&bepb.QueryChunk{ShortYear: date}); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return e.blame(pins, err)
		}
		if err := send(&bepb.QueryChunk{Block: block.AppendEncoded(nil, b)}); err != nil {
			return err
		}
	}
}

// sendRelation sends the rows of a relation. Only its files and runs need the engine.
func (e *Executor) sendRelation(ctx context.Context, in *duck.TableInput, pins pins, send sender) error {
	if err := send(&bepb.QueryChunk{Columns: schema.ToPB(in.Columns)}); err != nil {
		return err
	}
	var scratch block.Block
	for b, err := range then(in.HotRows(), in.Feed.Blocks(ctx, len(in.Columns))) {
		if err != nil {
			return err
		}
		for piece := range pieces(b, &scratch) {
			if err := send(&bepb.QueryChunk{Block: block.AppendEncoded(nil, piece)}); err != nil {
				return err
			}
		}
	}
	if len(in.Files)+len(in.Runs) == 0 {
		return nil
	}
	rest := duck.TableInput{Name: "t", Columns: in.Columns, Files: in.Files, Runs: in.Runs, Keys: in.Keys}
	q := &duck.Query{SQL: `SELECT * FROM "t"`, Tables: []duck.TableInput{rest}, Types: value.Types(in.Columns), Unjoined: true}
	return e.compute(ctx, q, pins, func(c *bepb.QueryChunk) error {
		if c.Block == nil {
			return nil
		}
		return send(c)
	})
}

// input pins a relation's tablets here, and prepares the queries for its other rows.
func (f *fragment) input(ctx context.Context, t *bepb.QueryTable) (*duck.TableInput, error) {
	in := &duck.TableInput{Name: t.Name, Columns: schema.FromPB(t.Columns), Keys: schema.FromPB(t.Keys), Prefiltered: !t.Plain}
	if err := f.addTablets(ctx, in, t); err != nil {
		return nil, err
	}
	for _, p := range t.Blocks {
		b := block.New(value.Types(in.Columns))
		if _, err := block.DecodeAppend(b, p); err != nil {
			return nil, err
		}
		in.Blocks = append(in.Blocks, within(b, schema.DomainFromPB(t.Domains, in.Columns)))
	}
	if len(t.Parts) > 0 {
		in.Rows = then(in.Rows, f.partRows(ctx, t.Parts))
	}
	return in, nil
}

// pinAll pins tablets until close.
func (f *fragment) pinAll(ctx context.Context, tablets []*bepb.ScanTablet) ([]*storage.Snapshot, error) {
	first := len(f.pins)
	for _, tablet := range tablets {
		s, err := f.pin(ctx, tablet)
		if err != nil {
			return nil, err
		}
		f.pins = append(f.pins, s)
	}
	return f.pins[first:], nil
}
