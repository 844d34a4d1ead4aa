package function

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"dorisgo/doriserr"
	"dorisgo/internal/fulltext"
	"dorisgo/sql/expr"
	"dorisgo/sql/inverted"
	"dorisgo/sql/ranges"
	"dorisgo/value"
)

var stringFuncs = map[string]entry{
	// CONVERT(x USING charset): all texts are UTF-8.
	"convert": takes(1, 2, func(_ *Translator, a []Value) (Value, error) {
		return Value{Node: AsText(a[0]), Type: StringType}, nil
	}),

	"length":           takes(1, 1, byteLength).with(EditsText),
	"octet_length":     takes(1, 1, byteLength),
	"char_length":      bare(BigType, "length($1)", aText).with(EditsText),
	"character_length": bare(BigType, "length($1)", aText),
	"bit_length":       bare(BigType, "(8 * strlen($1))", aText),
	"upper":            upper.with(EditsText),
	"ucase":            upper.with(EditsText),
	"lower":            bare(StringType, "lower($1)", aText).with(EditsText),
	"lcase":            bare(StringType, "lower($1)", aText).with(EditsText),
	"reverse":          takes(1, 1, reverse),
	"concat": takes(1, many, func(t *Translator, a []Value) (Value, error) {
		// The operator gives NULL if a part is NULL; DuckDB's concat skips it.
		if slices.ContainsFunc(a, func(x Value) bool { return x.Null }) {
			return NullOf(StringType), nil
		}
		return Value{Node: chained(each(a, AsText)), Type: StringType}, nil
	}).with(EditsText),
	"concat_ws": takes(2, many, concatWith),
	"uuid": takes(0, 0, func(t *Translator, _ []Value) (Value, error) {
		t.Volatile++
		return Value{Node: t.draw(expr.SQL("CAST(uuid() AS VARCHAR)")), Type: StringType}, nil
	}),
	"format":       orNull(StringType, takes(2, many, patterned)).with(Parses),
	"format_round": takes(2, 2, formatted).with(Parses),
	"money_format": takes(1, 1, func(t *Translator, a []Value) (Value, error) { return formatted(t, []Value{a[0], integerLiteral("2")}) }).with(Parses),
	"replace":      bare(StringType, "replace($1, $2, $3)", aText, aText, aText).with(EditsText),
	"starts_with":  bare(BoolType, "starts_with($1, $2)", aText, aText),
	"ends_with":    bare(BoolType, "ends_with($1, $2)", aText, aText),
	"substring":    takes(2, 3, substring).with(EditsText).monotonic(ranges.Prefix(2)),
	"substr":       takes(2, 3, substring).with(EditsText).monotonic(ranges.Prefix(2)),
	"mid":          takes(2, 3, substring).with(EditsText).monotonic(ranges.Prefix(2)),
	"left":         bare(StringType, "left($1, $2)", aText, aLength).with(EditsText).monotonic(ranges.Prefix(1)),
	"strleft":      bare(StringType, "left($1, $2)", aText, aLength).monotonic(ranges.Prefix(1)),
	"right":        takes(2, 2, right).with(EditsText),
	"strright":     takes(2, 2, right),
	"lpad":         takes(3, 3, pad("lpad")).with(EditsText),
	"rpad":         takes(3, 3, pad("rpad")).with(EditsText),
	"repeat":       takes(2, 2, func(t *Translator, a []Value) (Value, error) { return repeat(t, "repeat", a[0], a[1]) }),
	"space": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		return repeat(t, "space", Value{Node: expr.SQL("' '"), Type: StringType, Literal: &expr.Literal{Text: " ", String: true}}, a[0])
	}),
	"instr": bare(BigType, "instr($1, $2)", aText, aText),
	"locate": overloaded(bare(BigType, "instr($2, $1)", aText, aText),
		formula(BigType, "CASE WHEN $3 < 1 OR $3 > length($2) + 1 THEN instr($2, $1) * 0 WHEN instr(substring($2, $3), $1) = 0 THEN 0 "+
			"ELSE instr(substring($2, $3), $1) + $3 - 1 END", aText, aText, aCount)),
	"strcmp":          bare(IntType, "(CASE WHEN $1 = $2 THEN 0 WHEN $1 < $2 THEN -1 WHEN $1 > $2 THEN 1 END)", aText, aText),
	"bin":             bare(StringType, "bin($1)", theBits),
	"split_part":      takes(3, 3, splitPart),
	"substring_index": takes(3, 3, substringIndex),
	"field": takes(2, many, func(t *Translator, a []Value) (Value, error) {
		branches := make([]*expr.Node, len(a)-1)
		for i, x := range a[1:] {
			equal, err := t.Equality(a[0], x)
			if err != nil {
				return Value{}, err
			}
			branches[i] = expr.SQL("WHEN $1 THEN $2", equal.Body(), i+1)
		}
		return Typed(IntType, "(CASE $1 ELSE 0 END)", expr.Join(branches, " ")), nil
	}),
	"find_in_set": formula(IntType, "CASE WHEN $1 IS NULL OR $2 IS NULL THEN NULL WHEN $2 = '' THEN 0 ELSE COALESCE(list_position(string_split($2, ','), $1), 0) END", aText, aText),
	"sub_replace": overloaded(
		formula(StringType, expand(subReplace, "$1", "$2", "$3", "length($2)"), aText, aText, aCount),
		formula(StringType, subReplace, aText, aText, aCount, aCount)),
	"ascii":          bare(IntType, "(CASE WHEN $1 = '' THEN 0 ELSE CAST('0x' || left(hex($1), 2) AS INTEGER) END)", aText), // the first byte
	"char":           takes(1, many, char),
	"insert":         insert,
	"trim":           takes(1, 2, trimChars("trim")).with(EditsText),
	"ltrim":          takes(1, 2, trimChars("ltrim")).with(EditsText),
	"rtrim":          takes(1, 2, trimChars("rtrim")).with(EditsText),
	"regexp":         takes(2, 3, regexpLike),
	"regexp_replace": takes(3, 3, regexpReplace(engineReplace+"($1, $2, $3, 'g')", "regexp_extract($1, "+validEscapes+")")).with(EditsText),
	"regexp_extract": takes(3, 3, func(t *Translator, a []Value) (Value, error) {
		if n, ok := digitsArg(a[2]); !ok || n < 0 || n > 9 {
			e, err := t.Call("regexp_extract_or_null", a)
			return strict(Typed(StringType, "COALESCE($1, '')", e.Node), a...), err
		}
		return Typed(StringType, "regexp_extract($1, $2, $3)", AsText(a[0]), aRegexp(t, a[1]), a[2].Node), nil
	}),
	// The groups that are added, which match nothing, keep the engine from failing for one that the pattern lacks.
	"regexp_extract_or_null": formula(StringType, "CASE WHEN $3 BETWEEN 0 AND 32 THEN regexp_extract_all($1, '(?:' || $2 || ')(?:' || repeat('()', 32) || '\\b\\B)?', CAST($3 AS INTEGER))[1] END", aText, aRegexp, aCount),
	"regexp_extract_all":     takes(2, 3, allMatches),
	"regexp_substr":          formula(StringType, "regexp_extract_all($1, $2)[1]", aText, aRegexp),
	"regexp_count":           formula(IntType, "len(list_filter(regexp_extract_all($1, $2), lambda __e: __e <> ''))", aText, aRegexp),
	"regexp_replace_one":     takes(3, 3, regexpReplace("CAST("+engineReplace+"($1, $2, $3) AS VARCHAR)", "CASE WHEN regexp_full_match($1, "+validEscapes+`) THEN $1 ELSE '\0' END`)),

	"initcap":   formula(StringType, "initcap($1)", aText),
	"translate": formula(StringType, "translate($1, $2, $3)", aText, aText, aText),
	"count_substrings": overloaded(formula(IntType, occurrences, aText, aText),
		formula(IntType, expand(occurrences, "substring($1, CASE WHEN $3 < 1 THEN 2147483647 ELSE $3 END)"), aText, aText, aCount)),
	"trim_in":  trimSet("trim"),
	"ltrim_in": trimSet("ltrim"),
	"rtrim_in": trimSet("rtrim"),
	"overlay":  insert,
	"oct":      formula(StringType, "conv($1, '10', '8')", aText),
	"ord":      formula(BigType, "'0x0' || hex(left($1, 1))", aText),
	"unicode":  formula(IntType, "unicode($1)", aText),
	"elt": takes(2, many, func(t *Translator, a []Value) (Value, error) {
		return Typed(StringType, "list_extract($1, greatest($2, 0))", texts(a[1:]), t.count(a[0])), nil
	}),
	"append_trailing_char_if_absent": formula(StringType, "CASE WHEN length($2) = 1 THEN $1 || if(ends_with($1, $2), '', $2) END", aText, aText),

	"mask":            orNull(StringType, takes(1, 4, mask)),
	"mask_first_n":    overloaded(takes(1, 1, mask), formula(StringType, masked("left($1, $2)")+" || substring($1, $2 + 1)", aText, aLength)),
	"mask_last_n":     overloaded(takes(1, 1, mask), formula(StringType, "left($1, greatest(length($1) - $2, 0)) || "+masked("right($1, $2)"), aText, aLength)),
	"digital_masking": formula(StringType, "left($1, 3) || '****' || right($1, 4)", aText),
}

