package translate

import (
	"math"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/printer"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// Input is a value of a row that expressions may use by its name, which is
// matched without case.
type Input struct {
	Name string
	Type value.Type
	// SQL is how the statement that the expression becomes part of calls the
	// value.
	SQL string
}

// Scalar is an expression over the values of one row.
type Scalar struct {
	// SQL is NULL where the expression fails, so that one row's values never
	// fail the rows beside it.
	SQL string
	// Type is the wanted one, or String where the value is still to be
	// converted by the rules for texts (package value).
	Type value.Type
	// Uses are the indexes of the inputs that SQL mentions, ascending.
	Uses []int
	// Timed says that SQL holds Env.Now: it is good for one request only.
	Timed bool
	Probes
}

// ScalarOptions say what an expression is for.
type ScalarOptions struct {
	// Want is the type that the value is to have, as if it were assigned. A text
	// stays a text, and what is to become a text or JSON becomes a text.
	Want value.Type
	// Condition makes a truth value of the expression instead.
	Condition bool
	// Unknown is the error about a name that is not an input; nil for MySQL's.
	Unknown func(name string) error
}

// NewScalar translates one expression. It may use the inputs and functions, but
// no subquery and no aggregate function.
func NewScalar(text string, inputs []Input, o ScalarOptions, env *Env) (_ *Scalar, err error) {
	defer catch(&err)
	e := must(syntax.ParseExpr(text, false))
	checkOneRow(e)
	b := newBinder(env, e)
	b.unknown, b.rules.OneRow = o.Unknown, true
	sc := newScope(nil)
	src := &logical.Source{In: sc.Query}
	for _, in := range inputs {
		src.Columns = append(src.Columns, &logical.Column{Source: src, Name: in.Name, Ident: expr.Raw(in.SQL), Type: in.Type})
	}
	sc.Sources = []*logical.Source{src}
	out := &Scalar{Type: function.BoolType}
	root := &operation{inputs: map[string]bool{}}
	b.operation, b.rules.Conversions = root, &root.Conversions
	var sql *expr.Node
	if o.Condition {
		sql = b.condition(e, sc)
	} else {
		sql, out.Type = b.scalarAs(e, sc, o.Want)
	}
	root.x, b.rules.Conversions = function.Value{Node: sql, Type: out.Type}, nil
	if o.Want.IsNested() && root.args[0].x.Class() == function.NestedClass {
		root.x.Type = o.Want
	}
	out.Probes = b.probes(root)
	if b.budget.Bytes < 0 {
		return nil, expr.TooComplex("the checks of what its conversions cannot read are repeated too often")
	}
	p := printer.Printer{Limit: math.MaxInt}
	out.SQL, out.Timed = p.Print(b.rules.Tried(sql)), b.rules.Timed
	check(p.Check())
	for i, c := range src.Columns {
		if c.Mentioned() {
			out.Uses = append(out.Uses, i)
		}
	}
	return out, nil
}

// scalarAs translates an expression whose value is to become a value of a type.
func (b *binder) scalarAs(e syntax.Expr, sc *scope, want value.Type) (*expr.Node, value.Type) {
	x := b.expr(e, sc)
	if fine, ok := b.finer[e]; ok && function.ClassOf(want).Numeric() {
		x = fine
	}
	x = roundedFor(x, want.Kind)
	if want.IsInstant() {
		x = b.rules.Stored(x)
	}
	if x.Class() == function.NestedClass && want.IsNested() {
		return must(b.rules.Assigned(x, want)).Node, function.StringType
	}
	if c := x.Class(); want.IsJSON() && (c != function.TextClass || x.IsVariant()) {
		return function.AsJSON(x).Node, function.StringType
	}
	if c := x.Class(); want.IsVar() || c == function.TextClass || c == function.UnknownClass || c.Numeric() && want.Kind == value.Boolean {
		return function.AsText(x), function.StringType
	}
	return must(b.rules.Assigned(x, want)).Node, want
}

// checkOneRow refuses what needs more than one row.
func checkOneRow(e syntax.Expr) {
	syntax.Walk(e, func(n syntax.Node) bool {
		_, subquery := n.(*syntax.Subquery)
		switch f, call := n.(*syntax.Call); {
		case subquery:
			check(function.Unsupported("a subquery in an expression of a load"))
		case call && f.Over != nil:
			panic(refusal(doriserr.Analysis, "window function %s is not allowed in an expression over one row", callName(f)))
		case aggregating(n):
			panic(refusal(doriserr.Analysis, "aggregate function %s is not allowed in an expression over one row", f.Name))
		}
		return true
	})
}
