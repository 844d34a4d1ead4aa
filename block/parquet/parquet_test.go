package parquet

import (
	"bytes"
	"errors"
	"flag"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/doriserr"
	"dorisgo/value"
)

// DuckDB and Arrow read what is written here in package duck (FuzzParquet).

var update = flag.Bool("update", false, "write the golden file if there is none")

func file(t testing.TB, cols []value.Column, groupBytes int, write func(*Writer) error) []byte {
	t.Helper()
	var out bytes.Buffer
	w := NewWriter(&out, cols, groupBytes)
	err := write(w)
	info, closed := w.Close()
	if err := errors.Join(err, closed); err != nil || info.Bytes != int64(out.Len()) {
		t.Fatalf("%d bytes of %d: %v", info.Bytes, out.Len(), err)
	}
	return out.Bytes()
}

func open(t testing.TB, data []byte, cols []value.Column) *Reader {
	t.Helper()
	r, err := Open(bytes.NewReader(data), int64(len(data)), cols)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func readAll(data []byte, cols []value.Column) (*block.Block, error) {
	r, err := Open(bytes.NewReader(data), int64(len(data)), cols)
	if err != nil {
		return nil, err
	}
	all := block.New(value.Types(cols))
	for b, err := range r.All(cols) {
		if err != nil {
			return nil, err
		}
		all.AppendBlock(b)
	}
	return all, nil
}

func TestRoundTrip(t *testing.T) {
	cols := blocktest.Columns(blocktest.Types...)
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 0))
		b, groupBytes := blocktest.Random(r, cols, r.IntN(1<<r.IntN(12))), 1<<(12+r.IntN(9))
		order := b.SortPermutation([]int{r.IntN(len(cols))})
		data := file(t, cols, groupBytes, func(w *Writer) error {
			half := r.IntN(b.Rows() + 1)
			return errors.Join(w.Write(b.Slice(0, half)), w.Write(b.Slice(half, b.Rows())), w.WriteRows(b, order))
		})
		b.AppendBlock(b.Gather(order))
		got, err := readAll(data, cols)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if diff := blocktest.Diff(got, b); diff != "" {
			t.Fatalf("seed %d: %s", seed, diff)
		}
		for _, g := range open(t, data, cols).Groups() {
			if g.Bytes > groupBytes && g.Rows > 1 {
				t.Fatalf("seed %d: a row group of %d bytes, more than %d", seed, g.Bytes, groupBytes)
			}
		}
	}
}

func TestReadRows(t *testing.T) {
	cols := blocktest.Columns(blocktest.Types...)
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 0))
		b := blocktest.Random(r, cols, 1+r.IntN(1<<r.IntN(10)))
		in := open(t, file(t, cols, 1<<20, func(w *Writer) error { return w.Write(b) }), cols)
		got := block.New(value.Types(cols))
		for _, oneIn := range []int{1, 2, 50} {
			rows := []int32{}
			for row := range int32(in.Groups()[0].Rows) {
				if r.IntN(oneIn) == 0 {
					rows = append(rows, row)
				}
			}
			if err := in.ReadRows(got, 0, cols, rows); err != nil {
				t.Fatalf("seed %d, rows %v: %v", seed, rows, err)
			}
			if diff := blocktest.Diff(got, b.Gather(rows)); diff != "" {
				t.Fatalf("seed %d, rows %v: %s", seed, rows, diff)
			}
		}
	}
}

func sample() ([]value.Column, *block.Block) {
	cols := blocktest.Columns(slices.Concat(blocktest.Types, blocktest.Types)...)
	cols[0].Key = true
	return cols, blocktest.Random(rand.New(rand.NewPCG(1, 0)), cols, 70)
}

// TestGolden reads a file that an earlier build wrote, and compares it with its rows in the block codec.
func TestGolden(t *testing.T) {
	const name = "testdata/version1"
	cols, b := sample()
	if _, err := os.Stat(name + ".parquet"); err != nil && *update {
		data := file(t, cols, 1<<20, func(w *Writer) error { return w.Write(b) })
		if err := errors.Join(os.WriteFile(name+".parquet", data, 0o644), os.WriteFile(name+".block", block.AppendEncoded(nil, b), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	data, err := os.ReadFile(name + ".parquet")
	want, err2 := os.ReadFile(name + ".block")
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	if got, err := readAll(data, cols); err != nil || !bytes.Equal(block.AppendEncoded(nil, got), want) {
		t.Errorf("the rows differ: %v", err)
	}
}

// TestDamagedPagesAreNoticed flips a bit in each of the bytes before the footer.
func TestDamagedPagesAreNoticed(t *testing.T) {
	cols := blocktest.Columns(value.Type{Kind: value.Int}, value.Type{Kind: value.String})
	b := blocktest.Random(rand.New(rand.NewPCG(2, 0)), cols, 40)
	data := file(t, cols, 1<<20, func(w *Writer) error { return w.Write(b) })
	for at := range bytes.Index(data, []byte("rowset")) - 8 {
		data[at] ^= 1 << (at % 8)
		if got, err := readAll(data, cols); err == nil && blocktest.Diff(got, b) != "" {
			t.Errorf("byte %d: %s", at, blocktest.Diff(got, b))
		} else if err != nil && !doriserr.Is(err, doriserr.Corrupt) {
			t.Errorf("byte %d: %v", at, err)
		}
		data[at] ^= 1 << (at % 8)
	}
}

// FuzzDamage changes or cuts a file anywhere. Reading may fail, but not panic.
func FuzzDamage(f *testing.F) {
	cols, b := sample()
	data := file(f, cols, 1<<20, func(w *Writer) error { return w.Write(b) })
	for back := 1; back < 3500; back += 13 {
		f.Add(uint16(back), byte(back*7), back%50 == 0)
	}
	f.Fuzz(func(_ *testing.T, back uint16, to byte, cut bool) {
		damaged, at := slices.Clone(data), len(data)-1-int(back)%len(data)
		if damaged[at] = to; cut {
			damaged = damaged[:at]
		}
		_, _ = readAll(damaged, cols)
	})
}

type fullDisk struct{ room int }

func (d *fullDisk) Write(p []byte) (int, error) {
	if d.room -= len(p); d.room < 0 {
		return 0, io.ErrShortWrite
	}
	return len(p), nil
}

func TestWriterKeepsItsFirstError(t *testing.T) {
	cols, b := sample()
	for name, tt := range map[string]struct {
		out  io.Writer
		cols []value.Column
	}{
		"a full disk":   {&fullDisk{100}, cols},
		"fewer columns": {io.Discard, cols[1:]},
		"other types":   {io.Discard, append(slices.Clone(cols[1:]), cols[0])},
	} {
		w := NewWriter(tt.out, tt.cols, 1<<20)
		_ = w.Write(b)
		if _, err := w.Close(); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
