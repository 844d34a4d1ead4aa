package meta

import (
	"cmp"
	"maps"
	"slices"

	"dorisgo/doriserr"
)

// CreateDatabase makes a database. Result.ID is its id.
type CreateDatabase struct {
	RequestID     [16]byte
	Name          string
	IfNotExists   bool
	TTL           string
	StoragePolicy string
}

func (c *CreateDatabase) apply(s *State) (Result, error) {
	if d := s.DatabaseByName(c.Name); d != nil {
		if c.IfNotExists {
			return Result{ID: d.ID, Existed: true}, nil
		}
		return Result{ID: d.ID}, doriserr.New(doriserr.DatabaseExists, "Can't create database '%s'; database exists", c.Name)
	}
	if err := s.checkPolicy("", c.StoragePolicy); err != nil {
		return Result{}, err
	}
	d := &Database{ID: s.newID(), Name: c.Name, TTL: c.TTL, StoragePolicy: c.StoragePolicy}
	s.dbs[d.ID], s.dbNames[d.Name] = d, d.ID
	return Result{ID: d.ID}, nil
}

// AlterDatabase sets Database.TTL.
type AlterDatabase struct{ Name, TTL string }

func (c *AlterDatabase) apply(s *State) (Result, error) {
	d, err := s.database(c.Name)
	if err != nil {
		return Result{}, err
	}
	edit(s.dbs, d.ID).TTL = c.TTL
	return Result{ID: d.ID}, nil
}

// DropDatabase drops a database with its tables and views.
type DropDatabase struct {
	RequestID [16]byte
	Name      string
	IfExists  bool
	// Force erases the tables at once instead of keeping them for RECOVER.
	Force  bool
	WallMs int64
}

func (c *DropDatabase) apply(s *State) (Result, error) {
	d := s.DatabaseByName(c.Name)
	if d == nil {
		if c.IfExists {
			return Result{}, nil
		}
		return Result{}, doriserr.New(doriserr.NoDatabaseToDrop, "Can't drop database '%s'; database doesn't exist", c.Name)
	}
	if c.Force {
		_, _ = (&EraseRecycled{ID: d.ID, WallMs: c.WallMs}).apply(s) // the bin may have nothing of it
	} else {
		s.recycleDatabase(d, c.WallMs)
	}
	for _, t := range s.Tables(d.ID) {
		s.recycle(t, d.Name, c.Force, c.WallMs)
	}
	maps.DeleteFunc(s.views, func(n tableName, _ *Table) bool { return n.dbID == d.ID })
	delete(s.dbs, d.ID)
	delete(s.dbNames, d.Name)
	return Result{ID: d.ID}, nil
}

// database is a database by name, or the error that it is unknown.
func (s *State) database(name string) (*Database, error) {
	if d := s.DatabaseByName(name); d != nil {
		return d, nil
	}
	return nil, doriserr.New(doriserr.UnknownDatabase, "Unknown database '%s'", name)
}

// RecoverDatabase is RecoverTable for a database, with the tables and views that it had.
type RecoverDatabase struct {
	ID       int64
	Name, As string
}

func (c *RecoverDatabase) apply(s *State) (Result, error) {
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
			if r := s.recycled[id]; r != nil && !r.Erased && !r.Table.IsHistory { // putAs recovers a history with its view
				if err := s.checkColocation(r.Table); err != nil {
					return Result{}, err
				}
				tables = append(tables, r.Table)
			}
		}
		s.recycledDBs = slices.Delete(s.recycledDBs, i, i+1)
		back := d.Database
		back.Name = name
		s.dbs[d.ID], s.dbNames[name] = &back, d.ID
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

// EraseRecycled empties the recycle bin of a database, table or partition, and of all that
// belonged to it.
type EraseRecycled struct{ ID, WallMs int64 }

func (c *EraseRecycled) apply(s *State) (Result, error) {
	if r := s.recycled[c.ID]; r != nil && r.Table.IsHistory {
		return Result{}, r.Table.CheckNotHistory()
	}
	before := len(s.recycledDBs)
	s.recycledDBs = slices.DeleteFunc(s.recycledDBs, func(d *RecycledDatabase) bool { return d.ID == c.ID })
	found := len(s.recycledDBs) < before
	owner := s.recycled[c.ID]
	for _, r := range s.RecycledTables() {
		if !r.Erased && (r.Table.ID == c.ID || r.Table.DBID == c.ID || owner != nil && slices.Contains(owner.Table.hiddenIDs(), r.Table.ID)) {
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

// recycleDatabase notes what a database has when it is dropped.
func (s *State) recycleDatabase(d *Database, wallMs int64) {
	r := &RecycledDatabase{Database: *d, DroppedMs: wallMs, DroppedFSM: s.Clock()}
	r.Tables = each(s.Tables(d.ID), func(t *Table) int64 { return t.ID })
	r.Views = where(slices.SortedFunc(maps.Values(s.views), byNameThenID), func(v *Table) bool { return v.DBID == d.ID })
	s.recycledDBs = append(s.recycledDBs, r)
}
