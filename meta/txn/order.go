package txn

import (
	"maps"
	"slices"

	"dorisgo/doriserr"
)

// Only async groups acknowledge rows before they have a version, so only they can bring
// the writes to a key out of order. This file keeps them in line
// (docs/internals/protocol/changes.md#write-order).

// Passed is a partition's last version before a later write overtook a group.
type Passed struct{ PartitionID, Version int64 }

// Deletes tracks which of a partition's deletes with a sequence value are forgotten.
type Deletes struct {
	// Forgotten is the version through which they are. Next, the last version at FSM
	// time Since, replaces it DeleteKeepMs later.
	Forgotten, Next, Since int64
}

// DeleteKeepMs is the least time for which a delete keeps out rows with a lower
// sequence value.
const DeleteKeepMs = 3 * 24 * 3600 * 1000

// CountsAs is the version at which a group was passed in a partition, 0 if it was not.
func (t *Txn) CountsAs(partitionID int64) int64 {
	if t.Group != nil {
		for _, p := range t.Group.Passed {
			if p.PartitionID == partitionID {
				return p.Version
			}
		}
	}
	return 0
}

// uncommitted are the undecided async groups of a table, lost ones included, in id order.
func (b *Book) uncommitted(tableID int64) []*Txn { return b.sorted(maps.Keys(b.inWAL[tableID])) }

// CheckOrderer refuses a backend an async group of an ordered table while another
// backend has one that was not passed.
func (b *Book) CheckOrderer(tableID, backendID int64) error {
	for _, g := range b.uncommitted(tableID) {
		if g.Origin() != backendID && len(g.Group.Passed) == 0 {
			return doriserr.New(doriserr.Blocked, "backend %d orders the async loads of table %d", g.Origin(), tableID)
		}
	}
	return nil
}

// Passable reports whether later writers may overtake a group once it takes no more loads. A
// witnessed one is committed seconds after its origin's death, so they wait for that. A restored one
// has lost its place anyway.
func (t *Txn) Passable() bool { return !t.Witnessed() || t.Group.Restored }

// Awaited are the groups below a transaction's Barrier that it cannot pass yet, in id
// order. Its commit is Blocked while there are any.
func (b *Book) Awaited(tableID, barrier int64) []*Txn {
	return slices.DeleteFunc(b.uncommitted(tableID), func(g *Txn) bool {
		return g.ID >= barrier || g.Group.Lost || g.Passable() && (g.Closes() <= b.clock || g.Sealed())
	})
}

// checkOrder refuses a commit into an ordered table that comes too early. The first
// request fixes the Barrier, so that a stream of new groups starves nobody.
func (b *Book) checkOrder(t *Txn, r *Commit, place CommitPlacement) (*Txn, error) {
	if !r.Ordered || t.State != Prepare || t.IsLease() {
		return t, nil
	}
	if t.HasWAL() {
		byWitness := t.Owner.BackendID != t.Origin()
		for _, g := range b.uncommitted(t.TableID) {
			earlier := g.ID < t.ID && g.Origin() == t.Origin() && !g.Group.Lost
			// A witness passes a group with one copy, which has to wait for the origin's return.
			if earlier && (g.Witnessed() || !byWitness || r.Unranked) {
				return t, waitsFor(t, g)
			}
		}
		return t, nil
	}
	if t.Barrier == 0 {
		next := *t
		next.Barrier = b.nextID
		b.replace(t, &next)
		t = &next
	}
	groups := b.Awaited(t.TableID, t.Barrier)
	if r.Partial || r.Unranked {
		groups = b.Unread(t.TableID, t.Barrier, place.TruncatedEpoch(t.TableID))
	}
	if len(groups) > 0 {
		return t, waitsFor(t, groups[0])
	}
	return t, nil
}

