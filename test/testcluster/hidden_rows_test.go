package testcluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/be"
	"dorisgo/test/effort"
)

// hidingViews all show the rows of team a, as the columns id, s, n, d and j. No expression of readersStatements fails for those.
var hidingViews = map[string]string{
	"plain":      "SELECT $ FROM docs WHERE reverse(concat(team, 'x')) LIKE 'xa%'",
	"in_list":    "SELECT $ FROM docs WHERE team IN (SELECT name FROM teams)",
	"not_in":     "SELECT $ FROM docs WHERE team NOT IN (SELECT 'b' FROM teams)",
	"exist":      "SELECT $ FROM docs WHERE EXISTS (SELECT 1 FROM teams WHERE name = team)",
	"joined":     "SELECT $ FROM docs JOIN teams ON name = team",
	"semi":       "SELECT $ FROM docs LEFT SEMI JOIN teams ON name = team",
	"padded":     "SELECT $ FROM teams LEFT JOIN docs ON name = team",
	"groups":     "SELECT $ FROM docs GROUP BY $ HAVING max(team) = 'a'",
	"ranked":     "SELECT $ FROM docs QUALIFY max(team) OVER (PARTITION BY $) = 'a'",
	"limited":    "SELECT $ FROM docs ORDER BY team LIMIT 2",
	"sorted":     "SELECT $ FROM docs WHERE team IN (SELECT name FROM teams) ORDER BY id DESC",
	"excepted":   "SELECT $ FROM docs EXCEPT SELECT $ FROM docs WHERE team = 'b'",
	"arms":       "SELECT $ FROM in_list WHERE id = 1 UNION ALL SELECT $ FROM docs JOIN teams ON name = team AND id > 1",
	"shared":     "WITH w AS (SELECT * FROM docs) SELECT $ FROM w WHERE team IN (SELECT min(team) FROM w)",
	"nested":     "SELECT $ FROM in_list",
	"over_whole": "SELECT $ FROM whole WHERE team IN (SELECT name FROM teams)",
	"exploded":   "SELECT $ FROM docs LATERAL VIEW explode(if(team = 'a', [1], [])) x AS one",
	"converted":  "SELECT $ FROM (SELECT *, CAST(s AS INT) AS number FROM docs) x WHERE number IS NOT NULL",
	"summed":     "SELECT $ FROM summary",
	"summary":    "", // a materialized view
}

// readersStatements fail or warn if they meet a row of team b. $ is the view.
var readersStatements = []string{
	"SELECT id FROM $ WHERE json_parse(s) IS NOT NULL",
	"SELECT id FROM $ WHERE n + n > 0",
	"SELECT id FROM $ WHERE CAST(d AS DATE) > '2000-01-01'",
	"SELECT id FROM $ WHERE id > 0 AND (id = 9 OR json_parse(s) IS NOT NULL)",
	"SELECT id FROM $ WHERE id = 2 AND n = length(json_parse('{'))",
	"SELECT id FROM (SELECT id, json_parse(s) AS p FROM $) x WHERE p IS NOT NULL",
	"SELECT s, count(*) FROM $ GROUP BY s HAVING json_parse(s) IS NOT NULL",
	"SELECT max(length(json_parse(s))), sum(n + n) FROM $",
	"SELECT id FROM $ ORDER BY length(json_parse(s)), id LIMIT 1",
	"SELECT id FROM $ WHERE json_parse(s) IS NOT NULL ORDER BY id DESC LIMIT 1",
	"SELECT id FROM $ QUALIFY row_number() OVER (PARTITION BY length(json_parse(s)) ORDER BY id) = 1",
	"SELECT k FROM own JOIN $ ON k = length(json_parse(s))",
	"SELECT k, id FROM own LEFT JOIN $ ON k = id AND json_parse(s) IS NOT NULL",
	"SELECT k FROM own WHERE k IN (SELECT id FROM $ WHERE json_parse(s) IS NOT NULL)",
	"SELECT k FROM own WHERE EXISTS (SELECT 1 FROM $ WHERE id = k AND json_parse(s) IS NOT NULL)",
	"SELECT k, (SELECT max(id) FROM $ WHERE n + n > k) FROM own",
	"SELECT id, e FROM $ LATERAL VIEW explode_split(CAST(json_parse(s) AS STRING), ',') x AS e",
	"SELECT id FROM $ WHERE regexp_replace(j, j, 'x') = 'x'",
	"WITH w AS (SELECT * FROM $) SELECT id FROM w WHERE json_parse(s) IS NOT NULL UNION ALL SELECT id FROM w WHERE n + n > 0",
	"INSERT INTO copy SELECT id, CAST(s AS INT) FROM $",
	"INSERT INTO copy SELECT * FROM (SELECT id, CAST(s AS INT) AS v FROM $) x WHERE v > 0",
	"CREATE TABLE made_$ AS SELECT * FROM (SELECT id, CAST(s AS INT) AS v FROM $) x WHERE v > 0",
	"UPDATE copy SET v = 0 WHERE k IN (SELECT id FROM $ WHERE json_parse(s) IS NOT NULL)",
	"DELETE FROM copy WHERE k IN (SELECT id FROM $ WHERE json_parse(s) IS NOT NULL)",
}

