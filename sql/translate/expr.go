package translate

import (
	"slices"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
)

// expr translates an expression. Its SQL may stand anywhere: operators are in parentheses.
func (b *binder) expr(e syntax.Expr, sc *scope) function.Value {
	if x, ok := b.ready[e]; ok {
		return x
	}
	b.enter()
	defer b.leave()
	if len(b.assigned) > 0 {
		defer func(outer *function.Conversions) { b.rules.Conversions = outer }(b.rules.Conversions)
		b.rules.Conversions = new(function.Conversions)
	}
	volatile, first := b.rules.Volatile, len(b.args)
	out := b.traced(e, sc)
	args := b.args[first:]
	b.args = b.args[:first]
	check(b.rules.Refusal)
	check(checkSets(e, out, valuesOf(args)))
	origin := out.Origin()
	out = b.refined(e, b.completed(e, out, args, sc), args, sc)
	out.Zone = b.env.Now.Location()
	b.budget.Bytes -= out.Node.Size() + len(out.Type.Of) // a nested type counts too, since each use parses it
	if b.budget.Bytes < 0 {
		panic(bailout{expr.TooComplex("functions are nested too deeply in %s", nodeName(e))})
	}
	if b.rules.Volatile != volatile || out.Node.Has(expr.Volatile) { // the latter through an alias
		out.Node = out.Node.With(expr.Volatile)
		b.rules.Volatile++
	}
	if zone := b.env.Now.Location(); zone != b.tree.Zone {
		out.Node.NoteZone(zone)
	}
	out = b.rules.Finished(out, origin)
	b.args = append(b.args, translated{e, out})
	if sc.Grouped {
		b.nodes[e] = out.Node
	}
	return out
}

// completed is what the rule of a node has made of its arguments, with its checks and its meaning.
func (b *binder) completed(e syntax.Expr, x function.Value, args []translated, sc *scope) function.Value {
	values := valuesOf(args)
	if len(args) > 0 {
		x = bindRepeated(e, b.guarded(e, x, args, sc), values, sc)
	}
	return x.Meaning(meaningOf(e, values))
}

func (b *binder) exprs(list []syntax.Expr, sc *scope) []function.Value {
	out := make([]function.Value, len(list))
	b.args = slices.Grow(b.args, len(list))
	for i, e := range list {
		out[i] = b.expr(e, sc)
	}
	return out
}

func (b *binder) node(e syntax.Expr, sc *scope) function.Value {
	switch e := e.(type) {
	case *syntax.Literal:
		x := must(b.rules.Literal(e))
		b.checkLiteral(e, x)
		if x.Literal != nil || x.Null {
			return x
		}
		written := must(function.StringLiteral(e.Value)) // TRUE and DATE '…' are casts of their texts
		return x.Meaning(expr.Node{Kind: expr.Cast, Args: []*expr.Node{written.Meaning(expr.Node{}).Node}})
	case *syntax.Param:
		if b.env.Params {
			return function.Null
		}
		panic(unsupported("a parameter in a statement that is not prepared"))
	case *syntax.Column:
		if b.anyValues[looseColumn{node: e}] {
			return b.expr(&syntax.Call{Name: "any_value", Args: []syntax.Expr{new(*e)}}, sc)
		}
		return b.withFinerColumn(e, b.column(e, sc), sc)
	case *syntax.LambdaParam:
		return b.lambdaParam(e)
	case *syntax.Variable:
		return b.variable(e)
	case *syntax.Logic:
		return b.logic(e, sc)
	case *syntax.Unary:
		return b.rules.Unary(e.Op, b.expr(e.X, sc))
	case *syntax.Binary:
		return b.binary(e, sc)
	case *syntax.Between:
		return b.between(e, sc)
	case *syntax.Subquery:
		return b.scalar(e, sc)
	case *syntax.Case:
		return b.caseExpr(e, sc)
	case *syntax.Cast:
		return b.cast(e, sc)
	case *syntax.Call:
		if e.Over != nil {
			return b.window(e, sc)
		}
		return b.call(e, sc)
	case *syntax.Tuple:
		panic(bailout{operandColumns(1)})
	}
	panic(unsupported("%s", nodeName(e)))
}

func operandColumns(n int) error {
	return doriserr.New(doriserr.Analysis, "Operand should contain %d column(s)", n)
}

// logic is a chain of AND or OR, which may be long.
func (b *binder) logic(e *syntax.Logic, sc *scope) function.Value {
	conds := make([]*expr.Node, len(e.Args))
	for i, x := range e.Args {
		conds[i] = b.condition(x, sc)
	}
	if e.Op == syntax.Or {
		return function.Value{Node: function.AnyOf(conds), Type: function.BoolType}
	}
	all := expr.AllOf(conds)
	if n := len(all.Conjuncts()); n > logical.MaxConjuncts {
		panic(bailout{expr.TooComplex("AND joins %d conditions, more than %d: use NOT IN, or join a table", n, logical.MaxConjuncts)})
	}
	return function.Value{Node: all, Type: function.BoolType}
}

// maxSubqueries bounds how deep subqueries nest within expressions: DuckDB's planner,
// which cannot be interrupted, takes twice the time for each level.
const maxSubqueries = 12

func subqueriesTooDeep() bailout {
	return refusal(doriserr.Analysis, "subqueries nest deeper than %d levels: join derived tables instead", maxSubqueries)
}

// subquery translates one that stands in an expression.
func (b *binder) subquery(s *syntax.Subquery, sc *scope) *logical.Query {
	b.subqueries++
	if b.subqueries > maxSubqueries {
		panic(subqueriesTooDeep())
	}
	defer func(outer bool) { b.subqueries, b.inCondition = b.subqueries-1, outer }(b.inCondition)
	b.inCondition = b.assigned[s] == ""
	return b.query(s.Query, sc)
}

