package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// TestNestedTypes follows ARRAY, MAP, STRUCT and TIME through what TestTypes leaves out: changes
// of rows and of the schema, reads by key, and loads with bad members.
func TestNestedTypes(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	s := connect(t, a.address(""))
	s.run("CREATE DATABASE db")
	s.run("USE db")
	shows := func(stmt, want string) {
		t.Helper()
		var rows []string
		for _, r := range s.run(stmt) {
			rows = append(rows, strings.Join(r, " | "))
		}
		if got := strings.Join(rows, "\n"); got != want {
			t.Errorf("%s:\n%s\nwant:\n%s", stmt, got, want)
		}
	}
	const layout = ` DISTRIBUTED BY HASH(id) BUCKETS 2 PROPERTIES ("replication_num" = "1", "store_row_column" = "true")`
	s.run("CREATE TABLE u (id INT, a ARRAY<INT> NOT NULL DEFAULT [], m MAP<STRING, ARRAY<DATE>>, s STRUCT<x:INT, `y z`:STRING>, t TIME(1)) UNIQUE KEY(id)" + layout)
	create := s.column("SHOW CREATE TABLE u", "Create Table")
	s.run("DROP TABLE u FORCE")
	s.run(create)
	shows("SHOW CREATE TABLE u", "u | "+create)
	shows("SELECT data_type, column_type FROM information_schema.columns WHERE table_name = 'u' AND column_name IN ('m', 't') ORDER BY 1",
		"map | map<text,array<date>>\ntime | time(1)")

	s.run("INSERT INTO u VALUES (1, [1, 1 + 1], {'k': ['2024-2-29']}, struct(1 + 1, upper('b')), '-1:00'), (2, DEFAULT, NULL, NULL, 0)")
	s.run("UPDATE u SET a = array_concat(a, array_map(t -> t + 2 * id, a)), t = addtime(t, '0:0:0.5') WHERE id = 1")
	s.run("DELETE FROM u WHERE a = []")
	s.run("ALTER TABLE u ADD COLUMN b ARRAY<TIME> DEFAULT []")
	shows("SELECT * FROM u WHERE id IN (1, 2)", `1 | [1, 2, 3, 4] | {"k":["2024-02-29"]} | {"x":2, "y z":"B"} | -00:59:59.5 | []`)
	s.refused("SELECT id FROM u WHERE id IN (1, 2) ORDER BY a", 0, "ORDER BY", "array<int>")

	r := mustLoad(t, a.beHTTP, "db", "u", strings.NewReader(`{"id": 3, "a": [3], "s": {"Y Z": "c"}}`+"\n"+`{"id": 4, "m": {"k": ["soon"]}}`),
		"format", "json", "max_filter_ratio", "0.5")
	if r.Filtered != 1 || !strings.Contains(r.FirstErrorMg, `entry 1: element 1: value "soon" is not a valid date`) {
		t.Errorf("a load with a bad member: %+v", r)
	}
	mustLoad(t, a.beHTTP, "db", "u", strings.NewReader("5\t6"), "columns", "id, n, a = array_map((x, y) -> x + y, [n, 7], [0, n - 6]), s = {n, 'd'}")

	s.run("ALTER TABLE u MODIFY COLUMN s STRUCT<x:STRING, renamed:STRING>")
	eventually(t, convergeTime, "the table is rewritten", func() (bool, string) {
		types := s.columnOf("DESC u", "Type")
		return types[3] == "struct<x:text,renamed:text>", fmt.Sprint(types)
	})
	shows("SELECT id, a[-1], s FROM u ORDER BY id", `1 | 4 | {"x":"2", "renamed":"B"}`+"\n"+`3 | 3 | {"x":null, "renamed":"c"}`+"\n"+`5 | 7 | {"x":"6", "renamed":"d"}`)

	s.run(`CREATE TABLE d PROPERTIES ("replication_num" = "1") AS SELECT id, m, coalesce(t, TIME '1:00:00') t FROM u`)
	s.run("DELETE FROM d WHERE m IS NULL AND t = '1:00' AND id > 3")
	shows("SELECT * FROM d ORDER BY t", `1 | {"k":["2024-02-29"]} | -00:59:59.5`+"\n3 | "+null+" | 01:00:00.0")
}
