package meta

import (
	"maps"
	"slices"

	"dorisgo/meta/txn"
)

// Viewer gives access to a State under its read lock, as raftfsm.Node does.
type Viewer interface{ View(func(*State)) }

// Read returns what f finds in the State.
func Read[T any](v Viewer, f func(*State) T) (found T) {
	v.View(func(s *State) { found = f(s) })
	return found
}

// copiedAtOnce is how many partitions CopyOf takes under one lock.
const copiedAtOnce = 512

// CopyOf returns the present State for work that visits every tablet, and so must not hold the lock: each commit would
// wait for it. Tables and backends are immutable, so the copy takes only a few words for each table and partition.
// Commits go on while it is made, so the versions of different partitions may be of different moments. All fit the catalog.
//
// It is for reading. It lacks finished transactions, labels, tokens, publish logs, durable versions and answers to requests.
func CopyOf(v Viewer) (c *State) {
	var tables []*Table
	v.View(func(s *State) { tables = s.KeptTables() })
	var copied Tracker
	var parts []*Partition
	copied.Update(tables, func(_, t *Table) { parts = append(parts, t.AllPartitions()...) })
	places, book := make(map[int64]*partitionPlace, len(parts)), txn.NewCopy(len(parts))
	take := func(s *State, parts []*Partition) {
		for _, p := range parts {
			if place := s.places[p.ID]; place != nil {
				places[p.ID] = place
			} else {
				delete(places, p.ID)
			}
			book.CopyPartition(s.book, p.ID)
		}
	}
	for some := range slices.Chunk(parts, copiedAtOnce) {
		v.View(func(s *State) { take(s, some) })
	}
	// The last step takes the catalog, and again the partitions that have changed meanwhile.
	v.View(func(s *State) {
		copied.Update(s.KeptTables(), func(old, now *Table) {
			gone, added := ChangedPartitions(old, now)
			take(s, gone)
			take(s, added)
		})
		book.CopyOpen(s.book)
		c = s.copyCatalog()
		c.places = places
		c.setBook(book)
	})
	return c
}

// copyCatalog shares no map with s, and has neither transactions nor the places of partitions.
func (s *State) copyCatalog() *State {
	c := new(*s)
	c.leaps, c.recycledDBs = slices.Clone(s.leaps), slices.Clone(s.recycledDBs)
	c.found, c.overwritten = maps.Clone(s.found), maps.Clone(s.overwritten)
	c.dbs, c.dbNames = maps.Clone(s.dbs), maps.Clone(s.dbNames)
	c.tables, c.names = maps.Clone(s.tables), maps.Clone(s.names)
	c.views, c.recycled = maps.Clone(s.views), maps.Clone(s.recycled)
	c.backends, c.frontends = maps.Clone(s.backends), maps.Clone(s.frontends)
	c.users, c.roles = maps.Clone(s.users), maps.Clone(s.roles)
	c.vars, c.config = maps.Clone(s.vars), maps.Clone(s.config)
	c.repositories, c.backupJobs = maps.Clone(s.repositories), maps.Clone(s.backupJobs)
	c.resources, c.droppedResources = maps.Clone(s.resources), maps.Clone(s.droppedResources)
	c.routineLoads, c.policies = maps.Clone(s.routineLoads), maps.Clone(s.policies)
	c.answers = answers{}
	c.requests, c.erasures = nil, nil
	c.places, c.tablets, c.chunks = nil, nil, nil
	c.book, c.BookReader = nil, nil
	return c
}
