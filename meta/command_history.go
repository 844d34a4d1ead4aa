package meta

import (
	"cmp"
	"maps"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

var errHistoryChanged = doriserr.New(doriserr.Conflict, "the materialized view or its partitions have changed in the meantime, try again")

// SetHistory gives a materialized view a History. One that it has only gets the TTL, and forgets its Gap.
type SetHistory struct {
	TableID, ViewID int64
	History         History
	// SchemaVersion is that of the table from which a new History got its types.
	SchemaVersion int32
}

func (c *SetHistory) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	i := slices.IndexFunc(t.Views, func(v *Table) bool { return v.ID == c.ViewID })
	if i < 0 {
		return Result{}, errHistoryChanged
	}
	if t.Views[i].History() == nil {
		if err := t.checkNoRewrite(); err != nil {
			return Result{}, err
		}
		if t.SchemaVersion != c.SchemaVersion {
			return Result{}, errHistoryChanged
		}
	}
	next, h := *t, *cmp.Or(t.Views[i].History(), &c.History)
	if table := s.tables[h.TableID]; table != nil && h.TTL != c.History.TTL {
		table = new(*table)
		table.Partitions = each(table.Partitions, released)
		s.putAs(table, table.Name) // which also refuses a drop that the old TTL has decided
	}
	h.TTL, h.Gap = c.History.TTL, ""
	next.setHistory(c.ViewID, h)
	s.putAs(&next, t.Name)
	return Result{ID: c.ViewID}, nil
}

// CommitHistory makes a temporary partition a part of its history table. It has the partial aggregates
// of an Expired partition or, if that is 0, the rows of partitions of the history table, which it replaces.
type CommitHistory struct {
	TableID, HistoryID int64
	Temporary          string
	Expired            int64
	// Versions are those that the partitions had before they were read.
	Versions map[int64]int64
	WallMs   int64
}

// Check reports why the partitions cannot be copied yet, or why their copy is out of date.
func (c *CommitHistory) Check(s *State) error {
	t, history := s.tables[c.TableID], s.tables[c.HistoryID]
	if t == nil || history == nil {
		return errHistoryChanged
	}
	if s.UnreconciledTable(t.ID) || s.UnreconciledTable(history.ID) {
		return doriserr.New(doriserr.Blocked, "the metadata went back to an earlier state, and too few replicas have said what they have")
	}
	for _, id := range slices.Sorted(maps.Keys(c.Versions)) {
		mergeable := func(p *Partition) bool { return p.ID == id && !t.Recoverable(HistoryCopy{history.ID, id}) }
		switch v, _ := s.PartitionVersion(id); {
		case v.Visible < v.Committed:
			return doriserr.New(doriserr.Blocked, "rows of partition %d are committed and not visible yet", id)
		case v.Committed != c.Versions[id], c.Expired == 0 && !slices.ContainsFunc(history.Partitions, mergeable):
			return errHistoryChanged
		}
	}
	if c.Expired == 0 {
		return nil
	}
	expired := firstWhere(t.PendingFor(history.ID), func(d *DroppedPartition) bool { return d.ID == c.Expired })
	if expired == nil {
		return errHistoryChanged
	}
	if x := s.mayStillWrite(t, expired); x != nil {
		return doriserr.New(doriserr.Blocked, "transaction %d of backend %d may still have rows for it", x.ID, x.Owner.BackendID)
	}
	return nil
}

func (c *CommitHistory) apply(s *State) (Result, error) {
	if err := c.Check(s); err != nil {
		return Result{}, err
	}
	t, history := *s.tables[c.TableID], *s.tables[c.HistoryID]
	p := history.Temporaries().PartitionByName(c.Temporary)
	if p == nil {
		return Result{}, errHistoryChanged
	}
	if err := s.checkVisible([]*Partition{p}); err != nil {
		return Result{}, err
	}
	gone := slices.DeleteFunc(slices.Clone(history.Partitions), func(o *Partition) bool { return c.Versions[o.ID] == 0 })
	copyID := p.ID
	if v, _ := s.PartitionVersion(p.ID); v.Visible == txn.FirstVersion { // it has no rows
		gone, copyID = append(gone, p), emptyCopy
	}
	history.Partitions, history.Temporary = except(append(slices.Clip(history.Partitions), p), gone), except(history.Temporary, []*Partition{p})
	slices.SortFunc(history.Partitions, ByBounds)
	s.erasePartitions(gone, c.WallMs)
	s.putAs(&history, history.Name)
	t.Dropped = each(t.Dropped, func(d *DroppedPartition) *DroppedPartition {
		if i := slices.Index(d.Copies, HistoryCopy{TableID: history.ID}); i >= 0 && d.ID == c.Expired {
			d = new(*d)
			d.Copies = slices.Clone(d.Copies)
			d.Copies[i].PartitionID = copyID
		}
		return d
	})
	s.putAs(&t, t.Name)
	return Result{ID: p.ID}, nil
}

// AbandonHistory erases an expired partition that some histories still lack, and notes their Gap.
type AbandonHistory struct{ TableID, PartitionID, WallMs int64 }

func (c *AbandonHistory) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	i := slices.IndexFunc(t.Dropped, func(d *DroppedPartition) bool { return d.ID == c.PartitionID && d.Erase })
	if i < 0 || s.PrecommittedPartitions(t.ID)[c.PartitionID] {
		return Result{}, errHistoryChanged
	}
	next, d := *t, t.Dropped[i]
	for v, h := range t.Histories {
		if slices.Contains(d.Copies, HistoryCopy{TableID: h.TableID}) {
			lacking := *h
			lacking.Gap = d.Name
			next.setHistory(v.ID, lacking)
		}
	}
	next.Dropped = slices.Clone(t.Dropped)
	next.Dropped[i] = d.trace()
	s.erasePartition(d.ID, c.WallMs)
	s.putAs(&next, t.Name)
	return Result{ID: d.ID}, nil
}
