package translate

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/eval"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// aggregateFuncs are the aggregate functions but for those that aggregateCall knows by name.
var aggregateFuncs map[string]function

func init() {
	// Exact: DuckDB's sketch is a tenth off on average, and cannot travel between backends.
	distinct := function{1, 1, func(t *translator, a []expr) (expr, error) {
		return expr{sql: t.agg("count", "DISTINCT ", a[0].sql), typ: bigType}, nil
	}}
	aggregateFuncs = map[string]function{
		"ndv": distinct, "approx_count_distinct": distinct,
		"percentile": {2, 2, percentile("quantile_cont")},
		// The third argument says how exact the answer is to be.
		"percentile_approx": {2, 3, percentile("approx_quantile")},
		"percentile_array":  {2, 2, percentileArray},
		"variance_pop":      {1, 1, spread("var_pop")},
		"variance_samp":     {1, 1, spread("var_samp")},
		"median": {1, 1, func(t *translator, a []expr) (expr, error) {
			return expr{sql: t.agg("median", "", doubleArg(t, a[0])), typ: doubleType}, nil
		}},
		"max_by":         {2, 2, extremeBy("arg_max")},
		"min_by":         {2, 2, extremeBy("arg_min")},
		"group_bit_and":  {1, 1, bitwise("bit_and")},
		"group_bit_or":   {1, 1, bitwise("bit_or")},
		"group_bit_xor":  {1, 1, bitwise("bit_xor")},
		"collect_list":   collect(tokenOf, ""),
		"collect_set":    collect(tokenOf, "DISTINCT "),
		"array_agg":      collect(memberOf, ""),
		"any_value":      {1, 1, ofItsType("any_value")},
		"json_arrayagg":  {1, 1, jsonAggregate},
		"json_objectagg": {2, 2, jsonAggregate},
	}
	for name, build := range map[string]func(*translator, []expr) (expr, error){
		"min": extremeOf("min"), "max": extremeOf("max"),
		"std": spread("stddev_pop"), "stddev": spread("stddev_pop"), "stddev_pop": spread("stddev_pop"), "stddev_samp": spread("stddev_samp"),
		"variance": spread("var_pop"), "var_pop": spread("var_pop"), "var_samp": spread("var_samp"),
		"bit_and": bitwise("bit_and"), "bit_or": bitwise("bit_or"), "bit_xor": bitwise("bit_xor"),
	} {
		aggregateFuncs[name] = function{1, 1, func(t *translator, a []expr) (expr, error) {
			if err := scalars(name, a[0]); err != nil {
				return expr{}, err
			}
			return build(t, a)
		}}
	}
}

func isAggregate(name string) bool {
	return name == "count" || name == "sum" || name == "avg" || name == "group_concat" || aggregateFuncs[name].build != nil
}

// ofItsType is a function whose result is one of its values.
func ofItsType(duck string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) { return a[0].with(t.agg(duck, "", a[0].sql)), nil }
}

// extremeOf is the least or the greatest of its values.
func extremeOf(duck string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		return a[0].with(chosen(a[0].typ, a, func(key string) string { return t.agg(duck, "", key) })), nil
	}
}

// percentile interpolates between the two nearest values.
func percentile(duck string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		if a[1].lit == nil {
			least, most := t.agg("min", "", doubleArg(t, a[1])), t.agg("max", "", doubleArg(t, a[1]))
			return result(doubleType, "(CASE WHEN ", least, " < ", most, " THEN error('the second parameter of percentile must be the same in all rows') ELSE ", t.atLevel(a[0], least), " END)")
		}
		level, err := strconv.ParseFloat(literalText(a[1]), 64)
		if err != nil || level < 0 || level > 1 {
			return expr{}, doriserr.New(doriserr.Analysis, "the second parameter of percentile must be between 0 and 1")
		}
		return expr{sql: t.agg(duck, "", doubleArg(t, a[0])+", "+strconv.FormatFloat(level, 'f', -1, 64)), typ: doubleType}, nil
	}
}

// atLevel is percentile for a level that is computed, which DuckDB's does not take.
func (t *translator) atLevel(x expr, level string) string {
	v := doubleArg(t, x)
	sorted, at := "list_sort("+t.agg("list", "", v)+", 'ASC', 'NULLS LAST')", "(("+t.agg("count", "", v)+" - 1) * "+level+")"
	return expand("(CASE WHEN $3 < 0 OR $3 > 1 THEN error('the second parameter of percentile must be between 0 and 1') ELSE "+
		"$1[CAST(floor($2) AS BIGINT) + 1] + ($1[CAST(ceil($2) AS BIGINT) + 1] - $1[CAST(floor($2) AS BIGINT) + 1]) * ($2 - floor($2)) END)", sorted, at, level)
}

