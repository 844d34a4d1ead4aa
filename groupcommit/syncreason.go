package groupcommit

import (
	"errors"

	"dorisgo/groupcommit/wal"
)

// SyncReason says why a load that asked for async_mode runs as sync. It is empty if it does not.
// Its values are labels of a metric.
type SyncReason string

// The caller of Add finds the first three, and either of them may find SyncSize.
const (
	// SyncChunked: the body's length was not known in advance.
	SyncChunked SyncReason = "chunked"
	// SyncMemory: the body is larger than its share of memory.
	SyncMemory SyncReason = "memory"
	// SyncForced: the key wait_internal_group_commit_finish is set.
	SyncForced SyncReason = "forced"
	// SyncSize: the load is larger than a group.
	SyncSize SyncReason = "size"
	// SyncWALSpace: the WAL has no room, or no file could be made.
	SyncWALSpace SyncReason = "wal_space"
	// SyncOrder: another backend orders the async loads of the table.
	SyncOrder SyncReason = "order"
	// SyncWitness: no backend can keep a second copy of the WAL.
	SyncWitness SyncReason = "witness"
)

// syncReasonOf is empty unless err sends an async load the sync way.
func syncReasonOf(err error) SyncReason {
	switch {
	case errors.Is(err, errElsewhere):
		return SyncOrder
	case errors.Is(err, errNoWitness):
		return SyncWitness
	case errors.Is(err, errNoWAL), errors.Is(err, wal.ErrNoSpace):
		return SyncWALSpace
	}
	return ""
}

func (c *Counters) countSwitch(why SyncReason) {
	if why != "" {
		c.Switched.Add(1)
	}
	if why == SyncWitness {
		c.NoWitness.Add(1)
	}
}
