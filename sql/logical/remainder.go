package logical

import (
	"cmp"

	"dorisgo/sql/expr"
	"dorisgo/sql/ranges"
	"dorisgo/sql/syntax"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// remainderOf recognizes a valid ranges.Remainder of a column.
func (s *solver) remainderOf(x *expr.Node) (column *expr.Node, r ranges.Remainder, ok bool) {
	if x.Kind != expr.Operator || syntax.Op(x.Name) != syntax.Mod || x.Args[0].Kind != expr.Call || x.Args[0].Name != "microseconds_diff" {
		return nil, r, false
	}
	diff := x.Args[0]
	column, origin, period := diff.Args[0], diff.Args[1], x.Args[1]
	_, isColumn := s.ref.ColumnIndex(column)
	if !isColumn || column.Type.Kind != value.DateTime || varies(origin) || !isInteger(period) || cmp.Or(diff.Zone, s.t.Zone).String() != "UTC" {
		return nil, r, false
	}
	values, known := s.valuesOf([]*expr.Node{origin, period})
	r = ranges.Remainder{Origin: values[0], Period: values[1]}
	return column, r, known && r.Valid()
}

func isInteger(n *expr.Node) bool {
	return n.IsConstant() && n.Type.Kind >= value.TinyInt && n.Type.Kind <= value.BigInt && !isHex(n)
}

// solveRemainder is the domain of "x o c" if x is a ranges.Remainder, and earlier conditions have bounded its column.
func (s *solver) solveRemainder(x *expr.Node, o domain.Order, c *expr.Node) domain.Columns {
	column, r, ok := s.remainderOf(x)
	if !ok || !isInteger(c) || s.inverted+remainderCost > maxInverted {
		return nil
	}
	s.inverted += remainderCost
	index, _ := s.ref.ColumnIndex(column)
	if rest, known := s.t.valueOf(c); known {
		if set, ok := r.Solve(s.ref.Domain[index], o, rest); ok {
			return domain.Columns{index: set}
		}
	}
	return nil
}

// remainderCost counts towards maxInverted.
const remainderCost = 512
