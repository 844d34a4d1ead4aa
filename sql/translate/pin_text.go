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
func PinView(db string, v *meta.Table, env *Env) (_ *meta.Table, err error) {
	defer catch(&err)
	if v.Base != nil {
		return v, nil // see lastingText
	}
	env = env.ofView(db)
	env.Changed = nil
	stmt := must(syntax.ParseQuery(v.View.Query, false))
	b := newBinder(env, stmt)
	b.pins, b.tree.WholeDocuments = newPins(stmt), true
	q := b.query(stmt, nil)
	cols := b.viewColumns(v, q)
	text := project(b.pins.rewrite(v.View.Query, stmt), len(q.Items), cols)
	b = newBinder(env, stmt)
	b.tree.WholeDocuments = true
	pinned := *v
	pinned.View = &meta.View{Query: text, Outputs: outputNames(b.queryIn(env, text)), Definer: v.View.Definer}
	return &pinned, nil
}

// project makes a query of width columns give only cols. It has others if a table has grown
// under a star that an earlier release stored.
func project(text string, width int, cols []*logical.Column) string {
	if len(cols) == width && slices.IsSortedFunc(cols, func(a, b *logical.Column) int { return a.Index - b.Index }) {
		return text
	}
	stmt := must(syntax.ParseQuery(text, false))
	items := make([]string, len(cols))
	if s, ok := stmt.(*syntax.Select); ok && s.From != nil && onlyProjects(s) && !slices.ContainsFunc(s.Items, isStar) {
		for i, c := range cols {
			it := s.Items[c.Index]
			items[i] = it.Text
			if it.Alias != "" {
				items[i] += " AS " + backquoted(it.Alias)
			}
		}
		return text[:s.Items[0].Pos] + strings.Join(items, ", ") + " FROM " + text[s.From[0].Source().Pos:]
	}
	all := make([]string, width)
	for i := range all {
		all[i] = "c" + strconv.Itoa(i)
	}
	for i, c := range cols {
		items[i] = all[c.Index] + " AS " + backquoted(c.Name)
	}
	return "SELECT " + strings.Join(items, ", ") + " FROM (" + text + ") AS q (" + strings.Join(all, ", ") + ")"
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
