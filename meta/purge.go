package meta

// PurgeLevel is the feature level from which backends are asked to purge their disks.
const PurgeLevel = 8

// NeedlessDeletes is a version through which no commit after the present ones needs the deletes of a partition, which must exist.
func (s *State) NeedlessDeletes(t *Table, partitionID int64) int64 {
	if !t.Ordered() {
		return s.book.Forgotten(partitionID)
	}
	v, _ := s.PartitionVersion(partitionID)
	return s.book.LowestRank(t.ID, partitionID, v.Committed)
}
