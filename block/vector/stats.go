package vector

import (
	"bytes"
	"math"
	"slices"

	"dorisgo/block"
	"dorisgo/value"
)

// Stats describe the values of a column in some rows.
type Stats struct {
	// Nulls is -1 if it is not known.
	Rows, Nulls int64
	// If Bounded, no value is below Min or above Max in the order of value.Compare. If Exact, both occur too.
	Min, Max       []byte
	Bounded, Exact bool
}

// maxBoundBytes is the length of the longest text that StatsOf keeps.
const maxBoundBytes = 256

// StatsOf looks at each value of a column.
func StatsOf(c *block.Column) Stats {
	s, t, rows := Stats{Rows: int64(c.Len()), Nulls: int64(c.NullCount())}, c.Type(), All(c.Len())
	if s.Nulls == s.Rows {
		return s
	}
	if s.Nulls > 0 {
		rows = slices.DeleteFunc(slices.Clone(rows), func(row int32) bool { return c.IsNull(int(row)) })
	}
	if least, most := extremes(c, rows); max(len(least), len(most)) <= maxBoundBytes {
		s.Bound(t, bytes.Clone(least), bytes.Clone(most))
	}
	return s
}

func extremes(c *block.Column, rows []int32) (least, most []byte) {
	t := c.Type()
	if Ordinal(t) {
		s := scratches.Get().(*scratch)
		defer scratches.Put(s)
		s.numbers = resize(s.numbers, len(rows))
		ordinals(s.numbers, t, c.Data(), rows)
		find := func(n int64) []byte { return c.Raw(int(rows[slices.Index(s.numbers, n)])) }
		return find(slices.Min(s.numbers)), find(slices.Max(s.numbers))
	}
	compare := bytes.Compare
	if !t.IsVar() {
		compare = func(a, b []byte) int { return value.Compare(t, a, b) }
	}
	least, most = c.Raw(int(rows[0])), c.Raw(int(rows[0]))
	for _, row := range rows[1:] {
		if v := c.Raw(int(row)); compare(v, most) > 0 {
			most = v
		} else if compare(v, least) < 0 {
			least = v
		}
	}
	return least, most
}

// Bound sets the least and the greatest value. A float's zero or NaN is not Exact, since each has several forms.
func (s *Stats) Bound(t value.Type, least, most []byte) {
	s.Min, s.Max, s.Bounded, s.Exact = least, most, true, true
	if t.Kind == value.Float || t.Kind == value.Double {
		s.Exact = ordinal(t, least) != 0 && ordinal(t, most) != 0 && ordinal(t, most) != math.MaxInt64
	}
}

// Add makes s describe the rows of o too. Both must know their NULLs.
func (s *Stats) Add(t value.Type, o *Stats) {
	rows, nulls := s.Rows+o.Rows, s.Nulls+o.Nulls
	switch {
	case o.Nulls == o.Rows:
	case s.Nulls == s.Rows:
		*s = *o
	case !s.Bounded || !o.Bounded:
		*s = Stats{}
	default:
		s.Exact = s.Exact && o.Exact
		if value.Compare(t, o.Min, s.Min) < 0 {
			s.Min = o.Min
		}
		if value.Compare(t, o.Max, s.Max) > 0 {
			s.Max = o.Max
		}
	}
	s.Rows, s.Nulls = rows, nulls
}
