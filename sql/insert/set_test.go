package insert

import (
	"strings"
	"testing"
)

func TestSetAsValues(t *testing.T) {
	for _, tc := range []struct{ sql, want, err string }{
		{sql: "set a=1", want: "(`a`) VALUES (1)"},
		{sql: "with label l SET `a b` = concat('x,', (?)) -- c\n, c = default; ", want: "with label l (`a b`, `c`) VALUES (concat('x,', (?)), default)"},
		{sql: "set", err: "identifier"},
		{sql: "set a", err: "'='"},
		{sql: "set a=,b=1", err: "expression"},
		{sql: "set a=(1", err: "expression"},
		{sql: "set a=1),(2", err: "mismatched input ')'"},
		{sql: "set a=1; select 1", err: "mismatched input ';'"},
		{sql: "set a=1 on duplicate key update a=2", want: "(`a`) VALUES (1) on duplicate key update a=2"},
	} {
		const head = "insert into t "
		switch p, err := Prepare([]byte(head+tc.sql), false); {
		case err != nil && (tc.err == "" || !strings.Contains(err.Error(), tc.err)):
			t.Errorf("%s: %v, want %q", tc.sql, err, tc.err)
		case err == nil && string(p.SQL) != head+tc.want:
			t.Errorf("%s: got %s", tc.sql, p.SQL)
		}
	}
}
