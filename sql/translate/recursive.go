package translate

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"dorisgo/doriserr"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// DefaultRecursionDepth is MySQL's default of cte_max_recursion_depth.
const DefaultRecursionDepth = 1000

// recursion is a subquery of WITH RECURSIVE while it is translated. It is a union of an anchor,
// which gives the first rows and their types, and of steps, which each make further rows of
// those of the previous iteration.
type recursion struct {
	name string
	// sql is what the engine calls the rows of the previous iteration. Behind cols they have
	// the column depth, which counts the iterations.
	sql *expr.Node
	// cols is nil until the anchor is translated.
	cols []*logical.Column
	// timed are the indexes of the columns that have origins. These follow cols, before depth.
	timed []int
	// reads are the mentions of those rows in the current step.
	reads []*logical.Source
	// starts are the literals that the columns begin with, "" for other values.
	starts []string
	// rounding tells of a column whose type may undo a step, and so keep the recursion from ending.
	rounding string
}

// mentions reports whether a query reads a table or subquery of that name from outside.
func mentions(q syntax.Query, name string) (found bool) {
	bareTables(q, nil, func(n *syntax.TableName) { found = found || n.Name == name })
	return found
}

// recursive translates a subquery of WITH that reads itself. To the rules the result is a SELECT
// from an opaque table. Only the anchor and the subqueries of steps can run in leaves.
func (b *binder) recursive(c *syntax.CTE, parent *scope) *logical.Query {
	r := &recursion{name: c.Name, sql: expr.Ident(b.tree.NewName("__r"))}
	u, ok := c.Query.(*syntax.SetOp)
	if !ok || u.Op != syntax.Union {
		panic(bailout{r.invalid("should contain a UNION")})
	}
	anchor, steps := r.split(u)
	sc := newScope(withCTEs(parent, map[string]*namedQuery{c.Name: {recursion: r}}))
	q := &logical.Query{Volatile: true}
	q.With = b.withs(u.With, sc)
	start := b.anchor(r, anchor, c.Columns, sc)
	next := make([]*expr.Node, len(steps))
	for known := -1; known != len(r.timed); { // a step may give an origin to a column that it has read as having none
		known = len(r.timed)
		for i, s := range steps {
			next[i] = b.step(r, s, sc)
		}
	}
	first := b.firstRows(r, start)
	q.From = expr.SQL("($1) AS $2", b.iterate(r, first, expr.Join(next, " UNION ALL "), !u.All), r.sql)
	for i, col := range r.cols {
		x := function.Value{Node: expr.SQL("$1.$2", r.sql, col.Ident), Type: col.Type, Declared: true, Times: col.Times}
		if slices.Contains(r.timed, i) {
			x = x.WithOrigin(ofSeries.From(func() function.Value { return function.Typed(function.AnInstant, "$1.$2", r.sql, originIdent(i)) }))
		}
		q.Items = append(q.Items, logical.Item{Value: x, Name: col.Name, Named: !col.Generated, Inherited: col.Inherited})
	}
	return q
}

// ofSeries is the sort of origin that the columns of a recursion have. Steps count in local time, since with
// elapsed hours a UNION would take the repeated hour for a known row, and end there.
var ofSeries = function.Origin{Partial: true, Weak: true}

func originIdent(i int) *expr.Node { return expr.Ident("o" + strconv.Itoa(i)) }

// noteOrigin gives column i an origin if one of its values needs that.
func (r *recursion) noteOrigin(i int, x function.Value, rules *function.Translator) {
	if slices.Contains(r.timed, i) || !rules.LosesInstant(x, r.cols[i].Type) {
		return
	}
	r.timed = append(r.timed, i)
	r.cols[i].Origin = func(src *logical.Source) *function.Origin {
		return ofSeries.From((&logical.Column{Source: src, Ident: originIdent(i), Type: function.AnInstant}).Value)
	}
}

// instants are the origins of the timed columns in the anchor or a step, which is called s.
func (r *recursion) instants(q *logical.Query) (list []*expr.Node) {
	for _, i := range r.timed {
		list = append(list, expr.SQL("CAST(s.c$1 AS TIMESTAMP) AS $2", q.ShowOrigin(i), originIdent(i)))
	}
	return list
}

