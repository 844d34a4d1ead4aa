package parquet

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/test/effort"
	"dorisgo/value"
)

func inputOf(t testing.TB, cols []value.Column, groupBytes int, b *block.Block) Input {
	return Input{Reader: open(t, file(t, cols, groupBytes, func(w *Writer) error { return w.Write(b) }), cols)}
}

func regrouped(t testing.TB, cols []value.Column, groupBytes int, key SeriesKey, inputs ...Input) []byte {
	return file(t, cols, groupBytes, func(w *Writer) error { return w.Regroup(t.Context(), inputs, key) })
}

// TestRegroupModel: the file has the rows that were kept, in row groups that their summaries describe.
func TestRegroupModel(t *testing.T) {
	effort.Needs(t, effort.Usual)
	for seed := range uint64(80) {
		r := rand.New(rand.NewPCG(seed, 0))
		pick := func() value.Type {
			return blocktest.Types[min(r.IntN(2*len(blocktest.Types)), len(blocktest.Types)-1)]
		}
		cols, key := blocktest.Columns(pick(), bigint, pick(), pick(), pick(), bigint), SeriesKey{0, 3, 99, 2, 1}[r.IntN(4):]
		keys := slices.DeleteFunc([]int{0, 1}[:r.IntN(3)], func(k int) bool { return cols[k].Type.Kind == value.Float || cols[k].Type.Kind == value.Double })
		for _, k := range keys {
			cols[k].Key = true
		}
		groupBytes, want := 1<<(11+r.IntN(6)), block.New(value.Types(cols))
		inputs := make([]Input, 1+r.IntN(4))
		for i := range inputs {
			b, every := numbered(blocktest.Random(r, cols[:5], r.IntN(300)), keys, 300*i), []int64{0, 0, 0, 1, 7}[r.IntN(5)]
			inputs[i] = inputOf(t, cols, groupBytes, b)
			if r.IntN(2) == 0 {
				inputs[i].Reader = open(t, regrouped(t, cols, groupBytes, key, inputs[i]), cols)
			}
			if every > 0 {
				inputs[i].Keep = func(b *block.Block, _ int) (*block.Block, error) {
					return b.Where(func(row int) bool { return b.Col(5).Int64(row)%every != 0 }), nil
				}
				b, _ = inputs[i].Keep(b, 0)
			}
			want.AppendBlock(b)
		}
		merged, got := open(t, regrouped(t, cols, groupBytes, key, inputs...), cols), block.New(value.Types(cols))
		for n, g := range merged.Groups() {
			b := block.New(value.Types(cols))
			if err := merged.ReadGroup(b, n, cols); err != nil || g.Rows > 1 && g.Bytes > groupBytes+4*len(cols) {
				t.Fatalf("seed %d: row group %d has %d bytes: %v", seed, n, g.Bytes, err)
			}
			for row := range b.Rows() {
				if k := string(b.AppendKey(nil, keys, row)); k < g.Low || k > g.High {
					t.Fatalf("seed %d: row group %d has a key outside of its bounds", seed, n)
				}
			}
			got.AppendBlock(b)
		}
		if diff := blocktest.Diff(got.Gather(got.SortPermutation([]int{5})), want); diff != "" || merged.SortedBy(cols) || !merged.BoundedBy(cols) {
			t.Fatalf("seed %d: the sort key is %q; %s", seed, merged.sortKey, diff)
		}
	}
}

// points has a time, some tags and some fields, for series that report in turn. An empty tag is NULL.
func points(series, ticks, fields int, tags func(series, tick int) []string) ([]value.Column, SeriesKey, *block.Block) {
	n := len(tags(0, 0))
	cols := blocktest.Columns(slices.Concat([]value.Type{bigint}, slices.Repeat([]value.Type{{Kind: value.String}}, n), slices.Repeat([]value.Type{bigint}, fields))...)
	cols[0].Key = true
	b, r := block.New(value.Types(cols)), rand.New(rand.NewPCG(1, 0))
	for row := range series * ticks {
		b.Col(0).AppendInt64(int64(row/series) * 1e7)
		for i, text := range tags(row%series, row/series) {
			if text == "" {
				b.Col(1 + i).AppendNull()
			} else {
				b.Col(1 + i).AppendBytes([]byte(text))
			}
		}
		for i := range fields {
			b.Col(1 + n + i).AppendInt64(r.Int64N(100))
		}
		b.EndRow()
	}
	return cols, append(block.RowNumbers(n + 1)[1:], 0), b
}

