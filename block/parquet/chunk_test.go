package parquet

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/block/vector"
	"dorisgo/value"
)

// TestVectors: a chunk's vector and statistics agree with its rows, in each type and encoding.
func TestVectors(t *testing.T) {
	for seed := range uint64(600) {
		r := rand.New(rand.NewPCG(seed, 0))
		cols := blocktest.Columns(blocktest.Types[int(seed)%len(blocktest.Types)])
		b := blocktest.Random(r, cols, []int{1, 2, 128, 129, 130, 700, 700, 2000}[r.IntN(8)])
		if r.IntN(3) == 0 {
			b = b.Gather(b.SortPermutation([]int{0}))
		}
		data := file(t, cols, 16<<20, func(w *Writer) error { return w.Write(b) })
		chunk, err := open(t, data, cols).Chunk(0, &cols[0])
		if err != nil {
			t.Fatal(err)
		}
		dictionary, err := chunk.Dictionary(bytes.NewReader(data))
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		v, err := chunk.Vector(bytes.NewReader(data), dictionary)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		for _, oneIn := range []int{1, 1, 2, 100} {
			rows := slices.DeleteFunc(b.SortPermutation(nil), func(int32) bool { return r.IntN(oneIn) > 0 })
			got := block.New(b.Types())
			v.Gather(got.Col(0), rows)
			got.EndRows(len(rows))
			if diff := blocktest.Diff(got, b.Gather(rows)); diff != "" {
				t.Fatalf("seed %d: %s", seed, diff)
			}
			set := blocktest.RandomSet(r, b.Col(0))
			f, want := vector.NewFilter(set), slices.DeleteFunc(slices.Clone(rows), func(row int32) bool { return !blocktest.InSet(set, b.Col(0), int(row)) })
			if got := f.Apply(nil, v, rows); !slices.Equal(got, want) {
				t.Fatalf("seed %d: %d rows are in %s, want %d", seed, len(got), set, len(want))
			}
			for _, s := range []vector.Stats{chunk.Stats(), vector.StatsOf(b.Col(0))} {
				if f.Excludes(&s) && len(want) > 0 || f.Covers(&s) && len(want) < len(rows) || s.Exact && (!occurs(b, s.Min) || !occurs(b, s.Max)) {
					t.Fatalf("seed %d: %+v, but %d of %d rows are in %s", seed, s, len(want), len(rows), set)
				}
			}
		}
	}
}

func occurs(b *block.Block, v []byte) bool {
	return slices.ContainsFunc(vector.All(b.Rows()), func(row int32) bool { return !b.Col(0).IsNull(int(row)) && bytes.Equal(b.Col(0).Raw(int(row)), v) })
}

// TestVectorsAreCompact: a series takes a few bits for each row.
func TestVectorsAreCompact(t *testing.T) {
	const rows = 20_000
	cols := blocktest.Columns(value.Type{Kind: value.String}, value.Type{Kind: value.BigInt})
	b := block.New(value.Types(cols))
	for i := range rows {
		b.Col(0).AppendBytes([]byte{'a' + byte(i/999)})
		b.Col(1).AppendInt64(int64(1000*i + i%2))
		b.EndRow()
	}
	data := file(t, cols, 16<<20, func(w *Writer) error { return w.Write(b) })
	for i := range cols {
		chunk, _ := open(t, data, cols).Chunk(0, &cols[i])
		dictionary, _ := chunk.Dictionary(bytes.NewReader(data))
		v, err := chunk.Vector(bytes.NewReader(data), dictionary)
		if err != nil || v.MemSize() > rows/2 {
			t.Errorf("column %d takes more than 4 bits a row, or %v", i, err)
		}
	}
}

// FuzzPageIndexes: a page that is accepted can be read.
func FuzzPageIndexes(f *testing.F) {
	const rows = 300
	numbers := make([]int32, rows)
	for i := range numbers {
		numbers[i] = int32(i / 100)
	}
	packed, _ := deltas.EncodeInt32(nil, numbers)
	coded, _ := indexes.EncodeInt32(nil, numbers)
	for _, page := range [][]byte{packed, coded} {
		for n := range len(page) + 1 {
			f.Add(page[:n])
		}
	}
	f.Fuzz(func(t *testing.T, page []byte) {
		if p := indexDeltas(page, rows, 4); p != nil {
			p.Pick(make([]int64, rows), vector.All(rows))
		}
		if ends, codes := runsOf(page, rows, 3); ends != nil && (ends[len(ends)-1] != rows || slices.Max(codes) > 2) {
			t.Errorf("the runs end at %d, with the codes %d", ends, codes)
		}
	})
}
