package meta

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
	"dorisgo/value"
)

// HistorySuffix follows a view's name in that of its history table.
const HistorySuffix = "$history"

// History lets a materialized view outlive the partitions that retention drops
// (docs/internals/protocol/tables.md#history-of-views). Their partial aggregates are copied into a
// history table, which follows the view within the same Apply.
//
// That table is partitioned by a LIST of arbitrary numbers, since the same period can expire twice. The
// Lower and Upper of its partitions are those of the expired ones.
type History struct {
	TableID int64
	// TTL is like Dynamic.TTL.
	TTL string
	// Partial is the query that makes the partial aggregates, and Final the one that makes the view's rows of
	// any number of them. They are stored, so that no later release changes what the Columns mean.
	Partial, Final string
	Columns        []Column
	// Gap names the last partition that was erased without a copy.
	Gap string
	// Closed are the periods of a UNIQUE KEY table that the history has, in order. They take no more
	// rows, since a row could not replace an expired one with its key, and would count twice.
	Closed []Span
}

// HistoryCopy is what a history table has of an expired partition.
type HistoryCopy struct {
	// PartitionID is 0 while the copy is pending, and emptyCopy if it had no rows.
	TableID, PartitionID int64
}

// emptyCopy distinguishes a copy that never needed a partition from one whose partition was truncated or erased.
const emptyCopy = -1

// HistoryRead marks the two tables that a query reads for a view with a History.
type HistoryRead struct {
	// HistoryID is the history table. The view's table includes the expired partitions that this still lacks.
	HistoryID int64
	// Only, unless it is 0, is the one such partition to read, without any others.
	Only int64
}

// History is that of a materialized view, nil if t has none.
func (t *Table) History() *History {
	if t.View == nil || t.View.Materialized == nil {
		return nil
	}
	return t.View.Materialized.History
}

// Histories yields the table's views that have a History.
func (t *Table) Histories(yield func(*Table, *History) bool) {
	for _, v := range t.Views {
		if h := v.History(); h != nil && !yield(t.withBase(v), h) {
			return
		}
	}
}

// setHistory gives one of the Views a History. t is not in the State yet.
func (t *Table) setHistory(viewID int64, h History) {
	t.Views = each(t.Views, func(v *Table) *Table {
		if v.ID == viewID {
			v = new(*v)
			v.View = new(*v.View)
			v.View.Materialized = new(*v.View.Materialized)
			v.View.Materialized.History = &h
		}
		return v
	})
}

// Table defines the history table. Apply uses it, so a change needs a feature level.
func (h *History) Table(name string) *Table {
	columns := append([]Column{{Name: "__copy", Type: value.Type{Kind: value.BigInt}, Key: true}}, h.Columns...)
	for i := range columns {
		columns[i].UniqueID = int32(i) + 1
	}
	return &Table{
		ID: h.TableID, Name: name, IsHistory: true, Keys: DuplicateKeys, Columns: columns, NextColumnID: int32(len(columns)) + 1,
		Buckets: 1, Epoch: 1, Partitioning: Partitioning{Kind: ByList, Columns: []int{0}},
	}
}

// AsExpired returns the partitions of a history table with the ranges that their rows came from.
func AsExpired(parts []*Partition) []*Partition {
	return each(parts, func(p *Partition) *Partition {
		p = new(*p)
		p.Values = nil
		return p
	})
}

// Hidden reports whether the table belongs to another one, and is left out of lists.
func (t *Table) Hidden() bool { return t.IsHistory || t.IsRejected() }

// CheckNotHistory refuses a client's change to a history table.
func (t *Table) CheckNotHistory() error {
	if t.IsHistory {
		return doriserr.New(doriserr.WrongObject, "'%s' is the history of a materialized view, and takes only SELECT, DELETE, TRUNCATE and RECOVER PARTITION: "+
			"for anything else, name the view or its table", t.Name)
	}
	return nil
}

// hiddenIDs are the Hidden tables that belong to t, and possibly 0.
func (t *Table) hiddenIDs() []int64 {
	ids := []int64{t.RejectedID}
	for _, h := range t.Histories {
		ids = append(ids, h.TableID)
	}
	return ids
}

