package logical

import (
	"cmp"
	"strconv"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/ranges"
	"dorisgo/sql/syntax"
)

// maxTerms and maxFactor keep a sum of parts far from overflowing.
const maxTerms, maxFactor = 8, 1e8

// partSum is an expression of the parts of one date, such as month(t), or Tableau's year(t) * 100 + month(t).
type partSum struct {
	ranges.PartSum
	date *expr.Node
}

// partSumOf returns nil if x is not such a sum.
func (t *Tree) partSumOf(x *expr.Node) *partSum {
	p := &partSum{}
	if !p.add(x, 1, 0) {
		return nil
	}
	p.Zone = cmp.Or(p.Zone, t.Zone)
	return p
}

// add adds a multiple of x, which is nested in some operators, and reports whether x has the right form.
func (p *partSum) add(x *expr.Node, factor int64, nested int) bool {
	name, op := x.Name, syntax.Op(x.Name)
	if isCall(x, "extract") {
		name = x.Unit
	}
	switch {
	case function.ClassOf(x.Type) != function.IntegerClass, nested > maxTerms, len(p.Terms) >= maxTerms:
	case x.Kind == expr.Operator && op == syntax.Add && len(x.Args) == 2:
		return p.add(x.Args[0], factor, nested+1) && p.add(x.Args[1], factor, nested+1)
	case x.Kind == expr.Operator && op == syntax.Mul:
		for i, arg := range x.Args {
			if n := factorOf(arg); n > 0 && n*factor <= maxFactor {
				return p.add(x.Args[1-i], n*factor, nested+1)
			}
		}
	case !isCall(x, x.Name) || function.ClassOf(x.Args[0].Type) != function.DateClass:
	case name == "year_month":
		return p.addTerm(x, "year", 100*factor) && p.addTerm(x, "month", factor)
	case ranges.Parts[name] != nil:
		return p.addTerm(x, name, factor)
	}
	return false
}

// addTerm adds a part of a call's date, and reports whether that is the date of the other terms.
func (p *partSum) addTerm(call *expr.Node, part string, factor int64) bool {
	date := call.Args[0]
	if p.date == nil {
		p.date, p.Date, p.Zone = date, date.Type, call.Zone
	}
	p.Terms = append(p.Terms, ranges.Term{Part: ranges.Parts[part], Factor: factor})
	return p.date.Equal(date) && p.Date == date.Type && p.Zone == call.Zone
}

// factorOf is the value of an integer literal up to maxFactor, or else 0.
func factorOf(x *expr.Node) int64 {
	if !isPlainLiteral(x) || x.Literal().String {
		return 0
	}
	n, err := strconv.ParseInt(x.Literal().Text, 10, 64)
	if err != nil || n > maxFactor {
		return 0
	}
	return n
}
