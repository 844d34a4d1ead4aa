package meta

import "dorisgo/meta/txn"

// SeriesEpochLevel is the feature level from which the commit of a DELETE raises the epoch of a table of series.
const SeriesEpochLevel = 7

// HoldsSeries reports whether Prometheus' remote write has claimed t for labels. Backends remember which rows they have stored
// there, until their partition is replaced or the table's epoch rises. The claim may have lapsed, since a table may get its name back.
func (t *Table) HoldsSeries() bool { return t.Claim.Sent == "series" }

// forgetSeries follows a commit. The epoch rises in the same Apply, so no failure can leave backends with rows that are gone.
func (s *State) forgetSeries(t *Table, x *txn.Txn, parts []txn.PartitionCommit) {
	if s.featureLevel < SeriesEpochLevel || !t.HoldsSeries() || x.Group != nil || !hasPredicate(parts) {
		return
	}
	next := *s.GroupTable(t.ID)
	next.Epoch++
	next.ModIndex, s.catalogIndex = s.index, s.index
	s.putKept(&next)
}
