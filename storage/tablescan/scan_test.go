package tablescan

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/internal/fulltext"
	"dorisgo/storage/storagetest"
	"dorisgo/value"
	"dorisgo/value/domain"
)

var (
	bigint = value.Type{Kind: value.BigInt}
	text   = value.Type{Kind: value.String}

	widenings = [][2]value.Type{
		{{Kind: value.TinyInt}, {Kind: value.Int}},
		{bigint, {Kind: value.LargeInt}},
		{{Kind: value.Date}, {Kind: value.DateTime}},
		{{Kind: value.Decimal, Precision: 9}, {Kind: value.Decimal, Precision: 20, Scale: 2}},
		{{Kind: value.VarChar, Length: 2000}, text},
	}
)

// TestScansAgreeWithContents follows tablets through loads, DELETEs, flushes and a change of their columns.
func TestScansAgreeWithContents(t *testing.T) {
	for seed := range len(blocktest.Types) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r, g := rand.New(rand.NewPCG(uint64(seed), 0)), newRig(t, 4<<10)
			g.cache.Limit = []int64{0, 8 << 10, 1}[seed%3]
			unique, widening := seed%2 == 0, widenings[seed%len(widenings)]
			cols := blocktest.Columns(bigint, value.Type{Kind: value.TinyInt}, value.Type{Kind: value.Variant}, widening[0], blocktest.Types[seed])
			cols[0].Key, cols[1].DeleteSign = true, unique
			for step := range 8 {
				if step == 4 {
					cols = append(slices.Clone(cols), value.Column{UniqueID: 9, Name: "added", Type: bigint, Nullable: true, Default: []*string{nil, new("7")}[r.IntN(2)]})
					cols[3].Type = widening[1]
				}
				n := 1 + r.IntN(1<<(5+r.IntN(5)))
				b := g.rowsOf(cols[:3], n, func(i int) []any {
					return []any{r.IntN(600), r.IntN(10) / 9, fmt.Sprintf(`{"a":%d,"k%d":1}`, i%5, i)}
				}).Beside(blocktest.Random(r, cols[3:], n))
				g.load(cols, b)
				if at := 3 + r.IntN(len(cols)-3); !unique && r.IntN(3) == 0 && !b.Col(at).IsNull(0) {
					values, err := b.Slice(0, 1).Project(cols, cols[at:at+1])
					g.must(err)
					g.load(cols, block.New(b.Types()), block.Term{Column: cols[at], Op: block.Less, Values: values})
				}
				if r.IntN(3) == 0 {
					g.must(g.engine.Flush(t.Context(), tabletID))
				}
				if step%4 == 3 {
					g.compare(r, cols)
				}
			}
		})
	}
}

// compare runs random scans at the same time.
func (r *rig) compare(random *rand.Rand, stored []value.Column) {
	cols := append(slices.Clone(stored), stored[2], stored[2])
	cols[len(stored)].Path, cols[len(stored)+1].Path = `"a"`, `"k3"`
	tablets, all := r.pin(), block.New(value.Types(stored))
	for b, err := range tablets[0].Contents(r.Context(), stored, 0) {
		r.must(err)
		all.AppendBlock(b)
	}
	all, err := all.Project(stored, cols)
	r.must(err)
	var wg sync.WaitGroup
	defer wg.Wait()
	for column := range cols {
		set := blocktest.RandomSet(random, all.Col(column))
		s := r.open(tablets, Request{Columns: cols, Domain: domain.Columns{column: set}, Counters: &Counters{}})
		want := all.Where(func(row int) bool { return blocktest.InSet(set, all.Col(column), row) })
		if other := random.IntN(2 * len(cols)); other < len(cols) {
			narrower := blocktest.RandomSet(random, all.Col(other))
			r.must(s.Narrow(r.Context(), other, narrower))
			want = want.Where(func(row int) bool { return blocktest.InSet(narrower, want.Col(other), row) })
		}
		wg.Go(func() {
			got, err := r.read(s)
			if err != nil || !slices.Equal(sortedRows(got), sortedRows(want)) {
				r.Errorf("%s: %d rows, want %d: %v", s.Domain.Describe(cols), got.Rows(), want.Rows(), err)
			}
			if limit := r.cache.Limit; limit > 0 && r.cache.Bytes() > limit {
				r.Errorf("the cache has more than its %d bytes", limit)
			}
		})
	}
}

