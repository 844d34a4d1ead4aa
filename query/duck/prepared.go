package duck

import (
	"context"
	"fmt"
	"math"
	"strings"
	"sync"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/value"
)

// Prepared is a SELECT over one relation that is planned once and runs again and again. It has a
// connection of its own, and holds one of the DB's slots only while it runs. Its methods may be called
// concurrently; runs come one after the other.
type Prepared struct {
	db       *DB
	sql      string
	relation string
	cols     []value.Column
	types    []value.Type

	mu   sync.Mutex
	conn *conn
	stmt mapping.PreparedStatement
	// input is the relation that the plan scans.
	input  *fedRelation
	closed bool
}

// Prepare makes a Prepared of expressions, in DuckDB's dialect, over columns
// that they call by their names; types are the wanted types of the results (as
// Query.Types). Nothing is checked before the first Run. The caller closes it
// before the DB.
func (d *DB) Prepare(cols []value.Column, exprs []string, types []value.Type) *Prepared {
	return d.PrepareSelect("SELECT "+strings.Join(exprs, ", ")+` FROM "rows"`, "rows", cols, types)
}

// PrepareSelect is Prepare for a whole statement, which calls its relation by a name.
func (d *DB) PrepareSelect(sql, relation string, cols []value.Column, types []value.Type) *Prepared {
	return &Prepared{db: d, sql: sql, relation: relation, cols: cols, types: types}
}

// Run computes the expressions of Prepare for the rows of in, which has the columns: one row of
// results for each, in order. Errors are as those of DB.Query.
func (p *Prepared) Run(ctx context.Context, in *block.Block) (*block.Block, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	out, err := p.run(ctx, in, math.MaxInt)
	if wasInvalid(err) {
		out, err = p.run(ctx, in, math.MaxInt)
	}
	if err == nil && out.Rows() != in.Rows() {
		err = fmt.Errorf("BUG: %d results for %d rows", out.Rows(), in.Rows())
	}
	return out, clientError(err)
}

// Try returns the rows that DB.Query would give for the relation in, if they have at most so many bytes.
// It returns nil wherever that query would have more to tell: an error, or a ShortYear.
func (p *Prepared) Try(ctx context.Context, in *block.Block, mostBytes int) *block.Block {
	p.mu.Lock()
	defer p.mu.Unlock()
	if countsRows(p.sql) {
		return nil
	}
	out, err := p.run(ctx, in, mostBytes)
	if err != nil {
		return nil
	}
	if doubted := p.conn.shortYear.Swap(nil); doubted != nil || overflows(out) {
		return nil
	}
	return out
}

// Check prepares the statement: what is wrong with the expressions is told here.
func (p *Prepared) Check(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	ctx, cancel := p.db.bound(ctx)
	defer cancel()
	leave, err := p.db.slots.Enter(ctx)
	if err != nil {
		return clientError(err)
	}
	defer leave()
	err = p.open(ctx)
	if wasInvalid(err) {
		err = p.open(ctx)
	}
	return clientError(err)
}

func (p *Prepared) run(ctx context.Context, in *block.Block, mostBytes int) (out *block.Block, err error) {
	if err := checkBlock(p.relation, in, p.cols); err != nil {
		return nil, err
	}
	ctx, cancel := p.db.bound(ctx)
	defer cancel()
	leave, err := p.db.slots.Enter(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	if err := p.open(ctx); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			p.db.inspect(p.conn.in, err)
			p.drop()
		}
	}()
	p.input.Blocks, p.input.ctx = []*block.Block{in}, ctx
	defer func() { p.input.Blocks, p.input.ctx = nil, nil }()
	r := &Rows{conn: p.conn, ctx: ctx}
	err = p.conn.call(ctx, func() error {
		if mapping.ExecutePrepared(p.stmt, &r.res) == mapping.StateError {
			return &engineError{mapping.ResultError(&r.res)}
		}
		return nil
	})
	defer mapping.DestroyResult(&r.res)
	if err != nil {
		return nil, err
	}
	return p.collect(ctx, r, mostBytes)
}

// open connects and prepares, unless that was done.
func (p *Prepared) open(ctx context.Context) error {
	if p.conn != nil {
		return nil
	}
	if p.closed {
		return fmt.Errorf("BUG: a Prepared is used after its end")
	}
	c, err := p.db.connect()
	if err != nil {
		return err
	}
	p.conn = c
	p.input = &fedRelation{TableInput: TableInput{Name: p.relation, Columns: p.cols, Feed: &Feed{}}, conn: c, chunkBytes: resultBytes}
	c.fed[p.relation] = p.input
	err = c.call(ctx, func() error {
		if mapping.Prepare(c.raw, p.sql, &p.stmt) == mapping.StateError {
			return &engineError{mapping.PrepareError(p.stmt)}
		}
		return nil
	})
	if err != nil {
		p.db.inspect(c.in, err)
		p.drop()
	}
	return err
}

// collect reads a result to its end.
func (p *Prepared) collect(ctx context.Context, r *Rows, mostBytes int) (out *block.Block, err error) {
	if err := r.describe(p.types); err != nil {
		return nil, err
	}
	defer r.dropChunk()
	for out == nil || out.Bytes() <= mostBytes {
		switch b, err := r.piece(ctx); {
		case err != nil:
			return nil, err
		case b == nil && out == nil:
			return block.New(r.types), nil
		case b == nil:
			return out, nil
		case out == nil:
			out = b
		default:
			out.AppendBlock(b)
		}
	}
	return nil, doriserr.New(doriserr.ExceededLimit, "the result has more than %d bytes", mostBytes)
}

// drop ends the connection; the next run opens another.
func (p *Prepared) drop() {
	if p.conn == nil {
		return
	}
	mapping.DestroyPrepare(&p.stmt)
	p.stmt = mapping.PreparedStatement{}
	p.conn.close()
	p.conn = nil
	p.db.active.Done()
}

// Release gives the connection back, after the current run; a later run
// takes another.
func (p *Prepared) Release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.drop()
}

// Close is Release for good.
func (p *Prepared) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	p.drop()
}
