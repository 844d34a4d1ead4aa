package duck

import "testing"

func TestSeededRandom(t *testing.T) {
	d, _ := open(t)
	for sql, want := range map[string]int64{
		// The same sequence again, whatever else the statement has.
		`SELECT count(*) FROM (SELECT seeded_random(7) AS x, seeded_random(7) AS y FROM range(5000)) WHERE x <> y`: 0,
		`SELECT count(DISTINCT seeded_random(7)) FROM range(5000)`:                                                 5000,
		`SELECT count(*) FROM (SELECT seeded_random(7) AS x, seeded_random(8) AS y FROM range(5000)) WHERE x = y`:  0,
		`SELECT count(*) FROM range(5000) WHERE seeded_random(7) NOT BETWEEN 0 AND 0.9999999999999999`:             0,
		`SELECT CAST(round(10 * avg(seeded_random(7))) AS BIGINT) FROM range(100000)`:                              5,
	} {
		for range 2 {
			if got := single(t, d, &Query{SQL: sql}); got != want {
				t.Errorf("%s: %d, want %d", sql, got, want)
			}
		}
	}
}

// TestVolatileWindowKeys runs windows whose keys draw or can fail. Chance fails none of these in 10^15 runs.
func TestVolatileWindowKeys(t *testing.T) {
	d, _ := open(t)
	const numbered = `(SELECT range AS n, row_number() OVER (ORDER BY random()) - 1 AS r FROM range(5000))`
	for _, sql := range []string{
		`SELECT count_if(n = r) < 50 AND count(DISTINCT r) = 5000 FROM ` + numbered,
		`SELECT count_if(a.n = b.n) < 50 FROM ` + numbered + ` a JOIN ` + numbered + ` b USING (r)`,
		`SELECT count_if(a <> b) = 0 FROM (SELECT row_number() OVER (ORDER BY random()) a, (SELECT 1), rank() OVER (ORDER BY random()) b FROM range(5000))`,
		`SELECT count(*) = 400 AND sum(r) = 400 AND max(n) > 400 FROM (SELECT range n, row_number() OVER (PARTITION BY range % 400 ORDER BY random()) r FROM range(5000)
			QUALIFY row_number() OVER (PARTITION BY range % 400 ORDER BY random()) = 1)`,
		`SELECT count(*) = 5000 AND min(c) > 2000 AND max(c) < 3000 FROM (SELECT count(*) OVER (PARTITION BY random() < 0.5) c FROM range(5000))`,
		`SELECT max(r) > 4990 FROM (SELECT rank() OVER (ORDER BY random() - random()) r FROM range(5000))`,
		`SELECT max(r) > 4990 FROM (SELECT rank() OVER (ORDER BY CAST(uuid() AS VARCHAR)) r FROM range(5000))`,
		`SELECT max(r) > 4990 FROM (SELECT rank() OVER (ORDER BY list_transform([range], lambda x: random())[1]) r FROM range(5000))`,
		`SELECT max(r) > 4990 FROM (SELECT rank() OVER (ORDER BY CASE WHEN range % 2 = 0 THEN random() ELSE -random() END) r FROM range(5000))`,
		`SELECT max(r) > 4990 FROM (SELECT rank() OVER (ORDER BY CASE WHEN random() < 0.5 THEN -ln(random()) ELSE random() END) r FROM (SELECT NULL AS a FROM range(5000)))`,
		`SELECT max(r) > 4990 FROM (SELECT rank() OVER (ORDER BY random()) r FROM (SELECT 1 AS a FROM range(5000)))`,
		`SELECT count(DISTINCT a) <= 2 AND count_if(a <> b) = 0 FROM (SELECT count(*) OVER (PARTITION BY random() < 0.5) a, sum(1) OVER (PARTITION BY random() < 0.5) b FROM range(5000))`,
		`SELECT max(r) = 50 FROM (SELECT rank() OVER (ORDER BY -ln(random())) r FROM (SELECT rank() OVER (ORDER BY -random()) n FROM range(5000)) GROUP BY n % 50)`,
		`SELECT min(c) > 2000 AND max(c) < 3000 FROM (SELECT count(*) OVER (PARTITION BY list_transform([range], lambda x: random() < 0.5)[1]) c FROM range(5000))`,
		`SELECT rank() OVER (ORDER BY -random()) = 1`,
		`SELECT max(r) = 1 FROM (SELECT count(*), rank() OVER (ORDER BY random()) r FROM range(50))`,
		`SELECT max(r) = 50 FROM (SELECT rank() OVER (ORDER BY count(*) + random()) r FROM range(5000) GROUP BY range % 50)`,
		`SELECT list(n ORDER BY r) = (SELECT list(range ORDER BY x) FROM (SELECT range, seeded_random(7) x FROM range(50)))
			FROM (SELECT range n, rank() OVER (ORDER BY seeded_random(CAST(7 AS BIGINT))) r FROM range(50))`,
		`SELECT max(r) = 50 FROM (SELECT rank() OVER (ORDER BY CASE WHEN range < 0 THEN error('no') ELSE range END) r FROM range(50))`,
		`SELECT max(r) = 1 FROM (SELECT rank() OVER (ORDER BY COALESCE(error(CASE WHEN range < 0 THEN 'no' END), 1)) r FROM range(50))`,
		`SELECT max(r) = 50 FROM (SELECT rank() OVER (ORDER BY CASE WHEN length('it''s ) random()') = 15 THEN "uuid() (" + random() END) r FROM range(50) t("uuid() ("))`,
	} {
		if single(t, d, &Query{SQL: `SELECT CAST((` + sql + `) AS BIGINT)`}) != 1 {
			t.Errorf("false: %s", sql)
		}
	}
	var err error
	for _, err = range d.Blocks(t.Context(), &Query{SQL: `SELECT rank() OVER (ORDER BY CASE WHEN range = 7 THEN error('not ' || range) ELSE range END) FROM range(50)`}) {
	}
	if err == nil || err.Error() != "not 7" {
		t.Errorf("a key that fails: %v", err)
	}
}