var metrics = []value.Column{{Name: "time", Type: bigint, Key: true}, {UniqueID: 1, Name: "host", Type: text}}

// withMetrics has two files of 1,000 rows in four row groups each, and two inline rowsets of 10. The
// hosts are a and z, but m at time 600.
func withMetrics(t *testing.T) *rig {
	r, first := newRig(t, 4<<10), 0
	for _, n := range []int{1000, 1000, 10, 10} {
		r.load(metrics, r.rowsOf(metrics, n, func(i int) []any {
			if first+i == 600 {
				return []any{600, "m"}
			}
			return []any{first + i, []string{"a", "z"}[i%2]}
		}))
		first += n
	}
	return r
}

func number(o domain.Order, n uint64) domain.Set {
	return domain.Compared(bigint, o, binary.LittleEndian.AppendUint64(nil, n))
}

func host(name string) domain.Columns {
	return domain.Columns{1: domain.Compared(text, domain.Equal, []byte(name))}
}

func TestSkipping(t *testing.T) {
	r := withMetrics(t)
	for _, tc := range []struct {
		domain                domain.Columns
		rows                  int
		files, groups, inline int64
	}{
		{nil, 2020, 2, 8, 2},
		{domain.Columns{0: number(domain.Less, 5)}, 5, 1, 1, 0},
		{domain.Columns{0: number(domain.Greater, 2014)}, 5, 0, 0, 1},
		{domain.Columns{0: {Type: bigint, Null: true}}, 0, 0, 0, 0},
		{host("m"), 1, 1, 1, 2},
		{host("n"), 0, 0, 0, 2},
	} {
		tablets, counters := r.pin(), &Counters{}
		b, err := r.read(r.open(tablets, Request{Columns: metrics, Domain: tc.domain, Counters: counters}))
		r.must(err)
		got, err := counters.Totals(t.Context(), &r.cache, tablets)
		r.must(err)
		want := [...]Count{{tc.files, 2 - tc.files}, {tc.groups, 8 - tc.groups}, {tc.inline, 2 - tc.inline}}
		if b.Rows() != tc.rows || [...]Count{got.Files, got.RowGroups, got.Inline} != want {
			t.Errorf("%s: %d rows, and %+v", tc.domain.Describe(metrics), b.Rows(), got)
		}
	}
}

// The engine must not get a file of which the caller has dropped a unit, and so may have counted it already.
func TestDivide(t *testing.T) {
	r := withMetrics(t)
	for _, tc := range []struct {
		domain                           domain.Columns
		relations, dropped, units, files int
	}{
		{nil, 1, 0, 10, 0},
		{nil, 2, 0, 10, 0},
		{nil, 3, 0, 2, 2},
		{nil, 3, 1, 5, 1},
		{host("m"), 3, 0, 10, 0},
	} {
		s := r.open(r.pin(), Request{Columns: metrics, Domain: tc.domain})
		s.Units = s.Units[tc.dropped:]
		d, err := s.Divide(t.Context(), Query{Relations: tc.relations})
		if err != nil || len(d.Units) != tc.units || len(d.Files) != tc.files {
			t.Errorf("%+v: %d units and %d files: %v", tc, len(d.Units), len(d.Files), err)
		}
	}
	widened := slices.Clone(metrics)
	widened[0].Type = text
	d, err := r.open(r.pin(), Request{Columns: widened, Domain: domain.Columns{0: host("none")[1]}}).Divide(t.Context(), Query{Relations: 1})
	if err != nil || len(d.Files) != 2 {
		t.Errorf("a condition on a widened column leaves %d files to the engine: %v", len(d.Files), err)
	}
	r.cache = Cache{Limit: 1}
	d, err = r.open(r.pin(), Request{Columns: metrics, Domain: domain.Columns{0: number(domain.Equal, 600), 1: host("a")[1]}}).Divide(t.Context(), Query{Relations: 3})
	if err != nil || len(d.Files) != 1 || len(d.Files[0].Unwanted()) != 2 {
		t.Errorf("a scan that does not fit into the cache leaves %d files to the engine: %v", len(d.Files), err)
	}
}

