package meta

import (
	"cmp"
	"slices"

	"dorisgo/doriserr"
)

// Temporaries is the table as a statement sees it that names temporary partitions: with those
// in the place of its own.
func (t *Table) Temporaries() *Table {
	view := t.with(t.Temporary)
	view.OfTemporary = true
	return view
}

// with is a table whose only partitions are parts, and stay so.
func (t *Table) with(parts []*Partition) *Table {
	view := *t
	view.Partitions, view.Dropped, view.Temporary, view.Overwrites, view.Rewrite = parts, nil, nil, nil, nil
	view.Partitioning.Auto = false
	return &view
}

// checkNamesFree refuses new partitions whose name is that of a temporary or another one.
func (t *Table) checkNamesFree(parts []*Partition) error {
	temporary := t.Temporaries()
	for _, p := range parts {
		if t.PartitionByName(p.Name) != nil || temporary.PartitionByName(p.Name) != nil {
			return doriserr.New(doriserr.Analysis, "Duplicate partition name %s", p.Name)
		}
	}
	return nil
}

// listed are the partitions of a list that names each once, in its order.
func (t *Table) listed(names []string) (parts []*Partition, _ error) {
	if len(names) == 0 {
		return nil, doriserr.New(doriserr.Analysis, "the statement names no partition of table %s", t.Name)
	}
	for _, name := range names {
		p := t.PartitionByName(name)
		if p == nil {
			return nil, t.NoPartition(name)
		}
		if slices.Contains(parts, p) {
			return nil, doriserr.New(doriserr.Analysis, "Duplicate partition name %s", name)
		}
		parts = append(parts, p)
	}
	return parts, nil
}

// covered are the keys of some partitions, in as few spans as possible.
func covered(parts []*Partition) (joined []Span) {
	var spans []Span
	for _, p := range parts {
		spans = slices.AppendSeq(spans, p.Spans)
	}
	slices.SortFunc(spans, func(a, b Span) int { return cmp.Compare(a.From, b.From) })
	for _, s := range spans {
		if last := len(joined) - 1; last >= 0 && joined[last].To >= s.From {
			joined[last].To = max(joined[last].To, s.To)
		} else {
			joined = append(joined, s)
		}
	}
	return joined
}

// CoverAll reports whether some partitions have all the keys of others.
func CoverAll(parts, others []*Partition) bool {
	return slices.Equal(covered(parts), covered(slices.Concat(parts, others)))
}

// uncovered are the parts of p's range for which t has no partition. A list has none.
func (t *Table) uncovered(p *Partition) (gaps []Bounds) {
	from := p.Lower
	for _, o := range t.Partitions {
		if o.Upper.Key <= from.Key || o.Lower.Key >= p.Upper.Key {
			continue
		}
		if from.Key < o.Lower.Key {
			gaps = append(gaps, Bounds{Lower: from, Upper: o.Lower})
		}
		from = o.Upper
	}
	if from.Key < p.Upper.Key {
		gaps = append(gaps, Bounds{Lower: from, Upper: p.Upper})
	}
	return gaps
}
