package tablescan

import (
	"context"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/value"
)

// columnStats describe a column of a rowset, dead rows included.
type columnStats struct {
	whole vector.Stats
	// units is nil if whole has to serve for each unit.
	units []vector.Stats
}

func (c *columnStats) of(unit int32) *vector.Stats {
	if c.units == nil {
		return &c.whole
	}
	return &c.units[unit]
}

// noStats rule out nothing.
var noStats = &columnStats{whole: vector.Stats{Rows: 1, Nulls: -1}}

// filterStats appends the statistics for each filter of the scan, unless one rules out the rowset.
func (s *source) filterStats(ctx context.Context, all []*columnStats) (_ []*columnStats, possible bool, _ error) {
	for _, f := range s.scan.filters {
		c := &s.layout.columns[f.column]
		// Only the keys of a row are known before it is folded.
		if s.folds && (c.stored == nil || !c.stored.Key) {
			continue
		}
		stats, err := s.stats(ctx, c)
		if err != nil || f.Excludes(&stats.whole) {
			return all, false, err
		}
		all = append(all, stats)
	}
	return all, true, nil
}

func (s *source) stats(ctx context.Context, c *column) (*columnStats, error) {
	switch {
	case c.stored == nil:
		return &columnStats{whole: vector.StatsOf(c.initial.Column())}, nil
	case c.converted() && c.wanted.Type.IsVar():
		return noStats, nil
	}
	k := s.key(statsKind, 0, c.stored.UniqueID)
	k.as = c.as
	return cached(s, k, func() (*columnStats, int, error) {
		units, err := s.storedStats(ctx, c.stored)
		stats, bytes := &columnStats{units: units}, 0
		for i := 0; i < len(units) && err == nil; i++ {
			err = c.widen(&units[i])
			stats.whole.Add(c.wanted.Type, &units[i])
			bytes += 96 + len(units[i].Min) + len(units[i].Max)
		}
		return stats, bytes, err
	})
}

func (s *source) storedStats(ctx context.Context, c *value.Column) ([]vector.Stats, error) {
	if s.Inline() {
		v, err := s.inlineVector(ctx, c)
		if err != nil {
			return nil, err
		}
		return []vector.Stats{vector.StatsOf(v.Column())}, nil
	}
	r, err := s.footer(ctx)
	if err != nil {
		return nil, err
	}
	units := make([]vector.Stats, len(r.Groups()))
	for i := range units {
		chunk, err := r.Chunk(i, c)
		if err != nil {
			return nil, err
		}
		units[i] = chunk.Stats()
	}
	return units, nil
}

// widen converts the bounds of numbers or times, whose order no widening changes.
func (c *column) widen(s *vector.Stats) error {
	if !c.converted() || !s.Bounded {
		return nil
	}
	wide, err := c.convert(boundsOf(c.stored.Type, s))
	if err == nil {
		s.Min, s.Max = wide.Raw(0), wide.Raw(1)
	}
	return err
}

// boundsOf has the Min and the Max of a type of fixed width.
func boundsOf(t value.Type, s *vector.Stats) *block.Block {
	b := block.New([]value.Type{t})
	b.Col(0).Allot(2, 0, nil)
	b.EndRows(2)
	copy(b.Col(0).Raw(0), s.Min)
	copy(b.Col(0).Raw(1), s.Max)
	return b
}
