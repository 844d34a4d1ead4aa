package function

import (
	"cmp"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/eval"
	"dorisgo/sql/expr"
	"dorisgo/value"
)

var aggregateFuncs = map[string]entry{
	"count":        takes(0, many, func(t *Translator, a []Value) (Value, error) { return t.countOf(a, t.aggregation.Distinct), nil }),
	"sum":          ofScalar(func(t *Translator, a []Value) (Value, error) { return t.sum(a[0], t.aggregation.Distinct), nil }),
	"avg":          ofScalar(func(t *Translator, a []Value) (Value, error) { return t.avg(a[0], t.aggregation.Distinct), nil }),
	"group_concat": takes(1, many, groupConcat),
	"min":          ofScalar(extremeOf("min")), "max": ofScalar(extremeOf("max")),
	"min_by": takes(2, 2, extremeBy("arg_min")), "max_by": takes(2, 2, extremeBy("arg_max")),
	"ndv": takes(1, 1, countDistinct), "approx_count_distinct": takes(1, 1, countDistinct),
	"any_value": takes(1, 1, func(t *Translator, a []Value) (Value, error) { return a[0].With(t.agg("any_value", a[0].Node)), nil }),

	"percentile":        takes(2, 2, percentile("quantile_cont")),
	"percentile_approx": takes(2, 3, percentile("approx_quantile")), // the third argument says how exact the answer is to be
	"percentile_array":  takes(2, 2, percentileArray),
	"median": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		return Value{Node: t.agg("median", aDouble(t, a[0])), Type: doubleType}, nil
	}),
	"std": dispersion("stddev_pop"), "stddev": dispersion("stddev_pop"), "stddev_pop": dispersion("stddev_pop"), "stddev_samp": dispersion("stddev_samp"),
	"variance": dispersion("var_pop"), "var_pop": dispersion("var_pop"), "variance_pop": dispersion("var_pop"),
	"var_samp": dispersion("var_samp"), "variance_samp": dispersion("var_samp"),

	"bit_and": ofScalar(bitwise("bit_and")), "group_bit_and": takes(1, 1, bitwise("bit_and")),
	"bit_or": ofScalar(bitwise("bit_or")), "group_bit_or": takes(1, 1, bitwise("bit_or")),
	"bit_xor": ofScalar(bitwise("bit_xor")), "group_bit_xor": takes(1, 1, bitwise("bit_xor")),

	"collect_list":   collect(TokenOf, false),
	"collect_set":    collect(TokenOf, true),
	"array_agg":      collect(memberOf, false),
	"json_arrayagg":  takes(1, 1, jsonAggregate),
	"json_objectagg": takes(2, 2, jsonAggregate),
}

// groupingFuncs say which of their arguments a row of several grouping sets sums up.
var groupingFuncs = map[string]entry{
	"grouping":    takes(1, 1, grouping).with(NamesKeys),
	"grouping_id": takes(1, many, grouping).with(NamesKeys),
}

// Aggregation is a call of an aggregate function, without its arguments.
type Aggregation struct {
	Name     string
	Distinct bool
	// Order and Separator are those of group_concat.
	Order     []expr.Order
	Separator Value
	// Over is nil unless it is called as a window function.
	Over *Window
}

// Aggregate translates a call of an aggregate function.
func (t *Translator) Aggregate(call Aggregation, args []Value) (Value, error) {
	t.aggregation = call
	return t.Call(call.Name, args)
}

// agg calls one of DuckDB's aggregate functions.
func (t *Translator) agg(name string, args ...*expr.Node) *expr.Node {
	return t.aggOf(name, false, args...)
}

func (t *Translator) aggOf(name string, distinct bool, args ...*expr.Node) *expr.Node {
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
func (t *Translator) accumulator(n expr.Node, call *expr.Node) *expr.Node {
	if w := t.aggregation.Over; w != nil {
		return w.over(call)
	}
	n.Kind = expr.Accumulator
	return expr.New(n, call)
}

// ofScalar is a function of one value that is not nested.
func ofScalar(build rule) entry {
	return takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		x, err := build(t, a)
		return x, cmp.Or(RequireScalars(t.aggregation.Name, a[0]), err)
	})
}

