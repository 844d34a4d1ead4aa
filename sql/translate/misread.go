package translate

import (
	"maps"
	"slices"
	"strings"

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
	x    expr
	args []*operation
	// dates and integers are the texts that it reads as such.
	dates, integers []expr
	// inputs are the names at or below it.
	inputs map[string]bool
}

// traced translates a node, and adds it to the arguments of the present operation.
func (t *translator) traced(e syntax.Expr, sc *scope) (x expr, err error) {
	outer := t.operation
	if outer == nil {
		return t.node(e, sc)
	}
	op := &operation{e: e, inputs: map[string]bool{}}
	if c, ok := e.(*syntax.Column); ok {
		op.inputs[strings.ToLower(c.Name)] = true
	}
	t.operation = op
	op.x, err = t.node(e, sc)
	t.operation, outer.args = outer, append(outer.args, op)
	maps.Copy(outer.inputs, op.inputs)
	return op.x, err
}

// reads notes that x is converted to a type. Outside a load op is nil.
func (op *operation) reads(x expr, typ value.Type) {
	if op == nil || x.lit != nil || (expr{typ: elementType(x.typ)}).class() != text {
		return
	}
	switch (expr{typ: elementType(typ)}).class() {
	case date:
		op.dates = append(op.dates, x)
	case integer:
		op.integers = append(op.integers, x)
	}
}

// elementType is what the innermost ARRAY holds, or typ itself.
func elementType(typ value.Type) value.Type {
	for typ.Kind == value.Array {
		typ = typ.Members()[0].Type
	}
	return typ
}

func (op *operation) constant() bool { return len(op.inputs) == 0 }

// name is that of the function that it calls, if any.
func (op *operation) name() string {
	if e, ok := op.e.(*syntax.Call); ok {
		return e.Name
	}
	return ""
}

var (
	// textEdits never fail on the text that is their first argument.
	textEdits = strings.Fields(`concat replace regexp_replace trim ltrim rtrim lower upper lcase ucase
		left right substr substring mid lpad rpad length char_length`)
	// readers give NULL for an argument that they cannot read, as do the functions of readerGroups.
	readers = strings.Fields(`not format format_round money_format json_parse unhex from_base64 inet_aton inet6_aton
		ipv4_string_to_num ipv6_string_to_num`)
	readerGroups = []map[string]function{dateFuncs, timeFuncs, mathFuncs, roundFuncs, unitFuncs(), periodFuncs()}
)

// conversion reports whether the operation gives NULL only for a NULL or for an argument that it
// cannot read, and whether there can be such an argument.
func (op *operation) conversion() (is, fallible bool) {
	name := op.name()
	if slices.Contains(textEdits, name) {
		return true, name != "concat" && slices.ContainsFunc(op.args[1:], func(a *operation) bool { return !a.constant() })
	}
	switch e := op.e.(type) {
	case *syntax.Binary:
		switch e.Op {
		case syntax.Xor, syntax.NullSafeEqual:
			return false, true
		case syntax.In, syntax.NotIn, syntax.Like, syntax.NotLike, syntax.Regexp, syntax.NotRegexp:
			return true, !alike(op.args)
		}
		return true, comparisonWords[e.Op] == "" || !alike(op.args)
	case *syntax.Between:
		return true, !alike(op.args)
	case *syntax.Unary:
		if e.Op == syntax.Not {
			return true, op.args[0].x.class() == text
		}
		return e.Op == syntax.Minus || e.Op == syntax.BitNot, true
	case nil:
		return true, op.x.typ != op.args[0].x.typ && op.x.typ != stringType
	case *syntax.Cast:
		return true, true
	case *syntax.Call:
		if e.Unit != "" {
			return true, true
		}
	}
	return isReader(name), true
}

func isReader(name string) bool {
	return slices.Contains(readers, name) || slices.ContainsFunc(readerGroups, func(g map[string]function) bool { return g[name].build != nil })
}

// alike reports whether values compare without being converted.
func alike(ops []*operation) bool {
	first := ops[0].x.class()
	return !slices.ContainsFunc(ops, func(op *operation) bool {
		c := op.x.class()
		return c != first && !(c.numeric() && first.numeric())
	})
}

// prober writes one probe.
type prober struct {
	*translator
	// doubt finds the doubtful texts of an operation; it is nil in the probe for unreadable ones.
	doubt  func(*operation) string
	hidden bool
}

