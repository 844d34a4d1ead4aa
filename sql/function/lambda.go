package function

import (
	"slices"
	"strconv"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
)

// A lambda becomes one of the engine over lists of tokens (nested.go). The lists of a call are
// evaluated once, as the fields of a row. That row and the parameters are named by how deep their lambda
// is nested, so that equal expressions have equal nodes, as GROUP BY needs.

// mapping is what a lambda gives for each place in the lists of its call.
type mapping struct {
	// list is SQL for the places, param what value calls one of them.
	list, param *expr.Node
	value       Value
}

// each is the list of what sql, which may mention the value, gives for each place.
func (m mapping) each(sql *expr.Node) *expr.Node {
	return expr.SQL("list_transform($1, lambda $2: $3)", m.list, m.param, sql)
}

// operands are the columns that a call works on, with their tokens in terms of the row name.
type operands struct {
	name    string
	level   int
	columns []column
	// fields are SQL for those of the row, hoisted for what the body needs once.
	fields, hoisted []*expr.Node
}

// add makes a value a field of the row, and returns what it is called there.
func (o *operands) add(sql *expr.Node) *expr.Node {
	o.fields = append(o.fields, sql)
	return expr.SQL("$1[$2]", o.name, len(o.fields)).Using(o.level)
}

// operandsOf takes the same parts of each argument.
func (t *Translator) operandsOf(args []Value, parts []part) (*operands, error) {
	o := &operands{name: "__a" + strconv.Itoa(t.lambdas), level: t.lambdas}
	for _, x := range args {
		whole := x.Node
		if len(parts) > 1 {
			x.Node = expr.Raw("__m") // it is evaluated once for all of them
		}
		columns, lists := make([]column, len(parts)), make([]*expr.Node, len(parts))
		for i, p := range parts {
			var err error
			if columns[i], err = p.of(t, x); err != nil {
				return nil, err
			}
			// Without the cast a constant NULL would lose its type.
			lists[i] = expr.SQL("CAST($1 AS VARCHAR[])", columns[i].tokens)
		}
		if len(parts) == 1 {
			columns[0].tokens = o.add(lists[0])
		} else {
			all := o.add(expr.Let("__m", whole, expr.SQL("row($1)", lists)))
			for i := range columns {
				columns[i].tokens = expr.SQL("$1[$2]", all, i+1)
			}
		}
		o.columns = append(o.columns, columns...)
	}
	return o, nil
}

// capture passes columns to a lambda's body through the row if the call uses one of an enclosing query.
// The engine then finds none from within a lambda.
func (o *operands) capture(body *expr.Node, l Lambda) *expr.Node {
	within := expr.SQL("$1$2", body, o.hoisted)
	if !l.UsesOuter(within) && !slices.ContainsFunc(o.fields, l.UsesOuter) {
		return body
	}
	passed := map[expr.ID]*expr.Node{}
	for _, c := range expr.Unique(within.Columns()) {
		passed[c.ID()] = o.add(c)
	}
	for i, e := range o.hoisted {
		o.hoisted[i] = e.Replace(passed)
	}
	return body.Replace(passed)
}

// around makes an expression in terms of the row one that may stand anywhere.
func (o *operands) around(x Value) Value {
	if o.hoisted != nil {
		x.Node = expr.Let(o.name+"_once", expr.SQL("row($1)", o.hoisted), x.Node)
	}
	return Typed(x.Type, "CAST($1 AS $2)", expr.Let(o.name, expr.SQL("row($1)", o.fields), x.Node).Defining(o.level), x.Type)
}

// zip is the places of columns that must have one length, NULL if one of them is. It also returns
// the members at the place param.
func (t *Translator) zip(name string, columns []column, param *expr.Node) (list *expr.Node, members []Value) {
	if len(columns) == 1 {
		return columns[0].tokens, []Value{fromToken(param, columns[0].typ)}
	}
	var lists, same []*expr.Node
	for i, c := range columns {
		lists, members = append(lists, c.tokens), append(members, fromToken(expr.SQL("$1[$2]", param, i+1), c.typ))
		same = append(same, expr.SQL("len($1) = len($2)", c.tokens, columns[0].tokens))
	}
	return expr.SQL("(CASE $1 WHEN TRUE THEN list_zip($2) WHEN FALSE THEN $3 END)", expr.AllOf(same).Body(), lists,
		t.Failure(expr.Quote("the arrays of "+name+" must have the same length"))), members
}

// maxLambdas bounds how deep lambdas nest in each other's bodies: DuckDB's planner, which cannot be
// interrupted, takes several times as long for each level.
const maxLambdas = 4

// lambdaBody translates the body with values for the parameters.
func (t *Translator) lambdaBody(l Lambda, o *operands, params []Value) (Value, error) {
	if t.lambdas == maxLambdas {
		return Value{}, doriserr.New(doriserr.Analysis, "lambdas nest deeper than %d levels: use LATERAL VIEW explode for the outer ones", maxLambdas)
	}
	t.lambdas++
	draws := len(t.draws)
	x := l.Body(params)
	t.lambdas--
	if len(t.draws) > draws { // all elements would get the same value
		return Value{}, Unsupported("a random value in a lambda of a load")
	}
	x.Node = o.capture(o.hoist(x.Node, l), l)
	return x, nil
}

// maxCompared bounds an array that is sorted by a lambda.
const maxCompared = 1000

