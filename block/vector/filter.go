package vector

import (
	"bytes"
	"hash/maphash"
	"math"
	"slices"

	"dorisgo/value"
	"dorisgo/value/domain"
)

// Filter finds the rows whose values are in a set. It is safe for concurrent use.
type Filter struct {
	set, outside domain.Set
	// For an Ordinal type, the ranges run from lows to highs, both included.
	lows, highs []int64
	// texts is set if the set lists single texts. tags has the distinct tags of those.
	texts map[string]bool
	tags  []byte
}

// maxSearches is up to how many passes of bytes.IndexByte are faster than one test of each row.
const maxSearches = 16

// NewFilter prepares a set for vectors of its type.
func NewFilter(set domain.Set) *Filter {
	f := &Filter{set: set, outside: set.Complement()}
	switch {
	case Ordinal(set.Type):
		for _, r := range set.Ranges {
			f.addRange(r)
		}
	case set.Type.IsVar() && set.Discrete():
		f.texts = make(map[string]bool, len(set.Ranges))
		for _, r := range set.Ranges {
			f.texts[string(r.Low.Value)], f.tags = true, append(f.tags, tag(r.Low.Value))
		}
		slices.Sort(f.tags)
		f.tags = slices.Compact(f.tags)
	}
	return f
}

func (f *Filter) addRange(r domain.Range) {
	low, high := int64(math.MinInt64), int64(math.MaxInt64)
	if r.Low.Finite() {
		low = ordinal(f.set.Type, r.Low.Value)
	}
	if r.High.Finite() {
		high = ordinal(f.set.Type, r.High.Value)
	}
	if r.Low.Side == domain.Above {
		if low >= high {
			return
		}
		low++
	}
	if r.High.Side == domain.Below {
		if low >= high {
			return
		}
		high--
	}
	f.lows, f.highs = append(f.lows, low), append(f.highs, high)
}

// ordinal is Vector.Int64s for one value, which may be a decimal beyond the precision of its type.
func ordinal(t value.Type, v []byte) int64 {
	if t.Kind == value.Decimal {
		if n := value.Int128FromBytes(v); n.Hi != int64(n.Lo)>>63 {
			return math.MaxInt64 ^ n.Hi>>63
		}
	}
	var n [1]int64
	ordinals(n[:], t, v, []int32{0})
	return n[0]
}

var tagSeed = maphash.MakeSeed()

func tag(text []byte) byte { return byte(maphash.Bytes(tagSeed, text)) }

// Excludes reports whether statistics prove that no row passes.
func (f *Filter) Excludes(s *Stats) bool { return disjoint(&f.set, s) }

// Covers reports whether statistics prove that all rows pass.
func (f *Filter) Covers(s *Stats) bool { return disjoint(&f.outside, s) }

func disjoint(set *domain.Set, s *Stats) bool {
	if set.Null && s.Nulls != 0 {
		return false
	}
	return s.Nulls == s.Rows || len(set.Ranges) == 0 || s.Bounded && !set.Overlaps(s.Min, s.Max)
}

// Apply returns those of rows that pass, in the memory of dst, which may be that of rows.
func (f *Filter) Apply(dst []int32, v *Vector, rows []int32) []int32 {
	s := scratches.Get().(*scratch)
	defer scratches.Put(s)
	s.rows = s.rows[:0]
	switch {
	case v.dictionary != nil:
		f.coded(s, v, rows)
	case Ordinal(f.set.Type):
		f.numbers(s, v, rows)
	case f.texts != nil && len(f.tags) <= maxSearches && !f.set.Null && len(rows) == v.rows:
		f.search(s, v)
	default:
		for _, row := range rows {
			if f.passes(v, int(row)) {
				s.rows = append(s.rows, row)
			}
		}
	}
	return append(dst[:0], s.rows...)
}

