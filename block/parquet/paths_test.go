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

var documentColumns = []value.Column{{UniqueID: 0, Name: "k", Type: bigint, Key: true}, {UniqueID: 1, Name: "v", Type: value.Type{Kind: value.Variant}}}

// documents are rows whose keys count on from first. A nil text is NULL.
func documents(t *testing.T, first, rows int, next func() []byte) *block.Block {
	b := block.New(value.Types(documentColumns))
	for i := range rows {
		b.Col(0).AppendInt64(int64(first + i))
		if text := next(); text == nil || string(text) == "null" {
			b.Col(1).AppendNull()
		} else if err := b.Col(1).AppendText(text, &block.ConvertOptions{}); err != nil {
			t.Fatal(err)
		}
		b.EndRow()
	}
	return b
}

// checkedPaths returns the paths of a file, whose columns must have what its documents have there.
func checkedPaths(t *testing.T, data []byte) (paths []value.Path) {
	t.Helper()
	stored, found := slices.Clone(documentColumns), slices.Clone(documentColumns)
	names, err := ColumnNames(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if id, path, ok := parsePathName(name); ok {
			paths, stored = append(paths, path), append(stored, PathColumn(id, path))
			found = append(found, value.Column{UniqueID: id, Type: documentColumns[1].Type, Path: path})
		}
	}
	got, err := readAll(data, stored)
	if err != nil {
		t.Fatal(err)
	}
	want, err := got.Project(stored, found)
	if diff := blocktest.Diff(got, want); err != nil || diff != "" {
		t.Fatal(diff, err)
	}
	return paths
}

// TestPathsFollowDocuments merges files that have other paths, by copying and by sorting.
func TestPathsFollowDocuments(t *testing.T) {
	for seed := range effort.Pick[uint64](3, 10, 30) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			groupBytes, inputs := 1<<(11+r.IntN(4)), make([]Input, 1+r.IntN(3))
			var all []value.Path
			for i := range inputs {
				b := documents(t, r.IntN(2)*1000*i, r.IntN(200), blocktest.Documents(r))
				data := file(t, documentColumns, groupBytes, func(w *Writer) error {
					if r.IntN(2) == 0 {
						return w.WriteRows(b, b.SortPermutation(nil))
					}
					return w.Write(b)
				})
				all, inputs[i].Reader = append(all, checkedPaths(t, data)...), open(t, data, documentColumns)
				if dropped := r.IntN(3); dropped < 2 {
					inputs[i].Keep = func(b *block.Block, _ int) (*block.Block, error) { return b.Slice(dropped, b.Rows()), nil }
				}
			}
			slices.Sort(all)
			merged := checkedPaths(t, file(t, documentColumns, groupBytes, func(w *Writer) error { return w.Merge(t.Context(), inputs) }))
			if want := min(len(slices.Compact(all)), maxPaths); len(merged) != want {
				t.Errorf("%d paths, want %d", len(merged), want)
			}
		})
	}
}

func TestWhichPathsAreStored(t *testing.T) {
	paths := func(doc func(row int) string) []value.Path {
		row := 0
		b := documents(t, 0, 4*sampleRows, func() []byte { row++; return []byte(doc(row)) })
		return checkedPaths(t, file(t, documentColumns, 16<<20, func(w *Writer) error { return w.Write(b) }))
	}
	got := paths(func(row int) string {
		return fmt.Sprintf(`{"all":{"x":1},"turn%d":[],"own%d":1,"long":"%s","none":null}`, row%2, row, strings.Repeat("x", maxMeanBytes))
	})
	if slices.Sort(got); !slices.Equal(got, []value.Path{`"all""x"`, `"turn0"`, `"turn1"`}) {
		t.Errorf("paths %q", got)
	}
	got = paths(func(row int) string {
		doc := `{"z":1`
		for n := range 10 {
			doc += fmt.Sprintf(`,"k%d.%d":1`, n, row%11)
		}
		return doc + "}"
	})
	if len(got) != maxPaths || got[0] != `"z"` {
		t.Errorf("of too many paths %q are left", got)
	}
}
