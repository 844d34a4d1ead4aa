package jsonscan

import (
	"encoding/json"
	"slices"
	"testing"
	"unicode/utf8"
)

// FuzzValue holds the scanner against the standard library.
func FuzzValue(f *testing.F) {
	for _, seed := range []string{` {"a": [1, -2.5e3, true, null], "b": {}} `, `"\ud83d\ude00\n"`, `"\ud83d"`, `"\ude00\ud83d"`, `"\\ud83d\ud83d\ud83d\ude00"`, `[1,]`, `01`, `{"a" 1}`, "\"\t\""} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		start := SkipSpace(b, 0)
		end, _ := Value(b, start, 10_000)
		valid := end >= 0 && SkipSpace(b, end) == len(b)
		if valid != json.Valid(b) {
			t.Fatalf("%q is valid: %t", b, valid)
		}
		if !valid || b[start] != '"' || !utf8.Valid(b) {
			return
		}
		var want string
		got, ok := Unescape(nil, b[start:end])
		if err := json.Unmarshal(b, &want); err != nil || ok == HasHalfSurrogate(b) || ok && string(got) != want {
			t.Errorf("%q is %q (%t), want %q: %v", b, got, ok, want, err)
		}
		if got, ok := Unescape(nil, ReplaceHalfSurrogates(b[start:end])); !ok || string(got) != want {
			t.Errorf("%q is %q after replacing, want %q", b, got, want)
		}
	})
}

func TestParsePath(t *testing.T) {
	key := func(k string) Step { return Step{Member: true, Key: k} }
	for text, want := range map[string][]Step{
		`$`: nil, ` $. `: nil, `$.a.b?`: {key("a"), key("b?")}, `$[ 2 ].[0]`: {{Index: 2}, {}},
		`$."a.\"b"[1]`: {key(`a."b`), {Index: 1}}, `$["a.b"]['c']`: {key("a.b"), key("c")}, `$.""`: {key("")},
	} {
		if got, ok := ParsePath(text); !ok || !slices.Equal(got, want) {
			t.Errorf("%s: %+v, %t", text, got, ok)
		}
	}
	for _, text := range []string{``, `a`, `$a`, `$..a`, `$.*`, `$[*]`, `$[-1]`, `$[1`, `$["a]`, `$."a`, `$[?(@.a)]`, `$.a.`, `$.a [0]`, `$.a"b`} {
		if got, ok := ParsePath(text); ok {
			t.Errorf("%s: %+v", text, got)
		}
	}
}
