package parquet

import (
	"io"
	"math/rand/v2"
	"testing"

	"dorisgo/block"
	"dorisgo/value"
)

// Whether distinct integers get a dictionary must not depend on their number, or a file could grow by losing rows.
func TestFewerRowsTakeLessSpace(t *testing.T) {
	cols := []value.Column{{Name: "id", Type: value.Type{Kind: value.BigInt}}}
	for _, width := range []int{32, 48, 62} {
		rng, b, before := rand.New(rand.NewPCG(1, 2)), block.New(value.Types(cols)), int64(0)
		for rows := 500; rows < 40_000; rows += rows / 16 {
			for b.Rows() < rows {
				b.Col(0).AppendInt64(rng.Int64N(1 << width))
				b.EndRow()
			}
			w := NewWriter(io.Discard, cols, 1<<20)
			_ = w.Write(b) // Close has the error
			info, err := w.Close()
			if err != nil || info.Bytes < before {
				t.Fatalf("%d integers of %d bits take %d bytes, and fewer took %d: %v", rows, width, info.Bytes, before, err)
			}
			before = info.Bytes
		}
	}
}
