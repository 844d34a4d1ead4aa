package duck

import (
	"context"
	"fmt"
	"math/big"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/test/effort"
	"dorisgo/value"
	"dorisgo/value/valuetest"
)

var foldKey = value.Column{Name: "file_index", Type: intT, Key: true, Nullable: true, Aggregation: value.Group}

// foldCase is a value column: what it gets from loads, and what it has then.
type foldCase struct {
	typ   value.Type
	how   value.Aggregation
	loads [3]string
	want  string
}

// large is a size of runs that makes a fold with texts use a window.
const large = 1 << 40

// outOfRange is what a foldCase wants if its column cannot be read.
const outOfRange = "out of range"

// checkFolds folds three loads of one key: by a query, by a merge, and by both in turn.
func checkFolds(t *testing.T, cases []foldCase) {
	d, dir := open(t)
	cols := []value.Column{foldKey}
	for i, c := range cases {
		cols = append(cols, value.Column{UniqueID: int32(i + 1), Name: fmt.Sprint("c", i), Type: c.typ, Nullable: true, Aggregation: c.how})
	}
	row := func(text func(foldCase) string) *block.Block {
		b := block.New(value.Types(cols))
		b.Col(0).AppendNull()
		for i, c := range cases {
			if text(c) == "NULL" || text(c) == outOfRange {
				b.Col(i + 1).AppendNull()
			} else if err := b.Col(i+1).AppendText([]byte(text(c)), &block.ConvertOptions{}); err != nil {
				t.Fatal(err)
			}
		}
		b.EndRow()
		return b
	}
	var runs []Run
	for i := range 3 {
		runs = append(runs, Run{Rows: row(func(c foldCase) string { return c.loads[i] }), Columns: cols, Rank: int64(2 + i)})
	}
	file := func(name string, runs ...Run) Run {
		path := filepath.Join(dir, name)
		if _, err := d.foldFile(t.Context(), path, cols, runs); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		return Run{File: File{Path: path}}
	}
	want := row(func(c foldCase) string { return c.want })
	runs[2].Bytes = large
	for name, runs := range map[string][]Run{
		"query": runs, "merge": {file("all", runs...)},
		"window last": {file("a", runs[:2]...), runs[2]}, "merge last": {runs[0], file("b", runs[1:]...)},
	} {
		in, fitting := []TableInput{{Name: "t", Columns: cols, Keys: cols[:1], Runs: runs}}, []string{foldKey.Name}
		for i, c := range cases {
			col := cols[i+1]
			if c.want != outOfRange {
				fitting = append(fitting, col.Name)
				continue
			}
			fitting = append(fitting, "CAST(NULL AS "+c.typ.EngineName()+")")
			var err error
			for _, err = range d.Blocks(t.Context(), &Query{SQL: "SELECT " + col.Name + " FROM t", Tables: in}) {
			}
			if want := fmt.Sprintf("the sum in column %s of the key (NULL) is out of range for %s: ", col.Name, c.typ); err == nil || !strings.HasPrefix(err.Error(), want) {
				t.Errorf("%s: %.50q gives %v, want %s", name, c.loads, err, want)
			}
		}
		got := mustAll(t, d, &Query{SQL: "SELECT " + strings.Join(fitting, ", ") + " FROM t", Tables: in, Types: value.Types(cols)})
		for i, c := range cases {
			if g, w := got.Col(i+1), want.Col(i+1); got.Rows() != 1 || g.IsNull(0) != w.IsNull(0) || !g.IsNull(0) && !slices.Equal(g.Raw(0), w.Raw(0)) {
				t.Errorf("%s: %s %s of %.50q: got %.50s, want %.50s", name, c.typ, c.how, c.loads, value.AppendText(nil, c.typ, g.Raw(0)), c.want)
			}
		}
	}
}

func TestFoldKeepsValues(t *testing.T) {
	cases := []foldCase{
		{stringT, value.Replace, [3]string{"a", "b", "NULL"}, "NULL"},
		{stringT, value.ReplaceIfNotNull, [3]string{"b", "a", "NULL"}, "a"},
		{stringT, value.Min, [3]string{"a", "B", "NULL"}, "B"},
		{value.Type{Kind: value.LargeInt}, value.Max, [3]string{"9", "10", "NULL"}, "10"},
		{value.Type{Kind: value.Double}, value.Min, [3]string{"-0", "0", "nan"}, "0"},
		{value.Type{Kind: value.Float}, value.Max, [3]string{"-0", "-1", "0"}, "0"},
		{value.Type{Kind: value.Double}, value.Replace, [3]string{"0", "1", "-0"}, "-0"},
		{value.Type{Kind: value.Float}, value.Replace, [3]string{"0", "1", "-0"}, "-0"},
	}
	limits := valuetest.Limits()
	for i, typ := range valuetest.Types() {
		c := limits[slices.IndexFunc(limits, func(c valuetest.Case) bool { return c.Type == typ })+1]
		if i%2 == 0 {
			cases = append(cases, foldCase{c.Type, value.Replace, [3]string{"NULL", "NULL", c.Text}, c.Text})
		} else {
			cases = append(cases, foldCase{c.Type, value.ReplaceIfNotNull, [3]string{"NULL", c.Text, "NULL"}, c.Text})
		}
	}
	checkFolds(t, cases)
}