func (r *recursion) invalid(why string) error {
	return doriserr.New(doriserr.Analysis, "Recursive Common Table Expression '%s' %s", r.name, why)
}

func (r *recursion) lacksAnchor() error {
	return r.invalid("should have one or more non-recursive query blocks followed by one or more recursive ones")
}

// split takes the steps off the end of a chain of unions.
func (r *recursion) split(u *syntax.SetOp) (anchor syntax.Query, steps []syntax.Query) {
	for anchor = u; ; {
		in, ok := anchor.(*syntax.SetOp)
		if !ok || in.Op != syntax.Union || in != u && in.With != nil || !mentions(in.Right, r.name) {
			break
		}
		if in.OrderBy != nil || in.Limit != nil {
			panic(unsupported("ORDER BY or LIMIT over the UNION of a recursive Common Table Expression"))
		}
		if in.All != u.All {
			panic(unsupported("a mix of UNION and UNION ALL before recursive query blocks"))
		}
		anchor, steps = in.Left, append(steps, in.Right)
	}
	if steps == nil {
		panic(bailout{r.lacksAnchor()})
	}
	slices.Reverse(steps)
	return anchor, steps
}

// anchor translates the query of the first rows, and sets the columns.
func (b *binder) anchor(r *recursion, stmt syntax.Query, names []string, sc *scope) *logical.Query {
	q := b.query(stmt, sc)
	r.cols = must(q.Derive(names))
	q.Wanted = nil // the steps may need any column
	for i, c := range r.cols {
		if q.Items[i].Null && c.Type.Kind == value.Invalid {
			panic(bailout{r.invalid("takes the type of column '" + c.Name + "' from a NULL: write CAST(NULL AS type)")})
		}
		r.starts = append(r.starts, function.LiteralText(q.Items[i].Value))
		c.Inherited = func() logical.Analysis { return q.ItemAnalysis(i).PassedOn() }
		c.Query, c.Type = nil, growingType(q.Items[i].Value)
		r.noteOrigin(i, q.Items[i].Value, b.rules)
	}
	return q
}

// firstRows is the list and the FROM of a SELECT of the anchor's rows.
func (b *binder) firstRows(r *recursion, q *logical.Query) *expr.Node {
	list := make([]*expr.Node, len(r.cols))
	for i, c := range r.cols {
		list[i] = expr.SQL("s.$1", c.Ident)
		if c.Type.Kind != value.Invalid {
			list[i] = expr.SQL("CAST($1 AS $2)", list[i], c.Type)
		}
	}
	return expr.SQL("$1, CAST(0 AS BIGINT) FROM ($2) AS s", append(list, r.instants(q)...), b.tree.Refer(q))
}

// growingType is the type of a column that starts with x. An integer literal is a BIGINT, as in
// MySQL, a fraction has room for more digits before its point, and a text has no length to outgrow.
func growingType(x function.Value) value.Type {
	switch c := x.Class(); {
	case c == function.IntegerClass && !x.Declared:
		return function.Wider(x.Type, function.BigType)
	case c == function.DecimalClass && !x.Declared:
		// With all 38 digits, any product would lose some of its fraction.
		return function.DecimalType(max(function.NarrowDigits, int(x.Type.Precision)+1), int(x.Type.Scale))
	case c == function.TextClass && !x.Type.IsJSON():
		return function.StringType
	}
	return x.Type
}

// previous adds the rows of the previous iteration as a source.
func (b *binder) previous(r *recursion, alias string, sc *scope) *expr.Node {
	if r.cols == nil {
		panic(bailout{r.lacksAnchor()})
	}
	b.rules.Volatile++ // no other fragment has these rows
	src := b.mention(r.cols, alias)
	r.reads = append(r.reads, src)
	return must(expr.SQL("$1 AS $2", r.sql, src.Ident), sc.Add(src))
}

