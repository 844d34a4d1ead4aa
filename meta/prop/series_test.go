package prop

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func FuzzNames(f *testing.F) {
	f.Add("host", "a,b")
	f.Add(" a\t", ",")
	f.Fuzz(func(t *testing.T, a, b string) {
		SplitNames(a)
		names := slices.DeleteFunc([]string{a, b}, func(name string) bool { return name == "" || strings.Contains(name, "`") || !utf8.ValidString(name) })
		if got := SplitNames(JoinNames(names)); !slices.Equal(got, names) {
			t.Errorf("%q became %q", names, got)
		}
	})
}
