package translate

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"dorisgo/value"
)

var stringFuncs = map[string]function{
	// CONVERT(x USING charset): all texts are UTF-8.
	"convert": {1, 2, func(t *translator, a []expr) (expr, error) {
		if len(a) == 2 {
			t.ignoreCharset(literalText(a[1]))
		}
		return result(stringType, t.text(a[0]))
	}},

	"length":           {1, 1, byteLength},
	"octet_length":     {1, 1, byteLength},
	"char_length":      {1, 1, plain("length", bigType, textArg)},
	"character_length": {1, 1, plain("length", bigType, textArg)},
	"bit_length": {1, 1, func(t *translator, a []expr) (expr, error) {
		return result(bigType, "(8 * strlen(", t.text(a[0]), "))")
	}},
	"upper":   {1, 1, plain("upper", stringType, withoutSharpS)},
	"ucase":   {1, 1, plain("upper", stringType, withoutSharpS)},
	"lower":   {1, 1, plain("lower", stringType, textArg)},
	"lcase":   {1, 1, plain("lower", stringType, textArg)},
	"reverse": {1, 1, reverse},
	"concat": {1, many, func(t *translator, a []expr) (expr, error) {
		// The operator gives NULL if a part is NULL; DuckDB's concat skips it.
		parts := make([]string, len(a))
		for i, x := range a {
			if x.null {
				return result(stringType, "CAST(NULL AS VARCHAR)")
			}
			parts[i] = t.text(x)
		}
		return result(stringType, chained(parts))
	}},
	"concat_ws": {2, many, concatWith},
	"uuid": {0, 0, func(t *translator, _ []expr) (expr, error) {
		t.volatile++
		return result(stringType, t.draw("CAST(uuid() AS VARCHAR)"))
	}},
	"format":       orNull(stringType, function{2, many, patterned}),
	"format_round": {2, 2, formatted},
	"money_format": {1, 1, func(t *translator, a []expr) (expr, error) { return formatted(t, []expr{a[0], integerLiteral("2")}) }},
	"replace":      {3, 3, plain("replace", stringType, textArg)},
	"starts_with":  {2, 2, plain("starts_with", boolType, textArg)},
	"ends_with":    {2, 2, plain("ends_with", boolType, textArg)},
	"substring":    {2, 3, substring},
	"substr":       {2, 3, substring},
	"mid":          {2, 3, substring},
	"left":         {2, 2, left},
	"strleft":      {2, 2, left},
	"right":        {2, 2, right},
	"strright":     {2, 2, right},
	"lpad":         {3, 3, pad("lpad")},
	"rpad":         {3, 3, pad("rpad")},
	"repeat":       {2, 2, func(t *translator, a []expr) (expr, error) { return repeat(t, "repeat", a[0], a[1]) }},
	"space": {1, 1, func(t *translator, a []expr) (expr, error) {
		return repeat(t, "space", expr{sql: "' '", typ: stringType, lit: &literal{text: " ", string: true}}, a[0])
	}},
	"instr": {2, 2, plain("instr", bigType, textArg)},
	"locate": {2, 3, func(t *translator, a []expr) (expr, error) {
		sub, s := t.text(a[0]), t.text(a[1])
		if len(a) == 2 {
			return result(bigType, "instr(", s, ", ", sub, ")")
		}
		return formula(bigType, "CASE WHEN $3 < 1 OR $3 > length($2) + 1 THEN instr($2, $1) * 0 WHEN instr(substring($2, $3), $1) = 0 THEN 0 "+
			"ELSE instr(substring($2, $3), $1) + $3 - 1 END", aText, aText, aCount).build(t, a)
	}},
	"strcmp": {2, 2, func(t *translator, a []expr) (expr, error) {
		l, r := t.text(a[0]), t.text(a[1])
		return result(intType, "(CASE WHEN ", l, " = ", r, " THEN 0 WHEN ", l, " < ", r, " THEN -1 WHEN ", l, " > ", r, " THEN 1 END)")
	}},
	"bin":             {1, 1, func(t *translator, a []expr) (expr, error) { return result(stringType, "bin(", t.bits(a[0]), ")") }},
	"split_part":      {3, 3, splitPart},
	"substring_index": {3, 3, substringIndex},
	"field": {2, many, func(t *translator, a []expr) (expr, error) {
		var sb strings.Builder
		sb.WriteString("(CASE")
		for i, x := range a[1:] {
			l, r, err := t.coerceAgain(a[0], x)
			if err != nil {
				return expr{}, err
			}
			sb.WriteString(" WHEN " + l.sql + " = " + r.sql + " THEN " + itoa(i+1))
		}
		return result(intType, sb.String(), " ELSE 0 END)")
	}},
	"find_in_set": formula(intType, "CASE WHEN $1 IS NULL OR $2 IS NULL THEN NULL WHEN $2 = '' THEN 0 ELSE COALESCE(list_position(string_split($2, ','), $1), 0) END", aText, aText),
	"sub_replace": overloaded(
		formula(stringType, expand(subReplace, "$1", "$2", "$3", "length($2)"), aText, aText, aCount),
		formula(stringType, subReplace, aText, aText, aCount, aCount)),
	"ascii":  {1, 1, ascii},
	"char":   {1, many, char},
	"insert": {4, 4, insert},
	"trim":   {1, 2, trimChars("trim")},
	"ltrim":  {1, 2, trimChars("ltrim")},
	"rtrim":  {1, 2, trimChars("rtrim")},
	"regexp": {2, 2, func(t *translator, a []expr) (expr, error) {
		return result(boolType, "regexp_matches(", besidePattern(a[0], a[1]), ", ", regexpArg(t, a[1]), ")")
	}},
	"regexp_replace": {3, 3, func(t *translator, a []expr) (expr, error) {
		return result(stringType, "regexp_replace(", t.text(a[0]), ", ", regexpArg(t, a[1]), ", ", t.text(a[2]), ", 'g')")
	}},
	"regexp_extract": {3, 3, func(t *translator, a []expr) (expr, error) {
		if n, ok := digitsArg(a[2]); !ok || n < 0 || n > 9 {
			e, err := t.apply("regexp_extract_or_null", a)
			return strict(expr{sql: "COALESCE(" + e.sql + ", '')", typ: stringType}, a...), err
		}
		return result(stringType, "regexp_extract(", t.text(a[0]), ", ", regexpArg(t, a[1]), ", ", a[2].sql, ")")
	}},
	// The groups that are added, which match nothing, keep the engine from failing for one that the pattern lacks.
	"regexp_extract_or_null": formula(stringType, "CASE WHEN $3 BETWEEN 0 AND 32 THEN regexp_extract_all($1, '(?:' || $2 || ')(?:' || repeat('()', 32) || '\\b\\B)?', CAST($3 AS INTEGER))[1] END", aText, aRegexp, aCount),
	"regexp_extract_all":     {2, 3, allMatches},
	"regexp_substr":          formula(stringType, "regexp_extract_all($1, $2)[1]", aText, aRegexp),
	"regexp_count":           formula(intType, "len(list_filter(regexp_extract_all($1, $2), lambda __e: __e <> ''))", aText, aRegexp),
	"regexp_replace_one":     formula(stringType, "regexp_replace($1, $2, $3)", aText, aRegexp, aText),

	"initcap":   formula(stringType, "initcap($1)", aText),
	"translate": formula(stringType, "translate($1, $2, $3)", aText, aText, aText),
	"count_substrings": overloaded(formula(intType, occurrences, aText, aText),
		formula(intType, expand(occurrences, "substring($1, CASE WHEN $3 < 1 THEN 2147483647 ELSE $3 END)"), aText, aText, aCount)),
	"trim_in":  trimSet("trim"),
	"ltrim_in": trimSet("ltrim"),
	"rtrim_in": trimSet("rtrim"),
	"overlay":  {4, 4, insert},
	"oct":      formula(stringType, "conv($1, '10', '8')", aText),
	"ord":      formula(bigType, "'0x0' || hex(left($1, 1))", aText),
	"unicode":  formula(intType, "unicode($1)", aText),
	"elt": {2, many, func(t *translator, a []expr) (expr, error) {
		return result(stringType, "list_extract(", texts(a[1:]), ", greatest(", t.count(a[0]), ", 0))")
	}},
	"append_trailing_char_if_absent": formula(stringType, "CASE WHEN length($2) = 1 THEN $1 || if(ends_with($1, $2), '', $2) END", aText, aText),

	"mask":            orNull(stringType, function{1, 4, mask}),
	"mask_first_n":    overloaded(function{1, 1, mask}, formula(stringType, masked("left($1, $2)")+" || substring($1, $2 + 1)", aText, aLength)),
	"mask_last_n":     overloaded(function{1, 1, mask}, formula(stringType, "left($1, greatest(length($1) - $2, 0)) || "+masked("right($1, $2)"), aText, aLength)),
	"digital_masking": formula(stringType, "left($1, 3) || '****' || right($1, 4)", aText),
}

