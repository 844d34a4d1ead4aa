package translate_test

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/logical"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
	"dorisgo/value"
)

func env(t testing.TB) *translate.Env {
	t.Helper()
	c, err := translatetest.New()
	if err != nil {
		t.Fatal(err)
	}
	return translatetest.Env(c)
}

// TestGolden: each case is "sql" with one statement for each line that ends
// with a semicolon, and what becomes of it.
func TestGolden(t *testing.T) {
	e := env(t)
	datadriven.Walk(t, "testdata/golden", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var sb strings.Builder
			for sql := range strings.SplitSeq(strings.TrimSuffix(strings.TrimSpace(d.Input), ";"), ";\n") {
				tr, err := translate.Select(sql, e)
				if err != nil {
					sb.WriteString(describeError(t, sql, err) + "\n")
					continue
				}
				sb.WriteString(tr.SQL + "\n")
				if d.HasArg("full") {
					sb.WriteString(describe(tr))
				}
			}
			return sb.String()
		})
	})
}

func describeError(t *testing.T, sql string, err error) string {
	if _, ok := errors.AsType[*doriserr.Error](err); !ok {
		t.Errorf("%s: %T is no error for clients: %v", sql, err, err)
	}
	return fmt.Sprintf("ERROR %s: %s", doriserr.KindOf(err), err)
}

func describe(tr *translate.Translated) string {
	var sb strings.Builder
	for _, ref := range tr.Tables {
		fmt.Fprintf(&sb, "  %s = %s.%s", ref.Name, ref.DB, ref.Table.Name)
		for _, c := range ref.Columns {
			sb.WriteString(" " + ref.Table.Columns[c].Name)
		}
		if ref.Partitions != nil {
			fmt.Fprintf(&sb, " partitions %v", ref.Partitions)
		}
		if len(ref.Domain) > 0 {
			fmt.Fprintf(&sb, " %s", ref.Domain.Describe(ref.Table.Stored()))
		}
		if ref.Pushed != "" {
			fmt.Fprintf(&sb, " pushed%s", ref.Pushed)
		}
		sb.WriteString("\n")
	}
	for _, c := range tr.Columns {
		typ := "?"
		if c.Type.Kind != value.Invalid {
			typ = c.Type.String()
		}
		fmt.Fprintf(&sb, "  column %q %s", c.Name, typ)
		if c.OrgName != "" {
			fmt.Fprintf(&sb, " of %s.%s.%s", c.DB, c.Table, c.OrgName)
		}
		sb.WriteString("\n")
	}
	return sb.String()
}

// TestCut: the pieces of statements whose first possible table is dealt out, with those
// that can lie beside it.
func TestCut(t *testing.T) {
	e := env(t)
	datadriven.RunTest(t, "testdata/cut.txt", func(t *testing.T, d *datadriven.TestData) string {
		var sb strings.Builder
		for sql := range strings.SplitSeq(strings.TrimSuffix(strings.TrimSpace(d.Input), ";"), ";\n") {
			tr, err := translate.Select(sql, e)
			if err != nil {
				sb.WriteString(describeError(t, sql, err) + "\n")
				continue
			}
			cut := tr.Cut(func(b *logical.Block) []int { return append(b.Spread[:1:1], b.Beside(b.Spread[0])...) })
			sb.WriteString(cmp.Or(cut.SQL, "no root") + "\n")
			writeInputs(&sb, cut, "  ")
		}
		return sb.String()
	})
}

func writeInputs(sb *strings.Builder, f *logical.Fragment, indent string) {
	for _, in := range f.Inputs {
		kind := "is shared"
		if in.Distributed != nil {
			kind = fmt.Sprint("deals ", in.Distributed)
		}
		fmt.Fprintf(sb, "%s%s %s: %s\n", indent, in.Name, kind, in.SQL)
		writeInputs(sb, in, indent+"  ")
	}
}

// TestConstants: statements without a table and their result.
func TestConstants(t *testing.T) {
	e := env(t)
	datadriven.RunTest(t, "testdata/constants.txt", func(t *testing.T, d *datadriven.TestData) string {
		var sb strings.Builder
		for sql := range strings.SplitSeq(strings.TrimSuffix(strings.TrimSpace(d.Input), ";"), ";\n") {
			tr, err := translate.Select(sql, e)
			switch {
			case err != nil:
				fmt.Fprintf(&sb, "ERROR %s: %s", doriserr.KindOf(err), err)
			case !tr.NoTable:
				t.Errorf("%s: a table", sql)
			case tr.Constant == nil:
				sb.WriteString("left to DuckDB: " + tr.SQL)
			default:
				b := tr.Constant
				fmt.Fprintf(&sb, "%d:", b.Rows())
				for i := range b.NumCols() {
					fmt.Fprintf(&sb, " %s %s", tr.Columns[i].Name, b.Col(i).Type())
					for r := range b.Rows() {
						if b.Col(i).IsNull(r) {
							sb.WriteString(" NULL")
							continue
						}
						fmt.Fprintf(&sb, " %s", value.AppendText(nil, b.Col(i).Type(), b.Col(i).Raw(r)))
					}
					sb.WriteString(";")
				}
			}
			sb.WriteString("\n")
		}
		return sb.String()
	})
}