// step returns a SELECT of the rows that a step makes, with the depth of those they come from.
// MySQL's restrictions make sure that each comes from exactly one.
func (b *binder) step(r *recursion, stmt syntax.Query, sc *scope) *expr.Node {
	outer := b.currentStep
	r.reads, b.currentStep = nil, stmt
	q := b.query(stmt, sc)
	b.currentStep = outer
	switch {
	case len(q.Items) != len(r.cols):
		panic(bailout{unevenArms()})
	case len(r.reads) != 1 || r.reads[0].In != q:
		panic(bailout{r.invalid("must be referenced only once in a recursive query block, and not in any subquery")})
	case !slices.Contains(logical.Unpadded(q.Sources), r.reads[0]):
		panic(bailout{r.invalid("must not be on the optional side of an outer, semi or anti join")})
	case q.Grouped || q.Windows != nil:
		panic(bailout{r.invalid("can contain neither aggregation nor window functions in recursive query block")})
	case q.Order != nil || q.Limit != nil:
		panic(unsupported("ORDER BY or LIMIT in a recursive query block"))
	}
	// carry passes something of the previous row on to the SELECT around the step.
	carry := func(sql *expr.Node, typ value.Type) *expr.Node {
		q.Items = append(q.Items, logical.Item{Value: function.Value{Node: sql, Type: typ}})
		return expr.SQL("s.c$1", len(q.Items)-1)
	}
	list := make([]*expr.Node, len(r.cols))
	for i, c := range r.cols {
		x := function.Value{Node: expr.SQL("s.$1", c.Ident), Type: q.Items[i].Type, Null: q.Items[i].Null, Zone: q.Items[i].Zone}
		r.noteOrigin(i, q.Items[i].Value, b.rules)
		if o := q.Items[i].Origin(); o != nil && c.Type.IsInstant() {
			x = b.rules.Stored(x.WithOrigin(o.From(func() function.Value { return function.Typed(o.Instant().Type, "s.c$1", q.ShowOrigin(i)) })))
		}
		if c.Type == function.StringType && x.Type.Kind == value.DateTime {
			if changesForm(r.starts[i], stmt) {
				b.rules.Warn("column '" + c.Name + "' is a text, and is compared as one, but its later values are not written like '" + r.starts[i] +
					"': cast it to DATE, DATETIME or TIME in the first SELECT")
			}
			// A text such as '2024-02-28' is read as a DATETIME. Some days later it is still a date, as in MySQL.
			x = x.Local()
			wasDate := carry(cmp.Or(q.Items[i].DateOnly, function.LacksTime(expr.SQL("$1.$2", r.reads[0].Ident, c.Ident))), function.BoolType)
			x = function.Typed(function.StringType, "(CASE WHEN $1 AND $2 = $3 THEN $4 ELSE $5 END)", wasDate, x.Node, function.DateOf(x).Node, function.AsText(function.DateOf(x)), function.AsText(x))
		}
		if x.Type.Precision == value.MaxDecimalPrecision && x.Type.Scale < c.Type.Scale && !q.Items[i].Declared {
			b.rules.Warn("the recursion computes column '" + c.Name + "' with only " + strconv.Itoa(int(x.Type.Scale)) + " digits of the fraction: cast it to DOUBLE or a narrower DECIMAL in the first SELECT")
		}
		if rounds(x, function.Value{Type: c.Type}) {
			r.rounding = "the recursion rounds the values of column '" + c.Name + "' to its type " + c.Type.String() + ": to keep more, cast it in the first SELECT"
			b.rules.Warn(r.rounding)
		}
		sql := b.stored(x, c)
		list[i] = expr.SQL("$1 AS $2", sql, c.Ident)
	}
	depth := carry(expr.SQL("$1.depth", r.reads[0].Ident), function.BigType)
	return expr.SQL("SELECT $1, $2 AS depth FROM ($3) AS s", append(list, r.instants(q)...), depth, b.tree.Refer(q))
}

// changesForm reports whether a step writes its dates in another form than the literal that they start from.
func changesForm(start string, step syntax.Query) bool {
	if _, err := time.Parse(time.DateOnly, start); err == nil {
		return syntax.Contains(step, func(c *syntax.Call) bool {
			return (c.Name == "date_add" || c.Name == "date_sub") && (c.Unit == "hour" || c.Unit == "minute" || c.Unit == "second")
		})
	}
	_, err := time.Parse(time.DateTime, start)
	return err != nil && start != ""
}

// rounds reports whether a column's type is coarser than that of a number or a time.
func rounds(x, to function.Value) bool {
	switch c := x.Class(); {
	case c.Numeric():
		return to.Exact() && (c == function.FloatClass || x.Type.Scale > to.Type.Scale)
	case c == function.DateClass, c == function.TimeClass:
		return c == to.Class() && x.Type.Scale > to.Type.Scale || x.Type.Kind == value.DateTime && to.Type.Kind == value.Date
	}
	return false
}

