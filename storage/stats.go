package storage

import (
	"sync/atomic"
	"time"
)

// stats count the background work of an engine since it was opened.
type stats struct {
	flushes, compactions, compactedBytes, slowedDown atomic.Int64
}

// Stats describe the tablets and the background work.
type Stats struct {
	// Tablets is the number of tablets that have or had rows here.
	Tablets int
	// Files and Inline are the live rowsets of all tablets.
	Files, Inline int
	// Bytes are theirs on disk, by the path of the storage root.
	Bytes map[string]int64
	// MostFiles and MostRowsets are those of the tablet that has most.
	MostFiles, MostRowsets int
	// Flushes and Compactions count those that were done since the start,
	// CompactedBytes the file bytes that compactions read.
	Flushes, Compactions, CompactedBytes int64
	// SlowedDown adds up what Engine.SlowDown has asked for.
	SlowedDown time.Duration
}

// Stats walks all tablets.
func (e *Engine) Stats() Stats {
	s := Stats{
		Bytes:   map[string]int64{},
		Flushes: e.stats.flushes.Load(), Compactions: e.stats.compactions.Load(), CompactedBytes: e.stats.compactedBytes.Load(),
		SlowedDown: time.Duration(e.stats.slowedDown.Load()),
	}
	for _, t := range e.tablets.sorted() {
		t.mu.Lock()
		all, files := t.graph.Count()
		for rs := range t.graph.Live() {
			s.Bytes[t.root.Path] += rs.DiskBytes()
		}
		dropped := t.DroppedMs != 0
		t.mu.Unlock()
		if dropped {
			continue
		}
		s.Tablets++
		s.Files += files
		s.Inline += all - files
		s.MostFiles = max(s.MostFiles, files)
		s.MostRowsets = max(s.MostRowsets, all)
	}
	return s
}