func TestNoDatabase(t *testing.T) {
	e := env(t)
	e.DB = ""
	if _, err := translate.Select("select 1 from users", e); !doriserr.Is(err, doriserr.NoDatabase) {
		t.Fatalf("%v", err)
	}
	if _, err := translate.Select("select id from test.users", e); err != nil {
		t.Fatal(err)
	}
}

func TestDeepNesting(t *testing.T) {
	e := env(t)
	for _, sql := range []string{
		"select " + strings.Repeat("(", 100_000) + "1" + strings.Repeat(")", 100_000),
		"select " + strings.Repeat("not ", 100_000) + "1",
		"select 1" + strings.Repeat("+1", 100_000),
		"select " + strings.Repeat("-", 1_000) + " 1",
	} {
		_, err := translate.Select(sql, e)
		if _, ok := errors.AsType[*doriserr.Error](err); !ok {
			t.Errorf("%.20s: %v", sql, err)
		}
	}
	for n, ok := range map[int]bool{12: true, 13: false} {
		for _, sql := range []string{
			"select " + strings.Repeat("(select ", n) + "1" + strings.Repeat(")", n),
			"select 1 from users where " + strings.Repeat("exists (select 1 from users where ", n) + "1" + strings.Repeat(")", n),
			"select 1 from users where " + strings.Repeat("id in (select id from users where ", n) + "1" + strings.Repeat(")", n),
		} {
			if _, err := translate.Select(sql, e); (err == nil) != ok {
				t.Errorf("%d subqueries: %.50s: %v", n, sql, err)
			}
		}
	}
	for n, ok := range map[int]bool{61: true, 62: false} {
		sql := "select 1 from users u0"
		for i := 1; i < n; i++ {
			sql += fmt.Sprintf(" join users u%d on u%d.id = u0.id", i, i)
		}
		if _, err := translate.Select(sql, e); (err == nil) != ok {
			t.Errorf("%d tables: %v", n, err)
		}
	}
	long := "select id from users where id = 0" + strings.Repeat(" or id = 1", 20_000)
	if _, err := translate.Select(long, e); err != nil {
		t.Errorf("a long OR: %v", err)
	}
}

// TestRepeatedWords: each token is looked at a few times, however often keywords are repeated.
func TestRepeatedWords(t *testing.T) {
	e := env(t)
	for _, word := range []string{
		"nulls first ", "x nulls last ", "union () ", "except (a) ", "intersect ", "qualify x ", "from x qualify y ", "window as (), ", "window w as (), ",
		"values (1), ", "over () ", "f() over ", "full join ", "grouping sets (()) ", "* except (a) ", "as int ", "cast(1 as ", "left semi join x ",
	} {
		for _, start := range []string{"select 1 from users order by ", "select 1 from users window "} {
			sql := start + strings.Repeat(word, 250_000/len(strings.Fields(strings.NewReplacer("(", " ( ", ")", " ) ", ",", " , ").Replace(word))))
			if _, err := translate.Select(sql, e); err != nil {
				describeError(t, sql[:60], err)
			}
		}
	}
}

// TestLongOr: the engine's optimizer takes seconds for long ORs as they are.
func TestLongOr(t *testing.T) {
	repeat := func(n int, sep, format string) string {
		parts := make([]string, n)
		for i := range parts {
			parts[i] = strings.ReplaceAll(format, "#", fmt.Sprint(i))
		}
		return strings.Join(parts, sep)
	}
	const id, name = `"__t0"."id"`, `"__t0"."name"`
	pairs := "((" + id + " = #) AND (" + name + " = 'n#'))"
	e := env(t)
	for _, tt := range []struct{ where, want string }{
		{repeat(64, " or ", "id = #"), "(" + repeat(64, " OR ", "("+id+" = #)") + ")"},
		{repeat(65, " or ", "id = #"), "((" + id + " IN (" + repeat(65, ", ", "#") + ")))"},
		{
			repeat(40, " or ", "id = # or name = 'n#'") + " or id > 7 or id = 1.5 or id = 2.5 or id is null",
			"((" + id + " IN (" + repeat(40, ", ", "#") + ")) OR (" + name + " IN (" + repeat(40, ", ", "'n#'") + ")) OR (" + id + " > 7) OR (" +
				id + " IN (CAST('1.5' AS DECIMAL(2,1)), CAST('2.5' AS DECIMAL(2,1)))) OR (" + id + " IS NULL))",
		},
		{repeat(65, " or ", "id = # and name = 'n#'"), "COALESCE((" + repeat(65, " OR ", pairs) + "), NULL)"},
		{"(id, name) in (" + repeat(65, ", ", "(#, 'n#')") + ")", "(COALESCE((" + repeat(65, " OR ", pairs) + "), NULL))"},
		{"(id, name) not in (" + repeat(65, ", ", "(#, 'n#')") + ")", "(NOT COALESCE((" + repeat(65, " OR ", pairs) + "), NULL))"},
	} {
		tr, err := translate.Select("select 1 from users where "+tt.where, e)
		if err != nil {
			t.Fatalf("%s: %v", tt.where, err)
		}
		if _, got, _ := strings.Cut(tr.SQL, " WHERE "); got != tt.want {
			t.Errorf("%s:\n%s, want\n%s", tt.where, got, tt.want)
		}
	}
}

