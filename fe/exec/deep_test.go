package exec

import (
	"strings"
	"testing"

	"dorisgo/test/effort"
)

// TestTheLargestStatements: a packet full of operators is refused, or done, and the
// process lives on. Go ends it when a stack outgrows its limit.
func TestTheLargestStatements(t *testing.T) {
	effort.Needs(t, effort.Broad)
	_, run := startAsRoot(t)
	must(t, run, "CREATE DATABASE db", "USE db", createT3)
	const packet = 16<<20 - 1000
	full := func(before, again, after string) string {
		return before + strings.Repeat(again, (packet-len(before)-len(after))/len(again)) + after
	}
	cases := []struct {
		name, stmt string
		ok         bool
	}{
		{"a sum", full("SELECT 1", "+1", ""), false},
		{"NOT", full("SELECT ", "NOT ", "1"), false},
		{"signs", full("SELECT ", "- ", "1"), false},
		{"parentheses", full("SELECT ", "(", "1"), false},
		{"OR", full("SELECT 1", " OR 1", ""), false},
		{"UNION", full("SELECT 1", " UNION SELECT 1", ""), false},
		{"in a comment for MySQL", full("SELECT 1 /*!40101 ", "+1", "*/"), false},
		{"a variable", full("SET @a = 1", "+1", ""), false},
		{"a filter", full("SHOW VARIABLES WHERE Value=1", " OR Value=1", ""), false},
		{"parentheses in VALUES", full("INSERT INTO t3(id) VALUES (", "(", "1)"), false},
		{"calls in VALUES", full("INSERT INTO t3(id) VALUES (", "concat(", "1)"), false},
		{"rows", full("INSERT INTO t3(id) VALUES (1)", ",(1)", ""), true},
		{"one long text", full("SELECT '", "x", "'"), true},
		{"a text within calls", full("SELECT "+strings.Repeat("upper(", 400)+"'", "x", "'"+strings.Repeat(")", 400)), false},
	}
	for _, tt := range effort.Sample(cases, 3) {
		if _, err := run(tt.stmt); (err == nil) != tt.ok {
			t.Errorf("%s: %.200v", tt.name, err)
		}
		if _, err := run("SELECT 1"); err != nil {
			t.Fatalf("after %s: %v", tt.name, err)
		}
	}
}
