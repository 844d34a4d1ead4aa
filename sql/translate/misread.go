package translate

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/printer"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// The result of a load's expression does not tell whether a field was misread: a NULL may be
// meant, and a value may hide one. So each expression has probes, which follow its branches.

// Probes are SQL for the text of a value that an expression misreads in a row, NULL if there is
// none. A probe is empty if the expression cannot misread in that way.
type Probes struct {
	// Unreadable finds a value that a conversion turns into NULL.
	Unreadable string
	// Hidden says that the expression may have a value all the same.
	Hidden bool
	// ShortYear finds a date such as 03/09/24, Fraction an integer such as 1.200.
	ShortYear, Fraction string
}

// operation is a node of an expression with its translation.
type operation struct {
	// e is nil for a conversion that is implied.
	e    syntax.Expr
	x    function.Value
	args []*operation
	function.Conversions
	// inputs are the names at or below it.
	inputs map[string]bool
	// inLambda is the probe of its lambda's body, or nil.
	inLambda *expr.Node
}

// traced translates a node, and adds it to the arguments of the current operation.
func (b *binder) traced(e syntax.Expr, sc *scope) (x function.Value) {
	outer := b.operation
	if outer == nil {
		return b.node(e, sc)
	}
	op := &operation{e: e, inputs: map[string]bool{}}
	switch e := e.(type) {
	case *syntax.Column:
		op.inputs[strings.ToLower(e.Name)] = true
	case *syntax.LambdaParam:
		op.inputs[e.Name] = true
	}
	conversions := b.rules.Conversions
	b.operation, b.rules.Conversions = op, &op.Conversions
	op.x = b.node(e, sc)
	if c, ok := e.(*syntax.Cast); ok && c.Try {
		op.Integers = nil
	}
	b.operation, b.rules.Conversions, outer.args = outer, conversions, append(outer.args, op)
	maps.Copy(outer.inputs, op.inputs)
	return op.x
}

func (op *operation) constant() bool { return len(op.inputs) == 0 }

// literal reports whether it is a constant that converts nothing.
func (op *operation) literal() bool { return op.constant() && len(op.args) == 0 }

// shown is the text by which an error names its value.
func (op *operation) shown() *expr.Node { return function.AsText(function.Unquoted(op.x)) }

// name is that of the function that it calls, if any.
func (op *operation) name() string {
	if e, ok := op.e.(*syntax.Call); ok {
		return callee(e).Name
	}
	return ""
}

// conversion reports whether the operation gives NULL only for a NULL or for an argument that it
// cannot read, and whether there can be such an argument.
func (op *operation) conversion() (is, fallible bool) {
	name := op.name()
	if function.Is(name, function.EditsText) {
		return true, name != "concat" && slices.ContainsFunc(op.args[1:], func(a *operation) bool { return !a.constant() })
	}
	switch e := op.e.(type) {
	case *syntax.Binary:
		switch e.Op {
		case syntax.Xor, syntax.NullSafeEqual:
			return false, true
		case syntax.In, syntax.NotIn, syntax.Like, syntax.NotLike, syntax.ILike, syntax.NotILike, syntax.Regexp, syntax.NotRegexp:
			return true, !alike(op.args)
		}
		return true, !function.Compares(e.Op) || !alike(op.args)
	case *syntax.Between:
		return true, !alike(op.args)
	case *syntax.Unary:
		if e.Op == syntax.Not {
			return true, op.args[0].x.Class() == function.TextClass
		}
		return e.Op == syntax.Minus || e.Op == syntax.BitNot, true
	case nil:
		return true, op.x.Type != op.args[0].x.Type && op.x.Type != function.StringType
	case *syntax.Cast:
		return !e.Try, true
	case *syntax.Call:
		if e.Unit != "" {
			return true, true
		}
	}
	return function.Is(name, function.Parses) || slices.Contains(mayFail, name), true
}

// mayFail are other functions that can fail a query, as for a result that is too long. In a load they give NULL.
var mayFail = []string{"repeat", "space", "lpad", "rpad", "array_range", "array_zip"}

// alike reports whether values compare without being converted.
func alike(ops []*operation) bool {
	first := ops[0].x.Class()
	return !slices.ContainsFunc(ops, func(op *operation) bool {
		c := op.x.Class()
		return c != first && !(c.Numeric() && first.Numeric())
	})
}

