package function

import (
	"encoding/hex"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// Literal translates one.
func (t *Translator) Literal(l *syntax.Literal) (Value, error) {
	switch l.Kind {
	case syntax.Null:
		return Null, nil
	case syntax.Bool:
		return truth(l.Value == "1"), nil
	case syntax.String:
		return StringLiteral(l.Value)
	case syntax.Integer:
		return integerLiteral(l.Value), nil
	case syntax.Decimal:
		return decimalLiteral(l.Value), nil
	case syntax.Float:
		return Value{Node: expr.SQL("CAST($1 AS DOUBLE)", l.Value).Spelling(doubleType, l.Value), Type: doubleType, Literal: &expr.Literal{Text: l.Value}}, nil
	case syntax.Hex:
		digits := l.Value
		if len(digits)%2 == 1 {
			digits = "0" + digits
		}
		raw, err := hex.DecodeString(digits)
		if err != nil {
			return Value{}, doriserr.New(doriserr.Parse, "bad hexadecimal literal %s", l.Value)
		}
		e, err := StringLiteral(string(raw))
		if err == nil {
			e.Literal.Hex = true
		}
		return e, err
	case syntax.Bits:
		n, err := strconv.ParseInt(l.Value, 2, 64)
		if err != nil {
			return Value{}, doriserr.New(doriserr.Parse, "bad bit literal 0b%s", l.Value)
		}
		return integerLiteral(strconv.FormatInt(n, 10)), nil
	case syntax.Time:
		_, fraction, _ := strings.Cut(l.Value, ".")
		return timeLiteral(l.Value, uint8(min(len(fraction), value.MaxDateTimeScale)))
	case syntax.Date, syntax.Timestamp:
		e, ok := t.parseDateLiteral(l.Value)
		if !ok {
			return Value{}, doriserr.New(doriserr.Analysis, "Incorrect DATETIME value: '%s'", l.Value)
		}
		if l.Kind == syntax.Date {
			return DateOf(e), nil
		}
		return timestampOf(e), nil
	}
	return Value{}, Unsupported("literal %s", l.Brief())
}

// StringLiteral is a string, which must be UTF-8.
func StringLiteral(s string) (Value, error) {
	if !utf8.ValidString(s) {
		return Value{}, doriserr.New(doriserr.Analysis, "a string literal is not valid UTF-8")
	}
	return Value{Node: expr.Datum(s), Type: StringType, Literal: &expr.Literal{Text: s, String: true}}, nil
}

func integerLiteral(digits string) Value {
	e := Value{Node: expr.Raw(digits), Literal: &expr.Literal{Text: digits}}
	switch n, err := strconv.ParseInt(digits, 10, 64); {
	case n == math.MinInt32: // DuckDB takes it for a BIGINT, so no INT can stand for it
		e.Type, e.Node = IntType, expr.SQL("($1)", digits)
		return e
	case err == nil && int64(int32(n)) == n:
		e.Type = IntType
	case err == nil:
		e.Type = BigType
		if n == math.MinInt64 {
			// DuckDB reads the digits before the sign, as a HUGEINT.
			e.Node = expr.SQL("CAST($1 AS BIGINT)", expr.Datum(digits))
			return e
		}
	default:
		if _, err := value.ParseInt128([]byte(digits)); err == nil {
			e.Type = largeType
			e.Node = expr.SQL("CAST($1 AS HUGEINT)", expr.Datum(digits))
			break
		}
		return decimalLiteral(digits)
	}
	if digits[0] == '-' {
		e.Node = expr.SQL("($1)", digits)
	}
	e.Node.Spelling(e.Type, digits)
	return e
}

func decimalLiteral(s string) Value {
	whole, frac, _ := strings.Cut(strings.TrimLeft(s, "+-"), ".")
	whole = strings.TrimLeft(whole, "0")
	if p := len(whole) + len(frac); p <= value.MaxDecimalPrecision {
		typ := DecimalType(max(p, 1, len(frac)), len(frac))
		return Value{Node: expr.SQL("CAST($1 AS $2)", expr.Datum(s), typ), Type: typ, Literal: &expr.Literal{Text: s}}
	}
	return Value{Node: expr.SQL("CAST($1 AS DOUBLE)", expr.Datum(s)), Type: doubleType, Literal: &expr.Literal{Text: s}}
}

func doubleLiteral(f float64) Value {
	s := strconv.FormatFloat(f, 'g', -1, 64)
	return Value{Node: expr.SQL("CAST($1 AS DOUBLE)", expr.Datum(s)), Type: doubleType, Literal: &expr.Literal{Text: s}}
}

// parseDateLiteral reads the text of a date or datetime: a Date if it has no time.
func (t *Translator) parseDateLiteral(s string) (Value, bool) {
	s = strings.TrimSpace(s)
	us, err := value.ParseDateTime([]byte(s), value.MaxDateTimeScale, t.Now.Location())
	if err != nil {
		return Value{}, false
	}
	t.warnOfShortYear(s)
	if !strings.ContainsRune(s, ':') && us%86400_000_000 == 0 && len(s) <= len("2024-01-01") {
		return dateConstant(dateType, string(value.AppendDateTime(nil, us, 0)[:10])), true
	}
	scale := uint8(0)
	for unit := int64(1_000_000); us%unit != 0; unit /= 10 {
		scale++
	}
	x := Value{Node: timestampConstant(us, scale), Type: datetime(scale)}
	if value.NamesZone([]byte(s)) {
		x.Node.Literal().Instant = s
	}
	return x, true
}

// timestampConstant is a TIMESTAMP literal.
func timestampConstant(us int64, scale uint8) *expr.Node {
	return dateConstant(datetime(scale), string(value.AppendDateTime(nil, us, scale))).Node
}

// Constant is a Go value as a literal.
func Constant(val any) (Value, error) {
	switch v := val.(type) {
	case nil:
		return Null, nil
	case bool:
		if v {
			return integerLiteral("1"), nil
		}
		return integerLiteral("0"), nil
	case int64:
		return integerLiteral(strconv.FormatInt(v, 10)), nil
	case uint64:
		return integerLiteral(strconv.FormatUint(v, 10)), nil
	case float64:
		return doubleLiteral(v), nil
	case string:
		return StringLiteral(v)
	case expr.Literal: // an exact number, or a local time with its instant
		if !v.String && strings.Contains(v.Text, ".") {
			return decimalLiteral(v.Text), nil
		}
		if !v.String {
			return integerLiteral(v.Text), nil
		}
		x, err := StringLiteral(v.Text)
		x.Literal = &v
		return x, err
	}
	return Value{}, fmt.Errorf("translate: a constant of type %T", val)
}

// Null is the literal NULL.
var Null = Value{Node: expr.Raw("NULL"), Null: true}

func truth(b bool) Value {
	word, digit := "FALSE", "0"
	if b {
		word, digit = "TRUE", "1"
	}
	return Value{Node: constantNode(BoolType, &expr.Literal{Text: digit}, expr.Raw(word)), Type: BoolType}
}

// dateConstant is a DATE or a DATETIME of its text in ISO form.
func dateConstant(typ value.Type, text string) Value {
	return Value{Node: constantNode(typ, &expr.Literal{Text: text}, expr.SQL("$1 $2", typ, expr.Quote(text)).Spelling(typ, text)), Type: typ}
}

// ConstantCount reports whether e is a literal integer of at least least.
func ConstantCount(e Value, least int) bool {
	n, ok := literalInt(e)
	return ok && n >= least
}

func literalInt(e Value) (int, bool) {
	if e.Literal == nil || e.Class() != IntegerClass {
		return 0, false
	}
	n, err := strconv.Atoi(e.Literal.Text)
	return n, err == nil
}
