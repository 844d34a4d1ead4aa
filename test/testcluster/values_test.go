package testcluster

import (
	"strings"
	"testing"
)

func TestValuesAreStoredOrRefused(t *testing.T) {
	t.Parallel()
	runScript(t, "testdata/values.txt")
}

func TestLoadsStoreOrRefuseValues(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 1)
	s := connect(t, c, 0)
	s.exec("CREATE DATABASE d")
	s.exec("USE d")
	s.exec(`CREATE TABLE t (k INT PRIMARY KEY, s TEXT, r DOUBLE, n INT, y YEAR, w DECIMAL(65,30)) PROPERTIES ("on_duplicate_key" = "replace")`)
	// An empty want is a bad row.
	for _, l := range []struct{ field, columns, want string }{
		{"x", "x, r = 1 / 0", ""},
		{"x", "x, r = log(0)", ""},
		{"x", "x, s = concat(x, CAST('x' AS INT))", ""},
		{"x", "x, s = left(x, 'x')", ""},
		{"x", "x, s = elt(x, 'a')", ""},
		{"x", "x, n = json_length(x)", ""},
		{"x", "x, s = unhex(x)", ""},
		{"x", "x, s = array_map(e -> CAST(e AS INT), [x])", ""},
		{"x", "x, s = map_apply((k, v) -> (k, CAST(v AS INT)), map(1, x))", ""},
		{"x", "x, s = char(x)", ""},
		{"1e308", "x, r = array_sum([CAST(x AS DOUBLE), 1e308])", ""},
		{"65", "x, s = concat(char(x), array_sum([CAST(x AS DOUBLE)]))", "A65"},
		{"9999999", "x, s = sec_to_time(x)", ""},
		{"1e300", "x, r = x * x", ""},
		{"1e300", "x, s = x * x", ""},
		{"0.1234567890123456789", "w", ""},
		{"x", "x, s = concat(x, ifnull(1 / nullif(0, 0), '!'))", "x!"},
		{"7", "x, s = elt(x, 'a'), n = 1", "1"},
		{"inf", "x, r = x * 2, n = 1", "1"},
		{"5", "x, n = CAST(x AS INT) / 2", "3"},
		{"99", "y", "1999"},
		{"2.0", "y", "2002"},
		{"6.7e+01", "y", "2067"},
		{"2.5", "y", ""},
		{"00", "y", "2000"},
		{"0", "y", "0"},
		{"4", "x, y = x + 20", "2024"},
	} {
		reply := c.askLoadAPI(t, "t/_stream_load", "1\t"+l.field, "columns", "k, "+l.columns)
		if l.want == "" {
			if !strings.Contains(reply, "cannot convert") {
				t.Errorf("%s of %s: %s", l.columns, l.field, reply)
			}
		} else if got := s.text("SELECT concat_ws('', s, n, y) FROM t"); got != l.want {
			t.Errorf("%s of %s: stored %s, want %s, after %s", l.columns, l.field, got, l.want, reply)
		}
	}
}