// prober writes one probe.
type prober struct {
	*binder
	// doubt finds the doubtful texts of an operation; it is nil in the probe for unreadable ones.
	doubt  func(*operation) *expr.Node
	hidden bool
}

// The patterns are the rules of value.HasShortYear and value.CheckLoss, for the elements of an array too.
const (
	shortYearPattern = `(^|[\["',]) *(0[1-9]|[12][0-9]|3[01])[/-]`
	fractionPattern  = `\.[0-9]*[1-9][0-9]*([^0-9eE]|$)`
)

// probes are those of an expression whose last operation is root.
func (b *binder) probes(root *operation) Probes {
	write := func(p *prober) string { return printer.String(b.rules.Tried(p.of(root))) }
	lost := &prober{binder: b}
	out := Probes{
		Unreadable: write(lost),
		ShortYear:  write(&prober{binder: b, doubt: func(op *operation) *expr.Node { return matching(op.Dates, shortYearPattern) }}),
		Fraction:   write(&prober{binder: b, doubt: func(op *operation) *expr.Node { return matching(op.Integers, fractionPattern) }}),
	}
	// Otherwise, only a row with inputs is probed, and only a nested result is searched for NULLs.
	out.Hidden = lost.hidden || root.constant() || root.args[0].inLambda != nil && root.x.Class() != function.NestedClass
	return out
}

// lambdaProbe finds a value that the lambda of array_map or map_apply cannot read, in any element.
func (b *binder) lambdaProbe(l *syntax.Lambda, args []function.Value, sc *scope) *expr.Node {
	defer func(n int) { b.args = b.args[:n] }(len(b.args))
	var probe *expr.Node
	body := func(params []function.Value) function.Value {
		b.operation = &operation{inputs: map[string]bool{}}
		b.bindLambda(l, args, params, sc)
		probe = (&prober{binder: b}).of(b.operation.args[0])
		return function.Typed(function.StringType, "CAST($1 AS VARCHAR)", orNone(probe))
	}
	found := must(b.rules.CallWithLambda("array_map", function.Lambda{Body: body, Branches: true, UsesOuter: sc.UsesOuter}, args))
	if probe == nil {
		return nil
	}
	return must(b.rules.Call("array_min", []function.Value{found})).Node
}

func matching(texts []function.Value, pattern string) *expr.Node {
	var found []*expr.Node
	for _, x := range texts {
		found = append(found, when(expr.SQL("regexp_matches($1, $2)", x.Node, expr.Quote(pattern)), x.Node))
	}
	return firstOf(found...)
}

// when is a probe that applies under a condition.
func when(condition, probe *expr.Node) *expr.Node {
	if probe == nil {
		return nil
	}
	return expr.SQL("CASE WHEN $1 THEN $2 END", condition, probe)
}

// firstOf is what the first of some probes finds.
func firstOf(probes ...*expr.Node) *expr.Node {
	probes = expr.Unique(slices.Clone(probes))
	if len(probes) < 2 {
		return expr.Join(probes, "")
	}
	return expr.SQL("COALESCE($1)", probes)
}

func givesNull(x function.Value) *expr.Node { return expr.SQL("TRY($1) IS NULL", x.Node) }

// of is the probe of an operation and of all that it evaluates.
func (p *prober) of(op *operation) (probe *expr.Node) {
	if op.literal() || op.constant() && p.doubt != nil || p.budget.Bytes < 0 {
		return nil
	}
	defer func() { p.budget.Bytes -= probe.Size() }()
	if p.doubt != nil {
		return firstOf(p.doubt(op), p.below(op))
	}
	if is, _ := op.conversion(); is {
		return p.chain(op)
	}
	return firstOf(p.below(op), p.unread(op), op.inLambda, p.dropped(op), p.substituted(op))
}

// substituted is the probe of a result that is only a stand-in.
func (p *prober) substituted(op *operation) *expr.Node {
	var found []*expr.Node
	for _, condition := range op.Substitutes {
		found = append(found, p.hide(when(condition, op.args[0].shown())))
	}
	return firstOf(found...)
}

