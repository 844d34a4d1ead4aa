package record_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"dorisgo/load/loadtest"
	"dorisgo/load/record"
	"dorisgo/load/record/recordtest"
	"dorisgo/meta"
	"dorisgo/value"
)

var layout = &record.Layout{Columns: []record.Column{{Name: "time", Type: "DATETIME(6)"}}, Key: 1, Time: "time"}

// add adds a row with a value for each column.
func add(b *record.Batch, table string, kind record.Kind, columns ...string) error {
	b.Begin([]byte(table), layout)
	for _, c := range columns {
		b.Put([]byte(c), kind, b.Make(func(dst []byte) []byte { return append(dst, '1') }))
	}
	b.PutTime(0)
	return b.End(record.Text{})
}

func TestPlainName(t *testing.T) {
	for name, want := range map[string]string{
		"cpu": "cpu", "logs-app_1": "logs-app_1", "温度": "温度", "cpu.load 1m": "cpu_load_1m", "5xx": "_5xx", "-a": "_-a",
		".kibana": "_kibana", "t$rejected": "t_rejected", "a`; DROP": "a___DROP", "\xff": "_", "": "",
	} {
		if got := record.PlainName(name); got != want {
			t.Errorf("%q becomes %q, want %q", name, got, want)
		}
	}
}

func TestOnlyGoodRowsBringColumns(t *testing.T) {
	b := recordtest.New("")
	add(b, "a.b", record.Boolean, "x", "y", "X")
	add(b, "a.b", record.Integer, "y")
	add(b, "a.b", record.Float, "x", "Y")
	recordtest.Rows(t, b)
	want := []string{"time DATETIME(6)", "y BIGINT", "x DOUBLE"}
	same := func(c record.Column, text string) bool { return c.Name+" "+c.Type == text }
	if got := b.Tables[0]; len(b.Tables) != 1 || !slices.EqualFunc(got.Columns, want, same) || got.Good != 2 || len(got.Rows) != 3 {
		t.Errorf("%d tables, the first is %+v", len(b.Tables), got)
	}
}

// A request with both of two names that SQL takes for one could never create its table.
func TestNamesFoldAsInSQL(t *testing.T) {
	for _, names := range [][]string{{"s", "ſ"}, {"Σ", "ς"}, {"K", "\u212a"}, {"é", "É"}, {"i", "İ"}, {"é", "e"}} {
		b := recordtest.New("")
		add(b, "t", record.Float, names...)
		if bad, _ := b.Bad(); (bad == 1) != strings.EqualFold(names[0], names[1]) {
			t.Errorf("%q: %d bad rows", names, bad)
		}
	}
}

func TestReleasedBatchLeavesNothing(t *testing.T) {
	for _, columns := range [][]string{{"x", "y", "z"}, {"x", "z"}, {"y", "Y"}, {"y", ""}, {"z"}} {
		used := recordtest.New("")
		add(used, "old", record.Boolean, "x", "y")
		want := recordtest.New("")
		used.Release()
		got := recordtest.New("")
		add(want, "t", record.Float, columns...)
		add(got, "t", record.Float, columns...)
		if !slices.Equal(recordtest.Rows(t, got), recordtest.Rows(t, want)) || !slices.Equal(got.Tables[0].Columns, want.Tables[0].Columns) {
			t.Errorf("%q: got %+v, want %+v", columns, got.Tables[0], want.Tables[0])
		}
	}
}

// A batch remembers the columns of a released one, and their places.
func TestRememberedColumnsChangeNothing(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	stored := []*meta.Table{loadtest.Table(t, "time DATETIME, x INT, y INT, z INT"), loadtest.Table(t, "y INT, x INT, time DATETIME")}
	for step := range 2000 {
		got := recordtest.New("") // mostly the one of the last step
		want := recordtest.New("")
		table := []string{"t", "a.b"}[r.IntN(2)]
		for range 1 + r.IntN(3) {
			columns := []string{"x", "y", "z", "X"}
			columns[r.IntN(4)] = columns[r.IntN(4)]
			columns = columns[:r.IntN(5)]
			kind := record.Kind(r.IntN(5) / 4)
			add(got, table, kind, columns...)
			add(want, table, kind, columns...)
		}
		g, w, to := got.Tables[0], want.Tables[0], stored[step/10%2]
		if !slices.Equal(recordtest.Rows(t, got), recordtest.Rows(t, want)) || !slices.Equal(g.Columns, w.Columns) || !reflect.DeepEqual(g.Bind(to), w.Bind(to)) {
			t.Fatalf("step %d: got %+v, want %+v", step, g, w)
		}
		got.Release()
	}
}

func TestLimitsMakeBadRows(t *testing.T) {
	b := recordtest.New("")
	for i := range record.MaxTables + 1 {
		add(b, fmt.Sprint("t", i), record.Float, "v")
	}
	for i := range record.MaxColumns - 1 {
		add(b, "t0", record.Float, fmt.Sprint("c", i))
	}
	add(b, "t0", record.Float, "v")
	rows := slices.DeleteFunc(recordtest.Rows(t, b), func(row string) bool { return !strings.Contains(row, "bad") })
	want := []string{"? bad: a request may write to at most 1000 tables", "t0 bad: a request may write to at most 4096 columns of a table"}
	if !slices.Equal(rows, want) {
		t.Errorf("got %q, want %q", rows, want)
	}
}

func TestMemoryIsAskedFor(t *testing.T) {
	full := errors.New("full")
	for _, table := range []string{"good", ""} {
		b := record.NewBatch(nil, func(n int) error {
			if n > 100_000 {
				return full
			}
			return nil
		})
		var err error
		for err == nil && len(b.Rows) < 2000 {
			err = add(b, table, record.Float, "v")
		}
		if err != full || len(b.Rows) < 500 {
			t.Errorf("table %q: %v after %d rows", table, err, len(b.Rows))
		}
	}
}

func TestFits(t *testing.T) {
	const all = "a string, a float, an integer, an unsigned integer, a boolean"
	const whole = "an integer, an unsigned integer"
	for typ, want := range map[value.Type]string{
		{Kind: value.Boolean}: "a boolean", {Kind: value.Int}: whole, {Kind: value.Decimal, Precision: 20}: whole,
		{Kind: value.Decimal, Precision: 9, Scale: 2}: "a float, " + whole, {Kind: value.Double}: "a float, " + whole,
		{Kind: value.String}: "a string", {Kind: value.DateTime}: "a string", {Kind: value.Variant}: all,
	} {
		var got []string
		for kind := record.String; kind <= record.Boolean; kind++ {
			if kind.Fits(typ) {
				got = append(got, kind.String())
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s takes %q, want %s", typ, got, want)
		}
	}
}
