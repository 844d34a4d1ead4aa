package logical

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"dorisgo/internal/version"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/printer"
	"dorisgo/sql/ranges"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// Rollup says what the summaries of a materialized view hold (docs/internals/materialized-views.md). A row
// of a summary stands for a group of the table's rows. It is one of those rows, with the group's partial aggregates.
type Rollup struct {
	// Key has a hash of all the rest. A frontend and a backend each translate the view, and summaries are
	// read only if both arrive at the same Key.
	Key string
	// All rows of a group meet the conditions in where, and are equal in the keys.
	where, keys []*expr.Node
	// If time is set, they also have that column in the same slot of a grain.
	time  *Column
	grain ranges.Grain
	// partials are accumulators. The first is count(*).
	partials []*expr.Node
}

// Identify sets the Key, once all partials are added.
func (r *Rollup) Identify(viewID int64) {
	all := expr.SQL("WHERE $1 GROUP BY $2 SELECT $3", r.where, r.groups(), r.partials)
	// Each statement has its own names for tables and paths, so columns are written in a form that all share.
	p := printer.Printer{Limit: math.MaxInt, Folded: map[expr.ID]*expr.Node{}}
	for _, c := range usesOf(all).cols {
		whole := &c.Table.Table.Columns[c.Table.wholeColumn(c)]
		p.Folded[c.expr().Body().ID()] = expr.SQL("column($1, $2, $3)", int(whole.UniqueID), expr.Quote(whole.Type.String()), expr.Quote(string(c.Path)))
	}
	// Another release may compute other values from the same SQL.
	r.Key = fmt.Sprintf("%d %s %x", viewID, version.Version, sha256.Sum256([]byte(p.Print(all))))
}

// groups are the expressions that have one value in each group.
func (r *Rollup) groups() (groups []*expr.Node) {
	if r.time != nil {
		groups = append(groups, expr.SQL("epoch_us($1) // $2", r.time.expr(), int64(r.grain)))
	}
	for _, key := range r.keys {
		groups = append(groups, key)
		if function.ClassOf(key.Type) == function.FloatClass {
			groups = append(groups, expr.SQL("signbit($1)", key)) // some functions tell -0 from 0
		}
	}
	return groups
}

// PartialName is the name of a partial aggregate's column.
func PartialName(i int) string { return partialPrefix + strconv.Itoa(i) + "__" }

const partialPrefix = "__DORIS_PARTIAL_"

func isNamedAsPartial(c value.Column) bool {
	return strings.HasPrefix(strings.ToUpper(c.Name), partialPrefix)
}

// NewRollup returns the Rollup of a view's query.
func (t *Tree) NewRollup(q *Query) (*Rollup, error) {
	r := &Rollup{where: conjunctsOf(q.Where), partials: []*expr.Node{aggregate.CountRows}}
	for _, key := range q.Keys {
		cols := usesOf(key).cols
		if cols == nil {
			continue
		}
		slots := Rollup{time: cmp.Or(r.time, cols[0])}
		switch grain, ok := slots.decides(t, key); {
		case !ok:
			r.keys = append(r.keys, key)
		case slots.time.Type.Kind == value.Date:
			r.keys = append(r.keys, slots.time.expr())
		default:
			r.time, r.grain = slots.time, r.grain.With(grain)
		}
	}
	return r, r.AddPartials(q)
}

func conjunctsOf(conds []*expr.Node) (out []*expr.Node) {
	for _, c := range conds {
		out = append(out, c.Conjuncts()...)
	}
	return out
}

// AddPartials adds what the aggregates of a query need.
func (r *Rollup) AddPartials(q *Query) error {
	for _, a := range usesOf(q.values()...).calls {
		if aggregate.InTwoPhases(a, r.addPartial) == nil {
			return syntax.NotMaterialized("an aggregate of NULL, or one that sorts by JSON or a VARIANT,", "CAST the argument to another type")
		}
		if x := aggregate.IntegersOf(a); x != nil {
			aggregate.CountByBitmaps(x, r.addPartial)
		}
	}
	return nil
}

