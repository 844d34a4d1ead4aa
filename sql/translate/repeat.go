package translate

import (
	"cmp"
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
)

// Many rules mention an argument several times, so nesting would multiply its text. Rules need not
// care: what they make passes through bindRepeated, which evaluates the arguments once and puts
// names in their place. That takes a lambda, into which the engine's optimizer does not look. So it is
// done only where repetitions meet, and a condition on a column always keeps its plain form.

// maxCopies is how often nested rules may repeat a text.
const maxCopies = 16

// argument is an operand of the node that is being translated.
type argument struct {
	// copies is Value.Copies, written how often the statement has it there, and used how often the SQL does.
	copies, written, used int
	volatile, draws       bool
}

// arguments are those of a node. Literals are not among them.
type arguments map[expr.ID]*argument

func argumentsOf(list []function.Value) arguments {
	args := arguments{}
	for _, x := range list {
		for _, n := range []*expr.Node{x.Node, x.Digits} {
			switch {
			case n == nil || !n.IsOperand():
			case args.has(n):
				args[n.ID()].written++
			default:
				args[n.ID()] = &argument{copies: max(x.Copies, 1), written: 1, volatile: x.Node.Has(expr.Volatile), draws: x.Node.Has(expr.Draws)}
			}
		}
	}
	return args
}

// repeats is how often a rule has written the argument for each time that the statement has.
func (a *argument) repeats() int { return max(1, (a.used+a.written-1)/a.written) }

// multiplied reports whether the repetitions of a rule meet too many in its argument, or would
// each draw a random value.
func (a *argument) multiplied() bool {
	return a.repeats() > 1 && (a.draws || a.copies > 1 && a.copies*a.repeats() > maxCopies)
}

// engineCopies is how often the engine repeats the first argument of a node. It compares the left side
// of IN with each value, unless those are many constants.
func engineCopies(e syntax.Expr, others []function.Value) int {
	in, ok := e.(*syntax.Binary)
	if !ok || in.Op != syntax.In && in.Op != syntax.NotIn {
		return 1
	}
	list, ok := in.Right.(*syntax.Tuple)
	varies := slices.ContainsFunc(others, func(x function.Value) bool { return x.Node.Has(expr.Columns) })
	if !ok || len(list.Items) >= logical.JoinedList && !varies {
		return 1
	}
	return max(len(list.Items), 1)
}

// branches reports whether a node leaves out the arguments that it does not need, and their errors.
func branches(e syntax.Expr) bool {
	switch e := e.(type) {
	case *syntax.Case, *syntax.Logic:
		return true
	case *syntax.Call:
		return function.Is(e.Name, function.Branches)
	}
	return false
}

func (args arguments) has(n *expr.Node) bool { return n.IsOperand() && args[n.ID()] != nil }

// several reports whether equal nodes are different arguments, with random values, which one name cannot stand for.
func (a *argument) several() bool { return a.written > 1 && a.volatile }

// bindRepeated is x, which node e has made of a list of arguments, in a form that does not multiply them.
func bindRepeated(e syntax.Expr, x function.Value, list []function.Value, sc *scope) function.Value {
	if x.Literal != nil || x.Null || !slices.ContainsFunc(list, func(a function.Value) bool { return a.Node.IsOperand() }) {
		return x
	}
	args := argumentsOf(list)
	for _, n := range x.Node.Find(args.has) {
		args[n.ID()].used++
	}
	if left := list[0].Node; args.has(left) {
		args[left.ID()].used *= engineCopies(e, list[1:])
	}
	bind := false
	for _, a := range args {
		switch {
		case a.several():
			a.used = a.written
		case a.draws && x.Node.Has(expr.NullIfs): // the engine repeats the argument
			a.used += a.written
		}
		bind = bind || a.multiplied()
	}
	if bind {
		rule, _ := args.named(x.Node, false)
		bind = rule.IsScalar() && !takesLambda(e)
	}
	for _, a := range args {
		x.Copies = max(x.Copies, a.copies)
		if !bind || !a.multiplied() {
			x.Copies = max(x.Copies, a.copies*a.repeats())
		}
	}
	if !bind {
		return x
	}
	// The engine finds no column from within a lambda if the call uses one of an enclosing query.
	whole := cmp.Or(x.Digits, x.Node)
	body, values := args.named(whole, branches(e) && !sc.UsesOuter(x.Node))
	bound := expr.Let("__v", expr.SQL("row($1)", values), body).Defining(boundLevel)
	if whole.IsOperand() {
		bound = expr.New(*whole, bound)
	}
	if x.Digits != nil {
		x.Digits, bound = bound, x.Node.Replace(map[expr.ID]*expr.Node{whole.ID(): bound})
	}
	x.Node = bound
	return x
}

// boundLevel is the scope of __v, which lies within those of all lambdas.
const boundLevel = 7

// named puts the fields of a row __v in the place of arguments, and returns their values. With lazy it
// leaves those that need no name, so that a branch can still skip them.
func (args arguments) named(x *expr.Node, lazy bool) (body *expr.Node, values []*expr.Node) {
	names := map[expr.ID]*expr.Node{}
	body = x.Rewrite(func(n *expr.Node) *expr.Node {
		switch a := args[n.ID()]; {
		case !args.has(n):
			return nil
		case lazy && !a.multiplied() && n.IsScalar() && n.Lambdas() == 0:
			return n
		case names[n.ID()] == nil || a.several():
			values = append(values, n)
			names[n.ID()] = expr.SQL("__v[$1]", len(values)).Using(boundLevel)
		}
		return names[n.ID()]
	})
	return body, values
}
