package value

import (
	"bytes"
	"iter"
	"slices"
	"strconv"
	"sync"
	"unicode/utf8"

	"dorisgo/value/jsonscan"
)

// A VARIANT is kept as canonical JSON (docs/internals/format/block.md), so that equal values are
// equal bytes, and each part of one is a VARIANT as it stands.

// AppendVariant appends the VARIANT that a text spells. A text that is not JSON is a string,
// unless it begins like an object or an array. limit bounds the bytes of both. The
// error is a *ConvError.
func AppendVariant(dst, text []byte, limit int) ([]byte, error) {
	typ := Type{Kind: Variant}
	var out []byte
	switch {
	case len(text) > limit:
		return dst, NewConvError(TooLong, typ, text)
	case ValidJSON(text):
		w := variantWriters.Get().(*variantWriter)
		w.rest = text
		out = w.value(dst)
		w.rest = nil
		variantWriters.Put(w)
	case !utf8.Valid(text):
		return dst, NewConvError(BadUTF8, typ, text)
	case BeginsDocument(text):
		return dst, NewConvError(Malformed, typ, text)
	default:
		out = AppendQuoted(dst, text)
	}
	if len(out)-len(dst) > limit {
		return dst, NewConvError(TooLong, typ, text)
	}
	return out, nil
}

// VariantText is a VARIANT as the field of a file. A string has no quotes, unless it would then be
// read as something else. The result may alias v.
func VariantText(v []byte) []byte {
	text := Unquote(v)
	if len(text) == 0 || IsNullToken(text) || BeginsDocument(text) || ValidJSON(text) {
		return v
	}
	return text
}

// BeginsDocument reports whether a text begins like a JSON object or array.
func BeginsDocument(text []byte) bool {
	i := jsonscan.SkipSpace(text, 0)
	return i < len(text) && (text[i] == '{' || text[i] == '[')
}

// variantWriter makes valid JSON canonical.
type variantWriter struct {
	rest []byte
	// members are those of the objects that are open.
	members []memberSpan
	scratch []byte
}

// memberSpan is where a member lies in the output. Its key, without quotes, ends at keyEnd.
type memberSpan struct{ start, keyEnd, end int }

var variantWriters = sync.Pool{New: func() any { return new(variantWriter) }}

// next skips blanks and separators, and returns the first byte of the next token.
func (w *variantWriter) next() byte {
	for c := w.rest[0]; ; c = w.rest[0] {
		if c > ' ' && c != ',' && c != ':' {
			return c
		}
		w.rest = w.rest[1:]
	}
}

func (w *variantWriter) value(dst []byte) []byte {
	first := w.next()
	switch first {
	case '{':
		return w.object(dst)
	case '[':
		dst, w.rest = append(dst, '['), w.rest[1:]
		for start := len(dst); w.next() != ']'; dst = w.value(dst) {
			if len(dst) > start {
				dst = append(dst, ',')
			}
		}
		w.rest = w.rest[1:]
		return append(dst, ']')
	}
	n := jsonLength(w.rest)
	token := w.rest[:n]
	switch w.rest = w.rest[n:]; {
	case first == '"' && bytes.IndexByte(token, '\\') >= 0:
		return AppendQuoted(dst, Unquote(token))
	case first == '-' || first-'0' < 10:
		return appendCanonicalNumber(dst, token)
	}
	return append(dst, token...)
}

// object sorts the members by their keys. Of equal keys the last one stays.
func (w *variantWriter) object(dst []byte) []byte {
	dst, w.rest = append(dst, '{'), w.rest[1:]
	start, outer, sorted := len(dst), len(w.members), true
	byKey := func(a, b memberSpan) int { return bytes.Compare(dst[a.start+1:a.keyEnd], dst[b.start+1:b.keyEnd]) }
	for w.next() != '}' {
		if len(dst) > start {
			dst = append(dst, ',')
		}
		m := memberSpan{start: len(dst)}
		dst = w.value(dst)
		m.keyEnd = len(dst) - 1
		dst = w.value(append(dst, ':'))
		m.end = len(dst)
		sorted = sorted && (len(w.members) == outer || byKey(w.members[len(w.members)-1], m) < 0)
		w.members = append(w.members, m)
	}
	members := w.members[outer:]
	w.rest, w.members = w.rest[1:], w.members[:outer]
	if sorted {
		return append(dst, '}')
	}
	slices.SortStableFunc(members, byKey)
	w.scratch = w.scratch[:0]
	for i, m := range members {
		if i+1 == len(members) || byKey(m, members[i+1]) != 0 {
			w.scratch = append(append(w.scratch, dst[m.start:m.end]...), ',')
		}
	}
	w.scratch[len(w.scratch)-1] = '}'
	return append(dst[:start], w.scratch...)
}

