package point

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

var from = From{DB: "d", Table: &meta.Table{
	Name: "t", Keys: meta.UniqueKeys, DistCols: []int{0}, Buckets: 4, Props: meta.Properties{StoreRowColumn: true},
	Partitions: []*meta.Partition{{Tablets: []*meta.Tablet{{}, {}, {}, {}}}},
	Columns: []meta.Column{
		{Name: "a", Key: true, Type: value.Type{Kind: value.TinyInt}},
		{Name: "b", Key: true, Type: value.Type{Kind: value.VarChar, Length: 2}},
		{Name: "true", Type: value.Type{Kind: value.Decimal, Precision: 4, Scale: 1}},
		{Name: "day", Type: value.Type{Kind: value.Date}},
	},
}}

// grid has the keys -- to 2y, where - is NULL.
func grid() (rows *block.Block, names []string) {
	rows = block.New(from.Table.Types())
	for _, name := range strings.Fields("-- -x 1- 1x 1y 2x 2y") {
		for i, text := range []string{name[:1], name[1:], "1.5", "2024-01-02"} {
			if text == "-" {
				rows.Col(i).AppendNull()
			} else if err := rows.Col(i).AppendText([]byte(text), &block.ConvertOptions{}); err != nil {
				panic(err)
			}
		}
		rows.EndRow()
		names = append(names, name)
	}
	return rows, names
}

func selects(s *Selection, rows *block.Block, row int) bool {
	key := rows.AppendKey(nil, block.ColumnNumbers(2), row)
	if s.Keys == nil {
		return bytes.Compare(s.Range.From, key) <= 0 && (s.Range.To == nil || bytes.Compare(key, s.Range.To) < 0)
	}
	for i := range s.Keys.Rows() {
		if bytes.Equal(key, s.Keys.AppendKey(nil, block.ColumnNumbers(2), i)) {
			return true
		}
	}
	return false
}

const unknown = "more range -- -x 1- 1x 1y 2x 2y"

var conditions = []struct{ where, want string }{
	{"a = 1 AND b = 'x'", "plain 1 keys 1x"},
	{"((`t`.`B` <=> \"x\") and (d.t.a='1'))", "plain 1 keys 1x"},
	{"a IN (2, 1, 2, -128) AND b IN ('y', 'z')", "plain 6 keys 1y 2y"},
	{"(b, a) IN (('x', 1), ('y', 2), ('x', 1))", "plain 2 keys 1x 2y"},
	{"(a, b) = (1, 'y') AND `true` = 1.5 AND day = '2024-01-02 00:00:00'", "exact 1 keys 1y"},
	{"a = 1", "plain range 1- 1x 1y"},
	{"a = 1 AND b < 'y'", "plain range 1x"},
	{"a = 1 AND b > 'x'", "plain range 1y"},
	{"a = 1 AND b IS NULL", "exact range 1- 1x 1y"},
	{"a <= 1", "plain range 1- 1x 1y"},
	{"a > 1 AND a BETWEEN 0 AND 2", "plain range 2x 2y"},
	{"a BETWEEN 2 AND 1", "plain 0 keys"},
	{"a = 2 AND (b = 'x' OR b = 'y')", "more range 2x 2y"},
	{"f(a AND b) BETWEEN 1 AND 2 AND a = 2", "more range 2x 2y"},
	{"NOT b = 'x' AND a = 2", "more range 2x 2y"},
	{"CASE WHEN b THEN 0 END AND a = 2", "more range 2x 2y"},
	{"a = 1 AND b = 'x' OR a = 2", unknown},
	{"a = 1 AND b = 'x' || a = 2", unknown},
	{"a = 1 AND b = 'x' XOR a = 2", unknown},
	{"b NOT BETWEEN 0 AND a = 1", unknown},
	{"CASE WHEN b AND a = 1 AND b THEN 0 ELSE 1 END", unknown},
	{"(SELECT 1 FROM u WHERE x AND a = 1)", unknown},
	{"(a = 1 AND b = 'x') IS FALSE", unknown},
	{"a = 1 + 1", unknown},
	{"a = 1.5", unknown},
	{"a = 1e0", unknown},
	{"a = 257", unknown},
	{"a = '1x'", unknown},
	{"a = NULL", unknown},
	{"a = ANY (SELECT 1)", unknown},
	{"(a, b) <> (1, 'x')", unknown},
	{"(a, b) = (1, 'x', 2)", unknown},
	{"a < = 1", unknown},
	{"u.a = 1", unknown},
	{"b = 1", unknown},
	{"a = 1 AND b = 'x' 'y'", "plain 1 keys"},
	{"b = 'xyz'", unknown},
	{"true = 1", unknown},
	{"b = TRUE", unknown},
	{"a = TRUE AND b = 'y'", "plain 1 keys 1y"},
	{"`true` = 1.55", unknown},
	{"day = '2024-01-02 00:00:01'", unknown},
	{"", unknown},
}