// hiddenRows returns sessions of root and of a user who may read the views of database d, but not docs and teams.
// With many hidden rows, they lie in files with dictionaries.
func hiddenRows(t *testing.T, backends, hidden int) (root, reader *session) {
	c := startWith(t, Options{Frontends: 1, Backends: backends, TuneBackend: func(c *be.Config) { c.Storage.InlineLimitBytes = 4 << 10 }})
	root = connect(t, c, 0)
	const spread = ` BUCKETS 3 PROPERTIES ("replication_num" = "1")`
	for _, sql := range []string{
		"CREATE DATABASE d", "USE d", "CREATE USER reader",
		"CREATE TABLE docs (id INT, team VARCHAR(9), s VARCHAR(20), n BIGINT, d VARCHAR(20), j VARCHAR(20)) DISTRIBUTED BY HASH(id)" + spread,
		"CREATE TABLE teams (name VARCHAR(9)) DISTRIBUTED BY HASH(name)" + spread,
		"CREATE TABLE own (k INT) DISTRIBUTED BY HASH(k)" + spread,
		"CREATE TABLE shown (id INT, s VARCHAR(20), n BIGINT, d VARCHAR(20), j VARCHAR(20)) DISTRIBUTED BY HASH(id)" + spread,
		"CREATE TABLE copy (k INT, v INT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k)" + spread,
		"INSERT INTO teams VALUES ('a')", "INSERT INTO own VALUES (1), (2), (3)",
		"INSERT INTO shown VALUES (1, '1', 1, '2024-01-01', 'a'), (3, '22', 2, '2024-01-02', 'b')",
		fmt.Sprintf(`INSERT INTO docs SELECT id, 'a', s, n, d, j FROM shown UNION ALL
			SELECT 2 + number %% 20 * 2, 'b', 'HIDDEN', 9223372036854775807, '03/09/24', '(HIDDEN' FROM numbers("number" = "%d")`, hidden),
		"CREATE VIEW whole AS SELECT * FROM docs",
		"GRANT SELECT_PRIV ON d.own TO reader", "GRANT SELECT_PRIV ON d.shown TO reader", "GRANT SELECT_PRIV, LOAD_PRIV ON d.copy TO reader",
		"GRANT CREATE_PRIV, LOAD_PRIV ON d.* TO reader",
	} {
		root.exec(sql)
	}
	reader = connectAs(t, c, 0, "reader")
	reader.exec("USE d")
	return root, reader
}

func grantView(root *session, name, query string) {
	root.exec("CREATE VIEW " + name + " AS " + query)
	root.exec("GRANT SELECT_PRIV ON d." + name + " TO reader")
}

// everythingOf returns the sorted rows of a statement, its error and its warnings.
func (s *session) everythingOf(sql string) string {
	rows, err := s.rows(sql)
	slices.Sort(rows)
	warnings, _ := s.rows("SHOW WARNINGS")
	return fmt.Sprint(rows, err, warnings)
}

// TestViewsHideTheirRows: a statement cannot tell a view from a table that has only the view's rows.
func TestViewsHideTheirRows(t *testing.T) {
	for _, c := range []struct{ backends, hidden int }{{1, 30_000}, {3, 1}} {
		t.Run(fmt.Sprint(c.backends, " backends"), func(t *testing.T) {
			t.Parallel()
			root, reader := hiddenRows(t, c.backends, c.hidden)
			const columns = "id, s, n, d, j"
			root.exec("CREATE MATERIALIZED VIEW summary AS SELECT " + columns + ", count(*) AS c FROM docs WHERE reverse(team) = 'a' GROUP BY " + columns)
			root.exec("GRANT SELECT_PRIV ON d.summary TO reader")
			grantView(root, "in_list", strings.ReplaceAll(hidingViews["in_list"], "$", columns))
			for name, query := range hidingViews {
				if name != "in_list" && name != "summary" {
					grantView(root, name, strings.ReplaceAll(query, "$", columns))
				}
			}
			views, step := slices.Sorted(maps.Keys(hidingViews)), effort.Pick(10, 5, 1)
			for i, sql := range readersStatements {
				want := reader.everythingOf(strings.ReplaceAll(sql, "$", "shown"))
				if !strings.HasSuffix(want, "<nil> []") {
					t.Errorf("%s: %s for the rows that are shown", sql, want)
				}
				for v := i % step; v < len(views); v += step {
					name := views[v]
					if got := reader.everythingOf(strings.ReplaceAll(sql, "$", name)); got != want {
						t.Errorf("%s, of %s: %s, want %s", sql, name, got, want)
					}
				}
			}
			reader.want("SELECT id FROM sorted", "3", "1")
			reader.exec("SELECT id FROM in_list WHERE json_parse(concat(s, ?)) IS NOT NULL", "0") // a prepared statement
			reader.refused("SELECT json_parse(j) FROM in_list WHERE id = 1", "json_parse cannot read a")
		})
	}
}

