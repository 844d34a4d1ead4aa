package duck

import (
	"context"
	"errors"
	"io"
	"iter"
	"slices"
	"strings"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/value"
)

// Query is a SELECT over private relations.
type Query struct {
	// SQL is in DuckDB's dialect and refers to the relations by name.
	SQL    string
	Tables []TableInput
	// Types are hints for the result columns, Invalid where nothing is known:
	// the fraction digits of a DateTime, JSON or the length of a string.
	Types []value.Type
	// Wide says that rows may be of any width, whatever Tables say.
	Wide bool
	// Unjoined says that SQL is one SELECT from one relation, without a window, which the engine may turn
	// into a join. It is always safe to leave it false.
	Unjoined bool

	// unchecked lets times and decimals be out of range, and lets lists of numbers become the ARRAYs that Types name.
	unchecked bool
}

// Query starts q. The whole query, fetching included, is interrupted when ctx
// ends. The caller closes the Rows. Errors are worded for clients; those of a
// context are its cause.
func (d *DB) Query(ctx context.Context, q *Query) (*Rows, error) {
	if d.suitsSmall(q) {
		r, err := d.small.complete(ctx, q)
		if !wasInvalid(err) && !doriserr.Is(clientError(err), doriserr.ExceededLimit) {
			return r, clientError(err)
		}
	}
	r, err := d.start(ctx, q)
	if wasInvalid(err) {
		r, err = d.start(ctx, q)
	}
	if err != nil {
		r, err = d.startSpare(ctx, q, err)
	}
	if err != nil {
		return nil, clientError(err)
	}
	return r, nil
}

// Blocks runs q and yields its rows. It ends with the first error.
func (d *DB) Blocks(ctx context.Context, q *Query) iter.Seq2[*block.Block, error] {
	return func(yield func(*block.Block, error) bool) {
		r, err := d.Query(ctx, q)
		if err != nil {
			yield(nil, err)
			return
		}
		defer r.Close()
		for {
			b, err := r.Next(ctx)
			if errors.Is(err, io.EOF) || !yield(b, err) || err != nil {
				return
			}
		}
	}
}

func (d *DB) start(ctx context.Context, q *Query) (*Rows, error) {
	ctx, cancel := d.bound(ctx)
	c, leave, err := d.enter(ctx)
	if err != nil {
		cancel()
		return nil, err
	}
	c.startMeter(ctx)
	r := &Rows{db: d, conn: c, leave: leave, cancel: cancel, ctx: ctx, unchecked: q.unchecked}
	if err := r.start(q); err != nil {
		d.inspect(c.in, err)
		err = c.blame(ctx, err)
		r.Close()
		return nil, err
	}
	return r, nil
}

// manySelects is the most SELECTs of a query whose correlated subqueries the planner may rewrite as CTEs. That step cannot
// be interrupted, and its time grows with the fifth power of their number: 0.4 s for 30, and 25 s for 70.
const manySelects = 32

func (r *Rows) start(q *Query) error {
	sql, rangeJoin := strings.CutPrefix(q.SQL, rangeJoinHint)
	sizes := make([]int64, len(q.Tables))
	tables, ordered := slices.Clone(q.Tables), len(q.Tables) > 1
	if ordered && !rangeJoin {
		few, stop := holdFew(tables)
		defer stop()
		ordered = !few
	}
	for i, in := range tables {
		if rangeJoin {
			in.countRows(&sizes[i])
		}
		if err := r.conn.create(r.ctx, in, ordered); err != nil {
			return err
		}
	}
	r.conn.rangeJoin = rangeJoin
	err := r.conn.fitBuffers(r.ctx, q)
	if err == nil && (rangeJoin || strings.Count(sql, "SELECT ") > manySelects) {
		err = r.conn.exec(r.ctx, "SET delim_join_as_cte=false")
	}
	if err == nil && rangeJoin {
		err = r.conn.setJoinThresholds(r.ctx, sql, sizes)
	}
	if err == nil && rangeJoin {
		sql, err = r.conn.detachCTEs(r.ctx, sql)
	}
	if err != nil {
		return err
	}
	if r.res, err = r.conn.queryWithAnyKeys(r.ctx, sql); err != nil {
		r.res = mapping.Result{}
		return err
	}
	return r.describe(q.Types)
}