func byteLength(t *Translator, a []Value) (Value, error) {
	if a[0].Digits != nil {
		return Typed(BigType, "(strlen($1) // 2)", a[0].Digits), nil
	}
	return Typed(BigType, "strlen($1)", AsText(a[0])), nil
}

// trimSet removes any of a set of characters, blanks by default.
func trimSet(name expr.Template) entry {
	return overloaded(formula(StringType, name+"($1, ' ')", aText), formula(StringType, name+"($1, $2)", aText, aText))
}

func mask(t *Translator, a []Value) (Value, error) {
	with := []rune("Xxn")
	for i, x := range a[1:] {
		if LiteralText(x) == "" {
			return Value{}, Unsupported("mask with a computed or empty replacement")
		}
		with[i] = []rune(x.Literal.Text)[0]
	}
	return Typed(StringType, "translate($1, "+maskable+", $2)", AsText(a[0]), expr.Quote(masks(with))), nil
}

// patterned is format: with a text in front it puts values into that pattern, as Doris does.
// A text that spells a number is formatted as one, as in MySQL.
func patterned(t *Translator, a []Value) (Value, error) {
	if a[0].Class() != TextClass {
		return formatted(t, a)
	}
	values := slices.Clone(a)
	for i, x := range values {
		if c := x.Class(); !c.Numeric() {
			values[i].Node = AsText(x)
		}
	}
	filled := Typed(StringType, "format($1)", NodesOf(values))
	if len(a) > 2 || a[1].Class() != IntegerClass || strings.Contains(LiteralText(a[0]), "{") {
		return filled, nil
	}
	number, err := formatted(t, a)
	return Typed(StringType, "COALESCE($1, $2)", number.Node, filled.Node), err
}