func (f *Filter) passes(v *Vector, row int) bool {
	switch raw := v.plain.Raw(row); {
	case v.plain.IsNull(row):
		return f.set.Null
	case f.texts == nil:
		return f.set.Overlaps(raw, raw)
	case len(f.texts) == 1:
		return bytes.Equal(raw, f.set.Ranges[0].Low.Value)
	default:
		return f.texts[string(raw)]
	}
}

// search tests only the plain texts that have one of the filter's tags.
func (f *Filter) search(s *scratch, v *Vector) {
	v.tagged.Do(func() {
		v.tags = make([]byte, v.rows)
		for row := range v.tags {
			v.tags[row] = tag(v.plain.Raw(row))
		}
	})
	for _, t := range f.tags {
		s.rows = appendPlaces(s.rows, v.tags, t)
	}
	s.rows = slices.DeleteFunc(s.rows, func(row int32) bool { return !f.passes(v, int(row)) })
	slices.Sort(s.rows)
}

// appendPlaces appends where b occurs in p.
func appendPlaces(dst []int32, p []byte, b byte) []int32 {
	for at := 0; ; at++ {
		n := bytes.IndexByte(p[at:], b)
		if n < 0 {
			return dst
		}
		at += n
		dst = append(dst, int32(at))
	}
}

func (f *Filter) numbers(s *scratch, v *Vector, rows []int32) {
	s.numbers = v.Int64s(s.numbers, rows)
	nulls := v.plain != nil && v.plain.NullCount() > 0
	if len(f.lows) == 1 && !nulls {
		out, n, low, width := resize(s.rows, len(rows)), 0, f.lows[0], uint64(f.highs[0]-f.lows[0])
		for i, number := range s.numbers {
			out[n] = rows[i]
			n += oneIf(uint64(number-low) <= width)
		}
		s.rows = out[:n]
		return
	}
	for i, number := range s.numbers {
		passes := f.set.Null
		if !nulls || !v.plain.IsNull(int(rows[i])) {
			at, _ := slices.BinarySearch(f.highs, number)
			passes = at < len(f.lows) && f.lows[at] <= number
		}
		if passes {
			s.rows = append(s.rows, rows[i])
		}
	}
}

// oneIf compiles to code without a branch.
func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}

// coded tests each value of the dictionary once, and then looks only at codes.
func (f *Filter) coded(s *scratch, v *Vector, rows []int32) {
	const rare = 32 // a search pays for each row that it finds
	s.codes = f.Apply(s.codes, v.dictionary, All(v.dictionary.rows))
	if v.low != nil && len(rows) == v.rows && len(s.codes) <= min(maxSearches, v.dictionary.rows/rare) {
		s.searchCodes(v)
		return
	}
	s.passes = resize(s.passes, v.dictionary.rows)
	clear(s.passes)
	for _, code := range s.codes {
		s.passes[code] = 1
	}
	if v.ends != nil {
		s.keepRuns(v, rows)
		return
	}
	s.codes = v.Codes(s.codes, rows)
	out, n, passes := resize(s.rows, len(rows)), 0, s.passes
	for i, code := range s.codes {
		out[n] = rows[i]
		n += int(passes[code])
	}
	s.rows = out[:n]
}

// searchCodes finds all rows that have one of s.codes.
func (s *scratch) searchCodes(v *Vector) {
	for _, code := range s.codes {
		n := len(s.rows)
		s.rows = appendPlaces(s.rows, v.low, byte(code))
		for _, row := range s.rows[n:] {
			s.rows[n] = row
			n += oneIf(v.high == nil || v.high[row] == byte(code>>8))
		}
		s.rows = s.rows[:n]
	}
	slices.Sort(s.rows)
}

// keepRuns finds those of rows that lie in a run whose code is marked in s.passes.
func (s *scratch) keepRuns(v *Vector, rows []int32) {
	start := int32(0)
	for run, end := range v.ends {
		if s.passes[v.codes[run]] != 0 {
			from, _ := slices.BinarySearch(rows, start)
			to, _ := slices.BinarySearch(rows, end)
			s.rows, rows = append(s.rows, rows[from:to]...), rows[to:]
		}
		start = end
	}
}
