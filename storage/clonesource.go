package storage

import (
	"context"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/storage/tablet"
)

// CloneRowset is a rowset on its way to another BE. One without a Record is the key
// index of a UNIQUE tablet, with its delete marks; it comes last.
type CloneRowset struct {
	// Record is the source's record and Columns its column list, both as
	// docs/internals/format/rowset.md has them.
	Record, Columns []byte
	// Bytes is the length of the data: rows in the block codec, or the file.
	Bytes int64
}

// ViewForClone pins what a BE lacks of a tablet whose rowsets can be cut after any
// of the versions ends, which are ascending and begin with 1. It goes through
// the version through which the tablet is gap-free here, visible or not, and lets that BE
// keep as much as it can: through a version that ends a rowset here as well, since a replica
// that comes late after the metadata went back may have versions that no other one has.
// doriserr.VersionGone says that this is less than least, or that the tablet cannot be
// told apart from one whose rows are lost, so that another source is needed.
//
// A UNIQUE tablet is cloned whole: what the other BE has may hold dead rows whose
// marks were swept here.
func (e *Engine) ViewForClone(ctx context.Context, partitionID, tabletID int64, ends []int64, least int64) (_ *View, keep int64, _ error) {
	part := e.partition(partitionID)
	part.indexMu.Lock()
	defer part.indexMu.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, 0, err
	}
	published := e.PublishedVersion(partitionID)
	keep = 1
	t := e.tablet(tabletID)
	if t == nil && (published < least || e.wasRemoved(tabletID, 0)) {
		return nil, 0, errBehindClone(tabletID, published, least)
	}
	if t == nil {
		return emptyView(published), keep, nil // no version brought it rows
	}
	if err := t.root.Err(); err != nil {
		return nil, 0, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.DroppedMs != 0:
		return nil, 0, errDropped("tablet", tabletID)
	case t.PartitionID != partitionID:
		return nil, 0, conflict("tablet %d belongs to partition %d, not to partition %d", tabletID, t.PartitionID, partitionID)
	}
	through := t.gapFree(published)
	rowsets, ok := t.graph.Capture(through)
	if through < least || !ok {
		return nil, 0, errBehindClone(tabletID, through, least)
	}
	if t.graph.Unique() {
		if last := t.graph.Last(); last > through {
			return nil, 0, errBehindClone(tabletID, through, last) // the index cannot go back
		}
		ends = nil
	}
	for _, end := range ends {
		if tablet.Ended(rowsets, end) {
			keep = max(keep, end)
		}
	}
	rowsets = slices.DeleteFunc(slices.Clone(rowsets), func(rs *tablet.Rowset) bool { return rs.Start <= keep })
	return t.view(rowsets, through), keep, nil
}

func errBehindClone(tabletID, through, least int64) error {
	return doriserr.New(doriserr.VersionGone, "cannot clone tablet %d from this backend: it has versions up to %d, not %d",
		tabletID, through, least)
}
