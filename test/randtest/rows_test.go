package randtest

import (
	"fmt"
	"strings"
)

// rowValue is two or three operands.
func (g *generator) rowValue(s *scope) []*node {
	return []*node{g.anyOperand(s), g.anyOperand(s), g.anyOperand(s)}[:pick(g.dice, 2, 2, 3)]
}

// compareRows compares a row with another, whose values right makes.
func (g *generator) compareRows(left []*node, right func(kind) *node) *node {
	var sides [2][]string
	n := &node{kind: boolean}
	for _, l := range left {
		for side, x := range []*node{l, right(l.kind)} {
			n.args = append(n.args, x)
			sides[side] = append(sides[side], fmt.Sprint("$", len(n.args)))
		}
	}
	op := g.rowOperator()
	n.forms = [2]string{mySQL: fmt.Sprintf("(ROW(%s) %s (%s))", strings.Join(sides[0], ", "), op, strings.Join(sides[1], ", ")), duckDB: spelledOut(sides[0], op, sides[1])}
	n.doris = op != "=" && op != "<=>" // MariaDB drops the padded rows of an outer join
	return n
}

func (g *generator) rowOperator() string { return g.word("=", "<>", "<=>", "<", "<=", ">", ">=") }

// spelledOut is the standard's definition of a comparison of rows.
func spelledOut(l []string, op string, r []string) string {
	first := func(op string) string {
		return l[0] + " " + strings.Replace(op, "<=>", "IS NOT DISTINCT FROM", 1) + " " + r[0]
	}
	if len(l) == 1 {
		return "(" + first(op) + ")"
	}
	rest := spelledOut(l[1:], op, r[1:])
	switch op {
	case "=", "<=>":
		return "((" + first(op) + ") AND " + rest + ")"
	case "<>":
		return "(" + first(op) + " OR " + rest + ")"
	}
	return "(" + first(op[:1]) + " OR " + first("=") + " AND " + rest + ")"
}

// rowAndQuery compares a pair with the only row of a subquery.
func (g *generator) rowAndQuery(s *scope) *node {
	a, b, op, outer := g.anyOperand(s), g.anyOperand(s), g.rowOperator(), g.correlated(s, 50)
	q := g.block(request{kinds: []kind{a.kind, b.kind}, outer: outer, single: true})
	columns := []string{"(SELECT x FROM ($3) q(x, y))", "(SELECT y FROM ($3) q(x, y))"}
	n := forms(boolean, "(ROW($1, $2) "+op+" ($3))", spelledOut([]string{"$1", "$2"}, op, columns), a, b, q.node)
	n.doris = outer != nil || op != "=" && op != "<=>" // MariaDB also keeps values of an earlier row
	return n
}

// rowInQuery is IN of a pair and a subquery.
func (g *generator) rowInQuery(s *scope, not string) *node {
	own := &scope{columns: s.visible()}
	a := g.column(own.columns)
	b := g.expr(own, g.anyOperand(own).kind, pick(g.dice, 0, 0, 1))
	q := g.query(request{kinds: []kind{a.kind, b.kind}, like: &a, outer: g.correlated(s, 50)})
	const verdict = "(SELECT CASE WHEN bool_or(e) THEN TRUE WHEN count(e) = count(*) THEN FALSE END FROM (SELECT $1 = x AND $2 = y AS e FROM ($3) q(x, y)))"
	return forms(boolean, "(ROW($1, $2) "+not+"IN ($3))", "("+not+verdict+")", a.node, b, q.node)
}
