package meta

import (
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// Copied says that a transaction brings a shadow the older rows of a tablet of its source.
type Copied struct {
	ShadowID, TabletID int64
	// More says that further rows follow. Only those with a UNIQUE KEY may come in pieces, since
	// another attempt brings them all again.
	More bool
}

func names(parts []txn.PartitionCommit, id int64) bool {
	return slices.ContainsFunc(parts, func(pc txn.PartitionCommit) bool { return pc.PartitionID == id })
}

// rewriteOf is the job of a partition's table, if any.
func (s *State) rewriteOf(partitionID int64) *Rewrite {
	if t := s.PartitionTable(partitionID); t != nil {
		return t.Rewrite
	}
	return nil
}

// choose leaves of the rows that a load wrote twice those that count now: the source's
// until the switch, and the shadow's from the cut on.
func (s *State) choose(parts []txn.PartitionCommit, precommit bool) []txn.PartitionCommit {
	var omit []int64
	for _, pc := range parts {
		if pc.Mirrors == 0 {
			continue
		}
		switch sh := s.rewriteOf(pc.PartitionID).Shadow(pc.PartitionID); {
		case sh == nil && s.places[pc.PartitionID] != nil:
			omit = append(omit, pc.Mirrors)
		case sh == nil, s.places[pc.Mirrors] == nil, !sh.follows() && !precommit:
			omit = append(omit, pc.PartitionID)
		}
	}
	if omit == nil {
		return parts
	}
	return slices.DeleteFunc(slices.Clone(parts), func(pc txn.PartitionCommit) bool { return slices.Contains(omit, pc.PartitionID) })
}

// commitShadowed commits an undecided transaction, and notes which shadows miss it. That
// alone keeps them true, whatever a backend knew of the job.
func (s *State) commitShadowed(t *txn.Txn, c *txn.Commit) (*txn.Txn, error) {
	c.Choose = func(parts []txn.PartitionCommit) []txn.PartitionCommit { return s.choose(parts, c.TwoPhase) }
	c.KeepDeletes = slices.ContainsFunc(t.Tables(), func(u txn.Use) bool { return s.GroupTable(u.TableID).Rewrite != nil })
	t, err := s.book.Commit(c, placement{s})
	if err != nil || t.State.Undecided() {
		return t, err
	}
	counted := false
	for _, pc := range t.Partitions {
		sh := s.rewriteOf(pc.PartitionID).ShadowOf(pc.PartitionID)
		if !sh.follows() {
			continue
		}
		// Copied rows count as the first version too, and would win if they came later.
		if tied := t.CountsAs(sh.ID) == txn.FirstVersion && !sh.Complete(); tied || !names(t.Partitions, sh.ID) {
			j := s.noteInRewrite(s.PartitionTable(sh.ID))
			j.Shadow(sh.ID).Spoiled = true
			if !counted {
				j.Setbacks, counted = j.Setbacks+1, true
			}
		}
	}
	return t, nil
}

// noteInRewrite returns the table's job for a change that backends need not hear of at once.
func (s *State) noteInRewrite(t *Table) *Rewrite {
	return edit(s.tables, t.ID).ownRewrite()
}

// commitCopy takes each tablet's older rows once.
func (s *State) commitCopy(t *txn.Txn, c *CommitTxn) (*txn.Txn, error) {
	sh := s.rewriteOf(c.Copied.ShadowID).Shadow(c.Copied.ShadowID)
	if !sh.follows() || !slices.Contains(sh.Left, c.Copied.TabletID) {
		return t, doriserr.New(doriserr.Conflict, "no schema change needs this copy of tablet %d any more", c.Copied.TabletID)
	}
	table := s.PartitionTable(sh.ID)
	t, err := s.book.Commit(&txn.Commit{
		TxnID: c.TxnID, Owner: c.Owner, Partitions: s.present(c.Partitions), LoadedRows: c.LoadedRows, Oldest: table.Keys != DuplicateKeys || table.Props.MergePoints, WallMs: c.WallMs,
	}, placement{s})
	if err != nil || c.Copied.More {
		return t, err
	}
	sh = s.noteInRewrite(table).Shadow(sh.ID)
	sh.Left = slices.DeleteFunc(slices.Clone(sh.Left), func(id int64) bool { return id == c.Copied.TabletID })
	_, sh.Filled, _, _ = s.book.Versions(sh.ID)
	return t, nil
}