func TestSumsAreRightOrFail(t *testing.T) {
	float, double := value.Type{Kind: value.Float}, value.Type{Kind: value.Double}
	cases := []foldCase{
		{float, value.Sum, [3]string{"-3e38", "-3e38", "NULL"}, outOfRange},
		{float, value.Sum, [3]string{"3e38", "3e38", "-3e38"}, "3e38"},
		{float, value.Sum, [3]string{"1", "-inf", "1"}, "-inf"},
		{float, value.Sum, [3]string{"0.5", "1", "-4"}, "-2.5"},
		{float, value.Sum, [3]string{"NULL", "NULL", "NULL"}, "NULL"},
		{stringT, value.Max, [3]string{"for", "a", "window"}, "window"},
		{double, value.Sum, [3]string{"1e308", "1e308", "1"}, outOfRange},
		{double, value.Sum, [3]string{"1", "inf", "1"}, "inf"},
	}
	add := func(typ value.Type, least, most *big.Int) {
		text := func(n *big.Int) string {
			v, _ := value.Int128FromBig(n)
			return string(value.AppendDecimal(nil, v, typ.Scale))
		}
		low, high := text(least), text(most)
		cases = append(cases,
			foldCase{typ, value.Sum, [3]string{high, text(big.NewInt(1)), "NULL"}, outOfRange},
			foldCase{typ, value.Sum, [3]string{low, low, text(big.NewInt(-1))}, outOfRange},
			foldCase{typ, value.Sum, [3]string{high, high, high}, outOfRange},
			foldCase{typ, value.Sum, [3]string{low, text(big.NewInt(-1)), text(big.NewInt(1))}, low},
			foldCase{typ, value.Sum, [3]string{high, high, text(new(big.Int).Neg(most))}, high},
			foldCase{typ, value.Sum, [3]string{"NULL", "NULL", "NULL"}, "NULL"})
	}
	for _, kind := range effort.Sample([]value.Kind{value.BigInt, value.TinyInt, value.Int, value.LargeInt}, 3) {
		typ := value.Type{Kind: kind}
		least := new(big.Int).Lsh(big.NewInt(-1), uint(8*typ.Width()-1))
		add(typ, least, new(big.Int).Not(least))
	}
	for _, d := range effort.Sample([][2]uint8{{1, 0}, {9, 2}, {28, 28}, {38, 0}, {38, 9}, {38, 38}}, 2) {
		most, _ := new(big.Int).SetString(strings.Repeat("9", int(d[0])), 10)
		add(value.Type{Kind: value.Decimal, Precision: d[0], Scale: d[1]}, new(big.Int).Neg(most), most)
	}
	checkFolds(t, cases)
}

// Row groups may be skipped by a key, but never by a value, which other rows may change.
func TestOnlyKeysFilterRuns(t *testing.T) {
	d, dir := open(t)
	cols := []value.Column{foldKey, {UniqueID: 1, Name: "v", Type: intT, Aggregation: value.Sum}, {UniqueID: 2, Name: "s", Type: stringT, Aggregation: value.Max}}
	b := block.New(value.Types(cols))
	b.Col(0).AppendInt64(123)
	b.Col(1).AppendInt64(456)
	b.Col(2).AppendNull()
	b.EndRow()
	f := File{Path: filepath.Join(dir, "f")}
	if _, err := d.foldFile(t.Context(), f.Path, cols, []Run{{Rows: b, Columns: cols}}); err != nil {
		t.Fatal(err)
	}
	const query = "SELECT v FROM t WHERE file_index = 123 AND v = 912"
	for _, bytes := range []int64{0, large} {
		in := []TableInput{{Name: "t", Columns: cols, Keys: cols[:1], Runs: []Run{{File: f}, {File: f, Bytes: bytes}}}}
		if got := single(t, d, &Query{SQL: query, Tables: in}); got != 912 {
			t.Errorf("got %d", got)
		}
		plan := string(mustAll(t, d, &Query{SQL: "EXPLAIN (FORMAT json) " + query, Tables: in}).Col(1).Raw(0))
		if !strings.Contains(plan, `"Filters": "(c0 = 123)"`) {
			t.Errorf("the scan does not get the key alone:\n%s", plan)
		}
	}
}

func TestFoldSpillsTexts(t *testing.T) {
	const rows, length = 80_000, 1000
	d, dir := open(t, func(o *Options) { o.MemoryLimitBytes, o.Threads = 64<<20, 1 })
	cols := []value.Column{foldKey, {UniqueID: 1, Name: "v", Type: stringT, Aggregation: value.Replace}}
	run := Run{File: File{Path: filepath.Join(dir, "load"), Rows: rows}, Bytes: rows * length}
	err := d.run(t.Context(), func(ctx context.Context, c *conn) error {
		return c.exec(ctx, fmt.Sprintf("COPY (SELECT CAST(i AS INTEGER) k, repeat('x', %d) || i v FROM range(%d) t(i)) TO %s (FORMAT parquet, FIELD_IDS {k: 0, v: 1}, ROW_GROUP_SIZE 2048)",
			length, rows, quoteString(run.File.Path)))
	})
	if err != nil {
		t.Fatal(err)
	}
	in := TableInput{Name: "t", Columns: cols, Keys: cols[:1], Runs: []Run{run}}
	if got := single(t, d, &Query{SQL: "SELECT count(v) FROM t", Tables: []TableInput{in}}); got != rows {
		t.Errorf("%d rows", got)
	}
}
