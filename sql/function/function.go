package function

import (
	"maps"
	"math"
	resyntax "regexp/syntax"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/ranges"
	"dorisgo/value"
)

// entry is the entry of a function in one of the tables.
type entry struct {
	min, max int // arguments
	build    rule
	traits   Traits
	inverse  *ranges.Func
	use      dateUse
}

// rule translates a call whose arguments are translated.
type rule func(t *Translator, a []Value) (Value, error)

// many stands for any number of arguments.
const many = math.MaxInt

// takes makes an entry of a rule and the number of its arguments.
func takes(least, most int, build rule) entry {
	return entry{min: least, max: most, build: build}
}

// Traits are what other code needs to know of a function.
type Traits uint16

// The traits of functions.
const (
	NamesKeys    Traits = 1 << iota // its arguments are keys of GROUP BY
	Branches                        // it skips the arguments that it does not need, and their errors
	TestsNull                       // it has an answer for NULL
	Parses                          // it gives NULL for an argument that it cannot read
	ParsesNumber                    // it reads all arguments as numbers
	EditsText                       // it never fails on the text that is its first argument
	OfSession                       // its result depends on who calls it
	OfSets                          // it makes or takes a BITMAP or an HLL
)

func (f entry) with(t Traits) entry {
	f.traits |= t
	return f
}

// Is reports whether a function has any of some traits.
func Is(name string, t Traits) bool { return functions[name].traits&t != 0 }

// functions are the scalar functions, by lower-case name.
var functions = map[string]entry{}

func init() {
	register(0, conditionals, stringFuncs, jsonFuncs, binaryFuncs, hashFuncs, urlFuncs, searchFuncs, nestedFuncs, withoutLambdas(), groupingFuncs)
	register(0, arrayFuncs)
	register(OfSets, setFuncs())
	register(OfSession, sessionFuncs)
	register(Parses, dateFuncs, timeFuncs, unitFuncs(), periodFuncs())
	register(Parses|ParsesNumber, mathFuncs, roundFuncs)
}

func register(common Traits, tables ...map[string]entry) {
	for _, table := range tables {
		for name, f := range table {
			functions[name] = f.with(common)
		}
	}
}

// Names are those of all scalar functions, sorted.
func Names() []string { return slices.Sorted(maps.Keys(functions)) }

// Call translates a call of a function.
func (t *Translator) Call(name string, args []Value) (Value, error) {
	f, ok := functions[name]
	switch {
	case !ok:
		return Value{}, Unsupported("function %s", name)
	case len(args) < f.min || len(args) > f.max:
		return Value{}, WrongArity(name, len(args))
	}
	return t.withOrigins(expr.Node{Name: name}, f.use, f.build, args)
}

// WrongArity refuses a call for its number of arguments.
func WrongArity(name string, args int) error {
	return doriserr.New(doriserr.Analysis, "Can not found function '%s' which has %d arity", name, args)
}

// parameter converts an argument to the SQL that a formula needs.
type parameter func(*Translator, Value) *expr.Node

var (
	aCount  = (*Translator).count
	aDouble = (*Translator).Double
	aLong   = (*Translator).long
	theBits = (*Translator).Bits
	aLength = (*Translator).length
)

func aDate(t *Translator, x Value) *expr.Node { return DateOf(t.temporal(x)).Node }

func aTimestamp(t *Translator, x Value) *expr.Node { return timestampOf(t.temporal(x)).Node }

// formula is a function that is one expression of DuckDB, in which $1 to $9 stand for the
// arguments. The result is cast to typ.
func formula(typ value.Type, form expr.Template, params ...parameter) entry {
	return bare(typ, "CAST("+form+" AS "+expr.Template(typ.EngineName())+")", params...)
}

// expand puts other templates in the place of $1, $2 and so on.
func expand(form expr.Template, args ...expr.Template) expr.Template {
	var pairs []string
	for i, a := range args {
		pairs = append(pairs, "$"+strconv.Itoa(i+1), string(a))
	}
	return expr.Template(strings.NewReplacer(pairs...).Replace(string(form)))
}

