package exec

import (
	"context"

	"dorisgo/fe/access"
	"dorisgo/fe/admin"
	"dorisgo/fe/show"
	slots "dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

// command runs a statement that sql/ddl parses: any but a query, INSERT, UPDATE and DELETE.
func (s *Session) command(ctx context.Context, id [16]byte, sql []byte, w *output) error {
	stmt, err := ddl.ParseIn(string(sql), ddl.Settings{
		NoBackslash: s.vars.NoBackslashEscapes(), Dump: s.vars.LoadsDump(),
		NoUniqueChecks: !s.vars.Bool("unique_checks"), NoForeignKeyChecks: !s.vars.Bool("foreign_key_checks"),
	})
	s.unread = err != nil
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
	ctx = slots.WithUser(ctx, s.vars.User) // whose reserve of metadata a change may use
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
	case *ddl.NoOp:
		return w.OK(0, 0, "")
	case *ddl.LeftOut:
		if st.Warning != "" {
			s.user.Warn(st.Warning)
		}
		return w.acknowledge(nil)
	case *ddl.Kill:
		owner := ""
		if s.user.Check("KILL OTHERS", meta.Scope{}) != nil {
			owner = s.vars.User
		}
		return w.acknowledge(s.srv.Cluster.KillAnywhere(ctx, st.ID, st.Query, owner))
	case *ddl.Explain:
		return s.explain(ctx, id, st, w)
	}
	if err := s.txns.checkAccess(); err != nil {
		return err
	}
	if err := s.txns.commitOpen(ctx, w); err != nil {
		return err
	}
	switch st := stmt.(type) {
	case *ddl.CreateTableAs:
		s.warnOfTimeLimit()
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
	case *ddl.Set, *ddl.Do, *ddl.Begin, *ddl.Commit, *ddl.Rollback, *ddl.Savepoint, *ddl.LockTables, *ddl.NoOp, *ddl.LeftOut, *ddl.Kill, *ddl.Explain:
	case *ddl.Use, *ddl.Describe:
		err = user.CatchUp(ctx)
	case *ddl.AdminSetConfig, *ddl.DescribeFunction: // a frontend's own keys can be set without a leader
		err = user.TryCatchUp(ctx)
	default:
		err = user.CatchUpToWrite(ctx, false)
	}
	if err != nil {
		return err
	}
	return user.CheckStatement(stmt)
}
