package change

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
)

// Parse parses an UPDATE or a DELETE of a session in database db. The target gets an alias and
// a database, so that a query which names it cannot mean a table of WITH.
func Parse(sql, db string, noBackslash bool) (*syntax.Change, error) {
	stmt, err := syntax.ParseChange(sql, noBackslash)
	if err != nil {
		return nil, err
	}
	t := stmt.Target
	t.DB, t.Alias = cmp.Or(t.DB, db), cmp.Or(t.Alias, t.Name)
	return stmt, checkTargets(stmt.Set, t.Alias)
}

func checkTargets(set []syntax.Assignment, table string) error {
	for _, a := range set {
		if other := a.Column.Table; other != "" && other != table {
			return doriserr.New(doriserr.Unsupported, "cannot change '%s': a statement changes only the first table that it names, '%s'", other, table)
		}
	}
	return nil
}

// proposed is the name of a column of the row that was to be inserted.
func proposed(column string) string { return "VALUES(" + column + ")" }

// ParseUpsert parses the end of an INSERT that gives these columns of a table:
// [AS alias [(names)]] [ON DUPLICATE KEY UPDATE assignments].
func ParseUpsert(l *token.Lexer, table string, columns []string) (set []syntax.Assignment, err error) {
	r := rowAlias{columns: columns}
	p := token.Parser{Lexer: *l}
	if err := token.Try(func() { r.read(&p, table) }); err != nil {
		return nil, err
	}
	*l = p.Lexer
	if l.Peek().IsWord(l.Src, "ON") {
		for _, word := range []string{"ON", "DUPLICATE", "KEY", "UPDATE"} {
			if t := l.Next(); !t.IsWord(l.Src, word) {
				return nil, token.SyntaxError(l.Src, t, "'"+word+"'")
			}
		}
		if set, err = syntax.ReadAssignments(l); err != nil {
			return nil, err
		}
		all := &syntax.Change{Set: set}
		syntax.Rewrite(all, valuesAsColumn)
		if err := cmp.Or(checkTargets(set, table), r.resolve(all)); err != nil {
			return nil, err
		}
	}
	t := l.Next()
	for t.Is(l.Src, ';') {
		t = l.Next()
	}
	if t.Kind != token.EOF {
		return nil, token.SyntaxError(l.Src, t, "<EOF>")
	}
	return set, nil
}

// rowAlias has the names by which assignments mean the proposed row.
type rowAlias struct {
	name string
	// names, if there are any, stand for the columns of the INSERT.
	names, columns []string
}

// read reads [AS alias [(names)]].
func (r *rowAlias) read(p *token.Parser, table string) {
	if !p.Accept("AS") {
		return
	}
	r.name = p.Name()
	if r.name == table {
		p.Fail(doriserr.New(doriserr.Analysis, "Not unique table/alias: '%s'", table))
	}
	if !p.AcceptSign('(') {
		return
	}
	for more := true; more; more = p.AcceptSign(',') {
		r.names = append(r.names, p.Name())
	}
	p.ExpectSign(')')
	if len(r.names) != len(r.columns) {
		p.Fail(doriserr.New(doriserr.ColumnCount, "row alias %s has %d names for %d columns", r.name, len(r.names), len(r.columns)))
	}
}

// valuesAsColumn turns VALUES(c) into the proposed column.
func valuesAsColumn(e syntax.Expr) syntax.Expr {
	if call, ok := e.(*syntax.Call); ok && call.Name == "values" && len(call.Args) == 1 {
		if c, ok := call.Args[0].(*syntax.Column); ok {
			return &syntax.Column{Span: call.Span, Name: proposed(c.Name)}
		}
	}
	return e
}

// resolve renames the columns in n that go by the alias, and refuses subqueries.
func (r *rowAlias) resolve(n syntax.Node) (err error) {
	syntax.Walk(n, func(n syntax.Node) bool {
		if _, ok := n.(*syntax.Subquery); ok {
			err = doriserr.New(doriserr.Unsupported, "a subquery in ON DUPLICATE KEY UPDATE is not supported: compute it in INSERT ... SELECT and use VALUES(column)")
		}
		switch c, ok := n.(*syntax.Column); {
		case !ok, err != nil, r.name == "":
		case c.DB == r.name: // a field of a STRUCT
			c.DB, c.Table = "", r.column(c.Table)
		case c.DB == "" && c.Table == r.name:
			c.Table, c.Name = "", r.column(c.Name)
		case c.Table != "", indexFold(r.names, c.Name) < 0:
		case indexFold(r.columns, c.Name) >= 0:
			err = doriserr.New(doriserr.Analysis, "Column '%s' in field list is ambiguous", c.Name)
		default:
			c.Name = r.column(c.Name)
		}
		return err == nil
	})
	return err
}

// column is the proposed name for a name behind the alias.
func (r *rowAlias) column(name string) string {
	if i := indexFold(r.names, name); i >= 0 {
		name = r.columns[i]
	}
	return proposed(name)
}

func indexFold(names []string, name string) int {
	return slices.IndexFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}
