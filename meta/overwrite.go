package meta

import (
	"cmp"
	"maps"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// Overwrite is an INSERT OVERWRITE under way (docs/internals/protocol/tables.md#overwrites). Its
// transaction writes into partitions that nobody else sees. The Apply that makes it VISIBLE puts
// them in the place of the table's, and the one that aborts it erases them.
type Overwrite struct {
	TxnID int64
	// Whole also empties the partitions for which none is staged.
	Whole bool
	// Staged are sorted ByBounds. Each replaces the partition with its bounds.
	Staged []*Partition
	// Read is set if the rows come from a query of the table itself.
	Read *Reading
}

// OverwriteOf is a transaction's Overwrite, nil if it has none.
func (t *Table) OverwriteOf(txnID int64) *Overwrite {
	return firstWhere(t.Overwrites, func(o *Overwrite) bool { return o.TxnID == txnID })
}

// Staged is the table as an overwrite writes into it.
func (t *Table) Staged(o *Overwrite) *Table { return t.with(o.Staged) }

// Alike finds the index of the partition with the bounds of p among some that are sorted ByBounds.
func Alike(parts []*Partition, p *Partition) (i int, found bool) {
	i, found = slices.BinarySearchFunc(parts, p, ByBounds)
	return i, found && slices.Equal(slices.Collect(parts[i].Spans), slices.Collect(p.Spans))
}

// StageOverwrite makes a load an Overwrite, and stages empty copies of the named partitions for
// it. It is sent again when rows come for others. A repeat changes nothing.
type StageOverwrite struct {
	TableID, TxnID int64
	Whole          bool
	Partitions     []string
	// Read counts only the first time. It needs OverwriteReadLevel.
	Read *Reading
}

func (c *StageOverwrite) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err := cmp.Or(s.checkReplacing(), err); err != nil {
		return Result{}, err
	}
	switch x := s.Txn(c.TxnID); {
	case x == nil || x.State != txn.Prepare || x.TableID != t.ID || x.Group != nil || x.IsLease():
		return Result{}, doriserr.New(doriserr.TxnState, "transaction [%d] is not a running load into table %s", c.TxnID, t.Name)
	case x.SchemaVersion < t.Rewritten:
		return Result{}, doriserr.New(doriserr.SchemaChanged, "%s", schemaChanged)
	}
	o := *cmp.Or(t.OverwriteOf(c.TxnID), &Overwrite{TxnID: c.TxnID, Whole: c.Whole, Read: c.Read})
	var more []*Partition
	if len(c.Partitions) > 0 {
		if more, err = t.Named(c.Partitions); err != nil {
			return Result{}, err
		}
		more = slices.DeleteFunc(more, func(p *Partition) bool { _, staged := Alike(o.Staged, p); return staged })
	}
	if err := cmp.Or(t.checkNoRewrite(), o.checkFits(t), t.CheckTablets(tabletsOf(t.staged())+tabletsOf(more))); err != nil {
		return Result{}, err
	}
	o.Staged = slices.Concat(o.Staged, s.newPartitions(more, 0))
	slices.SortFunc(o.Staged, ByBounds)
	next := *t
	next.Overwrites, next.ModIndex = append(t.overwritesBut(c.TxnID), &o), s.index
	s.putTable(&next)
	return Result{ID: t.ID, Count: len(more)}, nil
}

func tabletsOf(parts []*Partition) (n int) {
	for _, p := range parts {
		n += len(p.Tablets)
	}
	return n
}

// staged are the partitions of all overwrites.
func (t *Table) staged() (parts []*Partition) {
	for _, o := range t.Overwrites {
		parts = append(parts, o.Staged...)
	}
	return parts
}

func (t *Table) overwritesBut(txnID int64) []*Overwrite {
	return where(t.Overwrites, func(o *Overwrite) bool { return o.TxnID != txnID })
}

