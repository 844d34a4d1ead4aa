package translate

import (
	"regexp"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// scope is where the names of one SELECT are looked up.
type scope struct {
	parent *scope
	// query is the one that is being built.
	*logical.Query
	// merged are the columns of USING and NATURAL joins: the name alone means
	// one of the two columns.
	merged map[string]*logical.Column
	ctes   map[string]*namedQuery

	// aliases are the select list's names, known once it is translated. Which
	// clause may use them, and when, is decided by mode.
	aliases map[string]function.Value
	// stmt is the SELECT whose list is being translated.
	stmt *syntax.Select
	mode aliasMode

	// filter is the latest WHERE, ON, HAVING or QUALIFY.
	filter syntax.Expr
	// inAggregate counts the aggregate functions around the current expression.
	inAggregate int
	// windowsHere says that a window function may stand here; named are the windows of a WINDOW clause.
	windowsHere bool
	named       []*syntax.Window
	// groups are the expressions of GROUP BY, nil until they are known.
	groups map[expr.ID]bool
	deps   dependencies
	// keysWithOrigins are those of the groups that have a function.Origin.
	keysWithOrigins []function.Value
	// lookups counts the names that have been looked up here.
	lookups int
	// subqueryInOn says that an outer, semi or anti join so far has a subquery in its ON.
	subqueryInOn bool
}

// uses adds up the lookups in s, which may be nil, and around it.
func (s *scope) uses() int {
	if s == nil {
		return 0
	}
	return s.lookups + s.parent.uses()
}

// aliasMode says whether an unqualified name may be an alias.
type aliasMode uint8

const (
	noAlias aliasMode = iota
	// aliasLast prefers columns (GROUP BY, HAVING), aliasFirst aliases (ORDER BY).
	aliasLast
	aliasFirst
)

// find looks a column up in this scope alone: nil without an error if it is not
// there.
func (s *scope) find(n *syntax.Column) (*logical.Column, error) {
	name, table, db := n.Name, n.Table, n.DB
	if table == "" {
		if c := s.merged[strings.ToLower(name)]; c != nil {
			return c, nil
		}
	}
	var found *logical.Column
	for _, src := range s.Sources {
		if !src.Named(db, table) {
			continue
		}
		for _, c := range src.Columns {
			if !strings.EqualFold(c.Name, name) {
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
func (b *binder) column(n *syntax.Column, s *scope) function.Value {
	bare := n.Table == ""
	key := strings.ToLower(n.Name)
	for in := s; in != nil; in = in.parent {
		in.lookups++
		// Inside an aggregate function a name is a column.
		mode := in.mode
		if in.inAggregate > 0 {
			mode = noAlias
		}
		alias, isAlias := in.aliases[key]
		if bare && isAlias && mode == aliasFirst {
			b.aliased[n] = true
			b.pins.noteAlias(n, s, in)
			return alias
		}
		c, err := in.find(n)
		// As in MySQL, an alias settles what the tables leave ambiguous.
		if err != nil && (!bare || !isAlias || mode != aliasLast) {
			panic(bailout{err})
		}
		if c != nil {
			e := c.Value()
			if in != s && in.Query != nil && in.Grouped { // a subquery cannot aggregate the origin of a key
				e = e.WithOrigin(nil)
			}
			// In HAVING a name is a column only if that is grouped.
			if !bare || !isAlias || mode != aliasLast || in.groups == nil || in.groups[e.Node.ID()] {
				b.pins.noteColumn(n, c, s, in)
				if in != s && in.Grouped && in.inAggregate == 0 {
					in.deps.correlated = append(in.deps.correlated, c)
				}
				return e
			}
		}
		if bare && isAlias && mode == aliasLast {
			if alias.Node.Has(expr.Windows) && !in.windowsHere {
				panic(bailout{aliasOfWindow(n.Name)})
			}
			b.aliased[n] = true
			b.pins.noteAlias(n, s, in)
			return alias
		}
	}
	e, ok := b.field(n, s)
	if ok {
		return e
	}
	if b.unknown != nil {
		panic(bailout{b.unknown(displayName(n))})
	}
	advice := ""
	if duration.MatchString(n.Text) {
		advice = ": write a duration as in now() - INTERVAL 1 HOUR or date_floor(time, INTERVAL 5 MINUTE)"
	}
	panic(refusal(doriserr.UnknownColumn, "Unknown column '%s' in 'table list'%s", displayName(n), advice))
}

// duration is one of InfluxQL, such as 5m.
var duration = regexp.MustCompile(`^\d+(ms|[smhdw])$`)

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

func (s *scope) cte(name string) *namedQuery {
	for in := s; in != nil; in = in.parent {
		if c := in.ctes[name]; c != nil {
			if c.correlated {
				in.parent.lookups++
			}
			return c
		}
	}
	return nil
}

// newScope is that of a new query within parent, which may be nil.
func newScope(parent *scope) *scope { return withCTEs(parent, nil) }

func withCTEs(parent *scope, ctes map[string]*namedQuery) *scope {
	return &scope{parent: parent, Query: new(logical.Query), ctes: ctes}
}

// namedQuery is what a name of WITH stands for.
type namedQuery struct {
	*logical.CTE
	cols []*logical.Column
	// correlated says that it names a column of a query around it.
	correlated bool
	// recursion is set instead of the rest where the subquery reads itself.
	recursion *recursion
}

// field resolves s.name and t.s.name, where s is a STRUCT. It reports false if it is not.
func (b *binder) field(n *syntax.Column, sc *scope) (function.Value, bool) {
	if n.Table == "" {
		return function.Value{}, false
	}
	record, _ := attempt(func() function.Value { return b.column(&syntax.Column{Span: n.Span, Table: n.DB, Name: n.Table}, sc) })
	if record.Type.Kind != value.Struct {
		return function.Value{}, false
	}
	b.pins.noteField(n)
	name := must(function.StringLiteral(n.Name))
	e := must(b.rules.Call("struct_element", []function.Value{record, name}))
	return e.Meaning(expr.Node{Kind: expr.Call, Name: "struct_element", Args: []*expr.Node{record.Node, name.Meaning(expr.Node{}).Node}}), true
}
