// Package domain describes the rows that a scan needs by the values that each column may have.
// Whatever lies outside may be skipped. The rows inside must still be tested by the query.
package domain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dorisgo/value"
)

// Side says where a Bound lies.
type Side int8

// The sides, in ascending order.
const (
	BelowAll Side = iota
	Below
	Above
	AboveAll
)

// Bound lies just below or above a value, or beyond all values.
type Bound struct {
	Side Side
	// Value is a physical value, as value.Compare takes it.
	Value []byte
}

// Finite reports whether b has a value.
func (b Bound) Finite() bool { return b.Side == Below || b.Side == Above }

func compare(t value.Type, a, b Bound) int {
	if a.Finite() && b.Finite() {
		return cmp.Or(value.Compare(t, a.Value, b.Value), cmp.Compare(a.Side, b.Side))
	}
	return cmp.Compare(a.Side, b.Side)
}

// Range is the values between two bounds.
type Range struct{ Low, High Bound }

// Order is a comparison operator, as the set of outcomes for which it is true: <= is Less|Equal.
type Order uint8

// The outcomes of a comparison.
const (
	Less Order = 1 << iota
	Equal
	Greater
)

// Negated is the operator that is true where o is false.
func (o Order) Negated() Order { return o ^ (Less | Equal | Greater) }

// Swapped is the operator for the operands in reverse.
func (o Order) Swapped() Order { return o&Less<<2 | o&Equal | o&Greater>>2 }

// Spans yields the ends of each run of outcomes in o. The four points delimit Less, Equal and Greater.
func Spans[T any](o Order, points [4]T, yield func(from, to T)) {
	for from, to := 0, 0; to < len(points); to++ {
		if o&(1<<to) != 0 {
			continue
		}
		if from < to {
			yield(points[from], points[to])
		}
		from = to + 1
	}
}

// Set is a set of values of one type, in the order of value.Compare. It is not changed once built.
type Set struct {
	Type value.Type
	// Ranges are ascending and disjoint.
	Ranges []Range
	// Null says that the set contains NULL.
	Null bool
}

// New returns the union of some ranges, and takes over the slice.
func New(t value.Type, ranges []Range) Set {
	slices.SortFunc(ranges, func(a, b Range) int { return compare(t, a.Low, b.Low) })
	out := ranges[:0]
	for _, r := range ranges {
		switch last := len(out) - 1; {
		case compare(t, r.Low, r.High) >= 0:
		case last < 0 || compare(t, out[last].High, r.Low) < 0:
			out = append(out, r)
		case compare(t, out[last].High, r.High) < 0:
			out[last].High = r.High
		}
	}
	return Set{Type: t, Ranges: out}
}

// NotNull returns all values of a type.
func NotNull(t value.Type) Set { return Set{Type: t, Null: true}.Complement() }

// Compared returns the values x for which "x o v" is true.
func Compared(t value.Type, o Order, v []byte) Set {
	s := Set{Type: t}
	Spans(o, [4]Bound{{Side: BelowAll}, {Below, v}, {Above, v}, {Side: AboveAll}}, func(low, high Bound) {
		s.Ranges = append(s.Ranges, Range{low, high})
	})
	return s
}

// Complement returns what s lacks.
func (s Set) Complement() Set {
	gaps := make([]Range, len(s.Ranges)+1)
	for i, r := range s.Ranges {
		gaps[i].High, gaps[i+1].Low = r.Low, r.High
	}
	gaps[len(s.Ranges)].High.Side = AboveAll
	out := New(s.Type, gaps)
	out.Null = !s.Null
	return out
}

// Union returns what is in any of the sets. There must be at least one.
func Union(sets ...Set) Set {
	ranges, null := make([]Range, 0, len(sets)), false
	for _, s := range sets {
		ranges, null = append(ranges, s.Ranges...), null || s.Null
	}
	out := New(sets[0].Type, ranges)
	out.Null = null
	return out
}

// Intersection returns what is in all of the sets. There must be at least one.
func Intersection(sets ...Set) Set {
	if len(sets) == 1 {
		return sets[0]
	}
	outside := make([]Set, len(sets))
	for i, s := range sets {
		outside[i] = s.Complement()
	}
	return Union(outside...).Complement()
}

// Empty reports whether s contains nothing, not even NULL.
func (s Set) Empty() bool { return len(s.Ranges) == 0 && !s.Null }

// Discrete reports whether each range is a single value.
func (s Set) Discrete() bool {
	return !slices.ContainsFunc(s.Ranges, func(r Range) bool { return !s.single(r) })
}

func (s Set) single(r Range) bool {
	return r.Low.Side == Below && r.High.Side == Above && value.Compare(s.Type, r.Low.Value, r.High.Value) == 0
}

// Overlaps reports whether s has a value from low to high, both included.
func (s Set) Overlaps(low, high []byte) bool {
	i, _ := slices.BinarySearchFunc(s.Ranges, Bound{Above, low}, func(r Range, b Bound) int { return compare(s.Type, r.High, b) })
	return i < len(s.Ranges) && compare(s.Type, s.Ranges[i].Low, Bound{Above, high}) < 0
}

// Has reports whether s contains a value, which may be NULL.
func (s Set) Has(v []byte, null bool) bool {
	if null {
		return s.Null
	}
	return s.Overlaps(v, v)
}

// maxShown is how many ranges String lists.
const maxShown = 8

// String is s in interval notation, such as {NULL, 1, [5, +inf)}.
func (s Set) String() string {
	var parts []string
	if s.Null {
		parts = append(parts, "NULL")
	}
	opening, closing := [...]string{"(", "[", "(", "("}, [...]string{")", ")", "]", ")"}
	for _, r := range s.Ranges[:min(len(s.Ranges), maxShown)] {
		text := s.text(r.Low)
		if !s.single(r) {
			text = opening[r.Low.Side] + text + ", " + s.text(r.High) + closing[r.High.Side]
		}
		parts = append(parts, text)
	}
	if more := len(s.Ranges) - maxShown; more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

func (s Set) text(b Bound) string {
	switch {
	case b.Side == BelowAll:
		return "-inf"
	case b.Side == AboveAll:
		return "+inf"
	case s.Type.IsVar():
		return fmt.Sprintf("%q", b.Value)
	}
	return string(value.AppendText(nil, s.Type, b.Value))
}

// Columns has sets for some columns of a table, by their index. The other columns may have any value.
type Columns map[int]Set

// Restrict intersects a column's set with s.
func (c Columns) Restrict(column int, s Set) {
	if old, ok := c[column]; ok {
		s = Intersection(old, s)
	}
	c[column] = s
}

// Discrete returns a column's set, and whether it has one that consists of single values.
func (c Columns) Discrete(column int) (Set, bool) {
	s, ok := c[column]
	return s, ok && s.Discrete()
}

// Empty reports whether no row can match.
func (c Columns) Empty() bool {
	for _, s := range c {
		if s.Empty() {
			return true
		}
	}
	return false
}

// Describe lists the sets under the names of the table's columns.
func (c Columns) Describe(table []value.Column) string {
	var parts []string
	for i, column := range table {
		if s, ok := c[i]; ok {
			parts = append(parts, column.Name+" in "+s.String())
		}
	}
	return strings.Join(parts, ", ")
}
