package duck

import (
	"bytes"
	"fmt"
	"iter"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/value"
)

// texts is a block for each key, with a text of the given size that begins with it.
func texts(keys []int, size int) iter.Seq2[*block.Block, error] {
	rest := strings.Repeat("x", size-8)
	return func(yield func(*block.Block, error) bool) {
		for _, k := range keys {
			if !yield(strings2(1, func(int) (int64, string) { return int64(k), fmt.Sprintf("%08d", k) + rest }), nil) {
				return
			}
		}
	}
}

// TestWideRows writes, merges, folds and reads twice as much as the engine may hold, in
// fewer rows than one of its chunks has.
func TestWideRows(t *testing.T) {
	const rows, size = 128, 256 << 10
	d, dir := open(t, func(o *Options) { o.MemoryLimitBytes, o.Threads, o.MaxConcurrent = 16<<20, 1, 1 })
	cols := slices.Clone(keyed)
	cols[0].Key, cols[0].Aggregation, cols[1].Aggregation = true, value.Group, value.Replace
	keys := rand.New(rand.NewPCG(1, 2)).Perm(rows)
	var files []File
	var runs []Run
	for i, half := range [][]int{keys[:rows/2], keys[rows/2:]} {
		f := File{Path: filepath.Join(dir, fmt.Sprint(i)), Rows: rows / 2}
		if _, err := d.writeFile(t.Context(), f.Path, cols, texts(half, size), nil); err != nil {
			t.Fatal(err)
		}
		files, runs = append(files, f), append(runs, Run{File: f, Bytes: rows / 2 * size})
	}
	for name, write := range map[string]func(path string) (parquet.Info, error){
		"merge": func(path string) (parquet.Info, error) {
			return d.mergeFile(t.Context(), path, TableInput{Columns: cols, Files: files}, []int{0})
		},
		"fold": func(path string) (parquet.Info, error) { return d.foldFile(t.Context(), path, cols, runs) },
	} {
		f := File{Path: filepath.Join(dir, name), Rows: rows, RowBytes: rows * size}
		if info, err := write(f.Path); err != nil || info.Rows != rows {
			t.Fatalf("%s: %+v, %v", name, info, err)
		}
		next := int64(0)
		for b, err := range d.Blocks(t.Context(), &Query{SQL: "FROM t WHERE k % 1000 >= 0", Tables: []TableInput{{Name: "t", Columns: cols, Files: []File{f}}}}) {
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			for i := range b.Rows() {
				if s := b.Col(1).Raw(i); b.Col(0).Int64(i) != next || len(s) != size || !bytes.HasPrefix(s, fmt.Appendf(nil, "%08d", next)) {
					t.Fatalf("%s: row %d is %d, %.10s", name, next, b.Col(0).Int64(i), s)
				}
				next++
			}
		}
		if next != rows {
			t.Errorf("%s: %d rows were read", name, next)
		}
	}
}

func TestResultsAreCutByBytes(t *testing.T) {
	d, _ := open(t)
	next := int64(0)
	for b, err := range d.Blocks(t.Context(), &Query{SQL: "SELECT i, CASE WHEN i % 3 > 0 THEN repeat('x', 100000) END FROM range(200) t(i)"}) {
		if err != nil || b.Bytes() > resultBytes+4096 {
			t.Fatalf("%v, or a block is too large", err)
		}
		for i := range b.Rows() {
			if b.Col(0).Int64(i) != next || b.Col(1).IsNull(i) != (next%3 == 0) {
				t.Fatalf("row %d is wrong", next)
			}
			next++
		}
	}
	if next != 200 {
		t.Errorf("%d rows", next)
	}
}

// Merges fold in Go. Here they sort on disk, each key spans pieces, and later runs have lower ranks too.
func TestMergesFoldAsQueriesDo(t *testing.T) {
	d, dir := open(t, func(o *Options) { o.MemoryLimitBytes = 64 << 20 })
	cols := []value.Column{
		foldKey,
		{UniqueID: 1, Name: "sum", Type: bigT, Aggregation: value.Sum},
		{UniqueID: 2, Name: "last", Type: stringT, Nullable: true, Aggregation: value.Replace},
		{UniqueID: 3, Name: "known", Type: stringT, Nullable: true, Aggregation: value.ReplaceIfNotNull},
	}
	rng := rand.New(rand.NewPCG(5, 6))
	var runs []Run
	for _, rank := range []int64{2, 5, 5, 3} {
		b := block.New(value.Types(cols))
		for range 800 {
			b.Col(0).AppendInt64(rng.Int64N(3))
			b.Col(1).AppendInt64(rng.Int64N(1000))
			b.Col(2).AppendBytes(fmt.Appendf(nil, "%04000d", rng.Int64()))
			if rng.IntN(200) > 0 {
				b.Col(3).AppendNull()
			} else {
				b.Col(3).AppendBytes(fmt.Append(nil, rng.Int64()))
			}
			b.EndRow()
		}
		runs = append(runs, Run{Rows: b, Columns: cols, Rank: rank})
	}
	file := File{Path: filepath.Join(dir, "load")}
	if _, err := d.writeFile(t.Context(), file.Path, cols, sequence([]*block.Block{runs[1].Rows}), nil); err != nil {
		t.Fatal(err)
	}
	runs[1].Rows, runs[1].File = nil, file
	selected := func(runs ...Run) *block.Block {
		in := TableInput{Name: "t", Columns: cols, Keys: cols[:1], Runs: runs}
		return mustAll(t, d, &Query{SQL: "FROM t ORDER BY 1", Tables: []TableInput{in}, Types: value.Types(cols)})
	}
	merged := func(runs ...Run) Run {
		path := filepath.Join(dir, fmt.Sprint(len(runs), runs[0].Rank))
		if _, err := d.foldFile(t.Context(), path, cols, runs); err != nil {
			t.Fatal(err)
		}
		return Run{File: File{Path: path}}
	}
	want := selected(runs...)
	equal(t, "at once", selected(merged(runs...)), want)
	equal(t, "in two steps", selected(merged(merged(runs[:3]...), runs[3])), want)
}

func TestDefaultWithNUL(t *testing.T) {
	d, dir := open(t)
	path := filepath.Join(dir, "a")
	if _, err := d.writeFile(t.Context(), path, numberCols, sequence([]*block.Block{numbers(0, 1)}), nil); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"\x00", "a\x00'b", `\0`} {
		cols := []value.Column{{UniqueID: 2, Name: "s", Type: stringT, Default: &text}}
		got := mustAll(t, d, &Query{SQL: "FROM t", Tables: []TableInput{{Name: "t", Columns: cols, Files: []File{{Path: path}}}}})
		if string(got.Col(0).Raw(0)) != text {
			t.Errorf("got %q, want %q", got.Col(0).Raw(0), text)
		}
	}
}
