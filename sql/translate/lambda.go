package translate

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
)

// A lambda becomes one of the engine over lists of tokens (nested.go). The lists of a call are
// evaluated once, as the fields of a row. That row and the parameters are named by how deep their lambda
// is nested, so that equal expressions have equal texts, as GROUP BY needs.

// binding is a parameter of a lambda that is being translated.
type binding struct {
	name  string
	value expr
	// array is SQL for the argument whose members it takes.
	array string
}

// mapping is what a lambda gives for each place in the lists of its call.
type mapping struct {
	// list is SQL for the places, param what value calls one of them.
	list, param string
	value       expr
}

// each is the list of what sql, which may mention the value, gives for each place.
func (m mapping) each(sql string) string {
	return "list_transform(" + m.list + ", lambda " + m.param + ": " + sql + ")"
}

// let is body, in which name stands for a value that is evaluated once.
func let(name, value, body string) string {
	return "list_transform([" + value + "], lambda " + name + ": " + body + ")[1]"
}

// operands are the columns that a call works on, with their tokens in terms of the row name.
type operands struct {
	name    string
	columns []column
	// fields are SQL for those of the row, hoisted for what the body needs once (once.go).
	fields, hoisted []string
}

// add makes a value a field of the row, and returns what it is called there.
func (o *operands) add(sql string) string {
	o.fields = append(o.fields, sql)
	return o.name + "[" + itoa(len(o.fields)) + "]"
}

// operandsOf takes the same parts of each argument.
func (t *translator) operandsOf(args []expr, parts []part) (*operands, error) {
	o := &operands{name: "__a" + itoa(len(t.bindings))}
	for _, x := range args {
		whole := x.sql
		if len(parts) > 1 {
			x.sql = "__m" // it is evaluated once for all of them
		}
		columns, lists := make([]column, len(parts)), make([]string, len(parts))
		for i, p := range parts {
			var err error
			if columns[i], err = p.of(x); err != nil {
				return nil, err
			}
			// Without the cast a constant NULL would lose its type.
			lists[i] = "CAST(" + columns[i].tokens + " AS VARCHAR[])"
		}
		if len(parts) == 1 {
			columns[0].tokens = o.add(lists[0])
		} else {
			all := o.add(let(x.sql, whole, "row("+strings.Join(lists, ", ")+")"))
			for i := range columns {
				columns[i].tokens = all + "[" + itoa(i+1) + "]"
			}
		}
		o.columns = append(o.columns, columns...)
	}
	return o, nil
}

// capture passes columns to a lambda's body through the row if the call uses one of an enclosing query.
// The engine then finds none from within a lambda.
func (o *operands) capture(body string, sc *scope) string {
	within := body + strings.Join(o.hoisted, "")
	if len(columnsIn(within+strings.Join(o.fields, ""), sc.parent)) == 0 {
		return body
	}
	var pairs []string
	for _, c := range columnsIn(within, sc) {
		pairs = append(pairs, c, o.add(c))
	}
	passed := strings.NewReplacer(pairs...)
	for i, e := range o.hoisted {
		o.hoisted[i] = passed.Replace(e)
	}
	return passed.Replace(body)
}

// columnsIn are the texts of the columns that sql mentions, of a scope and those around it.
func columnsIn(sql string, sc *scope) (found []string) {
	used := map[string]bool{}
	for atom := range atoms(sql) {
		used[atom] = true
	}
	for ; sc != nil; sc = sc.parent {
		for _, src := range sc.joined {
			for _, c := range withMembers(src.cols) {
				if used[c.text()] {
					found = append(found, c.text())
				}
			}
		}
	}
	return found
}

// around makes an expression in terms of the row one that may stand anywhere.
func (o *operands) around(x expr) expr {
	if o.hoisted != nil {
		x.sql = let(o.name+"_once", "row("+strings.Join(o.hoisted, ", ")+")", x.sql)
	}
	return expr{sql: "CAST(" + let(o.name, "row("+strings.Join(o.fields, ", ")+")", x.sql) + " AS " + x.typ.EngineName() + ")", typ: x.typ}
}

