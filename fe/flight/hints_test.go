package flight

import (
	"strings"
	"testing"

	"dorisgo/meta"
	"dorisgo/value"
)

func TestHints(t *testing.T) {
	tables := map[string][]meta.Column{
		".t":   {{Name: "k", Type: value.Type{Kind: value.Int}}, {Name: "Day", Type: value.Type{Kind: value.Date}}, {Name: "ok", Type: value.Type{Kind: value.Boolean}}},
		"db.u": {{Name: "price", Type: value.Type{Kind: value.Float}}},
	}
	for stmt, want := range map[string]string{
		"INSERT INTO t VALUES (?, ?, ?), (1, concat(?, ?), ?, ?)":                         "bigint date boolean - - boolean -",
		"INSERT INTO t (ok, `day`) VALUES (?, ?)":                                         "boolean date",
		"SELECT ? FROM t JOIN internal.db.`u` ON t.k = ? WHERE price >= ? LIMIT ?, ?":     "- bigint double bigint bigint",
		"SELECT * FROM t WHERE day NOT BETWEEN ? AND ? AND k IN (?, ?) AND year(day) = ?": "date date bigint bigint -",
		"UPDATE t SET k = k + ?, ok = ? WHERE day LIKE ?":                                 "bigint boolean -",
		"DELETE FROM other WHERE k = ?":                                                   "-",
	} {
		tmpl, err := newTemplate([]byte(stmt), false)
		var got []string
		for _, typ := range tmpl.hints(func(db, table string) []meta.Column { return tables[db+"."+table] }) {
			name := "-"
			if typ = widened(typ); typ.Kind != value.String {
				name = strings.ToLower(typ.Name())
			}
			got = append(got, name)
		}
		if strings.Join(got, " ") != want || err != nil {
			t.Errorf("%s: got %v, %v; want %s", stmt, got, err, want)
		}
	}
}
