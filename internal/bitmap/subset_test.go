package bitmap

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSubsets(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	some := func(of Bitmap, share float64) Bitmap {
		b := make(Bitmap, len(of))
		for i := range of.All {
			if r.Float64() < share {
				b.With(i)
			}
		}
		return b
	}
	shares := []float64{0, 0.0005, 0.02, 0.4, 0.5, 0.9, 0.999, 1}
	for _, n := range []int{0, 1, 63, 64, 65, 5000} {
		for _, outer := range shares {
			of := some(Full(n), outer)
			sets := []Bitmap{of.Without(append(Full(n/2), make(Bitmap, len(of))...))} // one long gap
			for _, inner := range shares {
				sets = append(sets, some(of, inner))
			}
			for _, b := range sets {
				p := AppendSubset(nil, b, of)
				if got := ReadSubset(p, of); got == nil || !slices.Equal(got, b) {
					t.Fatalf("%d of %d among %d come back as %d", b.Count(), of.Count(), n, got.Count())
				}
				if ReadSubset(p[:len(p)-1], of) != nil {
					t.Fatalf("%d of %d among %d are read without their last byte", b.Count(), of.Count(), n)
				}
			}
		}
	}
}

func FuzzReadSubset(f *testing.F) {
	f.Add(AppendSubset(nil, Bitmap{5, 0, 1}, Bitmap{7, 0, 255}), uint64(7), uint64(255))
	f.Fuzz(func(t *testing.T, p []byte, first, last uint64) {
		of := Bitmap{first, ^uint64(0), last}
		if b := ReadSubset(p, of); b != nil && b.Without(of).Count() > 0 {
			t.Fatalf("%x is no subset of %x", b, of)
		}
	})
}