// Pending reports whether some history still lacks the partition.
func (d *DroppedPartition) Pending() bool {
	return slices.ContainsFunc(d.Copies, func(c HistoryCopy) bool { return c.PartitionID == 0 })
}

// PendingFor are the expired partitions that a history table still lacks.
func (t *Table) PendingFor(historyID int64) []*DroppedPartition {
	return where(t.Dropped, func(d *DroppedPartition) bool { return slices.Contains(d.Copies, HistoryCopy{TableID: historyID}) })
}

// WithPending are the table's Partitions and those of PendingFor, sorted ByBounds. Some may overlap.
func (t *Table) WithPending(historyID int64) []*Partition {
	parts := slices.Clone(t.Partitions)
	for _, d := range t.PendingFor(historyID) {
		parts = append(parts, d.Partition)
	}
	slices.SortStableFunc(parts, ByBounds)
	return parts
}

// Recoverable reports whether a partition of a history table is the copy of one that is still in t's recycle bin.
func (t *Table) Recoverable(c HistoryCopy) bool {
	return slices.ContainsFunc(t.Dropped, func(d *DroppedPartition) bool { return slices.Contains(d.Copies, c) })
}

// mayStillWrite is a transaction that may commit into a partition in the bin, nil if there is none. None can begin later.
func (s *State) mayStillWrite(t *Table, d *DroppedPartition) *txn.Txn {
	return firstWhere(s.book.Undecided(), func(x *txn.Txn) bool {
		return x.TableID == t.ID && x.TableEpoch < d.Until && !x.IsLease() && (x.State != txn.Precommitted || names(x.Partitions, d.ID))
	})
}

// pendingCopies are the Copies of a partition that retention drops.
func (t *Table) pendingCopies() (copies []HistoryCopy) {
	for _, h := range t.Histories {
		copies = append(copies, HistoryCopy{TableID: h.TableID})
	}
	return copies
}

// tendHistories is tendRejected for the history tables of t's views.
func (s *State) tendHistories(t *Table) {
	for v, h := range t.Histories {
		table := s.GroupTable(h.TableID)
		if table == nil {
			made := *h
			made.TableID = s.newID()
			t.setHistory(v.ID, made)
			table = made.Table("")
			table.DBID, table.HashVersion, table.CreatedMs, table.Props = t.DBID, t.HashVersion, v.CreatedMs, hiddenProps(t)
		}
		name := v.Name + HistorySuffix
		if strings.HasPrefix(table.Name, name) { // the owner of the shorter name may be recovered next
			name = table.Name
		}
		for other := s.Relation(t.DBID, name); other != nil && other.ID != table.ID; other = s.Relation(t.DBID, name) {
			name += HistorySuffix // a dump may have made a table of that name
		}
		if s.tables[table.ID] == nil || table.Name != name || table.Props.ReplicationNum != t.Props.ReplicationNum {
			table = new(*table)
			table.Props.ReplicationNum = t.Props.ReplicationNum
			delete(s.recycled, table.ID)
			s.putAs(table, name)
		}
	}
	s.closePeriods(t)
}

// ClosesPeriods reports whether the partitions that retention drops become History.Closed.
func (t *Table) ClosesPeriods() bool {
	return t.Keys == UniqueKeys && slices.ContainsFunc(t.Views, func(v *Table) bool { return v.History() != nil })
}

// HeldByHistory are the partitions that have expired rows of t for a history, with the ranges of those rows.
func (s *State) HeldByHistory(t *Table, h *History) []*Partition {
	history := s.GroupTable(h.TableID)
	if history == nil { // t is a copy from before the view was dropped
		return nil
	}
	parts := slices.DeleteFunc(AsExpired(history.KeptPartitions()), func(p *Partition) bool {
		v, _ := s.PartitionVersion(p.ID)
		return v.Committed == txn.FirstVersion // it was truncated
	})
	for _, d := range t.PendingFor(h.TableID) {
		parts = append(parts, d.Partition)
	}
	return parts
}

