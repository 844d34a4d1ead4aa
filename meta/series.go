package meta

import (
	"maps"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// HoldsSeries reports whether Prometheus' remote write has claimed t for labels. Backends remember which rows they have stored
// there, until their partition is replaced or the table's epoch rises. The claim may have lapsed, since a table may get its name back.
func (t *Table) HoldsSeries() bool { return t.Claim.Sent == "series" }

// forgetSeries follows a commit. The epoch rises in the same Apply, so no failure can leave backends with rows that are gone.
func (s *State) forgetSeries(t *Table, x *txn.Txn, parts []txn.PartitionCommit) {
	if !s.has(ruleGuardsSeries) || !t.HoldsSeries() || x.Group != nil || !hasPredicate(parts) {
		return
	}
	next := *s.GroupTable(t.ID)
	next.Epoch++
	next.ModIndex, s.catalogIndex = s.index, s.index
	s.putKept(&next)
}

// forgetAllSeries raises the epoch of each table of series. Without ruleGuardsSeries, that was left to
// the frontend of a DELETE, which may have died first. A needless epoch costs one row for each series.
func (s *State) forgetAllSeries() {
	for _, t := range s.Tables(0) {
		if t.HoldsSeries() {
			_, _ = (&RaiseTableEpoch{TableID: t.ID}).apply(s) // it refuses only a table that is not live
		}
	}
}

// KeepsLabels reports whether the labels that arrive during an overwrite of t wait for its end, and so are kept.
func (t *Table) KeepsLabels() bool { return t.HoldsSeries() && t.Keys == DuplicateKeys }

func (s *State) keepsLabels(t *Table) bool { return s.has(ruleGuardsSeries) && t.KeepsLabels() }

// checkLabelsKept refuses a commit whose labels an overwrite would drop. Until the overwrite has written its rows,
// its frontend also holds a lease, and the commit waits for that as usual.
func (s *State) checkLabelsKept(t *Table, x *txn.Txn) error {
	if len(t.Overwrites) == 0 || !s.keepsLabels(t) || t.OverwriteOf(x.ID) != nil || s.book.LeaseHeld(x.Tables()) {
		return nil
	}
	return doriserr.New(doriserr.Blocked, "an INSERT OVERWRITE of table %s has not ended yet, try again", t.Name)
}

// abortLostOverwrites aborts the overwrites of series whose backends are down, because all new series wait for them.
func (s *State) abortLostOverwrites(wallMs int64) {
	for _, id := range slices.Sorted(maps.Keys(s.overwritten)) {
		t := s.GroupTable(id)
		if !s.keepsLabels(t) {
			continue
		}
		for _, o := range t.Overwrites {
			if x := s.Txn(o.TxnID); x != nil && x.State == txn.Prepare && !s.IsAlive(x.Owner.BackendID) {
				_, _ = s.book.Abort(&txn.Abort{TxnID: x.ID, Owner: x.Owner, Reason: txn.ReasonDown, WallMs: wallMs}) // its owner may always abort it
			}
		}
	}
}
