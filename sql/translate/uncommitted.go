package translate

import (
	"fmt"
	"strings"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/expr"
	"dorisgo/sql/logical"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// Tables is a Catalog that has the same tables in every database.
type Tables map[string]*meta.Table

// Table implements Catalog.
func (c Tables) Table(_, name string) (*meta.Table, bool) { return c[name], true }

func (env *Env) hasChanged(tbl *meta.Table) bool {
	if env.Changed == nil {
		return false
	}
	wrote, deleted := env.Changed(tbl)
	return wrote || deleted != nil
}

// withUncommitted adds a table as the session's transaction has left it.
func (b *binder) withUncommitted(tbl *meta.Table, restricted bool, src *logical.Source, sc *scope) *expr.Node {
	if restricted {
		panic(unsupported("PARTITION or TABLET on a table that the open transaction has changed"))
	}
	wrote, deleted := b.env.Changed(tbl)
	if tbl.Keys == meta.AggregateKeys && wrote {
		panic(refusal(doriserr.Unsupported, "AGGREGATE KEY table %s cannot be read by the transaction that has inserted into it: COMMIT first", tbl.Name))
	}
	text := "SELECT * FROM a" + whereNot(tbl, deleted) + " UNION ALL SELECT * FROM b"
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
	visible := len(tbl.Visible())
	for i, c := range src.Columns {
		c.Hidden, c.MySQLType = i >= visible, tbl.Columns[i].Declared
	}
	return b.derivedTable(q, src, sc)
}

// whereNot is the clause that keeps the rows which no predicate matches.
func whereNot(tbl *meta.Table, predicates []block.Predicate) string {
	if predicates == nil {
		return ""
	}
	matches := make([]string, len(predicates))
	for i, p := range predicates {
		matches[i] = Condition(tbl, p)
	}
	return " WHERE (" + strings.Join(matches, " OR ") + ") IS NOT TRUE"
}

// Condition is a predicate as SQL, with backslashes as escapes.
func Condition(tbl *meta.Table, p block.Predicate) string {
	tests := make([]string, len(p))
	for i := range p {
		tests[i] = termText(tbl, &p[i])
	}
	return strings.Join(tests, " AND ")
}

var termOperators = map[block.Op]string{
	block.In: "IN", block.NotIn: "NOT IN", block.Less: "<", block.LessEqual: "<=", block.Greater: ">", block.GreaterEqual: ">=",
	block.IsNull: "IS NULL", block.NotNull: "IS NOT NULL",
}

func termText(tbl *meta.Table, t *block.Term) string {
	at := tbl.ColumnByID(t.Column.UniqueID)
	if at < 0 { // block.AllRows
		return "TRUE"
	}
	test, typ := string(token.AppendName(nil, tbl.Columns[at].Name))+" "+termOperators[t.Op], t.Column.Type
	if t.Values.Rows() == 0 {
		return test
	}
	literals := make([]string, t.Values.Rows())
	for row := range literals {
		text := value.AppendText(nil, typ, t.Values.Col(0).Raw(row))
		if typ.IsInstant() {
			text = new(value.Clock).Append(nil, t.Values.Col(0).Int64(row), typ.Scale)
		}
		if typ.Kind > value.Decimal {
			text = token.AppendString(nil, text, false)
		}
		literals[row] = string(text)
	}
	return test + " (" + strings.Join(literals, ", ") + ")"
}
