package syntax

import (
	"dorisgo/sql/token"
	"dorisgo/value"
)

// Span is where a node stands in the source, without the parentheses around it. It is zero
// in a node that a program has built.
type Span struct {
	Pos int
	// Text may have keys of an object store: messages use Brief.
	Text string
}

// Source returns the span of the node that embeds it.
func (s *Span) Source() *Span { return s }

// End is the position after the span.
func (s *Span) End() int { return s.Pos + len(s.Text) }

// Brief is the start of the text, without secrets, for a message.
func (s *Span) Brief() string { return token.Shown(token.WithoutKeys([]byte(s.Text))) }

// Node is a part of the tree. All nodes are pointers, so they can be keys of maps. Names are
// without quotes and in the case in which they were written, unless a field says otherwise.
type Node interface {
	Source() *Span
	Brief() string
}

// Expr is an expression: one of the types from Literal to Subquery.
type Expr interface {
	Node
	expr()
}

// Literal is a constant. It has no sign: -1 is a Unary, and +1 is 1.
type Literal struct {
	Span
	Kind  Kind
	Value string
}

// Kind is the sort of a Literal.
type Kind uint8

// The kinds of literals, with what their Value is.
const (
	Null      Kind = iota // empty
	Bool                  // "1" or "0"
	Integer               // digits, as many as were written
	Decimal               // digits with a point
	Float                 // a number with an exponent
	String                // the text, unescaped, with adjacent strings joined
	Hex                   // the digits of 0x1F or x'1F'
	Bits                  // the digits of 0b101 or b'101'
	Date                  // the text of DATE '…', unchecked
	Time                  // the text of TIME '…', unchecked
	Timestamp             // the text of TIMESTAMP '…', unchecked
)

// Param is a question mark. Index counts them from 0.
type Param struct {
	Span
	Index int
}

// Column is [[db.]table.]name. It may also turn out to be an alias, or a field of a STRUCT.
type Column struct {
	Span
	DB, Table, Name string
}

// Star is * or [db.]table.*, with the names in EXCEPT (…). It is only ever the Expr of an Item.
type Star struct {
	Span
	DB, Table string
	Except    []string
}

// Variable is @name if User is set, and otherwise @@[global.|session.|local.]name.
type Variable struct {
	Span
	Name         string
	User, Global bool
}

// Unary is an operator in front of its operand, or behind it, as IS NULL is.
type Unary struct {
	Span
	Op Op
	X  Expr
}

// Binary is an operator between two operands. Right is a *Tuple or a *Subquery for In and NotIn.
type Binary struct {
	Span
	Op          Op
	Left, Right Expr
	// Quantifier is Any or All in a comparison with the rows of Right, which is a *Subquery then.
	Quantifier Op
	// Escape is the ESCAPE of Like and NotLike, or nil.
	Escape Expr
}

// Logic is a chain of And, or of Or, with two or more operands. It is flat because programs
// write chains of thousands.
type Logic struct {
	Span
	Op   Op
	Args []Expr
}

// Between is X [NOT] BETWEEN Low AND High.
type Between struct {
	Span
	Not          bool
	X, Low, High Expr
}

// Case is CASE [Subject] WHEN … THEN … [ELSE Else] END.
type Case struct {
	Span
	Subject, Else Expr
	Whens         []When
}

// When is a branch of a Case.
type When struct{ Cond, Then Expr }

// Cast is CAST(X AS Type), CONVERT(X, Type), BINARY X or TRY_CAST(X AS Type). MySQL's types are
// given as Doris': SIGNED is BIGINT, UNSIGNED is LARGEINT, CHAR and BINARY are STRING, CHAR(n) is VARCHAR(n).
type Cast struct {
	Span
	X    Expr
	Type value.Type
	Try  bool
	// Charset is the one that follows CHAR, if any does.
	Charset string
}

