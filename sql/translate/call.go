package translate

import (
	"slices"

	"dorisgo/doriserr"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
)

// callee is the call that e stands for: ->> is written as two.
func callee(e *syntax.Call) *syntax.Call {
	if e.Name == "json_unquote" && len(e.Args) == 1 {
		if x, ok := e.Args[0].(*syntax.Call); ok && x.Name == "json_extract" && len(x.Args) == 2 && x.Over == nil {
			return &syntax.Call{Name: "json_extract_string", Args: x.Args}
		}
	}
	return e
}

// call translates a call without OVER.
func (b *binder) call(e *syntax.Call, sc *scope) function.Value {
	translate := b.exprs
	switch {
	case takesLambda(e):
		return b.lambdaCall(e, e.Args[0].(*syntax.Lambda), sc)
	case aggregate.Is(e.Name):
		return b.aggregateCall(e, nil, sc)
	case callsLock(e):
		return b.lockCall(e)
	case e.Name == "values", e.Name == "default":
		panic(unsupported("%s", nodeName(e)))
	case function.Is(e.Name, function.NamesKeys):
		translate = b.groupingArgs
	case function.Is(e.Name, function.OfSession):
		b.readsSession = true
	}
	e = callee(e)
	args := translate(e.Args, sc)
	switch {
	case aggregate.NeedsWindow(e.Name):
		panic(refusal(doriserr.Analysis, "window function %s needs an OVER clause", e.Name))
	case e.Unit != "":
		return must(b.rules.CallWithUnit(e.Name, e.Unit, args))
	case e.Name == "convert" && len(args) == 2:
		return b.recoded(must(b.rules.Call(e.Name, args)), function.LiteralText(args[1]))
	}
	b.rules.Grouping = sc.grouping()
	return must(b.rules.Call(e.Name, args))
}

// grouping is function.Translator.Grouping. It holds in subqueries too, since they may repeat a key of GROUP BY.
func (s *scope) grouping() bool {
	return s != nil && (s.Query != nil && s.Grouped || s.parent.grouping())
}

func (b *binder) aggregateCall(e *syntax.Call, over *aggregate.Window, sc *scope) function.Value {
	defer func(here bool) { sc.windowsHere, sc.inAggregate = here, sc.inAggregate-1 }(sc.windowsHere)
	sc.windowsHere, sc.inAggregate = false, sc.inAggregate+1
	args := b.exprs(e.Args, sc)
	call := aggregate.Call{Name: e.Name, Distinct: e.Distinct, Over: over}
	switch {
	case e.Name != "group_concat":
	case e.Separator != nil:
		call.Separator = must(function.StringLiteral(e.Separator.Value))
	case len(args) == 2 && (args[1].Class() == function.TextClass || args[1].Null): // as Doris writes it
		call.Separator, args = args[1], args[:1]
		if _, column := e.Args[1].(*syntax.Column); column {
			b.rules.Warn("group_concat takes its second argument as the separator, unlike MySQL: to join two columns, write group_concat(concat(a, b))")
		}
	default:
		call.Separator = must(function.StringLiteral(","))
	}
	call.Order = b.sortKeys(e.OrderBy, sc)
	x := must(call.Translate(b.rules, args))
	if b.strict() && b.assigned[e] != "" && x.Class() == function.FloatClass && !slices.Contains(passOn, e.Name) {
		b.asNumbers(e, args)
		x = b.failOnOverflow(e, must(call.Translate(b.rules, args)), args, over)
	}
	return x
}

// sortKeys translates the ORDER BY of a call or a window.
func (b *binder) sortKeys(list []syntax.Order, sc *scope) (keys []expr.Order) {
	for _, o := range list {
		x := b.expr(o.Expr, sc)
		check(function.RequireScalars("ORDER BY", x))
		keys = append(keys, expr.Order{Key: function.OrderKey(x), Desc: o.Desc, NullsFirst: o.NullsFirst})
	}
	return keys
}

// binding is a parameter of a lambda that is being translated.
type binding struct {
	name  string
	value function.Value
}

// takesLambda reports whether a node is a call with a lambda, which binds its arguments itself.
func takesLambda(e syntax.Expr) bool {
	f, ok := e.(*syntax.Call)
	if ok && len(f.Args) > 0 {
		_, ok = f.Args[0].(*syntax.Lambda)
		return ok
	}
	return false
}

// lambdaCall translates a call whose first argument is a lambda.
func (b *binder) lambdaCall(e *syntax.Call, l *syntax.Lambda, sc *scope) function.Value {
	checkLambda(l)
	args := b.exprs(e.Args[1:], sc)
	if pair, ok := l.Body.(*syntax.Tuple); ok && e.Name == "map_apply" {
		l = &syntax.Lambda{Span: l.Span, Params: l.Params, Body: &syntax.Call{Span: pair.Span, Name: "struct", Args: pair.Items}}
	}
	if outer := b.operation; outer != nil {
		defer func() { b.operation = outer }()
		switch e.Name {
		case "array_map":
			outer.inLambda = b.lambdaProbe(l, args, sc)
		case "map_apply":
			outer.inLambda = b.lambdaProbe(l, []function.Value{must(b.rules.Call("map_keys", args)), must(b.rules.Call("map_values", args))}, sc)
		}
		// The other probes of a load stand outside of the lambda, where its parameters mean nothing.
		b.operation = &operation{inputs: outer.inputs}
	}
	body := func(params []function.Value) function.Value { return b.bindLambda(l, args, params, sc) }
	x := must(b.rules.CallWithLambda(e.Name, function.Lambda{Body: body, Branches: syntax.Contains(l, branches), UsesOuter: sc.UsesOuter}, args))
	res := b.args[len(b.args)-1].Node // the body came last
	lambda := expr.New(expr.Node{Kind: expr.Lambda, Type: res.Type, Args: []*expr.Node{res}}, res)
	return x.Meaning(expr.Node{Kind: expr.Call, Name: e.Name, Args: slices.Insert(function.NodesOf(args), 0, lambda)})
}

// checkLambda refuses what needs more than the elements and their row, as Doris does.
func checkLambda(l *syntax.Lambda) {
	if syntax.Contains[*syntax.Subquery](l, nil) {
		panic(refusal(doriserr.Unsupported, "a subquery in a lambda is not supported: join it, and use its column"))
	}
	if syntax.Contains(l, func(f *syntax.Call) bool { return f.Over != nil || aggregating(f) }) {
		panic(refusal(doriserr.Analysis, "an aggregate or window function is not allowed in a lambda: compute it in a derived table"))
	}
}

func (b *binder) lambdaParam(p *syntax.LambdaParam) function.Value {
	for _, param := range slices.Backward(b.bindings) {
		if param.name == p.Name {
			return param.value
		}
	}
	panic(unsupported("the parameter '%s' outside of its lambda", p.Name))
}

// bindLambda translates a lambda's body. Its parameters are members of the arguments.
func (b *binder) bindLambda(l *syntax.Lambda, args, params []function.Value, sc *scope) function.Value {
	if len(l.Params) != len(params) {
		panic(refusal(doriserr.Analysis, "the lambda %s must have %d parameter(s)", l.Brief(), len(params)))
	}
	defer func(outer []binding) { b.bindings = outer }(b.bindings)
	for i, name := range l.Params {
		param := expr.Node{Kind: expr.Parameter, Name: name, Args: []*expr.Node{args[min(i, len(args)-1)].Node}}
		b.bindings = append(b.bindings, binding{name, params[i].Meaning(param)})
	}
	return b.expr(l.Body, sc)
}
