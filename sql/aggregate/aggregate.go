// Package aggregate has the rules of the functions over many rows: aggregate functions (funcs.go) and
// window functions (window.go). They build on the conversions and scalar functions of package function.
// phases.go says which aggregates each backend can begin on its own rows.
package aggregate

import (
	"maps"
	"math"
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/value"
)

type operand = function.Value

var (
	largeType  = value.Type{Kind: value.LargeInt}
	doubleType = value.Type{Kind: value.Double}
	jsonType   = value.Type{Kind: value.JSON}
)

// entry is the entry of a function in one of the tables.
type entry struct {
	min, max int // arguments
	build    rule
	// framed says that a window function looks at the frame, not at the whole partition.
	framed bool
}

// rule translates a call whose arguments are translated.
type rule func(t *translator, a []operand) (operand, error)

// many stands for any number of arguments.
const many = math.MaxInt

func takes(least, most int, build rule) entry { return entry{min: least, max: most, build: build} }

func (f entry) inFrame() entry {
	f.framed = true
	return f
}

// Is reports whether a lower-case name is that of an aggregate function.
func Is(name string) bool { return aggregateFuncs[name].build != nil }

// NeedsWindow reports whether a function is only called with OVER.
func NeedsWindow(name string) bool { return windowFuncs[name].build != nil }

// Names are those of all aggregate and window functions, in no order.
func Names() []string {
	return slices.AppendSeq(slices.Collect(maps.Keys(aggregateFuncs)), maps.Keys(windowFuncs))
}

// Call is a call of an aggregate or window function, without its arguments.
type Call struct {
	Name     string
	Distinct bool
	// Order is that of group_concat, array_agg and its relatives. Only the first has a Separator.
	Order     []expr.Order
	Separator function.Value
	// Over is nil unless it is called as a window function.
	Over *Window
}

// translator applies the rule of one call.
type translator struct {
	*function.Translator
	call Call
	// rows, if set, is a list that is aggregated in place of the group. Arguments call its members __r.
	rows *expr.Node
}

// Translate applies the function's rule to its arguments.
func (c Call) Translate(rules *function.Translator, args []function.Value) (function.Value, error) {
	t := &translator{Translator: rules, call: c}
	f, aggregates := aggregateFuncs[c.Name]
	if !aggregates {
		f = windowFuncs[c.Name]
	}
	if len(args) < f.min || len(args) > f.max {
		return operand{}, function.WrongArity(c.Name, len(args))
	}
	o := c.origin(rules, args)
	build := f.build
	if !aggregates {
		build = func(t *translator, a []operand) (operand, error) { return t.inWindow(f, a) }
	}
	x, err := build(t, args)
	return x.WithOrigin(o), err
}

// agg calls one of DuckDB's aggregate functions.
func (t *translator) agg(name string, args ...*expr.Node) *expr.Node {
	return t.aggOf(name, false, args...)
}

func (t *translator) aggOf(name string, distinct bool, args ...*expr.Node) *expr.Node {
	if t.rows != nil {
		return expr.SQL("list_aggr(list_transform($1, lambda __r: $2), '$3')", t.rows, args, name)
	}
	return t.accumulator(expr.Node{Name: name, Distinct: distinct, Args: args}, aggCall(name, distinct, args))
}

func aggCall(name string, distinct bool, args []*expr.Node) *expr.Node {
	return expr.SQL("$1($2$3)", name, DistinctWord(distinct), args)
}

// DistinctWord is the keyword, or nothing.
func DistinctWord(distinct bool) *expr.Node {
	if distinct {
		return expr.Raw("DISTINCT ")
	}
	return nil
}

// accumulator is a call over the group, or over the window if there is one. n has no Name if the call has clauses.
// Pass it into a lambda by expr.Let: within the body, a window function can give DuckDB an internal error.
func (t *translator) accumulator(n expr.Node, call *expr.Node) *expr.Node {
	if w := t.call.Over; w != nil {
		return w.over(call)
	}
	n.Kind = expr.Accumulator
	return expr.New(n, call)
}

// noneNull is true in the rows where all arguments have a value.
func noneNull(args []*expr.Node) *expr.Node {
	return expr.SQL("$1 IS NOT NULL", expr.Join(args, " IS NOT NULL AND "))
}
