package exec

import (
	"bytes"
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/query/point"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
)

const (
	// planBytes bounds the plans that a session keeps; a column counts as columnBytes.
	planBytes, columnBytes = 1 << 20, 512
	// maxAhead is how many statements may be read together with the one before them.
	maxAhead = 127
	// aheadBytes bounds the rows of each of them.
	aheadBytes = 64 << 10
	// keptRowBytes bounds the memory for rows that a session keeps between statements.
	keptRowBytes = 32 << 10
)

// points is a session's state for SELECTs that package point answers.
type points struct {
	// statement is the memory for splitting one.
	statement point.Statement
	// plans are by shape, for statements in database db.
	plans map[string]*pointPlan
	db    string
	bytes int
	// ahead are statements that were read before their turn, in order. The client had sent
	// them by then, and only SELECTs stand before them, so their rows are recent enough.
	ahead []pointQuery
	// alone is how many statements do not look ahead, because as many were read in vain.
	alone int
	// answered is the plan of the last statement that was answered by key.
	answered *pointPlan
	// read and result are the memory of the present statement's rows.
	read, result block.Block
}

type pointPlan struct {
	*point.Plan
	columns []result.Column
	// current is the index of a catalog in which the table was the planned one, allowed that of one
	// in which user could read it.
	current, allowed uint64
	user             string
}

type pointQuery struct {
	*point.Query
	plan *pointPlan
	// at and sql identify a statement that is read ahead.
	at  mysql.Position
	sql []byte
	// tree is set if the statement was parsed and then left to the general path.
	tree syntax.Query
}

// shortCircuit answers a SELECT by key. Unless it is done, nothing has happened, and tree is
// the statement's if it had to be parsed.
func (s *Session) shortCircuit(ctx context.Context, sql []byte, w *output) (rows int64, tree syntax.Query, done bool, err error) {
	q, ok := s.points.takeAhead(w.conn, sql)
	if !ok {
		if q, ok = s.pointQuery(ctx, sql); !ok {
			return 0, q.tree, false, nil
		}
		if lock := q.plan.Lock && s.joinTransaction(); lock || s.hasWritten(q.plan.Table) {
			ok, err = s.readOwnPoints(ctx, q, lock)
		} else {
			ok, err = s.readPoints(ctx, q, s.followingPoints(ctx, w.conn))
		}
		if !ok {
			return 0, nil, err != nil, err
		}
	}
	rows, err = s.sendPoints(q, w)
	return rows, nil, true, err
}

// sendPoints answers a query whose rows were read.
func (s *Session) sendPoints(q pointQuery, w *output) (rows int64, err error) {
	defer s.points.trim()
	q.Spare, s.points.answered = &s.points.result, q.plan
	found := q.Result()
	s.srv.shortCircuits.Add(1)
	return int64(found.Rows()), s.sendBlock(w, q.plan.columns, found)
}

// trim lets go of the memory of a large answer.
func (p *points) trim() {
	if p.read.MemSize()+p.result.MemSize() > keptRowBytes {
		p.read, p.result = block.Block{}, block.Block{}
	}
}

// ShortCircuits is how many SELECTs were answered by key.
func (s *Server) ShortCircuits() uint64 { return s.shortCircuits.Load() }

func (p *points) takeAhead(conn *mysql.ResultWriter, sql []byte) (q pointQuery, ok bool) {
	// A statement may have failed before it reached the session.
	if len(p.ahead) == 0 || p.ahead[0].at != conn.Position() || !bytes.Equal(p.ahead[0].sql, sql) {
		p.ahead = nil
		return q, false
	}
	q, p.ahead[0] = p.ahead[0], q
	p.ahead = p.ahead[1:]
	return q, true
}

// followingPoints are the SELECTs by key that wait right behind the present statement. They are
// read with its variables, so none may have hints.
func (s *Session) followingPoints(ctx context.Context, conn *mysql.ResultWriter) (following []pointQuery) {
	if conn == nil || s.hints != nil {
		return nil
	}
	if s.points.alone > 0 {
		s.points.alone--
		return nil
	}
	for f := range conn.Following {
		sql := f.Text()
		if token.MayHaveHint(sql) {
			break
		}
		q, ok := s.pointQuery(ctx, sql)
		if !ok || q.plan.Lock || s.hasWritten(q.plan.Table) || len(following) == maxAhead {
			break
		}
		q.at, q.sql, q.Read.MostBytes = f.At, bytes.Clone(sql), aheadBytes
		following = append(following, q)
	}
	return following
}