// checkFits refuses an overwrite that has rows for which the table has no place any more.
func (o *Overwrite) checkFits(t *Table) error {
	for _, p := range o.Staged {
		if _, ok := Alike(t.Partitions, p); !ok {
			return doriserr.New(doriserr.Conflict, "nothing was overwritten: partition %s of table %s was dropped or redefined meanwhile, run the statement again", p.Name, t.Name)
		}
	}
	return nil
}

// checkReplaced refuses the commit of a load whose partitions have got another role since it began, or are about to.
func (s *State) checkReplaced(t *Table, x *txn.Txn, parts []txn.PartitionCommit) error {
	if err := s.checkNotSwitching(x, parts); err != nil {
		return err
	}
	if o := t.OverwriteOf(x.ID); o != nil {
		return cmp.Or(o.checkFits(t), s.checkUnchanged(t, o))
	}
	if !s.has(ruleReplacing) || !t.Partitioned() || x.Group != nil || x.IsLease() || hasPredicate(parts) {
		return nil
	}
	// A temporary partition keeps its id when it replaces another. The commit would leave its rows out.
	for _, pc := range parts {
		if p := s.Partition(pc.PartitionID); p != nil && p.Epoch > x.TableEpoch && pc.Mirrors == 0 {
			return doriserr.New(doriserr.SchemaChanged, "partition %s of table %s was replaced during the load, which has rows for it: load again", p.Name, t.Name)
		}
	}
	return nil
}

// settleOverwrites ends the overwrites whose transactions have ended.
func (s *State) settleOverwrites() {
	for _, id := range slices.Sorted(maps.Keys(s.overwritten)) {
		for _, o := range s.GroupTable(id).Overwrites {
			x := cmp.Or(s.Txn(o.TxnID), &txn.Txn{State: txn.Aborted})
			// After a recovery, replicas may prove that an aborted transaction was visible.
			if x.State != txn.Visible && (x.State != txn.Aborted || s.doubtful(x) != nil) {
				continue
			}
			next := *s.GroupTable(id)
			next.Overwrites, next.ModIndex, s.catalogIndex = next.overwritesBut(o.TxnID), s.index, s.index
			if x.State == txn.Visible {
				s.switchStaged(&next, o, x.FinishMs)
			} else {
				s.erasePartitions(o.Staged, x.FinishMs)
			}
			s.putKept(&next)
		}
	}
}

// switchStaged gives t, which is not in the State yet, the partitions of an overwrite. It cannot
// fail. A partition that was dropped since the commit takes the new rows with it.
func (s *State) switchStaged(t *Table, o *Overwrite, wallMs int64) {
	// Groups that still take loads keep their rows. The frontend has waited for older ones.
	epoch := t.Epoch
	for _, g := range s.OpenGroups(t.ID) {
		if s.lifeLeft(g) > 0 {
			epoch = min(epoch, g.TableEpoch)
		}
	}
	if s.keepsLabels(t) { // samples would follow a commit that has left out its labels
		for _, x := range s.book.Undecided() {
			if x.TableID == t.ID && !x.HasWAL() && !x.IsLease() {
				epoch = min(epoch, x.TableEpoch)
			}
		}
	}
	if o.Read != nil { // whatever its query has not seen counts as later
		epoch = 0
	}
	var used []*Partition
	t.Partitions = each(t.Partitions, func(old *Partition) *Partition {
		var p Partition
		switch i, staged := Alike(o.Staged, old); {
		case staged:
			p, used = *o.Staged[i], append(used, o.Staged[i])
			s.refill(t, &p, old.Exemption.Counted)
		case o.Whole:
			p = *s.newPartitions([]*Partition{old}, 0)[0]
		default:
			return old
		}
		p.Name, p.Kept, p.StoragePolicy, p.Epoch = old.Name, old.Kept, old.StoragePolicy, max(epoch, old.Epoch)
		s.erasePartition(old.ID, wallMs)
		return &p
	})
	s.erasePartitions(except(o.Staged, used), wallMs)
	if o.Whole {
		t.Emptied = max(t.Emptied, epoch)
	}
}
