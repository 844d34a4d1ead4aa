package point

import (
	"bytes"
	"encoding/hex"
	"math"
	"math/big"
	"strconv"
	"time"

	"dorisgo/sql/token"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// constant is a literal with what decides how sql/translate compares it.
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

// constant takes a literal.
func (s *scanner) constant() constant {
	defer s.next()
	kind := textConstant
	switch {
	case s.at("NULL"):
		return constant{kind: nullConstant}
	case s.at("TRUE"):
		return constant{truthConstant, []byte("1")}
	case s.at("FALSE"):
		return constant{truthConstant, []byte("0")}
	case s.tok.Kind == token.HexNumber, s.tok.Kind == token.HexString:
		if text, err := hex.AppendDecode(nil, bytes.TrimSuffix(s.text()[2:], []byte("'"))); err == nil {
			return constant{hexConstant, text}
		}
		return constant{}
	case s.word("TIMESTAMP"):
		kind = momentConstant
	case s.word("TIME"):
		kind = timeConstant
	case s.tok.Kind != token.String:
		return s.number()
	}
	if s.tok.Kind != token.String {
		return constant{}
	}
	return constant{kind, token.Unquote(nil, s.text(), false)}
}

// number passes a minus sign, and stays at the digits.
func (s *scanner) number() constant {
	var text []byte
	if s.sign("-") {
		text = []byte("-")
	}
	switch text = append(text, s.text()...); {
	case s.tok.Kind != token.Integer && s.tok.Kind != token.Number:
		return constant{}
	case bytes.ContainsAny(text, "eE"):
		return constant{doubleConstant, text}
	}
	return constant{exactConstant, text}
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
		text = translate.DateDigits(text)
	case textConstant, momentConstant:
	default:
		return nil, undecided
	}
	micros, err := value.ParseDateTime([]byte(text), value.MaxDateTimeScale, loc)
	switch {
	case err == nil:
		return big.NewRat(micros, microsOfStep(t)), onValue
	case k.kind != momentConstant && translate.IsZeroDate(text):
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
	return n.Mul(n, new(big.Rat).SetInt(tenTo(t.Scale))), onValue
}
