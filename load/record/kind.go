package record

import (
	"bytes"
	"strconv"

	"dorisgo/value"
)

// Kind is the type that a sender gives a value.
type Kind uint8

// The kinds. A String may also spell a time. A Document is JSON, which may also spell an array.
const (
	String Kind = iota
	Float
	Integer
	Unsigned
	Boolean
	Document
)

var kinds = [...]struct{ name, column string }{
	String:   {"a string", "STRING"},
	Float:    {"a float", "DOUBLE"},
	Integer:  {"an integer", "BIGINT"},
	Unsigned: {"an unsigned integer", "DECIMAL(20,0)"},
	Boolean:  {"a boolean", "BOOLEAN"},
	Document: {"a document", "VARIANT"},
}

// String names the kind in a sentence.
func (k Kind) String() string { return kinds[k].name }

// Fits reports whether a column of a type takes values of the kind. It looks at no value, so
// that a sender's mistake shows with the first row, and not with the first that has a fraction.
func (k Kind) Fits(t value.Type) bool {
	whole := k == Integer || k == Unsigned
	switch t.Kind {
	case value.Boolean:
		return k == Boolean
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt, value.LargeInt:
		return whole
	case value.Decimal:
		return whole || k == Float && t.Scale > 0
	case value.Float, value.Double:
		return whole || k == Float
	case value.Variant:
		return true
	}
	return k == String || k == Document
}

// ExactDigits is a length up to which no value Rounds.
const ExactDigits = 15

// Rounds reports whether a value is an integer that would change in a column of type DOUBLE.
func (k Kind) Rounds(text []byte, t value.Type) bool {
	if t.Kind != value.Double || k != Integer && k != Unsigned {
		return false
	}
	digits := string(bytes.TrimLeft(text, "-0"))
	f, err := strconv.ParseFloat(digits, 64)
	return err == nil && strconv.FormatFloat(f, 'f', 0, 64) != digits
}
