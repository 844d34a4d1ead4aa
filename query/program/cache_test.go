package program

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/query/duck"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
	"dorisgo/test/effort"
	"dorisgo/value"
)

var (
	seed  = flag.Uint64("program.seed", 1, "seed of TestProgramsAgree")
	calls = flag.Int("program.calls", 0, "expressions of TestProgramsAgree")
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// rig runs statements as programs and as queries.
type rig struct {
	*testing.T
	cache   *Cache
	engine  *duck.DB
	catalog translatetest.Catalog
	env     *translate.Env
}

func newRig(t *testing.T) *rig {
	r := &rig{T: t, cache: NewCache(nil), engine: must(duck.Open(duck.Options{Threads: 1})), catalog: must(translatetest.New())}
	r.env = translatetest.Env(r.catalog)
	t.Cleanup(func() {
		r.cache.Close()
		r.engine.Close()
	})
	return r
}

// input is the relation of a statement over one table.
func (r *rig) input(tr *translate.Translated) *block.Block {
	ref := &tr.Tables[0]
	all := make([]int, len(ref.Table.Columns))
	for i := range all {
		all[i] = i
	}
	return must(must(r.catalog.Rows(ref.DB, ref.Table.Name, all)).Project(ref.Table.Stored(), ref.Stored()))
}

// query returns nil if the statement fails or warns.
func (r *rig) query(tr *translate.Translated) *block.Block {
	q := &duck.Query{SQL: tr.SQL, Types: []value.Type{tr.Columns[0].Type}}
	if !tr.NoTable {
		q.Tables = []duck.TableInput{{Name: tr.Tables[0].Name, Columns: tr.Tables[0].Stored(), Blocks: []*block.Block{r.input(tr)}, Prefiltered: true}}
	}
	rows, err := r.engine.Query(r.Context(), q)
	if err != nil {
		return nil
	}
	defer rows.Close()
	for out := block.New(value.Types(rows.Columns())); ; {
		b, err := rows.Next(r.Context())
		if errors.Is(err, io.EOF) && rows.ShortYear() == "" {
			return out
		}
		if err != nil {
			return nil
		}
		out.AppendBlock(b)
	}
}

func (r *rig) run(sql string) *block.Block {
	tr := must(translate.Select(sql, r.env))
	return r.cache.Run(r.Context(), tr.Formula(false), r.input(tr))
}

// batch computes expressions without a table. It returns nil if they are declined.
func (r *rig) batch(exprs ...string) []*block.Block {
	tr := must(translate.Unplanned(must(syntax.ParseQuery("SELECT "+strings.Join(exprs, ", "), false)), r.env))
	var b Batch
	for i, f := range tr.ItemFormulas() {
		if !b.Add(f, i) {
			return nil
		}
	}
	values := make([]*block.Block, len(exprs))
	computed := r.cache.RunBatch(r.Context(), &b, func(place int, c *block.Column, row int) {
		values[place] = block.New([]value.Type{c.Type()})
		values[place].Col(0).AppendFrom(c, row)
		values[place].EndRow()
	})
	if !computed || values[0] == nil {
		return nil
	}
	return values
}

// shown has the type and the values of the first column. Without exactTypes, all integers are alike, as they are to a column that gets them.
func shown(b *block.Block, exactTypes bool) []string {
	if b == nil {
		return []string{"an error or a warning"}
	}
	c := b.Col(0)
	lines := []string{c.Type().String()}
	if !exactTypes && function.ClassOf(c.Type()) == function.IntegerClass {
		lines[0] = "an integer"
	}
	for i := range c.Len() {
		if c.IsNull(i) {
			lines = append(lines, "NULL")
		} else {
			lines = append(lines, "="+string(value.AppendText(nil, c.Type(), c.Raw(i))))
		}
	}
	return lines
}

// sorts are the operands of expressions. Literals of one sort tend to give the same shape.
var sorts = []struct{ literals, columns string }{
	{"0|1|2|3|-1|-2|7|16|127|300|1770000000|-2147483648", "id|score|flag|CAST(score AS TINYINT)"},
	{"0|1|2", "id"},
	{"2147483648|20240229235959|9223372036854775807|-9223372036854775808|18446744073709551616", "big|huge"},
	{"0.0|1.5|-2.5|0.05|12.50|1711846800.25|99999999999999999999.999", "balance"},
	{"0e0|2.5e0|-1e-7|1e300", "ratio|CAST(ratio AS FLOAT)"},
	{`''|' '|'a'|'Ann'|'a,b,c'|'Çe''l\\'|'%a_'|'a\0b'|'(a).*'|'12'|'-1.50'|'1e3'|'127.0.0.1'|'http://a.org/b?c=d'|x'4142'`, "name|city"},
	{"'2024-02-29'|'2024-10-27 02:30:00'|'2024-03-31 02:30:00.5'|'2024-10-27T00:30:00Z'|'0000-01-01'|'03/09/24'|'10:30:00'|'2023-02-29'", "CAST(seen AS CHAR)|concat('03/09/2', id)"},
	{"DATE '2024-02-29'|DATE '0000-01-01'|TIMESTAMP '2024-10-27 02:30:00'|now()|now(3)|curdate()|curtime()|TIME '10:30'|CAST('2024-10-27 01:30:00Z' AS TIMESTAMPTZ)", "born|seen|CAST(seen AS TIMESTAMPTZ)"},
	{"'%Y-%m-%d'|'%d/%m/%y %H'|'day'|'month'|'+02:00'|'Asia/Tokyo'|'HOST'", "'day'|'%Y-%m-%d %T'"},
	{`'{"a": [1, 2]}'|'[1, "x"]'|'7'|CAST('{"a": {"b": 1}}' AS JSON)`, "doc"},
	{"'$.a'|'$.a[0]'|'$[*]'|'$'", "'$.a'"},
	{"[1, 2, 3]|[7, NULL, 0]|['a', 'b']|[1.5]|{'a': 1}|{'b': 2}|to_bitmap(3)", "[id, score]|[name]|{name: id}|to_bitmap(id)"},
	{"NULL|TRUE|FALSE|@x|database()", "flag"},
}

var forms = strings.Split("%s + %s|%s - %s|%s * %s|%s / %s|%s %% %s|%s DIV %s|%s << %s|%s & %s|-%s|%s = %s|%s < %s|%s <=> %s|%s LIKE %s|%s REGEXP %s|"+
	"%s IN (%s, %s)|%s BETWEEN %s AND %s|%s AND %s|NOT %s|if(%s, %s, %s)|ifnull(%s, %s)|greatest(%s, %s)|CASE %s WHEN %s THEN %s END|%s + INTERVAL %s DAY|"+
	"%s - INTERVAL %s SECOND|CAST(%s AS INT)|CAST(%s AS DECIMAL(9,2))|CAST(%s AS DATETIME(3))|CAST(%s AS TIMESTAMPTZ)|CAST(%s AS CHAR)|CAST(%s AS JSON)|"+
	"CAST(%s AS FLOAT)|CAST(%s AS TIME)|array_map(x -> x + %s, %s)|%s[%s]", "|")

// maker makes random expressions.
type maker struct {
	*rand.Rand
	names []string
}

func (m maker) pick(choices string) string {
	list := strings.Split(choices, "|")
	return list[m.IntN(len(list))]
}

// shape returns a function that spells one expression with other literals each time.
func (m maker) shape(depth int, columns bool) func() string {
	if depth == 0 {
		sort := sorts[m.IntN(len(sorts))]
		if columns && m.IntN(2) == 0 {
			sort.literals = m.pick(sort.columns)
		}
		return func() string { return m.pick(sort.literals) }
	}
	form := forms[m.IntN(len(forms))]
	if m.IntN(4) > 0 {
		form = m.names[m.IntN(len(m.names))] + "(" + m.pick("%s|%s, %s|%s, %s, %s|%s, %s, %s, %s") + ")"
	}
	var operands []func() string
	for range strings.Count(form, "%s") {
		operands = append(operands, m.shape(m.IntN(depth), columns))
	}
	return func() string {
		var texts []any
		for _, operand := range operands {
			texts = append(texts, operand())
		}
		return "(" + fmt.Sprintf(form, texts...) + ")"
	}
}

// TestProgramsAgree compares programs with queries, on random calls of all functions.
func TestProgramsAgree(t *testing.T) {
	t.Logf("-program.seed=%d", *seed)
	r, m := newRig(t), maker{rand.New(rand.NewPCG(*seed, 0)), function.Names()}
	zones := []*time.Location{time.UTC, must(value.ParseZone("Europe/Berlin")), must(value.ParseZone("+08:00")), must(value.ParseZone("Asia/Tokyo"))}
	var agreed, declined int
	compare := func(sql string, tr *translate.Translated, got *block.Block, exactTypes bool) {
		switch want := r.query(tr); {
		case got == nil && want != nil:
			declined++
			t.Log("declined:", sql)
		case !slices.Equal(shown(got, exactTypes), shown(want, exactTypes)):
			t.Errorf("%s, in %s, strict: %t\n got %q\nwant %q", sql, r.env.Now.Location(), r.env.Strict, shown(got, true), shown(want, true))
		case got != nil:
			agreed++
		}
	}
	for agreed < max(*calls, effort.Pick(200, 500, 5000)) {
		r.env.Now = r.env.Now.Add(time.Duration(m.Int64N(int64(time.Hour)))).In(zones[m.IntN(len(zones))])
		r.env.Strict, r.env.Instants = m.IntN(2) == 0, slices.Repeat([]bool{m.IntN(4) == 0}, 3)
		from := m.pick("| FROM users| FROM users u WHERE score * 2 > 130")
		spell := m.shape(1+m.IntN(2), from != "")
		var exprs []string
		var queries []*translate.Translated
		for range 3 {
			e := spell()
			if tr, err := translate.Select("SELECT "+e+from, r.env); err == nil && !tr.Volatile() {
				exprs, queries = append(exprs, e), append(queries, tr)
			}
		}
		if from == "" && exprs != nil {
			values := r.batch(exprs...)
			for i, tr := range queries {
				if values != nil {
					compare(exprs[i], tr, values[i], false)
				} else if alone := r.batch(exprs[i]); alone == nil {
					compare(exprs[i], tr, nil, false)
				}
			}
			continue
		}
		for i, tr := range queries {
			exactTypes := m.IntN(2) == 0
			compare(exprs[i]+from, tr, r.cache.Run(t.Context(), tr.Formula(exactTypes), r.input(tr)), exactTypes)
		}
	}
	if declined > agreed/50 {
		t.Errorf("%d expressions were declined, and %d computed", declined, agreed)
	}
}

func TestValuesShareAPlan(t *testing.T) {
	for _, form := range []string{
		"from_unixtime(177000000%d)", "upper('a%d')", "now() + INTERVAL %d DAY", "str_to_date('0%d/02/2024', '%%d/%%m/%%Y')", "json_object('a', %d, 'b', 'x')",
		"CAST('1.%d' AS DECIMAL(9,2))", "CAST('2024-01-0%d' AS DATE)", "CAST('[%d]' AS JSON)", "round(1.2%d, 1)", "date_format('2024-01-0%d 10:00:00', '%%Y')",
	} {
		r := newRig(t)
		for _, n := range []int{1, 3} {
			if r.batch(fmt.Sprintf(form, n), fmt.Sprintf(form, n+1)) == nil || r.cache.shapes.Len() != 1 {
				t.Errorf("%s is declined, or has %d plans", form, r.cache.shapes.Len())
			}
		}
	}
}

func TestEachRowDrawsAnew(t *testing.T) {
	r, seen := newRig(t), map[string]bool{}
	for range 3 {
		for _, v := range r.batch("uuid()", "uuid()", "rand()", "rand()") {
			seen[shown(v, true)[1]] = true
		}
	}
	if len(seen) != 12 {
		t.Errorf("%d of 12 values are distinct", len(seen))
	}
}

// TestDeclined: what is declined is so each time, and leaves the plan of its shape fit for other values.
func TestDeclined(t *testing.T) {
	r := newRig(t)
	for _, tt := range []struct{ declined, computed string }{
		{"rand(7)", "rand()"},
		{"year(concat('03/09/', id + 20))", "year(concat('2003/09/', id + 20))"},
		{"big + 1", "big + 0"},
		{"(SELECT 1)", "1"},
		{"count(*)", "1"},
		{"concat(" + strings.Repeat("repeat('x', 1000000), ", 4) + "id)", "concat(" + strings.Repeat("repeat('x', 10), ", 4) + "id)"},
	} {
		for range 2 {
			if r.run("SELECT "+tt.declined+" FROM users") != nil || r.run("SELECT "+tt.computed+" FROM users") == nil {
				t.Errorf("%s is computed, or %s is declined", tt.declined, tt.computed)
			}
		}
	}
}

func TestCacheIsBounded(t *testing.T) {
	r := newRig(t)
	var clients sync.WaitGroup
	for range 2 * slots {
		clients.Go(func() {
			for i := range 12 {
				f := &translate.Formula{SQL: "SELECT 1 FROM " + translate.FormulaRelation + strings.Repeat(" ", cacheBytes/16+i), Constants: []*expr.Bindable{{Type: function.StringType}}}
				one := block.New(nil)
				one.EndRow()
				if r.cache.Run(context.Background(), f, one) == nil {
					t.Error("declined")
				}
			}
		})
	}
	clients.Wait()
	kept := 0
	for _, sql := range r.cache.shapes.Keys() {
		s, _ := r.cache.shapes.Peek(sql)
		kept += len(s.idle) * (len(sql) + planBytes)
	}
	if kept == 0 || kept != r.cache.bytes || kept > cacheBytes {
		t.Errorf("the plans have %d bytes, and count as %d", kept, r.cache.bytes)
	}
	r.cache.Close()
	if r.run("SELECT id + 1 FROM users") != nil {
		t.Error("a closed cache has computed")
	}
}