// The patterns are the rules of block.Column.Doubtful, for the elements of an array too.
const (
	shortYearPattern = `(^|[\["',]) *(0[1-9]|[12][0-9]|3[01])[/-]`
	fractionPattern  = `\.[0-9]*[1-9][0-9]*([^0-9eE]|$)`
)

// probes are those of an expression whose last operation is root.
func (t *translator) probes(root *operation) Probes {
	write := func(p *prober) string {
		if sql := p.of(root); sql != "" {
			return t.tried(sql)
		}
		return ""
	}
	lost := &prober{translator: t}
	out := Probes{
		Unreadable: write(lost),
		ShortYear:  write(&prober{translator: t, doubt: func(op *operation) string { return matching(op.dates, shortYearPattern) }}),
		Fraction:   write(&prober{translator: t, doubt: func(op *operation) string { return matching(op.integers, fractionPattern) }}),
	}
	out.Hidden = lost.hidden
	return out
}

func matching(texts []expr, pattern string) string {
	var found []string
	for _, x := range texts {
		found = append(found, when("regexp_matches("+x.sql+", "+quote(pattern)+")", x.sql))
	}
	return firstOf(found...)
}

// when is a probe that applies under a condition.
func when(condition, probe string) string {
	if probe == "" {
		return ""
	}
	return "CASE WHEN " + condition + " THEN " + probe + " END"
}

// firstOf is what the first of some probes finds.
func firstOf(probes ...string) string {
	probes = unique(slices.DeleteFunc(probes, func(p string) bool { return p == "" }))
	if len(probes) < 2 {
		return strings.Join(probes, "")
	}
	return "COALESCE(" + strings.Join(probes, ", ") + ")"
}

func givesNull(x expr) string { return "TRY(" + x.sql + ") IS NULL" }

// of is the probe of an operation and of all that it evaluates.
func (p *prober) of(op *operation) (probe string) {
	if op.constant() || p.room < 0 {
		return ""
	}
	defer func() { p.room -= len(probe) }()
	if p.doubt != nil {
		return firstOf(p.doubt(op), p.below(op))
	}
	if is, _ := op.conversion(); is {
		return p.chain(op)
	}
	return firstOf(p.below(op), p.extracted(op))
}

// below is the probe of an operation's arguments.
func (p *prober) below(op *operation) string {
	name, args := op.name(), op.args
	switch e := op.e.(type) {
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
		return ""
	case "if":
		return p.branches(args)
	case "coalesce", "ifnull", "nvl":
		return p.fallbacks(args)
	case "nullif":
		return p.of(args[0])
	}
	return p.hide(p.all(args, p.of))
}

func (p *prober) all(ops []*operation, probe func(*operation) string) string {
	found := make([]string, len(ops))
	for i, op := range ops {
		found[i] = probe(op)
	}
	return firstOf(found...)
}

// hide marks a probe whose finding need not make the expression NULL.
func (p *prober) hide(probe string) string {
	p.hidden = p.hidden || probe != ""
	return probe
}

// truth is the probe of a condition.
func (p *prober) truth(op *operation) string {
	return p.of(&operation{x: expr{sql: p.truthOf(op.x), typ: boolType}, args: []*operation{op}, inputs: op.inputs})
}

// equal is the comparison that a CASE or <=> implies.
func (p *prober) equal(a, b *operation) *operation {
	op := &operation{e: &syntax.Binary{Op: syntax.Equal}, args: []*operation{a, b}, inputs: maps.Clone(a.inputs)}
	maps.Copy(op.inputs, b.inputs)
	l, r, _ := p.coerce(a.x, b.x) // as it did in the expression itself
	op.x = expr{sql: "(" + l.sql + " = " + r.sql + ")", typ: boolType}
	return op
}

// chain is the probe of conversions that feed each other: they have lost what went into them
// if all of that has a value and the result has none. Blanks and the word null are no values.
func (p *prober) chain(last *operation) string {
	var found, given, texts []string
	fallible := false
	var visit func(op *operation)
	visit = func(op *operation) {
		switch is, may := op.conversion(); {
		case op.x.null:
			given = append(given, "FALSE")
		case op.constant():
		case is:
			fallible = fallible || may
			for _, a := range op.args {
				visit(a)
			}
			found = append(found, lostMembers(op.args[0].x, op.x))
		default:
			found, texts = append(found, p.of(op)), append(texts, asText(unquoted(op.x)))
			given = append(given, hasValue(op.x))
		}
	}
	visit(last)
	if fallible {
		found = append(found, when(strings.Join(append([]string{givesNull(last.x)}, unique(given)...), " AND "), strings.Join(unique(texts), ` || ''', ''' || `)))
	}
	return firstOf(found...)
}

