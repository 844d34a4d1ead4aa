package translate

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/eval"
	"dorisgo/value"
)

var nestedFuncs = map[string]function{
	"array":        {0, many, makeArray},
	"map":          {0, many, makeMap},
	"named_struct": {2, many, namedStruct},
	"struct": {1, many, func(t *translator, a []expr) (expr, error) {
		return t.makeStruct(a, func(i int) string { return "col" + itoa(i+1) })
	}},
	"element_at":     {2, 2, elementAt},
	"struct_element": {2, 2, structElement},

	"size": {1, 1, size}, "array_size": {1, 1, size}, "cardinality": {1, 1, size}, "map_size": {1, 1, size},

	"array_contains":     search(elements, boolType, "$1 IS NOT NULL"),
	"array_position":     search(elements, bigType, "COALESCE($1, 0)"),
	"map_contains_key":   search(mapKeys, boolType, "$1 IS NOT NULL"),
	"map_contains_value": search(mapValues, boolType, "$1 IS NOT NULL"),

	"map_keys":   over(mapKeys, 1, 1, asArray),
	"map_values": over(mapValues, 1, 1, asArray),

	"array_join":      over(elements, 2, 3, arrayJoin),
	"array_min":       over(elements, 1, 1, arrayExtreme("list_min")),
	"array_max":       over(elements, 1, 1, arrayExtreme("list_max")),
	"array_sum":       over(elements, 1, 1, arraySum),
	"array_avg":       over(elements, 1, 1, arrayAvg),
	"array_enumerate": over(elements, 1, 1, arrayEnumerate),
	"array_range":     {1, 3, arrayRange},
	"sequence":        {1, 3, arrayRange},
	"array_sort":      over(elements, 1, 1, arraySort),
	"array_slice":     over(elements, 2, 3, arraySlice),
	"array_popback":   over(elements, 1, 1, without("[:-2]")),
	"array_popfront":  over(elements, 1, 1, without("[2:]")),
	"array_pushback":  {2, 2, push(false)},
	"array_append":    {2, 2, push(false)},
	"array_pushfront": {2, 2, push(true)},
	"array_concat":    {1, many, arrayConcat},
	"array_distinct":  over(part{value.Array, 0, "distinct"}, 1, 1, asArray),
	"split_by_string": {2, 2, func(t *translator, a []expr) (expr, error) {
		return splitText(expand("(CASE WHEN $2 IS NULL THEN NULL WHEN $1 = '' THEN [] ELSE string_split($1, $2) END)", t.text(a[0]), t.text(a[1]))).array()
	}},
}

// splitText is the column of a list of the engine's texts.
func splitText(list string) column {
	return column{column{tokens: list}.each(tokenOf(expr{sql: "__e", typ: stringType}, stringType)), stringType}
}

// over is a function of a part of its first argument, and of the others.
func over(p part, least, most int, build func(*translator, column, []expr) (expr, error)) function {
	return function{least, most, func(t *translator, a []expr) (expr, error) {
		c, err := p.of(a[0])
		if err != nil {
			return expr{}, err
		}
		c.tokens = t.derivedList(c.tokens, a[0].sql)
		return build(t, c, a[1:])
	}}
}

func asArray(_ *translator, c column, _ []expr) (expr, error) { return c.array() }

// concatenated joins SQL for texts. A chain of || would nest too deeply.
func concatenated(parts []string) string { return "concat_ws(', ', " + strings.Join(parts, ", ") + ")" }

func makeArray(_ *translator, a []expr) (expr, error) {
	typ := elementsType(a)
	if len(a) == 0 {
		return arrayOf(typ, "''")
	}
	if err := sameShape(a, typ); err != nil {
		return expr{}, err
	}
	tokens := make([]string, len(a))
	for i, x := range a {
		tokens[i] = memberOf(x, typ)
	}
	return arrayOf(typ, concatenated(tokens))
}

// alternating splits the arguments of a function that takes pairs.
func alternating(name string, a []expr) (keys, vals []expr, err error) {
	if len(a)%2 != 0 {
		return nil, nil, doriserr.New(doriserr.Analysis, "%s needs a value for each key", name)
	}
	for pair := range slices.Chunk(a, 2) {
		keys, vals = append(keys, pair[0]), append(vals, pair[1])
	}
	return keys, vals, nil
}

