package json

import (
	stdjson "encoding/json"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/value/jsonscan"
)

// Path is a compiled JSON path: $, .key, ["key"] and [index].
type Path []jsonscan.Step

// ParsePath compiles a path. Wildcards and filters are refused by name.
func ParsePath(text string) (Path, error) {
	steps, ok := jsonscan.ParseLoadPath(text)
	if !ok {
		return nil, doriserr.New(doriserr.Unsupported, "JSON path %q is not supported: only $, .key, [\"key\"] and [index] are", text)
	}
	return append(Path{}, steps...), nil
}

// ParsePaths reads the jsonpaths header, a JSON array of paths or a single path.
func ParsePaths(header string) ([]Path, error) {
	var texts []string
	if strings.HasPrefix(strings.TrimSpace(header), "$") {
		texts = []string{header}
	} else if err := stdjson.Unmarshal([]byte(header), &texts); err != nil || len(texts) == 0 {
		return nil, doriserr.New(doriserr.BadProperty, "Invalid json path: %s: expected an array of paths", header)
	}
	paths := make([]Path, len(texts))
	for i, text := range texts {
		var err error
		if paths[i], err = ParsePath(text); err != nil {
			return nil, err
		}
	}
	return paths, nil
}

// find follows a path through a checked value. Anything that is not there, null
// on the way included, is not found.
func (p Path) find(v value) (value, bool) {
	for _, st := range p {
		if st.Member {
			v = member(v, st.Key)
		} else {
			v = element(v, st.Index)
		}
	}
	return v, v.raw != nil
}

// member is the last member of a checked object with a key, in its exact case, or the zero value.
func member(v value, key string) (found value) {
	pick(v, []string{key}, &found)
	return found
}

func equalKey(k value, key string) bool {
	if !k.escaped {
		return string(k.raw[1:len(k.raw)-1]) == key
	}
	text, ok := jsonscan.Unescape(nil, k.raw)
	return ok && string(text) == key
}

// element is the zero value if a checked value has no such element.
func element(v value, index int) value {
	all := elementsOf(v)
	e := all.next()
	for ; index > 0 && e.raw != nil; index-- {
		e = all.next()
	}
	return e
}

// LastKey is the key that a path ends with, empty if it ends otherwise.
func (p Path) LastKey() string {
	if len(p) == 0 {
		return ""
	}
	return p[len(p)-1].Key
}

// Keys lists the keys of an object in order. Any other text has none.
func Keys(b []byte) (keys []string) {
	if end, _ := jsonscan.Value(b, 0, maxDepth); end < 0 || b[0] != '{' {
		return nil
	}
	for i := jsonscan.SkipSpace(b, 1); b[i] == '"'; {
		k, _, end := memberAt(b, i)
		if text, ok := jsonscan.Unescape(nil, k.raw); ok {
			keys = append(keys, string(text))
		}
		i = jsonscan.Next(b, end)
	}
	return keys
}
