package randtest

import (
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/query/duck"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/value"
)

// TestRandomTrends holds what the planner says of the order of a function against the engine's results.
func TestRandomTrends(t *testing.T) {
	t.Parallel()
	checked := 0
	eachSeed(t, func(t *testing.T, seed uint64) {
		p := newPruner(t, seed)
		for range 40 {
			at := p.IntN(6)
			calls, _ := p.calls(at)
			sql := strings.ReplaceAll("SELECT $, "+calls+" FROM p ORDER BY 2 LIMIT 1000", "$", prunedColumns[at].name)
			tr, err := p.translate(sql, true)
			if err != nil || tr.Tables[0].Shortcut.GetFirst().GetRegular() == nil {
				continue
			}
			ref := &tr.Tables[0]
			rows, err := p.rows.Project(p.table.Stored(), ref.Stored())
			must(t, err)
			regular, c := schema.SetFromPB(ref.Shortcut.First.Regular, ref.Stored()), rows.Col(0)
			rows = rows.Where(func(row int) bool { return !c.IsNull(row) && regular.Overlaps(c.Raw(row), c.Raw(row)) })
			if rows.Rows() == 0 {
				continue
			}
			rows, err = firstBlock(t, p.db, &duck.Query{SQL: tr.SQL, Tables: []duck.TableInput{{Name: ref.Name, Columns: ref.Stored(), Blocks: []*block.Block{rows}}}})
			if err != nil || !followsTrend(rows.Col(0), rows.Col(1), ref.Shortcut.First) {
				t.Errorf("in %s: %s\ndoes not follow %v; error %v", p.zone, sql, ref.Shortcut.First, err)
			}
			checked++
		}
	})
	t.Logf("%d functions had a trend", checked)
	if checked == 0 {
		t.Error("that is too few")
	}
}

func followsTrend(operands, results *block.Column, first *bepb.FirstRows) bool {
	want := -1
	if first.Descending {
		want = 1
	}
	for i := range operands.Len() {
		for j := range operands.Len() {
			if operands.Int64(j)-operands.Int64(i) > first.Reach && value.Compare(results.Type(), results.Raw(i), results.Raw(j)) != want {
				return false
			}
		}
	}
	return results.NullCount() == 0
}
