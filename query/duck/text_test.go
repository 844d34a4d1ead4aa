package duck

import "testing"

// TestTextFunctions: every argument may be NULL, over several vectors.
func TestTextFunctions(t *testing.T) {
	d, _ := open(t)
	for _, sql := range []string{
		`SELECT count(*) FROM range(5000) t(x) WHERE conv(CASE WHEN x % 3 > 0 THEN x::VARCHAR END, '10', CASE WHEN x % 5 > 0 THEN '16' END)
			IS DISTINCT FROM CASE WHEN x % 3 > 0 AND x % 5 > 0 THEN hex(x) END`,
		`SELECT count(*) FROM range(5000) t(x) WHERE ip_text(ip_hex('10.0.' || x // 256 || '.' || x % 256)) IS DISTINCT FROM '10.0.' || x // 256 || '.' || x % 256`,
		`SELECT count(*) FROM range(5000) t(x) WHERE ip_text(ip_hex('2001:db8::' || CASE WHEN x % 7 > 0 THEN lower(hex(x)) END)) IS DISTINCT FROM '2001:db8::' || CASE WHEN x % 7 > 0 THEN lower(hex(x)) END`,
		`SELECT count(*) FROM (VALUES (ip_hex('x')), (ip_hex('fe80::1%eth0')), (ip_hex('')), (ip_text('zz')), (ip_text('00')), (conv('1', 'x', '10')), (conv('1', '1', '10')), (convert_zone('2024-01-01 00:00:00', 'UTC', 'x'))) t(x) WHERE x IS NOT NULL`,
		`SELECT count(*) FROM (SELECT TIMESTAMP '2024-03-31 00:30:00.25' + to_minutes(x) AS ts FROM range(5000) t(x))
			WHERE CAST(convert_zone(ts::VARCHAR, '+00:00', 'Europe/Berlin') AS TIMESTAMP) <> ts + to_hours(CASE WHEN ts < TIMESTAMP '2024-03-31 01:00:00' THEN 1 ELSE 2 END)`,
	} {
		if n := single(t, d, &Query{SQL: sql}); n != 0 {
			t.Errorf("%d rows are wrong: %s", n, sql)
		}
	}
}

func TestIncludesGivesUp(t *testing.T) {
	list := []byte(`["a","b","c"]`)
	for left, want := range map[comparisons]bool{7: true, 6: false} {
		if got := left.includes(list, list); got != want || (left >= 0) != want {
			t.Errorf("includes is %t with %d comparisons left, want %t", got, left, want)
		}
	}
}
