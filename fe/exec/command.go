package exec

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/admin"
	"dorisgo/fe/cluster"
	"dorisgo/fe/mysql"
	"dorisgo/fe/show"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
	"dorisgo/sql/token"
)

// command runs a statement that sql/ddl parses: any but a query, INSERT, UPDATE and DELETE.
func (s *Session) command(ctx context.Context, id [16]byte, sql []byte, w *output) error {
	stmt, err := ddl.ParseIn(string(sql), s.vars.NoBackslashEscapes(), s.vars.LoadsDump())
	if st, ok := stmt.(*ddl.LoadData); ok && err == nil {
		err = s.giveToken(st, sql)
	}
	if err != nil {
		return err
	}
	if st, ok := stmt.(*ddl.Show); ok {
		r, err := s.srv.Show.Run(ctx, s.user, st, string(sql))
		return w.sendShown(r, err)
	}
	if err := authorize(ctx, s.user, stmt); err != nil {
		return err
	}
	switch st := stmt.(type) {
	case *ddl.Set:
		return s.set(ctx, st, w)
	case *ddl.Do:
		return w.acknowledge(s.do(ctx, st))
	case *ddl.Use:
		return w.acknowledge(s.use(st.Database))
	case *ddl.Describe:
		r, err := s.srv.Show.Describe(s.user, st)
		return w.sendShown(r, err)
	case *ddl.LoadData:
		return s.loadData(ctx, id, st, w)
	case *ddl.DescribeFunction:
		return s.describeFunction(ctx, st, w)
	case *ddl.Begin:
		return s.txns.begin(ctx, id, st, w)
	case *ddl.Commit:
		return s.txns.commit(ctx, id, w)
	case *ddl.Rollback:
		s.txns.end()
		return w.OK(0, 0, "")
	case *ddl.Savepoint:
		return s.txns.savepoint(st, w)
	case *ddl.LockTables:
		return w.acknowledge(s.txns.commitOpen(ctx, w))
	case *ddl.UnlockTables, *ddl.Sync, *ddl.Switch:
		return w.OK(0, 0, "")
	case *ddl.LeftOut:
		if st.Warning != "" {
			s.user.Warn(st.Warning)
		}
		return w.acknowledge(nil)
	case *ddl.Kill:
		return s.kill(ctx, st, w)
	case *ddl.Explain:
		return s.explain(ctx, id, st, w)
	}
	if err := s.txns.checkWritable(); err != nil {
		return err
	}
	if err := s.txns.commitOpen(ctx, w); err != nil {
		return err
	}
	switch st := stmt.(type) {
	case *ddl.CreateTableAs:
		s.warnOfTimeLimit()
		s.translator.warnOfDivision(sql)
		return s.inserts.createTableAs(ctx, id, st, w)
	case *ddl.AdminSalvageTablet:
		rows, err := s.srv.Admin.Salvage(ctx, s.user, st)
		return w.sendShown(&show.Result{Columns: admin.SalvageColumns, Rows: rows}, err)
	case *ddl.PutView:
		s.warnOfViewHints()
		err = s.views.put(ctx, st)
	case *ddl.SetViewTTL:
		err = s.views.setTTL(ctx, st)
	case *ddl.RefreshView:
		err = s.views.refresh(st)
	default:
		err = s.srv.Admin.Run(ctx, s.user, st, string(sql))
	}
	return w.acknowledge(err)
}

// authorize makes the catalog as current as a statement other than SHOW needs it, and checks the
// statement's privilege.
func authorize(ctx context.Context, user *access.User, stmt ddl.Statement) (err error) {
	switch stmt.(type) {
	case *ddl.Set, *ddl.Do, *ddl.Begin, *ddl.Commit, *ddl.Rollback, *ddl.Savepoint, *ddl.LockTables, *ddl.UnlockTables, *ddl.Sync, *ddl.Switch, *ddl.LeftOut, *ddl.Kill, *ddl.Explain:
	case *ddl.Use, *ddl.Describe:
		err = user.CatchUp(ctx)
	default: // the log checks again what changes it, and waits for a leader
		err = user.TryCatchUp(ctx)
	}
	if err != nil {
		return err
	}
	return user.CheckStatement(stmt)
}