// maxFormatDigits is Doris' limit for those of a fraction.
const maxFormatDigits = "1024"

// formatted writes a number with commas and a number of digits.
func formatted(t *Translator, a []Value) (Value, error) {
	if len(a) > 2 {
		return Value{}, WrongArity("format", len(a))
	}
	digits := Typed(IntType, "CAST(trunc(least(greatest($1, 0), "+maxFormatDigits+")) AS INTEGER)", aDouble(t, a[1]))
	scale, constant := digitsArg(t.Number(a[1]))
	scale = max(scale, 0)
	if constant {
		digits = integerLiteral(strconv.Itoa(scale))
	} else {
		scale = NarrowDigits
	}
	n := t.Number(a[0])
	if a[0].Class() == TextClass && a[0].Literal == nil {
		n = fromText(a[0], DecimalType(value.MaxDecimalPrecision, scale)) // a DOUBLE would lose digits
	}
	if n.Class() != IntegerClass {
		n, _ = round(t, []Value{n, digits}) // any number rounds
	}
	sql := expr.SQL("format('{:,.' || $1 || 'f}', $2 + 0)", digits.Node, n.Node)
	if n.Exact() {
		sql = expr.SQL(`CAST(reverse(regexp_replace(regexp_replace(reverse($1[1]), '([0-9]{3})', '\1,', 'g'), ',(-?)$', '\1')) || `+
			"rtrim('.' || rpad(COALESCE($1[2], ''), $2, '0'), '.') AS VARCHAR)", expr.SQL("string_split($1, '.')", AsText(n)), digits.Node)
	}
	return strict(Value{Node: sql, Type: StringType}, t.Number(a[1])), nil
}

