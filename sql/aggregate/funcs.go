package aggregate

import (
	"cmp"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/value"
)

var aggregateFuncs = map[string]entry{
	"count":        takes(0, many, count),
	"sum":          ofScalar(sum),
	"avg":          ofScalar(avg),
	"group_concat": takes(1, many, groupConcat),
	"min":          ofScalar(extremeOf("min")), "max": ofScalar(extremeOf("max")),
	"min_by": takes(2, 2, extremeBy("arg_min")), "max_by": takes(2, 2, extremeBy("arg_max")),
	"ndv": takes(1, 1, countDistinct), "approx_count_distinct": takes(1, 1, countDistinct),
	"multi_distinct_count": takes(1, many, countDistinct),
	"any_value": takes(1, 1, func(t *translator, a []operand) (operand, error) {
		x := a[0].With(t.agg("any_value", a[0].Node))
		x.MySQLType = a[0].MySQLType
		return x, nil
	}),

	"percentile":        takes(2, 2, percentile("quantile_cont")),
	"percentile_approx": takes(2, 3, approximatePercentile), // the third argument says how exact the answer is to be
	"percentile_array":  takes(2, 2, percentileArray),
	// These two keep percentile_approx in the history of a materialized view.
	"percentile_digest":     takes(1, 1, ofDigests(digestOfValues)),
	"percentile_of_digests": takes(2, 2, ofDigests(percentileOfDigests)),
	"median": takes(1, 1, func(t *translator, a []operand) (operand, error) {
		return operand{Node: t.agg("median", t.Double(a[0])), Type: doubleType}, nil
	}),
	"std": dispersion("stddev_pop"), "stddev": dispersion("stddev_pop"), "stddev_pop": dispersion("stddev_pop"), "stddev_samp": dispersion("stddev_samp"),
	"variance": dispersion("var_pop"), "var_pop": dispersion("var_pop"), "variance_pop": dispersion("var_pop"),
	"var_samp": dispersion("var_samp"), "variance_samp": dispersion("var_samp"),

	"bit_and": ofScalar(bitwise("bit_and")), "group_bit_and": takes(1, 1, bitwise("bit_and")),
	"bit_or": ofScalar(bitwise("bit_or")), "group_bit_or": takes(1, 1, bitwise("bit_or")),
	"bit_xor": ofScalar(bitwise("bit_xor")), "group_bit_xor": takes(1, 1, bitwise("bit_xor")),

	"collect_list":   collect(function.TokenOf, false),
	"collect_set":    collect(function.TokenOf, true),
	"array_agg":      collect(function.MemberOf, false),
	"json_arrayagg":  takes(1, 1, jsonAggregate),
	"json_objectagg": takes(2, 2, withLocalKeys(jsonAggregate, value.Type.HasLocalZone)),
	"map_agg":        takes(2, 2, withLocalKeys(mapAggregate, value.Type.IsInstant)),

	"sum_foreach": forEach(sum), "avg_foreach": forEach(avg), "count_foreach": forEach(count),
	"min_foreach": forEach(extremeOf("min")), "max_foreach": forEach(extremeOf("max")),

	"bool_and": ofTruths("min"), "bool_or": ofTruths("max"),
	"corr":      takes(2, 2, correlation),
	"covar_pop": takes(2, 2, covariance), "covar_samp": takes(2, 2, covariance),
	"regr_slope": takes(2, 2, regression), "regr_intercept": takes(2, 2, regression),

	"avg_weighted":  takes(2, 2, weightedMean),
	"topn":          takes(2, 3, mostFrequent), // exact, so the third argument is not needed
	"topn_array":    takes(2, 3, mostFrequentArray),
	"topn_weighted": takes(3, 4, heaviest),
	"histogram":     takes(1, 2, histogram),
	"retention":     takes(1, maxEvents, retention),
	"window_funnel": takes(4, 3+maxEvents, funnel),

	"sequence_count": takes(3, 2+maxEvents, sequenceCount),
	"sequence_match": takes(3, 2+maxEvents, sequenceMatch),
}

// ofScalar is a function of one value that is not nested.
func ofScalar(build rule) entry {
	return takes(1, 1, func(t *translator, a []operand) (operand, error) {
		x, err := build(t, a)
		return x, cmp.Or(function.RequireScalars(t.call.Name, a[0]), err)
	})
}

func count(t *translator, a []operand) (operand, error) {
	if t.call.Distinct && len(a) == 1 && a[0].Type.IsSet() {
		return countMembers(t, a)
	}
	return t.countOf(a, t.call.Distinct), nil
}

