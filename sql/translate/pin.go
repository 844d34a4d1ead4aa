package translate

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
)

// pins notes what the names of a view's text stand for while it is translated, so that pin_text.go
// can spell that out. The binder calls its note methods, which do nothing on nil.
//
// A new column could capture a name in each table that the name is looked up in. Most names are
// safe once they are qualified. For those that cannot be, such as aliases and the names in USING, these
// tables are closed: each is replaced by a subquery of the columns that the view uses.
type pins struct {
	// refs are the names of columns, by their positions in the text.
	refs     map[int]reference
	stars    map[*syntax.Star][]reference
	naturals map[*syntax.Join][]string
	// keys has the place in the select list of each alias that is a key of GROUP BY.
	keys map[*syntax.Column]int
	// used and closed are about tables and views. The key nil collects the other sources.
	used   map[*syntax.TableName]map[string]bool
	closed map[*syntax.TableName]bool

	// aliases counts the sources of each name, and params has the parameters of lambdas; both in lower case.
	aliases map[string]int
	params  map[string]bool
	// unread are the stars of EXISTS (SELECT * …), whose columns do not matter.
	unread map[syntax.Expr]bool
	// passing are the items of subqueries in FROM and WITH that only pass columns on. A star among them
	// becomes just the wanted columns, so that the table may lose the others.
	passing map[syntax.Expr]bool
	// wanted are the names, in lower case, that the text reads from any subquery.
	wanted map[string]bool
}

// reference is a use of a column, or of one of its fields.
type reference struct {
	written *syntax.Column
	column  *logical.Column
	field   string
	// qualify says that it has no qualifier and needs one.
	qualify bool
}

func newPins(stmt syntax.Query) *pins {
	p := &pins{
		refs: map[int]reference{}, stars: map[*syntax.Star][]reference{}, naturals: map[*syntax.Join][]string{}, keys: map[*syntax.Column]int{},
		used: map[*syntax.TableName]map[string]bool{}, closed: map[*syntax.TableName]bool{},
		aliases: map[string]int{}, params: map[string]bool{}, unread: map[syntax.Expr]bool{},
		passing: map[syntax.Expr]bool{}, wanted: map[string]bool{},
	}
	syntax.Walk(stmt, func(n syntax.Node) bool {
		switch n := n.(type) {
		case syntax.Table:
			p.aliases[strings.ToLower(aliasOf(n))]++
		case *syntax.Lambda:
			for _, name := range n.Params {
				p.params[name] = true
			}
		case *syntax.Subquery:
			if s, ok := existsStar(n); ok && onlyProjects(s) {
				p.unread[s.Items[0].Expr] = true
			}
		}
		return true
	})
	eachNamedSubquery(stmt, func(q syntax.Query) {
		if s, ok := q.(*syntax.Select); ok && onlyProjects(s) && s.OrderBy == nil {
			for _, it := range s.Items {
				p.passing[it.Expr] = true
			}
		}
	})
	return p
}

// eachNamedSubquery visits the subqueries in FROM and WITH whose select lists name their columns.
func eachNamedSubquery(stmt syntax.Query, visit func(syntax.Query)) {
	syntax.Walk(stmt, func(n syntax.Node) bool {
		if d, ok := n.(*syntax.Derived); ok && d.Columns == nil {
			visit(d.Query)
		}
		if q, ok := n.(syntax.Query); ok && q.Common().With != nil {
			for _, c := range q.Common().With.CTEs {
				if c.Columns == nil {
					visit(c.Query)
				}
			}
		}
		return true
	})
}

// aliasOf is the qualifier of a source's columns, and "" for a join.
func aliasOf(n syntax.Table) string {
	switch n := n.(type) {
	case *syntax.TableName:
		return cmp.Or(n.Alias, n.Name)
	case *syntax.TableFunc:
		return cmp.Or(n.Alias, n.Name)
	case *syntax.Derived:
		return n.Alias
	case *syntax.LateralView:
		return n.Alias
	}
	return ""
}

// onlyProjects reports whether a SELECT has the same rows whichever columns it lists.
func onlyProjects(s *syntax.Select) bool {
	return !s.Distinct && s.GroupBy == nil && s.Having == nil && s.Qualify == nil && !slices.ContainsFunc(s.OrderBy, func(o syntax.Order) bool {
		_, position := o.Expr.(*syntax.Literal)
		return position
	})
}

// sourcesUntil are the sources of s and of the scopes around it that lie inside end, which may be nil.
func (s *scope) sourcesUntil(end *scope) (sources []*logical.Source) {
	for in := s; in != end; in = in.parent {
		sources = append(sources, in.Sources...)
	}
	return sources
}

