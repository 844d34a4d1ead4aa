package exec

import (
	"bytes"
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/fe/change"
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
	// aheadBytes bounds the rows of each statement that is read ahead.
	aheadBytes = 64 << 10
	// keptRowBytes bounds the memory for rows that a session keeps between statements.
	keptRowBytes = 32 << 10
)

// pointReader answers SELECTs by key with package point, which needs no query engine.
type pointReader struct {
	*caller
	translator *translator
	reader     *reader
	txns       *transactions

	// statement is reused to split each statement into its shape and its literals.
	statement point.Statement
	// plans are keyed by shape, and hold for statements in database db. bytes is about their memory.
	plans map[string]*pointPlan
	db    string
	bytes int
	// ahead are the statements that were read before their turn, in order. The client had sent
	// them by then, and only SELECTs stand before them, so their rows are recent enough.
	ahead []pointQuery
	// alone counts the next statements that do not read ahead, because as many were read ahead in vain.
	alone int
	// answered is the plan of the last statement that was answered by key.
	answered *pointPlan
	// read and result are reused for the rows of each statement.
	read, result block.Block
	// deadline bounds prepared reads.
	deadline sharedDeadline
}

type pointPlan struct {
	*point.Plan
	columns []result.Column
	// list is set if Plan.List is.
	list *selectList
	// current is the catalog index at which the table was last found unchanged, allowed the one at which user could read it.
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

// shortCircuit answers a SELECT by key. If done is false, nothing was sent, and tree is the statement if it had to be parsed.
func (pr *pointReader) shortCircuit(ctx context.Context, sql []byte, w *output) (rows int64, tree syntax.Query, done bool, err error) {
	q, ok := pr.takeAhead(w.conn, sql)
	if !ok {
		q, ok = pr.recognize(ctx, sql)
		if !ok {
			return 0, q.tree, false, nil
		}
		lock := q.plan.Lock && pr.txns.join()
		if lock || pr.txns.hasWritten(q.plan.Table) {
			ok, err = pr.readOwnPoints(ctx, q, lock)
		} else {
			ok, err = pr.readPoints(ctx, q, pr.followingPoints(ctx, w.conn))
		}
		if !ok {
			return 0, nil, err != nil, err
		}
	}
	rows, done, err = pr.sendPoints(ctx, q, w)
	return rows, nil, done, err
}

// sendPoints answers a query whose rows were read. If done is false, its expressions need the general path.
func (pr *pointReader) sendPoints(ctx context.Context, q pointQuery, w *output) (rows int64, done bool, err error) {
	defer pr.trim()
	q.Spare = &pr.result
	columns, found := q.plan.columns, q.Result()
	if q.plan.list != nil {
		columns, found = pr.computeList(ctx, q, found)
	}
	if found == nil {
		pr.ahead = nil // the general path sees a later moment, so they must too
		return 0, false, nil
	}
	pr.answered = q.plan
	pr.srv.shortCircuits.Add(1)
	return int64(found.Rows()), true, w.sendBlock(columns, found)
}

// trim frees the memory of a large answer.
func (pr *pointReader) trim() {
	if pr.read.MemSize()+pr.result.MemSize() > keptRowBytes {
		pr.read, pr.result = block.Block{}, block.Block{}
	}
}

// ShortCircuits returns how many SELECTs were answered by key.
func (s *Server) ShortCircuits() uint64 { return s.shortCircuits.Load() }

func (pr *pointReader) takeAhead(conn *mysql.ResultWriter, sql []byte) (q pointQuery, ok bool) {
	// A statement may have failed before it reached the session.
	if len(pr.ahead) == 0 || pr.ahead[0].at != conn.Position() || !bytes.Equal(pr.ahead[0].sql, sql) {
		pr.ahead = nil
		return q, false
	}
	q, pr.ahead[0] = pr.ahead[0], q
	pr.ahead = pr.ahead[1:]
	return q, true
}

// followingPoints returns the SELECTs by key that wait right behind the current statement. They are
// read with the current variables, so none of the statements may have hints.
func (pr *pointReader) followingPoints(ctx context.Context, conn *mysql.ResultWriter) (following []pointQuery) {
	if conn == nil || pr.hints != nil {
		return nil
	}
	if pr.alone > 0 {
		pr.alone--
		return nil
	}
	for f := range conn.Following {
		sql := f.Text()
		if token.MayHaveHint(sql) {
			break
		}
		q, ok := pr.recognize(ctx, sql)
		if !ok || q.plan.Lock || pr.txns.hasWritten(q.plan.Table) || len(following) == maxAhead {
			break
		}
		q.at, q.sql, q.Read.MostBytes = f.At, bytes.Clone(sql), aheadBytes
		following = append(following, q)
	}
	return following
}

// readPoints reads the rows of q, and keeps the rows of the following statements for their
// turn. False without an error leaves q to the general path.
func (pr *pointReader) readPoints(ctx context.Context, q pointQuery, following []pointQuery) (bool, error) {
	if err := pr.user.CatchUp(ctx); err != nil || pr.isBarred(q) {
		return false, err
	}
	if err := pr.awaitWrites(ctx, q.plan.Table); err != nil {
		return false, err
	}
	following = takeUntil(following, func(f pointQuery) bool { return pr.isBarred(f) || pr.mayWait(f, q) })
	q.Read.Spare = &pr.read
	reads := []*point.Read{&q.Read}
	for _, f := range following {
		reads = append(reads, &f.Read)
	}
	pr.alone += len(following)
	err := pr.srv.Dispatch.Lookup(ctx, nil, reads...)
	if err != nil && len(following) > 0 {
		return pr.readPoints(ctx, q, nil) // the failure may be another statement's
	}
	if err != nil || q.Read.TooLarge {
		pr.trim()
		return false, err
	}
	// A statement that is read again sees a later moment, so the statements behind it must be read again too.
	pr.ahead = takeUntil(following, func(f pointQuery) bool { return f.Read.TooLarge })
	pr.alone -= len(pr.ahead)
	return true, nil
}

// readOwnPoints reads the rows of q through the open transaction. Its results are those of readPoints.
func (pr *pointReader) readOwnPoints(ctx context.Context, q pointQuery, lock bool) (ok bool, err error) {
	if err := pr.user.CatchUp(ctx); err != nil || pr.isBarred(q) || q.Read.Keys == nil {
		return false, err
	}
	t := q.plan.Table
	if err := pr.awaitWrites(ctx, t); err != nil {
		return false, err
	}
	if lock {
		if err := pr.txns.mayLock(ctx, q.plan.DB, t); err != nil {
			return false, err
		}
	}
	rows, err := pr.txns.open.Read(ctx, t, q.Read.Keys, lock)
	if err == nil {
		q.Read.Rows, err = rows.Project(t.Stored(), q.Read.Columns)
	}
	return err == nil, err
}

func takeUntil(queries []pointQuery, stop func(pointQuery) bool) []pointQuery {
	if i := slices.IndexFunc(queries, stop); i >= 0 {
		return queries[:i]
	}
	return queries
}

func (pr *pointReader) awaitWrites(ctx context.Context, t *meta.Table) error {
	if err := pr.reader.awaitAll(ctx, t); err != nil {
		return err
	}
	return pr.reader.awaitWrites(ctx, t)
}

// mayWait reports whether a read by key may have to wait for more writes than first has. The client
// had sent both before that wait began.
func (pr *pointReader) mayWait(q, first pointQuery) bool {
	r := pr.vars.Reads()
	return r.All && q.plan.Table.ID != first.plan.Table.ID || len(pr.reader.written.Unseen(&r, q.plan.Table)) > 0
}

// isBarred reports whether the table has changed since q was planned, or may not be read.
func (pr *pointReader) isBarred(q pointQuery) bool {
	p, at := q.plan, pr.srv.Catalog.Snapshot().Index
	if p.allowed == at && p.user == pr.vars.User {
		return false
	}
	if pr.isOutdated(p) || pr.user.Check("SELECT", meta.Scope{DB: p.DB, Table: p.Table.Name}) != nil {
		return true
	}
	p.allowed, p.user = at, pr.vars.User
	return false
}

func (pr *pointReader) isOutdated(p *pointPlan) bool {
	if at := pr.srv.Catalog.Snapshot().Index; p.current != at {
		if t, _ := pr.srv.Catalog.Table(p.DB, p.Table.Name); t != p.Table {
			return true
		}
		p.current = at
	}
	return false
}

func (pr *pointReader) mayShortCircuit() bool {
	return pr.vars.Bool("enable_short_circuit_query") && !pr.vars.Bool("enable_profile") && !pr.vars.Bool("show_hidden_columns")
}

// recognize returns the query of a SELECT by key. It does not catch up, so the plan may be outdated.
func (pr *pointReader) recognize(ctx context.Context, sql []byte) (q pointQuery, ok bool) {
	st := &pr.statement
	if split := pr.mayShortCircuit() && st.Split(sql, pr.vars.NoBackslashEscapes()); !split {
		return q, false
	}
	q.plan = pr.plans[string(st.Shape)]
	if q.plan == nil || pr.db != pr.vars.DB || pr.isOutdated(q.plan) {
		return pr.planPoint(ctx, sql, st)
	}
	q.Query = q.plan.Bind(st, pr.vars.Location(), pr.vars.Int("sql_select_limit"))
	return q, q.Query != nil
}

// planPoint plans the first statement of a shape. The translator must agree with the plan. It is
// asked last, since a query that is not by key would be translated twice.
func (pr *pointReader) planPoint(ctx context.Context, sql []byte, st *point.Statement) (q pointQuery, ok bool) {
	tree := point.Parse(string(sql), pr.vars.NoBackslashEscapes())
	declined := pointQuery{tree: tree}
	plan := point.Compile(tree, st, pr.vars.DB, pr.srv.Catalog)
	if plan == nil || plan.List != nil && len(st.Shape) > maxListShape {
		return declined, false
	}
	q.Query = plan.Bind(st, pr.vars.Location(), pr.vars.Int("sql_select_limit"))
	if q.Query == nil {
		return declined, false
	}
	q.plan = &pointPlan{Plan: plan}
	env := pr.translator.clientEnv()
	env.Changed = nil // the plan serves with and without a transaction
	tr, err := pr.translator.translate(ctx, sql, tree, env)
	if err != nil || !q.plan.Agrees(tr) {
		return declined, false
	}
	size := len(sql)
	if plan.List != nil {
		q.plan.list = pr.translateList(ctx, plan)
		if q.plan.list == nil {
			return declined, false
		}
		size += change.TranslationFactor * len(st.Shape)
	}
	q.plan.columns = plannedColumns(tr, nil)
	pr.keep(string(st.Shape), size, q.plan)
	return q, true
}

// keep stores a plan. It first forgets the other plans if there is no room, or if they are for another database.
// textBytes is the size of the statement, which the names in the plan keep in memory, and of the translation of its list.
func (pr *pointReader) keep(shape string, textBytes int, plan *pointPlan) {
	size := len(shape) + textBytes + columnBytes*(len(plan.columns)+len(plan.Table.KeyColumns()))
	pr.bytes += size
	if pr.plans == nil || pr.db != pr.vars.DB || pr.bytes > planBytes {
		pr.plans, pr.db, pr.bytes = map[string]*pointPlan{}, pr.vars.DB, size
	}
	pr.plans[shape] = plan
}
