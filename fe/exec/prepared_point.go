package exec

import (
	"context"
	"errors"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/query/point"
)

// keyedRead is what a prepared SELECT keeps of the last time that its text was answered by key.
type keyedRead struct {
	plan *pointPlan
	// db was the session's database.
	db string
	// Keyed is nil if the statement is more than one key.
	*point.Keyed
}

// learn notes the plan that has just answered the statement's text, if there was one.
func (p *preparedText) learn(plan *pointPlan) {
	if db := p.session.vars.DB; plan != nil && (plan != p.keyed.plan || db != p.keyed.db) {
		p.keyed = keyedRead{plan, db, plan.Keyed(p.sql, p.params)}
	}
}

var errInexact = errors.New("a parameter is not a value of its column")

// bind makes the query of an execution that needs no text. Statements that travel together need
// theirs, since they are read together.
func (p *preparedText) bind(args *mysql.ExecuteArgs, w *mysql.ResultWriter) (q pointQuery, ok bool) {
	s, k := p.session, &p.keyed
	if k.Keyed == nil || k.db != s.vars.DB || len(s.points.ahead) > 0 || w.Followed() ||
		!s.mayShortCircuit() || s.outdated(k.plan) || s.hasWritten(k.plan.Table) {
		return q, false
	}
	if args.Literals(false, func(i int, literal []byte) error {
		if !k.Set(i, literal, s.vars.Location()) {
			return errInexact
		}
		return nil
	}) != nil {
		return q, false
	}
	return pointQuery{Query: k.Bind(s.vars.Int("sql_select_limit")), plan: k.plan}, true
}

// read is Session.run for a query that was bound.
func (p *preparedText) read(ctx context.Context, q pointQuery, args *mysql.ExecuteArgs, w *output) error {
	s, start, id, sql := p.session, time.Now(), p.session.newID(), p.sql
	limit, _ := s.vars.SelectTimeout()
	var rows int64
	found, err := s.readPoints(s.readDeadline.of(ctx, limit, start), q, nil)
	if found {
		rows, err = s.sendPoints(q, w)
	}
	again := !found && (err == nil || doriserr.Is(err, doriserr.SchemaChanged))
	if again || s.srv.Audit != nil {
		sql, _ = p.Text(args) // bind has met its errors
	}
	if again {
		rows, err = s.replanningQuery(ctx, id, sql, w)
	} else {
		err = s.timedOut(err, start.Add(limit))
	}
	s.foundRows, s.rowCount = rows, w.affected
	s.noteSlow(start, id, sql, rows, err)
	s.audit(start, id, sql, rows, false, err)
	return err
}
