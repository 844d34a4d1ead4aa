package json

import "testing"

// A path that is misread stores NULL in every row.
func TestKeysOfPaths(t *testing.T) {
	for text, want := range map[string]string{`$.a b`: "a b", `$."dir\name"`: `dir\name`, `$."C:\"`: `C:\`, `$['a"b']`: `a"b`} {
		if p, err := ParsePath(text); err != nil || p.LastKey() != want {
			t.Errorf("%s: %+v, %v", text, p, err)
		}
	}
	for _, text := range []string{`$.a?(@.b)`, `$["a","b"]`, `$.a*`, `$."a`} {
		if p, err := ParsePath(text); err == nil {
			t.Errorf("%s: %+v", text, p)
		}
	}
}
