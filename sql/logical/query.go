package logical

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// Query is a SELECT, a set operation or VALUES.
type Query struct {
	With  []*CTE
	Items []Item
	// A SELECT has these clauses, nil for none.
	Distinct        bool
	From, Group     *expr.Node
	Where           []*expr.Node
	Having, Qualify *expr.Node
	// A set operation has two arms, with an Op such as UNION ALL between them. Width counts the columns that it compares.
	Arms  []*Query
	Op    string
	Width int
	Order []expr.Order
	Limit *Limit
	// SortsOutside says that the ORDER BY of a UNION has expressions, which need a SELECT around it.
	SortsOutside bool

	// Sources are those whose columns the query can name. Joined also has those that a semi join hides.
	Sources, Joined []*Source
	// conditions are its WHERE and the ON of its joins.
	conditions []condition
	// Keys are the expressions of GROUP BY; Sets says that they make several grouping sets.
	Keys          []*expr.Node
	Grouped, Sets bool
	// Windows has the PARTITION BY of each window function.
	Windows [][]*expr.Node
	// windowOrder is the ORDER BY of the last one.
	windowOrder []expr.Order
	// derived says that the query stands in a FROM, Compared that it follows IN, ANY or ALL.
	derived, Compared bool
	// flattened says that it has taken over the clauses of a subquery, which is then absorbed.
	flattened, absorbed bool
	// barrier says that it is a view whose hidden rows no expression of its reader may meet; see Tree.Conceal.
	barrier bool
	// unordered says that its reader ignores the order of its rows.
	unordered bool
	// Readers counts the mentions of a CTE.
	Readers int
	// Volatile says that the query must run as it is written, in one place.
	Volatile bool
	// Wanted are the output columns that are used; nil is all.
	Wanted map[int]bool
	// Exploded says that it has lateral views, or an arm or a derived table has.
	Exploded bool

	views []*lateral
	// early has the indexes of the columns that were added for what its readers hoist, by expression.
	early map[expr.ID]int
	// clientNames says that the columns carry their names for clients, not c0, c1, ...
	clientNames bool
	planning
	// tables are those in its own FROM, matches what its conditions say of them.
	tables  []*TableRef
	matches []match
	// view is the materialized view that it matches, or nil.
	view *viewMatch
	// uses is what its own clauses refer to; link fills it in.
	uses
	// within is the query and all that it contains, outer the queries around it whose
	// columns these use; survey fills both in.
	within, outer []*Query
}

// Limit is LIMIT and OFFSET, each up to MaxLimit.
type Limit struct{ Count, Offset int64 }

// MaxLimit is more rows than any table has, and still a BIGINT for DuckDB.
const MaxLimit = 1 << 62

// firstRows is a limit of all rows that the query's looks at, nil for none.
func (q *Query) firstRows() *Limit {
	if q.Limit == nil || q.Limit.Count >= MaxLimit-q.Limit.Offset {
		return nil
	}
	return &Limit{Count: q.Limit.Count + q.Limit.Offset}
}

// Item is one output column.
type Item struct {
	function.Value
	Name string
	// Named says that Name is an alias or a column and not the expression's text.
	Named bool
	// Generated says that it is a column of a subquery whose name is such a text.
	Generated          bool
	DB, Table, OrgName string
	From               *Column
	// Star is the one that stands for it, or nil.
	Star *syntax.Star
	// as is the type that a UNION wants; Invalid for the expression's own.
	as value.Type
	// originAt is the index of the column that has its origin, 0 for none yet.
	originAt int
	// Inherited is Column.Inherited, for the result of a recursion.
	Inherited func() Analysis
}

// Converted is the column's expression, in the type that its UNION wants.
func (it *Item) Converted() *expr.Node {
	if it.as.Kind != value.Invalid && !it.Null {
		return function.Convert(it.Value, it.as)
	}
	if it.Null && it.Type.Kind != value.Invalid {
		return function.NullOf(it.Type).Node
	}
	return it.Node
}

// values are the expressions of the select list.
func (q *Query) values() []*expr.Node {
	list := make([]*expr.Node, len(q.Items))
	for i := range q.Items {
		list[i] = q.Items[i].Converted()
	}
	return list
}

// CTE is a named subquery of WITH.
type CTE struct {
	Name  string
	Query *Query
	// Volatile says that its own text is recursive, or calls a function such as rand().
	Volatile bool
}

// condition is a WHERE or ON.
type condition struct {
	node *expr.Node
	// drops are the sources whose rows have no effect unless they meet the condition;
	// filters are those of them for which no earlier join makes rows of NULLs.
	drops, filters []*Source
}

