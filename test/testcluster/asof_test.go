package testcluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// asofRow has two keys and a time, each -1 for NULL.
type asofRow struct{ k, tag, minute int }

func (r asofRow) String() string {
	fields := []string{fmt.Sprint(r.k), fmt.Sprintf("'%d'", r.tag), fmt.Sprintf("'2025-01-01 %d:%d:00'", r.minute/60, r.minute%60)}
	for i, n := range []int{r.k, r.tag, r.minute} {
		if n < 0 {
			fields[i] = "NULL"
		}
	}
	return strings.Join(fields, ", ")
}

// partner is the index of the nearest row for a comparison, or -1.
func (r asofRow) partner(op string, rows []asofRow) int {
	best, nearest := -1, 0
	for i, o := range rows {
		distance := r.minute - o.minute
		if op[0] == '<' {
			distance = -distance
		}
		matches := min(r.k, r.tag, r.minute, o.minute) >= 0 && r.k == o.k && r.tag == o.tag && (distance > 0 || distance == 0 && len(op) == 2)
		if matches && (best < 0 || distance < nearest) {
			best, nearest = i, distance
		}
	}
	return best
}

// asofQueries tempt the planner to drop rows of r before the match. @ is the join.
var asofQueries = []string{
	"SELECT l.id, r.id FROM @",
	"SELECT l.id, r.id FROM @ WHERE r.v = 1",
	"SELECT l.id, r.id FROM @ WHERE r.id IS NULL OR r.v = 1 AND l.v = 0",
	"SELECT l.id, r.id FROM @ WHERE r.t BETWEEN '2025-01-01 00:20:00' AND '2025-01-01 00:40:00'",
	"SELECT l.id, r.id FROM @ WHERE l.t BETWEEN '2025-01-01 00:20:00' AND '2025-01-01 00:40:00' AND l.k = 1",
	"SELECT l.id, r.id FROM @ WHERE r.v = l.v AND l.v = 2",
	"SELECT l.id, r.id FROM @ JOIN l o ON o.id = r.id WHERE o.id IN (1, 2, 3, 5, 8, 13, 21, 34)",
	"SELECT l.id, r.id FROM @ WHERE r.v IN (SELECT v FROM l WHERE v = 1)",
	"SELECT id FROM l WHERE id IN (SELECT r.id FROM @) AND id IN (1, 2, 3, 5, 8, 13, 21, 34)",
	"SELECT * FROM (SELECT l.id, r.v FROM @) j WHERE v = 1",
	"SELECT j.id, o.id FROM l o JOIN (SELECT l.id, r.v FROM @) j ON j.v = o.id WHERE o.id = 1",
	"SELECT o.id, (SELECT count(*) FROM @ WHERE r.v = o.id) FROM l o WHERE o.id < 3",
	"SELECT l.id, r.id FROM @ ORDER BY l.id LIMIT 9",
	"SELECT l.id, r.id FROM @ ORDER BY r.t DESC, l.id LIMIT 9",
	"SELECT r.k, count(*), count(DISTINCT r.id), max(r.t) FROM @ GROUP BY 1",
}

// TestAsofJoin compares ASOF JOINs on three backends with plain joins on partners that the test has found.
func TestAsofJoin(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 3), 0)
	s.exec("CREATE DATABASE d")
	s.exec("USE d")
	dice, ops := rand.New(rand.NewPCG(1, 0)), []string{">=", ">", "<=", "<"}
	draw := func() asofRow { return asofRow{dice.IntN(5) - 1, dice.IntN(3) - 1, max(dice.IntN(70)-8, -1)} }
	var rights []asofRow
	var ofLeft, ofRight []string
	for range 150 {
		if r := draw(); !slices.Contains(rights, r) {
			rights, ofRight = append(rights, r), append(ofRight, fmt.Sprintf("(%d, %v, %d)", len(rights), r, dice.IntN(3)))
		}
	}
	for id := range 200 {
		l := draw()
		row := fmt.Sprintf("(%d, %v, %d", id, l, dice.IntN(3))
		for _, op := range ops {
			row += fmt.Sprint(", ", l.partner(op, rights))
		}
		ofLeft = append(ofLeft, row+")")
	}
	create := func(name, more, hash string, rows []string) {
		s.exec("CREATE TABLE " + name + " (id INT, k INT, tag VARCHAR(9), t DATETIME, v INT" + more + ") DISTRIBUTED BY HASH(" + hash +
			") BUCKETS 3 PROPERTIES ('replication_num' = '1', 'colocate_with' = '" + hash + "')")
		s.exec("INSERT INTO " + name + " VALUES " + strings.Join(rows, ", "))
	}
	create("l", ", m0 INT, m1 INT, m2 INT, m3 INT", "k", ofLeft)
	create("beside", "", "k", ofRight)
	create("apart", "", "id", ofRight)
	answer := func(query, join string) []string {
		rows, err := s.rows(strings.ReplaceAll(query, "@", join))
		must(t, err)
		return slices.Sorted(slices.Values(rows))
	}
	for i, query := range asofQueries {
		for j, kind := range []string{"LEFT", "INNER"} {
			op := dice.IntN(len(ops))
			want := answer(query, fmt.Sprintf("l %s JOIN apart r ON r.id = l.m%d", kind, op))
			table := []string{"beside", "apart"}[(i+j)%2]
			join := fmt.Sprintf("l ASOF %s JOIN %s r MATCH_CONDITION(l.t %s r.t) ON l.k = r.k AND r.tag = l.tag", kind, table, ops[op])
			if got := answer(query, join); !slices.Equal(got, want) || len(want) == 0 {
				t.Errorf("%s\nwith %s:\n got %v\nwant %v", query, join, got, want)
			}
		}
	}
}
