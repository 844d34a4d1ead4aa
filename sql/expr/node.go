// Package expr is the tree of a typed expression whose names are resolved.
//
// A node says what it means in Doris' terms: its Kind, Type, Name and Args. That is what a planner
// inspects. Its Body says how the engine computes it: a tree of templates (template.go), in which
// the arguments appear again. Only package printer makes text of that.
//
// Nodes are immutable and may be shared. A nil node stands for something absent, such as a clause.
package expr

import (
	"hash/maphash"
	"time"

	"dorisgo/value"
)

// Kind is the sort of a node.
type Kind uint8

// The kinds that have a meaning in Doris.
const (
	Constant  Kind = iota // a literal, a variable, a bound parameter or now(); see Literal
	Column                // Ref is a *logical.Column
	Parameter             // of a lambda, over the members of Args[0]
	Call                  // of the scalar function Name, perhaps with a Unit
	Operator              // Name is a syntax.Op that has no kind of its own, such as + or IS NULL
	Cast                  // of Args[0] to Type
	Coerce                // Args[0] as a comparison sees it: converted to Type, or to a sort key
	Case                  // Args are in the order of the text; Name is "simple" if the first is a subject
	Compare               // Name is the syntax.Op between two Args
	Between               // Args[0] lies between the other two
	In                    // Args[0] equals one of the others
	InQuery               // Args equal a row of Ref, a *logical.Query
	Match                 // Args[0] has the words of Ref, a *logical.Search
	And                   // of one or more Args
	Or                    // of one or more Args
	Not                   // of Args[0]
	Aggregate             // the function Name, perhaps Distinct; count(*) has no Args
	Window                // the function Name; the window's keys come first in Args
	Lambda                // the first argument of a Call; Args[0] is its result
	Subquery              // Ref is a *logical.Query; Name is "EXISTS", an operator such as "< ALL", or empty
	Part                  // an intermediate result that may be computed once, such as the list of an ARRAY's elements
)

// The kinds that bodies are made of.
const (
	Form        Kind = Part + 1 + iota // a Template with its arguments
	List                               // parts with Name between them
	Word                               // Name is a keyword, a number or a name that no client has chosen
	Text                               // Name is the value of a string
	Identifier                         // Name needs quotes
	Accumulator                        // a call of an aggregate function of the engine
	Failure                            // a call that fails the statement
	Reference                          // a query or a table, Ref, whose SQL depends on the plan
)

// Node is an expression, or a part of the SQL for one.
type Node struct {
	Kind     Kind
	Distinct bool
	// traits are those at or below the node, and own those that With gave it.
	traits, own Traits
	// free has a bit for each level of local names that it uses and does not define.
	free, uses, defines uint8

	// Type is Invalid if it is not known.
	Type       value.Type
	Name, Unit string
	Args       []*Node
	Ref        any
	// Zone is the time zone in which it is computed, if that is not the statement's.
	Zone *time.Location

	layout        *Layout
	parts         []*Node
	id            ID
	size, lambdas int
}

// Literal is the value of a constant.
type Literal struct {
	// Text is a string's value, a number's digits or a date in ISO form.
	Text        string
	String, Hex bool
	// Clock says that the string is the current time of day.
	Clock bool
	// Instant is a local time as a text with a zone, if its zone is known.
	Instant string
}

// Traits say what an expression contains, outside of its subqueries.
type Traits uint16

// Of an aggregate function's arguments, only the first three traits show.
const (
	Columns    Traits = 1 << iota
	References        // subqueries or tables
	Volatile          // a function such as rand()
	Aggregates
	Windows
	Failures
	Scopes   // see Defining
	NullIfs  // the engine's NULLIF, which copies its argument
	Betweens // the engine's BETWEEN, which does too
	Draws    // a call of the engine that gives a new value each time, which Volatile also finds in subqueries
	Origins  // the instant behind a local time: see function.Origin
)

var kindTraits = [...]Traits{Column: Columns, Accumulator: Aggregates, Failure: Failures, Reference: References}

// ID is a 128-bit hash of a node's structure, with a secret seed. Nodes that are computed alike have
// the same ID, whichever synonyms the statement uses.
type ID [2]uint64

var seeds = [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}

func hashOf(s string) ID { return ID{maphash.String(seeds[0], s), maphash.String(seeds[1], s)} }

func (id ID) then(next ID) ID {
	pair := [2]ID{id, next}
	return ID{maphash.Comparable(seeds[0], pair), maphash.Comparable(seeds[1], pair)}
}

// New is a node with the meaning of n, which body computes.
func New(n Node, body *Node) *Node {
	n.parts = []*Node{body}
	return n.derive()
}

// maxSize keeps sums of sizes from overflowing.
const maxSize = 1 << 40

