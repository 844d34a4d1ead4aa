package function

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/value"
)

var nestedFuncs = map[string]entry{
	"array": takes(0, many, func(t *Translator, a []Value) (Value, error) {
		x, err := makeArray(t, a)
		return x.WithOrigin(t.ElementsOrigin(a, makeArray)), err
	}),
	"map":          takes(0, many, makeMap),
	"named_struct": takes(2, many, namedStruct),
	"struct": takes(1, many, func(t *Translator, a []Value) (Value, error) {
		return t.makeStruct(a, func(i int) string { return "col" + strconv.Itoa(i+1) })
	}),
	"element_at":     takes(2, 2, elementWithOrigin),
	"struct_element": takes(2, 2, structElement),

	"size": takes(1, 1, size), "array_size": takes(1, 1, size), "cardinality": takes(1, 1, size), "map_size": takes(1, 1, size),

	"array_contains":     search(elements, BoolType, "$1 IS NOT NULL"),
	"array_position":     search(elements, BigType, "COALESCE(CAST($1 AS BIGINT), 0)"),
	"map_contains_key":   search(mapKeys, BoolType, "$1 IS NOT NULL"),
	"map_contains_value": search(mapValues, BoolType, "$1 IS NOT NULL"),

	"map_keys":   over(mapKeys, 1, 1, asArray),
	"map_values": over(mapValues, 1, 1, asArray),

	"array_join":      over(elements, 2, 3, arrayJoin),
	"array_min":       overValues(arrayExtreme("list_min")),
	"array_max":       overValues(arrayExtreme("list_max")),
	"array_sum":       overValues(arraySum),
	"array_cum_sum":   over(elements, 1, 1, arrayCumSum),
	"array_avg":       overValues(arrayAvg),
	"array_enumerate": over(elements, 1, 1, arrayEnumerate),
	"array_range":     takes(1, 3, arrayRange),
	"sequence":        takes(1, 3, arrayRange),
	"array_sort":      over(elements, 1, 1, arraySort),
	"array_slice":     over(elements, 2, 3, arraySlice),
	"array_popback":   over(elements, 1, 1, without("[:-2]")),
	"array_popfront":  over(elements, 1, 1, without("[2:]")),
	"array_pushback":  takes(2, 2, push(false)),
	"array_append":    takes(2, 2, push(false)),
	"array_pushfront": takes(2, 2, push(true)),
	"array_concat":    takes(1, many, arrayConcat),
	"array_distinct":  over(distinctElements, 1, 1, asArray),
	"split_by_string": takes(2, 2, func(t *Translator, a []Value) (Value, error) {
		return splitText(expr.SQL("(CASE WHEN $2 IS NULL THEN NULL WHEN $1 = '' THEN [] ELSE string_split($1, $2) END)", AsText(a[0]), AsText(a[1]))).array()
	}),
}

// splitText is the column of a list of the engine's texts.
func splitText(list *expr.Node) column {
	return column{column{tokens: list}.each(TokenOf(Value{Node: expr.Raw("__e"), Type: StringType}, StringType)), StringType}
}

// over is a function of a part of its first argument, and of the others.
func over(p part, least, most int, build func(*Translator, column, []Value) (Value, error)) entry {
	return takes(least, most, func(t *Translator, a []Value) (Value, error) {
		c, err := p.of(t, a[0])
		if err != nil {
			return Value{}, err
		}
		c.tokens = derivedList(c.tokens, a[0].Node)
		return build(t, c, a[1:])
	})
}

// overValues is over for an aggregate of an ARRAY's elements, which skips NULLs. Integers can then stand for their own tokens.
func overValues(build func(*Translator, column, []Value) (Value, error)) entry {
	general := over(elements, 1, 1, build)
	return takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		c, err := elements.of(t, a[0])
		if err != nil || ClassOf(c.typ) != IntegerClass || c.typ == largeType || !t.HasLevel(inPlaceLevel) {
			return general.build(t, a)
		}
		c.tokens = derivedList(expr.SQL("nested_integers($1, '$2')", a[0].Node, elements.name), a[0].Node)
		return build(t, c, nil)
	})
}