// overloaded chooses a form by the number of arguments. Each form takes one more than the one before.
func overloaded(forms ...entry) entry {
	least := forms[0].min
	return takes(least, least+len(forms)-1, func(t *Translator, a []Value) (Value, error) { return forms[len(a)-least].build(t, a) })
}

// texts are the arguments as a list of strings.
func texts(a []Value) *expr.Node { return expr.SQL("[$1]", each(a, AsText)) }

// strict is e, or NULL if one of some values is.
func strict(e Value, values ...Value) Value {
	if given := slices.DeleteFunc(slices.Clone(values), func(x Value) bool { return x.Literal != nil }); len(given) > 0 {
		e.Node = expr.SQL("CAST(CASE WHEN $1 THEN $2 END AS $3)", joinEach(given, "$1 IS NOT NULL", " AND "), e.Node, e.Type)
	}
	return e
}

// orNull is f, or NULL if an argument is that literal: f need not take it for a constant.
func orNull(typ value.Type, f entry) entry {
	return takes(f.min, f.max, func(t *Translator, a []Value) (Value, error) {
		if slices.ContainsFunc(a, func(x Value) bool { return x.Null }) {
			return NullOf(typ), nil
		}
		return f.build(t, a)
	})
}

// bare is formula for an expression that has the type already, and needs no parentheses.
func bare(typ value.Type, form expr.Template, params ...parameter) entry {
	return takes(len(params), len(params), func(t *Translator, a []Value) (Value, error) {
		args := make([]*expr.Node, len(params))
		for i, p := range params {
			args[i] = p(t, a[i])
		}
		return Value{Node: form.Fill(args), Type: typ}, nil
	})
}

func aTemporal(t *Translator, x Value) *expr.Node { return t.temporal(x).Node }

func aText(_ *Translator, x Value) *expr.Node { return AsText(x) }

// Double is x as a DOUBLE.
func (t *Translator) Double(x Value) *expr.Node {
	n := t.Number(x)
	if n.Type == doubleType {
		return n.Node
	}
	return expr.SQL("CAST($1 AS DOUBLE)", n.Node)
}

// aRegexp is a regular expression in which a point matches a line feed too, as in Doris.
func aRegexp(t *Translator, x Value) *expr.Node { return t.regexpWith("s", x) }

// regexpWith is a regular expression with some of RE2's flags.
func (t *Translator) regexpWith(flags string, x Value) *expr.Node {
	prefix := ""
	if flags != "" {
		prefix = "(?" + flags + ")"
	}
	if x.Literal != nil && x.Literal.String {
		// The engine's errors do not say that they are about a pattern. Only it knows \C.
		if _, err := resyntax.Parse(x.Literal.Text, resyntax.Perl); err != nil && !strings.Contains(x.Literal.Text, `\C`) {
			t.refuse(doriserr.New(doriserr.Analysis, "%v. Patterns are RE2's, without lookarounds and back references", err))
		}
		return expr.Quote(prefix + x.Literal.Text)
	}
	return expr.SQL("($1 || $2)", expr.Quote(prefix), AsText(x))
}

// unlikeLike reports whether the engine's optimizer would change the meaning of a pattern by making
// a LIKE of it. The optimizer takes an empty group for an anchor, and in 1.5.6 loses an anchor in the middle.
func unlikeLike(pattern Value) bool {
	re, err := resyntax.Parse(LiteralText(pattern), resyntax.Perl)
	if err != nil || re.Op != resyntax.OpConcat {
		return false
	}
	for i, part := range re.Sub {
		if part.Op == resyntax.OpEmptyMatch || part.Op == resyntax.OpBeginText && i > 0 || part.Op == resyntax.OpEndText && i < len(re.Sub)-1 {
			return true
		}
	}
	return false
}

// length is count for a number of characters, which is never negative.
func (t *Translator) length(x Value) *expr.Node {
	if n := t.Number(x); n.Literal != nil && n.Type == IntType && n.Literal.Text[0] != '-' {
		return n.Node
	}
	return notNegative(t.count(x))
}

// notNegative: DuckDB's greatest would make 0 of NULL.
func notNegative(n *expr.Node) *expr.Node {
	return expr.SQL("(CASE WHEN $1 < 0 THEN 0 ELSE $1 END)", n)
}