// A number is written without an exponent if it has at most plainDigits before its point, or
// plainZeros between its point and its first digit.
const (
	plainDigits = 39
	plainZeros  = 6
)

// appendCanonicalNumber appends the one spelling of a JSON number. It rounds nothing.
func appendCanonicalNumber(dst, token []byte) []byte {
	digits, minus := bytes.CutPrefix(token, []byte("-"))
	if digitRun(digits) == len(digits) && len(digits) <= plainDigits && digits[0] != '0' {
		return append(dst, token...)
	}
	exponent := int64(0)
	if e := bytes.IndexAny(digits, "eE"); e >= 0 {
		var err error
		if exponent, err = strconv.ParseInt(string(digits[e+1:]), 10, 62); err != nil {
			return append(dst, token...) // beyond every type that it could be cast to
		}
		digits = digits[:e]
	}
	whole, fraction, _ := bytes.Cut(digits, []byte("."))
	digits = bytes.TrimLeft(append(append(make([]byte, 0, 64), whole...), fraction...), "0")
	point := exponent + int64(len(digits)-len(fraction))
	if digits = bytes.TrimRight(digits, "0"); len(digits) == 0 {
		return append(dst, '0')
	}
	if minus {
		dst = append(dst, '-')
	}
	const zeros = "000000000000000000000000000000000000000"
	switch {
	case point > plainDigits || point < -plainZeros:
		if dst = append(dst, digits[0]); len(digits) > 1 {
			dst = append(append(dst, '.'), digits[1:]...)
		}
		return strconv.AppendInt(append(dst, 'e'), point-1, 10)
	case point <= 0:
		return append(append(append(dst, "0."...), zeros[:-point]...), digits...)
	case int(point) >= len(digits):
		return append(append(dst, digits...), zeros[:int(point)-len(digits)]...)
	}
	return append(append(append(dst, digits[:point]...), '.'), digits[point:]...)
}

// jsonLength is the length of the JSON value that b begins with. For other bytes it is some
// number up to their length.
func jsonLength(b []byte) int {
	if n := jsonscan.Skip(b, 0); n > 0 {
		return n
	}
	return len(b)
}

// VariantFields yields the keys of an object, in their quotes, and its values. It yields nothing
// for any other VARIANT.
func VariantFields(doc []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, member []byte) bool) {
		if len(doc) == 0 || doc[0] != '{' {
			return
		}
		for rest := doc; len(rest) > 1 && rest[1] == '"'; {
			colon := 1 + jsonLength(rest[1:])
			if colon >= len(rest) {
				return
			}
			end := colon + 1 + jsonLength(rest[colon+1:])
			if !yield(rest[1:colon], rest[colon+1:end]) {
				return
			}
			rest = rest[end:]
		}
	}
}

// variantElements yields the elements of an array, and nothing for any other VARIANT.
func variantElements(doc []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if len(doc) == 0 || doc[0] != '[' {
			return
		}
		for rest := doc; len(rest) > 1 && rest[1] != ']'; {
			end := 1 + jsonLength(rest[1:])
			if !yield(rest[1:end]) {
				return
			}
			rest = rest[end:]
		}
	}
}

// VariantElement is an element of an array, counted from 1, or from -1 at its end. It is nil
// if there is none, or if it is null.
func VariantElement(doc []byte, n int64) []byte {
	if n < 0 {
		for range variantElements(doc) {
			n++
		}
		n++
	}
	for element := range variantElements(doc) {
		if n--; n == 0 {
			return unlessNull(element)
		}
	}
	return nil
}

func unlessNull(member []byte) []byte {
	if len(member) == 0 || member[0] == 'n' {
		return nil
	}
	return member
}

// Path leads into a VARIANT, through the keys of objects. It is these keys in their quotes,
// one after the other. The empty one is the whole value.
type Path string

// Child is the path to a member of the object at p.
func (p Path) Child(key string) Path { return Path(AppendQuoted([]byte(p), []byte(key))) }

// Keys yields the keys, in their quotes.
func (p Path) Keys() iter.Seq[string] {
	return func(yield func(string) bool) {
		for rest := []byte(p); len(rest) > 0; {
			n := jsonLength(rest)
			if !yield(string(rest[:n])) {
				return
			}
			rest = rest[n:]
		}
	}
}

// In is the part of doc at p. It is nil if there is none, or if it is null.
func (p Path) In(doc []byte) []byte {
	for len(p) > 0 && doc != nil {
		object := doc
		doc = nil
		for key, member := range VariantFields(object) {
			if len(key) <= len(p) && string(key) == string(p[:len(key)]) {
				doc, p = member, p[len(key):]
				break
			}
		}
	}
	return unlessNull(doc)
}
