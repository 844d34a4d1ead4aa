package meta

import (
	"math"
	"slices"
)

// ReserveIDs lets the leader give out a table's automatic ids through a value. Later
// leaders start above it.
type ReserveIDs struct{ TableID, Through int64 }

func (*ReserveIDs) name() string { return "reserve_ids" }

func (*ReserveIDs) request() [16]byte { return [16]byte{} }

func (*ReserveIDs) stamp(int64) {}

// AutoColumn is the index of the AUTO_INCREMENT column, or -1.
func (t *Table) AutoColumn() int {
	return slices.IndexFunc(t.Columns, func(c Column) bool { return c.AutoIncrement })
}

// MaxAutoID is the largest id that the AUTO_INCREMENT column holds, 0 without one.
func (t *Table) MaxAutoID() int64 {
	i := t.AutoColumn()
	if i < 0 {
		return 0
	}
	return math.MaxInt64 >> (64 - 8*min(t.Columns[i].Type.Width(), 8))
}

// TakesNull reports whether a load may bring NULL for the column. In an AUTO_INCREMENT
// column, package autoid replaces it.
func (c *Column) TakesNull() bool { return c.Nullable || c.AutoIncrement }

// reserveIDs leaves ModIndex alone, so that loads never make an ALTER fail.
func (s *State) reserveIDs(c *ReserveIDs) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	next := *t
	next.AutoReserved = max(t.AutoReserved, c.Through)
	s.tables[t.ID] = &next
	return Result{ID: t.ID}, nil
}
