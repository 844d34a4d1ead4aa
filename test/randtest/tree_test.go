package randtest

import (
	"slices"
	"strings"
)

// kind is the type of an expression, as far as the generator must know it.
type kind uint8

const (
	clause  kind = iota // not an expression
	integer             // leaves room for arithmetic in 64 bits
	wide                // an integer that may be at the limit of its type
	decimal
	double // a small multiple of 1/4, so that sums are exact in any order
	text
	date
	moment
	boolean
	// inexact is a double whose last digits depend on the order of the rows. Nothing
	// compares, groups or sorts by it.
	inexact
)

type dialect uint8

const (
	mySQL dialect = iota
	duckDB
)

// node is an expression, a clause or a statement.
type node struct {
	kind kind
	// forms are its texts by dialect. $1 to $9 stand for arguments, $* for all that are
	// not empty, with separator between them. A list without any is empty as a whole.
	forms     [2]string
	args      []*node
	separator string
	// doris says that MariaDB lacks it, means something else by it, or often gets it wrong.
	doris bool
	// reads is the input of an aggregate function.
	reads *scope
	// simpler are nodes that can take its place, besides the arguments of its kind.
	simpler []*node
	// follows is a node without which this one is left out too.
	follows *node
}

// form is a node that reads the same in both dialects.
func form(k kind, both string, args ...*node) *node { return forms(k, both, both, args...) }

func forms(k kind, my, duck string, args ...*node) *node {
	return &node{kind: k, forms: [2]string{my, duck}, args: args}
}

func list(both, separator string, args ...*node) *node {
	n := form(clause, both, args...)
	n.separator = separator
	return n
}

func nothing() *node { return &node{} }

// optional wraps a node that shrinking may leave out.
func optional(n *node) *node { return form(clause, "$1", n).or(nothing()) }

func (n *node) or(simpler ...*node) *node {
	n.simpler = append(n.simpler, simpler...)
	return n
}

func (n *node) onlyDoris() *node {
	n.doris = true
	return n
}

func (n *node) contains(is func(*node) bool) bool {
	return is(n) || slices.ContainsFunc(n.args, func(a *node) bool { return a.contains(is) })
}

// portable reports whether MariaDB can judge the tree.
func (n *node) portable() bool { return !n.contains(func(n *node) bool { return n.doris }) }

func (n *node) print(d dialect) string {
	if n.follows != nil && n.follows.forms[d] == "" {
		return ""
	}
	var sb strings.Builder
	for rest := n.forms[d]; ; {
		before, after, found := strings.Cut(rest, "$")
		sb.WriteString(before)
		if !found {
			return sb.String()
		}
		if after[0] == '.' { // of a JSON path
			sb.WriteByte('$')
			rest = after
			continue
		}
		if rest = after[1:]; after[0] != '*' {
			sb.WriteString(n.args[after[0]-'1'].print(d))
			continue
		}
		var parts []string
		for _, a := range n.args {
			if s := a.print(d); s != "" {
				parts = append(parts, s)
			}
		}
		if parts == nil {
			return ""
		}
		sb.WriteString(strings.Join(parts, n.separator))
	}
}

// shrink simplifies the tree in place wherever it still fails afterwards, and reports
// whether it changed anything. A step may break the statement, by taking away a table that
// is used; the oracle then refuses it, which is not a failure.
func (n *node) shrink(fails func() bool) (changed bool) {
	was := *n
	candidates := slices.Clone(n.simpler)
	for _, a := range n.args {
		if n.kind != clause && a.kind == n.kind {
			candidates = append(candidates, a)
		}
	}
	for _, c := range candidates {
		if *n = *c; fails() {
			n.shrink(fails)
			return true
		}
		*n = was
	}
	for _, a := range n.args {
		changed = a.shrink(fails) || changed
	}
	return changed
}
