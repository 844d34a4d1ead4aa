package exec

import (
	"context"
	"strconv"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/change"
	"dorisgo/fe/session"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// setValue is the value of the right side of an assignment.
func (s *Session) setValue(ctx context.Context, item ddl.SetItem) (session.Value, error) {
	v, user := item.Value, item.Scope == ddl.UserScope
	switch {
	case v.Kind == ddl.NullValue:
		return session.Null, nil
	case v.Kind == ddl.StringValue, v.Kind == ddl.WordValue && (!user || !hasValue(v.Text)):
		return session.String(v.Text), nil
	case v.Kind == ddl.NumberValue:
		return s.number(v.Text, user)
	case v.Kind == ddl.VariableValue:
		return s.vars.Get(v.Text)
	case v.Kind == ddl.UserVariableValue:
		return s.vars.UserVar(v.Text), nil
	}
	now := time.Now()
	c, err := s.evaluate(ctx, insert.Deferred{SQL: []byte(v.Text), Instant: user}, now)
	if err != nil || c.IsNull(0) {
		return session.Null, err
	}
	if c.madeInstant {
		return s.localTime(ctx, v.Text, c, now)
	}
	if c.Type().IsInstant() {
		return s.vars.Instant(c.Int64(0), c.Type()), nil
	}
	text := string(value.AppendText(nil, c.Type(), c.Raw(0)))
	if c.Kind() > value.Decimal {
		return s.vars.Computed(text), nil
	}
	return s.number(text, user)
}

// hasValue reports whether a word is an expression, such as TRUE or CURRENT_DATE, and not a name.
func hasValue(word string) bool {
	e, err := syntax.ParseExpr(word, false)
	_, name := e.(*syntax.Column)
	return err == nil && !name
}

// number is a number as a variable's value. With warn, the client is told if that changes its digits.
func (s *Session) number(text string, warn bool) (session.Value, error) {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return session.Int(n), nil
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return session.Null, doriserr.New(doriserr.Parse, "%q is not a number", text)
	}
	const padding = "+-0."
	if warn && !strings.ContainsAny(text, "eE") && strings.Trim(text, padding) != strings.Trim(strconv.FormatFloat(f, 'f', -1, 64), padding) {
		s.user.WarnOnce("a number was rounded to a DOUBLE: assign it as a text to keep all its digits")
	}
	return session.Float(f), nil
}

// localTime is the value of an expression such as now(), whose instant has been evaluated.
func (s *Session) localTime(ctx context.Context, expr string, instant evaluated, now time.Time) (session.Value, error) {
	at, clock := instant.Int64(0), value.Clock{Zone: s.vars.Location()}
	if !instant.repeatable {
		return s.vars.LocalTime(string(value.AppendDateTime(nil, clock.Local(at), instant.Type().Scale)), at), nil
	}
	c, err := s.evaluate(ctx, insert.Deferred{SQL: []byte(expr)}, now)
	if err != nil || c.IsNull(0) {
		return session.Null, err
	}
	return s.vars.LocalTime(string(value.AppendText(nil, c.Type(), c.Raw(0))), at), nil
}

// evaluated is a column with the value of an expression.
type evaluated struct {
	*block.Column
	// madeInstant is translate.Column.MadeInstant. repeatable says that a second evaluation has the same value and no effect.
	madeInstant, repeatable bool
}

// evaluate computes an expression. A constant needs no backend.
func (s *Session) evaluate(ctx context.Context, e insert.Deferred, now time.Time) (c evaluated, err error) {
	env := s.env()
	env.Now, env.Instants = now.In(s.vars.Location()), []bool{e.Instant}
	tr, err := s.translateLocking(ctx, append([]byte("SELECT "), e.SQL...), nil, env)
	if err != nil {
		return c, err
	}
	c.madeInstant, c.repeatable = tr.Columns[0].MadeInstant, tr.NoTable && !tr.Volatile() && len(env.Locks.Calls) == 0
	if tr.Constant != nil && tr.Constant.Rows() == 1 && tr.Constant.NumCols() == 1 {
		c.Column = tr.Constant.Col(0)
		return c, nil
	}
	ctx, finish := s.queryContext(ctx)
	defer finish(&err)
	if len(env.Locks.Calls) > 0 { // compute would translate without the answers
		out := &rowBuffer{maxRows: 1, maxBytes: change.MaxBytes, budget: s.info.Budget}
		err = s.readForWrite(ctx, s.newID(), tr, out.sink())
		s.info.Budget.Give(out.taken)
		if err != nil {
			return c, err
		}
		if out.rows.Rows() != 1 || out.rows.NumCols() != 1 {
			return c, doriserr.New(doriserr.Parse, "the expression is not a single value")
		}
		c.Column = out.rows.Col(0)
		return c, nil
	}
	values, err := s.compute(ctx, []insert.Deferred{e}, now)
	if err != nil {
		return c, err
	}
	c.Column = values[0]
	return c, nil
}

// do runs DO, which evaluates expressions and drops their values.
func (s *Session) do(ctx context.Context, st *ddl.Do) error {
	for _, expr := range st.Exprs {
		if _, err := s.evaluate(ctx, insert.Deferred{SQL: []byte(expr)}, time.Now()); err != nil {
			return err
		}
	}
	return nil
}
