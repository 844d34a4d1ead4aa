package exec

import (
	"context"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/locks"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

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
	if err := ev.answerLocks(ctx, calls, env.Locks); err != nil {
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
		if released := ev.locks.Release(call.name); released {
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
