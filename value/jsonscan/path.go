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
// As in MySQL, ."key" is a JSON string, and a key with blanks must be quoted.
func ParsePath(text string) (steps []Step, ok bool) { return parsePath(text, sqlKey) }

// ParseLoadPath is ParsePath for the paths of loads. Their keys may have blanks, and have no escapes.
func ParseLoadPath(text string) (steps []Step, ok bool) { return parsePath(text, loadKey) }

func parsePath(text string, dotKey func(string) (key, rest string, ok bool)) (steps []Step, ok bool) {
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
			step.Member = true
			step.Key, rest, ok = dotKey(rest[1:])
		default:
			ok = false
		}
		steps = append(steps, step)
	}
	return steps, ok
}

func sqlKey(s string) (key, rest string, ok bool) {
	if !strings.HasPrefix(s, `"`) {
		return bareKey(s, "*\" \t\n\f\r")
	}
	end := 1
	for ; end < len(s) && s[end] != '"'; end++ {
		if s[end] == '\\' {
			end++
		}
	}
	// Only the key is copied, since a path may have many.
	end, _ = String([]byte(s[:min(end+1, len(s))]), 0)
	if end < 0 {
		return "", "", false
	}
	text, ok := Unescape(nil, []byte(s[:end]))
	return string(text), s[end:], ok
}

func loadKey(s string) (key, rest string, ok bool) {
	if !strings.HasPrefix(s, `"`) {
		return bareKey(s, "*?")
	}
	return strings.Cut(s[1:], `"`)
}

func bareKey(s, refused string) (key, rest string, ok bool) {
	end := strings.IndexAny(s, ".[")
	if end < 0 {
		end = len(s)
	}
	return s[:end], s[end:], end > 0 && !strings.ContainsAny(s[:end], refused)
}

func bracketStep(s string) (_ Step, rest string, ok bool) {
	if strings.HasPrefix(s, `"`) || strings.HasPrefix(s, "'") {
		key, rest, ok := strings.Cut(s[1:], s[:1]+"]")
		return Step{Member: true, Key: key}, rest, ok && !strings.Contains(key, s[:1])
	}
	number, rest, ok := strings.Cut(s, "]")
	n, err := strconv.Atoi(strings.TrimSpace(number))
	return Step{Index: n}, rest, ok && err == nil && n >= 0
}
