package change

import (
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/eval"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// cell is one value of a column.
type cell struct {
	col *block.Column
	i   int
}

// quick is an assigned expression that package eval computes, which spares the engine.
type quick struct {
	expr syntax.Expr
	now  time.Time
	// into is the type of the assigned column.
	into value.Type
	// columns has the table's column for each node that names one.
	columns map[syntax.Expr]int
}

// newQuick reports false if the expression needs the engine.
func newQuick(e syntax.Expr, t *meta.Table, alias string, now time.Time, into value.Type) (quick, bool) {
	q := quick{expr: e, now: now, into: into, columns: map[syntax.Expr]int{}}
	trial := eval.Env{Mode: eval.Assignment, Into: q.into.Kind, Now: now, Resolve: func(e syntax.Expr) (eval.Value, bool) {
		if c, ok := e.(*syntax.Column); ok && c.DB == "" && (c.Table == "" || c.Table == alias) {
			if at := t.ColumnByName(c.Name); at >= 0 && !needsEngine(&t.Columns[at]) {
				q.columns[e] = at
				return eval.Null(t.Columns[at].Type), true
			}
		}
		return eval.Value{}, false
	}}
	_, err := trial.Eval(e)
	return q, err == nil || doriserr.Is(err, doriserr.OutOfRange) // each row reports that
}

// needsEngine reports whether package eval would misread the values of a column.
func needsEngine(c *meta.Column) bool {
	return c.Type.Kind == value.Variant || c.Type.IsSet() || function.IsEnumerated(c.Declared) || function.IsYear(c.Declared)
}

func (q *quick) eval(r row) (cell, error) {
	if at, isColumn := q.columns[q.expr]; isColumn { // as most assignments of an upsert are
		return cell{r.b.Col(at), r.i}, nil
	}
	env := eval.Env{Mode: eval.Assignment, Into: q.into.Kind, Now: q.now, Resolve: func(e syntax.Expr) (eval.Value, bool) {
		return eval.Cell(r.b.Col(q.columns[e]), r.i), true
	}}
	v, err := env.Eval(q.expr)
	if err != nil {
		return cell{}, err
	}
	v = v.For(q.into)
	out := cell{col: block.NewColumn(v.Type)}
	v.AppendTo(out.col)
	return out, nil
}