func byteLength(t *translator, a []expr) (expr, error) {
	if a[0].digits != "" {
		return result(bigType, "(strlen(", a[0].digits, ") // 2)")
	}
	return result(bigType, "strlen(", t.text(a[0]), ")")
}

// trimSet removes any of a set of characters, blanks by default.
func trimSet(name string) function {
	return overloaded(formula(stringType, name+"($1, ' ')", aText), formula(stringType, name+"($1, $2)", aText, aText))
}

func mask(t *translator, a []expr) (expr, error) {
	var with []rune
	for _, x := range a[1:] {
		if literalText(x) == "" {
			return expr{}, unsupported("mask with a computed or empty replacement")
		}
		with = append(with, []rune(x.lit.text)[0])
	}
	return result(stringType, masked(t.text(a[0]), with...))
}

// masked replaces capitals, small letters and digits with one character each.
func masked(sql string, with ...rune) string {
	r := []rune("Xxn")
	copy(r, with)
	to := strings.Repeat(string(r[0]), 26) + strings.Repeat(string(r[1]), 26) + strings.Repeat(string(r[2]), 10)
	return "translate(" + sql + ", 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789', " + quote(to) + ")"
}

// patterned is format: with a text in front it puts values into that pattern, as Doris does.
// A text that spells a number is formatted as one, as in MySQL.
func patterned(t *translator, a []expr) (expr, error) {
	if a[0].class() != text {
		return formatted(t, a)
	}
	values := slices.Clone(a)
	for i, x := range values {
		if c := x.class(); !c.numeric() {
			values[i].sql = asText(x)
		}
	}
	filled := expr{sql: "format(" + list(values) + ")", typ: stringType}
	if len(a) > 2 || a[1].class() != integer || strings.Contains(literalText(a[0]), "{") {
		return filled, nil
	}
	number, err := formatted(t, a)
	return expr{sql: "COALESCE(" + number.sql + ", " + filled.sql + ")", typ: stringType}, err
}

