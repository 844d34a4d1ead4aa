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

func TestZones(t *testing.T) {
	r, values := rand.New(rand.NewPCG(1, 0)), block.New([]value.Type{{Kind: value.Int}}).Col(0)
	for n := int64(0); values.Len() < minZones*zoneRows+50; n += r.Int64N(7) - 3 {
		values.AppendInt64(n)
	}
	values.AppendNull()
	vectors := []*Vector{Plain(values), Coded(Plain(values), All(values.Len()))}
	for i := range 200 {
		v := vectors[i%2]
		set := blocktest.RandomSet(r, values)
		rows := slices.DeleteFunc(slices.Clone(All(v.rows)), func(int32) bool { return r.IntN(4) < i%3 })
		want := slices.DeleteFunc(slices.Clone(rows), func(row int32) bool { return !blocktest.InSet(set, values, int(row)) })
		if got := NewFilter(set).Apply(rows, v, rows); !slices.Equal(got, want) {
			t.Fatalf("%d rows are in %s, want %d", len(got), set, len(want))
		}
	}
	if vectors[0].zones.Load() == nil || vectors[1].zones.Load() == nil {
		t.Error("no search has used zones")
	}
}
