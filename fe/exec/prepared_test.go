package exec

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
)

func describeColumns(cols []result.Column) string {
	out := make([]string, len(cols))
	for i, c := range cols {
		out[i] = fmt.Sprint(c.Schema, ".", c.Table, ".", c.Name, " ", c.Type)
		if c.NotNull {
			out[i] += " not null"
		}
		if c.Key {
			out[i] += " key"
		}
		if c.AutoIncrement {
			out[i] += " auto"
		}
		if c.OrgTable != "" {
			out[i] += " of " + c.OrgTable
		}
	}
	return strings.Join(out, ", ")
}

// TestColumnsWithoutAResult: what clients learn of columns before there are rows,
// from PREPARE and from COM_FIELD_LIST.
func TestColumnsWithoutAResult(t *testing.T) {
	w, session := start(t)
	must(t, session("root"), "CREATE DATABASE db", "USE db", "CREATE TABLE t (k INT NOT NULL, d DECIMAL(9,2)) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1",
		"CREATE TABLE keyed (id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY)")
	connect := func(user, db string) mysql.Session {
		s, err := w.server.Connect(t.Context(), &mysql.ConnInfo{ID: 9, RemoteAddr: &net.TCPAddr{}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Close)
		if err := s.SetUser(t.Context(), user, db); err != nil {
			t.Fatal(err)
		}
		return s
	}
	root := connect("root", "db")
	for _, tt := range []struct{ sql, want string }{
		{"SELECT k, d / 2 AS half FROM t AS x WHERE k > ? LIMIT ?", "db.x.k int not null of t, ..half decimal(13,6)"},
		{"SELECT keyed.*, k FROM keyed LEFT JOIN t ON k = id", "db.keyed.id bigint not null key auto of keyed, db.t.k int of t"},
		{"SELECT a.k, b.k FROM t a RIGHT JOIN t b USING (d)", "db.a.k int of t, db.b.k int not null of t"},
		{"SELECT k FROM t GROUP BY k WITH ROLLUP", "db.t.k int of t"},
		{"SELECT k FROM t UNION ALL SELECT NULL", "..k int"},
		{"SELECT * FROM (SELECT id FROM keyed) q", ".q.id bigint"},
		{"SELECT character_maximum_length n FROM information_schema.parameters", "information_schema.parameters.n bigint of parameters"},
		{"SELECT 1.5", "..1.5 decimal(2,1)"},
		{"SELECT nope FROM t", ""}, {"SHOW TABLES", ""}, {"INSERT INTO t VALUES (?, ?)", ""},
	} {
		st, err := root.Prepare(t.Context(), []byte(tt.sql))
		if err != nil {
			t.Fatalf("%s: %v", tt.sql, err)
		}
		if got := describeColumns(st.Columns()); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.sql, got, tt.want)
		}
	}
	cols, err := root.FieldList(t.Context(), "t")
	if got := describeColumns(cols); err != nil || got != "db.t.k int not null, db.t.d decimal(9,2)" {
		t.Errorf("columns of t: %s, %v", got, err)
	}
	if _, err := root.FieldList(t.Context(), "u"); err == nil {
		t.Error("a table that is not there has columns")
	}
	st, err := connect("nobody", "").Prepare(t.Context(), []byte("SELECT * FROM db.t"))
	if err != nil || st.Columns() != nil {
		t.Errorf("columns for somebody without privileges: %v, %v", st.Columns(), err)
	}
}
