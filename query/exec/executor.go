package exec

import (
	"context"
	"errors"
	"fmt"
	"io"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/duck"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/storage"
	"dorisgo/value"
)

// Storage pins tablets; storage.Engine implements it.
type Storage interface {
	Snapshot(ctx context.Context, partitionID, tabletID, version int64) (*storage.Snapshot, error)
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
	// Statements has room for the statements that are coordinated here at the
	// same time. It must be less than what Duck runs at the same time: the
	// parts for other BEs then always find a place, and BEs that coordinate for
	// each other do not wait in a ring. nil sets no bound.
	Statements chan struct{}
	// Spool has the rows that were computed and not sent yet.
	Spool Spool
	// ReadFiles sends the columns and rows of a table function.
	ReadFiles func(context.Context, *bepb.FileScan, func(*bepb.QueryChunk) error) error
}

// Query runs a statement. send gets the columns first, then the rows, and is called by
// one goroutine. A client that takes them slowly holds up no other query: the statement
// runs ahead of it.
func (e *Executor) Query(ctx context.Context, r *bepb.QueryRequest, send func(*bepb.QueryChunk) error) error {
	if r.Part {
		return e.run(ctx, r, send)
	}
	ctx, cancel := context.WithCancel(ctx)
	rows, done := e.Spool.result(), make(chan struct{})
	var head *bepb.QueryChunk // set before the first block or the end comes
	go func() {
		defer close(done)
		rows.end(e.run(ctx, r, func(c *bepb.QueryChunk) error {
			if head == nil {
				head = c
				return nil
			}
			return rows.add(ctx, c.Block)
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
			return nil
		}
		if err := send(&bepb.QueryChunk{Block: p}); err != nil {
			return err
		}
	}
}

// run computes a statement: its columns, then its rows.
func (e *Executor) run(ctx context.Context, r *bepb.QueryRequest, send func(*bepb.QueryChunk) error) error {
	if r.Files != nil {
		return e.ReadFiles(ctx, r.Files, send)
	}
	if e.Statements != nil && !r.Part {
		select {
		case e.Statements <- struct{}{}:
			defer func() { <-e.Statements }()
		case <-ctx.Done():
			return fmt.Errorf("the query waited for a free slot: %w", ctx.Err())
		}
	}
	q := &duck.Query{SQL: r.Sql, Types: value.Types(schema.FromPB(r.ResultTypes))}
	var held holdings
	defer held.close()
	for _, t := range r.Tables {
		in, err := e.input(ctx, t, &held)
		if err != nil {
			return err
		}
		if r.Part && in.Rows != nil {
			// Who waits for other backends must not have a place that they wait for.
			if in.Rows, err = e.ahead(in.Rows, &held); err != nil {
				return err
			}
		}
		q.Tables = append(q.Tables, *in)
	}
	if r.Sql == "" {
		return e.asItIs(ctx, r, &q.Tables[0], held.pins, send)
	}
	return e.compute(ctx, q, held.pins, send)
}

// compute runs a statement in the engine.
func (e *Executor) compute(ctx context.Context, q *duck.Query, pins pins, send func(*bepb.QueryChunk) error) error {
	rows, err := e.Duck.Query(ctx, q)
	if err != nil {
		return e.blame(ctx, pins, err)
	}
	defer rows.Close()
	if err := send(&bepb.QueryChunk{Columns: schema.ToPB(rows.Columns())}); err != nil {
		return err
	}
	return e.stream(ctx, rows, pins, func(p []byte) error { return send(&bepb.QueryChunk{Block: p}) })
}

// asItIs sends the rows of a relation. Only its files need the engine.
func (e *Executor) asItIs(ctx context.Context, r *bepb.QueryRequest, in *duck.TableInput, pins pins, send func(*bepb.QueryChunk) error) error {
	if len(in.Columns) == 0 {
		return e.forward(ctx, r.Tables[0].Parts, send)
	}
	if err := send(&bepb.QueryChunk{Columns: schema.ToPB(in.Columns)}); err != nil {
		return err
	}
	for _, b := range in.Blocks {
		if err := send(&bepb.QueryChunk{Block: block.AppendEncoded(nil, b)}); err != nil {
			return err
		}
	}
	if len(in.Files) == 0 {
		return nil
	}
	q := &duck.Query{SQL: `SELECT * FROM "t"`, Tables: []duck.TableInput{{Name: "t", Columns: in.Columns, Files: in.Files}}, Types: value.Types(in.Columns)}
	return e.compute(ctx, q, pins, func(c *bepb.QueryChunk) error {
		if c.Block == nil {
			return nil
		}
		return send(c)
	})
}

// stream encodes a result's blocks, which come out of what is pinned.
func (e *Executor) stream(ctx context.Context, rows *duck.Rows, pins pins, send func([]byte) error) error {
	for {
		b, err := rows.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return e.blame(ctx, pins, err)
		}
		if err := send(block.AppendEncoded(nil, b)); err != nil {
			return err
		}
	}
}

// pins are a statement's tablets here, at the versions that it reads.
type pins []*storage.Snapshot

// holdings are what a statement gives back at its end.
type holdings struct {
	pins    pins
	results []*result
}

func (h *holdings) close() {
	for _, s := range h.pins {
		s.Close()
	}
	for _, r := range h.results {
		r.close()
	}
}

// input pins a relation's tablets here, and prepares the queries for its other rows.
func (e *Executor) input(ctx context.Context, t *bepb.QueryTable, held *holdings) (*duck.TableInput, error) {
	in := &duck.TableInput{Name: t.Name, Columns: schema.FromPB(t.Columns)}
	first := len(held.pins)
	for _, tablet := range t.Tablets {
		s, err := e.pin(ctx, tablet)
		if err != nil {
			return nil, err
		}
		held.pins = append(held.pins, s)
	}
	for _, s := range held.pins[first:] {
		if err := e.addLocal(ctx, in, s); err != nil {
			return nil, err
		}
	}
	for _, p := range t.Blocks {
		b := block.New(value.Types(in.Columns))
		if _, err := block.DecodeAppend(b, p); err != nil {
			return nil, err
		}
		in.Blocks = append(in.Blocks, b)
	}
	if len(t.Parts) > 0 {
		in.Rows = e.partRows(ctx, t.Parts)
	}
	return in, nil
}

// addLocal adds a pinned tablet's inline rows and files.
func (e *Executor) addLocal(ctx context.Context, in *duck.TableInput, s *storage.Snapshot) error {
	var rows *block.Block
	var have []value.Column
	flush := func() error {
		if rows == nil || rows.Rows() == 0 {
			return nil
		}
		b, err := rows.Project(have, in.Columns)
		if err != nil {
			return err
		}
		in.Blocks = append(in.Blocks, b)
		rows = nil
		return nil
	}
	for rs, err := range s.Inline(ctx) {
		if err != nil {
			return e.failed(s.TabletID, err)
		}
		if rows == nil || !value.SameColumns(have, rs.Columns) {
			if err := flush(); err != nil {
				return err
			}
			have = rs.Columns
			rows = block.New(value.Types(have))
		}
		if _, err := block.DecodeAppend(rows, rs.Data); err != nil {
			return e.failed(s.TabletID, doriserr.Wrap(doriserr.Corrupt, err, "rowset %s", rs.ID))
		}
	}
	if err := flush(); err != nil {
		return err
	}
	for _, f := range s.Files() {
		in.Files = append(in.Files, duck.File{Path: f.Path, Rows: f.Rows})
	}
	return nil
}