func TestMessagesKeepWhatViewsHide(t *testing.T) {
	t.Parallel()
	root, reader := hiddenRows(t, 3, 1)
	root.exec("CREATE TABLE changed (id INT, private INT)")
	root.exec("CREATE TABLE HIDDEN (id INT)")
	cases := []struct{ name, view, change, sql, secret string }{
		{"parsed", "SELECT json_parse(s) IS NULL AS x FROM docs", "", "SELECT x FROM $", "HIDDEN"},
		{"doubled", "SELECT n + n > 0 AS x FROM docs", "", "SELECT x FROM $", "9223372036854775807"},
		{"dated", "SELECT id FROM docs WHERE CAST(d AS DATE) > '2020-01-01'", "", "SELECT id FROM $", "03/09/24"},
		{"dated_too", "SELECT id FROM docs WHERE CAST(d AS DATE) > '2020-01-01'", "", "INSERT INTO copy SELECT id, 0 FROM $", "03/09/24"},
		{"lengths", "SELECT id, length(json_parse(s)) AS v FROM docs", "", "INSERT INTO copy SELECT * FROM $", "HIDDEN"},
		{"literal", "SELECT id FROM docs WHERE CAST('04/09/24' AS DATE) < now()", "", "SELECT id FROM $", "04/09/24"},
		{"no_column", "SELECT id FROM changed WHERE private = 1", "ALTER TABLE changed RENAME COLUMN private renamed", "SELECT id FROM $", "private"},
		{"no_table", "SELECT id FROM HIDDEN", "DROP TABLE HIDDEN", "SELECT id FROM $", "HIDDEN"},
	}
	for _, c := range cases {
		grantView(root, c.name, c.view)
		if c.change != "" {
			root.exec(c.change)
		}
		sql := strings.ReplaceAll(c.sql, "$", c.name)
		told, hidden := root.everythingOf(sql), reader.everythingOf(sql)
		if !strings.Contains(told, c.secret) || strings.Contains(hidden, c.secret) || strings.Contains(told, "<nil>") != strings.Contains(hidden, "<nil>") {
			t.Errorf("%s: root gets %s, and the reader %s", sql, told, hidden)
		}
	}

	grantView(root, "ids", "SELECT id FROM docs")
	for _, s := range []*session{root, reader} {
		s.exec("SET query_gather_limit_bytes = 1")
	}
	const gathers = "SELECT median(id) FROM ids"
	if !poll(t, time.Minute, func() bool { return strings.Contains(root.everythingOf(gathers), "(docs ") }) {
		t.Fatal(root.everythingOf(gathers))
	}
	reader.refused(gathers, "would gather too much on one backend")
}

func TestPartitionsKeepTheirValuesFromOtherUsers(t *testing.T) {
	t.Parallel()
	root, reader := hiddenRows(t, 1, 1)
	root.exec("CREATE TABLE wards (name VARCHAR(20) NOT NULL, note STRING) AUTO PARTITION BY LIST (name) ()")
	root.exec("INSERT INTO wards WITH LABEL admitted VALUES ('HIDDEN', '')")
	root.exec("GRANT LOAD_PRIV, ALTER_PRIV ON d.wards TO reader")
	for sql, shows := range map[string]bool{
		"SHOW PARTITIONS FROM wards": true, "SHOW DATA SKEW FROM wards": true, "SHOW CREATE TABLE wards": true,
		"SELECT * FROM information_schema.partitions WHERE table_name = 'wards'": true,
		"SHOW LOAD WHERE LABEL = 'admitted'":                                     false, "SHOW TRANSACTION WHERE LABEL = 'admitted'": false,
	} {
		if told, hidden := root.everythingOf(sql), reader.everythingOf(sql); strings.Contains(told, "HIDDEN") != shows || strings.Contains(hidden, "HIDDEN") {
			t.Errorf("%s: root gets %s, and the other user %s", sql, told, hidden)
		}
	}
}
