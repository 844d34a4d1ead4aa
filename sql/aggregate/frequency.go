package aggregate

import (
	"cmp"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
)

// runEnds are the places in __s where a run of equal values ends.
const runEnds = "list_filter(generate_series(1, len(__s)), lambda __i: __s[__i] IS DISTINCT FROM __s[__i + 1])"

// ofSorted is a text that body makes of __s, the sorted values of x without NULLs. DuckDB's histogram would need
// no list, but its memory escapes all limits.
func (t *translator) ofSorted(x operand, body *expr.Node) (operand, error) {
	all := t.accumulator(expr.Node{}, expr.SQL("list($1) FILTER (WHERE $2 IS NOT NULL)", function.SortKey(x), x.Node))
	return function.Typed(function.StringType, "CAST($1 AS VARCHAR)", expr.Let("__s", expr.SQL("list_sort($1)", all), body)), function.RequireScalars(t.call.Name, x)
}

// textAt is the value at a place in __s, as a client would see it.
func textAt(x operand, place expr.Template) *expr.Node {
	x.Node = function.Chosen(x.Type, nil, func(*expr.Node) *expr.Node { return expr.SQL("__s[" + place + "]") })
	x.DateOnly = nil
	return function.AsText(x)
}

// limit is the number of values that a function gives. It is NULL while a statement is prepared.
func (t *translator) limit(n operand) (*expr.Node, error) {
	if !n.Null && !function.ConstantCount(n, 1) {
		return nil, doriserr.New(doriserr.Analysis, "the number of results of %s must be a constant positive integer", t.call.Name)
	}
	return t.Bits(n), nil
}

// mostFrequent is a JSON object of values and their counts. Among equal counts the greater text comes first, as in Doris.
func mostFrequent(t *translator, a []operand) (operand, error) {
	n, err := t.limit(a[1])
	if err != nil {
		return operand{}, err
	}
	counted := expr.Let("__n", expr.SQL(runEnds), expr.SQL("list_transform(__n, lambda __e, __i: row(__e - COALESCE(__n[__i - 1], 0), $1))", textAt(a[0], "__e")))
	const entries = "list_transform(list_sort($1, 'DESC')[:$2], lambda __e: CAST(to_json(__e[2]) AS VARCHAR) || ':' || __e[1])"
	return t.ofSorted(a[0], expr.SQL("'{' || list_aggr("+entries+", 'string_agg', ',') || '}'", counted, n))
}

func mostFrequentArray(t *translator, a []operand) (operand, error) {
	return heaviest(t, []operand{a[0], function.Typed(function.IntType, "1"), a[1]})
}

// heaviest is an ARRAY of the values whose weights have the greatest sums. Among equal sums the greater value comes first, as in Doris.
func heaviest(t *translator, a []operand) (operand, error) {
	x := a[0].Local()
	weight := t.Double(a[1])
	n, err := t.limit(a[2])
	if err = cmp.Or(err, function.RequireScalars(t.call.Name, x)); err != nil {
		return operand{}, err
	}
	pairs := t.accumulator(expr.Node{}, expr.SQL("list(row($1, $2)) FILTER (WHERE $3)", function.SortKey(x), weight, noneNull([]*expr.Node{x.Node, weight})))
	const ends = "list_filter(generate_series(1, len(__s)), lambda __i: __s[__i][1] IS DISTINCT FROM __s[__i + 1][1])"
	const sums = "list_transform(__n, lambda __e, __i: row(list_sum(list_transform(range(COALESCE(__n[__i - 1], 0), __e), lambda __j: __s[__j + 1][2])), __e))"
	ranked := expr.SQL("list_transform(list_sort($1, 'DESC')[:$2], lambda __e: $3)", expr.Let("__n", expr.SQL(ends), expr.SQL(sums)), n,
		function.Chosen(x.Type, nil, func(*expr.Node) *expr.Node { return expr.SQL("__s[__e[2]][1]") }))
	return function.FromElements(operand{Node: expr.Let("__s", expr.SQL("list_sort($1)", pairs), ranked), Type: function.ElementsType([]operand{x})})
}

// defaultBuckets is Doris' number.
const defaultBuckets = "128"

// histogram describes buckets of about equal height in JSON.
func histogram(t *translator, a []operand) (_ operand, err error) {
	n := expr.Raw(defaultBuckets)
	if len(a) == 2 {
		n, err = t.limit(a[1])
	}
	if err != nil {
		return operand{}, err
	}
	buckets := expr.SQL("COALESCE(CAST(histogram_buckets(CAST("+runEnds+" AS VARCHAR), CAST($1 AS VARCHAR)) AS BIGINT[][]), [])", n)
	bucket := expr.SQL("{'lower': $1, 'upper': $2, 'ndv': __e[3], 'count': __e[2] - __e[1], 'pre_sum': __e[1]}", textAt(a[0], "__e[1] + 1"), textAt(a[0], "__e[2]"))
	return t.ofSorted(a[0], expr.Let("__b", buckets, expr.SQL("to_json({'num_buckets': len(__b), 'buckets': list_transform(__b, lambda __e: $1)})", bucket)))
}
