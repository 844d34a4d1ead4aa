package translate

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"dorisgo/meta"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
)

// PinView returns a view with a text that means what v's means now, whichever columns its tables
// gain, and that gives exactly the view's columns. A text that is pinned already stays as it is.
func PinView(db string, v *meta.Table, env *Env) (*meta.Table, error) {
	env = env.ofView(db)
	env.Changed = nil
	stmt, err := syntax.ParseQuery(v.View.Query, false)
	if err != nil {
		return nil, err
	}
	b := newBinder(env, stmt)
	b.pins, b.tree.WholeDocuments = newPins(stmt), true
	q, err := b.query(stmt, nil)
	if err != nil {
		return nil, err
	}
	cols, err := b.viewColumns(v, q)
	if err != nil {
		return nil, err
	}
	text, err := project(b.pins.rewrite(v.View.Query, stmt), len(q.Items), cols)
	if err != nil {
		return nil, err
	}
	b = newBinder(env, stmt)
	b.tree.WholeDocuments = true
	if q, err = b.queryIn(env, text); err != nil {
		return nil, err
	}
	pinned := *v
	pinned.View = &meta.View{Query: text, Outputs: outputNames(q), Definer: v.View.Definer}
	return &pinned, nil
}

// project makes a query of width columns give only cols. It has others if a table has grown
// under a star that an earlier release stored.
func project(text string, width int, cols []*logical.Column) (string, error) {
	if len(cols) == width && slices.IsSortedFunc(cols, func(a, b *logical.Column) int { return a.Index - b.Index }) {
		return text, nil
	}
	stmt, err := syntax.ParseQuery(text, false)
	if err != nil {
		return "", err
	}
	items := make([]string, len(cols))
	if s, ok := stmt.(*syntax.Select); ok && s.From != nil && onlyProjects(s) && !slices.ContainsFunc(s.Items, isStar) {
		for i, c := range cols {
			it := s.Items[c.Index]
			if items[i] = it.Text; it.Alias != "" {
				items[i] += " AS " + backquoted(it.Alias)
			}
		}
		return text[:s.Items[0].Pos] + strings.Join(items, ", ") + " FROM " + text[s.From[0].Source().Pos:], nil
	}
	all := make([]string, width)
	for i := range all {
		all[i] = "c" + strconv.Itoa(i)
	}
	for i, c := range cols {
		items[i] = all[c.Index] + " AS " + backquoted(c.Name)
	}
	return "SELECT " + strings.Join(items, ", ") + " FROM (" + text + ") AS q (" + strings.Join(all, ", ") + ")", nil
}

// noColumn is the select list of a subquery whose columns the view does not use.
const noColumn = "1 AS `1`"

// rewrite spells out in the text of stmt what its translation has noted.
func (p *pins) rewrite(text string, stmt syntax.Query) string {
	edits, aliases := p.closeTables(stmt)
	for _, r := range p.refs {
		if r.qualify || r.written.Table != "" && aliases[r.column.Source.Stored] != "" {
			edits = append(edits, r.written.Replace(r.text(aliases)))
		}
	}
	for star, refs := range p.stars {
		var names []string
		for _, r := range refs {
			if !p.passing[star] || p.wanted[strings.ToLower(r.written.Name)] {
				names = append(names, r.text(aliases))
			}
		}
		edits = append(edits, star.Replace(cmp.Or(strings.Join(names, ", "), noColumn)))
	}
	for key, place := range p.keys {
		if place > 0 {
			edits = append(edits, key.Replace(strconv.Itoa(place)))
		}
	}
	for j, names := range p.naturals {
		right, condition := j.Right.Source(), " ON TRUE"
		if len(names) > 0 {
			condition = " USING (" + nameList("", names) + ")"
		}
		edits = append(edits, syntax.Edit{Pos: j.Left.Source().End(), End: right.Pos, Text: " " + string(j.Kind) + " JOIN "}, right.Append(condition))
	}
	return string(syntax.Edited(text, append(edits, keptNames(stmt)...)))
}

// text is the reference in full. aliases are those of the closed tables.
func (r reference) text(aliases map[*syntax.TableName]string) string {
	text := backquoted(r.written.Name)
	if src := r.column.Source; r.qualify || r.written.Table != "" {
		text = backquoted(cmp.Or(aliases[src.Stored], src.Alias)) + "." + text
	}
	if r.field != "" {
		text += "." + backquoted(r.field)
	}
	return text
}

