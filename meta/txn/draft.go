package txn

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"dorisgo/doriserr"
)

// A draft is rows that a backend has written before they had a transaction. One command then begins and commits
// the transaction, or changes nothing (docs/internals/protocol/commit.md#drafts).

const (
	// DraftLifeMs is how long after Draft.MadeFSM a draft may be committed.
	DraftLifeMs = TokenDelayMs
	// firstDraftID lies above every transaction id, so replicas can keep both kinds of id in one place.
	firstDraftID = 1 << 62
)

// IsDraftID reports whether an id is that of a draft, and not of a transaction.
func IsDraftID(id int64) bool { return id >= firstDraftID }

// RandomDraftID is where an incarnation of a backend starts to number its drafts.
func RandomDraftID() int64 { return firstDraftID + rand.Int64N(firstDraftID/2) }

// Draft takes the place of a begin.
type Draft struct {
	// ID is what the replicas have the rowsets under.
	ID int64
	// MadeFSM is a time of the FSM's clock before which none of the draft's requests existed.
	MadeFSM int64
	// TableIndex is the ModIndex of the table that the rows were written for.
	TableID    int64
	TableIndex uint64
	// A draft has either Members, or the request id and timeout of a sync group.
	Members     Members
	GroupID     [16]byte
	TimeoutMs   int64
	Coordinator string
	// Barrier, unless it is 0, is one that all members had arrived before. Without it, a draft would
	// find a new async group in its way whenever the table has steady writers.
	Barrier int64
	// FirstAutoID is the lowest automatic id in the rows, or 0.
	FirstAutoID int64
}

// AddAutoID records the first automatic id of a load that joins the draft, unless that is 0.
func (d *Draft) AddAutoID(first int64) {
	if d.FirstAutoID == 0 || first != 0 && first < d.FirstAutoID {
		d.FirstAutoID = first
	}
}

// CheckFence refuses rows whose first automatic id, unless that is 0, is not above their table's fence.
// The kind of the error makes a frontend number the rows of an INSERT again.
func CheckFence(first, fence int64) error {
	if first == 0 || first > fence {
		return nil
	}
	return doriserr.New(doriserr.SchemaChanged, "the load was held up, and another write may have taken its AUTO_INCREMENT ids from %d on: it was not stored, so send it again", first)
}

// WrittenAs is the id by which replicas know the transaction.
func (t *Txn) WrittenAs() int64 { return cmp.Or(t.DraftID, t.ID) }

// ForgottenBefore is a time of the FSM's clock. The Book knows every request whose transaction ended then or later.
func (b *BookReader) ForgottenBefore() int64 { return b.forgottenBefore }

// noteForgotten keeps a late copy of a draft from storing the rows of a forgotten request again.
func (b *Book) noteForgotten(t *Txn, lim *Limits) {
	if lim.Drafts {
		b.forgottenBefore = max(b.forgottenBefore, t.FinishFSM+1)
	}
}

// DraftExpired reports whether no draft can be committed any more that was made at this time of the FSM's clock, or earlier.
func (b *Book) DraftExpired(madeFSM int64) bool {
	return madeFSM < max(b.forgottenBefore, b.clock-DraftLifeMs)
}

// HasDraft reports whether a draft was committed, and its transaction is still known or needed by a replica.
func (b *Book) HasDraft(id int64) bool { return b.drafts[id] != 0 || b.archive.byDraft(id) != nil }

// BeginDraft opens the transaction of a draft, with what r says of its table and owner. The caller must commit
// or Withdraw the transaction in the same Apply.
func (b *Book) BeginDraft(d *Draft, r Begin, lim *Limits) (*Txn, error) {
	if err := b.admitDraft(d, r.DBID, lim); err != nil {
		return nil, err
	}
	r.TimeoutMs, r.Source, r.Coordinator, r.Barrier = d.TimeoutMs, InsertStreaming, d.Coordinator, d.Barrier
	if len(d.Members) == 0 {
		r.RequestID, r.Label, r.Group = d.GroupID, GroupLabel(d.GroupID), &GroupRecord{}
	}
	t := b.newTxn(&r)
	t.DraftID, t.Members = d.ID, slices.Clone(d.Members)
	b.nextID += int64(t.size())
	b.insert(t)
	return t, nil
}

// admitDraft makes the checks of a begin for each request of a draft. A refused load begins a transaction
// of its own, and gets its error from that begin.
func (b *Book) admitDraft(d *Draft, dbID int64, lim *Limits) error {
	n := d.Members.Len()
	switch {
	case !IsDraftID(d.ID) || n > MaxMembers || len(d.Members) != n*memberSize || (n == 0) == (d.GroupID == [16]byte{}):
		return doriserr.New(doriserr.Internal, "BUG: draft %d is malformed", d.ID)
	case b.HasDraft(d.ID):
		return doriserr.New(doriserr.Conflict, "draft %d is committed already", d.ID)
	case b.DraftExpired(d.MadeFSM) || d.MadeFSM > b.clock:
		return doriserr.New(doriserr.Conflict, "draft %d has expired", d.ID)
	case b.Running(dbID)+max(n, 1) > lim.MaxRunningPerDB:
		return doriserr.New(doriserr.ExceededLimit, "database %d has too many running transactions for draft %d", dbID, d.ID)
	}
	var labels map[string]int64
	if db := b.dbs[dbID]; db != nil {
		labels = db.labels
	}
	free := func(request [16]byte, label string) bool {
		return b.begunBy(request) == 0 && labels[label] == 0 && !b.archive.hasChosen(dbID, label)
	}
	ok := n > 0 || free(d.GroupID, GroupLabel(d.GroupID))
	requests := make(map[[16]byte]struct{}, n)
	for _, m := range d.Members.known() {
		ok = ok && free(m.RequestID, m.Label())
		requests[m.RequestID] = struct{}{}
	}
	if !ok || len(requests) < n {
		return doriserr.New(doriserr.Conflict, "a load of draft %d has a transaction already", d.ID)
	}
	return nil
}

// Withdraw takes back the last BeginDraft, whose commit was refused.
func (b *Book) Withdraw(id int64) {
	t := b.txns[id]
	b.index(t, -1)
	b.unname(t)
	b.remove(t)
	b.nextID = id
}