// sortWith is array_sort with a lambda that is negative if its first parameter comes before its
// second. The engine sorts only by keys, so an element's key is how many others come before it.
func (t *Translator) sortWith(l Lambda, o *operands) (Value, error) {
	c, x, y := o.columns[0], expr.SQL("__x$1", o.level).Using(o.level), expr.SQL("__y$1", o.level).Using(o.level)
	order, err := t.lambdaBody(l, o, []Value{fromToken(x, c.typ), fromToken(y, c.typ)})
	if err != nil {
		return Value{}, err
	}
	if order.Class() != IntegerClass {
		return Value{}, doriserr.New(doriserr.Analysis, "the lambda of array_sort must return an integer: -1, 0 or 1 for less than, equal to or greater than")
	}
	few := expr.SQL("CASE WHEN len($1) > $2 THEN $3 ELSE $1 END", c.tokens, maxCompared,
		t.Failure(expr.Quote("array_sort with a lambda takes at most "+strconv.Itoa(maxCompared)+" elements: use array_sortby")))
	keys := expr.SQL("list_transform($5, lambda $3, __j: len(list_filter($1, lambda $2, __i: __i <> __j AND $4 < 0)))", c.tokens, x, y, order.Node, few)
	c.tokens = expr.SQL("list_select($1, list_grade_up($2, 'ASC'))", c.tokens, keys)
	sorted, err := c.arrayOnce()
	return o.around(sorted), err
}

// arrayOnce is array for tokens that are costly.
func (c column) arrayOnce() (Value, error) {
	return ArrayOf(c.typ, joinOnce(c.tokens, expr.SQL("', '")))
}

func joinOnce(list, separator *expr.Node) *expr.Node {
	return expr.Let("__l", expr.SQL("CAST($1 AS VARCHAR[])", list), joinList(expr.Raw("__l"), separator))
}

// higherOrder is the rule of a function of some columns, and of what a lambda makes of them.
type higherOrder struct {
	build func(t *Translator, c []column, m mapping) (Value, error)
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
func withoutLambdas() map[string]entry {
	out := map[string]entry{}
	for name, f := range higherOrderFuncs {
		out[name] = takes(1, many, func(t *Translator, a []Value) (Value, error) {
			if len(a) != f.arrays {
				return Value{}, doriserr.New(doriserr.Analysis, "the first argument of %s must be a lambda, such as x -> x > 0", name)
			}
			o, err := t.operandsOf(a, f.parts())
			if err != nil {
				return Value{}, err
			}
			read := o.columns
			if f.ragged {
				read = read[len(read)-1:]
			}
			list, members := t.zip(name, read, expr.Raw("__x"))
			defer t.ignoreConversions()()
			x, err := f.build(t, o.columns, mapping{list, expr.Raw("__x"), members[len(members)-1]})
			return o.around(x), err
		})
	}
	return out
}

// elementwise is the ARRAY of a mapping's values.
func elementwise(m mapping) (Value, error) {
	typ := ElementsType([]Value{m.value})
	return column{m.each(MemberOf(m.value, typ)), typ}.arrayOnce()
}

// Lambda is the first argument of a higher-order function.
type Lambda struct {
	// Body translates it with values for the parameters.
	Body func(params []Value) Value
	// Branches says that it may skip some of its parts.
	Branches bool
	// UsesOuter reports whether a node has a column of an enclosing query.
	UsesOuter func(*expr.Node) bool
}

// hoist takes what is costly out of a lambda's body. It is computed only if there is an element.
func (o *operands) hoist(body *expr.Node, l Lambda) *expr.Node {
	name := func(n *expr.Node) *expr.Node {
		n = expr.SQL("CASE WHEN len($1) > 0 THEN $2 END", o.columns[0].tokens, n)
		if !slices.ContainsFunc(o.hoisted, n.Equal) {
			o.hoisted = append(o.hoisted, n)
		}
		return expr.SQL("$1_once[$2]", o.name, slices.IndexFunc(o.hoisted, n.Equal)+1).Using(o.level)
	}
	return body.Rewrite(func(n *expr.Node) *expr.Node {
		switch {
		case !n.WorthHoisting(o.level):
			return nil
		case l.Branches:
			return n.Hoist(name)
		}
		return name(n)
	})
}

// CallWithLambda translates a call of a function with a lambda and further arguments.
func (t *Translator) CallWithLambda(name string, l Lambda, args []Value) (Value, error) {
	defer t.ignoreConversions()()
	f := higherOrderFuncs[name]
	if len(args) == 0 || (f.ofMap || name == "array_sort") && len(args) > 1 {
		return Value{}, WrongArity(name, len(args)+1)
	}
	o, err := t.operandsOf(args, f.parts())
	if err != nil {
		return Value{}, err
	}
	if name == "array_sort" {
		return t.sortWith(l, o)
	}
	param := expr.SQL("__x$1", o.level).Using(o.level)
	list, members := t.zip(name, o.columns, param)
	body, err := t.lambdaBody(l, o, members)
	if err != nil {
		return Value{}, err
	}
	x, err := f.build(t, o.columns, mapping{list, param, body})
	return o.around(x), err
}

// ignoreConversions is for those that lose nothing, and for a lambda, outside of which its parameters mean nothing.
func (t *Translator) ignoreConversions() (restore func()) {
	outer := t.Conversions
	t.Conversions = nil
	return func() { t.Conversions = outer }
}
