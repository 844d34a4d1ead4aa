package translate

import (
	"cmp"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// expr translates an expression. The SQL that it returns may stand anywhere:
// operators are in parentheses.
func (t *translator) expr(e syntax.Expr, sc *scope) (expr, error) {
	if err := t.enter(); err != nil {
		return expr{}, err
	}
	defer t.leave()
	volatile, first, params := t.volatile, len(t.args), t.params
	t.params = 0
	out, err := t.traced(e, sc)
	free := t.params & (1<<len(t.bindings) - 1)
	t.params, err = params|free, cmp.Or(err, t.refusal)
	args := t.args[first:]
	t.args = t.args[:first]
	if err != nil {
		return expr{}, err
	}
	out = t.bindRepeated(e, t.guarded(e, out), args, sc)
	// A nested type counts too, since each use parses it.
	if t.room -= len(out.sql) + len(out.typ.Of); t.room < 0 {
		return expr{}, tooComplex("functions are nested too deeply in " + nodeName(e))
	}
	if out.lit == nil && !out.null {
		out.sql = mark(out.sql)
		t.types[out.sql], t.free[out.sql] = out.typ, free
		t.args = append(t.args, out)
	}
	if t.volatile != volatile || t.volatiles[out.sql] { // the latter through an alias
		t.volatiles[out.sql] = true
		t.volatile++
	}
	t.sqls[e] = out.sql
	return out, nil
}

func (t *translator) exprs(list []syntax.Expr, sc *scope) ([]expr, error) {
	out := make([]expr, len(list))
	for i, e := range list {
		var err error
		if out[i], err = t.expr(e, sc); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (t *translator) node(e syntax.Expr, sc *scope) (expr, error) {
	switch e := e.(type) {
	case *syntax.Literal:
		return t.literal(e)
	case *syntax.Param:
		if t.env.Params {
			return nullExpr, nil
		}
		return expr{}, unsupported("a parameter in a statement that is not prepared")
	case *syntax.Column:
		if t.anyValues[looseColumn{node: e}] {
			return t.anyValue(e, sc)
		}
		return t.column(e, sc)
	case *syntax.LambdaParam:
		return t.lambdaParam(e)
	case *syntax.Variable:
		return t.variable(e)
	case *syntax.Logic:
		return t.logic(e, sc)
	case *syntax.Unary:
		return t.unary(e, sc)
	case *syntax.Binary:
		return t.binary(e, sc)
	case *syntax.Between:
		return t.between(e, sc)
	case *syntax.Subquery:
		return t.scalar(e, sc)
	case *syntax.Case:
		return t.caseExpr(e, sc)
	case *syntax.Cast:
		return t.cast(e, sc)
	case *syntax.Call:
		if e.Over != nil {
			return t.window(e, sc)
		}
		return t.call(e, sc)
	case *syntax.Tuple:
		return expr{}, operandColumns(1)
	}
	return expr{}, unsupported("%s", nodeName(e))
}

func operandColumns(n int) error {
	return doriserr.New(doriserr.Analysis, "Operand should contain %d column(s)", n)
}

var nullExpr = expr{sql: "NULL", null: true}

func truth(b bool) expr {
	if b {
		return expr{sql: "TRUE", typ: boolType}
	}
	return expr{sql: "FALSE", typ: boolType}
}

// logic is a chain of AND or OR, which may be long.
func (t *translator) logic(e *syntax.Logic, sc *scope) (expr, error) {
	conds, parts := make([]expr, len(e.Args)), make([]string, len(e.Args))
	for i, x := range e.Args {
		c, err := t.expr(x, sc)
		if err != nil {
			return expr{}, err
		}
		c.sql = t.truthOf(c)
		conds[i], parts[i] = c, c.sql
	}
	if e.Op == syntax.Or {
		return t.shaped(anyOf(conds).sql, t.either(parts)), nil
	}
	all := t.shaped(joinedBy(" AND ", parts), shape{and: parts})
	if n := len(t.conjuncts(mark(all.sql))); n > maxConjuncts {
		return expr{}, tooComplex("AND joins " + itoa(n) + " conditions, more than " + itoa(maxConjuncts) + ": use NOT IN, or join a table")
	}
	return all, nil
}

// maxSubqueries bounds how deep subqueries nest within expressions: DuckDB's planner,
// which cannot be interrupted, takes twice the time for each level.
const maxSubqueries = 12

// subquery translates one that stands in an expression.
func (t *translator) subquery(s *syntax.Subquery, sc *scope) (*query, error) {
	if t.subqueries++; t.subqueries > maxSubqueries {
		return nil, doriserr.New(doriserr.Analysis, "subqueries nest deeper than %d levels: join derived tables instead", maxSubqueries)
	}
	defer func() { t.subqueries-- }()
	return t.query(s.Query, sc)
}

// scalar is a subquery as a value, or EXISTS.
func (t *translator) scalar(e *syntax.Subquery, sc *scope) (expr, error) {
	q, err := t.subquery(withoutGroupedStar(e), sc)
	if err != nil {
		return expr{}, err
	}
	if e.Exists {
		q.wanted = map[int]bool{}
		return expr{sql: "EXISTS (" + t.inside(q) + ")", typ: boolType}, nil
	}
	if len(q.items) != 1 {
		return expr{}, operandColumns(1)
	}
	return expr{sql: "(" + t.inside(q) + ")", typ: q.items[0].typ, declared: q.items[0].declared}, nil
}

func (t *translator) caseExpr(e *syntax.Case, sc *scope) (expr, error) {
	var subject expr
	var err error
	if e.Subject != nil {
		if subject, err = t.expr(e.Subject, sc); err != nil {
			return expr{}, err
		}
	}
	conds := make([]string, len(e.Whens))
	vals := make([]expr, 0, len(e.Whens)+1)
	for i, w := range e.Whens {
		if e.Subject == nil {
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
		v, err := t.expr(w.Then, sc)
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
	var dateOnly []string
	for i, v := range vals {
		if v.null {
			continue
		}
		if v.dateOnly != "" && typ.Kind == value.DateTime {
			dateOnly = append(dateOnly, v.dateOnly)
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
	return expr{typ: typ, declared: named, dateOnly: strings.Join(dateOnly, " OR ")}
}

// with is the same type and other SQL.
func (e expr) with(sql string) expr {
	if e.null {
		return expr{sql: sql}
	}
	return expr{sql: sql, typ: e.typ, declared: e.declared, dateOnly: e.dateOnly}
}
