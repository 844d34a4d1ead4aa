package exec

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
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

// loadData has a backend load a client's file. The load gets the session's time zone, unless the statement names a
// zone, and a label by which the client can look up a commit whose answer was lost.
func (s *Session) loadData(ctx context.Context, id [16]byte, st *ddl.LoadData, w *output) error {
	db, t, err := s.srv.Catalog.BaseTable(cmp.Or(st.Name.DB, s.vars.DB), st.Name.Table)
	if err != nil {
		return err
	}
	if w.conn == nil {
		return mysql.ErrNoLocalFiles
	}
	settings := map[string]string{"label": txn.StreamLabel(id), "timezone": s.vars.Location().String()}
	if t.Keys == meta.UniqueKeys && st.Settings["columns"] != "" && st.Settings["partial_columns"] == "" {
		if s.vars.Bool("enable_unique_key_partial_update") {
			settings["partial_columns"] = "true"
		} else if err := insert.RefuseMisnamedPartial(s.hints); err != nil && omitsColumn(t, st.Settings["columns"]) {
			return err
		}
	}
	maps.Copy(settings, st.Settings)
	if st.Replace {
		settings["merge_type"] = "APPEND"
	}
	if _, given := settings["partial_columns"]; given {
		settings["partial_update_new_key_behavior"] = s.vars.Text("partial_update_new_key_behavior")
	}
	if err := cmp.Or(s.txns.checkWritable(), s.txns.leave("LOAD DATA")); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.vars.InsertTimeout())
	defer cancel()
	head := &bepb.LoadDataHead{Db: db.Name, Table: t.Name, User: s.vars.User, Client: s.addr.String()}
	reply, err := s.srv.Dispatch.LoadData(ctx, head, settings, func(send func(io.Reader) error) error { return w.conn.LocalFile(ctx, st.File, send) })
	if err != nil {
		return err
	}
	s.user.Warnings = append(s.user.Warnings, reply.Warnings...)
	s.warnOfNoGroup(loadsFile)
	info := fmt.Sprintf("Records: %d  Deleted: 0  Skipped: %d  Warnings: %d", reply.Loaded+reply.Filtered, reply.Filtered, len(s.user.Warnings))
	return w.OK(uint64(reply.Loaded), w.warnings(), info)
}

// omitsColumn reports whether the column list of a LOAD DATA leaves out a column of the table.
func omitsColumn(t *meta.Table, list string) bool {
	named := map[string]bool{}
	l := token.Lexer{Src: []byte(list)}
	for k := l.Next(); k.Kind != token.EOF; k = l.Next() {
		named[strings.ToLower(token.Name(l.Src[k.Pos:k.End]))] = true
		if l.Next().Is(l.Src, '=') {
			l.Expression()
			l.Next() // the comma
		}
	}
	return slices.ContainsFunc(t.Visible(), func(c meta.Column) bool { return !named[strings.ToLower(c.Name)] })
}