// elementWithOrigin is elementAt, which passes on the origin of an ARRAY.
func elementWithOrigin(t *Translator, a []Value) (Value, error) {
	o, index := a[0].Origin(), a[1]
	x, err := elementAt(t, a)
	if o == nil || err != nil || a[0].Class() != NestedClass {
		return x, err
	}
	quiet := t.Quiet()
	return x.WithOrigin(o.From(func() Value {
		inUTC, _ := elementAt(quiet, []Value{o.Instant(), index})
		return inUTC.marked(AnInstant)
	})), nil
}

func asArray(_ *Translator, c column, _ []Value) (Value, error) { return c.array() }

// concatenated joins SQL for texts. A chain of || would nest too deeply.
func concatenated(parts []*expr.Node) *expr.Node { return expr.SQL("concat_ws(', ', $1)", parts) }

func makeArray(_ *Translator, a []Value) (Value, error) {
	typ := ElementsType(a)
	if len(a) == 0 {
		return ArrayOf(typ, expr.SQL("''"))
	}
	if err := sameShape(a, typ); err != nil {
		return Value{}, err
	}
	return ArrayOf(typ, concatenated(each(a, func(x Value) *expr.Node { return MemberOf(x, typ) })))
}

// alternating splits the arguments of a function that takes pairs.
func alternating(name string, a []Value) (keys, vals []Value, err error) {
	if len(a)%2 != 0 {
		return nil, nil, doriserr.New(doriserr.Analysis, "%s needs a value for each key", name)
	}
	for pair := range slices.Chunk(a, 2) {
		keys, vals = append(keys, pair[0]), append(vals, pair[1])
	}
	return keys, vals, nil
}

func makeMap(t *Translator, a []Value) (Value, error) {
	keys, vals, err := alternating("map", a)
	if err != nil {
		return Value{}, err
	}
	k, v := t.memberType(keys), t.memberType(vals)
	typ, err := nest(value.Map, value.Member{Type: k}, value.Member{Type: v})
	if len(a) == 0 {
		return Typed(typ, "'{}'"), err
	}
	entries := make([]*expr.Node, len(keys))
	for i := range keys {
		entries[i] = expr.SQL("$1 || ':' || $2", MemberOf(keys[i], k), MemberOf(vals[i], v))
	}
	// Once more as a whole, since keys may repeat.
	whole := Typed(StringType, "('{' || $1 || '}')", concatenated(entries))
	return Value{Node: TokenOf(whole, typ), Type: typ}, cmp.Or(err, sameShape(vals, ElementsType(vals)))
}

func namedStruct(t *Translator, a []Value) (Value, error) {
	names, vals, err := alternating("named_struct", a)
	if err != nil {
		return Value{}, err
	}
	if slices.ContainsFunc(names, func(n Value) bool { return n.Literal == nil || !n.Literal.String }) {
		return Value{}, doriserr.New(doriserr.Analysis, "named_struct only allows constant string parameter in odd position")
	}
	return t.makeStruct(vals, func(i int) string { return strings.ToLower(names[i].Literal.Text) })
}

func (t *Translator) makeStruct(vals []Value, name func(int) string) (Value, error) {
	members, entries := make([]value.Member, len(vals)), make([]*expr.Node, len(vals))
	for i, x := range vals {
		members[i] = value.Member{Name: name(i), Type: t.memberType(vals[i : i+1])}
		entries[i] = expr.SQL("$1 || $2", expr.Quote(string(value.AppendQuoted(nil, []byte(name(i))))+":"), MemberOf(x, members[i].Type))
	}
	typ, err := nest(value.Struct, members...)
	return Typed(typ, "('{' || $1 || '}')", concatenated(entries)), err
}

