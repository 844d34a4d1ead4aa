package rowfile_test

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/block/vector"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
)

// testFiles writes files with row groups of a megabyte.
type testFiles struct {
	*testing.T
	codec rowfile.Codec
	dir   string
	n     int
}

func newTestFiles(t *testing.T) *testFiles {
	t.Helper()
	dir := t.TempDir()
	codec := rowfile.Sized(64 << 20)
	codec.FS = vfs.Default
	return &testFiles{T: t, codec: codec, dir: dir}
}

func (t *testFiles) write(spec *rowfile.Spec) rowfile.File {
	t.n++
	path := filepath.Join(t.dir, fmt.Sprint(t.n, ".tmp"))
	info, err := t.codec.Write(t.Context(), path, spec)
	if err != nil {
		t.Fatal(err)
	}
	return rowfile.File{Path: path, Rows: info.Rows, Bytes: info.Bytes, Columns: spec.Columns}
}

func (t *testFiles) of(cols []value.Column, b *block.Block) rowfile.File {
	return t.write(&rowfile.Spec{Columns: cols, SortKey: []int{0}, Blocks: func(yield func(*block.Block, error) bool) { yield(b, nil) }})
}

func (t *testFiles) all(cols []value.Column, blocks iter.Seq2[*block.Block, error]) *block.Block {
	out, err := storagetest.Collect(cols, blocks)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// wideRows have a kilobyte each, and the keys first, first+step, …
func wideRows(cols []value.Column, n, first, step int) *block.Block {
	b := block.New(value.Types(cols))
	for i := range n {
		key := int64(first + i*step)
		b.Col(0).AppendInt64(key)
		b.Col(1).AppendBytes(fmt.Appendf(nil, "%01000d", key))
		for c := 2; c < len(cols); c++ {
			b.Col(c).AppendInt64(key % 1000 * int64(c))
		}
		b.EndRow()
	}
	return b
}

func keyedColumns(key value.Kind) []value.Column {
	cols := blocktest.Columns(value.Type{Kind: key}, value.Type{Kind: value.String})
	cols[0].Key = true
	return cols
}

// TestMergeOfManyFiles: some of an older schema, and more of them than one pass has the memory for.
func TestMergeOfManyFiles(t *testing.T) {
	const files, rows = 20, 900
	tf, cols := newTestFiles(t), keyedColumns(value.BigInt)
	spec := &rowfile.Spec{Columns: cols, SortKey: []int{0}}
	for i := range files {
		var f rowfile.Input
		if narrow := keyedColumns(value.Int); i%7 == 1 {
			f.File = tf.of(narrow, wideRows(narrow, rows, i, files))
			f.Keep = func(b *block.Block, _ int) (*block.Block, error) { return b.Project(narrow, cols) }
		} else {
			f.File = tf.of(cols, wideRows(cols, rows, i, files))
		}
		spec.Inputs = append(spec.Inputs, f)
	}
	got := tf.all(cols, tf.codec.Read(t.Context(), tf.write(spec), cols))
	if diff := blocktest.Diff(got.Gather(got.SortPermutation([]int{0})), wideRows(cols, files*rows, 0, 1)); diff != "" {
		t.Error(diff)
	}
	if left, err := os.ReadDir(tf.dir); err != nil || len(left) != files+1 {
		t.Errorf("%d files are left: %v", len(left), err)
	}
}

// TestReadSomeRows reads all rows, listed ones, and those that a DELETE leaves.
func TestReadSomeRows(t *testing.T) {
	tf, r := newTestFiles(t), rand.New(rand.NewPCG(1, 0))
	stored := slices.Concat(keyedColumns(value.Int), rowfile.AddressColumns)
	rows := wideRows(stored, 3000, -100, 3)
	for i := range rows.Rows() {
		copy(rows.Col(3).Raw(i), rows.Col(0).Raw(i)) // no address twice
	}
	file := tf.of(stored, rows)
	listed := []int32{0, 1 + r.Int32N(900), 2000 + r.Int32N(900), 2999}
	var keys []string
	addresses := map[[2]int64]bool{}
	for _, row := range listed {
		keys = append(keys, string(rows.Col(0).AppendKey(nil, int(row))))
		addresses[[2]int64{rows.Col(len(stored) - 2).Int64(int(row)), rows.Col(len(stored) - 1).Int64(int(row))}] = true
	}
	bound, _ := rows.Gather(listed[2:3]).Project(stored, stored[:1])
	cols := append(slices.Clone(stored[:2]), value.Column{UniqueID: 9, Name: "added", Type: stored[0].Type, Default: new("7")})
	for name, tt := range map[string]struct {
		rowfile.File
		rows []int32
	}{
		"all":          {rowfile.File{}, vector.All(3000)},
		"by positions": {rowfile.File{Keys: keys, Positions: []uint32{0, uint32(listed[1]), uint32(listed[2]), 2999}}, listed},
		"by addresses": {rowfile.File{Keys: keys, Addresses: addresses}, listed},
		"not deleted":  {rowfile.File{Without: []block.Predicate{{{Column: stored[0], Op: block.GreaterEqual, Values: bound}}}}, vector.All(int(listed[2]))},
	} {
		tt.Path = file.Path
		tt.Rows = file.Rows
		tt.Bytes = file.Bytes
		tt.Columns = file.Columns
		got := tf.all(cols, tf.codec.Read(t.Context(), tt.File, cols))
		want, _ := rows.Gather(tt.rows).Project(stored, cols)
		if diff := blocktest.Diff(got.Gather(got.SortPermutation([]int{0})), want); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}
