package duck

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/internal/bitmap"
	"dorisgo/value"
)

// testFeed has units of 3,000 rows of keyed, in which k counts from 0. Every other unit is empty.
type testFeed struct {
	read, open atomic.Int64
	// before is called for each unit, if it is set.
	before func(unit int) error
}

func (f *testFeed) input() TableInput {
	return TableInput{Name: "t", Columns: keyed, Feed: &Feed{Units: 8, Rows: 12_000, Parallel: true, Open: func(columns []int) UnitReader {
		f.open.Add(1)
		var types []value.Type
		for _, i := range columns {
			types = append(types, keyed[i].Type)
		}
		return &testUnits{f, block.New(types)}
	}}}
}

type testUnits struct {
	*testFeed
	rows *block.Block
}

func (u *testUnits) Read(_ context.Context, unit int) (_ *block.Block, err error) {
	u.read.Add(1)
	if u.before != nil {
		err = u.before(unit)
	}
	if err != nil || unit%2 == 1 {
		return nil, err
	}
	u.rows.Reset() // the engine must have copied what it still needs
	for k := unit * 1500; k < unit*1500+3000; k++ {
		for i := range u.rows.NumCols() {
			if c := u.rows.Col(i); c.Type().IsVar() {
				c.AppendBytes(fmt.Append(nil, "a text of some length ", k))
			} else {
				c.AppendInt64(int64(k))
			}
		}
		u.rows.EndRow()
	}
	return u.rows, nil
}

func (u *testUnits) Close() { u.open.Add(-1) }

func TestFeed(t *testing.T) {
	d, _ := open(t)
	for _, tc := range []struct {
		sql         string
		want, reads int64
	}{
		{"SELECT count(*) FROM t", 12_000, 8},
		{"SELECT count(DISTINCT s) FROM t", 12_000, 8},
		{"SELECT count(DISTINCT s) FROM t WHERE k % 1000 = 0", 12, 8},
		{"SELECT count(*) FROM t a JOIN t b ON a.s = b.s AND a.k < 5000", 5000, 16},
		{"SELECT count(*) FROM (SELECT k, lead(s) OVER () AS s FROM t) WHERE s LIKE '% ' || (k + 1)", 11_999, 8},
		{"SELECT k FROM t LIMIT 1 OFFSET 7", 7, 1},
	} {
		var f testFeed
		got := single(t, d, &Query{SQL: tc.sql, Tables: []TableInput{f.input()}})
		if got != tc.want || f.read.Load() != tc.reads || f.open.Load() != 0 {
			t.Errorf("%s: got %d from %d units, with %d readers left open", tc.sql, got, f.read.Load(), f.open.Load())
		}
	}
}

func TestThreadsLeaveABackgroundScanWhole(t *testing.T) {
	t.Parallel() // it mostly sleeps
	d, _ := open(t)
	d.turns.demand.running.Add(1)
	f := testFeed{before: func(unit int) error {
		time.Sleep(chunkTime)
		if unit < 2 {
			time.Sleep(burstTime)
		}
		return nil
	}}
	in := f.input()
	in.Feed.Units, in.Feed.Background = 24, true
	if got := single(t, d, &Query{SQL: "SELECT count(DISTINCT s) FROM t", Tables: []TableInput{in}}); got != 36_000 || f.open.Load() != 0 {
		t.Errorf("got %d rows, with %d readers left open", got, f.open.Load())
	}
}

func TestFeedBesideOtherRows(t *testing.T) {
	d, dir := open(t)
	row := strings2(1, func(int) (int64, string) { return 1, "" })
	other := TableInput{Blocks: []*block.Block{row}, Files: []File{{Path: filepath.Join(dir, "a"), Rows: 1}}}
	if _, err := d.writeFile(t.Context(), other.Files[0].Path, keyed, other.HotRows(), nil); err != nil {
		t.Fatal(err)
	}
	for with := range 8 {
		in, want := new(testFeed).input(), int64(12_000)
		for bit, add := range []func(){func() { in.Blocks, in.Prefiltered = other.Blocks, true }, func() { in.Rows = other.HotRows() }, func() { in.Files = other.Files }} {
			if with>>bit&1 == 1 {
				add()
				want++
			}
		}
		if got := single(t, d, &Query{SQL: "SELECT count(s) FROM t", Tables: []TableInput{in}}); got != want {
			t.Errorf("sources %03b: %d rows, want %d", with, got, want)
		}
	}
}

func TestFeedFails(t *testing.T) {
	d, _ := open(t)
	broken := errors.New("broken")
	for _, sql := range []string{"FROM t", "SELECT max(s) FROM t"} {
		f := testFeed{before: func(unit int) error { return map[int]error{6: broken}[unit] }}
		q := &Query{SQL: sql, Tables: []TableInput{f.input()}, Wide: true}
		if _, _, err := all(t, d, q); !errors.Is(err, broken) {
			t.Errorf("%s: got %v", sql, err)
		}
		f.before = func(int) error { panic(broken) }
		if _, _, err := all(t, d, q); !strings.Contains(fmt.Sprint(err), "panicked") || f.open.Load() != 0 {
			t.Errorf("%s: got %v, with %d readers left open", sql, err, f.open.Load())
		}
	}
}

