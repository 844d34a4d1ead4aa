package dml

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"dorisgo/sql/token"
)

func TestParse(t *testing.T) {
	datadriven.RunTest(t, "testdata/parse.txt", func(t *testing.T, d *datadriven.TestData) string {
		var out strings.Builder
		for line := range strings.SplitSeq(d.Input, "\n") {
			var got any
			var err error
			switch sql := []byte(line); d.Cmd {
			case "parse":
				var s *Statement
				s, err = Parse(sql, d.HasArg("no-backslash"))
				got = strings.Join([]string{s.With, s.Verb(), s.DB, s.Table, s.Alias, fmt.Sprint(s.Partitions), s.Joins, fmt.Sprint(s.Set), s.Where, s.Order, s.Limit, fmt.Sprint(s.Subquery)}, "|")
			case "upsert":
				got, err = ParseUpsert(sql, 0, false, "t", []string{"k", "v"})
			case "lock":
				query, locking := CutLock(sql)
				got = fmt.Sprintf("%s|%v", query, locking)
			}
			if err != nil {
				got = "error: " + err.Error()
			}
			fmt.Fprintln(&out, got)
		}
		return out.String()
	})
}

// FuzzParse: no clause can break out of the parentheses that a query puts around it.
func FuzzParse(f *testing.F) {
	f.Add("update t a join u on 1 set a.v = (1), w = 'x\\' -- c\n where k in (1) order by v limit 1", true)
	f.Add("with w as (select 1) delete from t using w where 1--/**/1", false)
	f.Add("as n (a) on duplicate key update v = values(v) + n.a", false)
	f.Fuzz(func(t *testing.T, sql string, noBackslash bool) {
		CutLock([]byte(sql))
		var texts []string
		set, err := ParseUpsert([]byte(sql), 0, noBackslash, "t", []string{"v"})
		if err != nil {
			s, err := Parse([]byte(sql), noBackslash)
			if err != nil {
				return
			}
			set, texts = s.Set, []string{s.With, s.Joins, s.Where, s.Order}
		}
		for _, a := range set {
			texts = append(texts, a.Expr)
		}
		for _, text := range texts {
			l := token.Lexer{Src: []byte(text + ")")}
			for l.Expression(); l.Peek().Is(l.Src, ','); l.Expression() {
				l.Next()
			}
			if end := l.Next(); end.Pos != len(text) || !end.Is(l.Src, ')') {
				t.Fatalf("%q has the clause %q", sql, text)
			}
		}
	})
}