// maxFormatDigits is Doris' limit for those of a fraction.
const maxFormatDigits = "1024"

// formatted writes a number with commas and a number of digits.
func formatted(t *translator, a []expr) (expr, error) {
	if len(a) > 2 {
		return expr{}, wrongArity("format", len(a))
	}
	digits := expr{sql: "CAST(trunc(least(greatest(" + doubleArg(t, a[1]) + ", 0), " + maxFormatDigits + ")) AS INTEGER)", typ: intType}
	scale, constant := digitsArg(t.number(a[1]))
	if scale = max(scale, 0); constant {
		digits = integerLiteral(itoa(scale))
	} else {
		scale = narrowDigits
	}
	n := t.number(a[0])
	if a[0].class() == text && a[0].lit == nil {
		n = fromText(a[0], decimalType(value.MaxDecimalPrecision, scale)) // a DOUBLE would lose digits
	}
	if n.class() != integer {
		n, _ = round(t, []expr{n, digits}) // any number rounds
	}
	sql := "format('{:,.' || " + digits.sql + " || 'f}', " + n.sql + " + 0)"
	if n.exact() {
		sql = expand(`CAST(reverse(regexp_replace(regexp_replace(reverse($1[1]), '([0-9]{3})', '\1,', 'g'), ',(-?)$', '\1')) || `+
			"rtrim('.' || rpad(COALESCE($1[2], ''), $2, '0'), '.') AS VARCHAR)", "string_split("+asText(n)+", '.')", digits.sql)
	}
	return strict(expr{sql: sql, typ: stringType}, t.number(a[1])), nil
}

// reverse turns an ARRAY or a text around. A document may hold either, and gives NULL for an object.
func reverse(t *translator, a []expr) (expr, error) {
	x := a[0]
	if x.typ.Kind != value.Array && !x.typ.IsJSON() || x.null {
		return expr{sql: expand(reversing(func(back reverser) string { return back("$1") }), t.text(x)), typ: stringType}, scalars("reverse", x)
	}
	c, _ := elements.of(x)
	c.tokens = "list_reverse(" + c.tokens + ")"
	if !x.typ.IsJSON() {
		return c.array()
	}
	array, err := c.arrayOnce()
	x = asVariant(x)
	text := tokenOf(expr{sql: backwards(asText(x)), typ: stringType}, variantType)
	return expr{sql: "(CASE left(" + x.sql + ", 1) WHEN '[' THEN " + asVariant(array).sql + " WHEN '{' THEN NULL ELSE " + text + " END)", typ: variantType}, err
}