func makeMap(t *translator, a []expr) (expr, error) {
	keys, vals, err := alternating("map", a)
	if err != nil {
		return expr{}, err
	}
	k, v := t.memberType(keys), t.memberType(vals)
	typ, err := nest(value.Map, value.Member{Type: k}, value.Member{Type: v})
	if len(a) == 0 {
		return expr{sql: "'{}'", typ: typ}, err
	}
	entries := make([]string, len(keys))
	for i := range keys {
		entries[i] = memberOf(keys[i], k) + " || ':' || " + memberOf(vals[i], v)
	}
	// Once more as a whole, since keys may repeat.
	whole := expr{sql: "('{' || " + concatenated(entries) + " || '}')", typ: stringType}
	return expr{sql: tokenOf(whole, typ), typ: typ}, cmp.Or(err, sameShape(vals, elementsType(vals)))
}

func namedStruct(t *translator, a []expr) (expr, error) {
	names, vals, err := alternating("named_struct", a)
	if err != nil {
		return expr{}, err
	}
	if slices.ContainsFunc(names, func(n expr) bool { return n.lit == nil || !n.lit.string }) {
		return expr{}, doriserr.New(doriserr.Analysis, "named_struct only allows constant string parameter in odd position")
	}
	return t.makeStruct(vals, func(i int) string { return strings.ToLower(names[i].lit.text) })
}

func (t *translator) makeStruct(vals []expr, name func(int) string) (expr, error) {
	members, entries := make([]value.Member, len(vals)), make([]string, len(vals))
	for i, x := range vals {
		members[i] = value.Member{Name: name(i), Type: t.memberType(vals[i : i+1])}
		entries[i] = quote(string(value.AppendQuoted(nil, []byte(name(i))))+":") + " || " + memberOf(x, members[i].Type)
	}
	typ, err := nest(value.Struct, members...)
	return expr{sql: "('{' || " + concatenated(entries) + " || '}')", typ: typ}, err
}

// elementAt is x[i]: NULL if there is no such member. Elements count from 1, or from -1 at the end.
func elementAt(t *translator, a []expr) (expr, error) {
	switch x := a[0]; {
	case x.null:
		return nullExpr, nil
	case x.typ.IsJSON(), x.class() == text && t.operation != nil: // the fields of a load are texts
		return t.variantMember(asVariant(x), a[1]), nil
	case x.typ.Kind == value.Struct:
		return structElement(t, a)
	case x.typ.Kind == value.Array:
		c, err := elements.of(x)
		return fromToken("list_extract("+t.derivedList(c.tokens, x.sql)+", "+t.count(a[1])+")", c.typ), err
	case x.typ.Kind == value.Map:
		keys, _ := mapKeys.of(x)
		vals, _ := mapValues.of(x)
		keys.tokens, vals.tokens = t.derivedList(keys.tokens, x.sql), t.derivedList(vals.tokens, x.sql)
		at, err := t.position(keys, a[1])
		return fromToken("list_extract("+vals.tokens+", "+at+")", vals.typ), err
	}
	return expr{}, wrongType(a[0], "an ARRAY, a MAP, a STRUCT or a VARIANT")
}

// structElement finds a field by its name, or by its position from 1.
func structElement(t *translator, a []expr) (expr, error) {
	switch k := a[0].typ.Kind; {
	case k == value.Array, k == value.Map:
		return elementAt(t, a)
	case k != value.Struct:
		return expr{}, wrongType(a[0], "of type STRUCT")
	case a[1].null:
		return nullExpr, nil
	}
	which := a[1].lit
	if which == nil {
		return expr{}, doriserr.New(doriserr.Analysis, "struct_element only allows constant int or string second parameter")
	}
	fields := a[0].typ.Members()
	i := slices.IndexFunc(fields, func(m value.Member) bool { return m.Name == strings.ToLower(which.text) })
	if !which.string {
		n, _ := strconv.Atoi(which.text)
		i = n - 1
	}
	if i < 0 || i >= len(fields) {
		return expr{}, doriserr.New(doriserr.Analysis, "the specified field %s was not found in %s", which.text, a[0].typ)
	}
	return fromToken("list_extract("+tokensOf(a[0], "values")+", "+itoa(i+1)+")", fields[i].Type), nil
}

func size(_ *translator, a []expr) (expr, error) {
	if a[0].typ.IsJSON() {
		members := expr{sql: expand("(CASE WHEN left($1, 1) IN ('[', '{') THEN $1 END)", asVariant(a[0]).sql), typ: stringType}
		return result(bigType, "len(", tokensOf(members, "values"), ")")
	}
	if k := a[0].typ.Kind; k != value.Array && k != value.Map && !a[0].null {
		return expr{}, wrongType(a[0], "an ARRAY or a MAP")
	}
	return result(bigType, "len(", tokensOf(a[0], "values"), ")")
}

