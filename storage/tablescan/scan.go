// Package tablescan reads of pinned tablets only what a query needs, without the query engine.
//
// Open lists the units, which are row groups and inline rowsets, and leaves out those that
// statistics or word filters rule out. A Reader finds a unit's live rows that are in the query's
// domain, and then decodes the other columns for those rows alone. A Cache spares later scans most of that work.
//
// Start at Open, then Reader.Select.
package tablescan

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"

	"dorisgo/block/parquet"
	"dorisgo/block/vector"
	"dorisgo/internal/fulltext"
	"dorisgo/storage"
	"dorisgo/storage/tablet"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// Request says what a scan needs. Everywhere else, a column is an index in Columns.
type Request struct {
	Columns []value.Column
	Domain  domain.Columns
	// Words, if it is set, is a condition without which rows may be left out. A Reader decides its searches exactly.
	Words *fulltext.Condition
	// Tests are further conditions of that kind.
	Tests []TextTest
	// Prefilter, if it is set, has yet more of them.
	Prefilter *Prefilter
	// NullTested are columns in which any value may stand for any other, except for NULL.
	NullTested []int32
	// SkipFolding reads the rows of an AGGREGATE tablet as they are stored, unless a sum may be out of range.
	SkipFolding bool
	// Counters, if it is set, notes what is read.
	Counters *Counters
}

// TextTest is a condition on a column of texts, which NULL fails. Passes is called from several goroutines.
type TextTest struct {
	Column int
	Passes func(text []byte) bool
	// Cheap has all values tested, and not only those in dictionaries.
	Cheap bool
}

// Rowset is a rowset of a pinned tablet.
type Rowset struct {
	Tablet *storage.Snapshot
	*tablet.Rowset
}

// Error is a failure to read a tablet. The caller passes it to storage.Snapshot.Damage.
type Error struct {
	TabletID int64
	err      error
}

// Error says what failed.
func (e *Error) Error() string { return e.err.Error() }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.err }

// Scan has the parts of some tablets that may hold wanted rows. It is valid while they are pinned. Apart
// from Add, Narrow and Divide, it and its units are safe for concurrent use.
type Scan struct {
	Request
	// Units are in the order of tablets, versions and positions. The caller may reorder or drop them.
	Units []*Unit
	// Unlisted are the files that only the engine reads, since they lack columns with long defaults.
	Unlisted []Rowset
	// Unfolded are the rowsets of AGGREGATE tablets that may have several rows of a key, in the same order.
	Unfolded []Rowset

	cache *Cache
	// filters are those of Domain and Tests, in the order in which they are applied.
	filters []filter
	// narrowed says that Domain rules out more than the query's own conditions do.
	narrowed bool
	// hasSets says that a column is a BITMAP or an HLL. Those take longer to decompress than to unite, so
	// Divide sets cachesSets if the cache has room for them.
	hasSets, cachesSets bool
	// left counts the units that the last Narrow has left, or those of a scan that has few anyway.
	left int
	// layouts has one for each list of columns that the rowsets were written with.
	layouts []*layout
	// footer is the last one that was used, in case the cache has no room for it.
	footer atomic.Pointer[footerOf]
}

type filter struct {
	*vector.Filter
	column int
	// listed says that the filter is a list of values, or is of texts, which a dictionary usually lists.
	listed bool
	// codedOnly says that the filter is not applied to a unit without a dictionary.
	codedOnly bool
}

// Open lists the units of some tablets.
func Open(ctx context.Context, cache *Cache, tablets []*storage.Snapshot, r Request) (*Scan, error) {
	s := &Scan{Request: r, cache: cache}
	s.compile()
	return s, s.Add(ctx, tablets)
}

// compile puts the listed filters first, since they are the fastest and usually leave the fewest rows.
func (s *Scan) compile() {
	var lists, texts, ranges []filter
	for _, column := range slices.Sorted(maps.Keys(s.Domain)) {
		switch set := s.Domain[column]; {
		case set.Discrete():
			lists = append(lists, filter{Filter: vector.NewFilter(set), column: column, listed: true})
		case set.Type.IsVar() && len(set.Complement().Ranges) > 0: // no dictionary rules out IS NOT NULL
			texts = append(texts, filter{Filter: vector.NewFilter(set), column: column, listed: true})
		default:
			ranges = append(ranges, filter{Filter: vector.NewFilter(set), column: column})
		}
	}
	for _, t := range s.Tests {
		texts = append(texts, filter{Filter: vector.NewTextFilter(s.Columns[t.Column].Type, t.Passes), column: t.Column, listed: true, codedOnly: !t.Cheap})
	}
	s.filters = slices.Concat(lists, texts, ranges)
	s.hasSets = slices.ContainsFunc(s.Columns, func(c value.Column) bool { return c.Type.IsSet() })
}

