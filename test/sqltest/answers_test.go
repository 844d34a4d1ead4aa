package sqltest

import (
	"math"
	"math/big"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
	"dorisgo/test/effort"
	"dorisgo/value"
)

const sessionZone = "America/New_York"

// answer is a value as text, or "ERROR: why".
type answer struct {
	text string
	typ  value.Type
}

func (a answer) failed() bool { return strings.HasPrefix(a.text, "ERROR") }

// asker evaluates expressions, over a table args that has one row with a column for each argument.
type asker struct {
	*runner
	env *translate.Env
	row *block.Block
}

func newAsker(t *testing.T, s *suite) *asker {
	a := &asker{runner: newRunner(t)}
	loc, err := value.ParseZone(sessionZone)
	if err != nil {
		t.Fatal(err)
	}
	a.env = translatetest.Env(a.cat)
	a.env.Now, a.env.Client = a.env.Now.In(loc), &translate.Client{SelectLimit: -1}
	list := make([]string, len(s.arguments))
	for i, arg := range s.arguments {
		if list[i] = arg.sql; arg.sql == "NULL" {
			list[i] = "if(FALSE, " + arg.usual.sql + ", NULL)"
		}
	}
	tr, err := translate.Select("SELECT "+strings.Join(list, ", "), a.env)
	if err != nil {
		t.Fatal(err)
	}
	q, table := &duck.Query{SQL: tr.SQL}, &meta.Table{Name: "args"}
	for _, c := range tr.Columns {
		q.Types = append(q.Types, c.Type)
	}
	_, a.row = a.all(q)
	for i, arg := range s.arguments {
		table.Columns = append(table.Columns, meta.Column{UniqueID: int32(i), Name: arg.column, Type: a.row.Col(i).Type(), Nullable: true})
	}
	a.cat[translatetest.DB][table.Name] = table
	return a
}

func (a *asker) failure(sql string, err error) answer {
	if doriserr.KindOf(err) == doriserr.Internal || strings.Contains(err.Error(), "No function matches") {
		a.t.Errorf("%s: %v", sql, err)
	}
	return answer{text: "ERROR: " + err.Error()}
}

// ask evaluates each expression. Those that translate share a query, unless that fails.
func (a *asker) ask(exprs []string, from string) []answer {
	out := make([]answer, len(exprs))
	var good []int
	for i, e := range exprs {
		if _, err := translate.Select("SELECT "+e+from, a.env); err != nil {
			out[i] = a.failure(e, err)
		} else {
			good = append(good, i)
		}
	}
	var run func(some []int)
	run = func(some []int) {
		list := make([]string, len(some))
		for n, i := range some {
			list[n] = exprs[i]
		}
		got, err := a.row1("SELECT " + strings.Join(list, ", ") + from)
		switch {
		case err == nil:
			for n, i := range some {
				out[i] = got[n]
			}
		case len(some) == 1:
			out[some[0]] = a.failure(list[0], err)
		default:
			run(some[:len(some)/2])
			run(some[len(some)/2:])
		}
	}
	for some := range slices.Chunk(good, 32) {
		run(some)
	}
	return out
}

// row1 is the only row of a statement.
func (a *asker) row1(sql string) ([]answer, error) {
	tr, err := translate.Select(sql, a.env)
	if err != nil {
		return nil, err
	}
	q := &duck.Query{SQL: tr.SQL}
	for _, ref := range tr.Tables {
		cols := ref.Stored()
		b := block.New(value.Types(cols))
		for n, c := range ref.Columns {
			b.Col(n).AppendFrom(a.row.Col(c), 0)
		}
		b.EndRow()
		q.Tables = append(q.Tables, duck.TableInput{Name: ref.Name, Columns: cols, Blocks: []*block.Block{b}})
	}
	lines, err := a.lines(tr, q)
	if err != nil {
		return nil, err
	}
	var out []answer
	for i, text := range strings.Split(lines[1], " | ") {
		out = append(out, answer{text, tr.Columns[i].Type})
	}
	return out, nil
}

var zeroFraction = regexp.MustCompile(`(:\d\d)\.0+$|(:\d\d\.\d*[1-9])0+$`)

// equals overlooks what depends on the types that a system chooses: zeros that end a fraction,
// the last digit of a DECIMAL or a DOUBLE, midnight behind a date, and blanks in JSON.
func (a answer) equals(want string) bool {
	switch a.typ.Kind {
	case value.JSON:
		if value.ValidJSON([]byte(want)) {
			want = string(value.AppendCompactJSON(nil, []byte(want)))
		}
	case value.Date, value.DateTime, value.Time:
		short := func(s string) string {
			return strings.TrimSuffix(zeroFraction.ReplaceAllString(s, "$1$2"), " 00:00:00")
		}
		return short(a.text) == short(want)
	}
	x, ok := new(big.Rat).SetString(a.text)
	y, ok2 := new(big.Rat).SetString(want)
	if !ok || !ok2 || a.typ.IsVar() {
		return a.text == want || a.failed() && strings.HasPrefix(want, "ERROR")
	}
	size, _ := y.Float64()
	off, _ := x.Sub(x, y).Abs(x).Float64()
	switch a.typ.Kind {
	case value.Float:
		return off <= math.Abs(size)*1e-6
	case value.Double:
		return off <= max(math.Abs(size)*1e-14, 1e-20) // MariaDB divides to 20 digits
	case value.Decimal:
		return off == 0 || a.typ.Scale >= 4 && off < math.Pow10(-int(a.typ.Scale))
	}
	return off == 0
}

