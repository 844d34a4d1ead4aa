package exec

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/locks"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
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

// evaluated is a column with the value of an expression.
type evaluated struct {
	*block.Column
	// madeInstant is translate.Column.MadeInstant. repeatable says that a second evaluation has the same value and no effect.
	madeInstant, repeatable bool
}

// evaluate computes an expression. A constant needs no backend.
func (ev *evaluator) evaluate(ctx context.Context, e insert.Deferred, now time.Time) (c evaluated, err error) {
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
	values, err := ev.compute(ctx, []insert.Deferred{e}, now)
	if err != nil {
		return c, err
	}
	c.Column = values[0]
	return c, nil
}

// computedAtOnce is the number of expressions in one SELECT. In a wider SELECT, each expression takes longer to plan.
const computedAtOnce = 250

// compute evaluates expressions of VALUES as a SELECT would.
func (ev *evaluator) compute(ctx context.Context, exprs []insert.Deferred, now time.Time) (values []*block.Column, err error) {
	env, out := ev.translator.env(), ev.reader.newBuffer(1, change.MaxBytes)
	env.Now = now.In(ev.vars.Location())
	defer out.release()
	for len(values) < len(exprs) {
		text, some, err := ev.parseValues(exprs[len(values):])
		if err != nil {
			return nil, err
		}
		env.Instants = make([]bool, len(some))
		for i := range some {
			env.Instants[i] = exprs[len(values)+i].Instant
		}
		tr, err := ev.translator.translate(ctx, text, selectOf(some...), env)
		if err != nil {
			return nil, err
		}
		if tr.Constant != nil {
			out.rows = block.New(tr.Constant.Types())
			err = out.block(tr.Constant)
		} else {
			err = ev.reader.readForWrite(ctx, ev.newID(), tr, out.sink())
		}
		if err != nil {
			return nil, err
		}
		if out.rows.Rows() != 1 {
			return nil, doriserr.New(doriserr.Parse, "an expression in VALUES is not a single value")
		}
		for i := range some {
			values = append(values, out.rows.Col(i))
		}
	}
	return values, nil
}

// parseValues parses as many of the first expressions as one SELECT takes, and returns them with their text.
func (ev *evaluator) parseValues(exprs []insert.Deferred) (text []byte, some []syntax.Expr, _ error) {
	for i := 0; i < min(len(exprs), computedAtOnce) && len(text) < syntax.MaxTokens; i++ {
		e, err := syntax.ParseExpr(string(exprs[i].SQL), ev.vars.NoBackslashEscapes())
		if err := cmp.Or(ev.translator.checkModes(exprs[i].SQL, nil), err); err != nil {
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

// longestLockWait stands for a negative timeout. The query's time limit ends the wait earlier.
const longestLockWait = 100 * 365 * 24 * time.Hour

// lockCall is a call of a function of named locks, with its arguments' values.
type lockCall struct {
	function string
	name     locks.Name
	wait     time.Duration
}

// translateLocking translates a query that runs now. It takes and releases the named locks that the
// query mentions, from left to right, once the query and all arguments have proved valid.
func (ev *evaluator) translateLocking(ctx context.Context, sql []byte, tree syntax.Query, env *translate.Env) (*translate.Translated, error) {
	env.Locks = &translate.Locks{}
	tr, err := ev.translator.translate(ctx, sql, tree, env)
	if err != nil || len(env.Locks.Calls) == 0 {
		return tr, err
	}
	calls := make([]lockCall, len(env.Locks.Calls))
	for i, e := range env.Locks.Calls {
		calls[i], err = ev.lockCallOf(ctx, e)
		if err != nil {
			return nil, err
		}
	}
	err = ev.answerLocks(ctx, calls, env.Locks)
	if err != nil {
		return nil, err
	}
	return ev.translator.translate(ctx, sql, tree, env)
}

func (ev *evaluator) answerLocks(ctx context.Context, calls []lockCall, to *translate.Locks) (err error) {
	ctx, finish := ev.queryContext(ctx)
	defer finish(&err)
	ctx, end := ev.untilGone(ctx)
	defer end()
	for i, call := range calls {
		to.Answers[to.Calls[i].Pos], err = ev.answerLock(ctx, call)
		if err != nil {
			return err
		}
	}
	return nil
}

// lockCallOf computes the arguments of a call.
func (ev *evaluator) lockCallOf(ctx context.Context, e *syntax.Call) (call lockCall, err error) {
	call.function = e.Name
	args := make([]string, len(e.Args)) // empty for NULL
	for i, arg := range e.Args {
		c, err := ev.evaluate(ctx, insert.Deferred{SQL: []byte(arg.Source().Text)}, time.Now())
		if doriserr.Is(err, doriserr.UnknownColumn) {
			err = doriserr.Wrap(doriserr.Unsupported, err, "the arguments of %s cannot depend on a row", e.Name)
		}
		if err != nil {
			return call, err
		}
		if !c.IsNull(0) {
			args[i] = string(value.AppendText(nil, c.Type(), c.Raw(0)))
		}
	}
	if len(args) > 0 {
		call.name, err = locks.ParseName(args[0])
	}
	if err == nil && len(args) > 1 && args[1] != "" {
		call.wait, err = lockWait(args[1])
	}
	return call, err
}

func lockWait(text string) (time.Duration, error) {
	seconds, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	switch {
	case err == nil && (seconds < 0 || seconds > longestLockWait.Seconds()):
		return longestLockWait, nil
	case err == nil && seconds >= 0:
		return time.Duration(seconds * float64(time.Second)), nil
	}
	return 0, doriserr.New(doriserr.Analysis, "the timeout of get_lock must be a number of seconds, not '%.64s'", text)
}

// answerLock runs a call, and returns nil or an int64.
func (ev *evaluator) answerLock(ctx context.Context, call lockCall) (any, error) {
	const no, yes = int64(0), int64(1)
	switch call.function {
	case translate.GetLock:
		got, err := ev.locks.Get(ctx, ev.vars.User, call.name, call.wait)
		if got {
			return yes, nil
		}
		return no, err
	case translate.ReleaseAllLocks:
		return ev.locks.ReleaseAll(), nil
	case translate.ReleaseLock:
		released := ev.locks.Release(call.name)
		if released {
			return yes, nil
		}
	}
	holder, held, err := ev.locks.Holder(ctx, call.name)
	switch {
	case held && call.function == translate.IsUsedLock:
		return int64(holder), err
	case held:
		return no, err
	case call.function == translate.IsFreeLock:
		return yes, err
	}
	return nil, err
}