// zip is the places of columns that must have one length, NULL if one of them is. It also returns
// the members at the place param.
func (t *translator) zip(name string, columns []column, param string) (list string, members []expr) {
	if len(columns) == 1 {
		return columns[0].tokens, []expr{fromToken(param, columns[0].typ)}
	}
	var lists, same []string
	for i, c := range columns {
		lists, members = append(lists, c.tokens), append(members, fromToken(param+"["+itoa(i+1)+"]", c.typ))
		same = append(same, "len("+c.tokens+") = len("+columns[0].tokens+")")
	}
	return expand("(CASE $1 WHEN TRUE THEN list_zip($2) WHEN FALSE THEN $3 END)", joinedBy(" AND ", same), strings.Join(lists, ", "),
		t.failure(quote("the arrays of "+name+" must have the same length"))), members
}

// lambdaCall translates a call whose first argument is a lambda.
func (t *translator) lambdaCall(e *syntax.Call, l *syntax.Lambda, sc *scope) (expr, error) {
	if err := checkLambda(l); err != nil {
		return expr{}, err
	}
	args, err := t.exprs(e.Args[1:], sc)
	if err != nil {
		return expr{}, err
	}
	if outer := t.operation; outer != nil {
		// The probes of a load stand outside of the lambda, where its parameters mean nothing.
		t.operation = &operation{inputs: outer.inputs}
		defer func() { t.operation = outer }()
	}
	if e.Name == "array_sort" {
		return t.sortWith(l, args, sc)
	}
	if pair, ok := l.Body.(*syntax.Tuple); ok && e.Name == "map_apply" {
		l = &syntax.Lambda{Span: l.Span, Params: l.Params, Body: &syntax.Call{Span: pair.Span, Name: "struct", Args: pair.Items}}
	}
	f := higherOrderFuncs[e.Name]
	if len(args) == 0 || f.ofMap && len(args) > 1 {
		return expr{}, wrongArity(e.Name, len(e.Args))
	}
	o, err := t.operandsOf(args, f.parts())
	if err != nil {
		return expr{}, err
	}
	m := mapping{param: "__x" + itoa(len(t.bindings))}
	list, members := t.zip(e.Name, o.columns, m.param)
	if m.value, err = t.lambdaBody(l, args, members, sc); err != nil {
		return expr{}, err
	}
	m.list, m.value.sql = list, o.capture(t.hoist(m.value.sql, l, o), sc)
	x, err := f.build(t, o.columns, m)
	return o.around(x), err
}

// checkLambda refuses what needs more than the elements and their row, as Doris does.
func checkLambda(l *syntax.Lambda) error {
	if syntax.Contains[*syntax.Subquery](l, nil) {
		return doriserr.New(doriserr.Unsupported, "a subquery in a lambda is not supported: join it, and use its column")
	}
	if syntax.Contains(l, func(f *syntax.Call) bool { return f.Over != nil || aggregating(f) }) {
		return doriserr.New(doriserr.Analysis, "an aggregate or window function is not allowed in a lambda: compute it in a derived table")
	}
	return nil
}

// maxLambdas bounds how deep lambdas nest in each other's bodies: DuckDB's planner, which cannot be
// interrupted, takes several times as long for each level.
const maxLambdas = 4

// hasLambda reports whether SQL may have a call with a lambda.
func hasLambda(sql string) bool {
	return strings.Contains(sql, "lambda __a") || strings.Contains(sql, "lambda "+boundName+":")
}

// lambdaBody translates the body with values for the parameters.
func (t *translator) lambdaBody(l *syntax.Lambda, args, values []expr, sc *scope) (expr, error) {
	if len(l.Params) != len(values) {
		return expr{}, doriserr.New(doriserr.Analysis, "the lambda %s must have %d parameter(s)", l.Brief(), len(values))
	}
	if t.lambdas == maxLambdas {
		return expr{}, doriserr.New(doriserr.Analysis, "lambdas nest deeper than %d levels: use LATERAL VIEW explode for the outer ones", maxLambdas)
	}
	t.lambdas++
	outer, draws := len(t.bindings), len(t.draws)
	defer func() { t.lambdas, t.bindings = t.lambdas-1, t.bindings[:outer] }()
	for i, name := range l.Params {
		t.bindings = append(t.bindings, binding{name, values[i], args[min(i, len(args)-1)].sql})
	}
	x, err := t.expr(l.Body, sc)
	if len(t.draws) > draws { // all elements would get the same value
		return expr{}, unsupported("a random value in a lambda of a load")
	}
	return x, err
}