// elementAt is x[i]: NULL if there is no such member. Elements count from 1, or from -1 at the end.
func elementAt(t *Translator, a []Value) (Value, error) {
	switch x := a[0]; {
	case x.Null:
		return Null, nil
	case x.Type.IsJSON(), x.Class() == TextClass && t.OneRow: // the fields of a load are texts
		return t.variantMember(asVariant(x), a[1]), nil
	case x.Type.Kind == value.Struct:
		return structElement(t, a)
	case x.Type.Kind == value.Array:
		return fromToken(t.tokenAt(x, t.count(a[1])), x.Type.Members()[0].Type), nil
	case x.Type.Kind == value.Map:
		keys, _ := mapKeys.of(t, x)
		vals, _ := mapValues.of(t, x)
		if key := t.soughtToken(keys, a[1]); key != nil {
			return fromToken(expr.SQL("nested_get($1, $2)", x.Node, key), vals.typ), nil
		}
		keys.tokens, vals.tokens = derivedList(keys.tokens, x.Node), derivedList(vals.tokens, x.Node)
		at, err := t.position(keys, a[1])
		return fromToken(expr.SQL("list_extract($1, $2)", vals.tokens, at), vals.typ), err
	}
	return Value{}, wrongType(a[0], "an ARRAY, a MAP, a STRUCT or a VARIANT")
}

// structElement finds a field by its name, or by its position from 1.
func structElement(t *Translator, a []Value) (Value, error) {
	switch k := a[0].Type.Kind; {
	case k == value.Array, k == value.Map:
		return elementAt(t, a)
	case k != value.Struct:
		return Value{}, wrongType(a[0], "of type STRUCT")
	case a[1].Null:
		return Null, nil
	}
	which := a[1].Literal
	if which == nil {
		return Value{}, doriserr.New(doriserr.Analysis, "struct_element only allows constant int or string second parameter")
	}
	fields := a[0].Type.Members()
	i := slices.IndexFunc(fields, func(m value.Member) bool { return m.Name == strings.ToLower(which.Text) })
	if !which.String {
		n, _ := strconv.Atoi(which.Text)
		i = n - 1
	}
	if i < 0 || i >= len(fields) {
		return Value{}, doriserr.New(doriserr.Analysis, "the specified field %s was not found in %s", which.Text, a[0].Type)
	}
	return fromToken(t.tokenAt(a[0], expr.SQL("$1", i+1)), fields[i].Type), nil
}

func size(t *Translator, a []Value) (Value, error) {
	if a[0].Type.IsJSON() {
		members := Typed(StringType, "(CASE WHEN left($1, 1) IN ('[', '{') THEN $1 END)", asVariant(a[0]).Node)
		return Typed(BigType, "len($1)", t.tokensOf(members, "values")), nil
	}
	if k := a[0].Type.Kind; k != value.Array && k != value.Map && !a[0].Null {
		return Value{}, wrongType(a[0], "an ARRAY or a MAP")
	}
	return Typed(BigType, "len($1)", t.tokensOf(a[0], "values")), nil
}

// search is a function of $1, the position of its second argument in a part of its first.
// It is NULL only if the first is.
func search(p part, typ value.Type, sql expr.Template) entry {
	return takes(2, 2, func(t *Translator, a []Value) (Value, error) {
		c, err := p.of(t, a[0])
		if err != nil {
			return Value{}, err
		}
		c.tokens = derivedList(c.tokens, a[0].Node)
		var at *expr.Node
		if token := t.soughtToken(c, a[1]); token != nil {
			at = expr.SQL("nested_find($1, '$2', $3)", a[0].Node, p.name, token)
		} else {
			at, err = t.position(c, a[1])
		}
		return Typed(typ, "CAST(CASE WHEN $1 IS NOT NULL THEN $2 END AS $3)", a[0].Node, expr.SQL(sql, at), typ), err
	})
}

// arrayJoin leaves NULLs out, unless it has a text for them.
func arrayJoin(t *Translator, c column, a []Value) (Value, error) {
	texts := c.each(expr.SQL("nested_plain(__e)"))
	if len(a) == 2 {
		// The text stays outside of the lambda, which could not read a column of an enclosing query.
		texts = expr.SQL("(CASE WHEN $1 IS NOT NULL THEN list_transform(list_zip($1, list_resize([]::VARCHAR[], len($1), $2)), "+
			"lambda __e: COALESCE(nested_plain(__e[1]), __e[2])) END)", c.tokens, AsText(a[1]))
	}
	return strict(JoinTexts(texts, a[0]), a[1:]...), nil
}