// kill ends a connection, or what it runs, on whatever frontend it is.
func (s *Session) kill(ctx context.Context, k *ddl.Kill, w *output) error {
	r := &fepb.KillRequest{Id: uint32(k.ID), Query: k.Query}
	if s.user.Check("KILL OTHERS", meta.Scope{}) != nil {
		r.User = s.vars.User
	}
	found, err := false, error(nil)
	if k.ID > 0 && k.ID <= math.MaxUint32 {
		found, err = s.srv.Cluster.Kill(r)
		others := s.srv.Cluster.OtherFrontends()
		if i := slices.IndexFunc(others, func(f *meta.Frontend) bool { return int64(f.Number) == k.ID>>24 }); !found && i >= 0 {
			ctx, cancel := context.WithTimeout(ctx, cluster.PeerTimeout)
			defer cancel()
			if found, err = s.srv.Cluster.Frontends.Kill(ctx, others[i], r); err != nil {
				err = doriserr.Wrap(doriserr.KindOf(err), err, "cannot kill connection %d of frontend %s", k.ID, cluster.HostPort(others[i].Host, others[i].MySQL))
			}
		}
	}
	if err == nil && !found {
		err = doriserr.New(doriserr.Analysis, "Unknown thread id: %d", k.ID)
	}
	return w.acknowledge(err)
}

// explain shows the plan of a statement. With ANALYZE it runs the query, drops the rows and adds what each fragment did.
func (s *Session) explain(ctx context.Context, id [16]byte, st *ddl.Explain, w *output) (err error) {
	ctx, finish := s.queryContext(ctx)
	defer finish(&err)
	ctx, end := w.UntilGone(ctx)
	defer end()
	var lines []string
	sql, analyze := []byte(st.SQL), st.Level == "ANALYZE"
	switch class := token.ClassifyMode(sql, s.vars.NoBackslashEscapes()); {
	case class == token.Query:
		lines, err = s.selects.explain(ctx, id, sql, analyze)
	case class == token.Insert && !analyze:
		lines, err = s.inserts.explain(ctx, id, sql)
	case (class == token.Update || class == token.Delete) && !analyze:
		lines, err = s.updates.explain(ctx, id, sql)
	default:
		err = doriserr.New(doriserr.Unsupported, "EXPLAIN takes a query, INSERT, UPDATE or DELETE, and EXPLAIN ANALYZE a query")
	}
	if err != nil {
		return err
	}
	return w.sendShown(show.Lines("Explain String", lines), nil)
}

// loadData passes a client's file to a backend as the body of a Stream Load.
func (s *Session) loadData(ctx context.Context, id [16]byte, st *ddl.LoadData, w *output) error {
	db, t, err := s.srv.Catalog.BaseTable(cmp.Or(st.Name.DB, s.vars.DB), st.Name.Table)
	if err != nil {
		return err
	}
	if w.conn == nil {
		return mysql.ErrNoLocalFiles
	}
	head := &bepb.LoadDataHead{
		Db: db.Name, Table: t.Name, User: s.vars.User, Client: s.addr.String(),
		Headers: map[string][]byte{"label": []byte(txn.StreamLabel(id)), "timezone": []byte(s.vars.Location().String())},
	}
	if t.Keys == meta.UniqueKeys && st.Headers["columns"] != "" && st.Headers["partial_columns"] == "" {
		if s.vars.Bool("enable_unique_key_partial_update") {
			head.Headers["partial_columns"] = []byte("true")
		} else if err := insert.RefuseMisnamedPartial(s.hints); err != nil && omitsColumn(t, st.Headers["columns"]) {
			return err
		}
	}
	for name, v := range st.Headers {
		head.Headers[name] = []byte(v)
	}
	if head.Headers["partial_columns"] != nil {
		head.Headers["partial_update_new_key_behavior"] = []byte(s.vars.Text("partial_update_new_key_behavior"))
	}
	if err := s.txns.leave("LOAD DATA"); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.vars.InsertTimeout())
	defer cancel()
	reply, err := s.srv.Dispatch.LoadData(ctx, head, func(send func(io.Reader) error) error { return w.conn.LocalFile(ctx, st.File, send) })
	if err != nil {
		return err
	}
	s.user.Warnings = append(s.user.Warnings, reply.Warnings...)
	info := fmt.Sprintf("Records: %d  Deleted: 0  Skipped: %d  Warnings: %d", reply.Loaded+reply.Filtered, reply.Filtered, len(s.user.Warnings))
	return w.OK(uint64(reply.Loaded), w.warnings(), info)
}

// omitsColumn reports whether the header columns lacks the name of one of a table's columns.
func omitsColumn(t *meta.Table, header string) bool {
	named := map[string]bool{}
	l := token.Lexer{Src: []byte(header)}
	for k := l.Next(); k.Kind != token.EOF; k = l.Next() {
		named[strings.ToLower(token.Name(l.Src[k.Pos:k.End]))] = true
		if l.Next().Is(l.Src, '=') {
			l.Expression()
			l.Next() // the comma
		}
	}
	return slices.ContainsFunc(t.Visible(), func(c meta.Column) bool { return !named[strings.ToLower(c.Name)] })
}