// addPartial splits p in turn: in a cluster, each backend runs a query whose aggregates are these partials.
func (r *Rollup) addPartial(p *expr.Node) *expr.Node {
	if r.partialIndex(p) < 0 {
		r.partials = append(r.partials, p)
		aggregate.InTwoPhases(p, r.addPartial)
	}
	return p
}

func (r *Rollup) partialIndex(p *expr.Node) int {
	return slices.IndexFunc(r.partials, func(own *expr.Node) bool {
		return own.Name == p.Name && own.Distinct == p.Distinct && slices.EqualFunc(own.Args, p.Args, (*expr.Node).Equal)
	})
}

// decides reports whether an expression has one value for all rows with equal keys and the same slot of time.
// It returns how long the slots may be, or 0 if the time does not matter.
func (r *Rollup) decides(t *Tree, x *expr.Node) (grain ranges.Grain, ok bool) {
	ok = true
	x.Walk(func(n *expr.Node) bool {
		if !ok || !n.Has(expr.Columns) || slices.ContainsFunc(r.keys, n.Equal) || slices.ContainsFunc(r.where, n.Equal) {
			return false
		}
		own := r.grainOf(t, n)
		grain, ok = grain.With(own), n.Kind != expr.Column
		return own == 0
	})
	return grain, ok
}

// grainOf is the grain of a node that puts the column r.time, which may be nil, into buckets. For any other it is 0.
func (r *Rollup) grainOf(t *Tree, n *expr.Node) ranges.Grain {
	if r.time == nil || r.time.Type.Kind != value.DateTime && r.time.Type.Kind != value.Date {
		return 0
	}
	operand, call := t.literalCall(n)
	var grain ranges.Grain
	switch operands := wholeQuotient(n); {
	case operands != nil:
		epoch, seconds := operands[0], operands[1]
		if !isCall(epoch, "unix_timestamp") || !isPlainLiteral(seconds) {
			return 0
		}
		operand = epoch.Args[0]
		grain = ranges.EpochGrain(operand.Type, ranges.Constant{Type: seconds.Type, Text: seconds.Literal().Text}, call.Zone)
	case operand == nil || len(call.Args) != len(n.Args)-1:
	case n.Kind == expr.Cast && n.Type.Kind == value.Date:
		grain = ranges.CalendarGrain("date", call)
	case isCall(n, "extract"):
		grain = ranges.CalendarGrain(n.Unit, call)
	case n.Kind == expr.Call && n.Unit == "":
		grain = ranges.CalendarGrain(n.Name, call)
	}
	if grain == 0 || operand.Equal(r.time.expr()) {
		return grain
	}
	// A view's own moved bucket stays a key, since its slots might be far shorter than the bucket.
	if move := r.moveGrain(t, operand); move != 0 && r.grain != 0 {
		return grain.With(move)
	}
	return 0
}

// moveGrain is the grain of a node that moves the column r.time by an interval or into another zone, or else 0.
func (r *Rollup) moveGrain(t *Tree, n *expr.Node) ranges.Grain {
	operand, call := t.literalCall(n)
	switch {
	case operand == nil || !operand.Equal(r.time.expr()):
		return 0
	case len(call.Args) == len(n.Args)-1:
		return call.MoveGrain()
	case n.Unit != "day" || len(n.Args) != 2:
		return 0
	}
	// Superset goes back to the start of a month by INTERVAL dayofmonth(t) - 1 DAY, and likewise for weeks and years.
	days := n.Args[1]
	if days.Kind == expr.Operator && days.Name == string(syntax.Sub) && len(days.Args) == 2 && factorOf(days.Args[1]) == 1 {
		days = days.Args[0]
	}
	if !isCall(days, days.Name) || !strings.HasPrefix(days.Name, "dayof") && days.Name != "weekday" || !days.Args[0].Equal(operand) {
		return 0
	}
	call.Args = []ranges.Constant{{Type: days.Type, Text: "1"}} // any whole number of days has the same grain
	return call.MoveGrain()
}

