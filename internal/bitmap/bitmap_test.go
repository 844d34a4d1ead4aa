package bitmap

import (
	"slices"
	"testing"
)

func TestEveryCut(t *testing.T) {
	numbers := []int{0, 1, 63, 64, 100, 127, 191, 192}
	var b Bitmap
	for _, n := range numbers {
		b = b.With(n)
	}
	var missing []int32
	for first := range 270 {
		if got := b.Missing(nil, first); !slices.Equal(got, missing) {
			t.Errorf("below %d, %v are missing", first, got)
		}
		if !slices.Contains(numbers, first) {
			missing = append(missing, int32(first))
		}
		if b.Has(first) != slices.Contains(numbers, first) {
			t.Errorf("Has(%d) is %t", first, b.Has(first))
		}
		for n := range 270 {
			var want []int
			for _, i := range numbers {
				if i >= first && i < first+n {
					want = append(want, i-first)
				}
			}
			cut := b.Cut(first, n)
			if got := slices.Collect(cut.All); !slices.Equal(got, want) || cut.Count() != len(want) || (cut == nil) != (want == nil) {
				t.Fatalf("Cut(%d, %d) has %v, want %v", first, n, got, want)
			}
		}
	}
}
