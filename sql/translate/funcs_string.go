package translate

import (
	"strconv"
	"strings"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/value"
)

var stringFuncs = map[string]function{
	"length":           {1, 1, byteLength},
	"octet_length":     {1, 1, byteLength},
	"char_length":      {1, 1, plain("length", bigType, textArg)},
	"character_length": {1, 1, plain("length", bigType, textArg)},
	"bit_length": {1, 1, func(t *translator, a []expr) (expr, error) {
		return result(bigType, "(8 * strlen(", t.text(a[0]), "))")
	}},
	"upper":   {1, 1, plain("upper", stringType, textArg)},
	"ucase":   {1, 1, plain("upper", stringType, textArg)},
	"lower":   {1, 1, plain("lower", stringType, textArg)},
	"lcase":   {1, 1, plain("lower", stringType, textArg)},
	"reverse": {1, 1, plain("reverse", stringType, textArg)},
	"concat": {1, many, func(t *translator, a []expr) (expr, error) {
		// The operator gives NULL if a part is NULL; DuckDB's concat skips it.
		parts := make([]string, len(a))
		for i, x := range a {
			if x.null {
				return result(stringType, "CAST(NULL AS VARCHAR)")
			}
			parts[i] = t.text(x)
		}
		return result(stringType, "(", strings.Join(parts, " || "), ")")
	}},
	"concat_ws": {2, many, plain("concat_ws", stringType, textArg)},
	"uuid": {0, 0, func(t *translator, _ []expr) (expr, error) {
		t.volatile++
		return result(stringType, "CAST(uuid() AS VARCHAR)")
	}},
	"format":       {2, many, formatted},
	"format_round": {2, 2, formatted},
	"money_format": {1, 1, func(t *translator, a []expr) (expr, error) { return formatted(t, []expr{a[0], integerLiteral("2")}) }},
	"replace":      {3, 3, plain("replace", stringType, textArg)},
	"starts_with":  {2, 2, plain("starts_with", boolType, textArg)},
	"ends_with":    {2, 2, plain("ends_with", boolType, textArg)},
	"substring":    {2, 3, substring},
	"substr":       {2, 3, substring},
	"mid":          {3, 3, substring},
	"left":         {2, 2, cut("left")},
	"strleft":      {2, 2, cut("left")},
	"right":        {2, 2, cut("right")},
	"strright":     {2, 2, cut("right")},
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
		pos := "CAST(" + t.number(a[2]).sql + " AS BIGINT)"
		at := "instr(substring(" + s + ", " + pos + "), " + sub + ")"
		return result(bigType, "(CASE WHEN ", pos, " < 1 OR ", at, " = 0 THEN 0 ELSE ", at, " + ", pos, " - 1 END)")
	}},
	"strcmp": {2, 2, func(t *translator, a []expr) (expr, error) {
		l, r := t.text(a[0]), t.text(a[1])
		return result(intType, "(CASE WHEN ", l, " = ", r, " THEN 0 WHEN ", l, " < ", r, " THEN -1 WHEN ", l, " > ", r, " THEN 1 END)")
	}},
	"bin": {1, 1, func(t *translator, a []expr) (expr, error) { return result(stringType, "bin(", t.bits(a[0]), ")") }},
	"split_part": {3, 3, func(t *translator, a []expr) (expr, error) {
		return result(stringType, "split_part(", t.text(a[0]), ", ", t.text(a[1]), ", ", t.bits(a[2]), ")")
	}},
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
	"find_in_set": {2, 2, func(t *translator, a []expr) (expr, error) {
		s, set := t.text(a[0]), t.text(a[1])
		return result(intType, "(CASE WHEN instr(", s, ", ',') > 0 OR ", set, " = '' THEN 0 ELSE COALESCE(list_position(string_split(", set, ", ','), ", s, "), 0) END)")
	}},
	"ascii":  {1, 1, ascii},
	"char":   {1, many, char},
	"insert": {4, 4, insert},
	"trim":   {1, 2, trimChars("trim")},
	"ltrim":  {1, 2, trimChars("ltrim")},
	"rtrim":  {1, 2, trimChars("rtrim")},
	"regexp": {2, 2, plain("regexp_matches", boolType, textArg)},
	"regexp_replace": {3, 3, func(t *translator, a []expr) (expr, error) {
		return result(stringType, "regexp_replace(", t.text(a[0]), ", ", t.text(a[1]), ", ", t.text(a[2]), ", 'g')")
	}},
	"regexp_extract": {3, 3, func(t *translator, a []expr) (expr, error) {
		if a[2].lit == nil || a[2].class() != integer {
			return expr{}, unsupported("regexp_extract with a computed group")
		}
		return result(stringType, "regexp_extract(", t.text(a[0]), ", ", t.text(a[1]), ", ", a[2].sql, ")")
	}},
	"regexp_extract_or_null": formula(stringType, "regexp_extract_all($1, $2, CAST($3 AS INTEGER))[1]", aText, aText, anInt),
	"regexp_substr":          formula(stringType, "regexp_extract_all($1, $2)[1]", aText, aText),
	"regexp_count":           formula(intType, "len(regexp_extract_all($1, $2))", aText, aText),
	"regexp_replace_one":     formula(stringType, "regexp_replace($1, $2, $3)", aText, aText, aText),

	"initcap":          formula(stringType, "initcap($1)", aText),
	"translate":        formula(stringType, "translate($1, $2, $3)", aText, aText, aText),
	"count_substrings": formula(intType, "(strlen($1) - strlen(replace($1, $2, ''))) // greatest(strlen($2), 1)", aText, aText),
	"trim_in":          trimSet("trim"),
	"ltrim_in":         trimSet("ltrim"),
	"rtrim_in":         trimSet("rtrim"),
	"overlay":          {4, 4, insert},
	"oct":              formula(stringType, "conv($1, '10', '8')", aText),
	"ord":              formula(bigType, "'0x0' || hex(left($1, 1))", aText),
	"elt": {2, many, func(t *translator, a []expr) (expr, error) {
		return result(stringType, "list_extract(", texts(a[1:]), ", greatest(", t.bits(a[0]), ", 0))")
	}},
	"append_trailing_char_if_absent": formula(stringType, "CASE WHEN length($2) = 1 THEN $1 || if(ends_with($1, $2), '', $2) END", aText, aText),

	"mask":            {1, 4, mask},
	"mask_first_n":    overloaded(function{1, 1, mask}, formula(stringType, masked("left($1, $2)")+" || substring($1, $2 + 1)", aText, infallible(count))),
	"mask_last_n":     overloaded(function{1, 1, mask}, formula(stringType, "left($1, greatest(length($1) - $2, 0)) || "+masked("right($1, $2)"), aText, infallible(count))),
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

