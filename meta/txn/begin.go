package txn

import (
	"slices"

	"dorisgo/doriserr"
)

// Begin asks for a transaction.
type Begin struct {
	RequestID     [16]byte
	DBID, TableID int64
	TableEpoch    uint64
	SchemaVersion int32
	Label         string
	// Owner's OwnerEpoch is ignored.
	Owner Owner
	// Group is nil for a normal load.
	Group       *GroupRecord
	TimeoutMs   int64
	Source      Source
	Coordinator string
	WallMs      int64
	// Uses make it a table lease, which follows the async groups below Barrier. TableEpoch and
	// SchemaVersion are not checked then, and a repeat renews it for TimeoutMs.
	Uses    []Use
	Barrier int64
	// WitnessBootEpoch is the incarnation that created the second of Group.Copies.
	WitnessBootEpoch uint64
}

// Begin opens a transaction. A repeat of its request is answered by
// BeginAgain. On LabelExists the transaction that has the label is
// returned beside the error. What depends on the catalog (table, schema,
// backend) is checked by the caller.
func (b *Book) Begin(r *Begin, lim *Limits) (*Txn, error) {
	if t := b.TxnByRequest(r.RequestID); t != nil {
		return b.BeginAgain(t, r.TimeoutMs)
	}
	if t, err := b.mayBegin(r, lim); err != nil {
		return t, err
	}
	return b.start(r), nil
}

// mayBegin checks a begin's label and its database's quota.
func (b *Book) mayBegin(r *Begin, lim *Limits) (hasLabel *Txn, _ error) {
	check := CheckClientLabel
	if r.Group != nil {
		check = CheckLabel
	}
	if err := check(r.Label); err != nil {
		return nil, err
	}
	if t := b.ByLabel(r.DBID, r.Label); t != nil && t.State != Aborted {
		return t, t.LabelExists()
	}
	if withWAL := r.Group != nil && r.Group.Async; !withWAL && b.Running(r.DBID) >= lim.MaxRunningPerDB {
		return nil, doriserr.New(doriserr.ExceededLimit,
			"current running txns on db %d is %d, larger than limit %d", r.DBID, b.Running(r.DBID), lim.MaxRunningPerDB)
	}
	return nil, nil
}

func (b *Book) start(r *Begin) *Txn {
	t := b.newTxn(r)
	b.nextID++
	b.insert(t)
	return t
}

// newTxn is the next transaction, which is not in the Book yet.
func (b *Book) newTxn(r *Begin) *Txn {
	t := &Txn{
		ID: b.nextID, DBID: r.DBID, TableID: r.TableID, Label: r.Label, RequestID: r.RequestID,
		State: Prepare, Source: r.Source, Owner: r.Owner,
		TableEpoch: r.TableEpoch, SchemaVersion: r.SchemaVersion,
		PrepareMs: r.WallMs, DeadlineFSM: b.clock + r.TimeoutMs, TimeoutMs: r.TimeoutMs,
		CoordinatorText: r.Coordinator, Uses: slices.Clone(r.Uses), Barrier: r.Barrier,
	}
	t.Owner.OwnerEpoch = 1
	if r.Group != nil {
		t.Group = &GroupRecord{
			Async: r.Group.Async, LifeMs: r.Group.LifeMs, IntervalMs: r.Group.IntervalMs, Restored: r.Group.Restored, Copies: slices.Clone(r.Group.Copies),
		}
	}
	return t
}

// BeginAgain answers a repeat of the request that began t. It gets t, whatever became of it, and
// renews a lease. A witnessed group that is decided or taken over is refused: its origin would
// fill it under the other holder's owner epoch.
func (b *Book) BeginAgain(t *Txn, leaseMs int64) (*Txn, error) {
	switch {
	case t.IsLease():
		return b.renew(t, leaseMs)
	case t.Witnessed() && (t.State != Prepare || t.Owner.OwnerEpoch > 1):
		return t, doriserr.New(doriserr.TxnState, "group %s was closed before its begin was answered", t.Label)
	}
	return t, nil
}

// LabelExists is the answer to who asks for the label of t.
func (t *Txn) LabelExists() error {
	return doriserr.New(doriserr.LabelExists, "Label [%s] has already been used, relate to txn [%d], status [%s].", t.Label, t.ID, t.State)
}

// notFound is the answer for an id that is unknown or forgotten. Whoever sent
// a commit of that id before must take it for "the outcome is not known".
func notFound(id int64) error {
	return doriserr.New(doriserr.TxnNotFound, "transaction [%d] not found", id)
}

// checkOwner refuses another owner, an older incarnation of the same one, and one that Yields.
// The zero owner is an FE or operator and passes: the caller decides what it
// may do.
func checkOwner(t *Txn, o Owner) error {
	if o.BackendID == 0 {
		return nil
	}
	if o.BackendID != t.Owner.BackendID || o.OwnerEpoch != t.Owner.OwnerEpoch {
		return doriserr.New(doriserr.StaleEpoch,
			"transaction [%d] is owned by backend %d in owner epoch %d, not by backend %d in owner epoch %d",
			t.ID, t.Owner.BackendID, t.Owner.OwnerEpoch, o.BackendID, o.OwnerEpoch)
	}
	if t.Yields(o.BackendID) {
		return doriserr.New(doriserr.StaleEpoch, "the WAL of transaction [%d] is %s on backend %d, and sound on its other holder", t.ID, t.CopyOn(o.BackendID), o.BackendID)
	}
	return nil
}
