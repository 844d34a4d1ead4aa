package bulk

import (
	"bytes"
	"fmt"
	"math"
	"unicode/utf8"

	"dorisgo/value"
	"dorisgo/value/jsonscan"
)

// messageKeys are where shippers put the text of a log line. The first that has a string counts.
var messageKeys = []string{"message", "log", "msg"}

// messageRank is lower for a better name. Names in another case, such as journald's MESSAGE, follow all
// of messageKeys, and any other name has noMessage.
func messageRank(name []byte) int {
	for i, key := range messageKeys {
		switch {
		case len(name) != len(key):
		case string(name) == key:
			return i
		case bytes.EqualFold(name, []byte(key)):
			return len(messageKeys) + i
		}
	}
	return noMessage
}

const noMessage = math.MaxInt

// member is a part of a JSON object. key and value are tokens, and name is key without quotes and escapes.
type member struct{ name, key, value []byte }

// eachMember walks a text, and reports whether it is one JSON object. It does not check the characters.
func eachMember(text []byte, do func(member)) bool {
	at := jsonscan.SkipSpace(text, 0)
	if at == len(text) || text[at] != '{' {
		return false
	}
	at = jsonscan.SkipSpace(text, at+1)
	for more := at < len(text) && text[at] != '}'; more; {
		keyEnd, start, escaped := jsonscan.Key(text, at)
		if start < 0 {
			return false
		}
		end, _ := jsonscan.Value(text, start, value.MaxJSONDepth-1)
		if end < 0 {
			return false
		}
		m := member{text[at+1 : keyEnd-1], text[at:keyEnd], text[start:end]}
		if escaped {
			m.name = value.Unquote(m.key)
		}
		do(m)
		at = jsonscan.SkipSpace(text, end)
		if more = at < len(text) && text[at] == ','; more {
			at = jsonscan.SkipSpace(text, at+1)
		}
	}
	return at < len(text) && text[at] == '}' && jsonscan.SkipSpace(text, at+1) == len(text)
}

// repaired has U+FFFD for each half of an emoji, and for bytes that are not UTF-8.
func repaired(doc []byte) []byte {
	if !utf8.Valid(doc) {
		doc = bytes.ToValidUTF8(doc, []byte("\uFFFD"))
	}
	return jsonscan.ReplaceHalfSurrogates(doc)
}

// sameToken reports whether two texts begin at the same place in memory.
func sameToken(a, b []byte) bool { return len(a) > 0 && len(b) > 0 && &a[0] == &b[0] }

// document has the tokens that the columns of every table come from.
type document struct {
	text    []byte
	message member
	// stamp has no value if micros is the time of arrival. doubtful is a field named time that was not taken.
	stamp    member
	doubtful []byte
	micros   int64
	badStamp bool
}

// parse reads a text in one pass, and reports whether it is a JSON object. It shows the members to c, unless that is nil.
func (d *document) parse(text []byte, now int64, c *Columns) bool {
	*d = document{text: text, micros: now}
	rank, best, explicit := noMessage, likely, false
	ok := eachMember(text, func(m member) {
		switch string(m.name) {
		case "@timestamp":
			if !value.IsNullToken(m.value) && string(m.value) != unsetTime {
				d.stamp, explicit = m, true
			}
		case "timestamp", "time", "timereported":
			if explicit {
				break
			}
			if micros, sure := guessTime(string(m.name), m.value, now); sure >= best {
				d.stamp, d.micros, best = m, micros, sure
			} else if string(m.name) == "time" {
				d.doubtful = m.value
			}
		default:
			if i := messageRank(m.name); i < rank && m.value[0] == '"' {
				rank, d.message = i, m
			}
		}
		if c != nil {
			c.collect(m.name, m.value)
		}
	})
	if explicit {
		micros, valid := timestamp(d.stamp.value)
		d.micros, d.badStamp = micros, !valid
	}
	return ok
}

// appendRest appends the document without its message and that member's comma.
func (d *document) appendRest(dst []byte) []byte {
	m := &d.message
	before, after := d.text[:cap(d.text)-cap(m.key)], d.text[cap(d.text)-cap(m.value)+len(m.value):]
	before, cut := bytes.CutSuffix(bytes.TrimSpace(before), []byte(","))
	if !cut {
		after = bytes.TrimPrefix(bytes.TrimSpace(after), []byte(","))
	}
	return append(append(dst, before...), after...)
}

func (d *document) stampReason() string {
	return fmt.Sprintf("column_name[time], the @timestamp %.40q is neither a time in ISO 8601 nor milliseconds since 1970", value.Unquote(d.stamp.value))
}
