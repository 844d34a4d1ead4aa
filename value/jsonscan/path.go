package jsonscan

import (
	"strconv"
	"strings"
)

// Step leads to the member of an object that has Key, or else to an element of an array.
type Step struct {
	Member bool
	Key    string
	Index  int
}

// ParsePath reads $ and steps such as .key, ."key", ["key"] and [0]. It refuses wildcards and filters.
func ParsePath(text string) (steps []Step, ok bool) {
	rest, ok := strings.CutPrefix(strings.TrimSpace(text), "$")
	if rest == "." { // how Doris writes the whole value
		return nil, ok
	}
	for ok && rest != "" {
		var step Step
		switch {
		case strings.HasPrefix(rest, ".["): // Doris writes that too
			step, rest, ok = bracketStep(rest[2:])
		case rest[0] == '[':
			step, rest, ok = bracketStep(rest[1:])
		case rest[0] == '.':
			step, rest, ok = dotStep(rest[1:])
		default:
			ok = false
		}
		steps = append(steps, step)
	}
	return steps, ok
}

func dotStep(s string) (_ Step, rest string, ok bool) {
	if strings.HasPrefix(s, `"`) {
		end, _ := String([]byte(s), 0)
		if end < 0 {
			return Step{}, "", false
		}
		key, ok := Unescape(nil, []byte(s[:end]))
		return Step{Member: true, Key: string(key)}, s[end:], ok
	}
	end := strings.IndexAny(s, ".[")
	if end < 0 {
		end = len(s)
	}
	return Step{Member: true, Key: s[:end]}, s[end:], end > 0 && !strings.ContainsAny(s[:end], "*")
}

func bracketStep(s string) (_ Step, rest string, ok bool) {
	if strings.HasPrefix(s, `"`) || strings.HasPrefix(s, "'") {
		key, rest, ok := strings.Cut(s[1:], s[:1]+"]")
		return Step{Member: true, Key: key}, rest, ok
	}
	number, rest, ok := strings.Cut(s, "]")
	n, err := strconv.Atoi(strings.TrimSpace(number))
	return Step{Index: n}, rest, ok && err == nil && n >= 0
}