// formatted writes a number with commas and a number of digits. With a text in front, it
// puts values into that pattern instead, as Doris does.
func formatted(t *translator, a []expr) (expr, error) {
	if a[0].class() == text {
		return result(stringType, "format(", list(a), ")")
	}
	d, ok := digitsArg(a[1])
	if !ok || len(a) > 2 {
		return expr{}, unsupported("format with a computed number of digits")
	}
	n, d := t.number(a[0]), max(d, 0)
	if c := n.class(); c != integer && c != decimal {
		return result(stringType, "format('{:,.", itoa(d), "f}', ", doubleArg(t, n), ")")
	}
	s := "CAST(CAST(" + n.sql + " AS " + sqlType(decimalType(value.MaxDecimalPrecision, d)) + ") AS VARCHAR)"
	whole := "reverse(regexp_replace(regexp_replace(reverse(split_part(" + s + ", '.', 1)), '([0-9]{3})', '\\1,', 'g'), ',(-?)$', '\\1'))"
	if d == 0 {
		return result(stringType, whole)
	}
	return result(stringType, "(", whole, " || right(", s, ", ", itoa(d+1), "))")
}

// substring counts from 1; a negative position counts from the end, and 0 or
// one before the start gives the empty string.
func substring(t *translator, a []expr) (expr, error) {
	s := t.text(a[0])
	pos := t.number(a[1])
	length := ""
	if len(a) == 3 {
		length = ", " + count(t, a[2])
	}
	if pos.lit != nil && pos.class() == integer {
		switch n, err := strconv.ParseInt(pos.lit.text, 10, 64); {
		case err == nil && n > 0:
			return result(stringType, "substring(", s, ", ", pos.sql, length, ")")
		case err == nil && n < 0:
			return result(stringType, "(CASE WHEN length(", s, ") < ", strings.TrimPrefix(pos.lit.text, "-"), " THEN '' ELSE substring(", s, ", ", pos.sql, length, ") END)")
		}
	}
	p := "CAST(" + pos.sql + " AS BIGINT)"
	return result(stringType, "(CASE WHEN ", p, " = 0 OR length(", s, ") < -", p, " THEN '' ELSE substring(", s, ", ", p, length, ") END)")
}

func cut(name string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		return result(stringType, name, "(", t.text(a[0]), ", ", count(t, a[1]), ")")
	}
}

// maxMade is the length up to which a function makes a text of a number, the longest
// that columns take by default. The engine makes 2,048 of them at a time.
const maxMade = 1 << 20

// tooLong is for a text above maxMade: an error, but in a load's row, whose errors
// are NULL.
func (t *translator) tooLong(name string) string {
	if t.oneRow {
		return "NULL"
	}
	return "error('" + name + " would make a text longer than 1 MB')"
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
	s, n := t.text(what), count(t, times)
	call := "repeat(" + s + ", " + n + ")"
	if what.lit != nil && fits(len(what.lit.text), times) {
		return result(stringType, call)
	}
	return result(stringType, "(CASE WHEN strlen(", s, ") * CAST(", n, " AS DOUBLE) > ", itoa(maxMade), " THEN ", t.tooLong(name), " ELSE ", call, " END)")
}

