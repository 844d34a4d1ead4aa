package txn

import (
	"maps"
	"slices"

	"dorisgo/doriserr"
)

// A turn is a frontend's transaction that names its tables when it begins. Until it is
// decided, nobody else commits into those that it reads
// (docs/internals/protocol/changes.md#table-leases).

// Use is a table of a turn.
type Use struct {
	TableID       int64
	SchemaVersion int32
	// Read is set if the turn's rows depend on the table's.
	Read bool
}

// Base is the version at which a turn read a partition.
type Base struct{ PartitionID, Version int64 }

// ErrTurnTaken refuses a begin or a commit until a turn is over.
var ErrTurnTaken = doriserr.New(doriserr.Blocked, "another statement is changing the table, try again")

// IsTurn reports whether t is a turn.
func (t *Txn) IsTurn() bool { return len(t.Uses) > 0 }

// Tables are the tables of any transaction.
func (t *Txn) Tables() []Use {
	if t.IsTurn() {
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

// TurnTaken reports whether an undecided turn clashes with uses.
func (b *Book) TurnTaken(uses []Use) bool {
	for id := range b.turns {
		if Clash(b.txns[id].Uses, uses) {
			return true
		}
	}
	return false
}

// Renew lets an undecided turn last for leaseMs from now. One that expired is a Conflict.
// Other transactions stay as they are.
func (b *Book) Renew(t *Txn, leaseMs int64) (*Txn, error) {
	if t.IsTurn() && t.State == Aborted {
		return t, alreadyAborted(t)
	}
	more := b.clock + leaseMs - t.DeadlineFSM
	if !t.IsTurn() || t.State != Prepare || more <= 0 {
		return t, nil
	}
	next := *t
	next.DeadlineFSM, next.TimeoutMs = t.DeadlineFSM+more, t.TimeoutMs+more
	b.replace(t, &next)
	return &next, nil
}

// expireTurns knows no grace after an election: writers wait for a turn, and a frontend
// that loses one only computes again.
func (b *Book) expireTurns(wallMs int64) {
	for _, t := range b.sorted(maps.Keys(b.turns)) {
		if t.DeadlineFSM <= b.clock {
			b.abort(t, ReasonTimeout, wallMs)
		}
	}
}

// Unread are the groups whose rows a reader of the table would miss: those below its
// barrier, and those that rank before a version that it sees.
func (b *Book) Unread(tableID, barrier int64) []*Txn {
	return slices.DeleteFunc(b.uncommitted(tableID), func(g *Txn) bool {
		return g.Group.Lost || g.ID >= barrier && len(g.Group.Passed) == 0
	})
}
