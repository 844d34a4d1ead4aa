package parquet

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/test/effort"
	"dorisgo/value"
)

var bigint = value.Type{Kind: value.BigInt}

// numbered gives sorted rows one more column, which counts on from first.
func numbered(b *block.Block, keys []int, first int) *block.Block {
	numbers := block.New([]value.Type{bigint})
	for i := range b.Rows() {
		numbers.Col(0).AppendInt64(int64(first + i))
	}
	return b.Gather(b.SortPermutation(keys)).Beside(numbers)
}

// TestMergeModel: a merge has the rows that were kept, and each row group is in stable order.
func TestMergeModel(t *testing.T) {
	for seed := range effort.Pick[uint64](10, 50, 200) {
		r := rand.New(rand.NewPCG(seed, 0))
		pick := func() value.Type { return blocktest.Types[r.IntN(len(blocktest.Types))] }
		cols, keys := blocktest.Columns(pick(), pick(), pick(), bigint), []int{0, 1}[:r.IntN(3)]
		keys = slices.DeleteFunc(keys, func(k int) bool { return cols[k].Type.Kind == value.Float || cols[k].Type.Kind == value.Double })
		for _, k := range keys {
			cols[k].Key = true
		}
		groupBytes, want, next := 1<<(9+r.IntN(5)), block.New(value.Types(cols)), 0
		inputs := make([]Input, 1+r.IntN(6))
		for i := range inputs {
			b := numbered(blocktest.Random(r, cols[:3], r.IntN(300)), keys, next)
			first, every := next, []int{0, 0, 1, 7, 150}[r.IntN(5)]
			next += b.Rows()
			inputs[i].Reader = open(t, file(t, cols, groupBytes, func(w *Writer) error { return w.Write(b) }), cols)
			if every > 0 {
				inputs[i].Keep = func(b *block.Block, position int) (*block.Block, error) {
					if b.Rows() > 0 && b.Col(3).Int64(0) != int64(first+position) {
						return nil, errors.New("the position is wrong")
					}
					return b.Gather(slices.DeleteFunc(b.SortPermutation(nil), func(i int32) bool { return (position+int(i))%every == 0 })), nil
				}
				b, _ = inputs[i].Keep(b, 0)
			}
			want.AppendBlock(b)
		}
		merged := open(t, file(t, cols, groupBytes, func(w *Writer) error { return w.Merge(t.Context(), inputs) }), cols)
		got, group := block.New(value.Types(cols)), 0
		for b, err := range merged.All(cols) {
			if err != nil || !slices.IsSorted(b.SortPermutation(append(slices.Clone(keys), 3))) {
				t.Fatalf("seed %d: row group %d is not sorted: %v", seed, group, err)
			}
			if g := merged.Groups()[group]; g.Low != string(b.AppendKey(nil, keys, 0)) || g.High != string(b.AppendKey(nil, keys, b.Rows()-1)) {
				t.Fatalf("seed %d: row group %d has other keys than its summary", seed, group)
			}
			got.AppendBlock(b)
			group++
		}
		if diff := blocktest.Diff(got.Gather(got.SortPermutation([]int{3})), want); diff != "" {
			t.Fatalf("seed %d: %s", seed, diff)
		}
	}
}

// TestWhatAMergeCopies: each of 8 files has 4 row groups of 100 rows.
func TestWhatAMergeCopies(t *testing.T) {
	const groupBytes = 850
	cols := blocktest.Columns(bigint)
	cols[0].Key = true
	for _, tt := range []struct {
		name         string
		key          func(file, row int) int
		copied, held int
	}{
		{"rising keys", func(f, i int) int { return 400*f + i }, 32, 0},
		{"falling keys", func(f, i int) int { return -400*f + i }, 32, 0},
		{"files that overlap at their ends", func(f, i int) int { return 390*f + i }, 32, 0},
		{"one key", func(int, int) int { return 7 }, 32, 0},
		{"keys that take turns", func(f, i int) int { return 8*i + f }, 0, 8},
		{"a late row in the last file", func(f, i int) int {
			if f == 7 && i == 0 {
				return -1
			}
			return 400*f + i
		}, 31, 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inputs := make([]Input, 8)
			for f := range inputs {
				b := block.New(value.Types(cols))
				for i := range 400 {
					b.Col(0).AppendInt64(int64(tt.key(f, i)))
					b.EndRow()
				}
				inputs[f].Reader = open(t, file(t, cols, groupBytes+10, func(w *Writer) error { return w.WriteRows(b, b.SortPermutation(nil)) }), cols)
			}
			parts, memory := NewWriter(io.Discard, cols, groupBytes).plan(inputs)
			copied := len(slices.DeleteFunc(parts, func(p *part) bool { return !p.copied }))
			if copied != tt.copied || memory != 800*tt.held {
				t.Errorf("%d row groups are copied and %d bytes held, want %d and %d", copied, memory, tt.copied, 800*tt.held)
			}
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			if err := NewWriter(io.Discard, cols, groupBytes).Merge(ctx, inputs); !errors.Is(err, context.Canceled) {
				t.Errorf("after the end of the context: %v", err)
			}
		})
	}
}
