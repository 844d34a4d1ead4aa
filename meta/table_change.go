package meta

import (
	"slices"

	"dorisgo/doriserr"
)

// Tables and partitions are immutable, and a change replaces only those that it concerns. So comparing pointers finds
// what has changed, at a few nanoseconds for each partition, and whoever derives something from the catalog redoes only that.

// Tracker remembers a state of some tables. Its zero value knows none.
type Tracker struct{ tables map[int64]*Table }

// Update calls changed for each table that differs from the last call's. old is nil for a new table, and now for one that is gone.
func (k *Tracker) Update(tables []*Table, changed func(old, now *Table)) {
	before := k.tables
	k.tables = make(map[int64]*Table, len(tables))
	for _, t := range tables {
		k.tables[t.ID] = t
	}
	for id, old := range before {
		if k.tables[id] == nil {
			changed(old, nil)
		}
	}
	for _, t := range tables {
		if before[t.ID] != t {
			changed(before[t.ID], t)
		}
	}
}

// ChangedPartitions compares AllPartitions of two states of a table, either of which may be nil. A partition that
// has changed is in both lists.
func ChangedPartitions(old, now *Table) (gone, added []*Partition) {
	if old != nil {
		gone = old.AllPartitions()
	}
	if now != nil {
		added = now.AllPartitions()
	}
	for len(gone) > 0 && len(added) > 0 && gone[0] == added[0] {
		gone, added = gone[1:], added[1:]
	}
	for len(gone) > 0 && len(added) > 0 && gone[len(gone)-1] == added[len(added)-1] {
		gone, added = gone[:len(gone)-1], added[:len(added)-1]
	}
	return partitionsExcept(gone, added), partitionsExcept(added, gone)
}

func partitionsExcept(parts, others []*Partition) []*Partition {
	drop := make(map[*Partition]bool, len(others))
	for _, p := range others {
		drop[p] = true
	}
	return slices.DeleteFunc(slices.Clone(parts), func(p *Partition) bool { return drop[p] })
}

// TableChange is a state of a table, for a reader that has an earlier one.
type TableChange struct {
	// Table has only those Partitions and Dropped that the earlier state lacks.
	Table *Table
	// Base is the ModIndex of the earlier state.
	Base uint64
	// Partitions and Dropped say how to make the whole lists. They are pairs of a start in the earlier list and
	// a length. The start -1 stands for the next ones of Table.
	Partitions, Dropped []int32
}

// ChangeSince describes t by an earlier state of itself.
func (t *Table) ChangeSince(old *Table) TableChange {
	c := TableChange{Table: new(*t), Base: old.ModIndex}
	c.Table.Partitions, c.Partitions = splitRuns(old.Partitions, t.Partitions)
	c.Table.Dropped, c.Dropped = splitRuns(old.Dropped, t.Dropped)
	return c
}

// On returns the table that results from the earlier state, which may be nil.
func (c TableChange) On(old *Table) (*Table, error) {
	if old != nil && old.ModIndex == c.Base {
		parts, partsFit := joinRuns(old.Partitions, c.Table.Partitions, c.Partitions)
		dropped, droppedFit := joinRuns(old.Dropped, c.Table.Dropped, c.Dropped)
		if partsFit && droppedFit {
			t := *c.Table
			t.Partitions, t.Dropped = parts, dropped
			return &t, nil
		}
	}
	return nil, doriserr.New(doriserr.Conflict, "the change of table %d is meant for its state at index %d, which is not here", c.Table.ID, c.Base)
}

func splitRuns[T any](old, now []*T) (fresh []*T, runs []int32) {
	var positions map[*T]int32 // made only if the lists differ before the end of the old one
	for next := int32(0); len(now) > 0; now = now[1:] {
		at := int32(-1)
		if int(next) < len(old) && old[next] == now[0] {
			at = next
		} else if int(next) < len(old) {
			if positions == nil {
				positions = make(map[*T]int32, len(old))
				for i, x := range old {
					positions[x] = int32(i)
				}
			}
			if i, found := positions[now[0]]; found {
				at = i
			}
		}
		if n := len(runs); n > 0 && (at < 0 && runs[n-2] < 0 || runs[n-2] >= 0 && at == next) {
			runs[n-1]++
		} else {
			runs = append(runs, at, 1)
		}
		if at < 0 {
			fresh = append(fresh, now[0])
		} else {
			next = at + 1
		}
	}
	return fresh, runs
}

func joinRuns[T any](old, fresh []*T, runs []int32) (all []*T, fits bool) {
	for ; len(runs) >= 2; runs = runs[2:] {
		switch start, n := int(runs[0]), int(runs[1]); {
		case n > 0 && start == -1 && n <= len(fresh):
			all, fresh = append(all, fresh[:n]...), fresh[n:]
		case n > 0 && start >= 0 && start+n <= len(old):
			all = append(all, old[start:start+n]...)
		default:
			return nil, false
		}
	}
	return slices.Clip(all), len(runs) == 0 && len(fresh) == 0
}