// pad: nothing to pad with gives the empty string if padding is needed.
func pad(name string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		s, n, p := t.text(a[0]), "CAST("+t.number(a[1]).sql+" AS INTEGER)", t.text(a[2])
		call := name + "(" + s + ", " + n + ", " + p + ")"
		if a[2].lit != nil && a[2].lit.text != "" && a[1].lit != nil && a[1].lit.text[0] != '-' && fits(1, a[1]) {
			return result(stringType, call)
		}
		return result(stringType, "(CASE WHEN ", n, " < 0 THEN NULL WHEN ", n, " > ", itoa(maxMade), " THEN ", t.tooLong(name),
			" WHEN ", p, " = '' AND length(", s, ") < ", n, " THEN '' ELSE ", call, " END)")
	}
}

func substringIndex(t *translator, a []expr) (expr, error) {
	n := t.number(a[2])
	if n.lit == nil || n.class() != integer || a[1].lit == nil || a[1].lit.text == "" {
		return formula(stringType, "CASE WHEN $1 IS NULL OR $2 IS NULL OR $3 IS NULL THEN NULL WHEN $2 = '' OR $3 = 0 THEN '' "+
			"WHEN $3 > 0 THEN left($1, "+joinedLength("[:$3]")+") ELSE right($1, "+joinedLength("[$3:]")+") END", aText, aText, anInt).build(t, a)
	}
	delim := t.text(a[1])
	parts := "string_split(" + t.text(a[0]) + ", " + delim + ")"
	if n.lit.text[0] == '-' {
		return result(stringType, "array_to_string((", parts, ")[", n.lit.text, ":], ", delim, ")")
	}
	return result(stringType, "array_to_string(list_slice(", parts, ", 1, ", n.sql, "), ", delim, ")")
}

// joinedLength is the length of a slice of the parts of $1 with $2 between them. DuckDB joins
// with a constant only.
func joinedLength(slice string) string {
	parts := "string_split($1, $2)" + slice
	return "length(array_to_string(" + parts + ", '')) + (len(" + parts + ") - 1) * length($2)"
}

// trimChars removes one string (blanks without it) from the ends, as often as
// it is there. DuckDB's removes characters of a set.
func trimChars(name string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		s, what := t.text(a[0]), " "
		if len(a) == 2 {
			if a[1].lit == nil || !a[1].lit.string {
				return expr{}, unsupported("%s of a computed string", name)
			}
			what = a[1].lit.text
		}
		switch len([]rune(what)) {
		case 0:
			return result(stringType, s)
		case 1:
			return result(stringType, name, "(", s, ", ", quote(what), ")")
		}
		re := `(?:\Q` + strings.ReplaceAll(what, `\E`, `\E\\E\Q`) + `\E)+`
		if name != "rtrim" {
			s = "regexp_replace(" + s + ", " + quote("^"+re) + ", '')"
		}
		if name != "ltrim" {
			s = "regexp_replace(" + s + ", " + quote(re+"$") + ", '')"
		}
		return result(stringType, s)
	}
}

func (t *translator) trim(e *sqlparser.TrimFuncExpr, sc *scope) (expr, error) {
	name := "trim"
	switch e.Type {
	case sqlparser.LeadingTrimType:
		name = "ltrim"
	case sqlparser.TrailingTrimType:
		name = "rtrim"
	}
	return t.applyTo(name, sc, e.StringArg, e.TrimArg)
}

// ascii is the first byte, not the first character.
func ascii(t *translator, a []expr) (expr, error) {
	s := t.text(a[0])
	return result(intType, "(CASE WHEN ", s, " = '' THEN 0 ELSE CAST('0x' || left(hex(", s, "), 2) AS INTEGER) END)")
}

func char(t *translator, a []expr) (expr, error) {
	parts := make([]string, len(a))
	for i, x := range a {
		if x.lit == nil || x.class() != integer {
			return expr{}, unsupported("char of a computed number")
		}
		n, err := strconv.Atoi(x.lit.text)
		if err != nil || n < 1 || n > 127 {
			return expr{}, unsupported("char(%s)", x.lit.text)
		}
		parts[i] = "chr(" + x.sql + ")"
	}
	return result(stringType, "(", strings.Join(parts, " || "), ")")
}

// insert replaces n characters from a position; a position outside changes
// nothing.
func insert(t *translator, a []expr) (expr, error) {
	s, pos, n, with := t.text(a[0]), t.bits(a[1]), t.bits(a[2]), t.text(a[3])
	head := "substring(" + s + ", 1, " + pos + " - 1) || " + with
	return result(stringType, "(CASE WHEN ", pos, " < 1 OR ", pos, " > length(", s, ") THEN ", s,
		" WHEN ", n, " < 0 OR ", pos, " + ", n, " > length(", s, ") THEN ", head,
		" ELSE ", head, " || substring(", s, ", ", pos, " + ", n, ") END)")
}