// Require notes a WHERE or ON, which may be nil, and the sources whose rows it drops.
func (q *Query) Require(cond *expr.Node, drops []*Source) {
	q.conditions = append(q.conditions, condition{cond, slices.DeleteFunc(slices.Clone(drops), competes), Unpadded(drops)})
}

func (q *Query) correlated() bool { return len(q.outer) > 0 }

// transparent reports whether a rule may reach into a query on behalf of one reader.
func (q *Query) transparent() bool { return q.Readers < 2 && q.filterable() && !q.barrier }

// filterable reports whether a query's rows stay the same if it leaves out others that no reader needs.
func (q *Query) filterable() bool { return !q.Volatile && q.Limit == nil && !q.mergesOrigins() }

// separates reports whether rows with different values of an expression never meet in a
// group or a window.
func (q *Query) separates(x *expr.Node) bool {
	if q.Grouped && !slices.ContainsFunc(q.commonKeys(), x.Equal) {
		return false
	}
	return !slices.ContainsFunc(q.Windows, func(partition []*expr.Node) bool { return !slices.ContainsFunc(partition, x.Equal) })
}

// commonKeys are expressions that have one value in every group.
func (q *Query) commonKeys() []*expr.Node {
	if q.Sets {
		return nil
	}
	return slices.Clip(q.Keys)
}

// selects are the arms of a chain of UNION ALL, or else the query itself.
func (q *Query) selects() []*Query {
	if q.Op != "UNION ALL" {
		return []*Query{q}
	}
	return append(q.Arms[0].selects(), q.Arms[1].selects()...)
}

// Want makes column i of q have type typ, where that needs a cast: DuckDB
// finds the common type of numbers, but makes no text of anything.
func (q *Query) Want(i int, typ value.Type) {
	for _, a := range q.Arms {
		a.Want(i, typ)
	}
	if q.Arms != nil || typ.Kind == value.Invalid {
		return
	}
	it := &q.Items[i]
	if it.Null {
		it.Type = typ
		return
	}
	if typ.IsInstant() && it.Origin() != nil { // at once, since later rules rewrite a node without its origin
		it.Value, it.From, it.OrgName = function.Exactly(it.Value), nil, ""
	}
	if it.NeedsCast(typ) {
		it.as = typ
	}
}

// show adds a column to a query, with the expression that of gives for each SELECT in it.
func (q *Query) show(typ value.Type, of func(*Query) *expr.Node) {
	for _, arm := range q.Arms {
		arm.show(typ, of)
	}
	x := SetColumn(len(q.Items))
	if q.Arms == nil {
		x = of(q)
	}
	q.Items = append(q.Items, Item{Value: function.Value{Node: x, Type: typ}})
}

// SetColumn is column i of a set operation.
func SetColumn(i int) *expr.Node { return expr.SQL("#$1", i+1) }

// output is column i of a query as the one around it reads it.
func (q *Query) output(i int) *Column {
	return &Column{Ident: expr.Ident("c" + strconv.Itoa(i)), Type: q.Items[i].Type, MySQLType: q.Items[i].MySQLType, Query: q, Index: i}
}

// Derive makes a derived table of a query, and returns its columns for the query around it.
func (q *Query) Derive(names []string) ([]*Column, error) {
	if names != nil && len(names) != len(q.Items) {
		return nil, doriserr.New(doriserr.Analysis, "The column list of a derived table has %d names for %d columns", len(names), len(q.Items))
	}
	cols := make([]*Column, len(q.Items))
	seen := map[string]bool{}
	for i, it := range q.Items {
		name := it.Name
		if names != nil {
			name = names[i]
		}
		if seen[strings.ToLower(name)] {
			return nil, doriserr.New(doriserr.Analysis, "Duplicate column name '%s'", name)
		}
		seen[strings.ToLower(name)] = true
		c := q.output(i)
		c.Name, c.Generated = name, names == nil && (!it.Named || it.Generated)
		c.computed, c.Times, cols[i] = !it.Declared, function.SpellsTime(it.Value), c
	}
	q.fence(cols)
	q.derived, q.Wanted, q.early = true, map[int]bool{}, map[expr.ID]int{}
	return cols, nil
}

// outputs are the expressions that follow FROM and WHERE; some are nil.
func (q *Query) outputs() []*expr.Node {
	list := append(q.values(), q.Group, q.Having, q.Qualify)
	for _, o := range q.Order {
		list = append(list, o.Key)
	}
	return list
}

// nodes are those of all clauses, in the order of the text.
func (q *Query) nodes() []*expr.Node {
	return slices.Insert(q.outputs(), len(q.Items), append([]*expr.Node{q.From}, q.Where...)...)
}
