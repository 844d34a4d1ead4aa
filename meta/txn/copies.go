package txn

import "slices"

// A witnessed group has its WAL on two backends, the holders: its origin, which takes the
// loads, and its witness. A load is acknowledged once both have it, so either copy has every
// acknowledged row (docs/internals/protocol/groups.md#two-copies).

// Copy is one holder's WAL file.
type Copy struct {
	BackendID int64
	State     CopyState
}

// CopyState is what is known of a Copy. The numbers are on disk.
type CopyState uint8

// The states of a copy.
const (
	// Sound has every acknowledged row.
	Sound CopyState = 0
	// Spoiled may lack some: it is damaged, cut off, or from an older copy of its directory.
	Spoiled CopyState = 1
	// Gone was released, or lost with its disk or backend.
	Gone CopyState = 2
)

var copyNames = map[CopyState]string{Sound: "sound", Spoiled: "spoiled", Gone: "gone"}

// String is the state as users see it.
func (s CopyState) String() string { return copyNames[s] }

// Witnessed reports whether t is a group with two copies of its WAL.
func (t *Txn) Witnessed() bool { return t.Group != nil && len(t.Group.Copies) > 0 }

// Origin is the backend that began t. Only in a witnessed group can another one be the owner.
func (t *Txn) Origin() int64 {
	if t.Witnessed() {
		return t.Group.Copies[0].BackendID
	}
	return t.Owner.BackendID
}

// Witness is the second holder of a group, 0 if there is none.
func (t *Txn) Witness() int64 {
	if t.Group == nil || len(t.Group.Copies) < 2 {
		return 0
	}
	return t.Group.Copies[1].BackendID
}

// CopyOn is the state of a backend's copy of a witnessed group: Gone if it is no holder.
func (t *Txn) CopyOn(backendID int64) CopyState {
	if i := t.Group.holder(backendID); i >= 0 {
		return t.Group.Copies[i].State
	}
	return Gone
}

func (g *GroupRecord) holder(backendID int64) int {
	return slices.IndexFunc(g.Copies, func(c Copy) bool { return c.BackendID == backendID })
}

// copyBeside is the state of the other holder's copy.
func (t *Txn) copyBeside(backendID int64) CopyState {
	for _, c := range t.Group.Copies {
		if c.BackendID != backendID {
			return c.State
		}
	}
	return Gone
}

// Yields reports whether a holder must leave the decision to the other one, since only that
// has a sound copy.
func (t *Txn) Yields(backendID int64) bool {
	return t.Witnessed() && t.State.Undecided() && t.CopyOn(backendID) != Sound && t.copyBeside(backendID) == Sound
}

// Spares reports whether a group can do without a holder: it is decided, or the other copy is sound.
func (t *Txn) Spares(backendID int64) bool {
	return t.Witnessed() && !t.Group.Lost && (!t.State.Undecided() || t.copyBeside(backendID) == Sound)
}

// keepers are the backends under which the Book lists a group with WAL: those that have a file.
// A lost group also stays with its owner until an operator releases it.
func (t *Txn) keepers() (ids []int64) {
	if !t.Witnessed() || t.Group.Lost {
		ids = append(ids, t.Owner.BackendID)
	}
	for _, c := range t.Group.Copies {
		if c.State != Gone {
			ids = append(ids, c.BackendID)
		}
	}
	return ids
}

// setCopy records the state of a backend's copy. An undecided group is lost for as long as no
// copy is sound.
func (b *Book) setCopy(t *Txn, backendID int64, state CopyState, wallMs int64) *Txn {
	return b.releaseIfGone(b.setGroup(t, func(g *GroupRecord) {
		g.Copies = slices.Clone(g.Copies)
		if i := g.holder(backendID); i >= 0 {
			g.Copies[i].State = state
		} else {
			g.Copies = append(g.Copies, Copy{backendID, state})
		}
		switch {
		case !t.State.Undecided():
		case state == Sound:
			g.Lost, g.LostMs = false, 0
		case t.copyBeside(backendID) != Sound && !g.Lost:
			g.Lost, g.LostMs = true, wallMs
		}
	}))
}

// releaseIfGone releases a group with its last copy.
func (b *Book) releaseIfGone(t *Txn) *Txn {
	if t.HasWAL() && len(t.keepers()) == 0 {
		return b.release(t)
	}
	return t
}