// arraySlice takes elements from a position on, which counts from the end if it is negative.
func arraySlice(t *Translator, c column, a []Value) (Value, error) {
	length := expr.Raw("2147483647")
	if len(a) == 2 {
		length = t.length(a[1])
	}
	from := expr.SQL("(CASE WHEN $2 < 0 THEN len($1) + $2 + 1 ELSE $2 END)", c.tokens, t.count(a[0]))
	c.tokens = expr.SQL("list_slice($1, greatest($2, 1), CASE WHEN $2 < 1 THEN $3 * 0 ELSE $2 + $3 - 1 END)", c.tokens, from, length)
	return c.array()
}

func without(slice expr.Template) func(*Translator, column, []Value) (Value, error) {
	return func(_ *Translator, c column, _ []Value) (Value, error) {
		c.tokens = expr.SQL("$1"+slice, c.tokens)
		return c.array()
	}
}

// push adds an element at one end of an ARRAY.
func push(front bool) rule {
	return func(t *Translator, a []Value) (Value, error) {
		one, err := makeArray(t, a[1:])
		if err != nil {
			return Value{}, err
		}
		if front {
			return arrayConcat(t, []Value{one, a[0]})
		}
		return arrayConcat(t, []Value{a[0], one})
	}
}

func arrayExtreme(duck string) func(*Translator, column, []Value) (Value, error) {
	return func(_ *Translator, c column, _ []Value) (Value, error) {
		m := c.member()
		return m.With(Chosen(m.Type, []Value{m}, func(key *expr.Node) *expr.Node { return expr.SQL("$1($2)", duck, c.each(key)) })), RequireScalars("sorting", m)
	}
}

func arraySum(t *Translator, c column, _ []Value) (Value, error) {
	n, typ := t.Number(c.member()), doubleType
	switch {
	case n.Class() == DecimalClass:
		typ = DecimalType(value.MaxDecimalPrecision, int(n.Type.Scale))
	case n.Class() == IntegerClass && n.Type.Kind < value.BigInt:
		typ = BigType
	case n.Class() == IntegerClass:
		typ = largeType
	}
	return t.noteOverflow(Typed(typ, "CAST(list_sum($1) AS $2)", c.each(n.Node), typ), c), RequireScalars("a sum", c.member())
}

// noteOverflow marks a DOUBLE that is computed from the numbers of an array as a stand-in if only it is not finite.
func (t *Translator) noteOverflow(x Value, c column) Value {
	if x.Class() == FloatClass {
		finite := c.each(expr.SQL("isfinite($1)", t.Double(c.member())))
		t.Conversions.substitute(expr.SQL("NOT isfinite($1) AND list_bool_and($2)", x.Node, finite))
	}
	return x
}

// arrayCumSum has elements of the type of array_sum.
func arrayCumSum(t *Translator, c column, _ []Value) (Value, error) {
	sum, err := arraySum(t, c, nil)
	if err != nil {
		return Value{}, err
	}
	scale := ""
	if sum.Exact() {
		scale = strconv.Itoa(int(sum.Type.Scale))
	}
	return FromElements(Typed(sum.Type, "CAST(array_cum_sum(CAST($1 AS VARCHAR), '$2') AS $3[])", c.each(t.Number(c.member()).Node), scale, sum.Type))
}

// arrayAvg has the type of avg.
func arrayAvg(t *Translator, c column, _ []Value) (Value, error) {
	n := t.Number(c.member())
	if n.Class() != DecimalClass {
		return t.noteOverflow(Typed(doubleType, "CAST(list_avg($1) AS DOUBLE)", c.each(n.Node)), c), nil
	}
	sum, err := arraySum(t, c, nil)
	count := Typed(BigType, "list_count($1)", c.each(n.Node))
	return t.ExactMean(sum, count), err
}

func arrayEnumerate(_ *Translator, c column, _ []Value) (Value, error) {
	return column{expr.SQL("range(1, len($1) + 1)", c.tokens), BigType}.arrayOnce()
}

// maxRange bounds the elements of array_range, as in Doris.
const maxRange = 1_000_000