func TestFeedIsPrivate(t *testing.T) {
	d, _ := open(t)
	r, err := d.Query(t.Context(), &Query{SQL: "FROM t", Tables: []TableInput{new(testFeed).input()}})
	if err != nil {
		t.Fatal(err)
	}
	for _, when := range []string{"during", "after"} {
		if _, _, err := all(t, d, &Query{SQL: "FROM t"}); !strings.Contains(fmt.Sprint(err), "does not exist") {
			t.Errorf("%s another query with such a relation: got %v", when, err)
		}
		r.Close()
	}
}

func TestDeadPositions(t *testing.T) {
	d, dir := open(t)
	in := TableInput{Name: "t", Columns: []value.Column{{UniqueID: 1, Name: "file_row_number", Type: intT}}}
	var want [2]int64
	for i, step := range []int{3, 0, 7} {
		f := File{Path: filepath.Join(dir, fmt.Sprint(i)), Rows: 5000}
		if _, err := d.writeFile(t.Context(), f.Path, in.Columns, sequence([]*block.Block{numbers(5000*i, 5000)}), nil); err != nil {
			t.Fatal(err)
		}
		var dead bitmap.Bitmap
		for row := range 5000 {
			if step > 0 && row%step == 0 && row < 4000 {
				dead = dead.With(row)
			} else {
				want[(5000*i+row)/11_000] += int64(5000*i + row)
			}
		}
		f.Dead = dead
		in.Files = append(in.Files, f)
	}
	for sql, want := range map[string]int64{
		"SELECT sum(n) FROM t AS a(n)":                                    want[0] + want[1],
		"SELECT sum(n) FROM t AS a(n) WHERE n >= 11000":                   want[1],
		"SELECT sum(n) FROM t AS a(n) JOIN t AS b(m) ON n = m":            want[0] + want[1],
		"SELECT n FROM t AS a(n) WHERE n >= 10000 ORDER BY n + 1 LIMIT 1": 10_001,
	} {
		if got := single(t, d, &Query{SQL: sql, Tables: []TableInput{in}}); got != want {
			t.Errorf("%s: got %d, want %d", sql, got, want)
		}
	}
}

// codedUnits has 3,000 rows in each unit, in which "ab", "a" and a long text of the unit take turns.
// The first unit has NULL for "ab".
type codedUnits struct{ sortedRows }

func (codedUnits) ReadCoded(_ context.Context, unit int) (*block.Block, [][]int32, error) {
	b, codes := block.New([]value.Type{stringT}), make([]int32, 3000)
	for range 2500 * (unit + 1) { // more than a vector holds
		b.Col(0).AppendBytes([]byte("ab"))
	}
	if unit == 0 {
		b.Col(0).AppendNull()
	}
	for _, s := range []string{"a", fmt.Sprint("a text of unit ", unit), "of no row"} {
		b.Col(0).AppendBytes([]byte(s))
	}
	for i := range codes {
		codes[i] = int32(b.Col(0).Len() - 4 + i%3)
	}
	b.EndRows(len(codes))
	return b, [][]int32{codes}, nil
}

func TestCodedFeed(t *testing.T) {
	d, _ := open(t)
	in := TableInput{Name: "t", Columns: keyed[1:], Feed: &Feed{Units: 3, Open: func([]int) UnitReader { return codedUnits{} }}}
	for sql, want := range map[string]int64{
		"SELECT count(s) FROM t": 8000,
		"SELECT sum(n * coalesce(length(s), 100)) FROM (SELECT s, count(*) AS n FROM t GROUP BY s)": 1000*(100+2+2) + 3000*(1+16),
		"SELECT count(DISTINCT upper(s)) FROM t WHERE s <> 'a'":                                     4,
		"SELECT count(CAST(if(s LIKE 'a%', '1', s) AS INT)) FROM t":                                 8000,
	} {
		if got := single(t, d, &Query{SQL: sql, Tables: []TableInput{in}}); got != want {
			t.Errorf("%s: got %d, want %d", sql, got, want)
		}
	}
}

func TestReadAhead(t *testing.T) {
	d, _ := open(t)
	for sql, want := range map[string]int64{
		"SELECT count(*) FROM (SELECT k, lead(s) OVER () AS s FROM t) WHERE s LIKE '% ' || (k + 1)": 11_999,
		"SELECT count(*) FROM t a JOIN t b ON a.s = b.s":                                            12_000,
	} {
		var f testFeed
		in := f.input()
		in.Feed.ReadAhead(d.opts.Logger)
		if got := single(t, d, &Query{SQL: sql, Tables: []TableInput{in}}); got != want || f.open.Load() != 0 {
			t.Errorf("%s: got %d, with %d readers left open", sql, got, f.open.Load())
		}
	}
}

func TestFeedMayFilterWithoutAFreeSlot(t *testing.T) {
	d, _ := open(t, func(o *Options) { o.MaxConcurrent = 1 })
	f := testFeed{before: func(int) error {
		rows, ok := d.Passing(t.Context(), "SELECT n FROM u WHERE n % 2500 = 0 ORDER BY n DESC", "u", numberCols, []*block.Block{numbers(1, 3000), numbers(3001, 2000)})
		_, despiteError := d.Passing(t.Context(), "SELECT error('no') FROM u", "u", numberCols, []*block.Block{numbers(1, 1)})
		if !ok || despiteError || fmt.Sprint(rows) != "[2500 5000]" {
			return fmt.Errorf("got %v, %t, %t", rows, ok, despiteError)
		}
		return nil
	}}
	if got := single(t, d, &Query{SQL: "SELECT count(*) FROM t", Tables: []TableInput{f.input()}}); got != 12_000 {
		t.Errorf("got %d rows", got)
	}
}
