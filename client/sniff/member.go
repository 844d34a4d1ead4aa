package sniff

import (
	"bytes"
	"encoding/json"
	"iter"

	"dorisgo/value/jsonscan"
)

// member is a key of an object with its value, as that is written.
type member struct {
	key, value []byte
	// end is where the value ends in the object.
	// keyAt and keyEnd are where the key is written, with its quotes.
	end, keyAt, keyEnd int
	// first says that it begins an object.
	first bool
}

// members yields the members of the objects at the start of b, until the text no longer looks like an object.
// It does not check values, so a NaN or a raw tab hides no later key.
func members(b []byte) iter.Seq[member] {
	return func(yield func(member) bool) {
		at := jsonscan.SkipSpace(b, 0)
		for before := byte('{'); at < len(b) && b[at] == before; {
			key := jsonscan.SkipSpace(b, at+1)
			keyEnd := jsonscan.Skip(b, key)
			colon := jsonscan.SkipSpace(b, keyEnd)
			if keyEnd == key || b[key] != '"' || colon == len(b) || b[colon] != ':' {
				return
			}
			start := jsonscan.SkipSpace(b, colon+1)
			end := jsonscan.Skip(b, start)
			if end == start || !yield(member{unquoted(b[key:keyEnd]), b[start:end], end, key, keyEnd, before == '{'}) {
				return
			}
			if at, before = jsonscan.SkipSpace(b, end), ','; at < len(b) && b[at] == '}' {
				at, before = jsonscan.SkipSpace(b, at+1), '{'
			}
		}
	}
}

// unquoted is the text of a string, and any other value as it is.
func unquoted(value []byte) []byte {
	if value[0] != '"' {
		return value
	}
	if bytes.IndexByte(value, '\\') >= 0 {
		var text string
		if json.Unmarshal(value, &text) == nil {
			return []byte(text)
		}
	}
	return value[1 : len(value)-1]
}