// contested reports whether a bare name in s could come to mean the column of another source.
func (s *scope) contested() bool {
	sources := s.sourcesUntil(nil)
	return len(sources) > 1 && slices.ContainsFunc(sources, func(src *logical.Source) bool { return src.Stored != nil })
}

func (p *pins) use(cols ...*logical.Column) {
	for _, c := range cols {
		if p.used[c.Source.Stored] == nil {
			p.used[c.Source.Stored] = map[string]bool{}
		}
		p.used[c.Source.Stored][c.Name] = true
		if c.Source.Stored == nil {
			p.wanted[strings.ToLower(c.Name)] = true
		}
	}
}

func (p *pins) closeAll(sources []*logical.Source, except *logical.Source) {
	for _, src := range sources {
		if src != except {
			p.closed[src.Stored] = true
		}
	}
}

// refer secures a name that stands in scope s, and means a column of scope in.
func (p *pins) refer(n *syntax.Column, c *logical.Column, s, in *scope) reference {
	p.use(c)
	r, alias := reference{written: n, column: c}, c.Source.Alias
	switch {
	case c.Sides != nil: // it belongs to no table, and comes first in its own scope
		p.closeAll(s.sourcesUntil(in), nil)
		return r
	case n.Table != "":
	case !s.contested() && alias != n.Name: // in a table a, a.b may be a field of column a
		return r
	case alias == "" || n.Text != "" && p.params[strings.ToLower(alias)]:
		p.closeAll(s.sourcesUntil(in.parent), c.Source)
		return r
	default:
		r.qualify = true
	}
	// Of two sources with one name, a closed one gets another.
	for _, src := range s.sourcesUntil(in.parent) {
		if src != c.Source && src.Named(n.DB, alias) {
			p.closed[cmp.Or(src.Stored, c.Source.Stored)] = true
		}
	}
	return r
}

func (p *pins) noteColumn(n *syntax.Column, c *logical.Column, s, in *scope) {
	if p != nil {
		p.refs[n.Pos] = p.refer(n, c, s, in)
	}
}

// noteField follows the note of the STRUCT whose field n is.
func (p *pins) noteField(n *syntax.Column) {
	if p == nil {
		return
	}
	if r, ok := p.refs[n.Pos]; ok {
		r.field = n.Name
		p.refs[n.Pos] = r
	}
}

// noteKey precedes the translation of a key of GROUP BY.
func (p *pins) noteKey(key syntax.Expr, sc *scope, q *logical.Query) {
	n, ok := key.(*syntax.Column)
	// groupedConstant cannot count the places behind a star.
	if p == nil || !ok || n.Table != "" || q.Sets && slices.ContainsFunc(sc.stmt.Items, isStar) {
		return
	}
	if c, _ := sc.find(n); c == nil { // an ambiguous name is an alias too
		p.keys[n] = slices.IndexFunc(q.Items, func(it logical.Item) bool { return it.Named && strings.EqualFold(it.Name, n.Name) }) + 1
	}
}

// noteAlias secures a name that stands in scope s, and means an item of the select list of scope in.
func (p *pins) noteAlias(n *syntax.Column, s, in *scope) {
	if p == nil || p.keys[n] > 0 {
		return
	}
	p.closeAll(s.sourcesUntil(in), nil)
	// After GROUP BY, only a grouped column beats an alias.
	if in.mode == noAlias || in.mode == aliasLast && in.groups == nil {
		p.closeAll(in.Sources, nil)
	}
	p.use(columnsNamed(in.Sources, n.Name)...) // the alias may count only because these are ambiguous
}

// noteStar leaves a star over subqueries alone, since their own stars are spelled out.
func (p *pins) noteStar(star *syntax.Star, items []logical.Item, sc *scope) {
	if p == nil || p.unread[star] {
		return
	}
	for _, name := range star.Except {
		p.wanted[strings.ToLower(name)] = true
	}
	if !p.passing[star] {
		for _, it := range items {
			p.use(it.From)
		}
	}
	if !slices.ContainsFunc(sc.Sources, func(src *logical.Source) bool { return src.Stored != nil && src.Named(star.DB, star.Table) }) {
		return
	}
	refs := make([]reference, len(items))
	for i, it := range items {
		refs[i] = p.refer(&syntax.Column{Name: it.Name}, it.From, sc, sc)
	}
	p.stars[star] = refs
}

// noteUsing secures the names that a join is about to merge. Each must stay unambiguous on its side.
func (p *pins) noteUsing(j *syntax.Join, names []string, lefts, rights []*logical.Source) {
	if p == nil {
		return
	}
	if j.Natural {
		p.naturals[j] = names
	}
	for _, name := range names {
		for _, side := range [][]*logical.Source{lefts, rights} {
			cols := columnsNamed(side, name)
			p.use(cols...)
			if len(cols) == 1 { // several have been merged before
				p.closeAll(side, cols[0].Source)
			}
		}
	}
}