// checkTies refuses a group while an earlier one counts as the same version of one of its
// partitions: between those the later commit wins.
func (b *Book) checkTies(t *Txn, place CommitPlacement) error {
	for _, pc := range t.Partitions {
		version := t.CountsAs(pc.PartitionID)
		if version == 0 {
			continue
		}
		epoch, _ := place.PartitionEpoch(t.TableID, pc.PartitionID)
		for _, g := range b.uncommitted(t.TableID) {
			if g.ID < t.ID && !g.Group.Lost && g.TableEpoch >= epoch && g.CountsAs(pc.PartitionID) == version {
				return waitsFor(t, g)
			}
		}
	}
	return nil
}

func waitsFor(t, group *Txn) error {
	return doriserr.New(doriserr.Blocked, "transaction [%d] waits for group [%d] on backend %d, which holds earlier rows of the table", t.ID, group.ID, group.Owner.BackendID)
}

// rank gives the new versions of t, which the Book still has as undecided, their
// CountsAs and Forget.
func (b *Book) rank(t *Txn, r *Commit) {
	for i := range t.Partitions {
		pc, into := &t.Partitions[i], Target{t.TableID, r.Ordered, r.Sequenced}
		if t.IsLease() {
			into = r.Targets[pc.PartitionID]
		}
		switch {
		case into.Ordered:
			pc.CountsAs, pc.Forget = t.CountsAs(pc.PartitionID), b.pass(t, into.TableID, pc)
		case into.Sequenced && !r.KeepDeletes:
			pc.Forget = b.AgeDeletes(into.TableID, pc.PartitionID, pc.Version)
		case r.Oldest:
			pc.CountsAs = FirstVersion
		}
		if r.KeepDeletes {
			pc.Forget = b.ForgottenDeletes(pc.PartitionID)
		}
	}
}

// pass fixes the rank of the groups that a version overtakes. It returns the lowest
// version that this one or a later one can count as: no delete through that can win again.
func (b *Book) pass(t *Txn, tableID int64, pc *PartitionCommit) (lowest int64) {
	lowest = pc.Version - 1
	for _, g := range b.uncommitted(tableID) {
		// An async group overtakes only those that were passed before it began, and those
		// of its own origin that checkOrder does not wait for.
		earlier := g.ID < t.Barrier || g.ID < t.ID && t.HasWAL() && (g.Origin() == t.Origin() || len(g.Group.Passed) > 0)
		if v := g.CountsAs(pc.PartitionID); v != 0 {
			lowest = min(lowest, v)
		} else if earlier {
			b.setGroup(g, func(r *GroupRecord) { r.Passed = append(slices.Clip(r.Passed), Passed{pc.PartitionID, pc.Version - 1}) })
		}
	}
	return max(lowest, b.part(pc.PartitionID).deletes.Forgotten)
}

// AgeDeletes returns the version through which deletes are forgotten, given the partition's last one. They do not age
// while rows wait in a WAL.
func (b *Book) AgeDeletes(tableID, partitionID, last int64) int64 {
	now := b.clock
	if groups := b.uncommitted(tableID); len(groups) > 0 {
		now = groups[0].DeadlineFSM - groups[0].TimeoutMs
	}
	d := &b.part(partitionID).deletes
	if now-d.Since >= DeleteKeepMs {
		*d = Deletes{Forgotten: d.Next, Next: last, Since: b.clock}
	}
	return d.Forgotten
}

// LowestRank is the lowest version that a later commit into a partition of an ordered table can count as. The partition must exist.
func (b *Book) LowestRank(tableID, partitionID, committed int64) int64 {
	for _, g := range b.uncommitted(tableID) {
		if v := g.CountsAs(partitionID); v != 0 {
			committed = min(committed, v)
		}
	}
	return max(committed, b.ForgottenDeletes(partitionID))
}

// ForgottenDeletes is the version through which the deletes of a partition, which must exist, keep no row out.
func (b *BookReader) ForgottenDeletes(partitionID int64) int64 {
	return b.part(partitionID).deletes.Forgotten
}

// ForgetDeletes records what replicas forgot before the metadata went back: some of
// them may have removed those deletes already.
func (b *Book) ForgetDeletes(partitionID, through int64) {
	d := &b.part(partitionID).deletes
	d.Forgotten, d.Next = max(d.Forgotten, through), max(d.Next, through)
}
