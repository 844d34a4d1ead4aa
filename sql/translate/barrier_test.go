package translate_test

import (
	"strings"
	"testing"

	"dorisgo/meta"
	"dorisgo/sql/logical"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
)

// overView translates a statement that reads a view v of the columns id and at.
func overView(t *testing.T, view, sql string, hidden bool) *translate.Translated {
	t.Helper()
	e := env(t)
	e.Shortcuts, e.Hides = true, func(_, table string) bool { return hidden && table == "orders" }
	e.Catalog.(translatetest.Catalog)[translatetest.DB]["v"] = &meta.Table{
		Name: "v", Columns: []meta.Column{{Name: "id"}, {Name: "at"}}, View: &meta.View{Query: view, Outputs: []string{"id", "at"}},
	}
	tr, err := translate.Select(sql, e)
	if err != nil {
		t.Fatal(err)
	}
	return tr
}

const paidOrders = "SELECT id, at FROM orders WHERE status = 'paid'"

func TestConditionsNarrowScansBehindABarrier(t *testing.T) {
	for _, cond := range []string{"at >= '2024-01-02'", "id IN (1, 2) AND id * id > 1", "date(at) = '2024-01-02'"} {
		sql := "SELECT count(*) FROM v WHERE " + cond
		open, ref := overView(t, paidOrders, sql, false).Tables[0], overView(t, paidOrders, sql, true).Tables[0]
		got, want := ref.Domain.Describe(ref.Table.Stored()), open.Domain.Describe(ref.Table.Stored())
		if got != want || len(ref.Domain) != 2 {
			t.Errorf("%s: domain %s, want %s", cond, got, want)
		}
		if own := overView(t, paidOrders, "SELECT * FROM v", false).Tables[0].Pushed; ref.Pushed != own {
			t.Errorf("%s: backends compute%s, want%s", cond, ref.Pushed, own)
		}
	}
}

func TestBackendsGroupTheRowsOfABarrier(t *testing.T) {
	root := overView(t, paidOrders, "SELECT count(*) FROM v", true).Cut(func(b *logical.Block) []int { return b.Spread })
	if len(root.Inputs) != 1 || !strings.HasPrefix(root.Inputs[0].SQL, "SELECT count(") {
		t.Errorf("the root is %s", root.SQL)
	}
}

// TestHiddenKeysFilterNoOtherTable: an expression that fails for a row of that table would tell whether its key is among them.
func TestHiddenKeysFilterNoOtherTable(t *testing.T) {
	const sql = "SELECT 1 FROM users JOIN v USING (id)"
	for _, hidden := range []bool{false, true} {
		tr := overView(t, paidOrders, sql, hidden)
		direct := false
		for _, f := range tr.RuntimeFilters() {
			direct = direct || f.Direct && f.Table == 0
		}
		if direct == hidden || (tr.Tables[0].Matches == nil) != hidden {
			t.Errorf("hidden %t: runtime filter %t, matches %v", hidden, direct, tr.Tables[0].Matches)
		}
	}
}

func TestViewsThatHideNoRowsAreNoBarriers(t *testing.T) {
	for _, view := range []string{
		"SELECT id + 1 AS id, at FROM orders",
		"SELECT count(*) AS id, at FROM orders GROUP BY at",
		"SELECT id, at FROM orders UNION ALL SELECT user_id, at FROM orders",
		"SELECT id, seen AS at FROM users WHERE score > 1", // the user may read this table
	} {
		const sql = "SELECT id FROM v WHERE at > '2024-01-01' AND id * id > 1"
		got, want := overView(t, view, sql, true), overView(t, view, sql, false)
		if got.SQL != want.SQL || describe(got) != describe(want) {
			t.Errorf("%s: %s, want %s", view, got.SQL, want.SQL)
		}
	}
}
