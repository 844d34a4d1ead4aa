package promql

import (
	"log/slog"
	"math"
	"sync"
	"time"

	engine "github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
)

// enginePair has two engines. KILL and timeouts interrupt the fast one only between two series, and the careful one
// at each sample, which takes a third more time.
type enginePair struct{ fast, careful *engine.Engine }

// engines keeps the pair for one limit, since the limit of an engine is fixed. It is safe for concurrent use.
type engines struct {
	mu        sync.Mutex
	pair      enginePair
	maxPoints int
}

func (e *engines) get(maxPoints int, log *slog.Logger) enginePair {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.maxPoints != maxPoints {
		options := engine.EngineOpts{
			Logger: log, Parser: promQL, MaxSamples: maxPoints, LookbackDelta: lookback, EnableAtModifier: true, EnableNegativeOffset: true,
			NoStepSubqueryIntervalFn: func(int64) int64 { return subqueryStep.Milliseconds() },
			Timeout:                  math.MaxInt64, // each request has its own
		}
		e.maxPoints, e.pair.fast = maxPoints, engine.NewEngine(options)
		options.EnableQueryCost = true
		e.pair.careful = engine.NewEngine(options)
	}
	return e.pair
}

// needsCare reports whether a single series may take long: in a subquery, or if the windows of all steps
// add up to over a week, and many of them have the same samples.
func needsCare(statement *parser.EvalStmt) (needs bool) {
	const week = 7 * 24 * time.Hour
	const harmlessOverlap = 8
	steps := time.Duration(countSteps(statement))
	parser.Inspect(statement.Expr, func(node parser.Node, _ []parser.Node) error {
		switch n := node.(type) {
		case *parser.SubqueryExpr:
			needs = true
		case *parser.MatrixSelector:
			overlaps := n.Range/harmlessOverlap > statement.Interval || n.VectorSelector.(*parser.VectorSelector).Timestamp != nil
			needs = needs || overlaps && n.Range > week/steps
		}
		return nil
	})
	return needs
}