// search is a function of $1, the position of its second argument in a part of its first.
// It is NULL only if the first is.
func search(p part, typ value.Type, sql string) function {
	return function{2, 2, func(t *translator, a []expr) (expr, error) {
		c, err := p.of(a[0])
		if err != nil {
			return expr{}, err
		}
		c.tokens = t.derivedList(c.tokens, a[0].sql)
		at, err := t.position(c, a[1])
		return expr{sql: "CAST(CASE WHEN " + a[0].sql + " IS NOT NULL THEN " + expand(sql, at) + " END AS " + typ.EngineName() + ")", typ: typ}, err
	}}
}

// arrayJoin leaves NULLs out, unless it has a text for them.
func arrayJoin(t *translator, c column, a []expr) (expr, error) {
	texts := c.each("nested_plain(__e)")
	if len(a) == 2 {
		// The text stays outside of the lambda, which could not read a column of an enclosing query.
		texts = expand("(CASE WHEN $1 IS NOT NULL THEN list_transform(list_zip($1, list_resize([]::VARCHAR[], len($1), $2)), "+
			"lambda __e: COALESCE(nested_plain(__e[1]), __e[2])) END)", c.tokens, t.text(a[1]))
	}
	return strict(joinTexts(texts, a[0]), a[1:]...), nil
}

// arraySlice takes elements from a position on, which counts from the end if it is negative.
func arraySlice(t *translator, c column, a []expr) (expr, error) {
	length := "2147483647"
	if len(a) == 2 {
		length = t.length(a[1])
	}
	from := expand("(CASE WHEN $2 < 0 THEN len($1) + $2 + 1 ELSE $2 END)", c.tokens, t.count(a[0]))
	c.tokens = expand("list_slice($1, greatest($2, 1), CASE WHEN $2 < 1 THEN $3 * 0 ELSE $2 + $3 - 1 END)", c.tokens, from, length)
	return c.array()
}

func without(slice string) func(*translator, column, []expr) (expr, error) {
	return func(_ *translator, c column, _ []expr) (expr, error) {
		c.tokens += slice
		return c.array()
	}
}

// push adds an element at one end of an ARRAY.
func push(front bool) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		one, err := makeArray(t, a[1:])
		if err != nil {
			return expr{}, err
		}
		if front {
			return arrayConcat(t, []expr{one, a[0]})
		}
		return arrayConcat(t, []expr{a[0], one})
	}
}

func arrayExtreme(duck string) func(*translator, column, []expr) (expr, error) {
	return func(_ *translator, c column, _ []expr) (expr, error) {
		m := c.member()
		return m.with(chosen(m.typ, []expr{m}, func(key string) string { return duck + "(" + c.each(key) + ")" })), scalars("sorting", m)
	}
}

func arraySum(t *translator, c column, _ []expr) (expr, error) {
	n, typ := t.number(c.member()), doubleType
	switch {
	case n.class() == decimal:
		typ = decimalType(value.MaxDecimalPrecision, int(n.typ.Scale))
	case n.class() == integer && n.typ.Kind < value.BigInt:
		typ = bigType
	case n.class() == integer:
		typ = largeType
	}
	return expr{sql: "CAST(list_sum(" + c.each(n.sql) + ") AS " + typ.EngineName() + ")", typ: typ}, scalars("a sum", c.member())
}

// arrayAvg has the type of avg.
func arrayAvg(t *translator, c column, _ []expr) (expr, error) {
	n := t.number(c.member())
	if n.class() != decimal {
		return result(doubleType, "CAST(list_avg(", c.each(n.sql), ") AS DOUBLE)")
	}
	sum, err := arraySum(t, c, nil)
	count := expr{sql: "list_count(" + c.each(n.sql) + ")", typ: bigType}
	return exactCall("decimal_divide", sum, count, decimalType(value.MaxDecimalPrecision, max(int(n.typ.Scale), eval.DivisionDigits))), err
}

func arrayEnumerate(_ *translator, c column, _ []expr) (expr, error) {
	return column{"range(1, len(" + c.tokens + ") + 1)", bigType}.arrayOnce()
}

// maxRange bounds the elements of array_range, as in Doris.
const maxRange = 1_000_000