// derive fills in what follows from the parts.
func (n *Node) derive() *Node {
	n.traits, n.free, n.size, n.lambdas = 0, n.uses, 0, 0
	switch n.Kind {
	case Form:
		n.id, n.size, n.lambdas = n.layout.id, n.layout.size, n.layout.lambdas
		for _, h := range n.layout.Holes {
			n.include(n.parts[h.Arg])
		}
	case List, Word, Text, Identifier, Reference:
		n.id, n.size = hashOf(n.Name), len(n.Name)*max(1, len(n.parts))
		n.id[0] += uint64(n.Kind)
		for _, p := range n.parts {
			n.include(p)
		}
	default:
		b := n.parts[0]
		n.id, n.traits, n.free, n.size, n.lambdas = b.id, b.traits, n.free|b.free, b.size, b.lambdas
	}
	if n.Kind == Accumulator { // the engine computes it once, however often it is mentioned
		n.traits, n.size, n.lambdas = n.traits&(Columns|References|Volatile), 1, 0
	}
	n.traits |= n.own | kindTraits[n.Kind]
	n.free &^= n.defines
	return n
}

func (n *Node) include(p *Node) {
	n.id = n.id.then(p.ID())
	if p != nil {
		n.traits, n.free = n.traits|p.traits, n.free|p.free
		n.size, n.lambdas = min(n.size+p.size, maxSize), min(n.lambdas+p.lambdas, maxSize)
	}
}

// ID is the key of a node in maps.
func (n *Node) ID() ID {
	if n == nil {
		return ID{}
	}
	return n.id
}

// Equal reports whether two nodes are computed alike. Volatile ones may still differ in value.
func (n *Node) Equal(m *Node) bool { return n.ID() == m.ID() }

// Body is how the engine computes a node that New has made.
func (n *Node) Body() *Node { return n.parts[0] }

// Size is about how many bytes the SQL has, without that of aggregate functions and subqueries.
func (n *Node) Size() int {
	if n == nil {
		return 0
	}
	return n.size
}

// Lambdas counts the engine's lambdas in that SQL.
func (n *Node) Lambdas() int { return n.lambdas }

// Has reports whether a node has any of some traits.
func (n *Node) Has(t Traits) bool { return n != nil && n.traits&t != 0 }

// With is the node with more traits.
func (n Node) With(t Traits) *Node {
	n.own |= t
	return n.derive()
}

// NoteZone completes a node that has just been made, and its arguments. Constants, which may be shared, need no zone.
func (n *Node) NoteZone(zone *time.Location) {
	if n.Has(Columns) && n.Kind != Column && n.Zone == nil {
		n.Zone = zone
		for _, arg := range n.Args {
			arg.NoteZone(zone)
		}
	}
}

// Using is the node as a use of a local name. The level, from 0 to 7, tells nested scopes apart.
func (n Node) Using(level int) *Node {
	n.uses |= 1 << level
	return n.derive()
}

// Defining is the node as the scope of the local names of a level.
func (n Node) Defining(level int) *Node {
	n.defines |= 1 << level
	return n.With(Scopes)
}

// Uses reports whether a node needs a scope around it, of this level or a deeper one.
func (n *Node) Uses(level int) bool { return n.free>>level != 0 }

// IsOperand reports whether a node is a whole expression that a name could stand for, other than a literal.
func (n *Node) IsOperand() bool { return n.Kind > Constant && n.Kind <= Part }

// IsScalar reports whether a node is free of subqueries, aggregate functions and window functions.
func (n *Node) IsScalar() bool { return !n.Has(References | Aggregates | Windows) }

// IsConstant reports whether a node has one value throughout the statement, which needs no table.
func (n *Node) IsConstant() bool { return n.IsScalar() && !n.Has(Columns|Volatile) && !n.Uses(0) }

// Literal is the value of a Constant, or of a node that translation has reduced to one. It is nil for
// NULL and for anything else.
func (n *Node) Literal() *Literal {
	if n.IsOperand() {
		return n.Body().Literal()
	}
	l, _ := n.Ref.(*Literal)
	return l
}

// Uncoerced is an operand of a comparison as the statement has it.
func (n *Node) Uncoerced() *Node {
	if n.Kind == Coerce {
		return n.Args[0]
	}
	return n
}

// Condition is a truth value of some operands, which body computes.
func Condition(kind Kind, body *Node, args ...*Node) *Node {
	return New(Node{Kind: kind, Type: value.Type{Kind: value.Boolean}, Args: args}, body)
}

// AllOf is the AND of conditions.
func AllOf(conds []*Node) *Node { return Condition(And, SQL("($1)", Join(conds, " AND ")), conds...) }

// AnyOf is the OR of conditions.
func AnyOf(conds []*Node) *Node { return Condition(Or, SQL("($1)", Join(conds, " OR ")), conds...) }

// Order is an item of ORDER BY: a Key, or else the Position of an output column, from 1.
type Order struct {
	Key              *Node
	Position         int
	Desc, NullsFirst bool
}

// OrderList is what follows ORDER BY.
func OrderList(items []Order) *Node {
	list := make([]*Node, len(items))
	for i, o := range items {
		key, direction, nulls := any(o.Key), "ASC", "LAST"
		if o.Key == nil {
			key = o.Position
		}
		if o.Desc {
			direction = "DESC"
		}
		if o.NullsFirst {
			nulls = "FIRST"
		}
		list[i] = SQL("$1 $2 NULLS $3", key, direction, nulls)
	}
	return Join(list, ", ")
}
