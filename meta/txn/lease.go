package txn

import (
	"maps"
	"slices"

	"dorisgo/doriserr"
)

// A table lease is a transaction that names its tables when it begins. Until it is
// decided, nobody else commits into those that it reads
// (docs/internals/protocol/changes.md#table-leases).

// Use is a table of a lease.
type Use struct {
	TableID       int64
	SchemaVersion int32
	// Read is set if the lease's rows depend on the table's.
	Read bool
}

// Base is the version at which a lease read a partition.
type Base struct{ PartitionID, Version int64 }

// ErrLeaseHeld refuses a begin or a commit until a lease is over.
var ErrLeaseHeld = doriserr.New(doriserr.Blocked, "another statement is changing the table, try again")

// IsLease reports whether t is a table lease.
func (t *Txn) IsLease() bool { return len(t.Uses) > 0 }

// Tables are the tables of any transaction.
func (t *Txn) Tables() []Use {
	if t.IsLease() {
		return t.Uses
	}
	return []Use{{TableID: t.TableID, SchemaVersion: t.SchemaVersion}}
}

// Clash reports whether one of two transactions reads a table that the other uses.
func Clash(a, b []Use) bool {
	return slices.ContainsFunc(a, func(x Use) bool {
		return slices.ContainsFunc(b, func(y Use) bool { return x.TableID == y.TableID && (x.Read || y.Read) })
	})
}

// LeaseHeld reports whether an undecided lease clashes with uses.
func (b *Book) LeaseHeld(uses []Use) bool {
	for id := range b.leases {
		if Clash(b.txns[id].Uses, uses) {
			return true
		}
	}
	return false
}

// renew lets an undecided lease last for leaseMs from now. One that expired is a Conflict.
func (b *Book) renew(t *Txn, leaseMs int64) (*Txn, error) {
	if t.State == Aborted {
		return t, alreadyAborted(t)
	}
	more := b.clock + leaseMs - t.DeadlineFSM
	if t.State != Prepare || more <= 0 {
		return t, nil
	}
	next := *t
	next.DeadlineFSM, next.TimeoutMs = t.DeadlineFSM+more, t.TimeoutMs+more
	b.replace(t, &next)
	return &next, nil
}

// expireLeases knows no grace after an election: writers wait for a lease, and a frontend
// that loses one only computes again.
func (b *Book) expireLeases(wallMs int64) {
	for _, t := range b.sorted(maps.Keys(b.leases)) {
		if t.DeadlineFSM <= b.clock {
			b.abort(t, ReasonTimeout, wallMs)
		}
	}
}

// Unread are the groups whose rows a reader of the table would miss: those below its
// barrier, and those that rank before a version that it sees. The rows of groups below truncatedEpoch are gone.
func (b *Book) Unread(tableID, barrier int64, truncatedEpoch uint64) []*Txn {
	return slices.DeleteFunc(b.uncommitted(tableID), func(g *Txn) bool {
		return g.Group.Lost || g.TableEpoch < truncatedEpoch || g.ID >= barrier && len(g.Group.Passed) == 0
	})
}
