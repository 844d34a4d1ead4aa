package translate

import (
	resyntax "regexp/syntax"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// function is the rule of a function with plain arguments.
type function struct {
	min, max int // arguments; max < 0 for any number
	build    func(t *translator, a []expr) (expr, error)
}

// functions are all functions that a statement may call, by lower-case name.
var functions map[string]function

func init() {
	functions = map[string]function{}
	for _, group := range []map[string]function{
		conditionals, stringFuncs, mathFuncs, roundFuncs, dateFuncs, unitFuncs(), jsonFuncs, sessionFuncs, groupingFuncs, periodFuncs(), binaryFuncs,
		hashFuncs, urlFuncs, timeFuncs, searchFuncs, nestedFuncs, withoutLambdas(),
	} {
		for name, f := range group {
			functions[name] = f
		}
	}
}

const many = -1

// call translates name(args), whether or not OVER follows.
func (t *translator) call(e *syntax.Call, sc *scope) (expr, error) {
	name, list := e.Name, e.Args
	if len(list) > 0 {
		if l, ok := list[0].(*syntax.Lambda); ok {
			return t.lambdaCall(e, l, sc)
		}
	}
	switch {
	case isAggregate(name):
		return t.aggregateCall(e, sc)
	case e.Unit != "":
		return t.unitCall(e, sc)
	case name == "values", name == "default":
		return expr{}, unsupported("%s", nodeName(e))
	case name == "json_unquote" && len(list) == 1: // as ->> is written
		if x, ok := list[0].(*syntax.Call); ok && x.Name == "json_extract" && len(x.Args) == 2 && x.Over == nil {
			name, list = "json_extract_string", x.Args
		}
	}
	translate := t.exprs
	if groupingFuncs[name].build != nil {
		translate = t.groupingArgs
	}
	args, err := translate(list, sc)
	if err != nil {
		return expr{}, err
	}
	return t.apply(name, args)
}

func (t *translator) apply(name string, args []expr) (expr, error) {
	f, ok := functions[name]
	if !ok {
		if _, window := windowFuncs[name]; window {
			return expr{}, doriserr.New(doriserr.Analysis, "window function %s needs an OVER clause", name)
		}
		return expr{}, unsupported("function %s", name)
	}
	return f.apply(t, name, args)
}

func (f *function) apply(t *translator, name string, args []expr) (expr, error) {
	if len(args) < f.min || (f.max >= 0 && len(args) > f.max) {
		return expr{}, wrongArity(name, len(args))
	}
	return f.build(t, args)
}

func wrongArity(name string, args int) error {
	return doriserr.New(doriserr.Analysis, "Can not found function '%s' which has %d arity", name, args)
}

// plain calls a DuckDB function of another or the same name whose meaning is
// the same, with arguments converted by conv.
func plain(duck string, typ value.Type, conv func(*translator, expr) string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		parts := make([]string, len(a))
		for i, x := range a {
			parts[i] = conv(t, x)
		}
		return expr{sql: duck + "(" + strings.Join(parts, ", ") + ")", typ: typ}, nil
	}
}

func asItIs(_ *translator, x expr) string { return x.sql }

func textArg(t *translator, x expr) string { return t.text(x) }
func doubleArg(t *translator, x expr) string {
	n := t.number(x)
	if n.typ == doubleType {
		return n.sql
	}
	return "CAST(" + n.sql + " AS DOUBLE)"
}

// withoutSharpS is a text for upper, where the engine would make a capital sharp s instead of SS.
func withoutSharpS(t *translator, x expr) string { return "replace(" + t.text(x) + ", 'ß', 'ss')" }

// regexpArg is a regular expression in which a point matches a line feed too, as in Doris.
func regexpArg(t *translator, x expr) string {
	if x.lit != nil && x.lit.string {
		// The engine's errors do not say that they are about a pattern. Only it knows \C.
		if _, err := resyntax.Parse(x.lit.text, resyntax.Perl); err != nil && !strings.Contains(x.lit.text, `\C`) {
			t.refuse(doriserr.New(doriserr.Analysis, "%v. Patterns are RE2's, without lookarounds and back references", err))
		}
		return quote("(?s)" + x.lit.text)
	}
	return "('(?s)' || " + t.text(x) + ")"
}

// length is count for a number of characters, which is never negative.
func (t *translator) length(x expr) string {
	if n := t.number(x); n.lit != nil && n.typ == intType && n.lit.text[0] != '-' {
		return n.sql
	}
	return notNegative(t.count(x))
}

// notNegative: DuckDB's greatest would make 0 of NULL.
func notNegative(n string) string { return "(CASE WHEN " + n + " < 0 THEN 0 ELSE " + n + " END)" }

func result(typ value.Type, parts ...string) (expr, error) {
	return expr{sql: strings.Join(parts, ""), typ: typ}, nil
}

var conditionals = map[string]function{
	"if": {3, 3, func(t *translator, a []expr) (expr, error) {
		return t.choose([]string{t.truthOf(a[0])}, a[1:]), nil
	}},
	"ifnull":   {2, 2, coalesce},
	"nvl":      {2, 2, coalesce},
	"coalesce": {1, many, coalesce},
	"nullif": {2, 2, func(t *translator, a []expr) (expr, error) {
		l, r, err := t.coerce(a[0], a[1])
		if err != nil {
			return expr{}, err
		}
		return t.choose([]string{l.sql + " = " + r.sql}, []expr{nullExpr, a[0]}), nil
	}},
	"isnull":            {1, 1, func(_ *translator, a []expr) (expr, error) { return result(boolType, "(", a[0].sql, " IS NULL)") }},
	"not":               {1, 1, func(t *translator, a []expr) (expr, error) { return result(boolType, "(NOT ", t.truthOf(a[0]), ")") }},
	"null_or_empty":     formula(boolType, "COALESCE($1, '') = ''", aText),
	"not_null_or_empty": formula(boolType, "COALESCE($1, '') <> ''", aText),
	"greatest":          {1, many, extreme("greatest")},
	"least":             {1, many, extreme("least")},
}

func coalesce(t *translator, a []expr) (expr, error) {
	typ := unify(a)
	return typ.with("COALESCE(" + list(a) + ")"), nil
}

func list(a []expr) string {
	parts := make([]string, len(a))
	for i, x := range a {
		parts[i] = x.sql
	}
	return strings.Join(parts, ", ")
}

// extreme is NULL if any argument is; DuckDB would skip it.
func extreme(name string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		if err := scalars(name, a...); err != nil {
			return expr{}, err
		}
		// Beside numbers or dates, a literal that spells one is compared as one.
		others := expr{typ: common(slices.DeleteFunc(slices.Clone(a), func(x expr) bool { return x.class() == text && x.lit != nil }))}.class()
		for i, x := range a {
			spelled := x.class() == text && x.lit != nil
			if n := t.number(x); x.class() == boolean || spelled && others.numeric() && n.lit != nil {
				a[i] = n
			} else if spelled && others == date {
				if m, ok := t.stampLiteral(x.lit.text); ok {
					a[i] = m
				}
			}
		}
		typ := unify(a)
		nulls := make([]string, len(a))
		for i, x := range a {
			nulls[i] = x.sql + " IS NULL"
		}
		found := chosen(typ.typ, a, func(keys string) string { return name + "(" + keys + ")" })
		return typ.with("(CASE WHEN " + strings.Join(nulls, " OR ") + " THEN NULL ELSE " + found + " END)"), nil
	}
}