// Add lists the units of more tablets.
func (s *Scan) Add(ctx context.Context, tablets []*storage.Snapshot) error {
	for _, t := range tablets {
		folds, sources := t.NeedsFolding(), make([]source, len(t.Rowsets))
		if folds && s.SkipFolding {
			fit, err := s.sumsFit(ctx, t)
			if err != nil {
				return err
			}
			folds = !fit
		}
		for i, rs := range t.Rowsets {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if rs.Rows == t.DeadCount(rs) {
				continue
			}
			sources[i] = source{Rowset: Rowset{t, rs}, scan: s, folds: folds}
			if err := s.add(ctx, &sources[i]); err != nil {
				return sources[i].failed(err)
			}
		}
	}
	return nil
}

func (s *Scan) add(ctx context.Context, src *source) error {
	o, err := src.outline(ctx)
	if err != nil {
		return err
	}
	src.layout, err = s.layoutOf(src.Columns, o.paths)
	if err != nil {
		return err
	}
	src.split = src.needsParts(o.paths)
	var room [4]*columnStats
	stats, possible, err := src.filterStats(ctx, room[:0])
	switch {
	case err != nil || !possible:
		return err
	case src.folds:
		s.Unfolded = append(s.Unfolded, src.Rowset)
		return nil
	case !src.Inline() && !src.Cold() && !src.split && src.layout.defaultBytes() > maxDefaultBytes:
		s.Unlisted = append(s.Unlisted, src.Rowset)
		return nil
	}
	return s.addUnits(ctx, src, o, stats)
}

func (s *Scan) addUnits(ctx context.Context, src *source, o outline, stats []*columnStats) error {
	excluded, err := src.withoutWords(ctx, o.words)
	if err != nil {
		return err
	}
	ends, first := o.ends, int64(0)
	if src.Inline() {
		ends = []int64{src.Rows}
	}
	for i, end := range ends {
		u := Unit{First: first, Rows: int(end - first), source: src, number: int32(i)}
		first = end
		if within(excluded, u.First) {
			continue
		}
		if covered, possible := s.judge(stats, u.number); possible {
			u.covered = covered
			s.Units = append(s.Units, new(u))
			src.listed++
		}
	}
	return nil
}

func within(ranges []parquet.RowRange, row int64) bool {
	i, _ := slices.BinarySearchFunc(ranges, row+1, func(r parquet.RowRange, to int64) int { return cmp.Compare(r.To, to) })
	return i < len(ranges) && ranges[i].From <= row
}

// judge compares a unit's statistics with the filters, and returns its Unit.covered.
func (s *Scan) judge(stats []*columnStats, unit int32) (covered uint64, possible bool) {
	for i, f := range s.filters {
		// An only unit has passed as a whole rowset.
		if len(stats[i].units) > 1 && f.Excludes(stats[i].of(unit)) {
			return 0, false
		}
	}
	for i, f := range s.filters {
		if f.Covers(stats[i].of(unit)) {
			covered |= 1 << i
		}
	}
	return covered, true
}

// Narrow restricts the domain of a column, and drops the Units that this rules out. Units that the
// caller has dropped must not be used afterwards.
func (s *Scan) Narrow(ctx context.Context, column int, set domain.Set) (err error) {
	s.Domain, s.narrowed = maps.Collect(maps.All(s.Domain)), true
	s.Domain.Restrict(column, set)
	s.compile()
	var kept []*Unit
	var stats []*columnStats
	possible := false
	for i, u := range s.Units {
		if i == 0 || u.source != s.Units[i-1].source {
			stats, possible, err = u.source.filterStats(ctx, stats[:0])
		}
		if err != nil {
			return u.source.failed(err)
		}
		if !possible {
			continue
		}
		if covered, ok := s.judge(stats, u.number); ok {
			u.covered, kept = covered, append(kept, u)
		}
	}
	s.Units, s.left = kept, len(kept)
	return nil
}
