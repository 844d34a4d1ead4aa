package duck

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"

	"dorisgo/value"
	"dorisgo/value/domain"
)

// The engine holds a VARIANT as its canonical JSON. These functions of texts (textFunctions)
// take it apart and make it, by the rules of package value.

// variant_parse(text) is the VARIANT that a text spells.
func variantParse(c call) {
	var out []byte
	c.eachBytes(func(a [][]byte) (_ []byte, ok bool) {
		var err error
		out, err = value.AppendVariant(out[:0], a[0], math.MaxInt32)
		return out, err == nil
	})
}

// variant_text(v) is a string without its quotes, and any other value as it is.
func variantText(a [][]byte) ([]byte, bool) { return value.Unquote(a[0]), true }

// variant_at(v, path) is the part at a value.Path.
func variantAt(c call) {
	var path value.Path // mostly the same in all rows
	c.eachBytes(func(a [][]byte) ([]byte, bool) {
		if string(path) != string(a[1]) {
			path = value.Path(a[1])
		}
		part := path.In(a[0])
		return part, part != nil
	})
}

// variant_element(v, digits) is an element of an array.
func variantElement(a [][]byte) ([]byte, bool) {
	n, err := strconv.ParseInt(string(a[1]), 10, 64)
	element := value.VariantElement(a[0], n)
	return element, err == nil && element != nil
}

// variant_bigint(v) and variant_double(v) are the number that v spells. Unlike a cast, a function
// is called once for each distinct value of a column that has a dictionary.
func variantInteger(v []byte) (int64, bool) {
	n, err := value.ParseInteger(numeral(v), value.BigInt)
	return n, err == nil
}

func variantDoubleBits(v []byte) (int64, bool) {
	f, err := value.ParseFloat(numeral(v), value.Double)
	return int64(math.Float64bits(f)), err == nil
}

// VariantTest returns a test for whether a VARIANT, as variant_text, variant_double or variant_bigint
// converts it, is in a set. An integer that the set's type cannot hold may pass.
func VariantTest(set domain.Set) func(v []byte) bool {
	if set.Type.IsVar() {
		return func(v []byte) bool {
			text := value.Unquote(v)
			return set.Overlaps(text, text)
		}
	}
	convert := variantInteger
	if set.Type.Kind == value.Double {
		convert = variantDoubleBits
	}
	return func(v []byte) bool {
		var word [8]byte
		n, ok := convert(v)
		raw := binary.LittleEndian.AppendUint64(word[:0], uint64(n))[:set.Type.Width()]
		return ok && set.Overlaps(raw, raw)
	}
}

// numeral is the text from which a VARIANT is read as a number.
func numeral(v []byte) []byte {
	switch string(v) {
	case "true":
		return []byte("1")
	case "false":
		return []byte("0")
	}
	return value.Unquote(v)
}

// The first character of a VARIANT's sort key.
const (
	rankNull = '0' + iota
	rankBoolean
	rankNumber
	rankString
	// rankDocument is for arrays and objects, which are sorted by their texts.
	rankDocument
)

// variant_key(v) is a text that sorts as v is to be sorted, and from which variant_of_key makes v again.
func variantKey(c call) {
	var key []byte
	c.eachBytes(func(a [][]byte) ([]byte, bool) {
		v := a[0]
		if len(v) == 0 {
			return nil, false
		}
		switch v[0] {
		case 'n':
			key = append(key[:0], rankNull)
		case 't', 'f':
			key = append(key[:0], rankBoolean)
		case '"':
			key, v = append(key[:0], rankString), value.Unquote(v)
		case '[', '{':
			key = append(key[:0], rankDocument)
		default:
			// A blank is less than any digit with which a greater number's key goes on.
			key, _ = appendNumberKey(append(key[:0], rankNumber), v)
			key = append(key, ' ')
		}
		key = append(key, v...)
		return key, true
	})
}

func variantOfKey(a [][]byte) ([]byte, bool) {
	switch key := a[0]; {
	case len(key) == 0:
		return nil, false
	case key[0] == rankString:
		return value.AppendQuoted(nil, key[1:]), true
	case key[0] == rankNumber:
		_, number, ok := bytes.Cut(key, []byte(" "))
		return number, ok
	default:
		return key[1:], true
	}
}
