package meta

import (
	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// BarrierLevel is the feature level from which a draft may have a Barrier.
const BarrierLevel = 8

// commitDraft begins and commits the transaction of a draft. A refusal leaves no trace, so the error has no transaction.
func (s *State) commitDraft(c *CommitTxn) (Result, error) {
	d := c.Draft
	table, err := s.liveTable(d.TableID)
	if err != nil {
		return Result{}, err
	}
	// Schema changes, truncations and moves wait for the transactions before them, and knew nothing of this one.
	if table.ModIndex != d.TableIndex {
		return Result{}, doriserr.New(doriserr.SchemaChanged, "table %s has changed since draft %d was written", table.Name, d.ID)
	}
	if err := txn.CheckFence(d.FirstAutoID, table.AutoFence); err != nil {
		return Result{}, err
	}
	if c.Owner.BackendID == 0 || c.TwoPhase || len(c.Claim.Tokens) > 0 {
		return Result{}, doriserr.New(doriserr.Internal, "BUG: draft %d has no owner, two phases or tokens", d.ID)
	}
	if err := s.admit(&BeginTxn{DBID: table.DBID, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion}); err != nil {
		return Result{}, err
	}
	t, err := s.book.BeginDraft(d, txn.Begin{
		DBID: table.DBID, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Owner: c.Owner, WallMs: c.WallMs,
	}, &s.limits)
	if err != nil {
		return Result{}, err
	}
	res, err := s.commit(&txn.Commit{
		TxnID: d.ID, Owner: t.Owner, Partitions: s.present(c.Partitions), LoadedRows: c.LoadedRows, Small: c.Small, Partial: c.Partial, WallMs: c.WallMs,
		Claim: txn.Claim{Derived: c.Claim.Derived},
	})
	if err != nil {
		s.book.Withdraw(t.ID)
		return Result{}, err
	}
	s.used(c.Owner.BackendID, c.Owner.BootEpoch)
	return res, nil
}

// DraftGone reports whether a draft that existed at a time of the FSM's clock is of no use to anybody: it can no
// longer be committed, or no replica needs its commit any more.
func (s *State) DraftGone(id, existedFSM int64) bool {
	return !s.book.HasDraft(id) && s.book.DraftExpired(existedFSM) && !s.Unreconciled(id)
}
