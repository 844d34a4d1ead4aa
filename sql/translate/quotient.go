package translate

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// As in Doris, a quotient of DECIMALs has four more digits than its dividend. A calculation that went on with those
// would make 4 / 100000 * 100 zero. So, as in MySQL, a quotient has a finer form for the node that takes it. That node
// is translated twice: once for its type, and once with the finer forms for its value, which is a finer form in turn.

// quotients is the part of a binder that keeps track of the finer forms. Its maps are made with the first one.
type quotients struct {
	finer map[syntax.Expr]function.Value
	// finerItems are the finer forms of the columns of subqueries and views, for a write that stores them.
	finerItems map[itemOf]function.Value
	// takenFiner are the nodes whose finer form is used.
	takenFiner map[syntax.Expr]bool
	// ready are the arguments of the node that is being translated for the second time.
	ready map[syntax.Expr]function.Value
	// groupKeys are the texts of the keys that get no finer form, which an earlier translation has as foundKeys.
	groupKeys, foundKeys map[string]bool
	// targeted are the SELECTs to which Env.Targets applies.
	targeted []*syntax.Select
}

// itemOf is a column of a query's result.
type itemOf struct {
	query *logical.Query
	index int
}

// translated is an argument of a node.
type translated struct {
	e syntax.Expr
	function.Value
}

func valuesOf(args []translated) []function.Value {
	values := make([]function.Value, len(args))
	for i, arg := range args {
		values[i] = arg.Value
	}
	return values
}

// refined is x, which node e has become with its plain arguments, with the value that their finer forms give.
func (b *binder) refined(e syntax.Expr, x function.Value, args []translated, sc *scope) function.Value {
	isDecimal := x.Class() == function.DecimalClass
	var taken []syntax.Expr
	if len(b.finer) > 0 {
		taken = takesFiner(e, x)
	}
	fed := slices.ContainsFunc(taken, func(arg syntax.Expr) bool { return b.finer[arg].Node != nil })
	if !fed && !(isDecimal && isQuotient(e)) {
		return x
	}
	if b.finer == nil {
		b.finer, b.finerItems = map[syntax.Expr]function.Value{}, map[itemOf]function.Value{}
		b.takenFiner, b.foundKeys = map[syntax.Expr]bool{}, map[string]bool{}
	}
	args = slices.Clone(args)
	b.ready = map[syntax.Expr]function.Value{}
	var most uint8
	for i, arg := range args {
		if fine, ok := b.finer[arg.e]; ok && slices.Contains(taken, arg.e) {
			args[i].Value = fine
			most = max(most, fine.Type.Scale)
			b.takenFiner[arg.e] = true
		}
		b.ready[arg.e] = args[i].Value
	}
	b.rules.FinerScale = function.FinerScale(x.Type)
	fine := b.node(e, sc)
	b.ready, b.rules.FinerScale = nil, 0
	fine = b.completed(e, fine, args, sc)
	if !isDecimal || fine.Type == x.Type || fine.Type.Scale > x.Type.Scale && fine.Type.Scale < most && roundsTo(e) {
		return fine
	}
	if fine.Type.Scale > x.Type.Scale && !(sc.grouping() && sc.inAggregate == 0 && b.groupKeys[e.Source().Text]) {
		b.finer[e] = fine
	}
	if !fed {
		return x
	}
	x.Copies = fine.Copies
	return x.With(expr.SQL("CAST($1 AS $2)", fine.Node, x.Type)).Meaning(meaningOf(e, valuesOf(args)))
}

func isQuotient(e syntax.Expr) bool {
	if call, ok := e.(*syntax.Call); ok {
		return call.Name == "avg" || call.Name == "array_avg"
	}
	op, ok := e.(*syntax.Binary)
	return ok && op.Op == syntax.Div
}

// roundsTo reports whether a node may choose the digits of its result, as round(x, 6) does.
func roundsTo(e syntax.Expr) bool {
	call, ok := e.(*syntax.Call)
	return ok && function.Is(call.Name, function.ParsesNumber) && len(call.Args) == 2
}

// takesFiner are the arguments that a node with the result x reads as numbers. A text shows the plain form.
func takesFiner(e syntax.Expr, x function.Value) []syntax.Expr {
	hasFraction := x.Class() == function.DecimalClass || x.Class() == function.FloatClass
	switch e := e.(type) {
	case *syntax.Between, *syntax.Binary, *syntax.Unary:
		return valueArgs(e)
	case *syntax.Cast:
		if hasFraction {
			return []syntax.Expr{e.X}
		}
	case *syntax.Case:
		if hasFraction {
			return valueArgs(e)
		}
	case *syntax.Call:
		if hasFraction && !takesLambda(e) || function.Is(e.Name, function.ParsesNumber) && x.Class().Numeric() || e.Name == "format" {
			return e.Args
		}
	}
	return nil
}

// noteGroupKey is told of a node that is a key of GROUP BY. A group has no finer form of its key, so if
// one was taken, the statement is translated again.
func (b *binder) noteGroupKey(e syntax.Expr) {
	if b.takenFiner[e] {
		b.foundKeys[e.Source().Text] = true
	}
}

// finerColumn is the finer form of a column of a subquery or view, if it has one.
func (b *binder) finerColumn(c *logical.Column) (fine function.Value, ok bool) {
	if c != nil {
		fine, ok = b.finerItems[itemOf{c.Query, c.Index}]
	}
	if ok {
		fine = c.Sibling(fine)
	}
	return fine, ok
}

// withFinerColumn notes the finer form of the column x where its value is stored. A group has none of its keys.
func (b *binder) withFinerColumn(e *syntax.Column, x function.Value, sc *scope) function.Value {
	if b.target(e, sc) != "" && (!sc.grouping() || sc.inAggregate > 0) {
		if fine, ok := b.finerColumn(logical.ColumnOf(x.Node)); ok {
			b.finer[e] = fine
		}
	}
	return x
}

// refineItem gives item i of a SELECT its finer form if it goes to a column of numbers, which does its own rounding.
// In a subquery of a write, it keeps that form for the query around it.
func (b *binder) refineItem(se *syntax.Item, i int, sc *scope) {
	it := &sc.Items[i]
	target := se.Target
	if i < len(b.env.Targets) && slices.Contains(b.targeted, sc.stmt) {
		target = b.env.Targets[i]
	}
	fine, ok := b.finer[se.Expr]
	if it.Star != nil && !sc.Grouped {
		fine, ok = b.finerColumn(it.From)
	}
	switch {
	case !ok, sc.Distinct, sc.Grouped && !it.Node.Has(expr.Aggregates): // the last may be a key of GROUP BY
	case function.ClassOf(value.Type{Kind: target}).Numeric():
		it.Value, it.From = fine, nil
	case b.strict() && !it.Node.Has(expr.Volatile):
		b.finerItems[itemOf{sc.Query, i}] = fine
	}
	it.Value = roundedFor(it.Value, se.Target)
}

// markStored notes the SELECTs whose rows go to the table as they are.
func (b *binder) markStored(q syntax.Query) {
	switch q := q.(type) {
	case *syntax.SetOp:
		if q.Op == syntax.Union && q.All {
			b.markStored(q.Left)
			b.markStored(q.Right)
		}
	case *syntax.Select:
		b.targeted = append(b.targeted, q)
	}
}