// readPoints reads the rows of q, and keeps those of the following statements for their
// turn. Without an error, false leaves q to the general path.
func (s *Session) readPoints(ctx context.Context, q pointQuery, following []pointQuery) (bool, error) {
	if err := s.user.CatchUp(ctx); err != nil || s.barred(q) {
		return false, err
	}
	if err := s.awaitWrites(ctx, q.plan.Table); err != nil {
		return false, err
	}
	following = before(before(following, s.barred), s.mayWait)
	q.Read.Spare = &s.points.read
	reads := []*point.Read{&q.Read}
	for _, f := range following {
		reads = append(reads, &f.Read)
	}
	s.points.alone += len(following)
	err := s.srv.Dispatch.Lookup(ctx, nil, reads...)
	if err != nil && len(following) > 0 {
		return s.readPoints(ctx, q, nil) // the failure may be another statement's
	}
	if err != nil || q.Read.TooLarge {
		s.points.trim()
		return false, err
	}
	// What is read again sees a later moment, and nothing behind it may see an earlier one.
	s.points.ahead = before(following, func(f pointQuery) bool { return f.Read.TooLarge })
	s.points.alone -= len(s.points.ahead)
	return true, nil
}

func before(queries []pointQuery, stop func(pointQuery) bool) []pointQuery {
	if i := slices.IndexFunc(queries, stop); i >= 0 {
		return queries[:i]
	}
	return queries
}

// barred reports whether the table has changed since q was planned, or may not be read.
func (s *Session) barred(q pointQuery) bool {
	p, at := q.plan, s.srv.Catalog.Snapshot().Index
	if p.allowed == at && p.user == s.vars.User {
		return false
	}
	if s.outdated(p) || s.user.Check("SELECT", meta.Scope{DB: p.DB, Table: p.Table.Name}) != nil {
		return true
	}
	p.allowed, p.user = at, s.vars.User
	return false
}

func (s *Session) outdated(p *pointPlan) bool {
	if at := s.srv.Catalog.Snapshot().Index; p.current != at {
		if t, _ := s.srv.Catalog.Table(p.DB, p.Table.Name); t != p.Table {
			return true
		}
		p.current = at
	}
	return false
}

func (s *Session) mayShortCircuit() bool {
	return s.vars.Bool("enable_short_circuit_query") && !s.vars.Bool("enable_profile") && !s.vars.Bool("show_hidden_columns")
}

// pointQuery recognizes a SELECT by key, by metadata that may be behind.
func (s *Session) pointQuery(ctx context.Context, sql []byte) (q pointQuery, ok bool) {
	st := &s.points.statement
	if !s.mayShortCircuit() || !st.Split(sql, s.vars.NoBackslashEscapes()) {
		return q, false
	}
	q.plan = s.points.plans[string(st.Shape)]
	if q.plan == nil || s.points.db != s.vars.DB || s.outdated(q.plan) {
		return s.planPoint(ctx, sql, st)
	}
	q.Query = q.plan.Bind(st, s.vars.Location(), s.vars.Int("sql_select_limit"))
	return q, q.Query != nil
}

// planPoint is pointQuery for the first statement of a shape. The translator has the last
// word, and is asked last: other queries would pay for it twice.
func (s *Session) planPoint(ctx context.Context, sql []byte, st *point.Statement) (q pointQuery, ok bool) {
	tree := point.Parse(string(sql), s.vars.NoBackslashEscapes())
	declined := pointQuery{tree: tree}
	plan := point.Compile(tree, st, s.vars.DB, s.srv.Catalog)
	if plan == nil {
		return declined, false
	}
	if q.Query = plan.Bind(st, s.vars.Location(), s.vars.Int("sql_select_limit")); q.Query == nil {
		return declined, false
	}
	q.plan = &pointPlan{Plan: plan}
	env := s.clientEnv()
	env.Changed = nil // the plan serves with and without a transaction
	tr, err := s.translateTree(ctx, sql, tree, env)
	if err != nil || !q.plan.Agrees(tr) {
		return declined, false
	}
	q.plan.columns = plannedColumns(tr)
	s.points.keep(s.vars.DB, string(st.Shape), len(sql), q.plan)
	return q, true
}

// keep forgets all plans if there is no room, or they are for another database. The names
// in a plan keep alive the text that it was made from, which has textBytes.
func (p *points) keep(db, shape string, textBytes int, plan *pointPlan) {
	size := len(shape) + textBytes + columnBytes*(len(plan.columns)+len(plan.Table.KeyColumns()))
	if p.bytes += size; p.plans == nil || p.db != db || p.bytes > planBytes {
		p.plans, p.db, p.bytes = map[string]*pointPlan{}, db, size
	}
	p.plans[shape] = plan
}

// explainSelect is explainQuery for a SELECT whose rows would go to the client.
func (s *Session) explainSelect(ctx context.Context, id [16]byte, sql []byte, analyze bool) ([]string, error) {
	var err error
	q, ok := s.pointQuery(ctx, sql)
	if ok && analyze {
		ok, err = s.readPoints(ctx, q, nil)
	} else if ok {
		err = s.user.CatchUp(ctx)
		ok = !s.barred(q)
	}
	switch {
	case err != nil:
		return nil, err
	case ok:
		return q.Explain(), nil
	}
	return s.explainQuery(ctx, id, sql, q.tree, analyze)
}
