package value

import (
	"unicode/utf8"

	"dorisgo/value/jsonscan"
)

// MaxJSONDepth is how deep arrays and objects of a JSON value may nest.
const MaxJSONDepth = 100

// TooDeep is the Reason of a ConvError for a value that exceeds it.
const TooDeep = "it nests deeper than 100 levels"

func isTooDeep(b []byte) bool {
	depth, inString := 0, false
	for i := 0; i < len(b) && depth <= MaxJSONDepth; i++ {
		switch c := b[i]; {
		case c == '"':
			inString = !inString
		case inString && c == '\\':
			i++
		case inString:
		case c == '[', c == '{':
			depth++
		case c == ']', c == '}':
			depth--
		}
	}
	return depth > MaxJSONDepth
}

// ValidJSON reports whether b is exactly one JSON value (RFC 8259) in valid
// UTF-8, blanks around, whose escapes of surrogates come in pairs and whose
// nesting stays within MaxJSONDepth. Repeated keys are legal.
func ValidJSON(b []byte) bool {
	end, _ := jsonscan.Value(b, jsonscan.SkipSpace(b, 0), MaxJSONDepth)
	return end >= 0 && jsonscan.SkipSpace(b, end) == len(b) && utf8.Valid(b) && !jsonscan.HasHalfSurrogate(b)
}

// AppendCompactJSON appends valid JSON without the blanks between its tokens,
// the form in which JSON columns keep their values.
func AppendCompactJSON(dst, b []byte) []byte {
	inString := false
	start := 0
	for i := 0; i < len(b); i++ {
		c := b[i]
		switch {
		case inString && c == '\\':
			i++
		case c == '"':
			inString = !inString
		case !inString && jsonscan.IsSpace(c):
			dst = append(dst, b[start:i]...)
			start = i + 1
		}
	}
	return append(dst, b[start:]...)
}