// reverse turns an ARRAY or a text around. A document may hold either, and gives NULL for an object.
func reverse(t *Translator, a []Value) (Value, error) {
	x := a[0]
	if x.Type.Kind != value.Array && !x.Type.IsJSON() || x.Null {
		return Typed(StringType, reversing(func(back reverser) expr.Template { return back("$1") }), AsText(x)), RequireScalars("reverse", x)
	}
	c, _ := elements.of(t, x)
	c.tokens = expr.SQL("list_reverse($1)", c.tokens)
	if !x.Type.IsJSON() {
		return c.array()
	}
	array, err := c.arrayOnce()
	x = asVariant(x)
	text := TokenOf(Typed(StringType, backwards("$1"), AsText(x)), VariantType)
	return Typed(VariantType, "(CASE left($1, 1) WHEN '[' THEN $2 WHEN '{' THEN NULL ELSE $3 END)", x.Node, asVariant(array).Node, text), err
}

// backwards has the characters of a text in reverse. Outside ASCII, the engine's faster reverse
// keeps together what is shown as one, such as a letter and its accent.
func backwards(text expr.Template) expr.Template {
	return "list_aggr(list_reverse(string_split(" + text + ", '')), 'string_agg', '')"
}

// reverser is SQL for a text in reverse.
type reverser func(text expr.Template) expr.Template

// reversing is SQL that reverses $1 or parts of it, by the engine's function if that is right for $1.
func reversing(sql func(reverser) expr.Template) expr.Template {
	fast := func(text expr.Template) expr.Template { return "reverse(" + text + ")" }
	return "(CASE WHEN strlen($1) = length($1) THEN " + sql(fast) + " ELSE " + sql(backwards) + " END)"
}

// concatWith is concat_ws, which joins the elements of an array like arguments, also of one in a
// VARIANT. JSON is a text here, as in MySQL.
func concatWith(t *Translator, a []Value) (Value, error) {
	mayBeArray := func(x Value) bool { return x.Type.Kind == value.Array || x.IsVariant() }
	if !slices.ContainsFunc(a[1:], mayBeArray) {
		return Typed(StringType, "concat_ws($1)", each(a, AsText)), nil
	}
	lists := make([]*expr.Node, len(a)-1)
	for i, x := range a[1:] {
		lists[i] = texts([]Value{x})
		if x.IsVariant() {
			c := variantElements(x)
			lists[i] = expr.SQL("COALESCE($1, $2)", c.each(AsText(c.member())), lists[i])
		} else if mayBeArray(x) {
			c, _ := elements.of(t, x)
			lists[i] = c.each(expr.SQL("nested_plain(__e)"))
		}
	}
	return JoinTexts(expr.SQL("flatten([$1])", lists), a[0]), nil
}

// JoinTexts joins those of a list of texts that are not NULL.
func JoinTexts(list *expr.Node, separator Value) Value {
	if separator.Literal != nil {
		return Value{Node: joinList(expr.SQL("list_filter($1, lambda __e: __e IS NOT NULL)", list), AsText(separator)), Type: StringType}
	}
	// DuckDB joins with a constant only: each text gets the separator in front, and the first loses it.
	const each = "list_transform(list_zip(list_resize([]::VARCHAR[], len($1), $2), $1), lambda __e: COALESCE(__e[1] || __e[2], ''))"
	return Typed(StringType, "CAST(substring(COALESCE(list_aggr("+each+", 'string_agg', ''), left(CAST($1 AS VARCHAR), 0)), length($2) + 1) AS VARCHAR)", list, AsText(separator))
}

// occurrences counts $2 in $1.
const occurrences = "(strlen($1) - strlen(replace($1, $2, ''))) // greatest(strlen($2), 1)"

// subReplace puts $2 in the place of $4 characters of $1, from position $3 on, counted from 0.
const subReplace = "CASE WHEN $3 >= 0 AND $4 >= 0 AND $3 < length($1) THEN left($1, $3) || $2 || substring($1, least($3 + $4, length($1)) + 1) END"

// unquotedPattern is the pattern $2 without what is quoted, escaped or in a class.
const unquotedPattern = `regexp_replace($2, '(?s)\\Q.*?(\\E|$)|\\.|\[\^?\]?(\[:\w+:\]|\\.|[^\]])*\]', 'x', 'g')`

// hasGroup says whether the pattern $2 has a group: a parenthesis that captures.
const hasGroup = `regexp_matches(` + unquotedPattern + `, '\(([^?]|\?P?<)')`

// lacksGroup says whether the replacement $1 names a group that the pattern $2 does not have.
const lacksGroup = `TRY_CAST(list_max(regexp_extract_all($1, '(?s)\\(?:([0-9])|.)', 1)) AS INTEGER) > ` +
	`len(regexp_extract_all(regexp_replace(` + unquotedPattern + `, '\(\?[^P<]', '', 'g'), '\('))`

