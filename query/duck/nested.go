package duck

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value"
)

// The engine holds an ARRAY, a MAP or a STRUCT as its canonical text, and a TIME as a BIGINT
// of microseconds. These functions of texts (textFunctions) take them apart and make them,
// by the rules of package value.

// eachToken yields the tokens of the "keys", the "values" or the "distinct" values of a canonical text.
// It reports whether the text is well formed, as far as it was read.
func eachToken(text, part []byte, yield func(token []byte) bool) bool {
	kind := value.Map // a canonical STRUCT reads as one
	if len(text) > 0 && text[0] == '[' {
		kind = value.Array
	}
	var seen map[string]bool
	if string(part) == "distinct" {
		seen = map[string]bool{}
	}
	keys := string(part) == "keys"
	e := value.NewEntries(kind, text)
	for e.Next() {
		token := e.Value
		if keys {
			token = e.Key
		}
		if seen != nil {
			if seen[string(token)] {
				continue
			}
			seen[string(token)] = true
		}
		if !yield(token) {
			break
		}
	}
	return !e.Malformed()
}

// nested_tokens(value, part) has each token after a line feed, which no token contains.
func nestedTokens(c call) {
	var out []byte
	c.eachBytes(func(a [][]byte) ([]byte, bool) {
		out = out[:0]
		ok := eachToken(a[0], a[1], func(token []byte) bool {
			out = append(append(out, '\n'), token...)
			return true
		})
		return out, ok
	})
}

// listFunction is one of a nested value and a part of it, which gives a list.
func listFunction(name string, of mapping.Type, run func(call)) function {
	member := mapping.CreateLogicalType(of)
	defer mapping.DestroyLogicalType(&member)
	f := function{name: name, run: run, args: []mapping.Type{mapping.TypeVarchar, mapping.TypeVarchar}, result: mapping.CreateListType(member)}
	return f.with(ownNulls)
}

// listEntry is where a list lies among the members of its vector.
type listEntry struct{ offset, length uint64 }

// nested_list(value, part) is the list of the tokens.
func nestedList(c call) {
	c.eachList(func(members *textBatch, i int, token []byte) bool {
		members.add(i, token)
		return true
	})
}

// nested_integers(value, part) is the list of the tokens that are BIGINTs, and so leaves out NULLs.
func nestedIntegers(c call) {
	c.eachList(func(members *textBatch, i int, token []byte) bool {
		if string(token) == "null" { // an error would take long
			return false
		}
		n, err := value.ParseInteger(token, value.BigInt)
		*at[int64](members.data, i) = n
		return err == nil
	})
}

// eachList makes a list of each row's tokens. put writes a member of the vector, and reports whether it has.
func (c call) eachList(put func(members *textBatch, i int, token []byte) bool) {
	lists := c.output
	entries := mapping.VectorGetData(lists)
	members := newTextBatch(mapping.ListVectorGetChild(lists))
	size, room := 0, 0
	add := func(token []byte) bool {
		if size == room {
			room = max(2*room, vectorSize)
			members.resize(lists, room)
		}
		if !members.failed && put(members, size, token) {
			size++
		}
		return !members.failed
	}
	c.eachRow(func(row int, a [][]byte) bool {
		first := size
		ok := eachToken(a[0], a[1], add)
		*at[listEntry](entries, row) = listEntry{uint64(first), uint64(size - first)}
		return ok
	})
	members.resize(lists, size)
	members.finish(c)
}

// nested_at(value, digits) is the token of a value by its position, from 1 or from -1 at the end.
func nestedAt(c call) {
	var digits []byte // mostly the same in all rows
	var position int64
	c.eachBytes(func(a [][]byte) (found []byte, ok bool) {
		if !bytes.Equal(digits, a[1]) {
			digits = a[1]
			position = integerOf(digits)
		}
		n := position
		if n < 0 {
			n++
			eachToken(a[0], nil, func([]byte) bool {
				n++
				return true
			})
		}
		eachToken(a[0], nil, func(token []byte) bool {
			n--
			found = token
			ok = n == 0
			return n > 0
		})
		return found, ok
	})
}