// backwards has the characters of a text in reverse. Outside ASCII, the engine's faster reverse
// keeps together what is shown as one, such as a letter and its accent.
func backwards(text string) string {
	return "list_aggr(list_reverse(string_split(" + text + ", '')), 'string_agg', '')"
}

// reverser is SQL for a text in reverse.
type reverser func(text string) string

// reversing is SQL that reverses $1 or parts of it, by the engine's function if that is right for $1.
func reversing(sql func(reverser) string) string {
	fast := func(text string) string { return "reverse(" + text + ")" }
	return "(CASE WHEN strlen($1) = length($1) THEN " + sql(fast) + " ELSE " + sql(backwards) + " END)"
}

// concatWith is concat_ws, which joins the elements of an array like arguments, also of one in a
// VARIANT. JSON is a text here, as in MySQL.
func concatWith(t *translator, a []expr) (expr, error) {
	mayBeArray := func(x expr) bool { return x.typ.Kind == value.Array || x.isVariant() }
	if !slices.ContainsFunc(a[1:], mayBeArray) {
		return plain("concat_ws", stringType, textArg)(t, a)
	}
	lists := make([]string, len(a)-1)
	for i, x := range a[1:] {
		lists[i] = texts([]expr{x})
		if x.isVariant() {
			c := variantElements(x)
			lists[i] = "COALESCE(" + c.each(asText(c.member())) + ", " + lists[i] + ")"
		} else if mayBeArray(x) {
			c, _ := elements.of(x)
			lists[i] = c.each("nested_plain(__e)")
		}
	}
	return joinTexts("flatten(["+strings.Join(lists, ", ")+"])", a[0]), nil
}

// joinTexts joins those of a list of texts that are not NULL.
func joinTexts(list string, separator expr) expr {
	if separator.lit != nil {
		return expr{sql: joinList("list_filter("+list+", lambda __e: __e IS NOT NULL)", asText(separator)), typ: stringType}
	}
	// DuckDB joins with a constant only: each text gets the separator in front, and the first loses it.
	each := "list_transform(list_zip(list_resize([]::VARCHAR[], len($1), $2), $1), lambda __e: COALESCE(__e[1] || __e[2], ''))"
	return expr{sql: expand("CAST(substring(COALESCE(list_aggr("+each+", 'string_agg', ''), left(CAST($1 AS VARCHAR), 0)), length($2) + 1) AS VARCHAR)", list, asText(separator)), typ: stringType}
}

// occurrences counts $2 in $1.
const occurrences = "(strlen($1) - strlen(replace($1, $2, ''))) // greatest(strlen($2), 1)"

// subReplace puts $2 in the place of $4 characters of $1, from position $3 on, counted from 0.
const subReplace = "CASE WHEN $3 >= 0 AND $4 >= 0 AND $3 < length($1) THEN left($1, $3) || $2 || substring($1, least($3 + $4, length($1)) + 1) END"

// hasGroup says whether the pattern $2 has a group: a parenthesis that is not quoted, escaped or in a class, and captures.
const hasGroup = `regexp_matches(regexp_replace($2, '(?s)\\Q.*?(\\E|$)|\\.|\[\^?\]?(\[:\w+:\]|\\.|[^\]])*\]', 'x', 'g'), '\(([^?]|\?P?<)')`

// allMatches is regexp_extract_all: a text such as ['a','b'] with a group of each match.
func allMatches(t *translator, a []expr) (expr, error) {
	matches := "list_transform(regexp_extract_all($1, $2, CAST($3 AS INTEGER)), lambda __e: COALESCE(__e, ''))"
	sql := quote("['") + " || list_aggr(" + matches + ", 'string_agg', " + quote("','") + ") || " + quote("']")
	if len(a) == 2 {
		a, sql = append(a, integerLiteral("1")), "CASE WHEN "+hasGroup+" THEN "+sql+" END"
	}
	e, err := formula(stringType, "COALESCE("+sql+", '')", aText, aRegexp, aCount).build(t, a)
	return strict(e, a...), err
}

