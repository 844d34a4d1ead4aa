package logical

import (
	"strconv"

	"dorisgo/meta"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/value"
)

// v['a']['b'], where v is a table's VARIANT column, is a column of the relation too. The scan finds
// it in the files that have it, and only the others are searched for it. Since v itself is then not
// used, no document is read or sent.

// maxPaths bounds such columns of one table. Further paths are looked up in the documents.
const maxPaths = 256

// tablePath is a path into the column of a table that has this index.
type tablePath struct {
	column int
	path   value.Path
	used   bool
}

// pathColumn is the column of the same source that has a member of c, nil if there can be none.
func (t *Tree) pathColumn(c *Column, key string) *Column {
	if c == nil || t.WholeDocuments {
		return nil
	}
	if member := c.Members[key]; member != nil {
		return member
	}
	var member *Column
	switch {
	case c.Table != nil:
		member = c.Table.member(c, key)
	case c.Query != nil:
		member = t.passedOn(c, key)
	}
	if member == nil {
		return nil
	}
	if c.Members == nil {
		c.Members = map[string]*Column{}
	}
	member.Source, member.Type = c.Source, function.VariantType
	c.Members[key] = member
	return member
}

// member leaves out AGGREGATE KEY tables, in which a whole document replaces another one, and not
// each of its members.
func (r *TableRef) member(c *Column, key string) *Column {
	if r.Files != nil || r.Table.Keys == meta.AggregateKeys || len(r.paths) == maxPaths {
		return nil
	}
	p := tablePath{column: r.wholeColumn(c), path: c.Path.Child(key)}
	n := len(r.paths)
	r.paths = append(r.paths, p)
	return &Column{Ident: expr.Ident(pathName(n)), Table: r, Index: n, Path: p.path}
}

func pathName(n int) string { return "__DORIS_PATH_" + strconv.Itoa(n) + "__" }

// passedOn makes a subquery or a view, which shows a VARIANT column unchanged, show a member too.
func (t *Tree) passedOn(c *Column, key string) *Column {
	q := c.Query
	if q.Arms != nil || q.Grouped || q.Distinct {
		return nil
	}
	inner := t.pathColumn(DocumentOf(q.Items[c.Index].Value), key)
	if inner == nil {
		return nil
	}
	q.Items = append(q.Items, Item{Value: function.Value{Node: inner.expr(), Type: function.VariantType}})
	return q.output(len(q.Items) - 1)
}

// usedPaths are TableRef.Paths.
func (r *TableRef) usedPaths() (cols []value.Column) {
	for n, p := range r.paths {
		if p.used {
			c := r.Table.Columns[p.column].Stored()
			c.Name, c.Path = pathName(n), p.path
			cols = append(cols, c)
		}
	}
	return cols
}

// DocumentOf is the VARIANT column that x shows unchanged, or nil.
func DocumentOf(x function.Value) *Column {
	if !x.IsVariant() {
		return nil
	}
	return ColumnOf(x.Node)
}

// Member is the column that has a member of a VARIANT, nil if there can be none.
func (t *Tree) Member(x function.Value, key string) *expr.Node {
	c := t.pathColumn(DocumentOf(x), key)
	if c == nil {
		return nil
	}
	return c.expr()
}
