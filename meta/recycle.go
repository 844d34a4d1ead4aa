package meta

import "slices"

// RecycledDatabase is a dropped database that can be recovered.
type RecycledDatabase struct {
	Database
	// Tables are the ids of those that were dropped with it.
	Tables []int64
	Views  []*Table
	// DroppedMs is the wall clock of the drop, DroppedFSM the FSM's.
	DroppedMs, DroppedFSM int64
}

// RecycledDatabases are the dropped databases in the order of their drops.
func (s *State) RecycledDatabases() []*RecycledDatabase { return slices.Clone(s.recycledDBs) }

// GroupTable is the table that takes the rows of an async group, nil if there is none now.
func (s *State) GroupTable(id int64) *Table {
	if r := s.recycled[id]; r != nil && !r.Erased && s.has(ruleTendsRecycled) {
		return r.Table
	}
	return s.tables[id]
}

func (s *State) trashMs() int64 { return configInt(s.config, ConfigTrashS, defaultTrashS) * 1000 }
