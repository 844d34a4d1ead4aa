package meta

import (
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// OverwriteReadLevel is the feature level from which an overwrite may read its table, and commits wait while one is committed but not visible.
const OverwriteReadLevel = 8

// Reading is what an overwrite has read of its own table (docs/internals/protocol/tables.md#overwrites-that-read-their-table).
//
// Such an overwrite changes rows, so it must not erase a write that its query has not seen. The invariant is that each
// other write is either in these versions, or goes into the new partitions. A table lease would be simpler, but
// an overwrite of last year's partition would then hold up today's loads for as long as it runs.
type Reading struct {
	// Versions has the visible version of each partition, by id, from before the query began.
	Versions map[int64]int64
}

// ReadingOf is the Reading of a query that begins now.
func (s *State) ReadingOf(tableID int64) *Reading {
	r := &Reading{Versions: map[int64]int64{}}
	if t := s.tables[tableID]; t != nil {
		for _, p := range t.Partitions {
			v, _ := s.PartitionVersion(p.ID)
			r.Versions[p.ID] = v.Visible
		}
	}
	return r
}

// CheckOverwriteReads refuses an overwrite that reads its table while some node may not know the rules for it.
func (s *State) CheckOverwriteReads() error {
	if s.featureLevel < OverwriteReadLevel {
		return doriserr.New(doriserr.Unsupported, "an INSERT OVERWRITE that reads its own table needs feature level %d, and this cluster is at %d: "+
			"finish its upgrade, or pause the writers and overwrite the table from a copy", OverwriteReadLevel, s.featureLevel)
	}
	return nil
}

// replaces reports whether the overwrite takes the rows of one of its table's partitions away.
func (o *Overwrite) replaces(p *Partition) bool {
	_, staged := Alike(o.Staged, p)
	return staged || o.Whole
}

// checkUnchanged refuses the commit of an overwrite that would undo a write which its query has not seen.
func (s *State) checkUnchanged(t *Table, o *Overwrite) error {
	if o.Read == nil {
		return nil
	}
	unread := s.PrecommittedPartitions(t.ID)
	// In the new partition, a group that was passed would beat the writes that have passed it.
	for _, g := range s.book.Unread(t.ID, 0, t.TruncatedEpoch()) {
		for _, passed := range g.Group.Passed {
			unread[passed.PartitionID] = true
		}
	}
	known := 0
	for _, p := range t.Partitions {
		if o.Read.Versions[p.ID] != 0 {
			known++
		}
	}
	for _, p := range t.Partitions {
		now, _ := s.PartitionVersion(p.ID)
		read := o.Read.Versions[p.ID]
		// A new partition is harmless while it is empty, unless it stands for a truncated one.
		if read == 0 && known == len(o.Read.Versions) {
			read = txn.FirstVersion
		}
		if o.replaces(p) && (now.Committed != read || unread[p.ID]) {
			return doriserr.New(doriserr.Conflict, "nothing was overwritten: partition %s of table %s has got writes that the statement has not read, and would lose them. "+
				"Name only partitions that get no writes, or pause the writers and run it again", p.Name, t.Name)
		}
	}
	return nil
}

// switching lists the overwrites of a table that are committed, and will replace its partitions once they are visible.
func (s *State) switching(t *Table) (committed []*Overwrite) {
	if t == nil || s.featureLevel < OverwriteReadLevel {
		return nil
	}
	for _, o := range t.Overwrites {
		if x := s.Txn(o.TxnID); x != nil && x.State == txn.Committed {
			committed = append(committed, o)
		}
	}
	return committed
}

// checkNotSwitching keeps a commit out of partitions that a committed overwrite is about to replace, since the rows would go with them.
func (s *State) checkNotSwitching(x *txn.Txn, parts []txn.PartitionCommit) error {
	for id := range s.overwritten {
		t := s.GroupTable(id)
		own := t.OverwriteOf(x.ID)
		for _, o := range s.switching(t) {
			doomed := func(p *Partition) bool {
				return o.replaces(p) && (names(parts, p.ID) || names(x.Partitions, p.ID) || own != nil && own.replaces(p))
			}
			switch {
			case !slices.ContainsFunc(t.Partitions, doomed):
			case x.IsLease(): // it would wait for itself
				return doriserr.New(doriserr.Conflict, "an INSERT OVERWRITE is replacing partitions that transaction [%d] wrote into, try again", x.ID)
			default:
				return txn.ErrLeaseHeld
			}
		}
	}
	return nil
}
