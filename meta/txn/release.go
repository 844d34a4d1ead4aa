package txn

import "dorisgo/doriserr"

// Release takes a backend's word that the WALs of groups are unlinked and
// their directories fsynced. A label may be forgotten once no holder has a file, unless
// the group is lost. Groups that are unknown, released, another backend's or not decided yet
// are passed over; the number of released files is returned.
func (b *Book) Release(backendID int64, txnIDs []int64) int {
	n := 0
	for _, id := range txnIDs {
		switch t := b.Txn(id); {
		case t == nil || !t.HasWAL() || t.State.Undecided():
		case t.CopyOn(backendID) != Gone:
			b.setCopy(t, backendID, Gone, 0)
			n++
		case !t.Witnessed() && t.Owner.BackendID == backendID && !t.Group.Lost:
			b.release(t)
			n++
		}
	}
	return n
}

// ReleaseLost is an operator's word that a lost group's rows are given up: an
// undecided one is aborted.
func (b *Book) ReleaseLost(txnID, wallMs int64) (*Txn, error) {
	t := b.Txn(txnID)
	switch {
	case t == nil:
		return nil, notFound(txnID)
	case !t.HasWAL():
		return t, nil
	case !t.Group.Lost:
		return t, doriserr.New(doriserr.TxnState, "transaction [%d] is a group whose WAL is not lost", txnID)
	case t.State.Undecided():
		t = b.abort(t, "WAL lost, released by an operator", wallMs)
	}
	return b.release(t), nil
}

// ReleaseDropped releases the lost groups of a table whose owners were dropped.
func (b *Book) ReleaseDropped(tableID, wallMs int64, dropped func(backendID int64) bool) {
	for _, t := range b.LostGroups() {
		if t.TableID != tableID || !dropped(t.Owner.BackendID) {
			continue
		}
		if t.State.Undecided() {
			t = b.abort(t, "the table was erased", wallMs)
		}
		b.release(t)
	}
}

// release marks a decided group's WAL as gone.
func (b *Book) release(t *Txn) *Txn {
	next := b.setGroup(t, func(g *GroupRecord) { g.Released = true })
	if next.State.Final() {
		b.enqueue(next)
	}
	return next
}
