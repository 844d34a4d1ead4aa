package promql

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"

	"dorisgo/value"
)

// windows are the times at which the engine looks for a selector's samples: length milliseconds up to end, and the same
// at each multiple of step before and after. The zero value stands for a selector of which nothing of the kind is known.
//
// The engine's hints are not enough to derive them, since they do not tell the steps of a subquery from those of the graph.
type windows struct {
	end, length, step int64
	// ofRange says that the selector has a range. onlyTimes says that it is the argument of timestamp().
	ofRange, onlyTimes bool
}

// selectorKey identifies a selector by its slice of matchers, which the engine passes on to Select.
func selectorKey(matchers []*labels.Matcher) **labels.Matcher {
	if len(matchers) == 0 {
		return nil
	}
	return &matchers[0]
}

// Prepare tells s which statement it serves, so that it can skip the samples that no step uses.
func (s *Storage) Prepare(statement *parser.EvalStmt) {
	s.windows = map[**labels.Matcher]windows{}
	parser.Inspect(statement.Expr, func(node parser.Node, path []parser.Node) error {
		if selector, ok := node.(*parser.VectorSelector); ok {
			s.windows[selectorKey(selector.LabelMatchers)] = windowsOf(statement, selector, path)
		}
		return nil
	})
}

func windowsOf(statement *parser.EvalStmt, selector *parser.VectorSelector, path []parser.Node) windows {
	w := windows{end: statement.Start.UnixMilli(), length: statement.LookbackDelta.Milliseconds(), step: statement.Interval.Milliseconds()}
	for _, parent := range slices.Backward(path) {
		if sub, ok := parent.(*parser.SubqueryExpr); ok { // its steps are multiples of its resolution, whatever its offset
			w.end, w.step = 0, cmp.Or(sub.Step, subqueryStep).Milliseconds()
			break
		}
	}
	w.end -= selector.OriginalOffset.Milliseconds()
	if len(path) > 0 {
		switch parent := path[len(path)-1].(type) {
		case *parser.MatrixSelector:
			w.length, w.ofRange = parent.Range.Milliseconds(), true
		case *parser.Call:
			w.onlyTimes = parent.Func.Name == "timestamp"
		}
	}
	if selector.Timestamp != nil || selector.Anchored || selector.Smoothed {
		return windows{onlyTimes: w.onlyTimes}
	}
	return w
}

// endOf returns the end of the first window that does not end before a time.
func (w windows) endOf(ms int64) int64 { return ms + ((w.end-ms)%w.step+w.step)%w.step }

// skips reports whether the gaps between the windows are worth a condition.
func (w windows) skips() bool { return w.step > 0 && w.length <= w.step-w.step/4 }

// share is the part of all times that condition leaves.
func (w windows) share() float64 {
	if !w.skips() {
		return 1
	}
	return float64(w.length) / float64(w.step)
}

// condition is the SQL that limits the samples of a period to the windows. The planner turns it into ranges (ranges.Remainder).
func (w windows) condition(p period) string {
	if !w.skips() {
		return p.condition("time")
	}
	origin := w.endOf(p.start) - w.step - w.length + 1
	if origin < value.MinDateTime/1000 {
		return p.condition("time")
	}
	return fmt.Sprintf("%s AND microseconds_diff(time, '%s') %% %d < %d", p.condition("time"), value.AppendDateTime(nil, origin*1000, 3), w.step*1000, w.length*1000)
}
