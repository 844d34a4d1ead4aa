package meta

import (
	"cmp"
	"maps"
	"slices"

	"dorisgo/doriserr"
)

// RecycledDatabase is a dropped database that can be recovered.
type RecycledDatabase struct {
	Database
	// Tables are the ids of those that were dropped with it.
	Tables []int64
	Views  []*Table
	// DroppedMs is the wall clock of the drop, DroppedFSM the FSM's.
	DroppedMs, DroppedFSM int64
}

// RecoverDatabase is RecoverTable for a database, with the tables and views that it had.
type RecoverDatabase struct {
	ID       int64
	Name, As string
}

func (*RecoverDatabase) name() string { return "recover_database" }

func (*RecoverDatabase) request() [16]byte { return [16]byte{} }

func (*RecoverDatabase) stamp(int64) {}

// EraseRecycled empties the recycle bin of a database, table or partition, and of all that
// belonged to it.
type EraseRecycled struct{ ID, WallMs int64 }

func (*EraseRecycled) name() string { return "erase_recycled" }

func (*EraseRecycled) request() [16]byte { return [16]byte{} }

func (c *EraseRecycled) stamp(ms int64) { setWall(&c.WallMs, ms) }

// RecycledDatabases are the dropped databases in the order of their drops.
func (s *State) RecycledDatabases() []*RecycledDatabase { return slices.Clone(s.recycledDBs) }

// TendsRecycled reports whether tables in the recycle bin get new replicas, and the rows of their
// async groups. Otherwise both wait for RECOVER, and no backend that has some can leave.
func (s *State) TendsRecycled() bool { return s.featureLevel >= 2 }

// GroupTable is the table that takes the rows of an async group, nil if there is none now.
func (s *State) GroupTable(id int64) *Table {
	if r := s.recycled[id]; r != nil && !r.Erased && s.TendsRecycled() {
		return r.Table
	}
	return s.tables[id]
}

func (s *State) trashMs() int64 { return configInt(s.config, ConfigTrashS, defaultTrashS) * 1000 }

// recycleDatabase notes what a database has when it is dropped.
func (s *State) recycleDatabase(d *Database, wallMs int64) {
	r := &RecycledDatabase{Database: *d, DroppedMs: wallMs, DroppedFSM: s.book.Clock()}
	r.Tables = each(s.Tables(d.ID), func(t *Table) int64 { return t.ID })
	for _, v := range slices.SortedFunc(maps.Values(s.views), byNameThenID) {
		if v.DBID == d.ID {
			r.Views = append(r.Views, v)
		}
	}
	s.recycledDBs = append(s.recycledDBs, r)
}

func (s *State) recoverDatabase(c *RecoverDatabase) (Result, error) {
	name := cmp.Or(c.As, c.Name)
	if s.DatabaseByName(name) != nil {
		return Result{}, doriserr.New(doriserr.DatabaseExists, "Database[%s] already exists: recover it AS another name", name)
	}
	for i, d := range slices.Backward(s.recycledDBs) {
		if d.Name != c.Name || c.ID != 0 && d.ID != c.ID {
			continue
		}
		var tables []*Table
		for _, id := range d.Tables {
			if r := s.recycled[id]; r != nil && !r.Erased {
				if err := s.checkColocation(r.Table); err != nil {
					return Result{}, err
				}
				tables = append(tables, r.Table)
			}
		}
		s.recycledDBs = slices.Delete(s.recycledDBs, i, i+1)
		s.dbs[d.ID], s.dbNames[name] = &Database{ID: d.ID, Name: name}, d.ID
		for _, t := range tables {
			delete(s.recycled, t.ID)
			s.putAs(t, t.Name)
		}
		for _, v := range d.Views {
			s.views[tableName{d.ID, v.Name}] = v
		}
		return Result{ID: d.ID}, nil
	}
	return Result{}, doriserr.New(doriserr.UnknownDatabase, "Unknown database '%s': see SHOW CATALOG RECYCLE BIN", c.Name)
}

func (s *State) eraseRecycled(c *EraseRecycled) (Result, error) {
	before := len(s.recycledDBs)
	s.recycledDBs = slices.DeleteFunc(s.recycledDBs, func(d *RecycledDatabase) bool { return d.ID == c.ID })
	found := len(s.recycledDBs) < before
	owner := s.recycled[c.ID]
	for _, r := range s.RecycledTables() {
		if !r.Erased && (r.Table.ID == c.ID || r.Table.DBID == c.ID || owner != nil && r.Table.ID == owner.Table.RejectedID) {
			s.erase(r, c.WallMs)
			found = true
		}
	}
	for _, t := range s.Tables(0) {
		meant := func(d *DroppedPartition) bool { return d.InBin() && (d.ID == c.ID || t.ID == c.ID || t.DBID == c.ID) }
		if slices.ContainsFunc(t.Dropped, meant) {
			next := *t
			next.ModIndex, found = s.index, true
			s.eraseDropped(&next, c.WallMs, meant)
			s.putTable(&next)
		}
	}
	if !found {
		return Result{}, doriserr.New(doriserr.Analysis, "Unknown id '%d': see SHOW CATALOG RECYCLE BIN", c.ID)
	}
	return Result{}, nil
}