// Call is a call of a function, or syntax that stands for one:
//
//	[a, b]   {k: v}   {a, b}         array(a, b)   map(k, v)   struct(a, b)
//	x[i]   f(x).name                 element_at(x, i)   struct_element(f(x), 'name')
//	c->'p'   c->>'p'                 json_extract(c, 'p')   json_unquote(json_extract(c, 'p'))
//	d + INTERVAL n u                 date_add(d, n) with Unit; also ADDDATE and TIMESTAMPADD
//	d - INTERVAL n u                 date_sub(d, n) with Unit; also SUBDATE
//	TIMESTAMPDIFF(u, a, b)           timestampdiff(a, b) with Unit
//	EXTRACT(u FROM d)                extract(d) with Unit
//	DATE_FLOOR(d, INTERVAL n day)    day_floor(d, n); so for DATE_CEIL and other units
//	SUBSTRING(s FROM a FOR n)        substring(s, a, n); also SUBSTR and MID
//	POSITION(a IN s)                 locate(a, s)
//	TRIM(LEADING a FROM s)           ltrim(s, a); rtrim for TRAILING, trim for BOTH
//	REGEXP_LIKE(s, p[, type])        regexp(s, p[, type])
//	CHAR(a USING utf8)               char(a)
//	CONVERT(x USING charset)         convert(x)
//	CURRENT_DATE, NOW, …             current_date(), now(), …
//	DEFAULT   VALUES(c)              default()   values(c)
//	GROUP BY a, b WITH ROLLUP        rollup(a, b)
//	GROUPING SETS ((a, b), (c), ())  GroupingSets, with a Tuple, c and an empty Tuple
type Call struct {
	Span
	// Name is in lower case.
	Name string
	Args []Expr
	// Unit is a unit of time in lower case, such as "day" or "year_month"; empty for none.
	Unit string
	// Distinct is set only in count, sum, avg, min, max and group_concat. Star is count(*)
	// or count(), which have no Args.
	Distinct, Star bool
	// OrderBy and Separator are those of group_concat.
	OrderBy   []Order
	Separator *Literal
	Over      *Window
}

// GroupingSets is the Name of the Call that stands for GROUPING SETS.
const GroupingSets = "grouping sets"

// Lambda is x -> Body or (x, y) -> Body. It is only ever the first argument of a Call. Params are
// in lower case.
type Lambda struct {
	Span
	Params []string
	Body   Expr
}

// LambdaParam is a parameter of the nearest Lambda around it that has one of this name.
type LambdaParam struct {
	Span
	Name string
}

// Tuple is (a, b), ROW(a, b) or the list of IN.
type Tuple struct {
	Span
	Items []Expr
}

// Subquery is a query as a value, or with Exists as a condition.
type Subquery struct {
	Span
	Query  Query
	Exists bool
}

func (*Literal) expr()  {}
func (*Param) expr()    {}
func (*Column) expr()   {}
func (*Star) expr()     {}
func (*Variable) expr() {}
func (*Unary) expr()    {}
func (*Binary) expr()   {}
func (*Logic) expr()    {}
func (*Between) expr()  {}
func (*Case) expr()     {}
func (*Cast) expr()     {}
func (*Call) expr()     {}
func (*Tuple) expr()    {}
func (*Subquery) expr() {}

func (*Lambda) expr()      {}
func (*LambdaParam) expr() {}

// Order is an item of ORDER BY.
type Order struct {
	Expr Expr
	Desc bool
	// NullsFirst is as written, or else as it follows from NULL being the smallest value.
	NullsFirst bool
}

// Window is what follows OVER, or a definition of the WINDOW clause.
type Window struct {
	// Name is the name that is defined, or that of OVER name, which has nothing else.
	Name string
	// Base is the window that this one extends, as in OVER (w ORDER BY a).
	Base        string
	PartitionBy []Expr
	OrderBy     []Order
	Frame       *Frame
}

// Frame is ROWS or RANGE with its bounds. End is CurrentRow if it was not written.
type Frame struct {
	Range      bool
	Start, End Bound
}

// Bound is an end of a Frame. Preceding and Following have an Offset.
type Bound struct {
	Kind   BoundKind
	Offset Expr
}

// BoundKind is the keywords of a Bound.
type BoundKind string

// The kinds of bounds.
const (
	UnboundedPreceding BoundKind = "UNBOUNDED PRECEDING"
	Preceding          BoundKind = "PRECEDING"
	CurrentRow         BoundKind = "CURRENT ROW"
	Following          BoundKind = "FOLLOWING"
	UnboundedFollowing BoundKind = "UNBOUNDED FOLLOWING"
)

// Query is a *Select, a *SetOp or a *Values.
type Query interface {
	Node
	Common() *Clauses
}

// Clauses are what every kind of query may have.
type Clauses struct {
	With    *With
	OrderBy []Order
	// Limit and Offset are nil if they were not written.
	Limit, Offset Expr
	// Lock is FOR UPDATE, FOR SHARE or LOCK IN SHARE MODE. Only the outermost query can have
	// it or an Outfile.
	Lock    bool
	Outfile *Outfile
}

// Common returns the clauses of the query that embeds them.
func (c *Clauses) Common() *Clauses { return c }

