package meta

import (
	"maps"
	"slices"
)

// Viewer gives access to a State under its read lock, as raftfsm.Node does.
type Viewer interface{ View(func(*State)) }

// CopyOf returns the present State for work that visits every tablet, and so must not hold the lock: each commit would
// wait for it. Tables and backends are immutable, so the copy takes only a few words for each table and partition.
//
// It is for reading. It lacks finished transactions, labels, tokens, publish logs, durable versions and answers to requests.
func CopyOf(v Viewer) (c *State) {
	v.View(func(s *State) {
		c = new(*s)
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
		c.places, c.book = maps.Clone(s.places), s.book.CopyOpen()
		c.answers = answers{}
		c.requests, c.erasures = nil, nil
	})
	return c
}