// splitPart is NULL for a part that is not there, and for a text without the separator. Negative
// positions search from the right, which matters where separators overlap.
func splitPart(t *translator, a []expr) (expr, error) {
	part := "string_split($1, $2)[$3]"
	if n, ok := digitsArg(a[2]); (!ok || n < 0) && utf8.RuneCountInString(literalText(a[1])) != 1 {
		fromRight := reversing(func(back reverser) string { return back("string_split(" + back("$1") + ", " + back("$2") + ")[-$3]") })
		part = "CASE WHEN $3 < 0 THEN " + fromRight + " ELSE " + part + " END"
	}
	return formula(stringType, "CASE WHEN $2 = '' AND $3 <> 0 THEN left($1, 0) WHEN contains($1, $2) THEN "+part+" END", aText, aText, aCount).build(t, a)
}

// substring counts from 1; a negative position counts from the end, and 0 or
// one before the start gives the empty string.
func substring(t *translator, a []expr) (expr, error) {
	s := t.text(a[0])
	pos := t.number(a[1])
	length := ""
	if len(a) == 3 {
		length = ", " + t.length(a[2])
	}
	if n, err := strconv.ParseInt(literalText(pos), 10, 32); err == nil && n > 0 {
		return result(stringType, "substring(", s, ", ", pos.sql, length, ")")
	}
	p := t.count(pos)
	return result(stringType, "substring(", s, ", CASE WHEN ", p, " = 0 OR length(", s, ") < -", p, " THEN 2147483647 ELSE ", p, " END", length, ")")
}

func left(t *translator, a []expr) (expr, error) {
	return result(stringType, "left(", t.text(a[0]), ", ", t.length(a[1]), ")")
}

// right takes a negative length for a position from the left, as Doris does.
func right(t *translator, a []expr) (expr, error) {
	if constantCount(a[1], 0) {
		return result(stringType, "right(", t.text(a[0]), ", ", t.length(a[1]), ")")
	}
	return formula(stringType, "CASE WHEN $2 < 0 THEN substring($1, -$2) ELSE right($1, $2) END", aText, aCount).build(t, a)
}

// maxMade is the length up to which a function makes a text of a number, the longest
// that columns take by default. The engine makes 2,048 of them at a time.
const maxMade = 1 << 20

// failure fails the statement with a message, SQL for a text; but the errors of a load's row
// are NULL.
func (t *translator) failure(message string) string {
	if t.oneRow {
		return "NULL"
	}
	return "error(" + message + ")"
}

// tooLong is the failure for a text above maxMade.
func (t *translator) tooLong(name string) string {
	return t.failure(quote(name + " would make a text longer than 1 MB"))
}

// fits reports whether a text of size bytes, times a literal count, is within maxMade.
func fits(size int, times expr) bool {
	if times.lit == nil || times.class() != integer {
		return false
	}
	n, err := strconv.Atoi(times.lit.text)
	return err == nil && n <= maxMade/max(size, 1)
}

func repeat(t *translator, name string, what, times expr) (expr, error) {
	s, n := t.text(what), t.length(times)
	call := "repeat(" + s + ", " + n + ")"
	if what.lit != nil && fits(len(what.lit.text), times) {
		return result(stringType, call)
	}
	return result(stringType, "(CASE WHEN strlen(", s, ") * CAST(", n, " AS DOUBLE) > ", itoa(maxMade), " THEN ", t.tooLong(name), " ELSE ", call, " END)")
}

// pad: nothing to pad with gives the empty string if padding is needed.
func pad(name string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		s, n, p := t.text(a[0]), "CAST("+t.count(a[1])+" AS INTEGER)", t.text(a[2])
		call := name + "(" + s + ", " + n + ", " + p + ")"
		if a[2].lit != nil && a[2].lit.text != "" && a[1].lit != nil && a[1].lit.text[0] != '-' && fits(1, a[1]) {
			return result(stringType, call)
		}
		return result(stringType, "(CASE WHEN ", n, " < 0 THEN NULL WHEN ", n, " > ", itoa(maxMade), " THEN ", t.tooLong(name),
			" WHEN ", p, " = '' AND length(", s, ") < ", n, " THEN '' ELSE ", call, " END)")
	}
}