// stored converts the value of a step to its column's type. One that does not fit fails:
// as a NULL it would spoil the rows or end the recursion unnoticed.
func (b *binder) stored(x function.Value, c *logical.Column) *expr.Node {
	to := function.Value{Type: c.Type}
	switch {
	case c.Type.Kind == value.Invalid, x.Type == c.Type && !x.Null:
		return x.Node
	case x.Class() == function.UnknownClass:
		return function.Convert(x, c.Type)
	}
	y, err := b.rules.Cast(x, c.Type)
	if err != nil {
		panic(bailout{doriserr.Wrap(doriserr.Analysis, err, "column '%s' takes its type from the first SELECT", c.Name)})
	}
	fits := expr.SQL("$1 IS NOT NULL", y.Node)
	switch {
	case x.Null:
		return y.Node
	case x.Class() == function.DateClass && to.Class().Numeric():
		fits = expr.Raw("FALSE")
	case x.Class() == function.TextClass && to.Class() == function.IntegerClass: // a path such as 1.2 is not the number 1
		fits = expr.SQL("$1 = $2", y.Node, b.rules.Number(x).Node)
	case x.Class().Numeric() && to.Class().Numeric(): // it is rounded
		if x.Class() == function.FloatClass && to.Class() == function.IntegerClass {
			// The engine would round half to even. MySQL does not for a quotient, which is a DECIMAL there.
			x.Node = expr.SQL("round($1)", x.Node)
		}
		y.Node = expr.SQL("TRY_CAST($1 AS $2)", x.Node, c.Type)
		fits = expr.SQL("$1 IS NOT NULL", y.Node)
	case x.Class().Numeric() && to.Class() == function.BooleanClass:
		fits = expr.SQL("$1 IN (0, 1)", x.Node)
	case x.Class() == function.NestedClass && to.Class() == function.NestedClass: // a member that does not fit has become null
		fits = expr.SQL("len(string_split($1, 'null')) <= len(string_split($2, 'null'))", y.Node, x.Node)
	}
	failure := b.rules.FailureAbout("Data truncated for column '"+c.Name+"': ", function.AsText(x),
		" does not fit its type "+c.Type.String()+". Cast the column to a wider type in the first SELECT")
	return expr.SQL("CASE WHEN $1 IS NULL OR $2 THEN $3 ELSE $4 END", x.Node, fits, y.Node, failure)
}

// iterate is the engine's recursion. With distinct, a row that is known does not come again. The
// engine's own UNION would take it for new, by its depth.
func (b *binder) iterate(r *recursion, first, next *expr.Node, distinct bool) *expr.Node {
	names, same := make([]*expr.Node, len(r.cols)), make([]*expr.Node, len(r.cols))
	for i, c := range r.cols {
		names[i], same[i] = c.Ident, expr.SQL("known.$1 IS NOT DISTINCT FROM n.$1", c.Ident)
	}
	for _, i := range r.timed {
		names = append(names, originIdent(i))
	}
	var key, unknown *expr.Node
	cols := expr.Join(names, ", ")
	if distinct {
		key = expr.SQL(" USING KEY ($1)", expr.Join(names[:len(r.cols)], ", "))
		unknown = expr.SQL(" WHERE NOT EXISTS (SELECT 1 FROM recurring.$1 AS known WHERE $2)", r.sql, expr.Join(same, " AND "))
	}
	most := cmp.Or(b.env.RecursionDepth, DefaultRecursionDepth)
	aborted := fmt.Sprintf("Recursive query aborted after %d iterations. Try increasing @@cte_max_recursion_depth to a larger value.", most+1)
	if r.rounding != "" {
		aborted += " It may never end, since " + r.rounding
	}
	depth := expr.SQL("CASE WHEN depth < $1 THEN depth + 1 ELSE $2 END", most, b.rules.Failure(expr.Quote(aborted)))
	return expr.SQL("WITH RECURSIVE $1 ($2, depth)$3 AS (SELECT $4$5 UNION ALL SELECT $4$2, $6 FROM ($7) AS n$8) SELECT $2 FROM $1",
		r.sql, cols, key, aggregate.DistinctWord(distinct), first, depth, next, unknown)
}
