package expr

import "slices"

// Walk visits all that the engine computes for a node, in the order of its SQL and as often as that
// mentions it. It goes into a node if visit returns true.
func (n *Node) Walk(visit func(*Node) bool) {
	switch {
	case n == nil || !visit(n):
	case n.Kind == Form:
		for _, h := range n.layout.Holes {
			n.parts[h.Arg].Walk(visit)
		}
	default:
		for _, p := range n.parts {
			p.Walk(visit)
		}
	}
}

// Height is how many templates nest at most in the SQL of a node.
func (n *Node) Height() (height int) {
	if n == nil {
		return 0
	}
	for _, p := range n.parts {
		height = max(height, p.Height())
	}
	if n.Kind == Form {
		height++
	}
	return height
}

// Find lists each mention of the outermost nodes that match, outside of aggregate functions.
func (n *Node) Find(match func(*Node) bool) (found []*Node) {
	n.Walk(func(m *Node) bool {
		if match(m) {
			found = append(found, m)
			return false
		}
		return m.Kind != Accumulator
	})
	return found
}

// Operands are the outermost operands in a body, each once.
func (n *Node) Operands() []*Node { return Unique(n.Find((*Node).IsOperand)) }

// Columns are the mentions of columns, outside of aggregate functions and subqueries.
func (n *Node) Columns() []*Node { return n.Find(func(m *Node) bool { return m.Kind == Column }) }

// Conjuncts are the conditions that all hold where this one does.
func (n *Node) Conjuncts() (out []*Node) {
	if n == nil {
		return nil
	}
	if n.Kind != And {
		return []*Node{n}
	}
	for _, c := range n.Args {
		out = append(out, c.Conjuncts()...)
	}
	return out
}

// Unique removes the nodes that are nil or equal an earlier one, in place.
func Unique(list []*Node) []*Node {
	seen := map[ID]bool{{}: true}
	return slices.DeleteFunc(list, func(n *Node) bool {
		again := seen[n.ID()]
		seen[n.ID()] = true
		return again
	})
}

// Rewrite changes how a node is computed, and keeps what it means. It replaces nodes from the outside
// in. Where with returns nil it goes on within, except in an aggregate function.
func (n *Node) Rewrite(with func(*Node) *Node) *Node {
	if n == nil {
		return nil
	}
	if m := with(n); m != nil {
		return m
	}
	if n.Kind == Accumulator {
		return n
	}
	return n.rebuilt(n.Args, n.mapParts(func(p *Node) *Node { return p.Rewrite(with) }))
}

// Replace is Rewrite with a table of operands and accumulators.
func (n *Node) Replace(with map[ID]*Node) *Node {
	return n.Rewrite(func(m *Node) *Node {
		if m.IsOperand() || m.Kind == Accumulator {
			return with[m.id]
		}
		return nil
	})
}

// Substitute puts expressions of the same types in the place of operands, in both meaning and body.
func (n *Node) Substitute(with map[ID]*Node) *Node {
	done := map[*Node]*Node{nil: nil} // an argument is reached through both
	var visit func(*Node) *Node
	visit = func(m *Node) *Node {
		out, ok := done[m]
		if ok {
			return out
		}
		out = with[m.id]
		if out == nil || !m.IsOperand() {
			out = m.Map(visit)
		}
		done[m] = out
		return out
	}
	return visit(n)
}

// Map applies f to a node's arguments and to the parts of its SQL.
func (n *Node) Map(f func(*Node) *Node) *Node {
	parts, args := n.mapParts(f), slices.Clone(n.Args)
	for i, a := range args {
		args[i] = f(a)
	}
	return n.rebuilt(args, parts)
}

// mapParts calls f once for each part that the SQL mentions, in that order.
func (n *Node) mapParts(f func(*Node) *Node) []*Node {
	out := make([]*Node, len(n.parts))
	if n.Kind != Form {
		for i, p := range n.parts {
			out[i] = f(p)
		}
		return out
	}
	for _, h := range n.layout.Holes {
		if out[h.Arg] == nil {
			out[h.Arg] = f(n.parts[h.Arg])
		}
	}
	return out
}

func (n *Node) rebuilt(args, parts []*Node) *Node {
	if slices.Equal(args, n.Args) && slices.Equal(parts, n.parts) {
		return n
	}
	m := *n
	m.Args, m.parts = args, parts
	return m.derive()
}
