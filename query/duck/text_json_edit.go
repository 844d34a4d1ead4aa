package duck

import (
	"fmt"
	"slices"
	"strings"

	"dorisgo/value"
	"dorisgo/value/jsonscan"
)

// json_compact(text) is a document as a JSON column stores it, NULL if it is not valid.
// DuckDB's json() rewrites numbers and escapes, and takes what is not JSON.
func jsonCompact(a []string) (string, bool) { return compactJSON(a[0]) }

func compactJSON(text string) (string, bool) {
	b := []byte(text)
	if !value.ValidJSON(b) {
		return "", false
	}
	return string(value.AppendCompactJSON(nil, b)), true
}

// json_edit(document, verb, path, value) is MySQL's json_set, json_insert, json_replace or
// json_remove for one path. The value is compact JSON.
func editJSON(c call) {
	c.eachText(func(a []string) (string, bool) {
		path, err := jsonPath(a[2])
		if err == nil && a[1] == "remove" && path == nil {
			err = fmt.Errorf("json_remove cannot remove the whole document: %q", a[2])
		}
		if err != nil {
			c.fail(err.Error())
			return "", false
		}
		doc, ok := compactJSON(a[0])
		if !ok {
			return "", false
		}
		return jsonEdit{a[1], a[3]}.apply(doc, path), true
	})
}

func jsonPath(text string) ([]jsonscan.Step, error) {
	steps, ok := jsonscan.ParsePath(text)
	if !ok {
		return nil, fmt.Errorf("%q is not a JSON path such as $.a[0], without wildcards", value.TruncateUTF8([]byte(text), 64))
	}
	return steps, nil
}

type jsonEdit struct{ verb, value string }

// apply changes a compact document. What is not on the path keeps its text.
func (e jsonEdit) apply(doc string, path []jsonscan.Step) string {
	// As in MySQL, anything but an array is its own first element.
	for e.verb != "remove" && len(path) > 0 && path[0] == (jsonscan.Step{}) && doc[0] != '[' {
		path = path[1:]
	}
	if len(path) == 0 {
		if e.verb == "insert" {
			return doc
		}
		return e.value
	}
	step, rest := path[0], path[1:]
	adds := len(rest) == 0 && (e.verb == "set" || e.verb == "insert")
	switch {
	case !step.Member && doc[0] != '[' && adds:
		return "[" + doc + "," + e.value + "]"
	case step.Member && doc[0] != '{', !step.Member && doc[0] != '[':
		return doc
	}
	parts, i, name := jsonParts(doc), step.Index, ""
	if step.Member {
		name = string(value.AppendQuoted(nil, []byte(step.Key))) + ":"
		i = slices.IndexFunc(parts, func(part string) bool {
			key, _ := jsonscan.Unescape(nil, []byte(part[:keyEnd(part)]))
			return string(key) == step.Key
		})
	}
	switch found := i >= 0 && i < len(parts); {
	case !found && adds:
		parts = append(parts, name+e.value)
	case !found:
	case len(rest) == 0 && e.verb == "remove":
		parts = slices.Delete(parts, i, i+1)
	case step.Member:
		start := keyEnd(parts[i]) + len(":")
		parts[i] = parts[i][:start] + e.apply(parts[i][start:], rest)
	default:
		parts[i] = e.apply(parts[i], rest)
	}
	return doc[:1] + strings.Join(parts, ",") + doc[len(doc)-1:]
}

// jsonParts returns the members of a compact object, or the elements of a compact array.
func jsonParts(doc string) (parts []string) {
	for b, i := []byte(doc), 1; i < len(b)-1; {
		end := jsonscan.Skip(b, i)
		if b[end] == ':' {
			end = jsonscan.Skip(b, end+1)
		}
		parts, i = append(parts, doc[i:end]), end+1
	}
	return parts
}

func keyEnd(member string) int { return jsonscan.Skip([]byte(member), 0) }
