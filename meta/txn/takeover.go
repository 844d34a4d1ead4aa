package txn

import (
	"slices"

	"dorisgo/doriserr"
)

// TakeOver asks for a group whose WAL a backend has, in order to replay it.
type TakeOver struct {
	TxnID     int64
	BackendID int64
	BootEpoch uint64
	// Attempt raises the owner epoch each time. Logs of older builds raise it once for each incarnation.
	Attempt bool
	// Spoiled says that the backend's copy of a witnessed group may lack acknowledged rows, or that
	// the only copy of another group has none left. The latter needs meta.LostWALLevel.
	Spoiled bool
	WallMs  int64
}

// TakeOver gives a group to a later incarnation of its backend, to one more attempt of
// the same incarnation, or to its other holder, which replays the WAL under the same transaction
// and label. It raises the owner epoch, so that what is written then replaces what was written
// before. A group that is decided is answered as it is, and so is one that the backend Yields.
// An unknown transaction is TxnNotFound: the WAL is quarantined, never replayed.
func (b *Book) TakeOver(r *TakeOver) (*Txn, error) {
	t := b.Txn(r.TxnID)
	switch {
	case t == nil:
		return nil, notFound(r.TxnID)
	case t.Owner.BackendID == r.BackendID && t.Owner.BootEpoch > r.BootEpoch:
		return t, doriserr.New(doriserr.StaleEpoch,
			"transaction [%d] was taken over in boot epoch %d, later than %d", t.ID, t.Owner.BootEpoch, r.BootEpoch)
	case t.Witnessed():
		return b.takeOverCopy(t, r)
	case t.Group == nil || t.Owner.BackendID != r.BackendID:
		return t, notAHolder(t, r.BackendID)
	case t.State != Prepare || t.Owner.BootEpoch == r.BootEpoch && !r.Attempt:
		return t, nil
	case r.Spoiled && !t.Group.Lost:
		t = b.setGroup(t, func(g *GroupRecord) { g.Lost, g.LostMs = true, r.WallMs })
	}
	return b.own(t, r), nil
}

// takeOverCopy does not ask who is alive: either sound copy has all acknowledged rows, and the
// owner epoch lets only one holder commit.
func (b *Book) takeOverCopy(t *Txn, r *TakeOver) (*Txn, error) {
	// The metadata learn the second holder of a restored group when it asks.
	holder := t.Group.holder(r.BackendID) >= 0
	switch {
	case t.State != Prepare:
		return t, nil
	case !holder && t.Witness() != 0:
		return t, notAHolder(t, r.BackendID)
	case r.Spoiled, holder && t.CopyOn(r.BackendID) == Gone:
		t = b.setCopy(t, r.BackendID, Spoiled, r.WallMs)
	case !holder:
		t = b.setCopy(t, r.BackendID, Sound, r.WallMs)
	}
	if t.Yields(r.BackendID) {
		return t, nil
	}
	if r.BackendID == t.Origin() {
		t = b.setGroup(t, func(g *GroupRecord) { g.Reclaimed = true })
	}
	return b.own(t, r), nil
}

func (b *Book) own(t *Txn, r *TakeOver) *Txn {
	next := *t
	next.Owner = Owner{BackendID: r.BackendID, BootEpoch: r.BootEpoch, OwnerEpoch: t.Owner.OwnerEpoch + 1}
	b.replace(t, &next)
	return &next
}

func notAHolder(t *Txn, backendID int64) error {
	return doriserr.New(doriserr.StaleEpoch, "transaction [%d] is not a group of backend %d", t.ID, backendID)
}

// Sealed reports whether a group is known to take no more loads, because its origin has taken it
// over. The witness's take-over proves nothing: the origin may still add a load, take the group
// back and commit it from memory.
func (t *Txn) Sealed() bool {
	if t.Witnessed() {
		return t.Group.Reclaimed
	}
	return t.Owner.OwnerEpoch > 1
}

// Bury records the label of a witnessed group as ABORTED, unless it is known: a holder is about to
// remove its empty file, so a begin that is still on its way must fail. It returns the label's
// transaction.
func (b *Book) Bury(dbID, tableID int64, label string, by Owner, wallMs int64) (*Txn, error) {
	id, ok := GroupID(label)
	if !ok {
		return nil, doriserr.New(doriserr.LabelFormat, "%s is not the label of a group", label)
	}
	if t := b.ByLabel(dbID, label); t != nil {
		return t, nil
	}
	t := &Txn{
		ID: b.nextID, DBID: dbID, TableID: tableID, Label: label, RequestID: id, State: Aborted, Source: InsertStreaming, Owner: by,
		Group:     &GroupRecord{Async: true, Released: true, Copies: []Copy{{by.BackendID, Gone}}},
		PrepareMs: wallMs, FinishMs: wallMs, FinishFSM: b.clock, Reason: "the group was given up before it began",
	}
	b.nextID++
	b.insert(t)
	b.enqueue(t)
	return t, nil
}

// FoundWALs is what a restarted backend found in its WAL directories, which it has fsynced.
type FoundWALs struct {
	TxnIDs []int64
	// Had says that each of its groups had a file. Older says that a directory was put back to an
	// older copy.
	Had, Older bool
}

// ReportWALs takes in what a backend found. A decided group without WAL is released. An
// undecided one is marked Lost if it had one, and stays; else it never acknowledged a row and is
// aborted. Of a witnessed group, only the backend's copy is affected.
func (b *Book) ReportWALs(backendID int64, found FoundWALs, wallMs int64) {
	ids := slices.Sorted(slices.Values(found.TxnIDs))
	for _, t := range b.Held(backendID) {
		_, has := slices.BinarySearch(ids, t.ID)
		switch {
		case t.Witnessed() && !has:
			b.setCopy(t, backendID, Gone, wallMs)
		case t.Witnessed() && found.Older:
			b.setCopy(t, backendID, Spoiled, wallMs)
		case t.Witnessed() && t.CopyOn(backendID) == Gone:
			b.setCopy(t, backendID, Sound, wallMs)
		case t.Witnessed():
		case t.Group.Lost && has && t.State.Undecided():
			b.setGroup(t, func(g *GroupRecord) { g.Lost, g.LostMs = false, 0 })
		case t.Group.Lost, has:
		case !t.State.Undecided():
			b.release(t)
		case found.Had:
			b.setGroup(t, func(g *GroupRecord) { g.Lost, g.LostMs = true, wallMs })
		default:
			b.release(b.abort(t, ReasonRestart, wallMs))
		}
	}
}

func (b *Book) setGroup(t *Txn, change func(*GroupRecord)) *Txn {
	next, g := *t, *t.Group
	change(&g)
	next.Group = &g
	b.replace(t, &next)
	return &next
}
