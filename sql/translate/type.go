package translate

import (
	"slices"
	"strings"

	"dorisgo/sql/eval"
	"dorisgo/value"
)

// class is what matters of a type to the rules of comparison and arithmetic.
type class uint8

const (
	unknown class = iota
	null
	boolean
	integer
	decimal
	float
	date   // Date and DateTime
	text   // strings, JSON and VARIANT
	clock  // Time
	nested // Array, Map and Struct
)

// Types that rules give.
var (
	boolType     = value.Type{Kind: value.Boolean}
	tinyType     = value.Type{Kind: value.TinyInt}
	intType      = value.Type{Kind: value.Int}
	bigType      = value.Type{Kind: value.BigInt}
	largeType    = value.Type{Kind: value.LargeInt}
	doubleType   = value.Type{Kind: value.Double}
	dateType     = value.Type{Kind: value.Date}
	datetimeType = value.Type{Kind: value.DateTime}
	stringType   = value.Type{Kind: value.String}
	jsonType     = value.Type{Kind: value.JSON}
	variantType  = value.Type{Kind: value.Variant}
)

func decimalType(p, s int) value.Type {
	return value.Type{Kind: value.Decimal, Precision: uint8(min(p, value.MaxDecimalPrecision)), Scale: uint8(s)}
}

func datetime(scale uint8) value.Type { return value.Type{Kind: value.DateTime, Scale: scale} }

func timeType(scale uint8) value.Type { return value.Type{Kind: value.Time, Scale: scale} }

// expr is a translated expression.
type expr struct {
	sql string
	typ value.Type
	// null marks the literal NULL, lit any other literal.
	null bool
	lit  *literal
	// declared says that the type is that of a table's column or of a CAST. That of a sum, say,
	// has room for far more digits than its values need.
	declared bool
	// times says that a column of texts comes from a literal such as '09:00:00', as a series by WITH RECURSIVE may.
	times bool
	// dateOnly is SQL that says whether a DATETIME is written without its time, "" for never. In a step
	// of WITH RECURSIVE, as in MySQL, a text such as '2024-02-28' plus some days has none.
	dateOnly string
	// equal are the sides of a comparison with a literal by =.
	equal *[2]expr
	// digits is SQL for the hexadecimal digits of a text that may be no UTF-8. The text
	// itself is then an error, as DuckDB has none of the kind.
	digits string
	// copies is how often sql has the part of the statement that it repeats most (bind.go).
	copies int
	// window says that the item of a select list has a window function in it.
	window bool
	// column is the column that sql was made of; see document.
	column *sourceColumn
}

// literal is a constant that stands in the text.
type literal struct {
	// text is the string's value or the number's digits.
	text   string
	string bool
	hex    bool
	// clock says that the string is the present time of day.
	clock bool
}

// digits is what a literal is read as where a number is wanted: HHMMSS for the present time, as for a TIME.
func (l *literal) digits() string {
	if l.clock {
		return strings.ReplaceAll(l.text, ":", "")
	}
	return l.text
}

// literalText is the text of a literal, "" for anything else.
func literalText(e expr) string {
	if e.lit == nil {
		return ""
	}
	return e.lit.text
}

func (e expr) class() class {
	if e.null {
		return null
	}
	switch k := e.typ.Kind; {
	case k == value.Boolean:
		return boolean
	case k >= value.TinyInt && k <= value.LargeInt:
		return integer
	case k == value.Decimal:
		return decimal
	case k == value.Float || k == value.Double:
		return float
	case k == value.Date || k == value.DateTime:
		return date
	case k == value.Time:
		return clock
	case e.typ.IsNested():
		return nested
	case e.typ.IsVar():
		return text
	}
	return unknown
}

func (c class) numeric() bool { return c == integer || c == decimal || c == float }

// common is the type that values of all of es can take without losing their
// meaning, the type of CASE, COALESCE and UNION: Invalid if it is not known.
func common(es []expr) value.Type {
	var out value.Type
	seen := false
	for _, e := range es {
		switch {
		case e.null:
		case e.typ.Kind == value.Invalid:
			return value.Type{}
		case !seen:
			out, seen = e.typ, true
		default:
			out = wider(out, e.typ)
		}
	}
	if out.Kind == value.Decimal && out.Precision == value.MaxDecimalPrecision {
		whole := 0
		for _, e := range es {
			if !e.null {
				whole = max(whole, e.wholeDigits())
			}
		}
		out.Scale = uint8(eval.KeptScale(whole, int(out.Scale), allWide(es...)))
	}
	return out
}

// declared reports whether the common type of es is one that a statement or a table names.
func declared(es ...expr) bool {
	return !slices.ContainsFunc(es, func(e expr) bool { return !e.declared && !e.null && e.lit == nil })
}

// nullOf is NULL with a type.
func nullOf(typ value.Type) expr {
	return expr{sql: "CAST(NULL AS " + typ.EngineName() + ")", typ: typ}
}

// needsCast reports whether DuckDB would not take e to the common type by itself. Beyond 38
// digits it rounds fractions away.
func (e expr) needsCast(common value.Type) bool {
	switch c := e.class(); {
	case c != expr{typ: common}.class(), e.isVariant() != (common == variantType):
		return true
	case c == nested:
		return e.typ != common
	case c == decimal:
		return common.Precision == value.MaxDecimalPrecision && e.typ.Scale != common.Scale
	default:
		return c == date && e.typ.Kind != common.Kind
	}
}

func wider(a, b value.Type) value.Type {
	if a == b {
		return a
	}
	ca, cb := expr{typ: a}.class(), expr{typ: b}.class()
	switch {
	case a == variantType && (cb.numeric() || cb == boolean), b == variantType && (ca.numeric() || ca == boolean):
		return variantType
	case a.IsJSON() && (b.IsJSON() || cb == nested), b.IsJSON() && ca == nested:
		return variantType
	case a == jsonType && (cb == integer || cb == decimal), b == jsonType && (ca == integer || ca == decimal):
		return jsonType
	case ca == text && cb == text:
		return stringType
	case ca == nested || cb == nested:
		return widerNested(a, b)
	case ca == clock && cb == clock:
		return timeType(max(a.Scale, b.Scale))
	case ca == text || cb == text, ca == clock || cb == clock, ca == date != (cb == date):
		return stringType
	case ca == date:
		return datetime(max(scaleOf(a), scaleOf(b)))
	case ca == float || cb == float:
		return doubleType
	case ca == decimal || cb == decimal:
		return decimalUnion(a, b)
	}
	if a.Kind > b.Kind {
		return a
	}
	return b
}

func scaleOf(t value.Type) uint8 {
	if t.Kind == value.DateTime {
		return t.Scale
	}
	return 0
}

// decimalUnion has the integer digits and the fraction digits of both.
func decimalUnion(a, b value.Type) value.Type {
	pa, sa := eval.Digits(a)
	pb, sb := eval.Digits(b)
	s := max(sa, sb)
	return decimalType(max(pa-sa, pb-sb)+s, s)
}
