package storage

import (
	"fmt"

	"dorisgo/doriserr"
	"dorisgo/storage/replica"
)

// HoleError answers a publish whose predecessor was not published here.
type HoleError struct {
	PartitionID, Version int64
	// Have is the version through which the partition is published.
	Have int64
}

// Error says which versions lack.
func (e *HoleError) Error() string {
	return fmt.Sprintf("cannot publish version %d of partition %d: this backend has versions up to %d",
		e.Version, e.PartitionID, e.Have)
}

// NotYetError answers a read at a version that is not published here yet.
type NotYetError struct {
	PartitionID, Version int64
	// Have is the version through which the partition is published.
	Have int64
}

// Error says which version this backend has.
func (e *NotYetError) Error() string {
	return fmt.Sprintf("version %d of partition %d is not published on this backend yet: it has versions up to %d",
		e.Version, e.PartitionID, e.Have)
}

func conflict(format string, args ...any) error {
	return doriserr.New(doriserr.Conflict, format, args...)
}

func corrupt(format string, args ...any) error {
	return doriserr.New(doriserr.Corrupt, format, args...)
}

func errOtherReplica(tabletID, replicaID int64) error {
	return conflict("this backend's replica of tablet %d is not replica %d", tabletID, replicaID)
}

func errOtherPartition(t *replica.Replica, partitionID int64) error {
	return conflict("tablet %d belongs to partition %d, not to partition %d", t.TabletID, t.PartitionID, partitionID)
}
