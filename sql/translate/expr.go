package translate

import (
	"slices"
	"strings"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/doriserr"
)

// expr translates an expression. The SQL that it returns may stand anywhere:
// operators are in parentheses.
func (t *translator) expr(e sqlparser.Expr, sc *scope) (expr, error) {
	if err := t.enter(); err != nil {
		return expr{}, err
	}
	defer t.leave()
	volatile := t.volatile
	out, err := t.traced(e, sc)
	if err != nil {
		return expr{}, err
	}
	// Some functions mention an argument more than once: nested, they double the text. A nested
	// type counts too, since each use parses it.
	if t.room -= len(out.sql) + len(out.typ.Of); t.room < 0 {
		return expr{}, tooComplex("functions are nested too deeply in " + nodeName(e))
	}
	if out.lit == nil && !out.null {
		out.sql = mark(out.sql)
		t.types[out.sql] = out.typ
	}
	if t.volatile != volatile || t.volatiles[out.sql] { // the latter through an alias
		t.volatiles[out.sql] = true
		t.volatile++
	}
	if _, list := e.(sqlparser.ValTuple); !list && e != nil {
		t.sqls[e] = out.sql
	}
	return out, nil
}

func (t *translator) exprs(list []sqlparser.Expr, sc *scope) ([]expr, error) {
	out := make([]expr, len(list))
	for i, e := range list {
		var err error
		if out[i], err = t.expr(e, sc); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (t *translator) node(e sqlparser.Expr, sc *scope) (expr, error) {
	switch e := e.(type) {
	case *sqlparser.Literal:
		return t.literal(e)
	case *sqlparser.NullVal:
		return nullExpr, nil
	case *sqlparser.Argument:
		if t.env.Params {
			return nullExpr, nil
		}
	case sqlparser.BoolVal:
		return truth(bool(e)), nil
	case *sqlparser.ColName:
		return t.column(e, sc)
	case *sqlparser.Variable:
		return t.variable(e)
	case *sqlparser.AndExpr, *sqlparser.OrExpr:
		return t.logic(e, sc)
	case *sqlparser.XorExpr:
		l, err := t.condition(e.Left, sc)
		if err != nil {
			return expr{}, err
		}
		r, err := t.condition(e.Right, sc)
		return expr{sql: "(" + l + " <> " + r + ")", typ: boolType}, err
	case *sqlparser.NotExpr:
		c, err := t.condition(e.Expr, sc)
		return expr{sql: "(NOT " + c + ")", typ: boolType}, err
	case *sqlparser.ComparisonExpr:
		return t.comparison(e, sc)
	case *sqlparser.BetweenExpr:
		return t.between(e, sc)
	case *sqlparser.IsExpr:
		return t.is(e, sc)
	case *sqlparser.ExistsExpr:
		q, err := t.subquery(e.Subquery, sc)
		if err != nil {
			return expr{}, err
		}
		q.wanted = map[int]bool{}
		return expr{sql: "EXISTS (" + t.inside(q) + ")", typ: boolType}, nil
	case *sqlparser.Subquery:
		return t.scalar(e, sc)
	case *sqlparser.BinaryExpr:
		return t.binary(e, sc)
	case *sqlparser.UnaryExpr:
		return t.unary(e, sc)
	case *sqlparser.IntroducerExpr:
		return t.expr(e.Expr, sc)
	case *sqlparser.CaseExpr:
		return t.caseExpr(e, sc)
	case *sqlparser.CastExpr:
		if e.Array {
			return expr{}, unsupported("CAST to an array")
		}
		return t.cast(e.Expr, e.Type, sc)
	case *sqlparser.ConvertExpr:
		return t.cast(e.Expr, e.Type, sc)
	case *sqlparser.ConvertUsingExpr:
		x, err := t.expr(e.Expr, sc)
		return expr{sql: t.text(x), typ: stringType}, err
	case *sqlparser.CollateExpr:
		if c := strings.ToLower(e.Collation); c != "binary" && !strings.HasSuffix(c, "_bin") && c != "utf8mb4_0900_bin" {
			return expr{}, unsupported("COLLATE %s", e.Collation)
		}
		return t.expr(e.Expr, sc)
	case *sqlparser.FuncExpr:
		if f, over := windowed(e); f != nil {
			return t.window(f, over, sc)
		}
		return t.call(e, sc)
	case sqlparser.AggrFunc:
		return t.aggregate(e, sc)
	}
	return t.keywordCall(e, sc)
}

var nullExpr = expr{sql: "NULL", null: true}

func truth(b bool) expr {
	if b {
		return expr{sql: "TRUE", typ: boolType}
	}
	return expr{sql: "FALSE", typ: boolType}
}

// logic flattens a chain of AND or OR, which may be long.
func (t *translator) logic(e sqlparser.Expr, sc *scope) (expr, error) {
	_, and := e.(*sqlparser.AndExpr)
	list := operands(e, and)
	conds, parts := make([]expr, len(list)), make([]string, len(list))
	for i, x := range list {
		c, err := t.expr(x, sc)
		if err != nil {
			return expr{}, err
		}
		c.sql = t.truthOf(c)
		conds[i], parts[i] = c, c.sql
	}
	if !and {
		return t.shaped(anyOf(conds).sql, t.either(parts)), nil
	}
	return t.shaped(joinedBy(" AND ", parts), shape{and: parts}), nil
}

// operands are those of a chain of AND, or of OR: e alone if it is none.
func operands(e sqlparser.Expr, and bool) (out []sqlparser.Expr) {
	for {
		left, right := sides(e, and)
		if left == nil {
			break
		}
		out = append(out, right)
		e = left
	}
	out = append(out, e)
	slices.Reverse(out)
	return out
}

// sides are the operands of an AND, or of an OR; nil if e is none.
func sides(e sqlparser.Expr, and bool) (left, right sqlparser.Expr) {
	switch n := e.(type) {
	case *sqlparser.AndExpr:
		if and {
			return n.Left, n.Right
		}
	case *sqlparser.OrExpr:
		if !and {
			return n.Left, n.Right
		}
	}
	return nil, nil
}

// maxSubqueries bounds how deep subqueries nest within expressions: DuckDB's planner,
// which cannot be interrupted, takes twice the time for each level.
const maxSubqueries = 12

// subquery translates one that stands in an expression.
func (t *translator) subquery(s *sqlparser.Subquery, sc *scope) (*query, error) {
	if t.subqueries++; t.subqueries > maxSubqueries {
		return nil, doriserr.New(doriserr.Analysis, "subqueries nest deeper than %d levels: join derived tables instead", maxSubqueries)
	}
	defer func() { t.subqueries-- }()
	return t.query(s.Select, sc)
}

// scalar is a subquery as a value.
func (t *translator) scalar(e *sqlparser.Subquery, sc *scope) (expr, error) {
	q, err := t.subquery(e, sc)
	if err != nil {
		return expr{}, err
	}
	if len(q.items) != 1 {
		return expr{}, doriserr.New(doriserr.Analysis, "Operand should contain 1 column(s)")
	}
	return expr{sql: "(" + t.inside(q) + ")", typ: q.items[0].typ, declared: q.items[0].declared}, nil
}

func (t *translator) is(e *sqlparser.IsExpr, sc *scope) (expr, error) {
	word, needsTruth := "", true
	switch e.Right {
	case sqlparser.IsNullOp:
		word, needsTruth = "IS NULL", false
	case sqlparser.IsNotNullOp:
		word, needsTruth = "IS NOT NULL", false
	case sqlparser.IsTrueOp:
		word = "IS TRUE"
	case sqlparser.IsNotTrueOp:
		word = "IS NOT TRUE"
	case sqlparser.IsFalseOp:
		word = "IS FALSE"
	case sqlparser.IsNotFalseOp:
		word = "IS NOT FALSE"
	default:
		return expr{}, unsupported("%s", nodeName(e))
	}
	x, err := t.expr(e.Left, sc)
	if err != nil {
		return expr{}, err
	}
	s := x.sql
	if needsTruth {
		s = t.truthOf(x)
	}
	return expr{sql: "(" + s + " " + word + ")", typ: boolType}, nil
}

func (t *translator) caseExpr(e *sqlparser.CaseExpr, sc *scope) (expr, error) {
	var subject expr
	var err error
	if e.Expr != nil {
		if subject, err = t.expr(e.Expr, sc); err != nil {
			return expr{}, err
		}
	}
	conds := make([]string, len(e.Whens))
	vals := make([]expr, 0, len(e.Whens)+1)
	for i, w := range e.Whens {
		if e.Expr == nil {
			conds[i], err = t.condition(w.Cond, sc)
		} else {
			var c, l, r expr
			if c, err = t.expr(w.Cond, sc); err == nil {
				l, r, err = t.coerceAgain(subject, c)
			}
			conds[i] = l.sql + " = " + r.sql
		}
		if err != nil {
			return expr{}, err
		}
		v, err := t.expr(w.Val, sc)
		if err != nil {
			return expr{}, err
		}
		vals = append(vals, v)
	}
	if e.Else != nil {
		v, err := t.expr(e.Else, sc)
		if err != nil {
			return expr{}, err
		}
		vals = append(vals, v)
	}
	return t.choose(conds, vals), nil
}

// choose is a CASE whose values take their common type; one value more than
// conditions is the ELSE.
func (t *translator) choose(conds []string, vals []expr) expr {
	typ := unify(vals)
	var sb strings.Builder
	sb.WriteString("CASE")
	for i, v := range vals {
		if i < len(conds) {
			sb.WriteString(" WHEN " + conds[i] + " THEN " + v.sql)
		} else {
			sb.WriteString(" ELSE " + v.sql)
		}
	}
	sb.WriteString(" END")
	return typ.with("(" + sb.String() + ")")
}

// unify converts values to their common type and returns it, without SQL.
func unify(vals []expr) expr {
	typ, named := common(vals), declared(vals...)
	allNull := true
	for i, v := range vals {
		if v.null {
			continue
		}
		allNull = false
		if typ.Kind == 0 {
			continue
		}
		if v.needsCast(typ) {
			vals[i].sql = convert(v, typ)
		}
	}
	if allNull {
		return nullExpr
	}
	return expr{typ: typ, declared: named}
}

// with is the same type and other SQL.
func (e expr) with(sql string) expr {
	if e.null {
		return expr{sql: sql}
	}
	return expr{sql: sql, typ: e.typ, declared: e.declared}
}
