package testcluster

import "testing"

func TestAssignmentsWarnOfRounding(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "k INT, d DECIMAL(9,1), i INT", "UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1")
	s.exec("INSERT INTO t VALUES (1, 1, 1)")
	for _, c := range []struct{ statement, warning string }{
		{"INSERT INTO t VALUES (1, 1, 1) ON DUPLICATE KEY UPDATE d = 19.99", "column 'd': the value '19.99'"},
		{"UPDATE t SET d = 2.55 WHERE k = 1", "column 'd': the value '2.55'"},
		{"UPDATE t SET d = 3.55 WHERE i > 0", "column 'd': the value '3.55'"},
		{"UPDATE t SET i = 1.5 WHERE k = 1", "column 'i': the value '1.5'"},
		{"UPDATE t SET d = d + 0.50 WHERE k = 1", ""},
	} {
		s.exec(c.statement)
		s.warned(c.warning)
	}
}
