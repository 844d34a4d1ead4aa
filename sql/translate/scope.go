package translate

import (
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// scope is where the names of one SELECT are looked up.
type scope struct {
	parent  *scope
	sources []*source
	// joined are all sources, also those that a semi join has hidden.
	joined     []*source
	conditions []condition
	views      []*lateral
	// merged are the columns of USING and NATURAL joins: the name alone means
	// one of the two columns.
	merged map[string]*sourceColumn
	ctes   map[string]*cte

	// aliases are the select list's names, known once it is translated. Which
	// clause may use them, and when, is decided by mode.
	aliases map[string]expr
	// stmt is the SELECT whose list is being translated.
	stmt *syntax.Select
	mode aliasMode

	// inAggregate counts the aggregate functions around the present expression.
	inAggregate int
	// windowsHere says that a window function may stand here; windows has the PARTITION BY
	// of each, and named are the windows of a WINDOW clause.
	windowsHere bool
	windows     [][]string
	named       []*syntax.Window
	// groups are the expressions of GROUP BY, nil until they are known.
	groups map[string]bool
	planning
}

// inner is a scope within s, which may be nil.
func (s *scope) inner() *scope {
	return &scope{parent: s, planning: planning{equal: map[string]*equalClass{}, lists: map[string]bool{}, orders: map[string]bool{}}}
}

// aliasMode says whether an unqualified name may be an alias.
type aliasMode uint8

const (
	noAlias aliasMode = iota
	// aliasLast prefers columns (GROUP BY, HAVING), aliasFirst aliases (ORDER BY).
	aliasLast
	aliasFirst
)

// source is a table, view or subquery in FROM.
type source struct {
	// db and alias are what qualifies its columns.
	db, alias string
	sql       string // how the statement calls it, quoted
	cols      []*sourceColumn
	// stored is where the text names it, if it is a table or view of the catalog.
	stored *syntax.TableName
	// padded says that an outer join makes rows of NULLs for it.
	padded bool
	// in is the SELECT in whose FROM it stands.
	in *query
	// anyCase says that clients write db and alias in any case.
	anyCase bool
}

// table and query are what the source reads; at most one is not nil.
func (s *source) table() *tableRef { return s.cols[0].ref }
func (s *source) query() *query    { return s.cols[0].of }

// named reports whether the qualifier of a column, which may be empty, means the source.
func (s *source) named(db, table string) bool {
	same := func(name, own string) bool {
		return name == "" || name == own || s.anyCase && strings.EqualFold(name, own)
	}
	return same(table, s.alias) && same(db, s.db)
}

type sourceColumn struct {
	src *source
	// name is what clients call it, sql its quoted name inside the source.
	name, sql string
	typ       value.Type
	// index is its place in the table ref, or in the result of the query of.
	ref   *tableRef
	of    *query
	index int
	// sides are the columns that a FULL JOIN merges: whichever is not NULL counts.
	sides []*sourceColumn
	// computed is the opposite of expr.declared.
	computed bool
	// mentions is how many columns a condition on it names once it has moved into the query of; see fence.
	mentions int
	// generated says that name is the text of an expression.
	generated bool
	// times is expr.times.
	times bool
	// inherited finds the wording of a column that has neither ref nor of; nil for the default.
	inherited func() wording
	// hidden keeps the column out of * and NATURAL JOIN.
	hidden bool
	// members are the columns that were made of a VARIANT's, by key. One of a table has a path, and
	// its index is one of ref.paths.
	members map[string]*sourceColumn
	path    value.Path
	// wording is nil until the column is searched.
	wording *wording
}

// cte is a named subquery of WITH.
type cte struct {
	sql   string
	cols  []*sourceColumn
	query *query
	// recursion is set instead of the rest where the subquery reads itself.
	recursion *recursion
}

func (c *sourceColumn) expr() expr {
	if c.sides != nil {
		vals := []expr{c.sides[0].expr(), c.sides[1].expr()}
		typ := unify(vals)
		return typ.with("COALESCE(" + list(vals) + ")")
	}
	if c.ref != nil {
		c.ref.use(c.index)
	}
	return expr{sql: c.text(), typ: c.typ, declared: !c.computed, times: c.times, column: c}
}

func (c *sourceColumn) text() string {
	if c.src.sql == "" {
		return mark(c.sql) // an input of a Scalar
	}
	return mark(c.src.sql + "." + c.sql)
}

// find looks a column up in this scope alone: nil without an error if it is not
// there.
func (s *scope) find(n *syntax.Column) (*sourceColumn, error) {
	name, table, db := n.Name, n.Table, n.DB
	if table == "" {
		if c := s.merged[strings.ToLower(name)]; c != nil {
			return c, nil
		}
	}
	var found *sourceColumn
	for _, src := range s.sources {
		if !src.named(db, table) {
			continue
		}
		for _, c := range src.cols {
			if !strings.EqualFold(c.name, name) {
				continue
			}
			if found != nil {
				return nil, doriserr.New(doriserr.Analysis, "Column '%s' in field list is ambiguous", name)
			}
			found = c
		}
	}
	return found, nil
}

// column resolves a name, from the inside out.
func (t *translator) column(n *syntax.Column, s *scope) (expr, error) {
	bare := n.Table == ""
	key := strings.ToLower(n.Name)
	for in := s; in != nil; in = in.parent {
		// Inside an aggregate function a name is a column.
		mode := in.mode
		if in.inAggregate > 0 {
			mode = noAlias
		}
		alias, isAlias := in.aliases[key]
		if bare && isAlias && mode == aliasFirst {
			t.aliased[n] = true
			t.pins.noteAlias(n, s, in)
			return alias, nil
		}
		c, err := in.find(n)
		// As in MySQL, an alias settles what the tables leave ambiguous.
		if err != nil && (!bare || !isAlias || mode != aliasLast) {
			return expr{}, err
		}
		if c != nil {
			e := c.expr()
			// In HAVING a name is a column only if that is grouped.
			if !bare || !isAlias || mode != aliasLast || in.groups == nil || in.groups[e.sql] {
				t.pins.noteColumn(n, c, s, in)
				return e, nil
			}
		}
		if bare && isAlias && mode == aliasLast {
			if alias.window && !in.windowsHere {
				return expr{}, aliasOfWindow(n.Name)
			}
			t.aliased[n] = true
			t.pins.noteAlias(n, s, in)
			return alias, nil
		}
	}
	if e, ok, err := t.field(n, s); ok {
		return e, err
	}
	if t.unknown != nil {
		return expr{}, t.unknown(displayName(n))
	}
	return expr{}, doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in 'table list'", displayName(n))
}

// aliasOfWindow is about a clause that is evaluated before window functions are.
func aliasOfWindow(name string) error {
	return doriserr.New(doriserr.Analysis, "You cannot use the alias '%s' of an expression containing a window function in this context.", name)
}

func displayName(n *syntax.Column) string {
	if n.Table == "" {
		return n.Name
	}
	return n.Table + "." + n.Name
}

func (s *scope) cte(name string) *cte {
	for in := s; in != nil; in = in.parent {
		if c := in.ctes[name]; c != nil {
			return c
		}
	}
	return nil
}
