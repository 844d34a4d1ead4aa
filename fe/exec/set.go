package exec

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// set runs SET: session variables here, global ones through the log. The items before a bad one stay set, as in MySQL.
func (s *Session) set(ctx context.Context, st *ddl.Set, w *output) error {
	for _, item := range st.Items {
		if item.Scope == ddl.NextScope {
			s.txns.setOnce(item)
			s.warnUnobeyed(st, item)
			continue
		}
		off := !s.vars.Autocommit()
		if err := s.setItem(ctx, item); err != nil && !s.isAuthorsCharset(st) {
			return err
		}
		s.warnUnobeyed(st, item)
		if off && s.vars.Autocommit() {
			if err := s.txns.commitOpen(ctx, w); err != nil {
				return err
			}
		}
	}
	return w.acknowledge(nil)
}

// isAuthorsCharset reports whether a dump sets the character set of the client that once wrote
// a view or a trigger, such as a console's cp850. A text that is not UTF-8 is refused anyway.
func (s *Session) isAuthorsCharset(st *ddl.Set) bool {
	return len(st.Items) == 1 && st.Items[0].Scope == ddl.SessionScope && s.vars.LoadsDump() &&
		slices.Contains([]string{"character_set_client", "character_set_results", "collation_connection"}, st.Items[0].Name)
}

// freeVariableBytes is what a session's variables may keep without counting against mysql_statement_mem_limit.
const freeVariableBytes = 16 << 10

// holdVariables makes the session's share of the memory for statements fit its variables, and more bytes.
func (s *Session) holdVariables(more int) error {
	return s.variables.Resize(max(0, s.vars.TextBytes()+more-freeVariableBytes))
}

func (s *Session) setItem(ctx context.Context, item ddl.SetItem) error {
	defer func() { _ = s.holdVariables(0) }() // releases the memory that the variables no longer use
	if item.Scope != ddl.UserScope && item.Value.Kind == ddl.DefaultValue {
		if item.Scope == ddl.GlobalScope {
			v, err := session.Lookup(item.Name)
			if err != nil {
				return err
			}
			return s.setGlobal(ctx, item.Name, v.Default)
		}
		return s.vars.SetDefault(item.Name)
	}
	val, err := s.setValue(ctx, item)
	if err != nil {
		return err
	}
	if err := s.holdVariables(len(item.Name) + len(val.Str)); err != nil {
		return err
	}
	switch item.Scope {
	case ddl.UserScope:
		return s.vars.SetUserVar(item.Name, val)
	case ddl.GlobalScope:
		return s.setGlobal(ctx, item.Name, val)
	}
	return s.vars.Set(item.Name, val)
}

// setGlobal sets a variable for sessions to come and, as Doris does, for this one.
func (s *Session) setGlobal(ctx context.Context, name string, val session.Value) error {
	stored, err := session.CheckGlobal(name, val)
	if err != nil {
		return err
	}
	if err := s.user.Check("SET GLOBAL", meta.Scope{}); err != nil {
		return err
	}
	if _, err := s.srv.Admin.Change(ctx, &meta.SetGlobalVar{Name: name, Value: stored}); err != nil {
		return err
	}
	if v, err := session.Lookup(name); err != nil || v.Scope == session.GlobalOnly {
		return err
	}
	return s.vars.Set(name, val)
}

// setValue evaluates the right side of an assignment.
func (s *Session) setValue(ctx context.Context, item ddl.SetItem) (session.Value, error) {
	v, user := item.Value, item.Scope == ddl.UserScope
	switch {
	case v.Kind == ddl.NullValue:
		return session.Null, nil
	case v.Kind == ddl.StringValue, v.Kind == ddl.WordValue && (!user || !hasValue(v.Text)):
		return session.String(v.Text), nil
	case v.Kind == ddl.NumberValue:
		return parseNumber(v.Text, false)
	case v.Kind == ddl.VariableValue:
		return s.vars.Get(v.Text)
	case v.Kind == ddl.UserVariableValue:
		return s.vars.UserVar(v.Text), nil
	}
	now := time.Now()
	c, err := s.evaluator.evaluate(ctx, insert.Deferred{SQL: []byte(v.Text), Instant: user}, now)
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
	return parseNumber(text, user && (c.Kind() == value.Float || c.Kind() == value.Double))
}

// hasValue reports whether a word is an expression, such as TRUE or CURRENT_DATE, and not a name.
func hasValue(word string) bool {
	e, err := syntax.ParseExpr(word, false)
	_, name := e.(*syntax.Column)
	return err == nil && !name
}

// parseNumber converts a number to a variable's value, which keeps all its digits unless it is a float.
func parseNumber(text string, float bool) (session.Value, error) {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && !float {
		return session.Int(n), nil
	}
	f, err := strconv.ParseFloat(text, 64)
	switch {
	case err != nil:
		return session.Null, doriserr.New(doriserr.Parse, "%q is not a number", text)
	case float || strings.ContainsAny(text, "eE"):
		return session.Float(f), nil
	}
	return session.Decimal(text), nil
}

// localTime returns the value of an expression such as now(), whose instant has been evaluated.
func (s *Session) localTime(ctx context.Context, expr string, instant evaluation, now time.Time) (session.Value, error) {
	at, clock := instant.Int64(0), value.Clock{Zone: s.vars.Location()}
	if !instant.repeatable {
		return s.vars.LocalTime(string(value.AppendDateTime(nil, clock.Local(at), instant.Type().Scale)), at), nil
	}
	c, err := s.evaluator.evaluate(ctx, insert.Deferred{SQL: []byte(expr)}, now)
	if err != nil || c.IsNull(0) {
		return session.Null, err
	}
	return s.vars.LocalTime(string(value.AppendText(nil, c.Type(), c.Raw(0))), at), nil
}

// do runs DO, which evaluates expressions and drops their values.
func (s *Session) do(ctx context.Context, st *ddl.Do) error {
	for _, expr := range st.Exprs {
		if _, err := s.evaluator.evaluate(ctx, insert.Deferred{SQL: []byte(expr)}, time.Now()); err != nil {
			return err
		}
	}
	return nil
}
