package vector

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/value"
)

// TestCodes tries each way of keeping codes. Package parquet tests the vectors of all types.
func TestCodes(t *testing.T) {
	for _, tc := range []struct{ distinct, run int }{{3, 1}, {256, 1}, {257, 1}, {2000, 1}, {2000, 40}} {
		r, types := rand.New(rand.NewPCG(1, 0)), []value.Type{{Kind: value.String}}
		dictionary, want := block.New(types).Col(0), block.New(types).Col(0)
		for i := range tc.distinct - 1 {
			dictionary.AppendBytes(fmt.Append(nil, "host_", i))
		}
		dictionary.AppendNull()
		var codes []int32
		for len(codes) < 3000 {
			codes = append(codes, slices.Repeat([]int32{r.Int32N(int32(tc.distinct))}, tc.run)...)
		}
		want.Gather(dictionary, codes)
		v, all := Coded(Plain(dictionary), codes), All(len(codes))
		if ends, _ := v.Runs(); (ends != nil) != (tc.run > 1) || !slices.Equal(v.Codes(nil, all), codes) {
			t.Fatalf("%+v: the codes differ, or are kept as %d runs", tc, len(ends))
		}
		for range 40 {
			set := blocktest.RandomSet(r, want)
			rows := slices.DeleteFunc(slices.Clone(all), func(row int32) bool { return !blocktest.InSet(set, want, int(row)) })
			if got := NewFilter(set).Apply(nil, v, all); !slices.Equal(got, rows) {
				t.Fatalf("%+v: %d rows are in %s, want %d", tc, len(got), set, len(rows))
			}
		}
		if tc.distinct > rare && (v.dictionary.index.Load() == nil || tc.run == 1 && v.index.Load() == nil) {
			t.Errorf("%+v: no search has used an index", tc)
		}
	}
}
