package translate

import (
	"fmt"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/expr"
	"dorisgo/sql/logical"
	"dorisgo/sql/token"
)

// Tables is a Catalog that has the same tables in every database.
type Tables map[string]*meta.Table

// Table implements Catalog.
func (c Tables) Table(_, name string) (*meta.Table, bool) { return c[name], true }

// withUncommitted adds a table as the session's transaction has left it.
func (b *binder) withUncommitted(tbl *meta.Table, restricted bool, src *logical.Source, sc *scope) *expr.Node {
	if restricted {
		panic(unsupported("PARTITION or TABLET on a table that the open transaction has changed"))
	}
	if tbl.Keys == meta.AggregateKeys {
		panic(refusal(doriserr.Unsupported, "AGGREGATE KEY table %s cannot be read by the transaction that has inserted into it: COMMIT first", tbl.Name))
	}
	text := "SELECT * FROM a UNION ALL SELECT * FROM b"
	if tbl.Keys == meta.UniqueKeys {
		var same []string
		for _, c := range tbl.Columns {
			if c.Key {
				same = append(same, fmt.Sprintf("a.%s <=> b.%[1]s", token.AppendName(nil, c.Name)))
			}
		}
		text = "SELECT * FROM a LEFT ANTI JOIN b ON " + strings.Join(same, " AND ") + " UNION ALL SELECT * FROM b WHERE " + meta.DeleteSignColumn + " = 0"
	}
	first := len(b.tree.Tables)
	q := b.queryIn(&Env{Catalog: Tables{"a": tbl, "b": tbl}, DB: src.DB, ShowHidden: true}, text)
	for _, ref := range b.tree.Tables[first+1:] {
		ref.Uncommitted = true
	}
	src.Columns = must(q.Derive(nil))
	for _, c := range src.Columns[len(tbl.Visible()):] {
		c.Hidden = true
	}
	return b.derivedTable(q, src, sc)
}
