package function

import (
	"cmp"
	"slices"
	"strconv"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/value"
)

// maxArrays bounds the arguments of a function whose SQL nests once for each, or names each twice.
const maxArrays = 64

// arrayFuncs compare, combine and reshape arrays. Elements of one type are equal if their tokens are, so NULL equals NULL.
var arrayFuncs = map[string]entry{
	"arrays_overlap": ofOneType(2, func(t *Translator, a []Value) (Value, error) {
		return Typed(BoolType, "CAST(list_has_any($1, $2) AS BOOLEAN)", t.tokensOf(a[0], elements.name), t.tokensOf(a[1], elements.name)), nil
	}),
	// As in Doris, the elements must follow each other in the same order.
	"array_contains_all": ofOneType(2, bare(BoolType, "contains(nested_tokens($1, 'values') || chr(10), nested_tokens($2, 'values') || chr(10))", aText, aText).build),
	"array_union":        ofOneType(many, arrayUnion),
	"array_except":       ofOneType(2, arrayExcept),
	"array_intersect":    ofOneType(maxArrays, arrayIntersect),

	"array_compact":    over(elements, 1, 1, arrayCompact),
	"array_difference": over(elements, 1, 1, arrayDifference),
	"array_flatten":    over(elements, 1, 1, arrayFlatten),
	"array_zip":        takes(1, maxArrays, arrayZip),
	"map_entries":      takes(1, 1, mapEntries),
	"str_to_map":       takes(1, 3, textToMap),
	"split_by_regexp":  takes(2, 3, splitByRegexp),
}

// commonArrays converts arrays to their common type.
func commonArrays(a []Value) ([]Value, error) {
	a = slices.Clone(a)
	for i, x := range a {
		if x.Type.IsJSON() {
			a[i] = Value{Node: TokenOf(x, VariantArray), Type: VariantArray}
		}
	}
	typ := CommonType(a)
	if !slices.ContainsFunc(a, func(x Value) bool { return !x.Null }) {
		typ = stringArray
	}
	if typ.Kind != value.Array {
		return nil, doriserr.New(doriserr.Analysis, "the arguments must be arrays")
	}
	err := sameShape(a, typ)
	for i, x := range a {
		a[i] = Value{Node: TokenOf(x, typ), Type: typ}
	}
	return a, err
}

// ofOneType is a function of two or more arrays, which it gets in their common type.
func ofOneType(most int, build rule) entry {
	return takes(2, most, func(t *Translator, a []Value) (Value, error) {
		a, err := commonArrays(a)
		if err != nil {
			return Value{}, err
		}
		return build(t, a)
	})
}

// unionOf has each element of some arrays once, in the order of their first appearance.
func unionOf(t *Translator, a ...Value) column {
	all, _ := arrayConcat(t, a) // they are arrays of one type
	return column{t.tokensOf(all, distinctElements.name), a[0].Type.Members()[0].Type}
}

func arrayUnion(t *Translator, a []Value) (Value, error) { return unionOf(t, a...).arrayOnce() }

// arrayExcept takes what the first array adds to the second. A search for each element would take quadratic time.
func arrayExcept(t *Translator, a []Value) (Value, error) {
	c := unionOf(t, a[1], a[0])
	c.tokens = expr.SQL("list_slice($1, len($2) + 1, -1)", c.tokens, t.tokensOf(a[1], distinctElements.name))
	return c.arrayOnce()
}

func arrayIntersect(t *Translator, a []Value) (Value, error) {
	c := column{t.tokensOf(a[0], elements.name), a[0].Type.Members()[0].Type}
	for _, x := range a[1:] {
		c.tokens = expr.SQL("list_intersect($1, $2)", c.tokens, t.tokensOf(x, elements.name))
	}
	common, err := c.arrayOnce()
	return strict(common, a...), err
}

// withPrevious pairs each member of a list with the one before. The first is paired with itself.
func withPrevious(list *expr.Node) *expr.Node {
	return expr.Let("__l", list, expr.SQL("CASE WHEN __l IS NOT NULL THEN list_zip(__l, __l[:1] || __l, TRUE) END"))
}

func arrayCompact(_ *Translator, c column, _ []Value) (Value, error) {
	// Joining the tokens leaves out the NULLs.
	c.tokens = expr.SQL("list_transform($1, lambda __e, __i: CASE WHEN __i = 1 OR __e[1] <> __e[2] THEN __e[1] END)", withPrevious(c.tokens))
	return c.arrayOnce()
}

// arrayDifference has elements of the type of array_sum.
func arrayDifference(t *Translator, c column, _ []Value) (Value, error) {
	sum, err := arraySum(t, c, nil)
	if err != nil {
		return Value{}, err
	}
	numbers := c.each(expr.SQL("CAST($1 AS $2)", t.Number(c.member()).Node, sum.Type))
	return FromElements(Typed(sum.Type, "list_transform($1, lambda __e: __e[1] - __e[2])", withPrevious(numbers)))
}

