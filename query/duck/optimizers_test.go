package duck

import (
	"testing"

	"dorisgo/block"
)

func TestStatementSurvivesAFailedOptimizer(t *testing.T) {
	d, _ := open(t)
	in := []TableInput{{Name: "t", Columns: numberCols, Blocks: []*block.Block{numbers(0, 20)}}}
	const sql = `SELECT count(*) FROM t a WHERE n >=
		(SELECT CASE WHEN count(DISTINCT n // 2) > NULL THEN 0 ELSE max(n) END FROM t b WHERE b.n % 4 = a.n % 4)`
	if got := single(t, d, &Query{SQL: sql, Tables: in}); got != 4 {
		t.Errorf("counted %d rows, want 4", got)
	}
	if single(t, d, &Query{SQL: `SELECT strpos(current_setting('disabled_optimizers'), 'join_elimination')`}) != 0 {
		t.Error("optimizers stay off after the statement")
	}
}

// TestSumsWithoutTheLinker runs the engine as on macOS. On Linux the sums are right either way, but the
// LIMIT is not: it shows that DuckDB no longer uses its wrong count of rows.
func TestSumsWithoutTheLinker(t *testing.T) {
	defer func(was bool) { linkerCorrectsSums = was }(linkerCorrectsSums)
	linkerCorrectsSums = false
	d, _ := open(t)
	in := []TableInput{{Name: "t", Columns: numberCols, Blocks: []*block.Block{numbers(0, 2000)}}}
	const unmatched = " FROM t a LEFT JOIN t b ON a.n = b.n AND b.n > 5000"
	for _, hint := range []string{"", rangeJoinHint, ""} { // the hint changes the list of optimizers
		for sql, want := range map[string]int64{
			"SELECT sum(a.n * 100000000000000) // 100000000000000" + unmatched:       1999000,
			"SELECT count(*) FROM (SELECT sum(a.n) s" + unmatched + " HAVING s > 5)": 1,
			"SELECT count(*) FROM (SELECT a.n" + unmatched + " LIMIT 7)":             7,
		} {
			if got := single(t, d, &Query{SQL: hint + sql, Tables: in}); got != want {
				t.Errorf("%s gives %d, want %d", hint+sql, got, want)
			}
		}
	}
}
