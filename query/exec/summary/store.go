// Package summary keeps the summaries of materialized views on a backend: for a rowset's file, a small
// file with a row for each group (docs/internals/materialized-views.md). Nothing records them, and any of
// them may be lost at any time, since a query reads the rows of each file that has none.
//
// Start at Store.Run, which builds and removes them, and at Store.Open, which is for queries.
package summary

import (
	"encoding/binary"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/block"
	"dorisgo/internal/turns"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/storage"
	"dorisgo/storage/replica"
	"dorisgo/storage/tablescan"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// Catalog is a backend's copy of the tables.
type Catalog interface {
	Tables() []*meta.Table
	TableByID(id int64) (*meta.Table, bool)
}

// Store has the summaries of a backend. It is safe for concurrent use.
type Store struct {
	Engine  *storage.Engine
	Duck    *duck.DB
	Logger  *slog.Logger
	Catalog Catalog
	// Turns has a job for each view that lacks summaries.
	Turns turns.Queue
	// Eager builds and reads summaries even where they do not pay, for tests.
	Eager bool

	// damaged keeps queries from all summaries until Run has checked their files again.
	damaged atomic.Bool
	// awakened tells Run that a query has missed the summary of a cold file.
	awakened atomic.Bool

	// mu guards entries, and the path, summary, failedAt, missed and looked of each. Only Run replaces entries, and so it reads the map without mu.
	mu      sync.Mutex
	entries map[key]*entry
	// readers counts the queries that use each file.
	readers map[string]int
}

// key names a rowset by its address, since a repair may put another file under the same id.
type key struct {
	rowset *tablet.Rowset
	view   string
	// hidden tells apart the sets of rows that are dead or deleted.
	hidden string
}

// keyOf relies on the dead rows of a rowset only growing, so that their number identifies them.
func keyOf(rs tablescan.Rowset, view string) key {
	hidden := deletesOf(rs)
	if dead := rs.Tablet.DeadCount(rs.Rowset); dead > 0 {
		hidden = append(binary.AppendVarint(hidden, dead), rs.Tablet.Index.Prefix...)
	}
	return key{rs.Rowset, view, string(hidden)}
}

func deletesOf(rs tablescan.Rowset) (encoded []byte) {
	for _, p := range rs.Tablet.Deletes[rs.Rowset] {
		encoded = block.AppendPredicate(encoded, p)
	}
	return encoded
}

// entry is a summary that exists or is wanted.
type entry struct {
	key
	def     *definition
	replica replica.Handle
	// stem begins the name of its file.
	stem string
	// since is when the change of its tablet that called for it was seen.
	since, failedAt time.Time
	// path is set once it has a file. summary stays nil if that file marks the rowset as unfit.
	path    string
	summary *tablet.Rowset
	// missed says that a query has lacked it, and looked that the stored files were searched for it.
	missed, looked bool
}

// dormant reports whether the summary is not to be built yet. Otherwise each new view, clone or upgrade would download all cold files.
func (e *entry) dormant() bool { return e.rowset.Cold() && !e.missed }

// Set is the summaries that a query may read.
type Set struct {
	// Of has the summary of each rowset that has one.
	Of map[*tablet.Rowset]*tablet.Rowset
	// Partials are the columns of the view's partial aggregates.
	Partials []value.Column

	store *Store
}

// Open finds the summaries of some rowsets for a view, and keeps their files until Close.
func (s *Store) Open(view string, rowsets []tablescan.Rowset) *Set {
	set := &Set{Of: map[*tablet.Rowset]*tablet.Rowset{}, store: s}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, rs := range rowsets {
		switch e := s.entries[keyOf(rs, view)]; {
		case e == nil:
		case e.summary == nil:
			if e.dormant() {
				s.awakened.Store(true)
			}
			e.missed = true
		case !s.damaged.Load():
			set.Of[rs.Rowset], set.Partials = e.summary, e.def.columns[len(e.def.Kept):]
			s.readers[e.path]++
		}
	}
	return set
}

// Close releases the files.
func (set *Set) Close() {
	s := set.store
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, summary := range set.Of {
		s.readers[summary.Derived.Path]--
		if s.readers[summary.Derived.Path] == 0 {
			delete(s.readers, summary.Derived.Path)
		}
	}
}

// Stats returns the size of all summaries on disk, and how many are still to be built.
func (s *Store) Stats() (bytes, pending int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.entries {
		if e.summary != nil {
			bytes += e.summary.FileBytes
		} else if e.path == "" && !e.dormant() {
			pending++
		}
	}
	return bytes, pending
}
