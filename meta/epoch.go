package meta

import (
	"encoding/binary"
	"iter"
	"slices"

	"dorisgo/meta/txn"
)

// idLeap is how far ids leap when the metadata went back: nobody gave out as many since.
const idLeap = 1 << 36

// leap is a range of ids of which nobody knows whether they were given out: the
// metadata went back to the first, and continued with the next. Transactions continued with
// nextTxn.
type leap struct{ id, nextID, nextTxn int64 }

// StartEpoch makes metadata continue that went back to an earlier state: a copy was put
// back, or the frontends that were further are lost. What was done since is unknown,
// and found out from the backends as far as they know it. The FE with this id is the
// only one left; the others join again as new ones.
func (s *State) StartEpoch(frontend string) {
	l := leap{id: s.nextID, nextID: s.nextID + idLeap, nextTxn: s.NextTxnID() + idLeap}
	s.leaps = append(s.leaps, l)
	s.metaEpoch = max(s.metaEpoch, 1) + 1 // metadata that was lost entirely was in epoch 1 too
	s.nextID = l.nextID
	s.book.StartEpoch(l.nextTxn)
	s.leapTables()
	s.distrustRoutineLoads()
	s.doubtFolders(FolderRecovered)
	for id := range s.frontends {
		if id != frontend {
			s.dropFrontend(id)
		}
	}
}

// leapTables skips the schema versions, column ids and automatic ids that stored rows may have. A narrow
// AUTO_INCREMENT column cannot spare a full leap.
func (s *State) leapTables() {
	const schemaLeap = 1 << 16
	for id, t := range s.tables {
		next := edit(s.tables, id)
		next.SchemaVersion += schemaLeap
		next.NextColumnID += schemaLeap
		if t.AutoColumn() >= 0 {
			next.AutoReserved += min(idLeap, (t.MaxAutoID()-max(t.AutoReserved, 0))/4)
		}
	}
}

// Forgotten yields the ranges of ids, each from the first to below the second, that may have been
// given out before the metadata went back.
func (s *State) Forgotten() iter.Seq2[int64, int64] {
	return func(yield func(int64, int64) bool) {
		for _, l := range s.leaps {
			if !yield(l.id, l.nextID) {
				return
			}
		}
	}
}

// ForgottenID reports whether an id lies in a range that Forgotten yields.
func (s *State) ForgottenID(id int64) bool {
	return slices.ContainsFunc(s.leaps, func(l leap) bool { return id >= l.id && id < l.nextID })
}

// NeverCommitted reports whether a backend that has published a version of a partition proves that the metadata
// went back: the partition's id was not given out yet, or the version not committed yet.
func (s *State) NeverCommitted(partitionID, version int64) bool {
	return partitionID >= s.nextID || s.book.Beyond(partitionID, version)
}

// Unreconciled reports whether only replicas may know what became of a transaction, since the
// metadata went back. Nobody may act on what they say of it until the partitions of its
// table are reconciled, all partitions if it is unknown.
func (s *State) Unreconciled(txnID int64) bool {
	if len(s.leaps) == 0 || txnID >= s.leaps[len(s.leaps)-1].nextTxn && !txn.IsDraftID(txnID) {
		return false
	}
	if t := s.Txn(txnID); t != nil {
		return slices.ContainsFunc(t.Tables(), func(u txn.Use) bool { return s.UnreconciledTable(u.TableID) })
	}
	return s.book.Unreconciled(func(int64) bool { return true })
}

// UnreconciledTable reports whether a partition of a table is to be reconciled.
func (s *State) UnreconciledTable(id int64) bool {
	return s.book.Unreconciled(func(partition int64) bool {
		p := s.places[partition]
		return p != nil && p.tableID == id
	})
}

// noteFound remembers a restored group that is committed for its other holder, which may come
// back when the label is forgotten.
func (s *State) noteFound(t *txn.Txn) {
	s.found[t.TableID] = append(s.found[t.TableID], binary.BigEndian.Uint64(t.RequestID[:8]))
}

// FoundGroup reports whether replicas had published the rows of a group, of which the
// metadata do not know because they went back. sure is false if that cannot be told.
func (s *State) FoundGroup(tableID int64, id [16]byte) (found, sure bool) {
	groups := s.found[tableID]
	found = slices.Contains(groups, binary.BigEndian.Uint64(id[:8]))
	return found, found || !slices.Contains(groups, 0)
}