// arrayRange counts up to an end that it leaves out, in INTs or in days. It is NULL for a negative
// number and for a step that is not positive.
func arrayRange(t *Translator, a []Value) (Value, error) {
	isDate := func(x Value) bool {
		return x.Class() == DateClass || x.Class() == TextClass && x.Literal != nil && numberOf(x.Literal).Literal == nil
	}
	if len(a) == 2 && slices.ContainsFunc(a, isDate) {
		return t.dateRange(a[0], a[1], integerLiteral("1"), "day")
	}
	mayBeDate := func(x Value) bool { return x.Class() == TextClass && x.Literal == nil && !x.Type.IsJSON() }
	if len(a) == 2 && mayBeDate(a[0]) && mayBeDate(a[1]) {
		days, err := t.dateRange(a[0], a[1], integerLiteral("1"), "day")
		refusal := t.Failure(expr.Quote("array_range reads two computed strings as times: cast numbers to INT"))
		return days.With(expr.SQL("COALESCE($1, CASE WHEN $2 + $3 IS NOT NULL THEN $4 END)", days.Node, aDouble(t, a[0]), aDouble(t, a[1]), refusal)), err
	}
	if len(a) == 1 {
		a = []Value{integerLiteral("0"), a[0]}
	}
	a = append(a, integerLiteral("1"))
	return column{expr.SQL("range($1, CASE WHEN $1 < 0 OR $2 < 0 OR $3 <= 0 THEN NULL WHEN $2 - $1 > $5 * $3 THEN $4 ELSE $2 END, $3)",
		t.count(a[0]), t.count(a[1]), t.count(a[2]), t.tooLongRange(), maxRange), IntType}.arrayOnce()
}

// dateRange is array_range in steps of n units. Between instants, hours and shorter units are elapsed time.
func (t *Translator) dateRange(from, to, n Value, unit string) (Value, error) {
	f, ok := intervalFuncs[unit]
	if !ok {
		return Value{}, Unsupported("INTERVAL %s", unit)
	}
	first, end := t.temporal(from), t.temporal(to)
	if f.days || !t.tracksOrigins() || !from.standsForInstant() && !to.standsForInstant() {
		return t.stepsBetween(first, end, n, unit, nil)
	}
	first, end = t.instantOf(from, first, AnInstant).marked(datetimeType), t.instantOf(to, end, AnInstant).marked(datetimeType)
	inUTC, err := t.stepsBetween(first, end, n, unit, nil)
	local, errLocal := t.stepsBetween(first, end, n, unit, t.zone())
	return local.WithOrigin(Origin{}.From(func() Value { return inUTC })), cmp.Or(err, errLocal)
}

// stepsBetween is dateRange for local times. With a zone, they are in UTC and the elements are in that zone.
func (t *Translator) stepsBetween(from, to, n Value, unit string, zone *expr.Node) (Value, error) {
	f := intervalFuncs[unit]
	step := f.fn + "(" + f.factor + "CAST(least($3, $6) AS INTEGER))"
	m := Value{Node: expr.Raw("__e"), Type: datetime(max(scaleOf(from.Type), scaleOf(to.Type)))}
	if unit == "microsecond" {
		m.Type.Scale = value.MaxDateTimeScale
	}
	if zone != nil {
		m.Node = expr.SQL("local_time($1, $2)", m.Node, zone)
	}
	dates := column{tokens: expr.SQL("range($1, CASE WHEN COALESCE($3, 0) <= 0 THEN NULL WHEN date_sub($7, $1, $2) > $5 * $3 THEN $4 ELSE $2 END, "+step+")",
		timestampOf(from).Node, timestampOf(to).Node, t.count(n), t.tooLongRange(), maxRange, min(f.most, math.MaxInt32), expr.Quote(unit))}
	return column{dates.each(expr.SQL(`'"' || $1 || '"'`, AsText(m))), m.Type}.arrayOnce()
}

func (t *Translator) tooLongRange() *expr.Node {
	return t.Failure(expr.Quote("array_range would make more than " + strconv.Itoa(maxRange) + " elements"))
}

func arraySort(_ *Translator, c column, _ []Value) (Value, error) {
	if err := RequireScalars("sorting", c.member()); err != nil {
		return Value{}, err
	}
	c.tokens = expr.SQL("list_select($1, list_grade_up($2, 'ASC', 'NULLS FIRST'))", c.tokens, c.each(SortKey(c.member())))
	return c.array()
}

