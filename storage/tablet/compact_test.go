package tablet

import (
	"math/rand/v2"
	"slices"
	"testing"

	"dorisgo/block"
	"dorisgo/storage/rowset"
)

// graphOf is a tablet whose rowsets have the given sizes; a negative size is an
// inline rowset, 0 is a damaged file, and sizes above 1000 are written with
// other columns.
func graphOf(t *testing.T, sizes ...int64) *Graph {
	t.Helper()
	g := &Graph{}
	for i, n := range sizes {
		rs := &Rowset{Record: rowset.Record{Kind: rowset.File, Start: int64(i) + 2, End: int64(i) + 2}}
		rs.ID[0], rs.ID[1] = byte(i), byte(i>>8)
		switch rs.Bytes = n; {
		case n < 0:
			rs.Kind, rs.Bytes = rowset.Inline, -n
		case n == 0:
			rs.Damaged, rs.Bytes = true, 1
		case n > 1000:
			rs.ColumnsID[0], rs.Bytes = 1, n-1000
		}
		if err := g.Add(rs); err != nil {
			t.Fatal(err)
		}
	}
	return g
}

func TestCompactRun(t *testing.T) {
	p := CompactPolicy{MinFiles: 3, MaxFiles: 5, MaxBytes: 100}
	for _, tt := range []struct {
		name  string
		sizes []int64
		want  []int64
	}{
		{"empty", nil, nil},
		{"too few", []int64{1, 1}, nil},
		{"equal", []int64{1, 1, 1}, []int64{1, 1, 1}},
		{"an older one that nearly doubles", []int64{3, 1, 1, 1}, []int64{3, 1, 1, 1}},
		{"an older one that is larger", []int64{4, 1, 1, 1}, []int64{1, 1, 1}},
		{"sizes that fall steeply", []int64{27, 9, 3, 1}, nil},
		{"an older run behind a file that is too large", []int64{9, 9, 9, 51}, []int64{9, 9, 9}},
		{"two that fill a file", []int64{45, 45}, []int64{45, 45}},
		{"no more than MaxFiles", []int64{1, 1, 1, 1, 1, 1, 1}, []int64{1, 1, 1, 1, 1}},
		{"no more than MaxBytes", []int64{30, 30, 30, 30}, []int64{30, 30, 30}},
		{"full files stay", []int64{51, 51, 51, 51}, nil},
		{"inline rowsets are in the way", []int64{1, 1, -1, 1, 1}, nil},
		{"inline rowsets behind", []int64{1, 1, 1, -1, -1}, []int64{1, 1, 1}},
		{"a damaged file is in the way", []int64{1, 1, 0, 1, 1}, nil},
		{"other columns", []int64{1, 1, 1001, 1001, 1001}, []int64{1, 1, 1, 1, 1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var got []int64
			g := graphOf(t, tt.sizes...)
			run := g.CompactRun(p)
			for _, rs := range run {
				got = append(got, rs.Bytes)
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("%v gives %v, want %v", tt.sizes, got, tt.want)
			}
			if run != nil && !g.Replaceable(run) {
				t.Error("the run cannot be replaced")
			}
		})
	}
}

// TestCompactRunOfSomeSizes: a merge leaves alone what another has taken, and what is for another.
func TestCompactRunOfSomeSizes(t *testing.T) {
	g := graphOf(t, 30, 30, 30, 2, 2, 2)
	for _, tt := range []struct {
		sizes   Sizes
		merging int
		want    int
	}{
		{Sizes{}, -1, 6}, {Sizes{Through: 10}, -1, 3}, {Sizes{Above: 10}, 3, 3}, {Sizes{Through: 10}, 3, 0}, {Sizes{Above: 100}, -1, 0},
	} {
		for i, rs := range g.live {
			rs.Merging = i == tt.merging
		}
		run := g.CompactRun(CompactPolicy{MinFiles: 3, MaxFiles: 8, MaxBytes: 1000, Sizes: tt.sizes})
		if len(run) != tt.want || run != nil && !tt.sizes.Has(run) {
			t.Errorf("%+v: %d files", tt, len(run))
		}
	}
}

// TestCompactBounds: however many files come, few remain, and each byte is written again a few
// times only.
func TestCompactBounds(t *testing.T) {
	for _, tt := range []struct {
		loads, files    int
		spread, maxSize int64
		rewrites        float64
	}{
		{loads: 100, spread: 100, maxSize: 1 << 40, files: 15, rewrites: 2},
		{loads: 500, spread: 100, maxSize: 1 << 40, files: 15, rewrites: 3},
		{loads: 4000, spread: 100, maxSize: 1 << 40, files: 16, rewrites: 6},
		{loads: 4000, spread: 100_000, maxSize: 1 << 40, files: 16, rewrites: 6},
		{loads: 1000, spread: 100, maxSize: 20_000, files: 15 + 15, rewrites: 3.5},
	} {
		for seed := range uint64(5) {
			r := rand.New(rand.NewPCG(seed, 1))
			p := CompactPolicy{MinFiles: 8, MaxFiles: 64, MaxBytes: tt.maxSize}
			files, rewrites := simulate(t, p, tt.loads, func() int64 { return 100 + r.Int64N(tt.spread) })
			if files > tt.files || rewrites > tt.rewrites {
				t.Errorf("%+v, seed %d: up to %d files, each byte rewritten %.1f times", tt, seed, files, rewrites)
			}
		}
	}
}

func simulate(t *testing.T, p CompactPolicy, loads int, size func() int64) (most int, rewrites float64) {
	t.Helper()
	g := &Graph{}
	var came, written int64
	for i := range loads {
		rs := &Rowset{Record: rowset.Record{Kind: rowset.File, Start: int64(i) + 2, End: int64(i) + 2}}
		rs.ID, rs.Bytes = rowset.ID{byte(i), byte(i >> 8)}, size()
		came += rs.Bytes
		if err := g.Add(rs); err != nil {
			t.Fatal(err)
		}
		most = max(most, g.Len())
		for run := g.CompactRun(p); run != nil; run = g.CompactRun(p) {
			out := &Rowset{Record: rowset.Record{Kind: rowset.File, Start: run[0].Start, End: run[len(run)-1].End}}
			out.ID = rowset.ID{byte(i), byte(i >> 8), 1, byte(g.Len())}
			for _, in := range run {
				out.Bytes += in.Bytes
			}
			written += out.Bytes
			g.Replace(run, out, 1)
			g.Sweep(2)
		}
	}
	return most, float64(written) / float64(came)
}

func TestAFileThatIsBeingMergedIsNotCleaned(t *testing.T) {
	g := graphOf(t, 1, 1, -1)
	g.live[0].Rows, g.live[1].Rows, g.live[2].Delete = 1, 1, block.Predicate{{}}
	for _, want := range []*Rowset{g.live[0], g.live[1], nil} {
		if got := g.Unclean(4); got != want {
			t.Fatalf("got %+v, want %+v", got, want)
		} else if got != nil {
			got.Merging = true
		}
	}
	if run := g.InlineRun(4, 100); run != nil {
		t.Error("the DELETE is dropped before the merges have applied it")
	}
}
