package function

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
)

var conditionals = map[string]entry{
	"if": takes(3, 3, func(t *Translator, a []Value) (Value, error) {
		return t.Case([]*expr.Node{t.TruthOf(a[0])}, a[1:]), nil
	}).with(Branches),
	"ifnull":   takes(2, 2, coalesce).with(Branches),
	"nvl":      takes(2, 2, coalesce).with(Branches),
	"coalesce": takes(1, many, coalesce).with(Branches),
	"nullif": takes(2, 2, func(t *Translator, a []Value) (Value, error) {
		equal, err := t.Equality(a[0], a[1])
		if err != nil {
			return Value{}, err
		}
		return t.Case([]*expr.Node{equal.Body()}, []Value{Null, a[0]}), nil
	}),
	"isnull":            takes(1, 1, func(t *Translator, a []Value) (Value, error) { return t.Unary(syntax.IsNull, a[0]), nil }).with(TestsNull),
	"not":               takes(1, 1, func(t *Translator, a []Value) (Value, error) { return t.Not(a[0]), nil }).with(Parses),
	"null_or_empty":     formula(BoolType, "COALESCE($1, '') = ''", aText).with(TestsNull),
	"not_null_or_empty": formula(BoolType, "COALESCE($1, '') <> ''", aText).with(TestsNull),
	"greatest":          takes(1, many, extreme("greatest")),
	"least":             takes(1, many, extreme("least")),
}

// extreme is NULL if any argument is; DuckDB would skip it.
func extreme(name string) rule {
	return func(t *Translator, a []Value) (Value, error) {
		if err := RequireScalars(name, a...); err != nil {
			return Value{}, err
		}
		defer t.ignoreConversions()()
		// Beside numbers or dates, a literal that spells one is compared as one.
		others := ClassOf(CommonType(slices.DeleteFunc(slices.Clone(a), func(x Value) bool { return x.Class() == TextClass && x.Literal != nil })))
		for i, x := range a {
			spelled := x.Class() == TextClass && x.Literal != nil
			if n := t.Number(x); x.Class() == BooleanClass || spelled && others.Numeric() && n.Literal != nil {
				a[i] = n
			} else if spelled && others == DateClass {
				if m, ok := t.parseDateLiteral(x.Literal.Text); ok {
					a[i], a[i].Zone = m, x.Zone
				}
			}
		}
		given := slices.Clone(a)
		typ := Unify(a)
		found := Chosen(typ.Type, a, func(keys *expr.Node) *expr.Node { return expr.SQL("$1($2)", name, keys) })
		out := typ.With(expr.SQL("(CASE WHEN $1 THEN NULL ELSE $2 END)", joinEach(a, "$1 IS NULL", " OR "), found))
		return t.extremeInstant(name, given, a, out), nil
	}
}

// extremeInstant corrects the extreme of some local times or texts, where their origins have another order.
// unified are the values in the type of out.
func (t *Translator) extremeInstant(name string, vals, unified []Value, out Value) Value {
	o := ChosenOrigin(vals, nil)
	noDate := func(x Value) bool {
		_, err := t.Quiet().parseTemporal(x)
		return err != nil || x.Class() != DateClass && x.Class() != TextClass || x.Type.IsJSON() || x.Node.Has(expr.Volatile)
	}
	if o == nil || out.isInstant() || !t.tracksOrigins() || slices.ContainsFunc(vals, noDate) {
		return out
	}
	quiet := t.Quiet()
	instants, branches := make([]Value, len(vals)), make([]*expr.Node, len(vals))
	for i, x := range vals {
		instants[i] = quiet.instantOf(x, quiet.temporal(x), AnInstant)
		branches[i] = expr.SQL("WHEN $1 THEN $2", instants[i].Node, unified[i].Node)
	}
	found := Typed(localInstant(CommonType(instants).Scale), "(CASE WHEN $1 THEN $2($3) END)", joinEach(instants, "$1 IS NOT NULL", " AND "), name, NodesOf(instants))
	if !o.Present || !o.Partial { // beside plain local times, now() is one too
		out = out.With(expr.SQL("COALESCE(CASE $1 $2 END, $3)", found.Node, expr.Join(branches, " "), out.Node))
	}
	return out.WithOrigin(Origin{Partial: o.Partial && out.Class() == TextClass, Weak: o.Weak || o.Partial, Present: o.Present}.From(func() Value { return found }))
}

func coalesce(_ *Translator, a []Value) (Value, error) { return Coalesce(a), nil }

// Coalesce is COALESCE.
func Coalesce(a []Value) Value {
	given := slices.Clone(a)
	typ := Unify(a)
	var o *Origin
	o = ChosenOrigin(given, func(instants []*expr.Node) *expr.Node {
		if !o.FallsBack() || len(given) == 1 {
			return expr.SQL("COALESCE($1)", instants)
		}
		return caseOf(each(given[:len(given)-1], func(x Value) *expr.Node { return expr.SQL("$1 IS NOT NULL", x.Node) }), instants)
	})
	return typ.With(expr.SQL("COALESCE($1)", NodesOf(a))).WithOrigin(o)
}

// Case is a CASE whose values take their common type; one value more than
// conditions is the ELSE.
func (t *Translator) Case(conds []*expr.Node, vals []Value) Value {
	o := ChosenOrigin(vals, func(instants []*expr.Node) *expr.Node { return caseOf(conds, instants) })
	if expr.Concat(conds...).Has(expr.Volatile) { // see Finished
		BesideInstants(vals)
	}
	typ := Unify(vals)
	return typ.With(caseOf(conds, NodesOf(vals))).WithOrigin(o)
}

func caseOf(conds, vals []*expr.Node) *expr.Node {
	branches := make([]*expr.Node, len(vals))
	for i, v := range vals {
		if i < len(conds) {
			branches[i] = expr.SQL("WHEN $1 THEN $2", conds[i], v)
		} else {
			branches[i] = expr.SQL("ELSE $1", v)
		}
	}
	return expr.SQL("(CASE $1 END)", expr.Join(branches, " "))
}

// groupingFuncs say which of their arguments a row of several grouping sets sums up.
var groupingFuncs = map[string]entry{
	"grouping":    takes(1, 1, grouping).with(NamesKeys),
	"grouping_id": takes(1, many, grouping).with(NamesKeys),
}

func grouping(_ *Translator, a []Value) (Value, error) {
	return Typed(BigType, "grouping($1)", NodesOf(a)), nil
}