// worstShare is the largest share of a file's rows that lies in the row groups with one value of a column.
func worstShare(t *testing.T, r *Reader, column int) (share float64) {
	rows := map[string]int{}
	for b, err := range r.All(r.cols[column : column+1]) {
		if err != nil {
			t.Fatal(err)
		}
		seen := map[string]bool{"": true}
		for row := range b.Rows() {
			if v := string(b.Col(0).Raw(row)); !seen[v] {
				seen[v], rows[v] = true, rows[v]+b.Rows()
				share = max(share, float64(rows[v])/float64(r.footer.Rows))
			}
		}
	}
	return share
}

func TestConditionsLeaveFewRowGroups(t *testing.T) {
	effort.Needs(t, effort.Usual)
	long := func(n int) string { return fmt.Sprint(strings.Repeat("x", 110), n) }
	for name, c := range map[string]struct {
		tags func(series, tick int) []string
		// shares are the worst for the time and for each tag.
		shares []float64
	}{
		"the host first":   {func(s, _ int) []string { return []string{long(s), long(s % 7)} }, []float64{0.51, 0.07, 1}},
		"the host last":    {func(s, _ int) []string { return []string{long(s % 7), long(s)} }, []float64{0.51, 1, 0.07}},
		"independent tags": {func(s, _ int) []string { return []string{long(s % 16), long(s / 16)} }, []float64{0.51, 0.35, 0.35}},
		"an id of the row": {func(s, tick int) []string { return []string{long(1000*tick + s), long(s)} }, []float64{0.51, 1, 0.07}},
		"a later tag":      {func(s, tick int) []string { return []string{long(0), strings.Repeat(long(s), min(tick/5, 1))} }, []float64{0.55, 1, 0.08}},
	} {
		const groupBytes = 64 << 10
		cols, key, b := points(256, 32, 2, c.tags)
		var inputs []Input
		for from := 0; from < b.Rows(); from += 128 {
			inputs = append(inputs, inputOf(t, cols, groupBytes, b.Slice(from, from+128)))
		}
		data := regrouped(t, cols, groupBytes, key, inputs...)
		r := open(t, data, cols)
		for column, most := range c.shares {
			if got := worstShare(t, r, column); got > most {
				t.Errorf("%s: a value of column %d needs %.2f of the rows, want at most %.2f", name, column, got, most)
			}
		}
		if !bytes.Equal(regrouped(t, cols, groupBytes, SeriesKey{3, 0}, Input{Reader: r}), data) {
			t.Errorf("%s: finished slices were not copied", name)
		}
	}
}

// A slice is held in memory. Its size shows in how many points of a series lie together.
func TestAddedColumnsMakeShorterSlices(t *testing.T) {
	cols, key, b := points(32, 32, 1, func(s, _ int) []string { return []string{fmt.Sprint(s)} })
	wide := append(slices.Clip(cols), value.Column{UniqueID: 9, Name: "added", Type: cols[1].Type, Default: new(strings.Repeat("x", 2000))})
	in := inputOf(t, cols, 1<<10, b)
	in.Keep = func(b *block.Block, _ int) (*block.Block, error) { return b.Project(cols, wide) }
	got, err := readAll(regrouped(t, wide, 16<<10, key, in), wide)
	if err != nil || got.Rows() != b.Rows() {
		t.Fatal(got.Rows(), err)
	}
	if bytes.Equal(got.Col(1).Raw(0), got.Col(1).Raw(16)) {
		t.Errorf("a slice has more than half of the rows, which fill eight")
	}
}

func TestSeriesAreInTheOrderOfTime(t *testing.T) {
	cols, key, b := points(300, 10, 1, func(s, _ int) []string { return []string{fmt.Sprint(s % 3), fmt.Sprint(s)} })
	got, err := readAll(regrouped(t, cols, 1<<20, key, inputOf(t, cols, 1<<20, b.Slice(1000, 3000)), inputOf(t, cols, 1<<20, b.Slice(0, 1000))), cols)
	if diff := blocktest.Diff(got, b.Gather(b.SortPermutation([]int{2, 0}))); err != nil || diff != "" {
		t.Error(diff, err)
	}
}

func TestRegroupWritesPathsAndFilters(t *testing.T) {
	n := 0
	docs := documents(t, 0, 500, func() []byte { n++; return fmt.Appendf(nil, `{"host":"h%d"}`, n%20) })
	if paths := checkedPaths(t, regrouped(t, documentColumns, 4<<10, SeriesKey{1, 0}, inputOf(t, documentColumns, 4<<10, docs))); len(paths) != 1 {
		t.Errorf("the paths are %v", paths)
	}
	checkFilters(t, file(t, logColumns, 4<<10, func(w *Writer) error {
		w.FilterWords(logFields)
		return w.Regroup(t.Context(), []Input{{Reader: open(t, logFile(t, nil, 0, 500, 1, 4<<10), logColumns)}}, SeriesKey{2, 1})
	}))
}