// substringIndex searches from the right for a negative count, as splitPart does.
func substringIndex(t *translator, a []expr) (expr, error) {
	if n, ok := digitsArg(a[2]); ok && literalText(a[1]) != "" && (n > 0 || n < 0 && utf8.RuneCountInString(a[1].lit.text) == 1) {
		slice := "[:" + itoa(n) + "]"
		if n < 0 {
			slice = "[" + itoa(n) + ":]"
		}
		return formula(stringType, "list_aggr(string_split($1, $2)"+slice+", 'string_agg', $2)", aText, aText).build(t, a)
	}
	// DuckDB joins with a constant only, so this adds up lengths.
	length := "length(list_aggr(string_split($1, $2)[:$3], 'string_agg', '')) + (len(string_split($1, $2)[:$3]) - 1) * length($2)"
	fromRight := reversing(func(back reverser) string { return expand(length, back("$1"), back("$2"), "-$3") })
	return formula(stringType, "CASE WHEN $1 IS NULL OR $2 IS NULL OR $3 IS NULL THEN NULL WHEN $2 = '' OR $3 = 0 THEN '' WHEN $3 > 0 THEN left($1, "+length+
		") ELSE right($1, "+fromRight+") END", aText, aText, aCount).build(t, a)
}

// trimChars removes one string (blanks without it) from the ends, as often as
// it is there. DuckDB's removes characters of a set.
func trimChars(name string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		s, what := t.text(a[0]), expr{sql: "' '", typ: stringType, lit: &literal{text: " ", string: true}}
		if len(a) == 2 {
			what = a[1]
		}
		if utf8.RuneCountInString(literalText(what)) == 1 {
			return result(stringType, name, "(", s, ", ", t.text(what), ")")
		}
		re := "'(?:' || regexp_escape(" + t.text(what) + ") || ')+'"
		if name != "rtrim" {
			s = "regexp_replace(" + s + ", '^' || " + re + ", '')"
		}
		if name != "ltrim" {
			s = "regexp_replace(" + s + ", " + re + " || '$', '')"
		}
		return result(stringType, s)
	}
}

// ascii is the first byte, not the first character.
func ascii(t *translator, a []expr) (expr, error) {
	s := t.text(a[0])
	return result(intType, "(CASE WHEN ", s, " = '' THEN 0 ELSE CAST('0x' || left(hex(", s, "), 2) AS INTEGER) END)")
}

// utf8Digits matches the hexadecimal digits of UTF-8 text.
var utf8Digits = strings.ReplaceAll("([0-7].|(C[2-F]|D.)_|(E0[AB].|ED[89].|E[1-CEF]_)_|(F0[9AB].|F[1-3]_|F48.)__)*", "_", "[89AB].")

// char is the text whose bytes are those of some numbers of 32 bits, or NULL if they are not UTF-8. It skips NULLs.
func char(t *translator, a []expr) (expr, error) {
	parts := make([]string, len(a))
	for i, x := range a {
		parts[i] = "regexp_replace(printf('%08X', " + t.long(x) + " & 4294967295), '^(00){1,3}', '')"
	}
	x := ofDigits("concat(" + strings.Join(parts, ", ") + ")")
	x.sql = "decode(unhex(regexp_extract_all(" + x.digits + ", '^" + utf8Digits + "$')[1]))"
	return x, nil
}

// insert replaces n characters from a position; a position outside changes
// nothing.
func insert(t *translator, a []expr) (expr, error) {
	s, pos, n, with := t.text(a[0]), t.count(a[1]), t.count(a[2]), t.text(a[3])
	head := "substring(" + s + ", 1, " + pos + " - 1) || " + with
	return result(stringType, "(CASE WHEN ", pos, " + ", n, " IS NULL OR ", with, " IS NULL THEN NULL WHEN ", pos, " < 1 OR ", pos, " > length(", s, ") THEN ", s,
		" WHEN ", n, " < 0 OR ", pos, " + ", n, " > length(", s, ") THEN ", head,
		" ELSE ", head, " || substring(", s, ", ", pos, " + ", n, ") END)")
}

// chained joins parts with ||. Many are grouped: a chain is as deep as it is long, and slow to plan.
func chained(parts []string) string {
	const longest = 16
	if len(parts) <= longest {
		return "(" + strings.Join(parts, " || ") + ")"
	}
	var groups []string
	for group := range slices.Chunk(parts, longest) {
		groups = append(groups, chained(group))
	}
	return chained(groups)
}