func sum(t *translator, a []operand) (operand, error) { return t.sum(a[0], t.call.Distinct), nil }

// countDistinct is exact: DuckDB's sketch is a tenth off on average, and cannot travel between backends.
func countDistinct(t *translator, a []operand) (operand, error) { return t.countOf(a, true), nil }

// extremeOf is the least or the greatest of its values.
func extremeOf(duck string) rule {
	return func(t *translator, a []operand) (operand, error) {
		return a[0].With(function.Chosen(a[0].Type, a, func(key *expr.Node) *expr.Node { return t.agg(duck, key) })), nil
	}
}

// percentile interpolates between the two nearest values.
func percentile(duck string) rule {
	return func(t *translator, a []operand) (operand, error) {
		if a[1].Literal == nil {
			sorted, count := t.sortedDoubles(a[0])
			least, most := t.agg("min", t.Double(a[1])), t.agg("max", t.Double(a[1]))
			return function.Typed(doubleType, "(CASE WHEN $1 < $2 THEN $3 ELSE $4 END)",
				least, most, t.Failure(expr.Quote("the second parameter of percentile must be the same in all rows")), atLevel(sorted, count, least)), nil
		}
		level, err := constantLevel(a[1])
		return operand{Node: t.agg(duck, t.Double(a[0]), level), Type: doubleType}, err
	}
}

func constantLevel(x operand) (*expr.Node, error) {
	level, err := strconv.ParseFloat(function.LiteralText(x), 64)
	if err != nil || !(level >= 0 && level <= 1) {
		return nil, doriserr.New(doriserr.Analysis, "the second parameter of percentile must be between 0 and 1")
	}
	return expr.Raw(strconv.FormatFloat(level, 'f', -1, 64)), nil
}

// sortedDoubles is the list of x with NULLs at its end, and the number of the others.
func (t *translator) sortedDoubles(x operand) (sorted, count *expr.Node) {
	v := t.Double(x)
	return expr.SQL("list_sort($1, 'ASC', 'NULLS LAST')", t.agg("list", v)), t.agg("count", v)
}

// DigestLevel is the feature level from which backends can pass a digest on.
const DigestLevel = 8

// approximatePercentile takes digest_quantile for the rows of a group, since that is faster where values repeat.
func approximatePercentile(t *translator, a []operand) (operand, error) {
	if t.call.Over != nil || t.rows != nil {
		return percentile("approx_quantile")(t, a)
	}
	x, err := percentile("digest_quantile")(t, a)
	if x.Node.Kind == expr.Accumulator && !t.HasLevel(DigestLevel) {
		x.Node = t.accumulator(expr.Node{}, x.Node.Body()) // without a name it stays in one phase
	}
	return x, err
}

// ofDigests refuses a window, in which DuckDB may pass one state where its C interface promises one for each row.
func ofDigests(build rule) rule {
	return func(t *translator, a []operand) (operand, error) {
		if t.call.Over != nil {
			return operand{}, function.Unsupported("%s with OVER", t.call.Name)
		}
		x, err := build(t, a)
		return x, cmp.Or(err, t.NeedLevel(DigestLevel, t.call.Name))
	}
}

func digestOfValues(t *translator, a []operand) (operand, error) {
	return operand{Node: t.agg("digest_state", t.Double(a[0])), Type: function.StringType}, nil
}

func percentileOfDigests(t *translator, a []operand) (operand, error) {
	level, err := constantLevel(a[1])
	return operand{Node: t.agg("digest_merge", function.AsText(a[0]), level), Type: doubleType}, err
}

// atLevel is percentile for a level that is computed, which DuckDB's does not take.
func atLevel(sorted, count, level *expr.Node) *expr.Node {
	at := expr.SQL("(($1 - 1) * $2)", count, level)
	return expr.SQL("(CASE WHEN $3 < 0 OR $3 > 1 THEN error('the second parameter of percentile must be between 0 and 1') ELSE "+
		"$1[CAST(floor($2) AS BIGINT) + 1] + ($1[CAST(ceil($2) AS BIGINT) + 1] - $1[CAST(floor($2) AS BIGINT) + 1]) * ($2 - floor($2)) END)", sorted, at, level).With(expr.Failures)
}

