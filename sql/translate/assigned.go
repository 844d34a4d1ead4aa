package translate

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// An UPDATE would wipe out the old value without a word where a conversion gives NULL. So it fails there
// instead, unless the statement says that NULL is meant: by TRY_CAST, by ifnull, or in a condition.

// assign notes the nodes of a column's new value whose NULL may become that value.
func (b *binder) assign(e syntax.Expr, column string) {
	b.assigned[e] = column
	for _, arg := range valueArgs(e) {
		b.assign(arg, column)
	}
}

// valueArgs are the arguments of a node that pass their NULL on.
func valueArgs(e syntax.Expr) (args []syntax.Expr) {
	switch e := e.(type) {
	case *syntax.Cast:
		if !e.Try {
			return []syntax.Expr{e.X}
		}
	case *syntax.Unary:
		if e.Op == syntax.Minus {
			return []syntax.Expr{e.X}
		}
	case *syntax.Binary:
		if slices.Contains([]syntax.Op{syntax.Add, syntax.Sub, syntax.Mul, syntax.Div, syntax.IntDiv, syntax.Mod}, e.Op) {
			return []syntax.Expr{e.Left, e.Right}
		}
	case *syntax.Case:
		for _, w := range e.Whens {
			args = append(args, w.Then)
		}
		if e.Else != nil {
			args = append(args, e.Else)
		}
	case *syntax.Call:
		switch {
		case e.Name == "if" && len(e.Args) == 3:
			return e.Args[1:]
		case e.Name == "nullif" && len(e.Args) == 2:
			return e.Args[:1]
		case !branches(e) && !takesLambda(e) && !function.Is(e.Name, function.TestsNull):
			return e.Args
		}
	}
	return args
}

// guarded is x, which node e of a new value has become, in a form that fails where e converts a value to NULL.
func (b *binder) guarded(e syntax.Expr, x function.Value, args []function.Value) function.Value {
	column := b.assigned[e]
	if column == "" || x.Type.Kind == value.Invalid || x.Literal != nil || x.Digits != nil {
		return x
	}
	var operands []function.Value
	var given, shown []*expr.Node
	for _, arg := range valueArgs(e) {
		i := slices.IndexFunc(args, func(a function.Value) bool { return a.Node.Equal(b.nodes[arg]) })
		if i < 0 || args[i].Node.Has(expr.Volatile) {
			return x
		}
		o := args[i]
		if o.Literal == nil || operands == nil {
			shown = append(shown, function.AsText(o))
		}
		operands, given = append(operands, o), append(given, expr.SQL("trim($1) <> ''", function.AsText(o))) // a blank text says NULL, as in a load
	}
	if b.replacing[e] {
		failure := b.rules.FailureAbout("cannot compute the new value of column '"+column+"' from '", shown[0],
			"': to_bitmap takes integers from 0 to 18446744073709551615. Correct the value, or use bitmap_hash64")
		return x.With(expr.SQL("(CASE WHEN $1 AND $2 THEN $3 ELSE $4 END)", given[0], function.IsEmptySet(x), failure, x.Node))
	}
	lost := b.conversionLoses(e, operands)
	if lost == nil {
		return x
	}
	failure := b.rules.FailureAbout("cannot compute the new value of column '"+column+"' from '", expr.SQL("concat_ws(', ', $1)", shown),
		"': correct the value, or use TRY_CAST to store NULL")
	if members := lostMembers(operands[0], x); members != nil {
		x.Node = expr.SQL("CASE WHEN $1 IS NULL THEN $2 END", members, x.Node)
	}
	return x.With(expr.SQL("COALESCE($1, CASE WHEN $2 THEN $3 END)", x.Node, expr.Join(append(given, lost), " AND "), failure))
}

// conversionLoses is the condition under which a node's NULL comes of a conversion, although
// all operands have a value. It is nil if the node converts nothing.
func (b *binder) conversionLoses(e syntax.Expr, operands []function.Value) *expr.Node {
	switch e := e.(type) {
	case *syntax.Cast:
		if !e.Try {
			return expr.Raw("TRUE")
		}
	case *syntax.Call:
		if function.Is(e.Name, function.ParsesNumber) {
			return b.anyNotNumber(operands)
		}
		ofSets := function.Is(e.Name, function.OfSets)
		if len(operands) > 0 && (ofSets || operands[0].Class() == function.TextClass) && (e.Unit != "" || function.Is(e.Name, function.Parses)) {
			return expr.Raw("TRUE")
		}
		if ofSets && len(operands) > 0 && operands[0].Type.IsSet() {
			return b.anyNotNumber(slices.DeleteFunc(slices.Clone(operands), func(x function.Value) bool { return x.Type.IsSet() }))
		}
	case *syntax.Binary, *syntax.Unary:
		return b.anyNotNumber(operands)
	}
	return nil
}

// anyNotNumber is true if a text among some values is not a number, and nil if there is no text.
func (b *binder) anyNotNumber(vals []function.Value) *expr.Node {
	var tests []*expr.Node
	for _, x := range vals {
		if x.Class() == function.TextClass {
			tests = append(tests, expr.SQL("$1 IS NULL", b.rules.Number(x).Node))
		}
	}
	if tests == nil {
		return nil
	}
	return expr.AnyOf(tests)
}
