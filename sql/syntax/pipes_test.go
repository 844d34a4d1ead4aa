package syntax

import (
	"strings"
	"testing"
)

// pipesCases has what each statement becomes, or a part of the error.
var pipesCases = map[string]string{
	"SELECT '||', `||` /* || */":                                                                            "SELECT '||', `||` /* || */",
	"SELECT'a'||`b`, c || d e UNION SELECT f || g":                                                          "SELECT concat('a',`b`) AS `'a'||``b```, concat(c, d) e UNION SELECT concat(f, g)",
	"SELECT 1 - 2 || -3 || (4 || 5) ^ 6 x":                                                                  "SELECT 1 - concat(2, -3, (concat(4, 5))) ^ 6 x",
	"SELECT (a) -- c\n || +b[1] x WHERE a LIKE ? || '%'":                                                    "SELECT concat((a) -- c\n, +b[1]) x WHERE a LIKE concat(?, '%')",
	"INSERT INTO t (key) VALUES ('\xff'), (1 - 2 || 3)":                                                     "INSERT INTO t (key) VALUES ('\xff'), (1 - concat(2, 3))",
	"WITH w AS (SELECT a || b) INSERT t SELECT c || d":                                                      "WITH w AS (SELECT concat(a, b)) INSERT t SELECT concat(c, d)",
	"INSERT t SET a=1 ON DUPLICATE KEY UPDATE a=VALUES(a)||a":                                               "INSERT t SET a=1 ON DUPLICATE KEY UPDATE a=concat(VALUES(a),a)",
	"DELETE t FROM t JOIN u ON a || b WHERE NOT c || d ORDER BY e || f":                                     "DELETE t FROM t JOIN u ON concat(a, b) WHERE NOT concat(c, d) ORDER BY concat(e, f)",
	"SET @a := 1 || 2, sql_mode = @@sql_mode || ''":                                                         "SET @a := concat(1, 2), sql_mode = concat(@@sql_mode, '')",
	"CREATE DEFINER = current_user() VIEW v AS SELECT a || b":                                               "CREATE DEFINER = current_user() VIEW v AS SELECT concat(a, b)",
	"LOAD DATA LOCAL INFILE 'f' INTO TABLE t (@a) SET b = @a || 1":                                          "LOAD DATA LOCAL INFILE 'f' INTO TABLE t (@a) SET b = concat(@a, 1)",
	"CREATE ROUTINE LOAD j ON t COLUMNS (a, b = a || 1), PRECEDING FILTER a || 2, WHERE -a || 3 FROM KAFKA": "CREATE ROUTINE LOAD j ON t COLUMNS (a, b = concat(a, 1)), PRECEDING FILTER concat(a, 2), WHERE concat(-a, 3) FROM KAFKA",
	"CREATE TRIGGER g BEGIN IF a || b":                                                                      "CREATE TRIGGER g BEGIN IF a || b",
	"SELECT a ||":                                                                                           "expecting expression",
	"DELETE FROM t WHERE a IS NULL || b":                                                                    "cannot find the operands",
	"SET a = " + strings.Repeat("(", 2000) + "||":                                                           "cannot find the operands",
}

func TestPipesAsConcat(t *testing.T) {
	for sql, want := range pipesCases {
		got, err := PipesAsConcat([]byte(sql), false)
		if string(got) != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%.99s: %q, %v, want %q", sql, got, err, want)
		}
	}
}

func FuzzPipesAsConcat(f *testing.F) {
	for sql := range pipesCases {
		f.Add(sql, false)
	}
	f.Fuzz(func(t *testing.T, sql string, noBackslash bool) {
		once, err := PipesAsConcat([]byte(sql), noBackslash)
		if err != nil || strings.Contains(sql, "/*!") { // a frontend has opened such comments
			return
		}
		if twice, err := PipesAsConcat(once, noBackslash); string(twice) != string(once) {
			t.Errorf("%q became %q, and then %q: %v", sql, once, twice, err)
		}
	})
}