// percentileArray has a percentile for each level in an ARRAY.
func percentileArray(t *translator, a []operand) (operand, error) {
	levels, err := t.Elements(a[1].With(t.agg("any_value", a[1].Node)))
	if err != nil {
		return operand{}, err
	}
	sorted, count := t.sortedDoubles(a[0])
	at := atLevel(expr.Raw("__s[1]"), expr.Raw("__s[2]"), t.Double(function.Typed(levels.Type, "__e")))
	each := expr.SQL("CASE WHEN __s[2] = 0 THEN [] ELSE list_transform(__s[3], lambda __e: $1) END", at)
	return function.FromElements(operand{Node: expr.Let("__s", expr.SQL("row($1, $2, $3)", sorted, count, levels.Node), each), Type: doubleType})
}

// dispersion is a variance or a standard deviation.
func dispersion(duck string) entry {
	return ofScalar(func(t *translator, a []operand) (operand, error) {
		n := t.Number(a[0])
		result := t.agg(duck, n.Node)
		if n.Class() != function.FloatClass || strings.HasSuffix(duck, "_samp") {
			return operand{Node: result, Type: doubleType}, nil
		}
		// DuckDB gives 0 for any single value, but parts with a NaN or an infinity combine to NaN.
		return function.Typed(doubleType, "(CASE WHEN $2 = 1 THEN abs(0 * $3) ELSE $1 END)", result, t.agg("count", n.Node), t.agg("sum", n.Node)), nil
	})
}

// extremeBy is the first argument in the row with the greatest or least second one.
// Rows in which either is NULL do not count.
func extremeBy(duck string) rule {
	return func(t *translator, a []operand) (operand, error) {
		return a[0].With(t.agg(duck, a[0].Node, function.SortKey(a[1]))), function.RequireScalars("sorting", a[1])
	}
}

func ofTruths(duck string) entry {
	return takes(1, 1, func(t *translator, a []operand) (operand, error) {
		return operand{Node: t.agg(duck, t.TruthOf(a[0])), Type: function.BoolType}, nil
	})
}

// regression is NULL where all points have the same x. DuckDB gives NaN there.
func regression(t *translator, a []operand) (operand, error) {
	y, x := t.Double(a[0]), t.Double(a[1])
	return function.Typed(doubleType, "(CASE WHEN $1 <> 0 THEN $2 END)", t.agg("regr_sxx", y, x), t.agg(t.call.Name, y, x)), nil
}

// correlation is 0 where one of the values does not vary, as in Doris.
func correlation(t *translator, a []operand) (operand, error) {
	y, x := t.Double(a[0]), t.Double(a[1])
	return function.Typed(doubleType, "(CASE WHEN $1 = 0 OR $2 = 0 THEN 0 ELSE $3 END)", t.agg("regr_sxx", y, x), t.agg("regr_syy", y, x), t.agg("corr", y, x)), nil
}

func covariance(t *translator, a []operand) (operand, error) {
	return operand{Node: t.agg(t.call.Name, t.Double(a[0]), t.Double(a[1])), Type: doubleType}, nil
}

func weightedMean(t *translator, a []operand) (operand, error) {
	x, weight := t.Double(a[0]), t.Double(a[1])
	return function.Typed(doubleType, "(CASE WHEN $2 = 0 THEN CAST('nan' AS DOUBLE) ELSE $1 / $2 END)",
		t.agg("sum", expr.SQL("$1 * $2", x, weight)), t.agg("sum", expr.SQL("CASE WHEN $1 IS NOT NULL THEN $2 END", x, weight))), nil
}

// bitwise takes 128 bits for a wide DECIMAL, which is how a BIGINT UNSIGNED is stored.
func bitwise(duck string) rule {
	return func(t *translator, a []operand) (operand, error) {
		switch x := function.Numbered(a[0]); {
		case x.Type.Kind == value.LargeInt:
			return operand{Node: t.agg(duck, x.Node), Type: largeType}, nil
		case x.Class() == function.DecimalClass && x.Type.Precision-x.Type.Scale > function.NarrowDigits:
			return operand{Node: t.agg(duck, expr.SQL("CAST(trunc($1) AS HUGEINT)", x.Node)), Type: largeType}, nil
		default:
			return operand{Node: t.agg(duck, t.Bits(x)), Type: function.BigType}, nil
		}
	}
}

// countOf counts the rows where no argument is NULL.
func (t *translator) countOf(args []operand, distinct bool) operand {
	counted := expr.Raw("*")
	if len(args) == 1 {
		counted = args[0].Node
	} else if len(args) > 1 {
		counted = expr.SQL("CASE WHEN $1 THEN row($2) END", noneNull(function.NodesOf(args)), function.NodesOf(args))
	}
	return operand{Node: t.aggOf("count", distinct, counted), Type: function.BigType}
}