func FuzzSelect(f *testing.F) {
	for _, s := range []string{
		"select 1", "select * from users u join other.users o using (id) where u.name like 'a%' group by 1 order by 2 limit 3, 4",
		"select cast(id as bigint), @@autocommit from users", "with a as (select 1 x) select x from a union all select 2",
		"select date_format(born, '%Y'), born + interval 1 day from users where born in ('2020-01-01', null)",
		"select count(distinct name, city) from users having 1", "select rank() over w, sum(id) over (w rows 1 preceding) from users window w as (order by id), v as (w)",
		"select 1 union (select 2 intersect select 3) minus values row(1) order by 1", "select grouping(id) from users a full outer join users b using (id) group by grouping sets ((id), ())",
		"select *, u.* except (id) from users u qualify rank() over (order by id nulls last) = 1 order by 1 desc nulls first", "values (1), (2) except select 3",
		"select [1, null][1], {'a': [id]}['a'], cast(nums as array<struct<a:time(1)>>), author.name from posts",
		"select k from users u join posts lateral view explode_map_outer(attrs) v as k, x on u.id = x",
		"with recursive r (n) as (select 1 union select n + 1 from r, users where n < all (select 3)) select try_cast(n as int), * from r",
		"select x'41', 0x4, b'1', 'a\\'b', \"q\"",
	} {
		f.Add(s)
	}
	e := env(f)
	f.Fuzz(func(t *testing.T, sql string) {
		tr, err := translate.Select(sql, e) // the fuzzer itself reports an input that takes ten seconds
		if err != nil {
			return
		}
		if strings.IndexByte(tr.SQL, 0) >= 0 {
			t.Fatalf("NUL in %q", tr.SQL)
		}
		for _, ref := range tr.Tables {
			if len(ref.Columns) == 0 {
				t.Fatalf("no columns of %s in %q", ref.Name, tr.SQL)
			}
		}
		v := &meta.Table{Columns: make([]meta.Column, len(tr.Columns)), View: &meta.View{Query: sql, Outputs: tr.Outputs()}}
		if _, err := translate.PinView(e.DB, v, e); err != nil && !strings.Contains(sql, "/*!") { // a view has no comments
			t.Fatalf("as a view: %v", err)
		}
	})
}

// TestParams: the columns of a statement whose parameters are not known yet.
func TestParams(t *testing.T) {
	env := env(t)
	env.Params = true
	for _, tt := range []struct{ sql, want string }{
		{"select id, balance / 3 b, name from users where id = ? and born > ? and name like ? limit ?, ?", "id int;b decimal(13,6);name varchar(50);"},
		{"select ?, 1.5, id + ?, count(*) from users where id in (?, ?) group by id having count(*) > ?", "? ;1.5 decimal(2,1);id + ? double;count(*) bigint;"},
		{"select 1.5, 'x', ?", "1.5 decimal(2,1);x text;? int;"},
	} {
		tr, err := translate.Select(tt.sql, env)
		if err != nil {
			t.Errorf("%s: %v", tt.sql, err)
			continue
		}
		var got strings.Builder
		for _, c := range tr.Columns {
			got.WriteString(c.Name + " ")
			if c.Type.Kind != value.Invalid {
				got.WriteString(c.Type.String())
			}
			got.WriteString(";")
		}
		if got.String() != tt.want {
			t.Errorf("%s: %s, want %s", tt.sql, got.String(), tt.want)
		}
	}
	env.Params = false
	if _, err := translate.Select("select ?", env); !doriserr.Is(err, doriserr.Unsupported) {
		t.Errorf("a parameter outside of a prepared statement: %v", err)
	}
}
