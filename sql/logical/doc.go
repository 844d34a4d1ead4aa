// Package logical is the planner's view of a statement: a tree of queries over sources, whose clauses
// are nodes of package expr. Package translate builds it.
//
// Tree.Analyze merges plain subqueries into their readers (flatten.go), and finds what the statement needs of each
// table (push.go, match.go, search.go). Tree.Cut takes it apart into fragments for several backends (cut.go, leaf.go).
// Package query/plan places those. No rule takes a reader's expression into a view that hides rows (barrier.go).
package logical
