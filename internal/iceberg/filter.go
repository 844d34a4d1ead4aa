package iceberg

import (
	"cmp"
	"slices"
	"sort"
	"strings"
)

// Filter is a predicate of a scan, bound to a schema. It is safe for concurrent use.
type Filter struct {
	root predicate
	text []byte
}

// MayMatch is false only if no row of f, which was made for the filter's schema, can match.
func (p *Filter) MayMatch(f *DataFile) bool { return p.root(f).some }

// verdict says whether a file may have rows that match a predicate, and rows that do not.
// Engines differ on whether the negation of a comparison matches NULL, so here it does.
type verdict struct{ some, others bool }

type predicate func(*DataFile) verdict

func undecided(*DataFile) verdict { return verdict{true, true} }

func constant(b bool) predicate { return func(*DataFile) verdict { return verdict{b, !b} } }

func not(p predicate) predicate {
	return func(f *DataFile) verdict {
		v := p(f)
		return verdict{v.others, v.some}
	}
}

func and(p, q predicate) predicate {
	return func(f *DataFile) verdict {
		v, w := p(f), q(f)
		return verdict{v.some && w.some, v.others || w.others}
	}
}

func or(p, q predicate) predicate { return not(and(not(p), not(q))) }

// column is a field, and its index in the schema.
type column struct {
	*Field
	at int
}

func (c column) isNull() predicate {
	return func(f *DataFile) verdict {
		n := f.metrics[c.at].nulls
		return verdict{n != 0, n != f.Rows}
	}
}

func (c column) isNaN() predicate {
	return func(f *DataFile) verdict {
		m := &f.metrics[c.at]
		return verdict{m.nans != 0 && m.nulls != f.Rows, m.nans != f.Rows}
	}
}

// bounded makes a predicate of one on the sort keys of a file's bounds.
func (c column) bounded(judge func(lower, upper string) verdict) predicate {
	return func(f *DataFile) verdict {
		m := &f.metrics[c.at]
		switch {
		case m.nulls == f.Rows:
			return verdict{false, true}
		case m.lower == nil:
			return undecided(f)
		}
		v := judge(boundKey(c.Type, m.lower), boundKey(c.Type, m.upper))
		return verdict{v.some, v.others || m.nulls != 0}
	}
}

func (c column) compare(op string, l literal) predicate {
	return c.bounded(func(lower, upper string) verdict {
		switch op {
		case "lt":
			return verdict{lower < l.most, upper >= l.least}
		case "lt-eq":
			return verdict{lower <= l.most, upper > l.least}
		case "gt":
			return verdict{upper > l.least, lower <= l.most}
		default:
			return verdict{upper >= l.least, lower < l.most}
		}
	})
}

func (c column) in(set []literal) predicate {
	slices.SortFunc(set, func(a, b literal) int { return cmp.Or(cmp.Compare(a.most, b.most), cmp.Compare(a.least, b.least)) })
	return c.bounded(func(lower, upper string) verdict {
		i := sort.Search(len(set), func(i int) bool { return set[i].most >= lower })
		if i == len(set) || set[i].least > upper {
			return verdict{false, true}
		}
		return verdict{true, lower != upper || set[i].least != set[i].most}
	})
}

func (c column) startsWith(prefix string) predicate {
	return c.bounded(func(lower, upper string) verdict {
		first, last := strings.HasPrefix(lower, prefix), strings.HasPrefix(upper, prefix)
		return verdict{(first || lower < prefix) && upper >= prefix, !first || !last}
	})
}
