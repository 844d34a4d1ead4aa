package function

import (
	"strings"

	"dorisgo/sql/expr"
	"dorisgo/value"
)

// packedList is a long list of literals for IN, written as one string. The parser of DuckDB 2 takes 3 KB
// for each value that it sees, and its optimizer makes an IN of the list again. That of 1.5.6 does not.
type packedList struct {
	texts []string
	typ   string
}

const (
	// minPacked is so large that a statement has room for no more such lists than the planner joins quickly.
	minPacked       = 4096
	packedSeparator = "\x1f"
)

// add takes a value with which left is compared, if both are integers or both are strings.
func (p *packedList) add(left, x Value) {
	integer := func(v Value) bool { return v.Type.Kind >= value.TinyInt && v.Type.Kind <= value.BigInt }
	switch {
	case x.Literal == nil:
	case integer(left) && integer(x):
		p.texts, p.typ = append(p.texts, x.Literal.Text), "BIGINT"
	case left.Class() == TextClass && x.Node.Equal(expr.Quote(x.Literal.Text)) && !strings.Contains(x.Literal.Text, packedSeparator):
		p.texts, p.typ = append(p.texts, x.Literal.Text), "VARCHAR"
	}
}

func (p *packedList) contains(left *expr.Node) *expr.Node {
	all := expr.Quote(strings.Join(p.texts, packedSeparator))
	return expr.SQL("list_contains(CAST(string_split($1, $2) AS $3[]), $4)", all, expr.Quote(packedSeparator), p.typ, left)
}
