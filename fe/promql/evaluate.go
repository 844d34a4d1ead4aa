package promql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	engine "github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
)

// maxTokens bounds a query. The engine recurses for each operator, and some of its passes take quadratic time.
const maxTokens = 10_000

// evaluate answers the paths query and query_range.
func (q *request) evaluate(ctx context.Context, e enginePair, overRange bool) (parser.Value, error) {
	result, err := q.evaluateOnce(ctx, e, overRange)
	if !errors.Is(err, errOutgrown) {
		return result, err
	}
	q.query.Close()
	q.query, q.form.patterns = nil, 0
	q.Close()
	end, err := q.memory.isolate()
	if err != nil {
		return nil, err
	}
	defer end()
	return q.evaluateOnce(ctx, e, overRange)
}

func (q *request) evaluateOnce(ctx context.Context, e enginePair, overRange bool) (parser.Value, error) {
	text, limit := q.form.Get("query"), q.form.limit()
	if err := q.parse(ctx, e, text, overRange); err != nil {
		return nil, err
	}
	statement := q.query.Statement().(*parser.EvalStmt)
	if err := q.reserveSteps(statement); err != nil {
		return nil, err
	}
	q.madeBytes = madeLabelBytes(statement.Expr)
	if err := q.memory.take(q.madeBytes); err != nil { // vector() makes a series without a selector
		return nil, err
	}
	q.describe(text)
	q.Prepare(statement)
	ctx, stop := q.memory.watchHeap(ctx)
	result := q.query.Exec(ctx)
	outgrown := stop()
	if outgrown {
		return nil, errOutgrown
	}
	if errors.As(result.Err, new(engine.ErrTooManySamples)) {
		return nil, q.memory.tooLarge()
	}
	q.warnings, q.infos = result.Warnings.AsStrings(text, maxWarnings, maxWarnings)
	switch v := result.Value.(type) {
	case engine.Vector:
		return truncate(q, v, limit), result.Err
	case engine.Matrix:
		return truncate(q, v, limit), result.Err
	}
	return result.Value, result.Err
}

// parse sets q.query.
func (q *request) parse(ctx context.Context, e enginePair, text string, overRange bool) error {
	f := &q.form
	f.checkLength("query", text)
	if f.Get("lookback_delta") == "0" { // which stands for the default
		f.Del("lookback_delta")
	}
	options := engine.NewPrometheusQueryOpts(false, f.duration("lookback_delta", lookback), nil)
	start := f.time("time", time.Now())
	end, step := start, time.Duration(0)
	if overRange {
		f.require("start", "end", "step")
		start, end = f.time("start", start), f.time("end", end)
		step = f.duration("step", time.Second)
		switch {
		case end.Before(start):
			f.refuse("end", "it is before the start")
		case (end.UnixMilli()-start.UnixMilli())/step.Milliseconds() > maxSteps:
			f.refuse("step", fmt.Sprintf("a series may have at most %d points, so use a longer step", maxSteps))
		}
	}
	if f.err != nil {
		return f.err
	}
	newQuery := func(e *engine.Engine) (engine.Query, error) {
		if overRange {
			return e.NewRangeQuery(ctx, q.Storage, options, text, start, end, step)
		}
		return e.NewInstantQuery(ctx, q.Storage, options, text, start)
	}
	query, err := newQuery(e.fast)
	if err == nil && needsCare(query.Statement().(*parser.EvalStmt)) {
		query.Close()
		query, err = newQuery(e.careful)
	}
	if err != nil {
		f.refuse("query", err.Error())
		return f.err
	}
	q.query = query
	return nil
}

func countSteps(statement *parser.EvalStmt) int {
	return int(statement.End.Sub(statement.Start)/max(statement.Interval, 1) + 1)
}

// reserveSteps sets q.room. It takes the memory for one series of each subquery, since a subquery makes points even without samples.
func (q *request) reserveSteps(statement *parser.EvalStmt) error {
	points, multiplies := 0.0, false
	parser.Inspect(statement.Expr, func(node parser.Node, path []parser.Node) error {
		multiplies = multiplies || multipliesSeries(node)
		if sub, ok := node.(*parser.SubqueryExpr); ok {
			seconds := statement.End.Sub(statement.Start).Seconds() + sub.Range.Seconds()
			for _, parent := range path {
				if outer, ok := parent.(*parser.SubqueryExpr); ok {
					seconds += outer.Range.Seconds()
				}
			}
			points += seconds / cmp.Or(sub.Step, subqueryStep).Seconds()
		}
		return nil
	})
	q.room = int(min(max(points, float64(countSteps(statement))), maxRoom))
	if multiplies && q.room > 1 {
		if err := q.memory.risk(endlessBytes); err != nil {
			return err
		}
	}
	return q.memory.take(int(min(points*pointBytes, 1<<62)))
}
