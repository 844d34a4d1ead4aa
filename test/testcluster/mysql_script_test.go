package testcluster

import "testing"

// TestAsInMySQL runs views, counters and computed values for which MySQL is the reference.
func TestAsInMySQL(t *testing.T) {
	t.Parallel()
	runScript(t, "testdata/mysql.txt")
}
