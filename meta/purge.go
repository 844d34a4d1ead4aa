package meta

import "dorisgo/meta/txn"

// PurgeLevel is the feature level from which backends are asked to purge their disks, and deletes age without commits.
const PurgeLevel = 8

// NeedlessDeletes is a version through which no commit after the present ones needs the deletes of a partition, which must exist.
func (s *State) NeedlessDeletes(t *Table, partitionID int64) int64 {
	if !t.Ordered() {
		return s.ForgottenDeletes(partitionID)
	}
	v, _ := s.PartitionVersion(partitionID)
	return s.book.LowestRank(t.ID, partitionID, v.Committed)
}

// agingDeletes yields the ids of the tables and partitions that may have deletes with a sequence value to forget, in any order.
// A rewriting schema change keeps them (txn.Commit.KeepDeletes).
func (s *State) agingDeletes(yield func(tableID, partitionID int64) bool) {
	for _, t := range s.tables {
		if s.featureLevel < PurgeLevel || t.Sequence() == "" || t.Rewrite != nil {
			continue
		}
		for _, p := range t.WritablePartitions() {
			_, committed, _, ok := s.book.Versions(p.ID)
			if ok && committed > max(s.ForgottenDeletes(p.ID), txn.FirstVersion) && !yield(t.ID, p.ID) {
				return
			}
		}
	}
}