// below is the probe of an operation's arguments.
func (p *prober) below(op *operation) *expr.Node {
	name, args := op.name(), op.args
	switch e := op.e.(type) {
	case *syntax.Cast:
		if e.Try && p.doubt == nil { // the way to ask for NULL
			return nil
		}
	case *syntax.Case:
		if e.Subject == nil {
			return p.branches(args)
		}
		args = slices.Clone(args[1:])
		for i := range e.Whens {
			args[2*i] = p.equal(op.args[0], args[2*i])
		}
		return p.branches(args)
	case *syntax.Logic:
		if p.doubt == nil { // an operand that decides makes the others no matter
			return when(givesNull(op.x), p.all(args, p.truth))
		}
	case *syntax.Unary:
		switch e.Op {
		case syntax.IsNull, syntax.IsNotNull:
			name = "isnull"
		case syntax.IsTrue, syntax.IsNotTrue, syntax.IsFalse, syntax.IsNotFalse:
			return p.hide(p.truth(args[0]))
		}
	case *syntax.Binary:
		if e.Op == syntax.NullSafeEqual && len(args) == 2 {
			return p.hide(p.of(p.equal(args[0], args[1])))
		}
	}
	switch name {
	case "isnull": // the way to ask whether a value can be read
		return nil
	case "if":
		return p.branches(args)
	case "coalesce", "ifnull", "nvl":
		return p.fallbacks(args)
	case "nullif":
		return p.of(args[0])
	}
	return p.hide(p.all(args, p.of))
}

func (p *prober) all(ops []*operation, probe func(*operation) *expr.Node) *expr.Node {
	found := make([]*expr.Node, len(ops))
	for i, op := range ops {
		found[i] = probe(op)
	}
	return firstOf(found...)
}

// hide marks a probe whose finding need not make the expression NULL.
func (p *prober) hide(probe *expr.Node) *expr.Node {
	p.hidden = p.hidden || probe != nil
	return probe
}

// truth is the probe of a condition.
func (p *prober) truth(op *operation) *expr.Node {
	return p.of(&operation{x: function.Value{Node: p.rules.TruthOf(op.x), Type: function.BoolType}, args: []*operation{op}, inputs: op.inputs})
}

// equal is the comparison that a CASE or <=> implies.
func (p *prober) equal(a, b *operation) *operation {
	op := &operation{e: &syntax.Binary{Op: syntax.Equal}, args: []*operation{a, b}, inputs: maps.Clone(a.inputs)}
	maps.Copy(op.inputs, b.inputs)
	l, r, _ := p.rules.Coerce(a.x, b.x) // as it did in the expression itself
	op.x = function.Typed(function.BoolType, "($1 = $2)", l.Node, r.Node)
	return op
}

// chain is the probe of conversions that feed each other: they have lost what went into them
// if all of that has a value and the result has none. Blanks and the word null are no values.
func (p *prober) chain(last *operation) *expr.Node {
	var found, given, texts, constants []*expr.Node
	fallible := false
	var visit func(op *operation)
	visit = func(op *operation) {
		switch is, may := op.conversion(); {
		case op.x.Null && (op.literal() || !is):
			given = append(given, expr.Raw("FALSE"))
		case op.literal():
			constants = append(constants, op.shown())
		case is:
			fallible = fallible || may || len(op.Readings) > 0
			for _, a := range op.args {
				if is, _ := a.conversion(); is && a.x.Class() == function.FloatClass && op.x.Class() == function.TextClass {
					found = append(found, p.hide(p.of(a))) // a text does not show an overflow
				}
				visit(a)
			}
			found = append(found, lostMembers(op.args[0].x, op.x), p.substituted(op))
		default:
			found, texts = append(found, p.of(op)), append(texts, op.shown())
			given = append(given, hasValue(op.x))
		}
	}
	visit(last)
	if !fallible {
		return firstOf(found...)
	}
	if texts == nil {
		texts = constants
	}
	shown, lost := expr.Join(expr.Unique(texts), ` || ''', ''' || `), givesNull(last.x)
	if last.x.Class() == function.FloatClass {
		lost = expr.SQL("COALESCE(NOT isfinite(TRY($1)) AND NOT regexp_matches($2, '(?i)inf|nan'), TRUE)", last.x.Node, shown)
	}
	return firstOf(append(found, when(expr.Join(append([]*expr.Node{lost}, expr.Unique(given)...), " AND "), shown))...)
}

func hasValue(x function.Value) *expr.Node {
	if x.Class() != function.TextClass {
		return expr.SQL("$1 IS NOT NULL", x.Node)
	}
	return expr.SQL(`NOT regexp_full_match($1, '\s*((?i:null)|\\N)?\s*')`, function.Unquoted(x).Node)
}