// percentileArray has a percentile for each level in an ARRAY.
func percentileArray(t *translator, a []expr) (expr, error) {
	levels, err := elements.of(a[1].with(t.agg("any_value", "", a[1].sql)))
	if err != nil {
		return expr{}, err
	}
	at := expr{sql: t.atLevel(a[0], doubleArg(t, levels.member())), typ: doubleType}
	return column{"(CASE WHEN " + t.agg("count", "", doubleArg(t, a[0])) + " = 0 THEN [] ELSE " + levels.each(memberOf(at, doubleType)) + " END)", doubleType}.array()
}

// spread is a variance or a standard deviation.
func spread(duck string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		return expr{sql: t.agg(duck, "", t.number(a[0]).sql), typ: doubleType}, scalars(duck, a[0])
	}
}

// extremeBy is the first argument in the row with the greatest or least second one.
// Rows in which either is NULL do not count.
func extremeBy(duck string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		return a[0].with(t.agg(duck, "", a[0].sql+", "+sortKey(a[1]))), scalars("sorting", a[1])
	}
}

func bitwise(duck string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		if a[0].typ.Kind == value.LargeInt {
			return result(largeType, t.agg(duck, "", a[0].sql))
		}
		return expr{sql: t.agg(duck, "", t.bits(a[0])), typ: bigType}, nil
	}
}

func (t *translator) aggregateCall(e *syntax.Call, sc *scope) (expr, error) {
	a, err := t.aggregateArgs(e.Args, sc)
	if err != nil {
		return expr{}, err
	}
	if f, ok := aggregateFuncs[e.Name]; ok {
		return f.apply(t, e.Name, a)
	}
	distinct := ""
	if e.Distinct {
		distinct = "DISTINCT "
	}
	switch {
	case e.Star:
		return result(bigType, t.agg("count", "", "*"))
	case e.Name == "group_concat":
		return t.groupConcat(e, a, sc)
	case e.Name == "count" && len(a) > 0:
		return t.countOf(a, distinct), nil
	case len(a) != 1:
		return expr{}, wrongArity(e.Name, len(a))
	case e.Name == "sum":
		return t.sum(a[0], distinct), scalars(e.Name, a[0])
	}
	return t.avg(a[0], distinct), scalars(e.Name, a[0])
}

// aggregateArgs translates what an aggregate function reads: no window function, and
// aggregate functions without the window of the one around them.
func (t *translator) aggregateArgs(list []syntax.Expr, sc *scope) ([]expr, error) {
	over, here := t.over, sc.windowsHere
	t.over, sc.windowsHere = "", false
	sc.inAggregate++
	defer func() {
		t.over, sc.windowsHere = over, here
		sc.inAggregate--
	}()
	return t.exprs(list, sc)
}

// agg calls one of DuckDB's aggregate functions, over the window if there is one.
func (t *translator) agg(name, distinct, arg string) string {
	return t.aggregated(aggregate{name: name, distinct: distinct != "", arg: arg, call: name + "(" + distinct + arg + ")"})
}

func (t *translator) aggregated(a aggregate) string {
	if t.over != "" {
		return a.call + t.over
	}
	i := slices.Index(t.aggregates, a)
	if i < 0 {
		i = len(t.aggregates)
		t.aggregates = append(t.aggregates, a)
	}
	return numbered(aggregateKind, i)
}

// countOf: several arguments count the rows where none is NULL.
func (t *translator) countOf(args []expr, distinct string) expr {
	if len(args) == 1 {
		return expr{sql: t.agg("count", distinct, args[0].sql), typ: bigType}
	}
	all := make([]string, len(args))
	for i, a := range args {
		all[i] = a.sql + " IS NOT NULL"
	}
	return expr{sql: t.agg("count", distinct, "CASE WHEN "+strings.Join(all, " AND ")+" THEN row("+list(args)+") END"), typ: bigType}
}

// sum of small integers is a BIGINT, which no number of rows overflows; of
// BIGINT and LARGEINT it is a LARGEINT.
func (t *translator) sum(a expr, distinct string) expr {
	if a.null {
		return expr{sql: t.agg("sum", "", "CAST(NULL AS DOUBLE)"), typ: doubleType}
	}
	n := t.number(a)
	s := t.agg("sum", distinct, n.sql)
	switch n.class() {
	case integer:
		if n.typ.Kind < value.BigInt {
			return expr{sql: "CAST(" + s + " AS BIGINT)", typ: bigType}
		}
		return expr{sql: s, typ: largeType}
	case decimal:
		return expr{sql: s, typ: decimalType(value.MaxDecimalPrecision, int(n.typ.Scale))}
	case float:
		return expr{sql: s, typ: doubleType}
	}
	return expr{sql: s}
}

