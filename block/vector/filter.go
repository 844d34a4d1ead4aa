package vector

import (
	"bytes"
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
	// These are set if the set lists single texts.
	texts  map[string]bool
	hashes []int32
	// everyValue says that only NULL may fail, and the test.
	everyValue bool
	// test, if it is set, decides about the values of the set.
	test func(text []byte) bool
}

// An index is used to find at most one code in rare, or one text in rareText. For more, testing each row is as fast.
const rare, rareText = 16, 3

// NewFilter prepares a set for vectors of its type.
func NewFilter(set domain.Set) *Filter {
	f := &Filter{set: set, outside: set.Complement()}
	f.everyValue = len(f.outside.Ranges) == 0
	switch {
	case Ordinal(set.Type):
		for _, r := range set.Ranges {
			f.addRange(r)
		}
	case set.Type.IsVar() && set.Discrete():
		f.texts = make(map[string]bool, len(set.Ranges))
		for _, r := range set.Ranges {
			f.texts[string(r.Low.Value)], f.hashes = true, append(f.hashes, hashText(r.Low.Value))
		}
	}
	return f
}

// NewTextFilter is for the texts that pass a test. NULL fails.
func NewTextFilter(t value.Type, test func(text []byte) bool) *Filter {
	f := NewFilter(domain.NotNull(t))
	f.test = test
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

// Excludes reports whether statistics prove that no row passes.
func (f *Filter) Excludes(s *Stats) bool { return disjoint(&f.set, s) }

// Covers reports whether statistics prove that all rows pass.
func (f *Filter) Covers(s *Stats) bool { return f.test == nil && disjoint(&f.outside, s) }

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
	if Ordinal(f.set.Type) && !f.set.Null {
		rows = f.inZones(s, v, rows)
	}
	switch {
	case v.dictionary != nil:
		f.coded(s, v, rows)
	case Ordinal(f.set.Type):
		f.numbers(s, v, rows)
	case len(f.texts) == 1 && v.plain.NullCount() == 0:
		data, offsets, text := v.plain.Data(), v.plain.Offsets(), f.set.Ranges[0].Low.Value
		for _, row := range f.candidates(s, v, rows) {
			if bytes.Equal(data[offsets[row]:offsets[row+1]], text) {
				s.rows = append(s.rows, row)
			}
		}
	default:
		for _, row := range f.candidates(s, v, rows) {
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
	case f.test != nil:
		return f.test(raw)
	case f.texts == nil:
		return f.everyValue || f.set.Overlaps(raw, raw)
	default:
		return f.texts[string(raw)]
	}
}

// candidates narrows the rows of a plain vector by its index, if it has one.
func (f *Filter) candidates(s *scratch, v *Vector, rows []int32) []int32 {
	if len(f.hashes) == 0 || f.set.Null || len(rows) < v.rows || len(f.hashes) > v.rows/rareText {
		return rows
	}
	x := v.searchIndex()
	if x == nil {
		return rows
	}
	s.codes = s.codes[:0]
	for _, hash := range f.hashes {
		s.codes = append(s.codes, x.withHash(hash)...)
		if len(s.codes) > v.rows/rareText {
			return rows
		}
	}
	slices.Sort(s.codes)
	return slices.Compact(s.codes)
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
	within := false
	low, high := int64(1), int64(0)
	for i, number := range s.numbers {
		if number < low || number > high { // neighboring keys and times mostly share their range or gap
			within, low, high = f.around(number)
		}
		passes := within
		if nulls && v.plain.IsNull(int(rows[i])) {
			passes = f.set.Null
		}
		if passes {
			s.rows = append(s.rows, rows[i])
		}
	}
}

// around returns the ends of the range that has a number, or else those of the gap between two ranges.
func (f *Filter) around(number int64) (within bool, low, high int64) {
	at, _ := slices.BinarySearch(f.highs, number)
	if at < len(f.lows) && f.lows[at] <= number {
		return true, f.lows[at], f.highs[at]
	}
	low, high = math.MinInt64, math.MaxInt64
	if at > 0 {
		low = f.highs[at-1] + 1
	}
	if at < len(f.lows) {
		high = f.lows[at] - 1
	}
	return false, low, high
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
	s.codes = f.Apply(s.codes, v.dictionary, All(v.dictionary.rows))
	if len(s.codes) == v.dictionary.rows {
		s.rows = append(s.rows, rows...)
		return
	}
	done := len(s.codes) == 0 || len(rows) == v.rows && s.searchCodes(v)
	if done {
		return
	}
	s.passes = resize(s.passes, v.dictionary.rows)
	clear(s.passes)
	for _, code := range s.codes {
		s.passes[code] = 1
	}
	switch {
	case v.ends != nil:
		s.keepRuns(v, rows)
	case v.wide != nil:
		s.rows = keepCodes(resize(s.rows, len(rows)), v.wide, s.passes, rows)
	default:
		s.rows = keepCodes(resize(s.rows, len(rows)), v.narrow, s.passes, rows)
	}
}

// keepCodes finds those of rows whose code is marked in passes. out is as long as rows.
func keepCodes[T uint8 | uint16](out []int32, codes []T, passes []byte, rows []int32) []int32 {
	n := 0
	for _, row := range rows {
		out[n] = row
		n += int(passes[codes[row]])
	}
	return out[:n]
}

// searchCodes finds all rows that have one of s.codes in the index. It reports false if that is of no use.
func (s *scratch) searchCodes(v *Vector) bool {
	if v.ends != nil || len(s.codes) > v.dictionary.rows/rare {
		return false
	}
	x := v.searchIndex()
	if x == nil {
		return false
	}
	for i, code := range s.codes {
		s.rows = append(s.rows, x.withCode(code)...)
		if i > 0 && len(s.rows) > v.rows/rare {
			return false
		}
	}
	slices.Sort(s.rows)
	return true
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