// TestAnswers calls every function, cast and operator with odd arguments (answers/calls.txt).
// Constants and columns must give the same answer, which is MariaDB's where it has one, unless
// answers/differences.txt says otherwise.
func TestAnswers(t *testing.T) {
	t.Parallel()
	s := readSuite(t)
	if *record {
		recordAnswers(t, s)
	}
	recorded := map[string]string{}
	for _, line := range linesOf(t, "mariadb.txt") {
		sql, answer, _ := strings.Cut(line, arrow)
		recorded[sql] = answer
	}
	a := newAsker(t, s)
	for _, f := range effort.Sample(s.forms, 5) {
		var constants, columns []string
		for _, c := range f.calls {
			constants, columns = append(constants, c.constants), append(columns, c.columns)
		}
		ofConstants, ofColumns := a.ask(constants, ""), a.ask(columns, " FROM args")
		for i, sql := range constants {
			want, ok := recorded[sql]
			if f.doris {
				want = ofColumns[i].text
			} else if !ok {
				t.Fatalf("MariaDB was not asked for %s: run this test with -record", sql)
			}
			for as, got := range map[string]answer{"constants": ofConstants[i], "columns": ofColumns[i]} {
				if !got.equals(want) && !s.excused(f.calls[i], as == "constants", got.text) {
					t.Errorf("%s of %s is %s, want %s", sql, as, got.text, want)
				}
			}
			a.checkFolded(sql, ofConstants[i])
		}
	}
	for _, d := range s.differences {
		if !d.used && !effort.Below(effort.Full) {
			t.Errorf("differences.txt: %s is no difference", d.line)
		}
	}
}

// checkFolded: what the frontend evaluates by itself is what the engine says.
func (a *asker) checkFolded(sql string, engine answer) {
	if tr, err := translate.Select("SELECT "+sql, a.env); err == nil && tr.Constant != nil {
		if got := textRows(tr.Constant)[0]; !engine.equals(got) {
			a.t.Errorf("%s is %s in the frontend, and %s in the engine", sql, got, engine.text)
		}
	}
}

// TestDorisAnswers runs answers/doris.txt, also cut for several backends.
func TestDorisAnswers(t *testing.T) {
	a := newAsker(t, readSuite(t))
	cases := linesOf(t, "doris.txt")
	if effort.Below(effort.Broad) {
		cases = effort.Sample(cases, 3)
	}
	for _, line := range cases {
		sql, want, _ := strings.Cut("SELECT "+line, arrow)
		var lines []string
		tr, err := translate.Select(sql, a.env)
		if err == nil {
			lines, err = a.lines(tr, &duck.Query{SQL: tr.SQL, Tables: a.inputs(tr, hot)})
		}
		if err != nil {
			if a.failure(sql, err); want != "ERROR" {
				t.Errorf("%s: %v", sql, err)
			}
			continue
		}
		if got := strings.Join(lines[1:], " / "); got != want {
			t.Errorf("%s:\n got %s\nwant %s", sql, got, want)
		}
		if tr.Constant != nil && strings.Join(textRows(tr.Constant), " / ") != want {
			t.Errorf("%s: the frontend says %v", sql, textRows(tr.Constant))
		}
		if len(tr.Tables) > 0 {
			a.compareCut(sql, tr, lines)
		}
	}
}

// TestEveryFunctionHasAnswers: a function is on the page, or a test of package translate fails.
// It must then be called with odd arguments, and have answers that are not ours.
func TestEveryFunctionHasAnswers(t *testing.T) {
	page, err := os.ReadFile("../../docs/functions.md")
	if err != nil {
		t.Fatal(err)
	}
	lists, differences, _ := strings.Cut(string(page), "\n## Differences")
	s := readSuite(t)
	// These need a GROUP BY, and take nothing but its expressions.
	called, answered := map[string]bool{"grouping": true, "grouping_id": true}, map[string]bool{}
	names := regexp.MustCompile(`([a-z0-9_]+)\(`)
	for _, f := range s.forms {
		for _, m := range names.FindAllStringSubmatch(f.text, -1) {
			called[m[1]], answered[m[1]] = true, answered[m[1]] || !f.doris
		}
	}
	for _, m := range names.FindAllStringSubmatch(strings.Join(linesOf(t, "doris.txt"), "\n"), -1) {
		answered[m[1]] = true
	}
	for _, m := range regexp.MustCompile("`([a-z0-9_]+)`").FindAllStringSubmatch(lists, -1) {
		if !called[m[1]] {
			t.Errorf("answers/calls.txt does not call %s", m[1])
		} else if !answered[m[1]] {
			t.Errorf("answers/doris.txt has no answer for %s", m[1])
		}
	}
	for _, reason := range s.reasons {
		if !strings.Contains(differences, reason) {
			t.Errorf("docs/functions.md does not tell of this difference: %s", reason)
		}
	}
}
