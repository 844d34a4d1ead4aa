package exec

import (
	"context"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/locks"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// evaluator computes expressions that stand outside a query: those of SET, DO and VALUES, and calls of named locks.
type evaluator struct {
	*caller
	translator *translator
	reader     *reader
	locks      *locks.Owner
	// untilGone returns a context that ends when the client disconnects.
	untilGone func(context.Context) (context.Context, context.CancelFunc)
}

// evaluation holds the value of an expression, as a column of one row.
type evaluation struct {
	*block.Column
	// madeInstant is translate.Column.MadeInstant. repeatable says that a second evaluation has the same value and no effect.
	madeInstant, repeatable bool
}

// evaluate computes an expression. A constant needs no backend.
func (ev *evaluator) evaluate(ctx context.Context, e insert.Deferred, now time.Time) (c evaluation, err error) {
	env := ev.translator.env()
	env.Now, env.Instants = now.In(ev.vars.Location()), []bool{e.Instant}
	tr, err := ev.translateLocking(ctx, append([]byte("SELECT "), e.SQL...), nil, env)
	if err != nil {
		return c, err
	}
	c.madeInstant, c.repeatable = tr.Columns[0].MadeInstant, tr.NoTable && !tr.Volatile() && len(env.Locks.Calls) == 0
	if tr.Constant != nil && tr.Constant.Rows() == 1 && tr.Constant.NumCols() == 1 {
		c.Column = tr.Constant.Col(0)
		return c, nil
	}
	ctx, finish := ev.queryContext(ctx)
	defer finish(&err)
	if len(env.Locks.Calls) > 0 { // compute would translate without the answers
		out := ev.reader.newBuffer(1, change.MaxBytes)
		err = ev.reader.readForWrite(ctx, ev.newID(), tr, out.sink())
		out.release()
		if err != nil {
			return c, err
		}
		if out.rows.Rows() != 1 || out.rows.NumCols() != 1 {
			return c, doriserr.New(doriserr.Parse, "the expression is not a single value")
		}
		c.Column = out.rows.Col(0)
		return c, nil
	}
	values, _, err := ev.compute(ctx, []insert.Deferred{e}, now)
	if err == nil {
		c.Column = values[0]
	}
	return c, err
}

// computedAtOnce is the number of expressions in one SELECT. In a wider SELECT, each expression takes longer to plan.
const computedAtOnce = 250

// compute evaluates expressions of VALUES as a SELECT would. from tells whether they read tables.
func (ev *evaluator) compute(ctx context.Context, exprs []insert.Deferred, now time.Time) (values []*block.Column, from rowSource, err error) {
	from = fromExpressions
	env, out := ev.translator.env(), ev.reader.newBuffer(1, change.MaxBytes)
	env.Now = now.In(ev.vars.Location())
	defer out.release()
	for len(values) < len(exprs) {
		text, some, err := ev.parseValues(exprs[len(values):])
		if err != nil {
			return nil, from, err
		}
		env.Instants, env.Targets = make([]bool, len(some)), make([]value.Kind, len(some))
		for i, e := range exprs[len(values):][:len(some)] {
			env.Instants[i], env.Targets[i] = e.Instant, e.Target
			env.Strict = e.Strict
		}
		tr, err := ev.translator.translate(ctx, text, selectOf(some...), env)
		if err != nil {
			return nil, from, err
		}
		if !tr.NoTable {
			from = fromTables
		}
		if tr.Constant != nil {
			out.rows = block.New(tr.Constant.Types())
			err = out.block(tr.Constant)
		} else {
			err = ev.reader.readForWrite(ctx, ev.newID(), tr, out.sink())
		}
		if err != nil {
			return nil, from, err
		}
		if out.rows.Rows() != 1 {
			return nil, from, doriserr.New(doriserr.Parse, "an expression in VALUES is not a single value")
		}
		for i := range some {
			values = append(values, out.rows.Col(i))
		}
	}
	return values, from, nil
}

// parseValues parses as many of the first expressions as one SELECT takes, and returns them with their text.
func (ev *evaluator) parseValues(exprs []insert.Deferred) (text []byte, some []syntax.Expr, _ error) {
	for i := 0; i < min(len(exprs), computedAtOnce) && len(text) < syntax.MaxTokens; i++ {
		e, err := syntax.ParseExpr(string(exprs[i].SQL), ev.vars.NoBackslashEscapes())
		if err != nil {
			return nil, nil, err
		}
		text, some = append(text, exprs[i].SQL...), append(some, e)
	}
	return text, some, nil
}

// selectOf returns a SELECT of expressions.
func selectOf(exprs ...syntax.Expr) *syntax.Select {
	q := &syntax.Select{}
	for _, e := range exprs {
		q.Items = append(q.Items, &syntax.Item{Span: *e.Source(), Expr: e})
	}
	return q
}
