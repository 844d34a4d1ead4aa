package json

import "dorisgo/value/jsonscan"

// maxDepth is how deep values may be nested.
const maxDepth = 256

// value is a JSON value in the source: its bytes, and what it is by their first.
type value struct {
	raw []byte
	// escaped strings have backslashes.
	escaped bool
}

func (v value) kind() byte {
	if len(v.raw) == 0 {
		return 0
	}
	return v.raw[0]
}

// text is that of a string, and empty for any other value.
func (v value) text() string {
	if v.kind() != '"' {
		return ""
	}
	text, _ := jsonscan.Unescape(nil, v.raw) // a damaged name matches nothing
	return string(text)
}

// memberAt reads the member at i of an object that was checked. end is behind its value.
func memberAt(b []byte, i int) (key, val value, end int) {
	keyEnd, start, escaped := jsonscan.Key(b, i)
	key = value{b[i:keyEnd], escaped}
	end, escaped = jsonscan.Value(b, start, maxDepth)
	return key, value{b[start:end], escaped}, end
}