// sum of small integers is a BIGINT, which no number of rows overflows; of
// BIGINT and LARGEINT it is a LARGEINT.
func (t *translator) sum(a operand, distinct bool) operand {
	if a.Null {
		return operand{Node: t.agg("sum", expr.SQL("CAST(NULL AS DOUBLE)")), Type: doubleType}
	}
	n := t.Number(a)
	s := t.aggOf("sum", distinct, n.Node)
	switch n.Class() {
	case function.IntegerClass:
		if n.Type.Kind < value.BigInt {
			return function.Typed(function.BigType, "CAST($1 AS BIGINT)", s)
		}
		return operand{Node: s, Type: largeType}
	case function.DecimalClass:
		return operand{Node: s, Type: function.DecimalType(value.MaxDecimalPrecision, int(n.Type.Scale))}
	case function.FloatClass:
		return operand{Node: s, Type: doubleType}
	}
	return operand{Node: s}
}

// avg of decimals is a decimal.
func avg(t *translator, a []operand) (operand, error) {
	if a[0].Null {
		return operand{Node: t.agg("avg", expr.SQL("CAST(NULL AS DOUBLE)")), Type: doubleType}, nil
	}
	n, distinct := t.Number(a[0]), t.call.Distinct
	if n.Class() == function.DecimalClass {
		return t.ExactMean(t.sum(n, distinct), t.countOf([]operand{n}, distinct)), nil
	}
	return operand{Node: t.aggOf("avg", distinct, n.Node), Type: doubleType}, nil
}

func groupConcat(t *translator, args []operand) (operand, error) {
	separator := t.call.Separator
	if separator.Literal == nil { // all rows of a group get the same one
		separator = operand{Node: t.agg("min", function.AsText(separator)), Type: function.StringType}
	}
	text, err := t.Call("concat", args)
	if err != nil {
		return operand{}, err
	}
	return t.joined(text.Node, separator, t.call.Distinct)
}

// joined joins the texts of the rows, in the order of the call.
func (t *translator) joined(text *expr.Node, separator operand, distinct bool) (operand, error) {
	order := expr.Optional(" ORDER BY $1", expr.OrderList(t.call.Order))
	switch {
	case distinct && order != nil:
		return t.distinctConcat(text, separator, t.call.Order)
	case separator.Literal == nil:
		all := expr.SQL("list($1$2$3) FILTER (WHERE $2 IS NOT NULL)", DistinctWord(distinct), text, order)
		return function.JoinTexts(t.accumulator(expr.Node{Distinct: distinct}, all), separator), nil
	case order == nil:
		return operand{Node: t.aggOf("string_agg", distinct, text, function.AsText(separator)), Type: function.StringType}, nil
	}
	return operand{Node: t.accumulator(expr.Node{}, expr.SQL("string_agg($1, $2$3)", text, function.AsText(separator), order)), Type: function.StringType}, nil
}

