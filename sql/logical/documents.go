package logical

import (
	"slices"

	"dorisgo/rpc/bepb"
	"dorisgo/sql/expr"
	"dorisgo/sql/printer"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// Assembling a split document costs far more than reading a column. These rules tell a scan which documents it can skip.

func isTableVariant(c *Column) bool { return c.Table != nil && c.Type.Kind == value.Variant }

// variantPlaces are the indexes of the VARIANT columns and paths in Stored.
func (r *TableRef) variantPlaces() (places []int32) {
	for i := range len(r.Columns) + len(r.Paths) {
		if i >= len(r.Columns) || r.Table.Columns[r.Columns[i]].Type.Kind == value.Variant {
			places = append(places, int32(i))
		}
	}
	return places
}

func needsDocument(x *expr.Node) bool {
	return slices.ContainsFunc(usesOf(x).cols, func(c *Column) bool { return isTableVariant(c) && c.Path == "" })
}

// prefilter has the filters that a scan does not decide by itself, and First, as far as they need no whole document.
func (r *TableRef) prefilter(t *Tree) *bepb.Prefilter {
	variants := r.variantPlaces()
	if variants == nil {
		return nil
	}
	open := slices.DeleteFunc(expr.Unique(conjunctsOf(r.Filters)), (&solver{t: t, ref: r}).decides)
	var keys []*expr.Node
	first := ""
	// A shortcut finds the first rows faster, and a join may scan the table a second time.
	if len(r.firstKeys) > 0 && r.Shortcut == nil && len(t.Tables) == 1 && !slices.ContainsFunc(slices.Concat(open, r.firstKeys), needsDocument) {
		keys, first = r.firstKeys, r.First
	}
	open = slices.DeleteFunc(open, needsDocument)
	tested := unique(r.places(slices.Concat(open, keys)...))
	if len(tested) == 0 || !slices.ContainsFunc(variants, func(place int32) bool { return !slices.Contains(tested, place) }) {
		return nil
	}
	p := printer.Printer{Limit: t.Budget.Bytes, Folded: t.literals}
	sql := p.Print(expr.SQL("SELECT #1 FROM $1$2", expr.Ident(r.Name), whereClause(open))) + first
	if p.Check() != nil {
		return nil
	}
	return &bepb.Prefilter{Sql: sql, Columns: tested}
}

// nullTested are the variantPlaces whose values the statement does not need.
func (r *TableRef) nullTested() []int32 {
	valued := map[int32]bool{}
	for _, c := range r.valued {
		valued[r.place(c)] = true
	}
	return slices.DeleteFunc(r.variantPlaces(), func(place int32) bool { return valued[place] })
}

// noteValuedVariants adds to TableRef.valued of the tables whose columns the query names.
func (q *Query) noteValuedVariants() {
	if !slices.ContainsFunc(q.cols, isTableVariant) {
		return
	}
	expr.Concat(q.nodes()...).Walk(func(n *expr.Node) bool {
		if c, ok := n.Ref.(*Column); ok && isTableVariant(c) && !slices.Contains(c.Table.valued, c) {
			c.Table.valued = append(c.Table.valued, c)
		}
		return n.Has(expr.Columns|expr.Aggregates) && !isNullTest(n)
	})
}

// isNullTest finds IS NULL, IS NOT NULL and count of a column.
func isNullTest(n *expr.Node) bool {
	op := syntax.Op(n.Name)
	tests := n.Kind == expr.Operator && (op == syntax.IsNull || op == syntax.IsNotNull)
	counts := n.Kind == expr.Accumulator && n.Name == "count" && !n.Distinct
	return (tests || counts) && len(n.Args) == 1 && ColumnOf(n.Args[0]) != nil
}
