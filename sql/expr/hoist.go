package expr

import (
	"slices"

	"dorisgo/value"
)

// The engine evaluates all of a lambda's body, and all that follows a LATERAL VIEW, for each element.
// With a text or an ARRAY of the row in it, that takes the square of the row's size. So such
// expressions are hoisted: they are computed once, before the elements, and names take their place.

// WorthHoisting reports whether an expression reads or makes a value of any length, and is the same
// throughout the scopes from a level on.
func (n *Node) WorthHoisting(level int) bool {
	if !n.IsOperand() || n.Kind == Column || n.Uses(level) || n.Has(Volatile) || !n.IsScalar() {
		return false
	}
	return n.Type.IsNested() || slices.ContainsFunc(n.Body().Operands(), func(arg *Node) bool { return arg.Kind == Part || arg.Type.IsVar() })
}

// Hoist is what stands for an expression that name computes before the elements, or nil if name
// cannot. A branch or a WHERE may spare the row later, so a failure has to wait: the expression
// is then computed again, where it was written.
func (n *Node) Hoist(name func(*Node) *Node) *Node {
	if !n.Has(Failures) {
		return name(n)
	}
	catchable := n.Rewrite(func(m *Node) *Node {
		if m.Kind == Failure { // which the engine does not allow within TRY
			return SQL("CASE WHEN CAST('failed' AS BOOLEAN) THEN NULL END")
		}
		return nil
	})
	// Without the lambda, the optimizer would take what both have in common out of TRY.
	try := func(m *Node, typ value.Type) *Node {
		return name(New(Node{Kind: Part, Type: typ}, Let("__t", Raw("0"), SQL("TRY($1)", m))))
	}
	result := try(catchable, n.Type)
	if result == nil {
		return nil
	}
	isNull := try(SQL("$1 IS NULL", catchable), value.Type{Kind: value.Boolean})
	return New(*n, SQL("(CASE WHEN $1 IS NULL THEN $2 ELSE $3 END)", isNull, n, result))
}
