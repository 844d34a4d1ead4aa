package storage

import (
	"cmp"
	"slices"
	"time"

	"dorisgo/storage/replica"
	"dorisgo/value"
)

// Stats describe the tablets and the background work.
type Stats struct {
	// Tablets is the number of tablets that have or had rows here.
	Tablets int
	// Files and Inline are the live rowsets of all tablets.
	Files, Inline int
	// Bytes are theirs on disk, by the path of the storage root.
	Bytes map[string]int64
	// ColdBytes is the size of the objects that they name.
	ColdBytes int64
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
		Flushes: e.env.Flushes.Load(), Compactions: e.env.Compactions.Load(), CompactedBytes: e.env.CompactedBytes.Load(),
		SlowedDown: time.Duration(e.slowedDown.Load()),
	}
	for _, t := range e.tablets.sorted() {
		for _, rs := range t.Live() {
			s.Bytes[t.Root.Path] += rs.DiskBytes()
		}
		if t.Dropped() {
			continue
		}
		all, inline := t.Rowsets()
		s.Tablets++
		s.ColdBytes += t.ColdState().Bytes
		s.Files += all - inline
		s.Inline += inline
		s.MostFiles = max(s.MostFiles, all-inline)
		s.MostRowsets = max(s.MostRowsets, all)
	}
	return s
}

// Replicas reports all tablets that are here and not dropped, and those that were
// lost with their roots, in order of ids.
func (e *Engine) Replicas() []replica.Info { return e.report(e.tablets.sorted()) }

// ChangedReplicas is Replicas, but may leave out those whose record and rowsets are as they were at the
// call that returned mark, unless they are among also. The mark 0 asks for all.
func (e *Engine) ChangedReplicas(mark int64, also []int64) (_ []replica.Info, next int64) {
	ids, next, known := e.env.Changes.Since(mark)
	if !known {
		return e.Replicas(), next
	}
	var changed []*replica.Replica
	for _, id := range slices.Compact(slices.Sorted(slices.Values(append(ids, also...)))) {
		if t := e.tablets.get(id); t != nil {
			changed = append(changed, t)
		}
	}
	return e.report(changed), next
}

func (e *Engine) report(tablets []*replica.Replica) (out []replica.Info) {
	out = slices.Grow(out, len(tablets))
	for _, t := range tablets {
		if info, ok := t.Info(); ok {
			out = append(out, info)
		}
	}
	if lost := e.tablets.lostReplicas(); len(lost) > 0 {
		out = append(out, lost...)
		slices.SortFunc(out, func(a, b replica.Info) int { return cmp.Compare(a.TabletID, b.TabletID) })
	}
	return out
}

// NewestColumns are those of the live rowset with the highest schema version among some tablets,
// nil if they have none.
func (e *Engine) NewestColumns(tabletIDs []int64) (columns []value.Column, schemaVersion int32) {
	for _, id := range tabletIDs {
		t := e.tablets.get(id)
		if t == nil {
			continue
		}
		for _, rs := range t.Live() {
			if columns == nil || rs.SchemaVersion > schemaVersion {
				columns, schemaVersion = rs.Columns, rs.SchemaVersion
			}
		}
	}
	return columns, schemaVersion
}