func hasValue(x expr) string {
	if x.class() != text {
		return x.sql + " IS NOT NULL"
	}
	return "NOT regexp_full_match(" + unquoted(x).sql + `, '\s*((?i:null)|\\N)?\s*')`
}

// lostMembers is the probe of a cast to a nested type, which makes null of a member that it
// cannot read.
func lostMembers(from, to expr) string {
	if to.class() != nested || to.typ == from.typ {
		return ""
	}
	given := from
	if strings.Contains(strings.ToLower(to.typ.String()), "struct<") {
		given.sql = tokenOf(from, withTexts(to.typ)) // a field that is left out is null here too
	}
	count := func(x expr, pattern string) string {
		return "len(regexp_extract_all(" + x.sql + ", " + quote(pattern) + "))"
	}
	return when(count(to, "null")+" > "+count(given, `(?i:null)|\\N|""|''`), from.sql)
}

// withTexts is a type of the same shape whose scalars are all strings.
func withTexts(typ value.Type) value.Type {
	if !typ.IsNested() {
		return stringType
	}
	members := typ.Members()
	for i := range members {
		members[i].Type = withTexts(members[i].Type)
	}
	typ, _ = value.Nest(typ.Kind, members...) // as deep and as wide as one that is valid
	return typ
}

// extracted is the probe of a function that takes a value out of JSON. A text must be JSON,
// and what the path finds must be of the function's type.
func (p *prober) extracted(op *operation) string {
	name := op.name()
	if !strings.Contains(name, "_extract") && !strings.HasPrefix(name, "get_json_") && (name != "json_unquote" || len(op.args) < 2) ||
		jsonFuncs[name].build == nil || op.args[0].x.class() != text {
		return ""
	}
	var malformed, mistyped string
	x := op.args[0].x
	if !x.typ.IsJSON() {
		malformed = when(hasValue(x)+" AND "+givesNull(asJSON(x)), x.sql)
	}
	if op.x.class() != text && name != "json_extract_isnull" {
		found, _ := jsonString(p.translator, []expr{x, op.args[1].x}) // the function has taken this path
		mistyped = when(hasValue(found), found.sql)
	}
	return when(givesNull(op.x), firstOf(malformed, mistyped))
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
func (p *prober) branches(args []*operation) string {
	var conditions []*operation
	for i := 0; i+1 < len(args); i += 2 {
		conditions = append(conditions, args[i])
	}
	var whens, late []string
	var rest string
	if len(args)%2 == 1 {
		rest = p.of(args[len(args)-1])
	}
	// It is written from the end. whens and late are what goes before rest, in reverse.
	closed := func() string {
		slices.Reverse(whens)
		slices.Reverse(late)
		sql := firstOf(append(late, rest)...)
		if sql != "" || slices.ContainsFunc(whens, func(w string) bool { return !strings.HasSuffix(w, " THEN NULL") }) {
			sql = "CASE" + strings.Join(whens, "") + " ELSE " + orNone(sql) + " END"
		}
		whens, late = nil, nil
		return sql
	}
	retried := p.retried(conditions)
	for i, c := range slices.Backward(conditions) {
		whens = append(whens, " WHEN TRY("+p.truthOf(c.x)+") THEN "+orNone(p.of(args[2*i+1])))
		switch probe := p.hide(p.truth(c)); {
		case probe == "":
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

func orNone(probe string) string {
	if probe == "" {
		return "NULL"
	}
	return probe
}

// fallbacks is the probe of coalesce.
func (p *prober) fallbacks(args []*operation) (probe string) {
	attempts := slices.DeleteFunc(slices.Clone(args), (*operation).constant)
	if len(attempts) > 1 && p.retried(attempts) || len(args) > maxNesting {
		failed := make([]string, len(attempts))
		for i, op := range attempts {
			failed[i] = givesNull(op.x)
		}
		probe = when(strings.Join(failed, " AND "), p.all(attempts, p.of))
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