// lostMembers is the probe of a cast to a nested type, which makes null of a member that it
// cannot read.
func lostMembers(from, to function.Value) *expr.Node {
	if to.Class() != function.NestedClass || to.Type == from.Type {
		return nil
	}
	given := from
	if strings.Contains(strings.ToLower(to.Type.String()), "struct<") {
		given.Node = function.TokenOf(from, withTexts(to.Type)) // a field that is left out is null here too
	}
	count := func(x function.Value, pattern string) *expr.Node {
		return expr.SQL("len(regexp_extract_all($1, $2))", x.Node, expr.Quote(pattern))
	}
	return when(expr.SQL("$1 > $2", count(to, "null"), count(given, `(?i:null)|\\N|""|''`)), from.Node)
}

// withTexts is a type of the same shape whose scalars are all strings.
func withTexts(typ value.Type) value.Type {
	if !typ.IsNested() {
		return function.StringType
	}
	members := typ.Members()
	for i := range members {
		members[i].Type = withTexts(members[i].Type)
	}
	typ, _ = value.Nest(typ.Kind, members...) // as deep and as wide as one that is valid
	return typ
}

// unread is the probe of a function whose NULL may be an answer, as for a path that a document lacks. It finds the
// text that the function could not read as a number or as JSON.
func (p *prober) unread(op *operation) *expr.Node {
	if _, call := op.e.(*syntax.Call); !call || branches(op.e) {
		return nil
	}
	var found []*expr.Node
	for _, r := range op.Readings {
		found = append(found, when(expr.SQL("$1 AND $2", hasValue(r.From), givesNull(r.To)), function.Unquoted(r.From).Node))
	}
	return when(givesNull(op.x), firstOf(found...))
}

// retried reports whether some operations are attempts at the same inputs, such as two formats of
// a date. Then nothing is lost unless all of them fail.
func (p *prober) retried(ops []*operation) bool {
	return p.doubt == nil && !slices.ContainsFunc(ops, func(op *operation) bool { return !maps.Equal(op.inputs, ops[0].inputs) })
}

// maxNesting bounds how deep the probe of one CASE or coalesce nests, since the engine bounds the
// depth of an expression. Later alternatives are probed as if they were retried.
const maxNesting = 32

// branches is the probe of conditions, each followed by its value, and perhaps of an ELSE.
func (p *prober) branches(args []*operation) *expr.Node {
	var conditions []*operation
	for i := 0; i+1 < len(args); i += 2 {
		conditions = append(conditions, args[i])
	}
	var whens, late []*expr.Node
	var rest *expr.Node
	finds := false // whether any of whens has a probe
	if len(args)%2 == 1 {
		rest = p.of(args[len(args)-1])
	}
	// It is written from the end. whens and late are what goes before rest, in reverse.
	closed := func() *expr.Node {
		slices.Reverse(whens)
		slices.Reverse(late)
		sql := firstOf(append(late, rest)...)
		if sql != nil || finds {
			sql = expr.SQL("CASE$1 ELSE $2 END", expr.Join(whens, ""), orNone(sql))
		}
		whens, late, finds = nil, nil, false
		return sql
	}
	retried := p.retried(conditions)
	for i, c := range slices.Backward(conditions) {
		then := p.of(args[2*i+1])
		whens, finds = append(whens, expr.SQL(" WHEN TRY($1) THEN $2", p.rules.TruthOf(c.x), orNone(then))), finds || then != nil
		switch probe := p.hide(p.truth(c)); {
		case probe == nil:
		case retried && len(conditions) > 1, i >= maxNesting:
			late = append(late, probe)
		default:
			rest = firstOf(probe, closed())
		}
	}
	if whens == nil {
		return rest
	}
	return closed()
}

func orNone(probe *expr.Node) *expr.Node { return cmp.Or(probe, function.Null.Node) }

// fallbacks is the probe of coalesce.
func (p *prober) fallbacks(args []*operation) (probe *expr.Node) {
	attempts := slices.DeleteFunc(slices.Clone(args), (*operation).constant)
	if len(attempts) > 1 && p.retried(attempts) || len(args) > maxNesting {
		failed := make([]*expr.Node, len(attempts))
		for i, op := range attempts {
			failed[i] = givesNull(op.x)
		}
		probe = when(expr.Join(failed, " AND "), p.all(attempts, p.of))
		if len(attempts) < len(args) {
			p.hide(probe)
		}
		return probe
	}
	for _, op := range slices.Backward(args) {
		probe = firstOf(p.hide(p.of(op)), when(givesNull(op.x), probe))
	}
	return probe
}
