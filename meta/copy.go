package meta

import (
	"maps"
	"slices"
)

// Viewer gives access to a State under its read lock, as raftfsm.Node does.
type Viewer interface{ View(func(*State)) }

// copiedAtOnce is how many partitions CopyOf takes under one lock.
const copiedAtOnce = 512

// CopyOf returns the present State for work that visits every tablet, and so must not hold the lock: each commit would
// wait for it. Tables and backends are immutable, so the copy takes only a few words for each table and partition.
// Commits go on while it is made, so the versions of different partitions may be of different moments. All fit the catalog.
//
// It is for reading. It lacks finished transactions, labels, tokens, publish logs, durable versions and answers to requests.
func CopyOf(v Viewer) (c *State) {
	// A change of the catalog spoils an attempt, so the last one does not let go of the lock.
	for range 3 {
		if c = copyInSteps(v); c != nil {
			return c
		}
	}
	v.View(func(s *State) {
		c = s.copyCatalog()
		c.copyPartitions(s, slices.Collect(maps.Keys(s.places)))
	})
	return c
}

// copyInSteps returns nil if the catalog has changed meanwhile.
func copyInSteps(v Viewer) (c *State) {
	var of *State
	v.View(func(s *State) { of, c = s, s.copyCatalog() })
	var ids []int64
	for _, t := range c.KeptTables() {
		for _, p := range t.AllPartitions() {
			ids = append(ids, p.ID)
		}
	}
	for some := range slices.Chunk(ids, copiedAtOnce) {
		same := false
		v.View(func(s *State) {
			same = s == of && s.catalogIndex == c.catalogIndex
			if same {
				c.copyPartitions(s, some)
			}
		})
		if !same {
			return nil
		}
	}
	return c
}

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
	c.places, c.book = map[int64]*partitionPlace{}, s.book.CopyOpen()
	c.answers = answers{}
	c.requests, c.erasures = nil, nil
	c.tablets = nil
	return c
}

func (s *State) copyPartitions(from *State, ids []int64) {
	for _, id := range ids {
		if place := from.places[id]; place != nil {
			s.places[id] = place
		}
		s.book.CopyPartition(from.book, id)
	}
}