// The engine tests a LIKE again, so a Reader that searched many texts for its parts would have them all read twice.
func TestPartsAreSearchedOnlyInFewUnits(t *testing.T) {
	r, cols := newRig(t, 256<<10), blocktest.Columns(text)
	r.load(cols, r.rowsOf(cols, 50_000, func(i int) []any { return []any{fmt.Sprintf("%0100d", i)} }))
	field := fulltext.Field{Column: cols[0].UniqueID, Analyzer: fulltext.Default}
	s := r.open(r.pin(), Request{Columns: cols, Words: field.Like("%connection%")})
	d, err := s.Divide(t.Context(), Query{Relations: 1, Blocking: true})
	if err != nil || len(d.Files) != 1 {
		t.Errorf("a scan of %d units leaves %d files to the engine: %v", len(s.Units), len(d.Files), err)
	}
	for _, units := range []int{fewUnits + 1, fewUnits} {
		s.Units = s.Units[:units]
		rows, err := s.NewReader().Select(t.Context(), s.Units[0])
		if err != nil || (len(rows) == 0) != (units == fewUnits) {
			t.Errorf("the first of %d units gives %d rows: %v", units, len(rows), err)
		}
	}
}

func TestTextsForAPatternAreCachedIfAllFit(t *testing.T) {
	r, cols := newRig(t, maxCachedBytes*5/4), blocktest.Columns(text)
	r.load(cols, r.rowsOf(cols, 24_000, func(i int) []any { return []any{fmt.Sprintf("%-1000d", i)} }))
	pattern := fulltext.Field{Column: cols[0].UniqueID, Analyzer: fulltext.Default}.Regexp(" took [0-9]+ ms")
	for _, tc := range []struct {
		words  *fulltext.Condition
		limit  int64
		cached bool
	}{
		{pattern, 64 << 20, true},
		{pattern, 32 << 20, false},
		{nil, 64 << 20, false},
	} {
		r.cache = Cache{Limit: tc.limit}
		s := r.open(r.pin(), Request{Columns: cols, Words: tc.words})
		r.must(s.NewReader().ReadRows(t.Context(), s.Units[0], &block.Block{}, nil, []int32{7}))
		if bytes := r.cache.Bytes(); (bytes > maxCachedBytes) != tc.cached {
			t.Errorf("%+v: one row of %d units leaves %d bytes in the cache", tc, len(s.Units), bytes)
		}
	}
}

func TestOnlyKeysRuleOutUnfoldedRowsets(t *testing.T) {
	r, cols := newRig(t, 4<<10), blocktest.Columns(bigint, bigint)
	cols[0].Key, cols[0].Aggregation, cols[1].Aggregation = true, value.Group, value.Sum
	for _, key := range []int{1, 1, 2} {
		r.load(cols, r.rowsOf(cols, 1, func(int) []any { return []any{key, 5} }))
	}
	s := r.open(r.pin(), Request{Columns: cols, Domain: domain.Columns{0: number(domain.Equal, 1), 1: number(domain.Equal, 10)}})
	if len(s.Units) != 0 || len(s.Unfolded) != 2 {
		t.Errorf("%d units, and %d rowsets to fold", len(s.Units), len(s.Unfolded))
	}
}

func TestCacheLifetime(t *testing.T) {
	r := withMetrics(t)
	tablets := r.pin()
	s := r.open(tablets, Request{Columns: metrics, Domain: host("m")})
	_, err := r.read(s)
	r.must(err)

	before := r.cache.Bytes()
	r.must(r.engine.Flush(t.Context(), tabletID))
	r.cache.Sweep()
	if after := r.cache.Bytes(); after == 0 || after >= before {
		t.Errorf("%d bytes of %d are left after a flush", after, before)
	}

	r.must(r.fs.Remove(storagetest.Files(tablets[0].Live)[0].Path))
	for range 2 * len(r.cache.sweeps) {
		r.cache.Sweep()
		_, err := r.read(s)
		r.must(err)
	}

	for range idleTime/SweepEvery + 1 {
		r.cache.Sweep()
	}
	if left := r.cache.Bytes(); left != 0 {
		t.Errorf("an idle cache has %d bytes", left)
	}
	_, err = r.read(s)
	if e, ok := errors.AsType[*Error](err); !ok || e.TabletID != tabletID || tablets[0].Damage(err) == nil {
		t.Errorf("a missing file gives %v", err)
	}
}
