package exec

import (
	"context"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/locks"
	"dorisgo/query/program"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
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
		out.Release()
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
		c.Column = values[0].Column
	}
	return c, err
}

// computedAtOnce is the number of expressions in one SELECT. In a wider SELECT, each expression takes longer to plan.
const computedAtOnce = 250

// compute evaluates expressions of VALUES as a SELECT would. from tells whether they read tables.
func (ev *evaluator) compute(ctx context.Context, exprs []insert.Deferred, now time.Time) (values []insert.Computed, from rowSource, err error) {
	from = fromExpressions
	env := ev.translator.env()
	env.Now = now.In(ev.vars.Location())
	if values := ev.computeByShape(ctx, exprs, env); values != nil {
		return values, from, nil
	}
	out := ev.reader.newBuffer(1, change.MaxBytes)
	defer out.Release()
	for len(values) < len(exprs) {
		text, query, err := ev.parseValues(exprs[len(values):], env)
		if err != nil {
			return nil, from, err
		}
		tr, err := ev.translator.translate(ctx, text, query, env)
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
		for i := range query.Items {
			values = append(values, insert.Computed{Column: out.rows.Col(i)})
		}
	}
	return values, from, nil
}

// computeByShape is compute with the frontend's cached programs. It returns nil if the expressions need a query.
func (ev *evaluator) computeByShape(ctx context.Context, exprs []insert.Deferred, env *translate.Env) []insert.Computed {
	distinct, places := distinctExpressions(exprs)
	values := make([]insert.Computed, len(exprs))
	var batch program.Batch
	for len(distinct) > 0 {
		tr := ev.translateValues(ctx, distinct, env)
		if tr == nil {
			return nil
		}
		var formulas []*translate.Formula
		if tr.Constant == nil {
			formulas = tr.ItemFormulas()
		}
		for i := range tr.Columns {
			for _, place := range places[i] {
				if tr.Constant != nil {
					values[place].Column = tr.Constant.Col(i)
				} else if formulas == nil || !batch.Add(formulas[i], place) {
					return nil
				}
			}
		}
		distinct = distinct[len(tr.Columns):]
		places = places[len(tr.Columns):]
	}
	ctx, cancel := context.WithTimeout(ev.asUser(ctx), foldTimeout)
	defer cancel()
	computed := ev.srv.programs.RunBatch(ctx, &batch, func(place int, c *block.Column, row int) { values[place] = insert.Computed{Column: c, Row: row} })
	if !computed {
		return nil
	}
	return values
}

// distinctExpressions returns each expression once, with all its places in exprs. Rows tend to repeat one, such as uuid().
func distinctExpressions(exprs []insert.Deferred) (distinct []insert.Deferred, places [][]int) {
	seen := make(map[string]int, len(exprs))
	for place, e := range exprs {
		i, ok := seen[string(e.SQL)]
		if !ok || distinct[i].Target != e.Target || distinct[i].Instant != e.Instant {
			i = len(distinct)
			seen[string(e.SQL)] = i
			distinct = append(distinct, e)
			places = append(places, nil)
		}
		places[i] = append(places[i], place)
	}
	return distinct, places
}

// translateValues translates the first expressions without planning a query. It returns nil if one has a subquery or an error.
func (ev *evaluator) translateValues(ctx context.Context, exprs []insert.Deferred, env *translate.Env) (tr *translate.Translated) {
	text, query, err := ev.parseValues(exprs, env)
	if err != nil || syntax.Contains[*syntax.Subquery](query, nil) {
		return nil
	}
	for _, it := range query.Items {
		it.Alias = "value" // making up a name would take as long as the translation
	}
	env.Ended = ctx.Err
	err = ev.translator.withRoom(ctx, text, func() (err error) {
		tr, err = translate.Unplanned(query, env)
		return err
	})
	if err != nil {
		return nil
	}
	for _, w := range tr.Warnings {
		ev.user.WarnOnce(w)
	}
	return tr
}

// parseValues parses as many of the first expressions as one SELECT takes. It returns that SELECT with their text, and tells env their targets.
func (ev *evaluator) parseValues(exprs []insert.Deferred, env *translate.Env) (text []byte, _ *syntax.Select, _ error) {
	var some []syntax.Expr
	env.Instants, env.Targets = nil, nil
	for i := 0; i < min(len(exprs), computedAtOnce) && len(text) < syntax.MaxTokens; i++ {
		e, err := syntax.ParseExpr(string(exprs[i].SQL), ev.vars.NoBackslashEscapes())
		if err != nil {
			return nil, nil, err
		}
		text, some = append(text, exprs[i].SQL...), append(some, e)
		env.Instants = append(env.Instants, exprs[i].Instant)
		env.Targets = append(env.Targets, exprs[i].Target)
		env.Strict = exprs[i].Strict
	}
	return text, selectOf(some...), nil
}

// selectOf returns a SELECT of expressions.
func selectOf(exprs ...syntax.Expr) *syntax.Select {
	q := &syntax.Select{}
	for _, e := range exprs {
		q.Items = append(q.Items, &syntax.Item{Span: *e.Source(), Expr: e})
	}
	return q
}