// closePeriods brings History.Closed up to date. t is not in the State yet.
func (s *State) closePeriods(t *Table) {
	if !t.ClosesPeriods() {
		return
	}
	for v, h := range t.Histories {
		next := *h
		next.Closed = covered(s.HeldByHistory(t, h))
		t.setHistory(v.ID, next)
	}
}

// reopenPeriods follows the erasure of partitions of a table, which may be a history table.
func (s *State) reopenPeriods(history *Table) {
	if !history.IsHistory {
		return
	}
	for _, t := range s.Tables(history.DBID) {
		if t.ClosesPeriods() && slices.Contains(t.hiddenIDs(), history.ID) {
			s.putAs(t, t.Name)
		}
	}
}

// dropHistory erases the history table of a view that t, which is not in the State yet, has lost.
func (s *State) dropHistory(t *Table, h *History) {
	s.recycle(s.tables[h.TableID], s.dbs[t.DBID].Name, true, 0)
	t.Dropped = each(t.Dropped, func(d *DroppedPartition) *DroppedPartition {
		next := *d
		next.Copies = slices.DeleteFunc(slices.Clone(d.Copies), func(c HistoryCopy) bool { return c.TableID == h.TableID })
		return &next
	})
}

// checkNotReloaded refuses to recover a partition whose period a history has from another load. If the history
// still has the partition's own copy, the others are late rows, and the view already counts both.
func (s *State) checkNotReloaded(t *Table, d *DroppedPartition) error {
	for v, h := range t.Histories {
		own := func(c HistoryCopy) bool {
			return c.TableID == h.TableID && (c.PartitionID == 0 || c.PartitionID == emptyCopy || s.tables[c.TableID].PartitionByID(c.PartitionID) != nil)
		}
		if !slices.ContainsFunc(d.Copies, own) && slices.ContainsFunc(covered(s.HeldByHistory(t, h)), d.Meets) {
			return doriserr.New(doriserr.Analysis, "cannot recover partition %s of table %s: the history of %s has that period from another load, "+
				"so the view could count its rows twice. RECOVER the partition of that load instead (see SHOW CATALOG RECYCLE BIN), or first TRUNCATE the period's partitions of the view's history",
				d.Name, t.Name, v.Mention())
		}
	}
	return nil
}

// historyGuardLevel is the feature level from which an overwrite cannot load a period that a history has.
const historyGuardLevel = 8

// checkOverwrittenOnce refuses the commit of an overwrite with rows for such a period: it would not replace those of the history.
func (s *State) checkOverwrittenOnce(t *Table, txnID int64, parts []txn.PartitionCommit) error {
	o := t.OverwriteOf(txnID)
	if o == nil || t.ClosesPeriods() || s.featureLevel < historyGuardLevel {
		return nil
	}
	for _, h := range t.Histories {
		held := s.HeldByHistory(t, h)
		for _, p := range o.Staged {
			filled := func(c txn.PartitionCommit) bool { return c.PartitionID == p.ID && len(c.Tablets) > 0 }
			if slices.ContainsFunc(parts, filled) && slices.ContainsFunc(held, p.Overlaps) {
				return ErrCountsTwice(p)
			}
		}
	}
	return nil
}

// ErrCountsTwice refuses to bring in a partition whose rows a history may have from another load.
func ErrCountsTwice(p *Partition) error {
	return doriserr.New(doriserr.Analysis, "nothing was changed: the history of a materialized view has the period of partition %s, whose rows could count twice. "+
		"RECOVER the partition that has expired into it instead (see SHOW CATALOG RECYCLE BIN), or first TRUNCATE the period's partitions of the view's history", p.Name)
}

// eraseCopies takes a recovered partition out of all histories.
func (s *State) eraseCopies(d *DroppedPartition) {
	for _, c := range d.Copies {
		next := *s.tables[c.TableID]
		if p := next.PartitionByID(c.PartitionID); p != nil {
			next.Partitions, next.ModIndex = except(next.Partitions, []*Partition{p}), s.index
			next.Dropped = slices.DeleteFunc(slices.Clone(next.Dropped), func(o *DroppedPartition) bool { return o.ID == p.ID })
			s.erasePartition(p.ID, d.DroppedMs)
			s.putTable(&next)
		}
	}
}
