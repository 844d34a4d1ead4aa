package duck

import (
	"fmt"
	"testing"
)

// TestDigestQuantile allows an estimate the slack of about half the widest centroid.
func TestDigestQuantile(t *testing.T) {
	d, _ := open(t)
	for _, tc := range []struct {
		value string
		slack float64
	}{
		{"i * 7919 % 1024 - 500", 0},
		{"CASE WHEN i % 5 > 0 THEN i % 11 END", 0},
		{"i", 0.006},
		{"exp(hash(i) % 1000003 / 1e5)", 0.006},
		{"CASE WHEN i % 7 < 4 THEN 0 ELSE hash(i) % 1000003 END", 0.006},
	} {
		sql := fmt.Sprintf(`WITH t AS (SELECT i %% 3 AS g, CAST(%s AS DOUBLE) AS v FROM range(30000) AS r(i)) SELECT count(*) FROM (SELECT g FROM t GROUP BY ROLLUP (g) HAVING true`, tc.value)
		for _, level := range []float64{0, 0.01, 0.5, 0.95, 0.999, 1} {
			sql += fmt.Sprintf(" AND digest_quantile(v, %g) BETWEEN quantile_cont(v, %g) - 1e-9 AND quantile_cont(v, %g) + 1e-9", level, max(level-tc.slack, 0), min(level+tc.slack, 1))
		}
		if got := single(t, d, &Query{SQL: sql + ")"}); got != 4 {
			t.Errorf("%s: only %d of 4 groups are right", tc.value, got)
		}
	}
	const edges = `SELECT count(*) FROM (SELECT digest_quantile(v, 0.5) AS m, digest_quantile(v, 0.5) FILTER (v > 0) AS top, digest_quantile(v, 0.5) FILTER (isnan(v)) AS nothing
		FROM unnest(['nan', 'inf', '-1.7e308', '1.7e308', NULL]::DOUBLE[]) AS u(v)) WHERE m = 0 AND top = 1.7e308 AND nothing IS NULL`
	if single(t, d, &Query{SQL: edges}) != 1 {
		t.Error("the extremes of DOUBLE give wrong quantiles")
	}
}

// TestDigestStates merges the states of 100 parts in two steps, as summaries and leaves do.
func TestDigestStates(t *testing.T) {
	d, _ := open(t)
	for value, slack := range map[string]float64{"i * 7919 % 1024 / 7 - 50": 0, "i": 0.006, "exp(hash(i) % 1000003 / 1e5)": 0.006, "CASE WHEN i % 7 < 4 THEN 0 ELSE hash(i) END": 0.006} {
		sql := fmt.Sprintf(`WITH t AS (SELECT i // 1500 AS part, CAST(%s AS DOUBLE) AS v FROM range(150000) AS r(i)),
			parts AS (SELECT part, digest_state(v) AS s FROM t GROUP BY 1), tens AS (SELECT digest_union(s) AS s FROM parts GROUP BY part %% 10)
			SELECT count(*) FROM (SELECT 1 FROM tens HAVING max(length(s)) < 30000`, value)
		for _, level := range []float64{0, 0.5, 0.99, 1} {
			exact := func(level float64) string {
				return fmt.Sprintf("(SELECT quantile_cont(v, %g) FROM t)", min(max(level, 0), 1))
			}
			sql += fmt.Sprintf(" AND digest_merge(s, %g) BETWEEN %s - 1e-9 AND %s + 1e-9", level, exact(level-slack), exact(level+slack))
		}
		if single(t, d, &Query{SQL: sql + ")"}) != 1 {
			t.Errorf("%s: the merged states give a wrong quantile, or are too long", value)
		}
	}
}
