package txn

import "dorisgo/doriserr"

// The commits of 0.4.0 and 0.5.0 may begin the next transaction of their table. These rules serve such
// backends and their logs (docs/internals/protocol/commit.md#begun-ahead).

// UnnamedTimeoutMs is how long an unnamed transaction waits for a load. That load's write and commit may
// each be paced for seconds.
const UnnamedTimeoutMs = 10_000

// Unnamed reports whether t was begun ahead and no load has claimed it. Clients never see it.
func (t *Txn) Unnamed() bool { return t.Label == "" && t.DraftID == 0 }

// Next is the begin of a transaction like t: a sync group after a group, and otherwise an
// unnamed one.
func (t *Txn) Next(request [16]byte, wallMs int64) *Begin {
	r := &Begin{
		RequestID: request, DBID: t.DBID, TableID: t.TableID, TableEpoch: t.TableEpoch, SchemaVersion: t.SchemaVersion,
		Owner: t.Owner, TimeoutMs: UnnamedTimeoutMs, Source: t.Source, Coordinator: t.CoordinatorText, WallMs: wallMs,
	}
	if t.Group != nil {
		r.Label, r.Group, r.TimeoutMs = GroupLabel(request), &GroupRecord{LifeMs: t.Group.LifeMs}, t.TimeoutMs
	}
	return r
}

// BeginAhead opens the transaction of Txn.Next. Its request must be new.
func (b *Book) BeginAhead(r *Begin, lim *Limits) (*Txn, error) {
	if r.Group != nil {
		return b.Begin(r, lim)
	}
	return b.start(r), nil
}

// Naming is what a load would have begun its transaction with.
type Naming struct {
	RequestID [16]byte
	Label     string
	TimeoutMs int64
}

// Name gives an unnamed transaction to a load, as if that had begun it now.
func (b *Book) Name(t *Txn, n *Naming, wallMs int64, lim *Limits) error {
	if b.TxnByRequest(n.RequestID) != nil {
		return doriserr.New(doriserr.Conflict, "the load has a transaction already")
	}
	if _, err := b.mayBegin(&Begin{DBID: t.DBID, Label: n.Label}, lim); err != nil {
		return err
	}
	next := *t
	next.RequestID, next.Label = n.RequestID, n.Label
	next.PrepareMs, next.TimeoutMs, next.DeadlineFSM = wallMs, n.TimeoutMs, b.clock+n.TimeoutMs
	b.Discard(t)
	b.insert(&next)
	return nil
}

// Discard ends an unnamed transaction without a trace. Replicas find it Gone.
func (b *Book) Discard(t *Txn) {
	b.index(t, -1)
	delete(b.requests, t.RequestID)
	delete(b.txns, t.ID)
}

// DiscardUnnamed ends a table's unnamed transactions, so that what waits for earlier transactions
// does not wait for those. A load that is using one begins again.
func (b *Book) DiscardUnnamed(tableID int64) {
	for id := range b.undecided {
		if t := b.txns[id]; t.TableID == tableID && t.Unnamed() {
			b.Discard(t)
		}
	}
}