// validEscapes matches a replacement up to the first backslash that precedes neither a digit nor a backslash.
const validEscapes = `'^(?:[^\\]|\\[0-9\\])*'`

// engineReplace is for patterns of any size: under its plain name, the macro of a backend of 0.8.0 would repeat them outside of the budget.
const engineReplace = "system.main.regexp_replace"

// regexpReplace is a call that takes any replacement, as in Doris, where DuckDB 2 would fail. One that names
// a missing group changes nothing, and valid says what becomes of any other replacement $1.
func regexpReplace(call, valid expr.Template) rule {
	return func(t *Translator, a []Value) (Value, error) {
		pattern, replacement := aRegexp(t, a[1]), AsText(a[2])
		if text, constant := constantString(a[2]); !constant || strings.Contains(text, `\`) {
			replacement = expr.SQL(`CASE WHEN NOT contains($1, '\') OR $1 IS NULL THEN $1 WHEN `+lacksGroup+` THEN '\0' ELSE `+valid+` END`, replacement, pattern)
		}
		return Typed(StringType, call, AsText(a[0]), pattern, replacement), nil
	}
}

// regexpLike is REGEXP, and MySQL's REGEXP_LIKE with its match type. Given a match type, a dot matches a line feed only with n.
func regexpLike(t *Translator, a []Value) (Value, error) {
	flags := "s"
	if len(a) == 3 {
		if a[2].Null {
			return NullOf(BoolType), nil
		}
		letters, constant := constantString(a[2])
		if !constant || strings.Trim(letters, "cimnu") != "" {
			return Value{}, doriserr.New(doriserr.Analysis, "the match type of regexp_like must be a constant string of the letters c, i, m, n and u")
		}
		flags = ""
		if strings.LastIndex(letters, "i") > strings.LastIndex(letters, "c") {
			flags += "i"
		}
		if strings.Contains(letters, "m") {
			flags += "m"
		}
		if strings.Contains(letters, "n") {
			flags += "s"
		}
	}
	pattern := t.regexpWith(flags, a[1])
	if unlikeLike(a[1]) {
		pattern = expr.SQL("('()' || $1)", pattern) // the optimizer leaves a pattern with a group alone
	}
	return Typed(BoolType, "regexp_matches($1, $2)", besidePattern(a[0], a[1]), pattern), nil
}

// allMatches is regexp_extract_all: a text such as ['a','b'] with a group of each match.
func allMatches(t *Translator, a []Value) (Value, error) {
	const matches = "list_transform(regexp_extract_all($1, $2, CAST($3 AS INTEGER)), lambda __e: COALESCE(__e, ''))"
	sql := expr.Template("'[''' || list_aggr(" + matches + ", 'string_agg', ''',''') || ''']'")
	if len(a) == 2 {
		a, sql = append(a, integerLiteral("1")), "CASE WHEN "+hasGroup+" THEN "+sql+" END"
	}
	e, err := formula(StringType, "COALESCE("+sql+", '')", aText, aRegexp, aCount).build(t, a)
	return strict(e, a...), err
}

// splitPart is NULL for a part that is not there, and for a text without the separator. Negative
// positions search from the right, which matters where separators overlap.
func splitPart(t *Translator, a []Value) (Value, error) {
	part := expr.Template("string_split($1, $2)[$3]")
	if n, ok := digitsArg(a[2]); (!ok || n < 0) && utf8.RuneCountInString(LiteralText(a[1])) != 1 {
		fromRight := reversing(func(back reverser) expr.Template {
			return back("string_split(" + back("$1") + ", " + back("$2") + ")[-$3]")
		})
		part = "CASE WHEN $3 < 0 THEN " + fromRight + " ELSE " + part + " END"
	}
	return formula(StringType, "CASE WHEN $2 = '' AND $3 <> 0 THEN left($1, 0) WHEN contains($1, $2) THEN "+part+" END", aText, aText, aCount).build(t, a)
}

// substring counts from 1; a negative position counts from the end, and 0 or
// one before the start gives the empty string.
func substring(t *Translator, a []Value) (Value, error) {
	s := AsText(a[0])
	pos := t.Number(a[1])
	var length *expr.Node
	if len(a) == 3 {
		length = expr.SQL(", $1", t.length(a[2]))
	}
	if n, err := strconv.ParseInt(LiteralText(pos), 10, 32); err == nil && n > 0 {
		return Typed(StringType, "substring($1, $2$3)", s, pos.Node, length), nil
	}
	return Typed(StringType, "substring($1, CASE WHEN $2 = 0 OR length($1) < -$2 THEN 2147483647 ELSE $2 END$3)", s, t.count(pos), length), nil
}

// right takes a negative length for a position from the left, as Doris does.
func right(t *Translator, a []Value) (Value, error) {
	if ConstantCount(a[1], 0) {
		return Typed(StringType, "right($1, $2)", AsText(a[0]), t.length(a[1])), nil
	}
	return formula(StringType, "CASE WHEN $2 < 0 THEN substring($1, -$2) ELSE right($1, $2) END", aText, aCount).build(t, a)
}

// maxMade is the length up to which a function makes a text of a number, the longest
// that columns take by default. The engine makes 2,048 of them at a time.
const maxMade = 1 << 20

// tooLong is the failure for a text above maxMade.
func (t *Translator) tooLong(name string) *expr.Node {
	return t.Failure(expr.Quote(name + " would make a text longer than 1 MB"))
}

// fits reports whether a text of size bytes, times a literal count, is within maxMade.
func fits(size int, times Value) bool {
	n, ok := literalInt(times)
	return ok && n <= maxMade/max(size, 1)
}

func repeat(t *Translator, name string, what, times Value) (Value, error) {
	s, n := AsText(what), t.length(times)
	if what.Literal != nil && fits(len(what.Literal.Text), times) {
		return Typed(StringType, "repeat($1, $2)", s, n), nil
	}
	return Typed(StringType, "repeat($1, CASE WHEN strlen($1) * CAST($2 AS DOUBLE) > $3 THEN $4 ELSE $2 END)", s, n, maxMade, t.tooLong(name)), nil
}

// pad: nothing to pad with gives the empty string if padding is needed.
func pad(name string) rule {
	return func(t *Translator, a []Value) (Value, error) {
		s, n, p := AsText(a[0]), expr.SQL("CAST($1 AS INTEGER)", t.count(a[1])), AsText(a[2])
		if a[2].Literal != nil && a[2].Literal.Text != "" && a[1].Literal != nil && a[1].Literal.Text[0] != '-' && fits(1, a[1]) {
			return Typed(StringType, "$1($2, $3, $4)", name, s, n, p), nil
		}
		return Typed(StringType, "$6($5, CASE WHEN $1 < 0 THEN NULL WHEN $1 > $2 THEN $3 WHEN $4 = '' AND length($5) < $1 THEN 0 ELSE $1 END, $4)",
			n, maxMade, t.tooLong(name), p, s, name), nil
	}
}

// substringIndex searches from the right for a negative count, as splitPart does.
func substringIndex(t *Translator, a []Value) (Value, error) {
	if n, ok := digitsArg(a[2]); ok && LiteralText(a[1]) != "" && (n > 0 || n < 0 && utf8.RuneCountInString(a[1].Literal.Text) == 1) {
		slice := expr.Template("[:$3]")
		if n < 0 {
			slice = "[$3:]"
		}
		return Typed(StringType, "CAST(list_aggr(string_split($1, $2)"+slice+", 'string_agg', $2) AS VARCHAR)", AsText(a[0]), AsText(a[1]), n), nil
	}
	// DuckDB joins with a constant only, so this adds up lengths.
	const length = "length(list_aggr(string_split($1, $2)[:$3], 'string_agg', '')) + (len(string_split($1, $2)[:$3]) - 1) * length($2)"
	fromRight := reversing(func(back reverser) expr.Template { return expand(length, back("$1"), back("$2"), "-$3") })
	return formula(StringType, "CASE WHEN $1 IS NULL OR $2 IS NULL OR $3 IS NULL THEN NULL WHEN $2 = '' OR $3 = 0 THEN '' WHEN $3 > 0 THEN left($1, "+length+
		") ELSE right($1, "+fromRight+") END", aText, aText, aCount).build(t, a)
}

// trimChars removes one string (blanks without it) from the ends, as often as
// it is there. DuckDB's removes characters of a set.
func trimChars(name string) rule {
	return func(t *Translator, a []Value) (Value, error) {
		s, what := AsText(a[0]), Value{Node: expr.SQL("' '"), Type: StringType, Literal: &expr.Literal{Text: " ", String: true}}
		if len(a) == 2 {
			what = a[1]
		}
		if utf8.RuneCountInString(LiteralText(what)) == 1 {
			return Typed(StringType, "$1($2, $3)", name, s, AsText(what)), nil
		}
		re := expr.SQL("'(?:' || regexp_escape($1) || ')+'", AsText(what))
		if name != "rtrim" {
			s = expr.SQL(engineReplace+"($1, '^' || $2, '')", s, re)
		}
		if name != "ltrim" {
			s = expr.SQL(engineReplace+"($1, $2 || '$', '')", s, re)
		}
		return Value{Node: s, Type: StringType}, nil
	}
}

// utf8Digits matches the hexadecimal digits of UTF-8 text.
var utf8Digits = strings.ReplaceAll("([0-7].|(C[2-F]|D.)_|(E0[AB].|ED[89].|E[1-CEF]_)_|(F0[9AB].|F[1-3]_|F48.)__)*", "_", "[89AB].")

// char is the text whose bytes are those of some numbers of 32 bits, or NULL if they are not UTF-8. It skips NULLs.
func char(t *Translator, a []Value) (Value, error) {
	parts := make([]*expr.Node, len(a))
	for i, x := range a {
		code := t.long(x)
		if x.Class() == TextClass { // it is left out, as a NULL is
			t.Conversions.substitute(expr.SQL("$1 IS NULL AND trim($2) <> ''", code, x.Node))
		}
		parts[i] = expr.SQL("regexp_replace(printf('%08X', $1 & 4294967295), '^(00){1,3}', '')", code)
	}
	x := ofDigits(expr.SQL("concat($1)", parts))
	x.Node = expr.SQL("decode(unhex(regexp_extract_all($1, '^$2$')[1]))", x.Digits, utf8Digits)
	return x, nil
}

// insert replaces n characters from a position; a position outside changes
// nothing.
var insert = bare(StringType, "(CASE WHEN $2 + $3 IS NULL OR $4 IS NULL THEN NULL WHEN $2 < 1 OR $2 > length($1) THEN $1 "+
	"WHEN $3 < 0 OR $2 + $3 > length($1) THEN substring($1, 1, $2 - 1) || $4 ELSE substring($1, 1, $2 - 1) || $4 || substring($1, $2 + $3) END)",
	aText, aCount, aCount, aText)

// chained joins parts with ||. Many are grouped: a chain is as deep as it is long, and slow to plan.
func chained(parts []*expr.Node) *expr.Node {
	const longest = 16
	if len(parts) <= longest {
		return expr.SQL("($1)", expr.Join(parts, " || "))
	}
	var groups []*expr.Node
	for group := range slices.Chunk(parts, longest) {
		groups = append(groups, chained(group))
	}
	return chained(groups)
}

// maskable are the capitals, small letters and digits, which masks replaces with one character each.
const maskable = "'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789'"

func masks(with []rune) string {
	return strings.Repeat(string(with[0]), 26) + strings.Repeat(string(with[1]), 26) + strings.Repeat(string(with[2]), 10)
}

func masked(text expr.Template) expr.Template {
	return "translate(" + text + ", " + maskable + ", '" + expr.Template(masks([]rune("Xxn"))) + "')"
}

var searchFuncs = map[string]entry{
	"tokenize": takes(1, 2, func(t *Translator, a []Value) (_ Value, err error) {
		analyzer := t.Analyzer(fulltext.Default)
		if len(a) > 1 && !a[1].Null {
			if a[1].Literal == nil || !a[1].Literal.String {
				return Value{}, Unsupported("tokenize with properties that are not a string literal")
			}
			if analyzer, err = inverted.ParseProperties(a[1].Literal.Text); err != nil {
				return Value{}, doriserr.New(doriserr.Unsupported, "tokenize: %v", err)
			}
			if doubt := inverted.Doubt(a[1].Literal.Text); doubt != "" {
				t.Warn("tokenize: " + doubt)
			}
		} else if len(a) > 1 {
			a[0] = Null
		}
		typ, err := nest(value.Array, value.Member{Type: StringType})
		return Typed(typ, "text_words($1, $2)", AsText(a[0]), expr.Quote(analyzer.String())), err
	}),
}

// upper makes SS of a sharp s, where the engine would make a capital one.
var upper = bare(StringType, "upper(replace($1, 'ß', 'ss'))", aText)