// closeTables makes a subquery of each closed table, under an alias that no other source has.
func (p *pins) closeTables(stmt syntax.Query) (edits []syntax.Edit, aliases map[*syntax.TableName]string) {
	aliases = map[*syntax.TableName]string{}
	syntax.Walk(stmt, func(node syntax.Node) bool {
		n, ok := node.(*syntax.TableName)
		if !ok || !p.closed[n] {
			return true
		}
		own := aliasOf(n)
		alias := own
		for i := 2; p.aliases[strings.ToLower(alias)] > 1; i++ {
			alias = own + "_" + strconv.Itoa(i)
			p.aliases[strings.ToLower(alias)]++
		}
		columns := cmp.Or(nameList(backquoted(own)+".", slices.Sorted(maps.Keys(p.used[n]))), noColumn)
		aliases[n], edits = alias, append(edits, n.Replace("(SELECT "+columns+" FROM "+n.Text+") AS "+backquoted(alias)))
		return true
	})
	return edits, aliases
}

// keptNames gives an alias to each expression that another query may know by its text, which other edits change.
func keptNames(stmt syntax.Query) (edits []syntax.Edit) {
	kept := map[*syntax.Item]bool{}
	keep := func(q syntax.Query, wanted func(name string) bool) {
		for _, it := range syntax.NamingItems(q) {
			if _, column := it.Expr.(*syntax.Column); column || isStar(it) || it.Alias != "" || kept[it] {
				continue
			}
			if name := nodeName(it.Expr); wanted(name) {
				kept[it], edits = true, append(edits, it.Append(" AS "+backquoted(name)))
			}
		}
	}
	eachNamedSubquery(stmt, func(q syntax.Query) { keep(q, func(string) bool { return true }) })
	syntax.Walk(stmt, func(node syntax.Node) bool {
		if n, ok := node.(*syntax.SetOp); ok {
			keys := map[string]bool{}
			for _, o := range n.OrderBy {
				if key, ok := o.Expr.(*syntax.Column); ok {
					keys[strings.ToLower(key.Name)] = true
				}
			}
			if len(keys) > 0 {
				keep(n, func(name string) bool { return keys[strings.ToLower(name)] })
			}
		}
		return true
	})
	return edits
}

func backquoted(name string) string { return string(token.AppendName(nil, name)) }

func nameList(qualifier string, names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = qualifier + backquoted(name)
	}
	return strings.Join(quoted, ", ")
}

// Qualify writes a database in front of the tables that a query names without one.
func Qualify(sql, db string) (string, error) {
	q, err := syntax.ParseQuery(sql, false)
	if err != nil {
		return "", err
	}
	var places []int
	bareTables(q, nil, func(n *syntax.TableName) { places = append(places, n.Pos) })
	slices.Sort(places)
	var out []byte
	done := 0
	for _, at := range places {
		out, done = append(token.AppendName(append(out, sql[done:at]...), db), '.'), at
	}
	return string(out) + sql[done:], nil
}

// bareTables finds the names in FROM that have no database, and are neither among ctes nor
// defined by a WITH within q.
func bareTables(q syntax.Query, ctes *cteNames, found func(*syntax.TableName)) {
	var defined map[syntax.Query]bool
	if w := q.Common().With; w != nil {
		ctes, defined = &cteNames{outer: ctes, names: map[string]bool{}}, map[syntax.Query]bool{}
		for _, c := range w.CTEs {
			ctes.names[c.Name] = ctes.names[c.Name] || w.Recursive
			bareTables(c.Query, ctes, found)
			ctes.names[c.Name], defined[c.Query] = true, true
		}
	}
	syntax.Walk(q, func(n syntax.Node) bool {
		if in, ok := n.(syntax.Query); ok && in != q {
			if !defined[in] {
				bareTables(in, ctes, found)
			}
			return false
		}
		if n, ok := n.(*syntax.TableName); ok && n.DB == "" && !ctes.has(n.Name) {
			found(n)
		}
		return true
	})
}

// cteNames are the names that the WITH clauses around a query define. It is nil for none.
type cteNames struct {
	outer *cteNames
	names map[string]bool
}

func (c *cteNames) has(name string) bool { return c != nil && (c.names[name] || c.outer.has(name)) }
