package meta

import (
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// WALReplicas is how many backends keep the WAL of an async group of the table.
func (t *Table) WALReplicas() int { return t.walReplicas(2) }

// walReplicas is WALReplicas if the default is two copies from so many replicas on.
func (t *Table) walReplicas(twoFrom int32) int {
	switch {
	case t.Props.GroupCommitWALReplicas != 0:
		return int(t.Props.GroupCommitWALReplicas)
	case t.Props.ReplicationNum >= twoFrom:
		return 2
	}
	return 1
}

func (s *State) checkWitnesses() error {
	if !s.has(ruleWitnesses) {
		return errOldRule(doriserr.Conflict, "a second copy of a WAL")
	}
	return nil
}

// admitCopies checks the holders that a begin names. A witness that has restarted since it created
// its file may have lost it, and has reported its files without this one.
func (s *State) admitCopies(c *BeginTxn) error {
	if err := s.checkWitnesses(); err != nil {
		return err
	}
	copies := c.Group.Copies
	want := []txn.Copy{{BackendID: c.Owner.BackendID}, {BackendID: copies[len(copies)-1].BackendID}}
	if c.Group.Restored {
		want = want[:1]
	}
	if !c.Group.Async || !slices.Equal(copies, want) {
		return doriserr.New(doriserr.Conflict, "only an async group has copies of its WAL: a sound one on its backend, and one on its witness")
	}
	if c.Group.Restored {
		return nil
	}
	why := ""
	switch w := s.backends[copies[1].BackendID]; {
	case w == nil:
		why = "is not registered"
	case w.ID == c.Owner.BackendID:
		why = "is its origin"
	case w.BootEpoch != c.WitnessBootEpoch:
		why = "has restarted"
	case !w.Alive:
		why = "is not alive"
	case w.Decommissioned:
		why = "is being decommissioned"
	default:
		return nil
	}
	return doriserr.New(doriserr.Conflict, "backend %d cannot be the witness of group %s: it %s", copies[1].BackendID, c.Label, why)
}

// HolderPatience is how long a holder leaves a group to the other one, which may send heartbeats
// and still be unable to commit.
const HolderPatience = 30 * time.Second

// ErrYields answers a holder for which txn.Txn.Yields is true.
var ErrYields = doriserr.New(doriserr.Blocked, "the group is left to its other holder, whose copy of the WAL is sound")

// MayTakeOver is Blocked if the leader should not propose c for a holder that has been asking for
// so long. It keeps two holders from undoing each other's work, and safety does not depend on it.
func (s *State) MayTakeOver(c *TakeOver, waited time.Duration) error {
	t := s.Txn(c.TxnID)
	if t == nil || !t.Witnessed() || !t.State.Undecided() {
		return nil
	}
	if t.CopyOn(c.BackendID) == txn.Spoiled && t.Yields(c.BackendID) {
		return ErrYields
	}
	owner := s.backends[t.Owner.BackendID]
	if c.Spoiled || waited >= HolderPatience || owner == nil || owner.ID == c.BackendID || !owner.Alive || t.CopyOn(owner.ID) != txn.Sound {
		return nil
	}
	return doriserr.New(doriserr.Blocked, "group %s is left to backend %d, which is alive", t.Label, owner.ID)
}

// AwaitedBackend is a dead BE whose return an undecided transaction waits for. It is nil while
// a living one can commit it.
func (s *State) AwaitedBackend(t *txn.Txn) (dead *Backend) {
	able := []int64{t.Owner.BackendID}
	if t.Witnessed() {
		able = slices.DeleteFunc([]int64{t.Witness(), t.Origin()}, func(id int64) bool { return t.CopyOn(id) != txn.Sound })
	}
	for _, id := range able {
		if dead = s.backends[id]; dead == nil || dead.Alive {
			return nil
		}
	}
	return dead
}

// neededWALs counts the Groups of a BE that cannot do without it.
func (s *State) neededWALs(backendID int64) int {
	return len(slices.DeleteFunc(s.Groups(backendID), func(g *txn.Txn) bool { return g.Spares(backendID) }))
}