// countDistinct is exact: DuckDB's sketch is a tenth off on average, and cannot travel between backends.
func countDistinct(t *Translator, a []Value) (Value, error) { return t.countOf(a, true), nil }

// extremeOf is the least or the greatest of its values.
func extremeOf(duck string) rule {
	return func(t *Translator, a []Value) (Value, error) {
		return a[0].With(chosen(a[0].Type, a, func(key *expr.Node) *expr.Node { return t.agg(duck, key) })), nil
	}
}

// percentile interpolates between the two nearest values.
func percentile(duck string) rule {
	return func(t *Translator, a []Value) (Value, error) {
		if a[1].Literal == nil {
			least, most := t.agg("min", aDouble(t, a[1])), t.agg("max", aDouble(t, a[1]))
			return Typed(doubleType, "(CASE WHEN $1 < $2 THEN $3 ELSE $4 END)",
				least, most, t.Failure(expr.Quote("the second parameter of percentile must be the same in all rows")), t.atLevel(a[0], least)), nil
		}
		level, err := strconv.ParseFloat(LiteralText(a[1]), 64)
		if err != nil || level < 0 || level > 1 {
			return Value{}, doriserr.New(doriserr.Analysis, "the second parameter of percentile must be between 0 and 1")
		}
		return Value{Node: t.agg(duck, aDouble(t, a[0]), expr.Raw(strconv.FormatFloat(level, 'f', -1, 64))), Type: doubleType}, nil
	}
}

// atLevel is percentile for a level that is computed, which DuckDB's does not take.
func (t *Translator) atLevel(x Value, level *expr.Node) *expr.Node {
	v := aDouble(t, x)
	sorted, at := expr.SQL("list_sort($1, 'ASC', 'NULLS LAST')", t.agg("list", v)), expr.SQL("(($1 - 1) * $2)", t.agg("count", v), level)
	return expr.SQL("(CASE WHEN $3 < 0 OR $3 > 1 THEN error('the second parameter of percentile must be between 0 and 1') ELSE "+
		"$1[CAST(floor($2) AS BIGINT) + 1] + ($1[CAST(ceil($2) AS BIGINT) + 1] - $1[CAST(floor($2) AS BIGINT) + 1]) * ($2 - floor($2)) END)", sorted, at, level)
}

// percentileArray has a percentile for each level in an ARRAY.
func percentileArray(t *Translator, a []Value) (Value, error) {
	levels, err := elements.of(a[1].With(t.agg("any_value", a[1].Node)))
	if err != nil {
		return Value{}, err
	}
	at := Value{Node: t.atLevel(a[0], aDouble(t, levels.member())), Type: doubleType}
	return column{expr.SQL("(CASE WHEN $1 = 0 THEN [] ELSE $2 END)", t.agg("count", aDouble(t, a[0])), levels.each(memberOf(at, doubleType))), doubleType}.array()
}

// dispersion is a variance or a standard deviation.
func dispersion(duck string) entry {
	return ofScalar(func(t *Translator, a []Value) (Value, error) {
		return Value{Node: t.agg(duck, t.Number(a[0]).Node), Type: doubleType}, nil
	})
}

// extremeBy is the first argument in the row with the greatest or least second one.
// Rows in which either is NULL do not count.
func extremeBy(duck string) rule {
	return func(t *Translator, a []Value) (Value, error) {
		return a[0].With(t.agg(duck, a[0].Node, SortKey(a[1]))), RequireScalars("sorting", a[1])
	}
}

func bitwise(duck string) rule {
	return func(t *Translator, a []Value) (Value, error) {
		if a[0].Type.Kind == value.LargeInt {
			return Value{Node: t.agg(duck, a[0].Node), Type: largeType}, nil
		}
		return Value{Node: t.agg(duck, t.bits(a[0])), Type: BigType}, nil
	}
}

// countOf counts the rows where no argument is NULL.
func (t *Translator) countOf(args []Value, distinct bool) Value {
	counted := expr.Raw("*")
	if len(args) == 1 {
		counted = args[0].Node
	} else if len(args) > 1 {
		counted = expr.SQL("CASE WHEN $1 THEN row($2) END", joinEach(args, "$1 IS NOT NULL", " AND "), NodesOf(args))
	}
	return Value{Node: t.aggOf("count", distinct, counted), Type: BigType}
}

