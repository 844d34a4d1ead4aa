package translate

import (
	"slices"
	"strings"

	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/value/sets"
)

// passOn are the aggregate and window functions whose result is one of their values, whatever its type.
var passOn = []string{"any_value", "min_by", "max_by", "first_value", "last_value", "nth_value", "lag", "lead"}

// checkSets refuses an operation that would take a BITMAP or an HLL for a text, or a text for one of those.
func checkSets(e syntax.Expr, result function.Value, args []function.Value) error {
	at := slices.IndexFunc(args, func(x function.Value) bool { return x.Type.IsSet() })
	if at < 0 {
		return nil
	}
	typ := args[at].Type
	ok := result.Type == typ
	switch e := e.(type) {
	case *syntax.Call:
		ok = ok && (function.Is(e.Name, function.Branches) || slices.Contains(passOn, e.Name)) ||
			function.Is(e.Name, function.OfSets) || aggregate.TakesSets(e.Name) || e.Name == "count" || e.Name == "isnull"
	case *syntax.Unary:
		ok = e.Op == syntax.IsNull || e.Op == syntax.IsNotNull
	case *syntax.Binary: // a subquery's expressions are among args, and Coerce checks those that are compared
		_, subquery := e.Right.(*syntax.Subquery)
		ok = subquery && (e.Op == syntax.In || e.Op == syntax.NotIn || function.Compares(e.Op))
	case *syntax.Subquery, *syntax.Column:
		ok = true
	}
	if !ok {
		return function.MisusedSet(e.Source().Brief(), typ)
	}
	return nil
}

// dropped is the probe of to_bitmap, whose result is empty for a value that it cannot read.
func (p *prober) dropped(op *operation) *expr.Node {
	if op.name() != "to_bitmap" {
		return nil
	}
	p.hidden = true
	x := op.args[0].x
	return when(expr.SQL("$1 AND $2", hasValue(x), function.IsEmptySet(function.OrEmpty(op.x))), function.AsText(x))
}

// combineSets are the functions that make a set of other sets.
var combineSets = []string{
	"bitmap_and", "bitmap_or", "bitmap_xor", "bitmap_not", "bitmap_and_not", "bitmap_andnot",
	"bitmap_remove", "bitmap_subset_in_range", "bitmap_subset_limit", "sub_bitmap",
}

// assignSet is assign for the functions that make a column's new set. They give the empty set in place of NULL,
// so not even an ifnull around them keeps it from replacing the stored one.
func (b *binder) assignSet(e syntax.Expr, column string) {
	syntax.Walk(e, func(n syntax.Node) bool {
		call, ok := n.(*syntax.Call)
		if !ok {
			_, ok = n.(*syntax.Case)
			return ok
		}
		if sets.Makers[call.Name] != nil || call.Name == "to_bitmap_with_check" {
			b.assign(call, column)
			b.replacing[call] = call.Name == "to_bitmap"
			return false
		}
		return branches(call) || slices.Contains(combineSets, call.Name) && !EditsSet(call, column)
	})
}

// assignSets applies Env.Replaces to the select lists of a query.
func (b *binder) assignSets(q syntax.Query) {
	switch q := q.(type) {
	case *syntax.SetOp:
		b.assignSets(q.Left)
		b.assignSets(q.Right)
	case *syntax.Select:
		// A checked expression would no longer equal its twin in GROUP BY.
		for i := 0; len(q.Items) == len(b.env.Replaces) && q.GroupBy == nil && i < len(q.Items); i++ {
			if column := b.env.Replaces[i]; column != "" {
				b.assignSet(q.Items[i].Expr, column)
			}
		}
	}
}

// EditsSet reports whether an expression adds members to a column's set or removes some, so that an empty operand loses nothing.
func EditsSet(e syntax.Expr, column string) bool {
	edits := func(arg syntax.Expr) bool { return EditsSet(arg, column) }
	switch e := e.(type) {
	case *syntax.Column:
		return strings.EqualFold(e.Name, column)
	case *syntax.Call:
		switch e.Name {
		case "bitmap_or", "bitmap_xor":
			return slices.ContainsFunc(e.Args, edits)
		case "bitmap_not", "bitmap_and_not", "bitmap_andnot", "ifnull", "nvl", "coalesce":
			return len(e.Args) > 0 && edits(e.Args[0])
		}
	}
	return false
}

// mergeSets is the merger of a function whose partial aggregate is a set.
func mergeSets(partial, final string) func(*splitter, *syntax.Call) string {
	return func(s *splitter, c *syntax.Call) string {
		return final + "(" + s.add(partial+"("+c.Args[0].Source().Text+")", "") + ")"
	}
}
