package logical

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/ranges"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// A scan finds the extremes of columns. The row with the greatest t also has the greatest date(t), and the
// last row with a v is also the last one with a v * 100. So a summary looks through such functions.

// sortedOperand strips the functions that never put a greater operand first, and that are NULL only for NULL.
func (t *Tree) sortedOperand(x *expr.Node) *expr.Node {
	for {
		operand, rises := t.operandOf(x)
		if !rises {
			return x
		}
		x = operand
	}
}

// presentOperand strips the functions that are NULL only for NULL.
func (t *Tree) presentOperand(x *expr.Node) *expr.Node {
	for {
		operand, _ := t.operandOf(x)
		if operand == nil {
			return x
		}
		x = operand
	}
}

// operandOf returns the operand of a function that is NULL just if the operand is, and nil for any other node.
// rises says that a greater operand never has a lesser result.
func (t *Tree) operandOf(x *expr.Node) (operand *expr.Node, rises bool) {
	at := slices.IndexFunc(x.Args, varies)
	if at < 0 || function.Monotonic(x) == nil {
		return nil, false
	}
	operand, others := x.Args[at], slices.Delete(slices.Clone(x.Args), at, at+1)
	switch from, to := function.ClassOf(operand.Type), function.ClassOf(x.Type); {
	case slices.ContainsFunc(others, func(n *expr.Node) bool { return !isPlainLiteral(n) }):
	case from == function.DateClass && t.roundsDate(x, operand.Type, others):
		return operand, true
	case !from.Numeric() || !to.Numeric() || x.Type.Precision == value.MaxDecimalPrecision: // the widest DECIMAL may overflow
	case x.Kind == expr.Call && x.Name == "round" && from == function.FloatClass && at == 0:
		return operand, false
	case x.Kind == expr.Operator && len(others) == 1 && !others[0].Literal().String:
		n, err := strconv.ParseFloat(others[0].Literal().Text, 64)
		switch op := syntax.Op(x.Name); {
		case err != nil, op == syntax.IntDiv, op == syntax.Div && (math.Abs(n) < 1 || at > 0):
		case op == syntax.Add, op == syntax.Sub:
			return operand, op == syntax.Add || at == 0
		default:
			return operand, n > 0
		}
	}
	return nil, false
}

// roundsDate reports whether a function gives the day, month or year of a date, or the start of such a period.
func (t *Tree) roundsDate(x *expr.Node, operand value.Type, others []*expr.Node) bool {
	// A week may begin before the calendar does.
	units := []string{"day", "month", "quarter", "year"}
	if !operand.IsInstant() {
		units = append(units, "hour", "minute", "second")
	}
	rounds := x.Kind == expr.Cast && x.Type.Kind == value.Date || isCall(x, "date") || isCall(x, "to_date") || isCall(x, "year") ||
		x.Kind == expr.Call && x.Name == "date_trunc" && slices.Contains(units, strings.ToLower(others[0].Literal().Text))
	return rounds && (!operand.IsInstant() || ranges.DatesRise(cmp.Or(x.Zone, t.Zone)))
}
