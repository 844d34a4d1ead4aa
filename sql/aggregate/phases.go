package aggregate

import (
	"slices"
	"strings"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/value"
)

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

	"bitmap_union":     {[]string{"bitmap_union"}, "bitmap_union($1)"},
	"digest_state":     {[]string{"digest_state"}, "digest_union($1)"},
	"hll_union":        {[]string{"hll_union"}, "hll_union($1)"},
	"bitmap_intersect": {[]string{"bitmap_intersect"}, "bitmap_intersect($1)"},
	"group_bitmap_xor": {[]string{"group_bitmap_xor"}, "group_bitmap_xor($1)"},
}

// InTwoPhases splits an expr.Accumulator into partial aggregates, and returns the expression that combines them:
// avg(x) becomes sum(send(sum(x))) / sum(send(count(x))). send returns the column in which a partial aggregate
// arrives. The result is nil if the function cannot be split.
func InTwoPhases(a *expr.Node, send func(*expr.Node) *expr.Node) *expr.Node {
	if extreme, by := strings.CutPrefix(a.Name, "arg_"); by && a.Args[0].IsOperand() && a.Args[1].IsOperand() {
		key := expr.SQL("$1($3) FILTER (WHERE $2 IS NOT NULL)", extreme, a.Args[0], a.Args[1])
		counted := expr.SQL("CASE WHEN $1 IS NOT NULL THEN $2 END", a.Args[0], a.Args[1])
		return expr.SQL("$1($2, $3)", a.Name, send(a), send(expr.New(expr.Node{Kind: expr.Accumulator, Name: extreme, Args: []*expr.Node{counted}}, key)))
	}
	if a.Name == "digest_quantile" { // all levels share one digest
		return expr.SQL("digest_merge($1, $2)", send(partial("digest_state", false, a.Args[0])), a.Args[1])
	}
	phases, ok := combined[a.Name]
	if !ok || a.Args[0].Equal(function.Null.Node) {
		return nil
	}
	results := make([]*expr.Node, len(phases.parts))
	for i, name := range phases.parts {
		// Further arguments are constants that both phases need.
		results[i] = expr.Join(append([]*expr.Node{send(partial(name, a.Distinct, a.Args...))}, a.Args[1:]...), ", ")
	}
	return phases.whole.Fill(results)
}

// IntegersOf is the expression whose values an expr.Accumulator collects in a bitmap or counts with DISTINCT, if they
// are integers of up to 64 bits. Otherwise it is nil.
func IntegersOf(a *expr.Node) (x *expr.Node) {
	switch {
	case a.Name == "count" && a.Distinct:
		x = a.Args[0]
	case a.Name == "bitmap_union" && a.Args[0].Kind == expr.Call && a.Args[0].Name == "to_bitmap":
		x = a.Args[0].Args[0]
	}
	if x == nil || x.Type.Kind < value.TinyInt || x.Type.Kind > value.BigInt {
		return nil
	}
	return x
}

// CountByBitmaps is InTwoPhases for count(DISTINCT) of such integers. to_bitmap leaves out the
// negative ones, so a second bitmap has their complements.
func CountByBitmaps(x *expr.Node, send func(*expr.Node) *expr.Node) *expr.Node {
	var counts []*expr.Node
	t := new(function.Translator)
	for _, members := range []*expr.Node{x, expr.SQL("(CASE WHEN $1 < 0 THEN ~$1 END)", x)} {
		set, _ := t.Call("to_bitmap", []operand{{Node: members, Type: x.Type}}) // both take any value of their type
		set.Node = InTwoPhases(partial("bitmap_union", false, set.Node), send)
		count, _ := t.Call("bitmap_count", []operand{set})
		counts = append(counts, count.Node)
	}
	return expr.SQL("($1 + $2)", counts[0], counts[1])
}

func partial(name string, distinct bool, args ...*expr.Node) *expr.Node {
	return expr.New(expr.Node{Kind: expr.Accumulator, Name: name, Distinct: distinct, Args: args}, aggCall(name, distinct, args))
}

// CountRows is the expr.Accumulator of count(*).
var CountRows = partial("count", false, expr.Raw("*"))

// OfOneRow is the result of an accumulator of the first phase for a single row.
func OfOneRow(a *expr.Node) *expr.Node {
	switch {
	case a.Equal(CountRows):
		return expr.Raw("1")
	case a.Name == "count":
		return expr.SQL("CAST(($1) IS NOT NULL AS BIGINT)", a.Args[0])
	case a.Name == "digest_state":
		return expr.SQL("CAST($1 AS VARCHAR)", a.Args[0])
	case a.Name == "var_pop":
		return expr.SQL("0 * CAST($1 AS DOUBLE)", a.Args[0])
	}
	return a.Args[0]
}

// IgnoresRepeats reports whether an expr.Accumulator has the same result however often a row occurs.
func IgnoresRepeats(a *expr.Node) bool {
	return a.Distinct || slices.Contains([]string{"min", "max", "arg_min", "arg_max", "any_value", "bit_and", "bit_or", "bitmap_union", "hll_union"}, a.Name)
}

// CountsRows reports whether an expr.Accumulator adds 1 for each row: count(*), count(1), or Tableau's sum(1).
func CountsRows(a *expr.Node) bool {
	if a.Distinct || a.Name != "count" && a.Name != "sum" {
		return false
	}
	x := a.Args[0]
	if x.Kind == expr.Cast && x.Type == x.Args[0].Type {
		x = x.Args[0]
	}
	l := x.Literal()
	return a.Equal(CountRows) || l != nil && (a.Name == "count" || l.Text == "1" && !l.Hex && function.ClassOf(x.Type) == function.IntegerClass)
}

// WeightedCount is an expr.Accumulator of count, or one that CountsRows, for rows that each stand for weight rows.
func WeightedCount(a, weight *expr.Node) *expr.Node {
	if a.Name == "sum" {
		return new(translator).agg("sum", weight)
	}
	if !CountsRows(a) {
		weight = expr.New(expr.Node{Kind: expr.Part, Type: function.BigType}, expr.SQL("CASE WHEN $1 IS NOT NULL THEN $2 END", a.Args[0], weight))
	}
	return expr.SQL("CAST(COALESCE($1, 0) AS BIGINT)", new(translator).agg("sum", weight))
}

// ShowsOrder reports whether an expr.Accumulator may show the order of its rows, other than by ties and rounding.
func ShowsOrder(a *expr.Node) bool {
	_, splits := combined[a.Name]
	return a.Name == "any_value" || a.Name == "string_agg" || !splits && !slices.Contains([]string{"arg_min", "arg_max", "median", "quantile_cont", "approx_quantile"}, a.Name)
}

// DependsOnOrder reports whether the result of an expr.Accumulator may change with the order of its rows.
func DependsOnOrder(a *expr.Node) bool {
	switch a.Name {
	case "count", "min", "max", "bit_and", "bit_or", "bit_xor", "bitmap_union", "hll_union", "bitmap_intersect", "group_bitmap_xor":
		return false
	case "sum", "avg":
		return !operand{Type: a.Args[0].Type}.Exact()
	}
	return true
}
