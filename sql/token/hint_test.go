package token

import "testing"

var hintCases = map[string]string{
	"SELECT 1":                      "",
	"SELECT /*+ SET_VAR(a=57) */ 1": "a:57;",
	"/*+set_var( a = 'x, y' , `b`=on,\"c\"=\"\" )*/ SELECT 1":          "a:x, y;b:on;c:;",
	"SELECT /*+ SET_VAR(a=57,58, b=-1) */ 1":                           "a:57,58;b:-1;",
	"SELECT /*+ LEADING(t u) SET_VAR(a=1) SET_VAR(b=2) */ 1":           "a:1;b:2;",
	"INSERT INTO t SELECT /* x */ /*+ SET_VAR(a=1) */ * FROM u":        "a:1;",
	"SELECT 1 /**/ /*+*/ /*+ SET_VAR() */ /*+ SET_VAR(a=1 */":          "a:1;",
	"SELECT /*+ SET_VAR(a) SET_VAR(b=) SET_VAR(c 1) */ 1":              "a:a;b:b;c:c 1;",
	"SELECT '/*+ SET_VAR(a=1) */', `/*+ SET_VAR(a=1) */`":              "",
	"SELECT /* SET_VAR(a=1) */ 1 -- /*+ SET_VAR(a=1) */":               "",
	"SELECT # /*+ SET_VAR(a=1) */\n/*+ SET_VAR(b=2) */ 4 /2 - 1":       "b:2;",
	"SELECT /*+ SET_VAR(a=1)":                                          "",
	`SELECT '\' /*+ SET_VAR(a=1) */ ' /*+ SET_VAR(b='unterminated) */`: "b:'unterminated) ;",
}

func TestSetVars(t *testing.T) {
	for sql, want := range hintCases {
		got := ""
		for name, value := range SetVars([]byte(sql), false) {
			got += name + ":" + value + ";"
		}
		if got != want {
			t.Errorf("%s: %q, want %q", sql, got, want)
		}
	}
}

func FuzzSetVars(f *testing.F) {
	for sql := range hintCases {
		f.Add([]byte(sql), false)
	}
	f.Fuzz(func(t *testing.T, sql []byte, noBackslash bool) {
		for name := range SetVars(sql, noBackslash) {
			if !MayHaveHint(sql) {
				t.Errorf("%q has no hint, and sets %s", sql, name)
			}
		}
	})
}