// sum of small integers is a BIGINT, which no number of rows overflows; of
// BIGINT and LARGEINT it is a LARGEINT.
func (t *Translator) sum(a Value, distinct bool) Value {
	if a.Null {
		return Value{Node: t.agg("sum", expr.SQL("CAST(NULL AS DOUBLE)")), Type: doubleType}
	}
	n := t.Number(a)
	s := t.aggOf("sum", distinct, n.Node)
	switch n.Class() {
	case IntegerClass:
		if n.Type.Kind < value.BigInt {
			return Typed(BigType, "CAST($1 AS BIGINT)", s)
		}
		return Value{Node: s, Type: largeType}
	case DecimalClass:
		return Value{Node: s, Type: DecimalType(value.MaxDecimalPrecision, int(n.Type.Scale))}
	case FloatClass:
		return Value{Node: s, Type: doubleType}
	}
	return Value{Node: s}
}

// avg of decimals is a decimal.
func (t *Translator) avg(a Value, distinct bool) Value {
	if a.Null {
		return Value{Node: t.agg("avg", expr.SQL("CAST(NULL AS DOUBLE)")), Type: doubleType}
	}
	n := t.Number(a)
	if n.Class() == DecimalClass {
		typ := DecimalType(value.MaxDecimalPrecision, max(int(n.Type.Scale), eval.DivisionDigits))
		return exactCall("decimal_divide", t.sum(n, distinct), t.countOf([]Value{n}, distinct), typ)
	}
	return Value{Node: t.aggOf("avg", distinct, n.Node), Type: doubleType}
}

func groupConcat(t *Translator, args []Value) (Value, error) {
	g, separator := t.aggregation, t.aggregation.Separator
	if separator.Literal == nil { // all rows of a group get the same one
		separator = Value{Node: t.agg("min", AsText(separator)), Type: StringType}
	}
	joined, err := t.Call("concat", args)
	order := expr.Optional(" ORDER BY $1", expr.OrderList(g.Order))
	switch {
	case err != nil:
		return Value{}, err
	case g.Distinct && order != nil:
		return t.distinctConcat(joined.Node, separator, g.Order)
	case separator.Literal == nil:
		all := expr.SQL("list($1$2$3) FILTER (WHERE $2 IS NOT NULL)", DistinctWord(g.Distinct), joined.Node, order)
		return joinTexts(t.accumulator(expr.Node{Distinct: g.Distinct}, all), separator), nil
	case order == nil:
		return Value{Node: t.aggOf("string_agg", g.Distinct, joined.Node, AsText(separator)), Type: StringType}, nil
	}
	return Value{Node: t.accumulator(expr.Node{}, expr.SQL("string_agg($1, $2$3)", joined.Node, AsText(separator), order)), Type: StringType}, nil
}

// distinctConcat sorts texts of which equal ones count once. DuckDB sorts these by
// nothing but the argument, so that the keys are a part of it: equal texts come to
// stand next to each other, and the first of them is then sorted by its keys. NULL
// is the greatest value inside of a row, which the tests for it change.
func (t *Translator) distinctConcat(text *expr.Node, separator Value, order []expr.Order) (Value, error) {
	parts, way := make([]*expr.Node, len(order)), "ASC"
	if order[0].Desc {
		way = "DESC"
	}
	for i, o := range order {
		if o.Desc != order[0].Desc {
			return Value{}, Unsupported("group_concat with DISTINCT and an ORDER BY in both directions")
		}
		parts[i] = expr.SQL("$1 IS NOT NULL, $1", o.Key)
		if o.NullsFirst == o.Desc {
			parts[i] = expr.SQL("$1 IS NULL, $1", o.Key)
		}
	}
	pair := expr.SQL("{'text': $1, 'keys': row($2)}", text, parts)
	all := t.accumulator(expr.Node{Distinct: true}, expr.SQL("list(DISTINCT $1 ORDER BY $1) FILTER (WHERE $2 IS NOT NULL)", pair, text))
	// In HAVING, DuckDB would take x.text for a column.
	once := expr.SQL("list_filter($1, lambda x, i: i = 1 OR ($1)[i - 1].text <> x['text'])", all)
	sorted := expr.SQL("list_sort(list_transform($1, lambda x: {'keys': x['keys'], 'text': x['text']}), '$2')", once, way)
	return joinTexts(expr.SQL("list_transform($1, lambda x: x['text'])", sorted), separator), nil
}