// arrayFlatten undoes all levels of nesting. An inner array that is NULL has no elements.
func arrayFlatten(t *Translator, c column, _ []Value) (Value, error) {
	if c.typ == VariantType {
		return Value{}, doriserr.New(doriserr.Analysis, "array_flatten needs to know the depth of a VARIANT: cast it, as in CAST(v AS ARRAY<ARRAY<INT>>)")
	}
	for c.typ.Kind == value.Array {
		c = column{expr.SQL("flatten($1)", c.each(t.tokensOf(c.member(), elements.name))), c.typ.Members()[0].Type}
	}
	return c.arrayOnce()
}

// zipped is the ARRAY with a STRUCT for each position in some columns.
func (t *Translator) zipped(cols []column, name func(int) string) (Value, error) {
	lists, members := make([]*expr.Node, len(cols)), make([]Value, len(cols))
	for i, c := range cols {
		lists[i], members[i] = c.tokens, fromToken(expr.SQL("__e[$1]", i+1), c.typ)
	}
	one, err := t.makeStruct(members, name)
	if err != nil {
		return Value{}, err
	}
	return column{expr.SQL("list_transform(list_zip($1), lambda __e: $2)", lists, one.Node), one.Type}.arrayOnce()
}

func arrayZip(t *Translator, a []Value) (Value, error) {
	cols, lengths := make([]column, len(a)), make([]*expr.Node, len(a))
	for i, x := range a {
		c, err := elements.of(t, x)
		if err != nil {
			return Value{}, err
		}
		cols[i], lengths[i] = c, expr.SQL("len($1)", c.tokens)
	}
	x, err := t.zipped(cols, func(i int) string { return "col" + strconv.Itoa(i+1) })
	if err != nil {
		return Value{}, err
	}
	return Typed(x.Type, "CAST(CASE WHEN list_count([$1]) < $2 THEN NULL WHEN list_unique([$1]) > 1 THEN $3 ELSE $4 END AS VARCHAR)",
		lengths, len(a), t.Failure(expr.Quote("the arrays of array_zip must have the same length")), x.Node), nil
}

func mapEntries(t *Translator, a []Value) (Value, error) {
	keys, errKeys := mapKeys.of(t, a[0])
	vals, errValues := mapValues.of(t, a[0])
	if err := cmp.Or(errKeys, errValues); err != nil {
		return Value{}, err
	}
	x, err := t.zipped([]column{keys, vals}, func(i int) string { return []string{"key", "value"}[i] })
	if err != nil {
		return Value{}, err
	}
	return strict(x, a[0]), nil
}

// textToMap is str_to_map. A pair without a separator has the value NULL, and an empty separator follows the first character.
func textToMap(_ *Translator, a []Value) (Value, error) {
	args := []*expr.Node{nil, expr.Quote(","), expr.Quote(":")}
	copy(args, each(a, AsText))
	const pairs = "list_filter(string_split(__s[1], __s[2]), lambda __e, __i: __e <> '' OR __i = 1 OR __i < __s[4])"
	at := expr.SQL("(instr(__e, __s[3]) + CAST(__s[3] = '' AS INTEGER))")
	key := Typed(StringType, "(CASE $1 WHEN 0 THEN __e ELSE left(__e, $1 - 1) END)", at)
	val := Typed(StringType, "(CASE WHEN $1 > 0 AND __e <> '' THEN substr(__e, $1 + length(__s[3])) END)", at)
	entries := column{tokens: expr.SQL(pairs)}.each(expr.SQL("$1 || ':' || $2", MemberOf(key, StringType), MemberOf(val, StringType)))
	whole := expr.Let("__s", expr.SQL("row($1, len(string_split($2, $3)))", args, args[0], args[1]), expr.SQL("'{' || list_aggr($1, 'string_agg', ', ') || '}'", entries))
	typ, err := nest(value.Map, value.Member{Type: StringType}, value.Member{Type: StringType})
	return strict(Value{Node: TokenOf(Value{Node: whole, Type: StringType}, typ), Type: typ}, a...), err
}

// splitByRegexp leaves the rest of the text in the last element, if a positive third argument limits their number.
func splitByRegexp(t *Translator, a []Value) (Value, error) {
	text, pattern := AsText(a[0]), aRegexp(t, a[1])
	parts := expr.SQL("string_split_regex($1, $2)", text, pattern)
	if len(a) == 3 {
		const taken = "COALESCE(length(list_aggr(($1)[:$4 - 1] || regexp_extract_all($2, $3)[:$4 - 1], 'string_agg', '')), 0)"
		parts = expr.SQL("(CASE WHEN $4 BETWEEN 1 AND len($1) THEN list_append(($1)[:$4 - 1], substr($2, "+taken+" + 1)) ELSE $1 END)", parts, text, pattern, t.count(a[2]))
	}
	x, err := splitText(parts).arrayOnce()
	return strict(x, a...), err
}