// literalCall describes a node by its first argument that varies, which may be nil, and by those that are literals.
func (t *Tree) literalCall(n *expr.Node) (operand *expr.Node, call ranges.Call) {
	call.Position, call.Result, call.Zone = slices.IndexFunc(n.Args, varies), n.Type, cmp.Or(n.Zone, t.Zone)
	if call.Position < 0 {
		return nil, call
	}
	if f := function.Monotonic(n); f != nil {
		call.Func = *f
	}
	for _, arg := range n.Args {
		if isPlainLiteral(arg) {
			call.Args = append(call.Args, ranges.Constant{Type: arg.Type, Text: arg.Literal().Text})
		}
	}
	call.Operand = n.Args[call.Position].Type
	return n.Args[call.Position], call
}

// wholeQuotient returns the operands of a DIV b or floor(a / b), or nil.
func wholeQuotient(n *expr.Node) []*expr.Node {
	op := syntax.IntDiv
	if isCall(n, "floor") {
		n, op = n.Args[0], syntax.Div
	}
	if n.Kind != expr.Operator || n.Name != string(op) {
		return nil
	}
	return n.Args
}

// isCall reports whether a node calls a function with one argument.
func isCall(n *expr.Node, name string) bool {
	return n.Kind == expr.Call && n.Name == name && len(n.Args) == 1
}

func isPlainLiteral(n *expr.Node) bool { return n.Literal() != nil && !isHex(n) }

// Summarizer is the query that makes the rows of a summary.
type Summarizer struct {
	// Key is that of the Rollup.
	Key string
	// SQL reads a Relation with the columns Input. Its result has the columns Kept, and then the partial aggregates.
	SQL, Relation string
	Input, Kept   []value.Column
}

// Summarizer returns the query for the table that the rollup was made of.
func (r *Rollup) Summarizer(ref *TableRef) *Summarizer {
	var list []*expr.Node
	groups, s := r.groups(), &Summarizer{Key: r.Key, Relation: ref.Name}
	for _, i := range ref.wholeColumns(usesOf(slices.Concat(groups, r.where)...).cols) {
		c := ref.Table.Columns[i].Stored()
		c.Key, c.Nullable = false, true // an ALTER may change both while the view exists
		kept := expr.SQL("$1.$2", expr.Ident(ref.Name), expr.Ident(c.Name))
		if !slices.ContainsFunc(groups, kept.Equal) || function.ClassOf(c.Type) == function.FloatClass { // a sort key turns -0 into 0
			kept = expr.SQL("first($1)", kept)
		}
		s.Kept, list, ref.Columns = append(s.Kept, c), append(list, kept), append(ref.Columns, i)
	}
	for _, p := range r.partials {
		call := expr.SQL("$1($2)", p.Name, p.Args) // its body may have a FILTER, which is slower
		// Queries add up BIGINTs much faster. A file in which one overflows gets no summary.
		if k := p.Args[0].Type.Kind; p.Name == "sum" && k >= value.TinyInt && k <= value.BigInt {
			call = expr.SQL("CAST($1 AS BIGINT)", call)
		}
		list = append(list, call)
	}
	query := expr.SQL("SELECT $1 FROM $2$3 GROUP BY $4 ORDER BY $4", list, expr.Ident(ref.Name), whereClause(r.where), groups)
	for _, c := range usesOf(query).cols {
		c.need()
	}
	ref.settleColumns()
	s.SQL, s.Input = printer.String(query), ref.Read()
	return s
}

// wholeColumn is the index in Table.Columns of a column, or of the VARIANT that it is a path into.
func (r *TableRef) wholeColumn(c *Column) int {
	if c.Path == "" {
		return c.Index
	}
	return r.paths[c.Index].column
}

func (r *TableRef) wholeColumns(cols []*Column) (indexes []int) {
	for _, c := range cols {
		indexes = append(indexes, r.wholeColumn(c))
	}
	return unique(indexes)
}