// With is a WITH clause.
type With struct {
	Recursive bool
	CTEs      []*CTE
}

// CTE is Name [(Columns)] AS (Query).
type CTE struct {
	Name    string
	Columns []string
	Query   Query
}

// Outfile is INTO OUTFILE. Format, which is "csv" by default, and the keys of Properties are in
// lower case. Pos is that of INTO.
type Outfile struct {
	Pos         int
	URI, Format string
	Properties  map[string]string
}

// Select is a SELECT. From is nil without FROM, and for FROM DUAL.
type Select struct {
	Span
	Clauses
	// Dump is SQL_NO_CACHE in a versioned comment, with which mysqldump reads a table.
	Distinct, Dump         bool
	Items                  []*Item
	From                   []Table
	GroupBy                []Expr
	Where, Having, Qualify Expr
	Windows                []*Window
}

// Item is an item of a select list. Its Span has the expression with its parentheses and
// without its alias: the text that names the column.
type Item struct {
	Span
	Expr  Expr
	Alias string
	// Assigns is the column that gets the value, in the query that a program builds for an UPDATE.
	Assigns string
	// Target is the kind of this column, and Instant says that it holds instants.
	Target  value.Kind
	Instant bool
}

// SetOp is Union, Intersect or Except of two queries.
type SetOp struct {
	Span
	Clauses
	Op          Op
	All         bool
	Left, Right Query
}

// Values is VALUES (…), (…) as a query.
type Values struct {
	Span
	Clauses
	Rows [][]Expr
}

// Table is a part of FROM: one of the types from TableName to LateralView.
type Table interface {
	Node
	table()
}

// TableName is a table, a view or a CTE. The catalog internal and index hints are dropped.
type TableName struct {
	Span
	DB, Name, Alias string
	Partitions      []string
	// Temporary says that Partitions are temporary ones.
	Temporary bool
	Tablets   []int64
}

// TableFunc is s3(…), local(…), numbers(…) or http_stream(…). Name and the keys of Properties
// are in lower case; the values include secrets.
type TableFunc struct {
	Span
	Name, Alias string
	Properties  map[string]string
}

// Derived is (Query) Alias [(Columns)].
type Derived struct {
	Span
	Query   Query
	Alias   string
	Columns []string
}

// TableList is one or more tables in parentheses.
type TableList struct {
	Span
	Tables []Table
}

// Join is a join. It has at most one of Natural, On and Using. Hints are dropped.
type Join struct {
	Span
	Kind        JoinKind
	Left, Right Table
	Natural     bool
	On          Expr
	Using       []string
	// Match is the MATCH_CONDITION of an ASOF JOIN, whose Kind is LeftJoin or InnerJoin.
	Match Expr
	// AfterAsof says that the alias asof comes right before the join, without AS, and qualifies no column.
	// Its author may have meant another system's ASOF JOIN.
	AfterAsof bool
}

// JoinKind is the keywords in front of JOIN.
type JoinKind string

// The kinds of joins. CROSS JOIN and STRAIGHT_JOIN are inner joins.
const (
	InnerJoin     JoinKind = "INNER"
	LeftJoin      JoinKind = "LEFT"
	RightJoin     JoinKind = "RIGHT"
	FullJoin      JoinKind = "FULL"
	LeftSemiJoin  JoinKind = "LEFT SEMI"
	RightSemiJoin JoinKind = "RIGHT SEMI"
	LeftAntiJoin  JoinKind = "LEFT ANTI"
	RightAntiJoin JoinKind = "RIGHT ANTI"
)

// LateralView is Left LATERAL VIEW Call Alias AS Columns.
type LateralView struct {
	Span
	Left    Table
	Call    *Call
	Alias   string
	Columns []string
}

func (*TableName) table()   {}
func (*TableFunc) table()   {}
func (*Derived) table()     {}
func (*TableList) table()   {}
func (*Join) table()        {}
func (*LateralView) table() {}

// Change is an UPDATE or a DELETE. Of the Clauses it may have With, OrderBy and Limit, which
// is an Integer.
type Change struct {
	Span
	Clauses
	Delete bool
	// Target is the table that changes. It is also the leftmost table of From, which continues with
	// what is joined to it, and with the tables after FROM of an UPDATE or USING of a DELETE.
	Target *TableName
	From   []Table
	Set    []Assignment
	Where  Expr
	// TooLong says that it has more than MaxTokens, so that no query may be made of it.
	TooLong bool
}

// Assignment is Column = Value. Whether the column's table is the right one is left to the caller.
type Assignment struct {
	Column *Column
	Value  Expr
}
