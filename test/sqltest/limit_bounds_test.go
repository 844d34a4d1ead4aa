package sqltest

import "testing"

// TestLimitsAreKept: the engine must not drop a LIMIT by too low a bound on the rows below it.
func TestLimitsAreKept(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	const none = " users b ON a.id = b.id AND b.id > 5000"
	for from, want := range map[string]int{
		"users a LEFT JOIN" + none + " WHERE (a.id <> b.id) IS NULL ORDER BY b.id LIMIT 8":           8,
		"users a LEFT JOIN" + none + " LIMIT 8":                                                      8,
		"users a LEFT ANTI JOIN" + none + " LIMIT 8":                                                 8,
		"(SELECT DISTINCT a.id, b.id n FROM users a LEFT JOIN" + none + ") a LIMIT 8":                8,
		"users a WHERE id NOT IN (SELECT id FROM users WHERE id > 5000) LIMIT 8":                     8,
		"users a WHERE NOT EXISTS (SELECT 1 FROM users b WHERE b.id = a.id AND b.id > 5000) LIMIT 8": 8,
		"users a WHERE NOT EXISTS (SELECT 1 FROM users WHERE id > 5000) LIMIT 8":                     8,
		"users a WHERE id > ifnull((SELECT max(id) FROM users WHERE id > 5000), 0) LIMIT 8":          8,
		"users a GROUP BY GROUPING SETS ((id), (id, id + 1)) LIMIT 2500":                             2500,
	} {
		q := r.overManyUsers("SELECT a.id FROM " + from)
		if _, rows := r.all(q); rows.Rows() != want {
			t.Errorf("%s gives %d rows, want %d", q.SQL, rows.Rows(), want)
		}
	}
}
