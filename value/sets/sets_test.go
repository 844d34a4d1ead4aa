package sets

import (
	"bytes"
	"encoding/base64"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"dorisgo/value"
)

func bitmapOf(members ...uint64) *Bitmap {
	b := new(Bitmap)
	for _, m := range members {
		b.Insert(m)
	}
	return b
}

func series(first, step uint64, n int) (members []uint64) {
	for i := range uint64(n) {
		members = append(members, first+i*step)
	}
	return members
}

// sketchOf has the hashes of the numbers from first to before end.
func sketchOf(first, end int) *HLL {
	h, hash := new(HLL), Makers["hll_hash"].member
	var text []byte
	for i := first; i < end; i++ {
		text = strconv.AppendInt(text[:0], int64(i), 10)
		member, _ := hash(text)
		h.insert(member)
	}
	return h
}

func textOf(a Accumulator) string { return string(a.AppendTo(nil)) }

func add(t *testing.T, to, from Accumulator) {
	t.Helper()
	if err := to.Add(from.AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
}

// golden has each layout of version 1. A long text is given by its start and its CRC-32.
var golden = []struct {
	set   Accumulator
	start string
	sum   uint32
}{
	{bitmapOf(), "AA==", 0},
	{bitmapOf(1), "AQEAAAA=", 0},
	{bitmapOf(math.MaxUint64), "A///////////", 0},
	{bitmapOf(9999999, 1), "BQIBAAAAAAAAAH+WmAAAAAAA", 0},
	{bitmapOf(series(1, 1, 100)...), "AjswAAABAABjAAEAAQBjAA==", 0},
	{bitmapOf(series(0, 1<<40, 33)...), "CiEA", 0xc940c8d9},
	{bitmapOf(series(0, 7, 10000)...), "Ajow", 0x5e71ca06},
	{bitmapOf(series(1<<32-50, 3, 40)...), "BAIA", 0xd7105ddd},
	{sketchOf(0, 0), "AA==", 0},
	{sketchOf(1e9, 1e9+160), "AaDU", 0x1746b667},
	{sketchOf(0, 161), "AqEA", 0x20866918},
	{sketchOf(0, 9000), "AwAC", 0x641f4a9},
}

func TestGolden(t *testing.T) {
	for i, c := range golden {
		got := c.set.AppendTo(nil)
		if sum := crc32.ChecksumIEEE(got); string(got) != c.start && (!bytes.HasPrefix(got, []byte(c.start)) || sum != c.sum) {
			t.Errorf("value %d is %.40s with the sum %#x, want %s and %#x", i, got, sum, c.start, c.sum)
		}
	}
	// The results of the hashes are those that Doris' manual shows.
	for call, want := range map[[2]string]string{
		{"bitmap_hash", "hello"}:   textOf(bitmapOf(1321743225)),
		{"bitmap_hash64", "hello"}: textOf(bitmapOf(15231136565543391023)),
		{"hll_hash", "abc"}:        "AQEC5XSzrpDsdw==",
		{"to_bitmap", " +1.0 "}:    "AQEAAAA=",
		{"to_bitmap", "1.5"}:       Empty,
		{"to_bitmap", "-1"}:        Empty,
	} {
		if got, ok := Makers[call[0]].Append(nil, []byte(call[1])); string(got) != want || ok != (want != Empty) {
			t.Errorf("%q gives %s, %t, want %s", call, got, ok, want)
		}
	}
}

func TestNormalize(t *testing.T) {
	typ := value.Type{Kind: value.Bitmap}
	for text, want := range map[string]string{
		"AjowAAACAAAAAAAAAJgAAAAYAAAAGgAAAAEAf5Y=": textOf(bitmapOf(1, 9999999)),
		"AjowAAABAAAAAAACABAAAAABAAIAAwA=":         textOf(bitmapOf(1, 2, 3)),
		"AjowAAABAAAAAAACABAAAAABAAIAAgA=":         "", // a member repeats
		"AjswAAABAABjAAEA//9jAA==":                 "", // a run passes the end of its container
		"AQEC5XSzrpDsdw==":                         "", // an HLL
		"Cv////8=":                                 "", // four billion members are missing
		"AjowAAAAAAAA":                             Empty,
		"1234":                                     "",
		"":                                         "",
	} {
		if got, err := Normalize(nil, typ, []byte(text)); string(got) != want || (err != nil) != (want == "") {
			t.Errorf("%s becomes %s, %v, want %q", text, got, err, want)
		}
	}
}

func sortedSet(members []uint64) []uint64 {
	return slices.Compact(slices.Sorted(slices.Values(members)))
}

func TestOperations(t *testing.T) {
	for seed := range uint64(80) {
		rng := rand.New(rand.NewPCG(seed, 0))
		pick := func(from ...uint64) uint64 { return from[rng.IntN(len(from))] }
		draw := func() (b *Bitmap, members []uint64) {
			b = new(Bitmap)
			for range rng.IntN(5) {
				part := series(pick(0, 65000, 1<<32-99, math.MaxUint64-50)+rng.Uint64N(40), pick(1, 1, 2, 3, 30000, 1<<33), int(rng.Uint64N(pick(3, 70, 70, 6000))))
				add(t, b, bitmapOf(part...))
				members = append(members, part...)
			}
			return b, sortedSet(members)
		}
		a, inA := draw()
		b, inB := draw()
		without := func(from, these []uint64) []uint64 {
			return slices.DeleteFunc(slices.Clone(from), func(m uint64) bool { _, found := slices.BinarySearch(these, m); return found })
		}
		check := func(what string, got *Bitmap, want []uint64) {
			if !slices.Equal(slices.Collect(got.Members()), want) || got.Count() != uint64(len(want)) || textOf(got) != textOf(bitmapOf(want...)) {
				t.Fatalf("seed %d: %s has %d members and the text %.60s, want %d and %.60s", seed, what, got.Count(), textOf(got), len(want), textOf(bitmapOf(want...)))
			}
		}
		check("Or", Or(a, b), sortedSet(slices.Concat(inA, inB)))
		check("And", And(a, b), without(inA, without(inA, inB)))
		check("AndNot", AndNot(a, b), without(inA, inB))
		check("Xor", Xor(a, b), sortedSet(slices.Concat(without(inA, inB), without(inB, inA))))
		if len(inA) > 0 {
			from, n := rng.IntN(len(inA)), rng.IntN(len(inA))
			check("Slice", a.Slice(a.Below(inA[from]), uint64(n)), inA[from:min(from+n, len(inA))])
		}
		odd, result := &Reduction{Op: Xor}, new(Bitmap)
		for _, x := range []*Bitmap{a, b, a, b, a} {
			add(t, odd, x)
		}
		add(t, result, odd)
		check("Reduction", result, inA)
	}
}

func TestHLLIgnoresOrder(t *testing.T) {
	for _, n := range []int{3, 160, 161, 400, 4700, 20000} {
		var union HLL
		for _, part := range []*HLL{sketchOf(n-2, n), sketchOf(0, n/2), sketchOf(n/3, n-1), sketchOf(0, 1)} {
			add(t, &union, part)
		}
		if textOf(&union) != textOf(sketchOf(0, n)) {
			t.Errorf("the union of %d values differs from their sketch", n)
		}
	}
}

func TestHLLIsWithinTwoPercent(t *testing.T) {
	var all HLL
	done := 0
	for _, n := range []int{0, 160, 161, 1000, 10_000, 40_000, 100_000, 1_000_000, 10_000_000} {
		add(t, &all, sketchOf(done, n))
		done = n
		t.Logf("%d values count as %d", n, all.Count())
		if math.Abs(float64(all.Count())-float64(n)) > 0.02*float64(n) {
			t.Errorf("the estimate of %d values is more than 2 %% off", n)
		}
	}
}

func FuzzNormalize(f *testing.F) {
	for _, c := range golden {
		raw, _ := base64.StdEncoding.DecodeString(textOf(c.set))
		f.Add(raw)
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		if b := new(Bitmap); b.Add(encode(nil, raw)) == nil {
			other := bitmapOf(series(0, 3, 99)...)
			if textOf(Xor(Xor(b, other), other)) != textOf(b) || textOf(Or(b.Slice(0, 40), b.Slice(40, math.MaxUint64))) != textOf(b) {
				t.Fatal("the set does not survive Xor or Slice")
			}
		}
		for _, typ := range []value.Type{{Kind: value.Bitmap}, {Kind: value.HLL}} {
			text, err := Normalize(nil, typ, encode(nil, raw))
			if err != nil {
				continue
			}
			twice := NewUnion(typ.Kind)
			for range 2 {
				if err := twice.Add(text); err != nil || textOf(twice) != string(text) {
					t.Fatalf("the %s %s becomes %s: %v", typ, text, textOf(twice), err)
				}
			}
		}
	})
}
