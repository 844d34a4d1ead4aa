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
	if single(t, d, &Query{SQL: `SELECT length(current_setting('disabled_optimizers'))`}) != 0 {
		t.Error("optimizers stay off after the statement")
	}
}
