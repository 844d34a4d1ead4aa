package ranges

import (
	"strings"
	"time"
	"unicode/utf8"

	"dorisgo/value"
	"dorisgo/value/domain"
)

// Pattern is what the start of a LIKE pattern says about the texts that match.
type Pattern struct {
	// Prefix begins each of those texts.
	Prefix string
	// Whole says that only Prefix matches, and Open that any text may follow Prefix.
	Whole, Open bool
}

// ParsePattern reads a pattern of LIKE. The escape is one byte, or empty.
func ParsePattern(pattern, escape string) Pattern {
	if !utf8.ValidString(pattern) || strings.ContainsAny(escape, "%_\x00") {
		return Pattern{}
	}
	var prefix []byte
	for i := 0; i < len(pattern); i++ {
		switch rest := pattern[i:]; {
		case rest[0] == '%', rest[0] == '_', rest == escape:
			return Pattern{Prefix: string(prefix), Open: strings.Trim(rest, "%") == ""}
		case rest[:1] == escape:
			i++
		}
		prefix = append(prefix, pattern[i])
	}
	return Pattern{Prefix: string(prefix), Whole: true}
}

var textType = value.Type{Kind: value.String}

// Solve returns the values of a column for which "calls(column) LIKE p" may have a truth value. A date
// matches by its text in a zone.
func (p Pattern) Solve(column value.Type, calls []Call, truth bool, zone *time.Location) domain.Set {
	matched := column
	if len(calls) > 0 {
		matched = calls[0].Result
	}
	if isDate(matched) {
		calls = append([]Call{{Func: *Formatted(ToDate, nil), Operand: matched, Result: textType, Zone: zone}}, calls...)
		p, matched = p.ofDate(matched), textType
	}
	compared := func(o domain.Order, text string) domain.Set {
		if !truth {
			o = o.Negated()
		}
		return Solve(column, calls, o, Constant{Type: textType, Text: text})
	}
	switch {
	case !isText(matched), !utf8.ValidString(p.Prefix), p.Prefix == "" && !p.Whole, !truth && !p.Whole && !p.Open:
		return domain.NotNull(column)
	case p.Whole:
		return compared(domain.Equal, p.Prefix)
	}
	sets := []domain.Set{compared(domain.Greater|domain.Equal, p.Prefix)}
	if end := textAfter(p.Prefix); end != "" {
		sets = append(sets, compared(domain.Less, end))
	}
	if truth {
		return domain.Intersection(sets...)
	}
	return domain.Union(sets...)
}

// ofDate keeps the part of the pattern in which the text of a type agrees with usualFormat.
func (p Pattern) ofDate(t value.Type) Pattern {
	shared := len(time.DateTime)
	if t.Kind == value.Date {
		shared = len(time.DateOnly)
	}
	return Pattern{Prefix: p.Prefix[:min(len(p.Prefix), shared)], Open: p.Open && len(p.Prefix) <= shared}
}

// textAfter is the least text above all that begin with a prefix, or "" if there is none. It increments
// a character and not a byte, so that the bound is UTF-8 too.
func textAfter(prefix string) string {
	kept := strings.TrimRight(prefix, string(utf8.MaxRune))
	last, size := utf8.DecodeLastRuneInString(kept)
	if size == 0 {
		return ""
	}
	next := last + 1
	for !utf8.ValidRune(next) { // a surrogate
		next++
	}
	return kept[:len(kept)-size] + string(next)
}
