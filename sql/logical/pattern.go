package logical

import (
	"unicode/utf8"

	"dorisgo/rpc/bepb"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
)

// A scan matches up to maxPatterns patterns of up to maxPatternBytes each.
const maxPatterns, maxPatternBytes = 8, 256

// patterns are those of the conditions "column LIKE 'text'" that say more than the table's domain.
func (r *TableRef) patterns(t *Tree) (found []*bepb.ColumnPattern) {
	// A summary skips row groups by their dictionaries, which it cannot do if a pattern drops rows.
	if r.Plain || r.Shortcut.GetSummary() != nil {
		return nil
	}
	for _, cond := range conjunctsOf(r.known()) {
		if cond.Kind != expr.Operator || cond.Name != string(syntax.Like) || len(cond.Args) != 2 || len(found) == maxPatterns {
			continue
		}
		x, p := cond.Args[0], cond.Args[1].Literal()
		_, own := r.ColumnIndex(x)
		switch {
		case !own, function.ClassOf(x.Type) != function.TextClass, x.Type.IsJSON():
		case p == nil, !p.String, p.Hex, len(p.Text) > maxPatternBytes, !utf8.ValidString(p.Text):
		case !(&solver{t: t, ref: r}).guarantees(cond):
			found = append(found, &bepb.ColumnPattern{Column: r.place(ColumnOf(x)), Like: p.Text})
		}
	}
	return found
}
