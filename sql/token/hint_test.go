package token

import (
	"bytes"
	"testing"
)

var hintCases = map[string]string{
	"SELECT 1": "",
	"SELECT 2*3, /*+ ORDERED, m( 5 ) f((a) b) g(1 */ /*+ x y */":       "ORDERED:;m:5;f:(a) b;g:1;x:;",
	"SELECT /*+ SET_VAR(a='x' b=on c=1) */ 1":                          "a:x;b:on;c:1;",
	"SELECT /*+ SET_VAR(a=57) */ 1":                                    "a:57;",
	"/*+set_var( a = 'x, y' , `b`=on,\"c\"=\"\" )*/ SELECT 1":          "a:x, y;b:on;c:;",
	"SELECT /*+ SET_VAR(a=57,58, b=-1) */ 1":                           "a:57,58;b:-1;",
	"SELECT /*+ LEADING(t u) SET_VAR(a=1) SET_VAR(b=2) */ 1":           "LEADING:t u;a:1;b:2;",
	"INSERT INTO t SELECT /* x */ /*+ SET_VAR(a=1) */ * FROM u":        "a:1;",
	"SELECT 1 /**/ /*+*/ /*+ SET_VAR() */ /*+ SET_VAR(a=1 */":          "a:1;",
	"SELECT /*+ SET_VAR(a) SET_VAR(b=) SET_VAR(c 1) */ 1":              "a:a;b:b;c:c 1;",
	"SELECT '/*+ SET_VAR(a=1) */', `/*+ SET_VAR(a=1) */`":              "",
	"SELECT /* SET_VAR(a=1) */ 1 -- /*+ SET_VAR(a=1) */":               "",
	"SELECT # /*+ SET_VAR(a=1) */\n/*+ SET_VAR(b=2) */ 4 /2 - 1":       "b:2;",
	"SELECT /*+ SET_VAR(a=1)":                                          "",
	`SELECT '\' /*+ SET_VAR(a=1) */ ' /*+ SET_VAR(b='unterminated) */`: "b:'unterminated) ;",
}

func TestHints(t *testing.T) {
	for sql, want := range hintCases {
		got := ""
		for _, h := range Hints([]byte(sql), false, 5) {
			got += h.Name + ":" + h.Value + ";"
		}
		if got != want {
			t.Errorf("%s: %q, want %q", sql, got, want)
		}
	}
}

func TestNoHintCostsNoMemory(t *testing.T) {
	sql := []byte("INSERT /* c */ INTO t VALUES (1, '/a/b')")
	if n := testing.AllocsPerRun(10, func() { Hints(sql, false, 5) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func FuzzHints(f *testing.F) {
	for sql := range hintCases {
		f.Add([]byte(sql), false)
	}
	f.Fuzz(func(t *testing.T, sql []byte, noBackslash bool) {
		hints := Hints(sql, noBackslash, 5)
		if len(hints) > 5 || MayHaveHint(sql) != bytes.Contains(sql, hintStart) {
			t.Errorf("%q: hints %v, MayHaveHint %v", sql, hints, MayHaveHint(sql))
		}
	})
}
