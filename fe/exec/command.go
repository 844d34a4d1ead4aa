package exec

import (
	"context"
	"math"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/admin"
	"dorisgo/fe/cluster"
	"dorisgo/fe/result"
	"dorisgo/fe/session"
	"dorisgo/fe/show"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/ddl"
)

// command runs what sql/ddl reads.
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
		return s.sendShown(w, r, err)
	}
	if err := authorize(ctx, s.user, stmt); err != nil {
		return err
	}
	switch st := stmt.(type) {
	case *ddl.Set:
		return s.set(ctx, st, w)
	case *ddl.Do:
		return s.acknowledge(w, s.do(ctx, st))
	case *ddl.Use:
		return s.acknowledge(w, s.use(st.Database))
	case *ddl.Describe:
		r, err := s.srv.Show.Describe(s.user, st)
		return s.sendShown(w, r, err)
	case *ddl.LoadData:
		return s.loadData(ctx, id, st, w)
	case *ddl.DescribeFunction:
		return s.describeFunction(ctx, st, w)
	case *ddl.Begin:
		return s.begin(ctx, id, st, w)
	case *ddl.Commit:
		return s.commit(ctx, id, w)
	case *ddl.Rollback:
		s.endTransaction()
		return w.OK(0, 0, "")
	case *ddl.Savepoint:
		return s.savepoint(st, w)
	case *ddl.LockTables:
		return s.acknowledge(w, s.commitOpen(ctx, w))
	case *ddl.UnlockTables, *ddl.Sync, *ddl.Switch:
		return w.OK(0, 0, "")
	case *ddl.LeftOut:
		if st.Warning != "" {
			s.user.Warn(st.Warning)
		}
		return s.acknowledge(w, nil)
	case *ddl.Kill:
		return s.kill(ctx, st, w)
	case *ddl.Explain:
		return s.explain(ctx, id, st, w)
	}
	if err := s.checkWritable(); err != nil {
		return err
	}
	if err := s.commitOpen(ctx, w); err != nil {
		return err
	}
	switch st := stmt.(type) {
	case *ddl.CreateTableAs:
		s.warnOfTimeLimit()
		s.warnOfDivision(sql)
		return s.createTableAs(ctx, id, st, w)
	case *ddl.AdminSalvageTablet:
		rows, err := s.srv.Admin.Salvage(ctx, s.user, st)
		return s.sendShown(w, &show.Result{Columns: admin.SalvageColumns, Rows: rows}, err)
	case *ddl.PutView:
		s.warnOfViewHints()
		err = s.putView(ctx, st)
	case *ddl.SetViewTTL:
		err = s.setViewTTL(ctx, st)
	case *ddl.RefreshView:
		err = s.refreshView(st)
	default:
		err = s.srv.Admin.Run(ctx, s.user, st, string(sql))
	}
	return s.acknowledge(w, err)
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

// acknowledge ends a statement that affects no rows, unless it has failed with err.
func (s *Session) acknowledge(w *output, err error) error {
	if err != nil {
		return err
	}
	return w.OK(0, uint64(len(s.user.Warnings)), "")
}

// sendShown writes what a statement shows, unless it has failed with err.
func (s *Session) sendShown(w *output, r *show.Result, err error) error {
	if err != nil {
		return err
	}
	return result.WriteTexts(w.to, r.Columns, r.Rows, uint64(len(s.user.Warnings)))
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
	return s.acknowledge(w, err)
}

// set runs SET: session variables here, global ones through the log. The items
// before a bad one stay set, as in MySQL.
func (s *Session) set(ctx context.Context, st *ddl.Set, w *output) error {
	for _, item := range st.Items {
		off := !s.vars.Autocommit()
		if err := s.setItem(ctx, item); err != nil && !s.isAuthorsCharset(st) {
			return err
		}
		s.warnUnobeyed(st, item)
		if off && s.vars.Autocommit() {
			if err := s.commitOpen(ctx, w); err != nil {
				return err
			}
		}
	}
	return w.OK(0, uint64(len(s.user.Warnings)), "")
}

// isAuthorsCharset reports whether a dump sets the character set of the client that once wrote
// a view or a trigger, such as a console's cp850. A text that is not UTF-8 is refused anyway.
func (s *Session) isAuthorsCharset(st *ddl.Set) bool {
	return len(st.Items) == 1 && st.Items[0].Scope == ddl.SessionScope && s.vars.LoadsDump() &&
		slices.Contains([]string{"character_set_client", "character_set_results", "collation_connection"}, st.Items[0].Name)
}

func (s *Session) setItem(ctx context.Context, item ddl.SetItem) error {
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
