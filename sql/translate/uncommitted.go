package translate

import (
	"fmt"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/token"
)

// Tables is a Catalog that has the same tables in every database.
type Tables map[string]*meta.Table

// Table implements Catalog.
func (c Tables) Table(_, name string) (*meta.Table, bool) { return c[name], true }

// withUncommitted adds a table as the session's transaction has left it.
func (t *translator) withUncommitted(tbl *meta.Table, restricted bool, src *source, sc *scope) (string, error) {
	if restricted {
		return "", unsupported("PARTITION or TABLET on a table that the open transaction has changed")
	}
	if tbl.Keys == meta.AggregateKeys {
		return "", doriserr.New(doriserr.Unsupported, "AGGREGATE KEY table %s cannot be read by the transaction that has inserted into it: COMMIT first", tbl.Name)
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
	first := len(t.tables)
	q, err := t.queryIn(&Env{Catalog: Tables{"a": tbl, "b": tbl}, DB: src.db, ShowHidden: true}, text)
	if err != nil {
		return "", err
	}
	for _, ref := range t.tables[first+1:] {
		ref.Uncommitted = true
	}
	if src.cols, err = t.outputs(q, nil); err != nil {
		return "", err
	}
	for _, c := range src.cols[len(tbl.Visible()):] {
		c.hidden = true
	}
	return t.derivedTable(q, src, sc)
}
