package rowio

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// ContentSum tells whether two replicas have the same rows, however they are
// laid out: it is block.SumRows of all of them.
type ContentSum struct {
	Sum  uint64
	Rows int64
	// ColdID is tablet.ColdState.ID. Sums with different ones leave out different rows, and cannot be compared.
	ColdID uint64
}

// summedMembers is how many members of a BITMAP_UNION count in a sum. It must be the same on all backends, whatever their memory.
const summedMembers = 1 << 22

// Checksum sums up the live rows that are not cold. Replicas have purged different dead ones.
func (s *Live) Checksum(ctx context.Context) (sum ContentSum, err error) {
	// Files also have bytes that no row needs, such as filters.
	if err := s.Check(ctx, s.Rowsets...); err != nil || len(s.Rowsets) == 0 {
		return sum, s.noted(err)
	}
	// The rounding of a floating-point sum depends on what a replica has merged.
	cols := slices.DeleteFunc(slices.Clone(tablet.Newest(s.Rowsets).Columns), func(c value.Column) bool {
		return c.Aggregation == value.Sum && (c.Type.Kind == value.Float || c.Type.Kind == value.Double)
	})
	sum.ColdID = tablet.ColdStateOf(s.Rowsets).ID
	s = s.withoutCold()
	if s.Unique() {
		add := sum.adder(slices.Concat(cols, rowfile.AddressColumns))
		for i := 0; i < len(s.Rowsets) && err == nil; i++ {
			err = each(s.liveBlocks(ctx, s.Rowsets[i], cols), add)
		}
	} else {
		err = s.eachBlock(ctx, cols, rowfile.KeepLowest(summedMembers), sum.adder(cols))
	}
	if err == nil && !s.aggregated() {
		err = s.checkCount(ctx, sum.Rows)
	}
	return sum, s.noted(err)
}

// checkCount compares the number of live rows that were read with what the records say.
func (s *Live) checkCount(ctx context.Context, read int64) error {
	want := s.Rows()
	for rs, predicates := range s.Deletes {
		if rs.Cold() {
			continue
		}
		left, err := s.RowsLeft(ctx, rs, predicates)
		if err != nil {
			return err
		}
		want -= rs.Rows - left
	}
	if read != want {
		return corrupt("tablet %d has %d rows, but %d were written", s.Store.TabletID, read, want)
	}
	return nil
}

// adder adds blocks of cols.
func (c *ContentSum) adder(cols []value.Column) func(*block.Block) error {
	ids := make([]int32, len(cols))
	for i := range cols {
		ids[i] = cols[i].UniqueID
	}
	return func(b *block.Block) error {
		c.Sum += b.SumRows(ids)
		c.Rows += int64(b.Rows())
		return nil
	}
}
