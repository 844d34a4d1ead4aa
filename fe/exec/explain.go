package exec

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/show"
	"dorisgo/sql/ddl"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
)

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

// explain shows the plan of the query q, which was parsed from sql. If q is nil, explain parses sql itself.
func (rd *reader) explain(ctx context.Context, id [16]byte, sql []byte, q syntax.Query, analyze bool) (lines []string, err error) {
	env := rd.translator.env()
	env.TopLevel = true
	tr, err := rd.translator.translate(ctx, sql, q, env)
	if err != nil {
		return nil, err
	}
	if tr.Hidden {
		return nil, doriserr.New(doriserr.NoPrivilege, "Access denied; EXPLAIN of a view needs the SELECT privilege on the tables behind it")
	}
	if tr.Constant != nil || !tr.NoTable && countSchemaTables(tr) == len(tr.Tables) {
		return []string{"PLAN FRAGMENT 0, on the frontend", "  " + tr.SQL}, nil
	}
	with := rd.withQueryNow
	if analyze {
		with = rd.withQueryForClient
	}
	err = with(ctx, id, tr, func(r *dispatch.Query) (err error) {
		r.Profile, r.Sees = analyze, rd.user.Sees
		if analyze {
			err = rd.srv.Dispatch.Read(ctx, r, dispatch.Sink{})
		} else {
			r.GatherLimit = 0 // the plan shows why a query is refused
			err = rd.srv.Dispatch.Plan(r)
		}
		if err == nil {
			lines = r.Explain()
		}
		return err
	})
	return lines, err
}
