package sqltest

import "testing"

// TestFiltersOnSums: the engine must not decide a filter by too low a bound on the rows of a sum.
func TestFiltersOnSums(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	const none = " users b ON a.id = b.id AND b.id > 5000"
	for sums, want := range map[string]string{
		"sum(a.id) s FROM users a LEFT JOIN" + none + " GROUP BY a.id HAVING s > 5":                                            "1994",
		"sum(a.id) s FROM users a LEFT JOIN" + none + " GROUP BY a.id HAVING s <= 5":                                           "6",
		"sum(a.id) s FROM users a LEFT ANTI JOIN" + none + " HAVING s > 5":                                                     "1",
		"sum(id) s FROM users WHERE id NOT IN (SELECT id FROM users WHERE id > 5000) HAVING s > 5":                             "1",
		"sum(-a.id * 1.5) s FROM users a LEFT JOIN" + none + " HAVING s < -5":                                                  "1",
		"count(*) n FROM users a LEFT JOIN" + none + " HAVING n > 5":                                                           "1",
		"sum(1) s FROM users FULL JOIN (SELECT 7000 n) x ON n = id HAVING s > 2000":                                            "1",
		"sum(id) s FROM (SELECT id FROM users GROUP BY GROUPING SETS ((id), (id, id + 1), (id, id + 2))) x HAVING s > 5000000": "1",
	} {
		q := r.overManyUsers("SELECT count(*) FROM (SELECT " + sums + ") sums")
		if _, rows := r.all(q); textRows(rows)[0] != want {
			t.Errorf("%s gives %s, want %s", q.SQL, textRows(rows)[0], want)
		}
	}
}

// TestSumsBeyond64Bits: too low a bound on the rows must not make the engine add in 64 bits either.
func TestSumsBeyond64Bits(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	const unmatched = " FROM users a LEFT JOIN users b ON a.id = b.id AND b.id > 5000"
	const sets = " FROM (SELECT id FROM users GROUP BY GROUPING SETS ((id), (id, id + 1), (id, id + 2))) x"
	for sum, want := range map[string]string{
		"sum(a.id * 100000000000000)" + unmatched:             "199900000000000000000",
		"sum(a.id * -100000000000000)" + unmatched:            "-199900000000000000000",
		"sum(if(a.id > 0, 90000000000000.25, 0))" + unmatched: "179910000000000499.75",
		"sum(id * 2000000000000)" + sets:                      "11994000000000000000",
	} {
		q := r.overManyUsers("SELECT " + sum)
		if _, rows := r.all(q); textRows(rows)[0] != want {
			t.Errorf("%s gives %s, want %s", q.SQL, textRows(rows)[0], want)
		}
	}
}