// squares is the sum of squared deviations, from each part's count ($1), mean ($2) and
// variance ($3): Chan's formula. The covariances give the sum of count × (mean − total
// mean)² in one pass, where a sum of squares would cancel its digits away.
const squares = "(sum($1 * $3) + CASE WHEN count($2) < 2 THEN 0 ELSE " +
	"greatest(0, count($2) * (covar_pop($1 * $2, $2) - sum($1 * $2) / sum($1) * covar_pop($1, $2))) END)"

var varianceParts = []string{"count", "avg", "var_pop"}

// combined are the functions that can be computed from parts of the rows: the leaves call
// parts, whose results are $1, $2 and so on in whole.
var combined = map[string]struct {
	parts []string
	whole expr.Template
}{
	"count":       {[]string{"count"}, "CAST(COALESCE(sum($1), 0) AS BIGINT)"},
	"sum":         {[]string{"sum"}, "sum($1)"},
	"avg":         {[]string{"sum", "count"}, "(sum($1) / sum($2))"},
	"min":         {[]string{"min"}, "min($1)"},
	"max":         {[]string{"max"}, "max($1)"},
	"any_value":   {[]string{"any_value"}, "any_value($1)"},
	"bit_and":     {[]string{"bit_and"}, "bit_and($1)"},
	"bit_or":      {[]string{"bit_or"}, "bit_or($1)"},
	"bit_xor":     {[]string{"bit_xor"}, "bit_xor($1)"},
	"string_agg":  {[]string{"string_agg"}, "string_agg($1)"},
	"var_pop":     {varianceParts, "(" + squares + " / sum($1))"},
	"var_samp":    {varianceParts, "(" + squares + " / nullif(sum($1) - 1, 0))"},
	"stddev_pop":  {varianceParts, "sqrt(" + squares + " / sum($1))"},
	"stddev_samp": {varianceParts, "sqrt(" + squares + " / nullif(sum($1) - 1, 0))"},
}

// InTwoPhases splits an expr.Accumulator. It passes the calls of the first phase to send, which names their
// results, and returns the second phase; nil if there is no way.
func InTwoPhases(a *expr.Node, send func(*expr.Node) *expr.Node) *expr.Node {
	if extreme, by := strings.CutPrefix(a.Name, "arg_"); by && a.Args[0].IsOperand() && a.Args[1].IsOperand() {
		key := expr.SQL("$1($3) FILTER (WHERE $2 IS NOT NULL)", extreme, a.Args[0], a.Args[1])
		return expr.SQL("$1($2, $3)", a.Name, send(a.Body()), send(key))
	}
	phases, ok := combined[a.Name]
	if !ok || a.Args[0].Equal(Null.Node) {
		return nil
	}
	results := make([]*expr.Node, len(phases.parts))
	for i, name := range phases.parts {
		// Further arguments are constants that both phases need.
		results[i] = expr.Join(append([]*expr.Node{send(aggCall(name, a.Distinct, a.Args))}, a.Args[1:]...), ", ")
	}
	return phases.whole.Fill(results)
}

// WeightedCount is an expr.Accumulator of count for rows that each stand for weight rows.
func WeightedCount(a, weight *expr.Node) *expr.Node {
	if !a.Args[0].Equal(expr.Raw("*")) {
		weight = expr.New(expr.Node{Kind: expr.Part, Type: BigType}, expr.SQL("CASE WHEN $1 IS NOT NULL THEN $2 END", a.Args[0], weight))
	}
	return expr.SQL("CAST(COALESCE($1, 0) AS BIGINT)", new(Translator).agg("sum", weight))
}

// DependsOnOrder reports whether the result of an expr.Accumulator may change with the order of its rows.
func DependsOnOrder(a *expr.Node) bool {
	switch a.Name {
	case "count", "min", "max", "bit_and", "bit_or", "bit_xor":
		return false
	case "sum", "avg":
		return !Value{Type: a.Args[0].Type}.Exact()
	}
	return true
}

func grouping(_ *Translator, a []Value) (Value, error) {
	return Typed(BigType, "grouping($1)", NodesOf(a)), nil
}
