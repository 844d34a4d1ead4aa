package exec

import (
	"context"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/show"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
	"dorisgo/sql/translate"
)

// explain shows the plan of a statement. With ANALYZE it runs the query, drops the
// rows and adds what each fragment did.
func (s *Session) explain(ctx context.Context, id [16]byte, st *ddl.Explain, w *output) (err error) {
	ctx, finish := s.queryContext(ctx)
	defer finish(&err)
	ctx, end := w.UntilGone(ctx)
	defer end()
	var lines []string
	sql, analyze := []byte(st.SQL), st.Level == "ANALYZE"
	switch class := token.ClassifyMode(sql, s.vars.NoBackslashEscapes()); {
	case class == token.Query:
		lines, err = s.explainSelect(ctx, id, sql, analyze)
	case class == token.Insert && !analyze:
		lines, err = s.explainInsert(ctx, id, sql)
	case (class == token.Update || class == token.Delete) && !analyze:
		lines, err = s.explainUpdate(ctx, id, sql)
	default:
		err = doriserr.New(doriserr.Unsupported, "EXPLAIN takes a query, INSERT, UPDATE or DELETE, and EXPLAIN ANALYZE a query")
	}
	if err != nil {
		return err
	}
	return s.sendShown(w, show.Lines("Explain String", lines), nil)
}

func (s *Session) explainInsert(ctx context.Context, id [16]byte, sql []byte) ([]string, error) {
	h, err := s.headers.Parse(sql, s.vars.NoBackslashEscapes())
	if err != nil {
		return nil, err
	}
	c, err := s.plan(ctx, h)
	if err != nil {
		return nil, err
	}
	sink := []string{"OLAP TABLE SINK " + c.db + "." + c.table.Name}
	if !h.Select {
		return sink, nil
	}
	q, _, err := h.Query(sql, s.vars.NoBackslashEscapes())
	if err != nil {
		return nil, err
	}
	lines, err := s.explainQuery(ctx, id, sql, q, false)
	return append(sink, lines...), err
}

// explainQuery takes sql and q as translateTree does.
func (s *Session) explainQuery(ctx context.Context, id [16]byte, sql []byte, q syntax.Query, analyze bool) (lines []string, err error) {
	env := s.env()
	env.TopLevel = true
	tr, err := s.translateTree(ctx, sql, q, env)
	if err != nil {
		return nil, err
	}
	if !s.seesPlan(tr) {
		return nil, doriserr.New(doriserr.NoPrivilege, "Access denied; EXPLAIN of a view needs the SELECT privilege on the tables behind it")
	}
	if tr.Constant != nil || !tr.NoTable && overSchema(tr) == len(tr.Tables) {
		return []string{"PLAN FRAGMENT 0, on the frontend", "  " + tr.SQL}, nil
	}
	with := s.withQueryNow
	if analyze {
		with = s.withQuery
	}
	err = with(ctx, id, tr, func(r *dispatch.Query) (err error) {
		r.Profile, r.Sees = analyze, s.user.Sees
		if analyze {
			err = s.srv.Dispatch.Read(ctx, r, dispatch.Sink{})
		} else {
			r.GatherLimit = 0 // the plan shows why a query is refused
			err = s.srv.Dispatch.Plan(r)
		}
		if err == nil {
			lines = r.Explain()
		}
		return err
	})
	return lines, err
}

// seesPlan reports whether the user may read all tables of a query: a plan shows what its
// views hide.
func (s *Session) seesPlan(tr *translate.Translated) bool {
	for _, ref := range tr.Tables {
		if ref.Files == nil && !strings.EqualFold(ref.DB, meta.InformationSchema) && s.user.Check("SELECT", meta.Scope{DB: ref.DB, Table: ref.Table.Name}) != nil {
			return false
		}
	}
	return true
}