// nested_get(map, key) is the token of the value whose key is a token.
func nestedGet(a [][]byte) ([]byte, bool) {
	e := value.NewEntries(value.Map, a[0])
	for e.Next() {
		if bytes.Equal(e.Key, a[1]) {
			return e.Value, true
		}
	}
	return nil, false
}

// nested_find(value, part, token) has the digits of the first position of a token, or is NULL.
func nestedFind(c call) {
	var digits []byte
	c.eachBytes(func(a [][]byte) (_ []byte, found bool) {
		if !bytes.Contains(a[0], a[2]) {
			return nil, false
		}
		position := int64(0)
		eachToken(a[0], a[1], func(token []byte) bool {
			position++
			found = bytes.Equal(token, a[2])
			return !found
		})
		digits = strconv.AppendInt(digits[:0], position, 10)
		return digits, found
	})
}

// nested_plain(token) is the text that a canonical token stands for.
func nestedPlain(a [][]byte) ([]byte, bool) { return value.Unquote(a[0]), !value.IsNullToken(a[0]) }

// nested_token(text, member, zone) is the canonical token of a text as a value of a type,
// which is named as the element of an ARRAY: "int", "map<text,date>". Members that do not
// convert are null. A value that grows too long fails the query.
func nestedToken(c call) { c.eachConverted(true) }

// nested_by_name is nested_token for a document, whose keys never go by their position.
func nestedByName(c call) { c.eachConverted(false) }

func (c call) eachConverted(byPosition bool) {
	// The type and the zone are the same in all rows.
	var shape *value.Shape
	var loc *time.Location
	var failed error
	var token []byte
	c.eachBytes(func(a [][]byte) ([]byte, bool) {
		if shape == nil && failed == nil {
			members := value.Type{Kind: value.Array, Of: string(a[1])}.Members()
			if loc, failed = location(string(a[2])); len(members) == 1 {
				shape = value.ShapeOf(members[0].Type)
			} else {
				failed = fmt.Errorf("function nested_token: %q is not a type", a[1])
			}
		}
		if failed != nil {
			return nil, false
		}
		var err error
		token, err = shape.Append(token[:0], a[0], value.NestedOptions{Loc: loc, ByPosition: byPosition, Lenient: true, Lossy: true})
		if conv, ok := errors.AsType[*value.ConvError](err); ok && conv.Kind == value.TooLong && conv.Type.Length == 0 {
			failed = fmt.Errorf("a value of type %s is longer than %d bytes", conv.Type, value.MaxStringLength)
		}
		return token, err == nil
	})
	if failed != nil {
		c.fail(failed.Error())
	}
}

// nested_json(value, member) is a canonical text as compact JSON. Its type is named as for
// nested_token.
func nestedJSON(c call) {
	var write value.JSONWriter // the type is the same in all rows
	c.eachText(func(a []string) (string, bool) {
		if write == nil {
			write = value.JSONWriterOf(value.Type{Kind: value.Array, Of: a[1]})
		}
		array := write(nil, []byte("["+a[0]+"]"))
		return string(array[1 : len(array)-1]), true
	})
}

// time_micros(text, scale) has the digits of the microseconds of a TIME(scale).
func timeMicros(a []string) (string, bool) {
	scale, _ := strconv.ParseUint(a[1], 10, 8)
	micros, err := value.ParseTime([]byte(a[0]), min(uint8(scale), value.MaxDateTimeScale))
	return strconv.FormatInt(micros, 10), err == nil
}

// engineText is the text of a value that the engine casts to the EngineName of t.
func engineText(t value.Type, text string) string {
	if t.Kind != value.Time {
		return text
	}
	micros, _ := value.ParseTime([]byte(text), t.Scale) // the caller's text is canonical
	return strconv.FormatInt(micros, 10)
}
