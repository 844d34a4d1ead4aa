package exec

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"dorisgo/fe/mysql"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
	"dorisgo/sql/insert"
	"dorisgo/sql/token"
)

// loadData passes a client's file to a BE as the body of a Stream Load.
func (s *Session) loadData(ctx context.Context, id [16]byte, st *ddl.LoadData, w *output) error {
	db, t, err := s.srv.Catalog.BaseTable(cmp.Or(st.Name.DB, s.vars.DB), st.Name.Table)
	if err != nil {
		return err
	}
	if w.conn == nil {
		return mysql.ErrNoLocalFiles
	}
	head := &bepb.LoadDataHead{
		Db: db.Name, Table: t.Name, User: s.vars.User, Client: s.info.RemoteAddr.String(),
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
	if err := s.leaveTransaction("LOAD DATA"); err != nil {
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
	return w.OK(uint64(reply.Loaded), uint64(len(s.user.Warnings)), info)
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
