package iceberg

import (
	"encoding/binary"
	"encoding/json"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"dorisgo/value"
)

// literal is the least and the greatest sort key that an engine may take a filter's value for.
// The sort keys of a type compare as its values do.
type literal struct{ least, most string }

func exactly(key string) literal { return literal{key, key} }

// boundKey is the sort key of a bound.
func boundKey(t value.Type, b []byte) string {
	switch {
	case isString(t) || t.Kind == value.Boolean:
		return string(b)
	case isFloat(t):
		return floatKey(value.Float64FromBytes(b))
	case t.Kind == value.Decimal:
		return decimalKey(b)
	}
	return integerKey(value.Int64FromBytes(b))
}

func integerKey(n int64) string {
	return string(binary.BigEndian.AppendUint64(nil, uint64(n)^1<<63))
}

func floatKey(f float64) string {
	n := int64(math.Float64bits(f))
	return integerKey(n ^ n>>63&math.MaxInt64)
}

// decimalKey takes a big-endian number of 1 to 16 bytes.
func decimalKey(b []byte) string {
	var key [16]byte
	for i := range key {
		key[i] = byte(int8(b[0]) >> 7)
	}
	copy(key[16-len(b):], b)
	key[0] ^= 0x80
	return string(key[:])
}

// literalOf reads a JSON value as one of type t. It declines what engines might round or convert
// in different ways.
func literalOf(t value.Type, v any) (literal, bool) {
	text, quoted := v.(string)
	if n, ok := v.(json.Number); ok {
		text = string(n)
	}
	switch {
	case t.Kind == value.Boolean:
		b, ok := v.(bool)
		if b {
			return exactly("\x01"), ok
		}
		return exactly("\x00"), ok
	case isString(t):
		// Half a surrogate pair has become the replacement character, which sorts elsewhere.
		return exactly(text), quoted && !strings.ContainsRune(text, utf8.RuneError)
	case isFloat(t):
		return floatLiteral(t, text)
	case t.Kind == value.Decimal:
		return decimalLiteral(t, text)
	case quoted && t.Kind == value.Date:
		at, err := time.Parse(time.DateOnly, text)
		return exactly(integerKey(at.Unix() / (24 * 60 * 60))), err == nil
	case quoted && t.Kind == value.DateTime:
		at, err := time.Parse("2006-01-02T15:04:05", strings.TrimSuffix(text, "+00:00"))
		return exactly(integerKey(at.UnixMicro())), err == nil && at.Nanosecond()%1000 == 0
	}
	// Iceberg's Java client sends dates as days and timestamps as microseconds.
	n, err := strconv.ParseInt(text, 10, 64)
	return exactly(integerKey(n)), err == nil
}

// floatLiteral allows for engines that compare a FLOAT in either precision, and for those that
// tell the two zeros apart.
func floatLiteral(t value.Type, text string) (literal, bool) {
	f, err := strconv.ParseFloat(text, 64)
	least, most := f, f
	if t.Kind == value.Float {
		direct, _ := strconv.ParseFloat(text, 32) // an infinity if it is out of range
		least, most = min(f, direct, float64(float32(f))), max(f, direct, float64(float32(f)))
	}
	if least == 0 {
		least = math.Copysign(0, -1)
	}
	if most == 0 {
		most = math.Copysign(0, +1)
	}
	return literal{floatKey(least), floatKey(most)}, err == nil && !math.IsNaN(f)
}

// decimalText keeps the numbers small that big.Rat has to make.
var decimalText = regexp.MustCompile(`^-?\d{1,40}(\.\d{1,40})?([eE][+-]?\d\d?)?$`)

func decimalLiteral(t value.Type, text string) (literal, bool) {
	if !decimalText.MatchString(text) {
		return literal{}, false
	}
	r, _ := new(big.Rat).SetString(text)
	r.Mul(r, new(big.Rat).SetInt(value.Pow10(int(t.Scale))))
	if !r.IsInt() || r.Num().BitLen() > 127 {
		return literal{}, false
	}
	biased := new(big.Int).Lsh(big.NewInt(1), 127)
	return exactly(string(biased.Add(biased, r.Num()).FillBytes(make([]byte, 16)))), true
}