// arrayConcat is NULL if an argument is.
func arrayConcat(t *Translator, a []Value) (Value, error) {
	if !slices.ContainsFunc(a, func(x Value) bool { return !x.Null }) {
		return Null, nil
	}
	a, err := commonArrays(a)
	if err != nil {
		return Value{}, err
	}
	lists := each(a, func(x Value) *expr.Node { return t.tokensOf(x, elements.name) })
	return column{chained(lists), a[0].Type.Members()[0].Type}.array()
}

// jsonArrayTypes are the types that the functions for JSON arrays give their elements.
var jsonArrayTypes = map[string]value.Type{
	"explode_json_array_int": BigType, "explode_json_array_double": doubleType, "explode_json_array_string": StringType, "explode_json_array_json": jsonType,
}

// exploded returns the columns that a function of LATERAL VIEW makes from its arguments.
func (t *Translator) exploded(name string, args []Value, names int) (cols []column, err error) {
	parts := []part{elements}
	switch {
	case name == "explode_split" && len(args) == 2:
		// Unlike split_by_string, it finds one part in an empty text.
		return []column{splitText(expr.SQL("(CASE WHEN $2 IS NOT NULL THEN string_split($1, $2) END)", AsText(args[0]), AsText(args[1])))}, nil
	case name == "explode_numbers" && len(args) == 1:
		return []column{{expr.SQL("CAST(range($1) AS VARCHAR[])", t.count(args[0])), IntType}}, nil
	case name == "explode_bitmap" && len(args) == 1:
		return []column{t.bitmapMembers(args[0])}, nil
	case name == "posexplode" && len(args) == 1:
		return t.numbered(args[0], names)
	case name == "explode_map" && len(args) == 1:
		parts = []part{mapKeys, mapValues}
	case name == "explode_variant_array" && len(args) == 1:
		args = []Value{asVariant(args[0])}
	case jsonArrayTypes[name].Kind != value.Invalid && len(args) == 1:
		c := column{t.tokensOf(onlyArray(AsJSON(args[0])), elements.name), jsonType}
		switch typ := jsonArrayTypes[name]; typ {
		case jsonType:
		case StringType:
			c = column{c.each(MemberOf(Typed(StringType, "nested_plain(__e)"), typ)), typ}
		default: // in capitals, the string "true" is no number
			c = column{c.each(MemberOf(Typed(StringType, `if(starts_with(__e, '"'), upper(nested_plain(__e)), nested_plain(__e))`), typ)), typ}
		}
		return []column{c}, nil
	case name != "explode" || len(args) != 1:
		return nil, doriserr.New(doriserr.Unsupported, "LATERAL VIEW takes explode(array), posexplode(array), explode_map(map), explode_numbers(count), explode_split(text, separator), "+
			"explode_bitmap(bitmap), explode_variant_array(variant) or explode_json_array_int, _double, _string and _json(json), not this call of %s", name)
	}
	for _, p := range parts {
		c, err := p.of(t, args[0])
		if err != nil {
			return nil, err
		}
		cols = append(cols, c)
	}
	return cols, nil
}

// numbered are the positions in an ARRAY, from 0, and its elements. Under one name they make a STRUCT.
func (t *Translator) numbered(array Value, names int) ([]column, error) {
	c, err := elements.of(t, array)
	if err != nil || names > 1 {
		return []column{{expr.SQL("CAST(range(len($1)) AS VARCHAR[])", c.tokens), IntType}, c}, err
	}
	pair, err := nest(value.Struct, value.Member{Name: "pos", Type: IntType}, value.Member{Name: "col", Type: c.typ})
	return []column{{expr.SQL(`list_transform($1, lambda __e, __i: '{"pos":' || (__i - 1) || ', "col":' || __e || '}')`, c.tokens), pair}}, err
}

// Explode translates the function of a LATERAL VIEW to a list for each column, with the type of its members.
// The forms with _outer give one NULL for a value that is empty or NULL. names counts those after AS.
func (t *Translator) Explode(name string, args []Value, names int) (lists []Value, err error) {
	name, outer := strings.CutSuffix(name, "_outer")
	cols, err := t.exploded(name, args, names)
	for _, c := range cols {
		if outer {
			c.tokens = expr.SQL("COALESCE(nullif($1, []), ['null'])", c.tokens)
		}
		lists = append(lists, Value{Node: c.values(), Type: c.member().Type})
	}
	return lists, cmp.Or(err, t.Refusal)
}
