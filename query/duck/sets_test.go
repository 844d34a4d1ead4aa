package duck

import (
	"fmt"
	"strings"
	"testing"
)

const setRows = "(SELECT i, i %% 70 AS v, set_call('to_bitmap', CAST(v AS VARCHAR), '', '') AS s FROM range(%d) AS r(i))"

// TestSetAggregates takes each way in which DuckDB passes states, and wants all states destroyed.
func TestSetAggregates(t *testing.T) {
	d, _ := open(t, func(o *Options) { o.Threads, o.MemoryLimitBytes = 2, 64<<20 })
	check := func(distinct, over, clause string) {
		sql := fmt.Sprintf("SELECT count(*) FROM (SELECT set_call('count', bitmap_union(%s s) %s, '', '') AS got, count(DISTINCT v) %[2]s AS want FROM %s %s) WHERE coalesce(got, '0')::INT <> want",
			distinct, over, fmt.Sprintf(setRows, 2500), clause)
		if wrong := single(t, d, &Query{SQL: sql}); wrong > 0 || setBytes.Load() != 0 {
			t.Errorf("%s%s: %d rows are wrong, and %d bytes are left", over, clause, wrong, setBytes.Load())
		}
	}
	for _, clause := range []string{"", "GROUP BY i % 3", "GROUP BY i", "GROUP BY ROLLUP (i // 2048)", ", (VALUES ('a'), ('b')) AS c(k) GROUP BY k"} {
		check("", "", clause)
	}
	for _, window := range []string{"", "PARTITION BY i % 3", "ORDER BY i", "ORDER BY i ROWS BETWEEN 9 PRECEDING AND 1 PRECEDING", "ROWS UNBOUNDED PRECEDING"} {
		check("DISTINCT", "OVER ("+window+")", "")
	}
	err := drain(t.Context(), d, "SELECT bitmap_union(s) FROM "+fmt.Sprintf(setRows, 200_000)+" GROUP BY i")
	if err == nil || !strings.Contains(err.Error(), "(query_memory_limit): "+noMemoryForSets) || setBytes.Load() != 0 {
		t.Errorf("too many groups give %v, and leave %d bytes", err, setBytes.Load())
	}
}

// TestJoinedSets: a join repeats three sets of 500 members in turn, and these are not parsed for each row.
func TestJoinedSets(t *testing.T) {
	d, _ := open(t, func(o *Options) { o.Threads = 1 })
	const rows = 12_000
	joined := fmt.Sprintf(`range(%d) AS r(i) JOIN (SELECT j %% 3 AS k, bitmap_union(set_call('to_bitmap', j::VARCHAR, '', '')) AS s
		FROM range(1500) AS m(j) GROUP BY k) ON k = i %% 3`, rows)
	for _, c := range []struct {
		item string
		want int64
	}{
		{"count(*) FILTER (set_call('contains', s, i::VARCHAR, '')::BOOLEAN)", 1500},
		{"set_call('count', bitmap_union(s), '', '')", 3000},
		{"set_call('count', group_bitmap_xor(s) FILTER (i < 13), '', '')", 500},
	} {
		allocations := testing.AllocsPerRun(1, func() {
			sql := "SELECT sum(n::INT)::BIGINT FROM (SELECT " + c.item + " AS n FROM " + joined + " GROUP BY i % 2)"
			if got := single(t, d, &Query{SQL: sql}); got != c.want {
				t.Errorf("%s is %d, want %d", c.item, got, c.want)
			}
		})
		if allocations > 2*rows {
			t.Errorf("%s takes %v allocations", c.item, allocations)
		}
	}
}