func TestWhere(t *testing.T) {
	rows, names := grid()
	for _, tc := range conditions {
		cond, _ := syntax.ParseExpr(tc.where, false) // nil for what is none
		c := Where(from, cond, time.UTC)
		got := []string{"more", "range"}
		if c.Plain {
			got[0] = "plain"
		} else if c.Exact {
			got[0] = "exact"
		}
		if c.Keys != nil {
			got[1] = fmt.Sprint(c.Keys.Rows(), " keys")
		}
		for row, name := range names {
			if selects(&c.Selection, rows, row) {
				got = append(got, name)
			}
		}
		if got := strings.Join(got, " "); got != tc.want {
			t.Errorf("%s: %s, want %s", tc.where, got, tc.want)
		}
	}
}

// compile splits and plans a statement. The plan is nil if it needs the general path.
func compile(sql string) (*Statement, *Plan) {
	st := &Statement{}
	if !st.Split([]byte(sql), false) {
		return st, nil
	}
	return st, Compile(Parse(sql, false), st, from.DB, translate.Tables{"t": from.Table})
}

// answer runs a query over the grid.
func answer(q *Query) string {
	if q == nil {
		return "declined"
	}
	rows, _ := grid()
	q.Read.Rows = block.New(value.Types(q.plan.stored))
	for row := range rows.Rows() {
		if selects(&q.Read.Selection, rows, row) {
			for i, col := range q.plan.cols {
				q.Read.Rows.Col(i).AppendFrom(rows.Col(col), row)
			}
			q.Read.Rows.EndRow()
		}
	}
	return fmt.Sprintf("%v %x", q.Explain(), block.AppendEncoded(nil, q.Result()))
}

// FuzzSelect: no text causes a panic, and a selection has the rows that match.
func FuzzSelect(f *testing.F) {
	for _, tc := range conditions {
		f.Add("SELECT DISTINCT t.*, a x FROM d.t WHERE " + tc.where + " ORDER BY x DESC, 2 LIMIT 1, 2")
	}
	f.Add("SELECT count(*), sum(a), min(b) AS m FROM t u WHERE a = 1")
	rows, names := grid()
	f.Fuzz(func(t *testing.T, sql string) {
		if sel, _ := simpleSelect(Parse(sql, false)); sel != nil {
			c := Where(from, sel.Where, time.UTC)
			for row, name := range names {
				if in, match := selects(&c.Selection, rows, row), c.Matches(rows, nil, row); in != match && (match || c.Plain) {
					t.Errorf("row %s: selected %v, matches %v", name, in, match)
				}
			}
		}
		if st, p := compile(sql); p != nil {
			answer(p.Bind(st, time.UTC, -1))
		}
	})
}

// A plan binds the bare literals, and would drop the rest of an operand.
func TestOnlyLiteralOperandsArePlanned(t *testing.T) {
	for operand, want := range map[string]bool{"1": true, "-1": true, "'1'": true, "abs(-1)": false, "a + 1": false, "-'1'": false} {
		if _, p := compile("SELECT a, b FROM t WHERE a = " + operand); (p != nil) != want {
			t.Errorf("a = %s: planned %v, want %v", operand, p != nil, want)
		}
	}
}

// FuzzShape: the plan of one statement answers another of its shape as that one's own plan does.
func FuzzShape(f *testing.F) {
	for _, pair := range [][2]string{
		{"a = 1 AND b = 'x'", "a = '2' AND /* c */ b = \"y\""},
		{"a IN (1, 2) AND b = 'x' LIMIT 1, 2", "a IN (-1, TRUE) AND b = 'y' LIMIT '0', 1"},
		{"a = 1 LIMIT 1 OFFSET 2", "a = 2 LIMIT 2 OFFSET -1"},
		{"a = 1 ORDER BY 1 DESC", "a = 1 ORDER BY 2 DESC"},
		{"a = 1 AND b <= 'x'", "a = 1 AND b < = 'x'"},
		{"a = 1 LIMIT 2", "a = ? LIMIT 2"},
		{"a = N'1'", "a = N-1"},
		{"a = '1' '2'", "a = 1 2"},
		{"a = 1 AND t.true = 1.5", "a = 1 AND t.false = 1.5"},
		{"a = 1 FOR UPDATE", "a = 2 FOR UPDATE"},
	} {
		f.Add("SELECT a, b FROM t WHERE "+pair[0], "SELECT a, b FROM t WHERE "+pair[1])
	}
	f.Fuzz(func(t *testing.T, first, second string) {
		planned, kept := compile(first)
		st, own := compile(second)
		if kept == nil || !bytes.Equal(planned.Shape, st.Shape) {
			return
		}
		want := answer(nil)
		if own != nil {
			want = answer(own.Bind(st, time.UTC, -1))
		}
		if got := answer(kept.Bind(st, time.UTC, -1)); got != want {
			t.Errorf("%s gives %s by the plan of %s, and %s by its own", second, got, first, want)
		}
	})
}
