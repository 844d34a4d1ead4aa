package parquet

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"dorisgo/block"
	"dorisgo/value"
)

// Rows that a sort has scattered over a large block give the same file as rows that lie in order.
func TestScatteredRows(t *testing.T) {
	cols := []value.Column{
		{UniqueID: 1, Name: "n", Key: true, Type: value.Type{Kind: value.Int}},
		{UniqueID: 2, Name: "text", Key: true, Type: value.Type{Kind: value.String}},
	}
	b, rng := block.New(value.Types(cols)), rand.New(rand.NewPCG(1, 0))
	for i := range 10_000 {
		b.Col(0).AppendInt64(rng.Int64N(100) - 50)
		if i%9 == 0 {
			b.Col(1).AppendNull()
		} else {
			b.Col(1).AppendBytes(bytes.Repeat(fmt.Append(nil, rng.Int()), i%10))
		}
		b.EndRow()
	}
	keys := []int{0, 1}
	sorted := b.Gather(b.SortPermutation(keys))
	var files [2]bytes.Buffer
	for i, rows := range []*block.Block{b, sorted} {
		w := NewWriter(&files[i], cols, 16<<20)
		err := w.WriteRows(rows, rows.SortPermutation(keys))
		_, closed := w.Close()
		if err := errors.Join(err, closed); err != nil {
			t.Fatal(err)
		}
		if g := w.groups[0]; g.Low != string(sorted.AppendKey(nil, keys, 0)) || g.High != string(sorted.AppendKey(nil, keys, b.Rows()-1)) {
			t.Errorf("the keys are said to go from %x to %x", g.Low, g.High)
		}
	}
	if !bytes.Equal(files[0].Bytes(), files[1].Bytes()) {
		t.Error("the files differ")
	}
}