func (t *translator) lambdaParam(p *syntax.LambdaParam) (expr, error) {
	for i, b := range slices.Backward(t.bindings) {
		if b.name == p.Name {
			t.params |= 1 << i
			return b.value, nil
		}
	}
	return expr{}, unsupported("the parameter '%s' outside of its lambda", p.Name)
}

// maxCompared bounds an array that is sorted by a lambda.
const maxCompared = 1000

// sortWith is array_sort with a lambda that is negative if its first parameter comes before its
// second. The engine sorts only by keys, so an element's key is how many others come before it.
func (t *translator) sortWith(l *syntax.Lambda, args []expr, sc *scope) (expr, error) {
	if len(args) != 1 {
		return expr{}, wrongArity("array_sort", len(args)+1)
	}
	o, err := t.operandsOf(args, []part{elements})
	if err != nil {
		return expr{}, err
	}
	c, x, y := o.columns[0], "__x"+itoa(len(t.bindings)), "__y"+itoa(len(t.bindings))
	order, err := t.lambdaBody(l, args, []expr{fromToken(x, c.typ), fromToken(y, c.typ)}, sc)
	if err != nil {
		return expr{}, err
	}
	if order.class() != integer {
		return expr{}, doriserr.New(doriserr.Analysis, "the lambda of array_sort must return an integer: -1, 0 or 1 for less than, equal to or greater than")
	}
	keys := expand("list_transform($1, lambda $3, __j: len(list_filter($1, lambda $2, __i: __i <> __j AND $4 < 0)))", c.tokens, x, y, o.capture(t.hoist(order.sql, l, o), sc))
	c.tokens = expand("(CASE WHEN len($1) > $3 THEN $4 ELSE list_select($1, list_grade_up($2, 'ASC')) END)", c.tokens, keys, itoa(maxCompared),
		t.failure(quote("array_sort with a lambda takes at most "+itoa(maxCompared)+" elements: use array_sortby")))
	sorted, err := c.arrayOnce()
	return o.around(sorted), err
}

// arrayOnce is array for tokens that are costly.
func (c column) arrayOnce() (expr, error) { return arrayOf(c.typ, joinOnce(c.tokens, "', '")) }

func joinOnce(list, separator string) string {
	return let("__l", "CAST("+list+" AS VARCHAR[])", joinList("__l", separator))
}

// higherOrder is the rule of a function of some columns, and of what a lambda makes of them.
type higherOrder struct {
	build func(t *translator, c []column, m mapping) (expr, error)
	// arrays is how many arguments it takes without a lambda, 0 if it needs one. The last of
	// them stands for the lambda's results.
	arrays int
	// ragged lets those differ in length.
	ragged bool
	// ofMap says that the lambda takes the key and the value of a MAP's entries.
	ofMap bool
}

func (f higherOrder) parts() []part {
	if f.ofMap {
		return []part{mapKeys, mapValues}
	}
	return []part{elements}
}

// withoutLambdas are the higher-order functions as they are called with plain arguments.
func withoutLambdas() map[string]function {
	out := map[string]function{}
	for name, f := range higherOrderFuncs {
		out[name] = function{1, many, func(t *translator, a []expr) (expr, error) {
			if len(a) != f.arrays {
				return expr{}, doriserr.New(doriserr.Analysis, "the first argument of %s must be a lambda, such as x -> x > 0", name)
			}
			o, err := t.operandsOf(a, f.parts())
			if err != nil {
				return expr{}, err
			}
			read := o.columns
			if f.ragged {
				read = read[len(read)-1:]
			}
			list, members := t.zip(name, read, "__x")
			outer := t.operation
			t.operation = nil // no probe can read __x
			x, err := f.build(t, o.columns, mapping{list, "__x", members[len(members)-1]})
			t.operation = outer
			return o.around(x), err
		}}
	}
	return out
}

// elementwise is the ARRAY of a mapping's values.
func elementwise(m mapping) (expr, error) {
	typ := elementsType([]expr{m.value})
	return column{m.each(memberOf(m.value, typ)), typ}.arrayOnce()
}
