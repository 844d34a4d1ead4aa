package function

import (
	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/value"
)

// higherOrderFuncs take a lambda (lambda.go), as does array_sort. The parser has their names too.
var higherOrderFuncs = map[string]higherOrder{
	"array_map": {build: func(_ *Translator, _ []column, m mapping) (Value, error) { return elementwise(m) }},
	"array_exists": {arrays: 1, build: func(t *Translator, _ []column, m mapping) (Value, error) {
		m.value = Value{Node: t.TruthOf(m.value), Type: BoolType}
		return elementwise(m)
	}},
	"map_apply":    {ofMap: true, build: mapApply},
	"array_sortby": {arrays: 2, build: arraySortBy},

	"array_filter":        {arrays: 2, ragged: true, build: tested(arrayFilter)},
	"array_first":         {build: tested(oneMatch("1"))},
	"array_last":          {build: tested(oneMatch("-1"))},
	"array_split":         {arrays: 2, build: tested(arraySplit("$1"))},
	"array_reverse_split": {arrays: 2, build: tested(arraySplit("([FALSE] || $1)"))},
	"map_filter":          {ofMap: true, build: tested(mapFilter)},

	"array_count":       {arrays: 1, build: summary(BigType, "COALESCE(len(list_filter(__l, lambda __e: __e)), 0)")},
	"array_first_index": {arrays: 1, build: summary(BigType, "COALESCE(list_position(__l, TRUE), 0)")},
	"array_last_index":  {arrays: 1, build: summary(BigType, "COALESCE(len(__l) + 1 - list_position(list_reverse(__l), TRUE), 0)")},
	"array_match_any":   {arrays: 1, build: summary(BoolType, anyHolds)},
	"array_match_all":   {arrays: 1, build: summary(BoolType, allHold)},
	"map_exists":        {ofMap: true, build: summary(BoolType, anyHolds)},
	"map_all":           {ofMap: true, build: summary(BoolType, allHold)},
}

// As with OR and AND, a NULL matters only if no other value decides.
const (
	anyHolds = "CASE WHEN list_contains(__l, TRUE) THEN TRUE WHEN list_count(__l) = len(__l) THEN FALSE END"
	allHold  = "CASE WHEN list_contains(__l, FALSE) THEN FALSE WHEN list_count(__l) = len(__l) THEN TRUE END"
)

// tested is a function of its columns and of a list that says where the lambda is true.
func tested(build func(c []column, flags *expr.Node) (Value, error)) func(*Translator, []column, mapping) (Value, error) {
	return func(t *Translator, c []column, m mapping) (Value, error) {
		return build(c, m.each(expr.SQL("COALESCE($1, FALSE)", t.TruthOf(m.value))))
	}
}

// summary is a function of __l, the lambda's truth values, among which may be NULLs.
func summary(typ value.Type, form expr.Template) func(*Translator, []column, mapping) (Value, error) {
	return func(t *Translator, _ []column, m mapping) (Value, error) {
		return Value{Node: expr.Let("__l", m.each(t.TruthOf(m.value)), expr.SQL(form)), Type: typ}, nil
	}
}

// where keeps the members whose flag is there and true.
func (c column) where(flags *expr.Node) column {
	c.tokens = expr.SQL("list_where($1, list_resize($2, COALESCE(len($1), 0), FALSE))", c.tokens, flags)
	return c
}

func arrayFilter(c []column, flags *expr.Node) (Value, error) { return c[0].where(flags).arrayOnce() }

// oneMatch is one of the elements for which the lambda is true.
func oneMatch(index string) func([]column, *expr.Node) (Value, error) {
	return func(c []column, flags *expr.Node) (Value, error) {
		return fromToken(expr.SQL("list_extract($1, $2)", c[0].where(flags).tokens, index), c[0].typ), nil
	}
}

func mapFilter(c []column, flags *expr.Node) (Value, error) {
	typ, err := nest(value.Map, value.Member{Type: c[0].typ}, value.Member{Type: c[1].typ})
	entries := expr.SQL("list_transform(list_zip($1, $2), lambda __e: __e[1] || ':' || __e[2])", c[0].tokens, c[1].tokens)
	return Typed(typ, "('{' || $1 || '}')", joinOnce(expr.SQL("list_where($1, $2)", entries, flags), expr.SQL("', '"))), err
}

// mapApply makes a MAP of the STRUCTs that the lambda gives. Of equal keys the last one stays.
func mapApply(t *Translator, _ []column, m mapping) (Value, error) {
	const want = "the lambda of map_apply must give a key and a value, as in (k, v) -> (k, v + 1)"
	if m.value.Type.Kind != value.Struct || len(m.value.Type.Members()) != 2 {
		return Value{}, doriserr.New(doriserr.Analysis, want)
	}
	pair := m.value.Type.Members()
	typ, err := nest(value.Map, value.Member{Type: pair[0].Type}, value.Member{Type: pair[1].Type})
	if err != nil {
		return Value{}, err
	}
	entries := expr.SQL("list_transform($1, lambda __e: CASE WHEN __e IS NULL THEN $2 ELSE __e[1] || ':' || __e[2] END)",
		m.each(t.tokensOf(m.value, "values")), t.Failure(expr.Quote(want)))
	return Value{Node: TokenOf(Typed(StringType, "('{' || $1 || '}')", joinOnce(entries, expr.SQL("', '"))), typ), Type: typ}, nil
}

// arraySplit cuts an array into arrays. starts makes of the flags, $1, a list that says which
// elements begin a new one.
func arraySplit(starts expr.Template) func([]column, *expr.Node) (Value, error) {
	return func(c []column, flags *expr.Node) (Value, error) {
		piece, err := nest(value.Array, value.Member{Type: c[0].typ})
		if err != nil {
			return Value{}, err
		}
		texts := expr.SQL("list_transform(list_zip($1, __f, TRUE), lambda __e, __i: CASE WHEN __i = 1 THEN '[' WHEN __e[2] THEN '], [' ELSE ', ' END || __e[1])", c[0].tokens)
		joined := expr.SQL("CASE WHEN __f IS NOT NULL THEN COALESCE(list_aggr($1, 'string_agg', '') || ']', '') END", texts)
		joined = expr.Let("__f", expr.SQL(starts, flags), joined)
		if piece == VariantArray { // the pieces become VARIANTs
			return variantElements(Typed(StringType, "('[' || $1 || ']')", joined)).arrayOnce()
		}
		return ArrayOf(piece, joined)
	}
}

// arraySortBy is stable, puts NULL first, and leaves an array as it is if its keys are NULL.
func arraySortBy(_ *Translator, c []column, m mapping) (Value, error) {
	if err := RequireScalars("sorting", m.value); err != nil {
		return Value{}, err
	}
	sorted := c[0]
	sorted.tokens = expr.SQL("COALESCE(list_select($1, list_grade_up($2, 'ASC', 'NULLS FIRST')), $1)", c[0].tokens, m.each(SortKey(m.value)))
	return sorted.arrayOnce()
}