// scalar is a subquery as a value, or EXISTS.
func (b *binder) scalar(e *syntax.Subquery, sc *scope) function.Value {
	mayBeRow := b.compared == e
	q := b.subquery(withoutGroupedStar(e), sc)
	if e.Exists {
		q.Wanted = map[int]bool{}
		exists := sc.AddSubquery(expr.SQL("EXISTS ($1)", b.tree.Refer(q)))
		return function.Value{Node: exists, Type: function.BoolType}.Meaning(expr.Node{Kind: expr.Subquery, Name: "EXISTS", Ref: q})
	}
	if len(q.Items) > 1 && mayBeRow {
		return b.rowOf(q)
	}
	if len(q.Items) != 1 {
		panic(bailout{operandColumns(1)})
	}
	plain := q.Items[0].Type
	fine, refined := b.finerItems[itemOf{q, 0}]
	if refined {
		q.Restate(0, func(function.Value) function.Value { return fine })
	}
	x := function.Value{Node: sc.AddSubquery(expr.SQL("($1)", b.tree.Refer(q))), Type: q.Items[0].Type, Declared: q.Items[0].Declared}
	x = x.Meaning(expr.Node{Kind: expr.Subquery, Ref: q})
	if refined {
		b.finer[e] = x
		return function.Typed(plain, "CAST($1 AS $2)", x.Node, plain).Meaning(expr.Node{Kind: expr.Cast, Args: []*expr.Node{x.Node}})
	}
	return x.WithOrigin(b.scalarOrigin(e, q, sc))
}

func (b *binder) caseExpr(e *syntax.Case, sc *scope) function.Value {
	var subject function.Value
	if e.Subject != nil {
		subject = b.expr(e.Subject, sc)
	}
	conds := make([]*expr.Node, len(e.Whens))
	vals := make([]function.Value, 0, len(e.Whens)+1)
	for i, w := range e.Whens {
		if e.Subject == nil {
			conds[i] = b.condition(w.Cond, sc)
		} else {
			conds[i] = must(b.rules.Equality(subject, b.expr(w.Cond, sc)))
		}
		vals = append(vals, b.expr(w.Then, sc))
	}
	if e.Else != nil {
		vals = append(vals, b.expr(e.Else, sc))
	}
	return b.rules.Case(conds, vals)
}

// meaningOf is what a node means if its rule does not say more, as that of a comparison does.
func meaningOf(e syntax.Expr, args []function.Value) expr.Node {
	n := expr.Node{Kind: expr.Operator, Args: function.NodesOf(args)}
	switch e := e.(type) {
	case *syntax.Unary:
		n.Name = string(e.Op)
	case *syntax.Binary:
		n.Name = string(e.Op)
	case *syntax.Cast:
		n.Kind = expr.Cast
	case *syntax.Case:
		n.Kind = expr.Case
		if e.Subject != nil {
			n.Name = "simple"
		}
	case *syntax.Call:
		n.Kind, n.Name, n.Unit, n.Distinct = expr.Call, callee(e).Name, e.Unit, e.Distinct
		if e.Over != nil {
			n.Kind = expr.Window
		} else if aggregating(e) {
			n.Kind = expr.Aggregate
		}
	}
	return n
}

// condition is an expression as a truth value.
func (b *binder) condition(e syntax.Expr, sc *scope) *expr.Node {
	x := b.expr(e, sc)
	cond := function.Coerced(x, function.Value{Node: b.rules.TruthOf(x), Type: function.BoolType})
	return must(cond, b.rules.Refusal)
}

func (b *binder) variable(v *syntax.Variable) function.Value {
	b.readsSession = true
	switch {
	case v.User && b.env.UserVariable == nil:
		return function.Null
	case v.User:
		return must(function.Constant(b.env.UserVariable(v.Name)))
	case b.env.Variable == nil:
		panic(refusal(doriserr.UnknownVariable, "Unknown system variable '%s'", v.Name))
	}
	val := must(b.env.Variable(v.Name, v.Global))
	return must(function.Constant(val))
}

// cast is CAST and TRY_CAST, which differ only with enable_strict_cast.
func (b *binder) cast(e *syntax.Cast, sc *scope) function.Value {
	x := b.expr(e.X, sc)
	if e.Type.IsSet() {
		return must(b.rules.CastToSet(x, e.Type))
	}
	if function.ClassOf(e.Type).Numeric() {
		x = function.Numbered(x)
	}
	out := b.recoded(must(b.rules.Cast(x, e.Type)), e.Charset)
	if !e.Try && !x.Null && !out.Node.Equal(x.Node) && b.strictCasts() {
		if members := lostMembers(x, out); members != nil {
			out.Node = expr.SQL("CASE WHEN $1 IS NULL THEN $2 END", members, out.Node)
		}
		given := expr.SQL("$1 IS NOT NULL", x.Node)
		if x.Type.IsJSON() {
			given = expr.SQL("$1 <> 'null'", x.Node)
		}
		failure := b.rules.FailureAbout("cannot cast '", function.AsText(x), "' to "+e.Type.String()+": with enable_strict_cast, only TRY_CAST gives NULL")
		out = out.With(expr.SQL("COALESCE($1, CASE WHEN $2 THEN $3 END)", out.Node, given, failure)).WithOrigin(out.Origin())
	}
	out.Declared = true
	return out
}

func (b *binder) strictCasts() bool {
	if b.env.Variable == nil {
		return false
	}
	b.readsSession = true
	on, _ := b.env.Variable("enable_strict_cast", false) // an Env that lacks it has it off
	return on == int64(1)
}