// avg of decimals is a decimal.
func (t *translator) avg(a expr, distinct string) expr {
	if a.null {
		return expr{sql: t.agg("avg", "", "CAST(NULL AS DOUBLE)"), typ: doubleType}
	}
	n := t.number(a)
	if n.class() == decimal {
		typ := decimalType(value.MaxDecimalPrecision, max(int(n.typ.Scale), eval.DivisionDigits))
		return exactCall("decimal_divide", t.sum(n, distinct), t.countOf([]expr{n}, distinct), typ)
	}
	return expr{sql: t.agg("avg", distinct, n.sql), typ: doubleType}
}

func (t *translator) groupConcat(g *syntax.Call, args []expr, sc *scope) (expr, error) {
	separator, err := stringLiteral(",")
	if g.Separator != nil {
		separator, err = stringLiteral(g.Separator.Value)
	} else if len(args) == 2 && (args[1].class() == text || args[1].null) { // as Doris writes it
		separator, args = args[1], args[:1]
		if _, column := g.Args[1].(*syntax.Column); column {
			t.warn("group_concat takes its second argument as the separator, unlike MySQL: to join two columns, write group_concat(concat(a, b))")
		}
	}
	if err != nil {
		return expr{}, err
	}
	if separator.lit == nil { // all rows of a group get the same one
		separator = expr{sql: t.agg("min", "", t.text(separator)), typ: stringType}
	}
	joined, err := t.apply("concat", args)
	if err != nil {
		return expr{}, err
	}
	keys, ways := make([]string, len(g.OrderBy)), make([]string, len(g.OrderBy))
	for i, o := range g.OrderBy {
		oe, err := t.aggregateArgs([]syntax.Expr{o.Expr}, sc)
		if err == nil {
			err = scalars("ORDER BY", oe...)
		}
		if err != nil {
			return expr{}, err
		}
		keys[i], ways[i] = sortKey(oe[0]), direction(o)
	}
	if g.Distinct && len(keys) > 0 {
		return t.distinctConcat(joined.sql, separator, keys, ways)
	}
	distinct, order := "", ""
	if g.Distinct {
		distinct = "DISTINCT "
	}
	for i := range keys {
		if i == 0 {
			order = " ORDER BY "
		} else {
			order += ", "
		}
		order += keys[i] + ways[i]
	}
	if separator.lit == nil {
		all := aggregate{distinct: g.Distinct, call: "list(" + distinct + joined.sql + order + ") FILTER (WHERE " + joined.sql + " IS NOT NULL)"}
		return joinTexts(t.aggregated(all), separator), nil
	}
	a := aggregate{distinct: g.Distinct, call: "string_agg(" + distinct + joined.sql + ", " + t.text(separator) + order + ")"}
	if order == "" {
		a.name, a.arg, a.further = "string_agg", joined.sql, ", "+t.text(separator)
	}
	return expr{sql: t.aggregated(a), typ: stringType}, nil
}

// distinctConcat sorts texts of which equal ones count once. DuckDB sorts these by
// nothing but the argument, so that the keys are a part of it: equal texts come to
// stand next to each other, and the first of them is then sorted by its keys. NULL
// is the greatest value inside of a row, which the tests for it change.
func (t *translator) distinctConcat(text string, separator expr, keys, ways []string) (expr, error) {
	parts := make([]string, len(keys))
	way := strings.Fields(ways[0])[0]
	for i, w := range ways {
		if !strings.HasPrefix(w, " "+way) {
			return expr{}, unsupported("group_concat with DISTINCT and an ORDER BY in both directions")
		}
		is := " IS NOT NULL, "
		if strings.HasSuffix(w, "FIRST") != (way == "ASC") {
			is = " IS NULL, "
		}
		parts[i] = keys[i] + is + keys[i]
	}
	pair := "{'text': " + text + ", 'keys': row(" + strings.Join(parts, ", ") + ")}"
	all := t.aggregated(aggregate{distinct: true, call: "list(DISTINCT " + pair + " ORDER BY " + pair + ") FILTER (WHERE " + text + " IS NOT NULL)"})
	// In HAVING, DuckDB would take x.text for a column.
	once := "list_filter(" + all + ", lambda x, i: i = 1 OR (" + all + ")[i - 1].text <> x['text'])"
	sorted := "list_sort(list_transform(" + once + ", lambda x: {'keys': x['keys'], 'text': x['text']}), '" + way + "')"
	return joinTexts("list_transform("+sorted+", lambda x: x['text'])", separator), nil
}