// distinctConcat sorts texts of which equal ones count once. DuckDB sorts these by
// nothing but the argument, so that the keys are a part of it: equal texts come to
// stand next to each other, and the first of them is then sorted by its keys. NULL
// is the greatest value inside of a row, which the tests for it change.
func (t *translator) distinctConcat(text *expr.Node, separator operand, order []expr.Order) (operand, error) {
	parts, way := make([]*expr.Node, len(order)), "ASC"
	if order[0].Desc {
		way = "DESC"
	}
	for i, o := range order {
		if o.Desc != order[0].Desc {
			return operand{}, function.Unsupported("%s with DISTINCT and an ORDER BY in both directions", t.call.Name)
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
	return function.JoinTexts(expr.SQL("list_transform($1, lambda x: x['text'])", sorted), separator), nil
}

// collect is an aggregate function that makes an ARRAY of the tokens of its argument. A second
// one says how many at most.
func collect(token func(operand, value.Type) *expr.Node, distinct bool) entry {
	return takes(1, 2, func(t *translator, a []operand) (operand, error) {
		typ := function.ElementsType(a[:1])
		distinct := distinct || t.call.Distinct
		text := token(a[0], typ)
		marked := distinct && a[0].Type.IsInstant() && !value.IsFixed(t.Now.Location()) // two instants may have the same local time
		if marked {
			text = expr.SQL("$1 || '@' || COALESCE(epoch_us($2), 0)", text, a[0].Node)
		}
		comma, _ := function.StringLiteral(", ") // it is valid
		joined, err := t.joined(text, comma, distinct)
		if err != nil {
			return operand{}, err
		}
		if marked {
			joined.Node = expr.SQL("regexp_replace($1, '@-?[0-9]+', '', 'g')", joined.Node)
		}
		all, err := function.ArrayOf(typ, expr.SQL("COALESCE($1, '')", joined.Node))
		if err != nil || len(a) == 1 {
			return all, err
		}
		if a[1].Literal == nil || a[1].Class() != function.IntegerClass || a[1].Literal.Text[0] == '-' {
			return operand{}, doriserr.New(doriserr.Analysis, "the limit of collected values must be a constant integer, and not negative")
		}
		return t.Call("array_slice", []operand{all, function.Typed(function.IntType, "1"), a[1]})
	})
}

// withLocalKeys is a function whose keys of some types become local times. It fails where two instants would share one.
func withLocalKeys(build rule, becomesLocal func(value.Type) bool) rule {
	return func(t *translator, a []operand) (operand, error) {
		x, err := build(t, a)
		if err != nil || !becomesLocal(a[0].Type) || value.IsFixed(t.Now.Location()) {
			return x, err
		}
		failure := t.Failure(expr.Quote("two keys of " + t.call.Name + " have the same local time, in an hour that the clocks repeat: use unix_timestamp(time) as the key"))
		return x.With(expr.SQL("(CASE WHEN $1 > $2 THEN $3 ELSE $4 END)", t.aggOf("count", true, a[0].Node), t.aggOf("count", true, a[0].Local().Node), failure, x.Node)), nil
	}
}

// jsonAggregate is json_arrayagg of a value, or json_objectagg of a key and a value. Of equal
// keys any one stays.
func jsonAggregate(t *translator, a []operand) (operand, error) {
	if len(a) == 1 {
		return function.Typed(jsonType, "('[' || $1 || ']')", t.agg("string_agg", function.JSONMember(a[0]), expr.Quote(","))), nil
	}
	key := expr.SQL("CAST(to_json($1) AS VARCHAR)", function.AsText(a[0]))
	pairs := t.accumulator(expr.Node{}, expr.SQL("list([$1, $2] ORDER BY $1) FILTER (WHERE $1 IS NOT NULL)", key, function.JSONMember(a[1])))
	const once = "list_filter($1, lambda __e, __i: __i = 1 OR ($1)[__i - 1][1] <> __e[1])"
	return function.Typed(jsonType, "CAST('{' || list_aggr(list_transform("+once+", lambda __e: __e[1] || ':' || __e[2]), 'string_agg', ',') || '}' AS VARCHAR)", pairs), nil
}

// mapAggregate leaves out the rows whose key is NULL. Of equal keys any one stays.
func mapAggregate(t *translator, a []operand) (operand, error) {
	one, err := t.Call("map", a)
	all := t.accumulator(expr.Node{}, expr.SQL("list(row($1, ($2)[2:-2])) FILTER (WHERE $1 IS NOT NULL)", a[0].Node, one.Node))
	const once = "list_transform(__s, lambda __e, __i: CASE WHEN __e[1] IS DISTINCT FROM __s[__i + 1][1] THEN __e[2] END)"
	entries := expr.Let("__s", expr.SQL("list_sort($1)", all), expr.SQL("list_aggr("+once+", 'string_agg', ', ')"))
	return one.With(function.TokenOf(function.Typed(function.StringType, "('{' || COALESCE($1, '') || '}')", entries), one.Type)), err
}

// forEach applies an aggregate function to the first elements of ARRAYs, to the second ones, and so on.
func forEach(build rule) entry {
	return takes(1, 1, func(t *translator, a []operand) (operand, error) {
		list, err := t.Elements(a[0])
		err = cmp.Or(err, function.RequireScalars(t.call.Name, list))
		if err != nil {
			return operand{}, err
		}
		all := t.agg("list", list.Node)
		t.rows = expr.Raw("__a")
		x, err := build(t, []operand{function.Typed(list.Type, "__r[__i]")})
		if err != nil {
			return operand{}, err
		}
		results := expr.SQL("list_transform(generate_series(1, list_max(list_transform($1, lambda __r: len(__r)))), lambda __i: $2)", t.rows, x.Node)
		return function.FromElements(x.With(expr.Let("__a", all, results)))
	})
}