// arrayRange counts up to an end that it leaves out, in INTs or in days. It is NULL for a negative
// number and for a step that is not positive.
func arrayRange(t *translator, a []expr) (expr, error) {
	isDate := func(x expr) bool {
		return x.class() == date || x.class() == text && x.lit != nil && numberOf(x.lit).lit == nil
	}
	if len(a) == 2 && slices.ContainsFunc(a, isDate) {
		return t.momentRange(a[0], a[1], integerLiteral("1"), "day")
	}
	mayBeDate := func(x expr) bool { return x.class() == text && x.lit == nil && !x.typ.IsJSON() }
	if len(a) == 2 && mayBeDate(a[0]) && mayBeDate(a[1]) {
		days, err := t.momentRange(a[0], a[1], integerLiteral("1"), "day")
		refusal := t.failure(quote("array_range reads two computed strings as times: cast numbers to INT"))
		return days.with(expand("COALESCE($1, CASE WHEN $2 + $3 IS NOT NULL THEN $4 END)", days.sql, doubleArg(t, a[0]), doubleArg(t, a[1]), refusal)), err
	}
	if len(a) == 1 {
		a = []expr{integerLiteral("0"), a[0]}
	}
	a = append(a, integerLiteral("1"))
	return column{expand("(CASE WHEN $1 < 0 OR $2 < 0 OR $3 <= 0 THEN NULL WHEN $2 - $1 > "+itoa(maxRange)+" * $3 THEN $4 ELSE range($1, $2, $3) END)",
		t.count(a[0]), t.count(a[1]), t.count(a[2]), t.tooLongRange()), intType}.arrayOnce()
}

// momentRange is array_range in steps of n units.
func (t *translator) momentRange(from, to, n expr, unit string) (expr, error) {
	f, ok := intervalFuncs[unit]
	if !ok {
		return expr{}, unsupported("INTERVAL %s", unit)
	}
	from, to, err := t.moments([]expr{from, to})
	step := f.fn + "(" + f.factor + "CAST(least($3, " + strconv.FormatInt(min(f.most, math.MaxInt32), 10) + ") AS INTEGER))"
	m := expr{sql: "__e", typ: datetime(max(scaleOf(from.typ), scaleOf(to.typ)))}
	if unit == "microsecond" {
		m.typ.Scale = value.MaxDateTimeScale
	}
	moments := column{tokens: expand("(CASE WHEN COALESCE($3, 0) <= 0 THEN NULL WHEN date_sub('"+unit+"', $1, $2) > "+itoa(maxRange)+" * $3 THEN $4 ELSE range($1, $2, "+step+") END)",
		stampOf(from).sql, stampOf(to).sql, t.count(n), t.tooLongRange())}
	if err != nil {
		return expr{}, err
	}
	return column{moments.each(`'"' || ` + asText(m) + ` || '"'`), m.typ}.arrayOnce()
}

func (t *translator) tooLongRange() string {
	return t.failure(quote("array_range would make more than " + itoa(maxRange) + " elements"))
}

func arraySort(_ *translator, c column, _ []expr) (expr, error) {
	if err := scalars("sorting", c.member()); err != nil {
		return expr{}, err
	}
	c.tokens = "list_select(" + c.tokens + ", list_grade_up(" + c.each(sortKey(c.member())) + ", 'ASC', 'NULLS FIRST'))"
	return c.array()
}

// arrayConcat is NULL if an argument is.
func arrayConcat(_ *translator, a []expr) (expr, error) {
	for i, x := range a {
		if x.typ.IsJSON() {
			a[i] = expr{sql: tokenOf(x, variantArray), typ: variantArray}
		}
	}
	typ := common(a)
	if !slices.ContainsFunc(a, func(x expr) bool { return !x.null }) {
		return nullExpr, nil
	}
	if typ.Kind != value.Array {
		return expr{}, doriserr.New(doriserr.Analysis, "array_concat needs arrays")
	}
	if err := sameShape(a, typ); err != nil {
		return expr{}, err
	}
	lists := make([]string, len(a))
	for i, x := range a {
		lists[i] = tokensOf(expr{sql: tokenOf(x, typ), typ: typ}, elements.name)
	}
	return column{chained(lists), typ.Members()[0].Type}.array()
}

// collect is an aggregate function that makes an ARRAY of the tokens of its argument. A second
// one says how many at most.
func collect(token func(expr, value.Type) string, distinct string) function {
	return function{1, 2, func(t *translator, a []expr) (expr, error) {
		typ := elementsType(a[:1])
		call := aggregate{name: "string_agg", distinct: distinct != "", arg: token(a[0], typ), further: ", ', '"}
		call.call = "string_agg(" + distinct + call.arg + call.further + ")"
		all, err := arrayOf(typ, "COALESCE("+t.aggregated(call)+", '')")
		if err != nil || len(a) == 1 {
			return all, err
		}
		if a[1].lit == nil || a[1].class() != integer || a[1].lit.text[0] == '-' {
			return expr{}, doriserr.New(doriserr.Analysis, "the limit of collected values must be a constant integer, and not negative")
		}
		return t.apply("array_slice", []expr{all, integerLiteral("1"), a[1]})
	}}
}
