package point

import (
	"bytes"
	"encoding/hex"
	"math"
	"math/big"
	"strconv"
	"time"

	"dorisgo/block"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// constant is a literal with what decides how sql/function compares it.
type constant struct {
	kind constantKind
	text []byte
}

type constantKind uint8

const (
	noConstant constantKind = iota
	nullConstant
	truthConstant
	exactConstant
	doubleConstant
	textConstant
	hexConstant
	momentConstant
	timeConstant
)

var constantKinds = map[syntax.Kind]constantKind{
	syntax.Null: nullConstant, syntax.Bool: truthConstant, syntax.Integer: exactConstant, syntax.Decimal: exactConstant,
	syntax.Float: doubleConstant, syntax.String: textConstant, syntax.Hex: hexConstant,
	syntax.Timestamp: momentConstant, syntax.Time: timeConstant,
}

// literalConstant is the constant that e spells out, if any.
func literalConstant(e syntax.Expr) constant {
	switch e := e.(type) {
	case *syntax.Literal:
		if e.Kind != syntax.Hex {
			return constant{constantKinds[e.Kind], []byte(e.Value)}
		}
		if text, err := hex.DecodeString(e.Value); err == nil {
			return constant{hexConstant, text}
		}
	case *syntax.Unary:
		n, ok := e.X.(*syntax.Literal)
		if ok && e.Op == syntax.Minus && (n.Kind == syntax.Integer || n.Kind == syntax.Decimal || n.Kind == syntax.Float) {
			return constant{constantKinds[n.Kind], []byte("-" + n.Value)}
		}
	}
	return constant{}
}

// valueConstant is the constant that compares as the first value of c does, if any. c may be nil.
func valueConstant(c *block.Column) constant {
	if c == nil {
		return constant{}
	}
	if c.IsNull(0) {
		return constant{kind: nullConstant}
	}
	t := c.Type()
	switch text := value.AppendText(nil, t, c.Raw(0)); {
	case t.Kind == value.Boolean:
		return constant{truthConstant, strconv.AppendInt(nil, min(c.Int64(0), 1), 10)}
	case t.Kind == value.Float, t.Kind == value.Double:
		if f := c.Float64(0); !math.IsNaN(f) && !math.IsInf(f, 0) {
			return constant{doubleConstant, strconv.AppendFloat(nil, f, 'e', -1, 64)}
		}
	case t.Kind == value.Date, t.Kind == value.DateTime:
		return constant{momentConstant, text}
	case t.Kind == value.Time:
		return constant{timeConstant, text}
	case t.IsNested(), t.IsSet(), t.Kind == value.Variant, t.Kind == value.JSON && bytes.IndexAny(text, `"tf`) == 0:
		// Beside a number, JSON loses its quotes, and true is 1.
	case t.IsVar():
		return constant{textConstant, text}
	default:
		return constant{exactConstant, text}
	}
	return constant{}
}

// steps measures k by the distance between neighbouring values of a type. Where it gives nil,
// the place says why.
func (k constant) steps(t value.Type, loc *time.Location) (*big.Rat, place) {
	switch {
	case k.kind == nullConstant:
		return nil, nowhere
	case t.Kind == value.Date, t.Kind == value.DateTime:
		return k.momentSteps(t, loc)
	case t.Kind == value.Time:
		if micros, err := value.ParseTime(k.text, value.MaxDateTimeScale); err == nil && (k.kind == textConstant || k.kind == timeConstant) {
			return big.NewRat(micros, microsOfStep(t)), onValue
		}
	case t.Kind == value.Boolean && k.kind == textConstant:
		truth, err := value.ParseBool(k.text)
		switch {
		case err != nil:
			return nil, nowhere
		case truth:
			return big.NewRat(1, 1), onValue
		}
		return new(big.Rat), onValue
	case k.kind >= truthConstant && k.kind <= textConstant:
		return k.numberSteps(t)
	}
	return nil, undecided
}

func (k constant) momentSteps(t value.Type, loc *time.Location) (*big.Rat, place) {
	text := string(bytes.TrimSpace(k.text))
	switch k.kind {
	case exactConstant, doubleConstant:
		text = function.DateDigits(text)
	case textConstant, momentConstant:
	default:
		return nil, undecided
	}
	micros, err := parseMoment([]byte(text), t, loc)
	switch {
	case err == nil:
		return big.NewRat(micros, microsOfStep(t)), onValue
	case k.kind != momentConstant && function.IsZeroDate(text):
		return nil, belowAll
	}
	return nil, undecided
}

// These bound the work for one number. No column has values near the last two.
const (
	maxNumberBytes = 200
	hugeNumber     = 1e100
	tinyNumber     = 1e-100
)

func (k constant) numberSteps(t value.Type) (*big.Rat, place) {
	f, err := value.ParseFloat(k.text, value.Double)
	nonzero, _ := value.ParseBool(k.text) // even if it is too small for a DOUBLE
	text := string(bytes.TrimSpace(k.text))
	switch {
	case err != nil:
		return nil, nowhere
	case f < -hugeNumber:
		return nil, belowAll
	case f > hugeNumber, math.IsNaN(f):
		return nil, aboveAll
	case !nonzero:
		return new(big.Rat), onValue
	case len(text) > maxNumberBytes, math.Abs(f) < tinyNumber:
		return nil, undecided
	case k.kind == doubleConstant:
		// The column is compared as a DOUBLE, which tells its values apart only so far.
		if steps := math.Abs(f) * math.Pow10(int(t.Scale)); steps >= 1<<53 || t.Scale > 0 && steps >= 1e15 {
			return nil, undecided
		}
		text = strconv.FormatFloat(f, 'e', -1, 64)
	}
	n, ok := new(big.Rat).SetString(text)
	if !ok {
		return nil, undecided
	}
	return n.Mul(n, new(big.Rat).SetInt(value.Pow10(int(t.Scale)))), onValue
}
