package meta

import (
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// TxnDeleteLevel is the feature level from which a lease may write several predicates of DELETEs, and rows, as one version.
const TxnDeleteLevel = 8

// LeaseHeld reports whether an undecided lease keeps others from these uses, or an overwrite that is about to become visible.
func (s *State) LeaseHeld(uses []txn.Use) bool {
	return s.book.LeaseHeld(uses) || slices.ContainsFunc(uses, func(u txn.Use) bool { return len(s.switching(s.GroupTable(u.TableID))) > 0 })
}

// LeaseAwaits are the async groups that keep a lease from beginning.
func (s *State) LeaseAwaits(c *BeginTxn) (groups []*txn.Txn) {
	for _, u := range c.Uses {
		switch t := s.tables[u.TableID]; {
		case t == nil:
		case u.Read, t.Props.MergePoints:
			groups = append(groups, s.book.Unread(t.ID, c.Barrier, t.TruncatedEpoch())...)
		case t.Ordered():
			groups = append(groups, s.book.Awaited(t.ID, c.Barrier)...)
		}
	}
	return groups
}

// Bases are the committed versions of the tables that a lease reads, without partitions
// that never had rows. visible reports whether readers see them all.
func (s *State) Bases(uses []txn.Use) (bases []txn.Base, visible bool) {
	visible = true
	for _, u := range uses {
		t := s.tables[u.TableID]
		if t == nil || !u.Read {
			continue
		}
		for _, p := range t.Partitions {
			if v, _ := s.PartitionVersion(p.ID); v.Committed > txn.FirstVersion {
				bases = append(bases, txn.Base{PartitionID: p.ID, Version: v.Committed})
				visible = visible && v.Visible == v.Committed
			}
		}
	}
	return bases, visible
}

func (s *State) checkUses(uses []txn.Use) error {
	for _, u := range uses {
		t, err := s.liveTable(u.TableID)
		switch {
		case err != nil:
			return err
		case s.UnreconciledTable(t.ID):
			return doriserr.New(doriserr.NotAdmitted, "the metadata went back to an earlier state: table %s can be changed again once its replicas have said what they have", t.Name)
		case t.SchemaVersion != u.SchemaVersion:
			return doriserr.New(doriserr.SchemaChanged, "%s", schemaChanged)
		}
	}
	return nil
}

func (s *State) admitLease(c *BeginTxn) error {
	if err := s.checkUses(c.Uses); err != nil {
		return err
	}
	if groups := s.LeaseAwaits(c); len(groups) > 0 {
		return doriserr.New(doriserr.Blocked, "the statement waits for group [%d], which holds earlier rows of its table", groups[0].ID)
	}
	if s.book.LeaseHeld(c.Uses) {
		return txn.ErrLeaseHeld
	}
	return nil
}

// leaseTargets checks that a lease's tables are still what it read and wrote into, and
// returns the table of each partition with rows. A lease keeps out commits, but no DDL.
func (s *State) leaseTargets(t *txn.Txn, c *CommitTxn) (map[int64]txn.Target, error) {
	if err := s.checkUses(t.Uses); err != nil {
		return nil, err
	}
	if now, _ := s.Bases(t.Uses); !slices.Equal(now, c.Bases) {
		return nil, doriserr.New(doriserr.Conflict, "a table changed after transaction [%d] read it, try again", t.ID)
	}
	targets := map[int64]txn.Target{}
	for _, pc := range s.choose(c.Partitions, false) {
		p := s.places[pc.PartitionID]
		if p == nil || !slices.ContainsFunc(t.Uses, func(u txn.Use) bool { return u.TableID == p.tableID }) || pc.Mirrors == 0 && !slices.Contains(s.tables[p.tableID].Partitions, p.of) {
			return nil, doriserr.New(doriserr.Conflict, "transaction [%d] wrote into partition %d, which its tables no longer have, try again", t.ID, pc.PartitionID)
		}
		table := s.tables[p.tableID]
		targets[pc.PartitionID] = txn.Target{TableID: table.ID, Ordered: table.Ordered(), Sequenced: table.Sequence() != ""}
	}
	return targets, nil
}
