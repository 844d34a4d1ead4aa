package meta

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// Missing are the partitions that the command would add to t.
func (c *AddPartitions) Missing(t *Table) []*Partition {
	return slices.DeleteFunc(slices.Clone(c.Partitions), func(p *Partition) bool {
		return (c.IfNotExists || c.IfFree) && t.PartitionByName(p.Name) != nil || c.IfFree && t.Covers(&p.Bounds)
	})
}

func (s *State) partitionedTable(id int64) (*Table, error) {
	t, err := s.liveTable(id)
	if err != nil {
		return nil, err
	}
	return t, t.CheckPartitioned()
}

// AddPartitions gives a table empty partitions, placed as those of CreateTable are.
type AddPartitions struct {
	TableID    int64
	Partitions []*Partition
	// IfNotExists leaves out those whose name is taken, IfFree also those whose bounds are.
	IfNotExists, IfFree bool
}

func (c *AddPartitions) apply(s *State) (Result, error) {
	t, err := s.partitionedTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	parts := c.Missing(t)
	next, err := t.WithPartitions(parts...)
	if err == nil {
		err = cmp.Or(s.checkPlaced(t, parts), s.checkColocation(next), s.checkPartitionQuota(t, parts))
	}
	if err == nil && !c.IfFree { // a load must get its partition, whatever the temporary ones are called
		err = t.checkNamesFree(parts)
	}
	if err != nil || len(parts) == 0 {
		return Result{}, err
	}
	// A load of any epoch may have asked for them.
	next.Partitions = slices.Concat(t.Partitions, s.newPartitions(parts, 0))
	slices.SortFunc(next.Partitions, ByBounds)
	next.ModIndex = s.index
	s.putTable(next)
	return Result{ID: t.ID, Count: len(parts)}, nil
}

// DropPartitions moves partitions to the recycle bin, or erases them if Force is set. It
// raises the table's epoch to Result.Epoch.
type DropPartitions struct {
	TableID         int64
	Names           []string
	IfExists, Force bool
	// ExpectModIndex is the Table.ModIndex that the drop was decided on, 0 for any. Retention
	// sets it, and is then refused the partitions that precommitted loads have rows for. Only its drops make History.
	ExpectModIndex uint64
	WallMs         int64
}

func (c *DropPartitions) apply(s *State) (Result, error) {
	t, err := s.partitionedTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	if c.ExpectModIndex != 0 && c.ExpectModIndex != t.ModIndex {
		return Result{}, doriserr.New(doriserr.Conflict, "Table '%s' has changed in the meantime, try again", t.Name)
	}
	if c.ExpectModIndex != 0 && s.has(ruleSparesPrecommitted) {
		held := s.PrecommittedPartitions(t.ID)
		for _, name := range c.Names {
			if p := t.PartitionByName(name); p != nil && held[p.ID] {
				return Result{}, doriserr.New(doriserr.Conflict, "a precommitted load has rows for partition %s of table %s: try again after its second phase", name, t.Name)
			}
		}
	}
	var copies []HistoryCopy
	if c.ExpectModIndex != 0 {
		copies = t.pendingCopies()
	}
	expired := c.ExpectModIndex != 0 && s.has(ruleMarksExpired)
	next := *t
	next.Partitions, next.Dropped = slices.Clone(t.Partitions), slices.Clip(t.Dropped)
	next.Epoch, next.ModIndex = t.Epoch+1, s.index
	for _, name := range c.Names {
		if p := next.PartitionByName(name); p != nil {
			next.Partitions = slices.DeleteFunc(next.Partitions, func(o *Partition) bool { return o == p })
			next.Dropped = append(next.Dropped, &DroppedPartition{Partition: p, Until: next.Epoch, DroppedMs: c.WallMs, DroppedFSM: s.Clock(), Copies: copies, Expired: expired})
		} else if !c.IfExists {
			return Result{}, doriserr.New(doriserr.Analysis, "Error in list of partitions to DROP: table %s has no partition %s", t.Name, name)
		}
	}
	if len(next.Partitions) == len(t.Partitions) {
		return Result{ID: t.ID}, nil
	}
	if copies != nil {
		s.book.DiscardUnnamed(t.ID)
	}
	s.eraseDropped(&next, c.WallMs, func(d *DroppedPartition) bool { return c.Force && d.Until == next.Epoch })
	s.closePeriods(&next)
	s.putTable(&next)
	return Result{ID: t.ID, Epoch: next.Epoch}, nil
}

// PrecommittedPartitions has the ids of a table's partitions that precommitted loads have rows for.
func (s *State) PrecommittedPartitions(tableID int64) map[int64]bool {
	ids := map[int64]bool{}
	for _, x := range s.book.Undecided() {
		if x.TableID == tableID && x.State == txn.Precommitted {
			for _, pc := range x.Partitions {
				ids[pc.PartitionID] = true
			}
		}
	}
	return ids
}

// eraseDropped gives up the rows of some partitions in the bin of t, which is not in the State yet.
func (s *State) eraseDropped(t *Table, wallMs int64, which func(*DroppedPartition) bool) {
	t.Dropped = each(t.Dropped, func(d *DroppedPartition) *DroppedPartition {
		if !d.InBin() || !which(d) {
			return d
		}
		if d.Pending() {
			d = new(*d)
			d.Erase = true
			return d
		}
		s.erasePartition(d.ID, wallMs)
		return d.trace()
	})
}

func (s *State) erasePartition(id, wallMs int64) {
	s.noteErasure(id)
	s.book.DropPartition(id, wallMs, placement{s})
	s.unplace(id)
}

func (d *DroppedPartition) trace() *DroppedPartition {
	return &DroppedPartition{Partition: &Partition{ID: d.ID, Name: d.Name, Bounds: d.Bounds}, Until: d.Until}
}

// RecoverPartition is RecoverTable for a partition.
type RecoverPartition struct {
	TableID, ID int64
	Name, As    string
}

func (c *RecoverPartition) apply(s *State) (Result, error) {
	t, err := s.partitionedTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	for i, d := range slices.Backward(t.Dropped) {
		if !d.InBin() || !strings.EqualFold(d.Name, c.Name) || c.ID != 0 && d.ID != c.ID {
			continue
		}
		p := *d.Partition
		p.Name, p.Kept = cmp.Or(c.As, p.Name), true
		s.refill(t, &p, 0)
		next, err := t.WithPartitions(&p)
		if err == nil {
			err = cmp.Or(s.checkColocation(next), s.checkNotReloaded(t, d), s.checkPartitionQuota(t, []*Partition{&p}))
		}
		if err != nil {
			return Result{}, err
		}
		next.Dropped, next.ModIndex = slices.Clone(t.Dropped), s.index
		next.Dropped[i] = d.trace()
		s.eraseCopies(d)
		s.closePeriods(next)
		s.putTable(next)
		s.book.NoteRecovery(t.ID, d.Until, joinedSpans(&p))
		return Result{ID: p.ID}, nil
	}
	return Result{}, doriserr.New(doriserr.Analysis, "No partition named '%s' of table %s is in the recycle bin: see SHOW CATALOG RECYCLE BIN", c.Name, t.Name)
}

// expiry is the FSM time at which a partition in the bin is erased, or its trace removed.
// ok is false while a transaction or a History needs either.
func (s *State) expiry(t *Table, d *DroppedPartition) (ms int64, ok bool) {
	if d.Pending() {
		return 0, false
	}
	if d.InBin() {
		ms = d.DroppedFSM + s.trashMs()
		if d.Erase {
			ms = s.Clock()
		}
		return ms, ms > s.Clock() || !s.has(ruleSparesPrecommitted) || !s.PrecommittedPartitions(t.ID)[d.ID]
	}
	return s.Clock(), !slices.ContainsFunc(s.book.Undecided(), func(x *txn.Txn) bool { return x.TableID == t.ID && x.TableEpoch < d.Until })
}

// sweepPartitions does what expiry says.
func (s *State) sweepPartitions(wallMs int64) {
	due := func(t *Table) func(*DroppedPartition) bool {
		return func(d *DroppedPartition) bool {
			at, ok := s.expiry(t, d)
			return ok && at <= s.Clock()
		}
	}
	var tables []*Table
	for _, t := range s.tables {
		if slices.ContainsFunc(t.Dropped, due(t)) {
			tables = append(tables, t)
		}
	}
	slices.SortFunc(tables, byNameThenID)
	for _, t := range tables {
		next := *t
		s.eraseDropped(&next, wallMs, due(t))
		next.Dropped = slices.DeleteFunc(next.Dropped, due(t))
		next.ModIndex, s.catalogIndex = s.index, s.index
		s.putTable(&next)
	}
	for _, t := range tables {
		s.reopenPeriods(t)
	}
}

// replacePartition puts p in the place of the partition with its id. t is not in the State yet.
func (t *Table) replacePartition(p *Partition) {
	in := func(parts []*Partition) []*Partition {
		if i := slices.IndexFunc(parts, func(o *Partition) bool { return o.ID == p.ID }); i >= 0 {
			parts = slices.Clone(parts)
			parts[i] = p
		}
		return parts
	}
	t.Partitions, t.Temporary, t.Dropped = in(t.Partitions), in(t.Temporary), slices.Clone(t.Dropped)
	t.Overwrites = each(t.Overwrites, func(o *Overwrite) *Overwrite { return &Overwrite{o.TxnID, o.Whole, in(o.Staged), o.Read} })
	for i, d := range t.Dropped {
		if d.ID == p.ID && d.InBin() {
			t.Dropped[i] = new(*d)
			t.Dropped[i].Partition = p
		}
	}
	if t.Rewrite.Shadow(p.ID) != nil {
		t.ownRewrite().Shadow(p.ID).Partition = p
	}
}

// released is p as retention may drop it.
func released(p *Partition) *Partition {
	if !p.Kept {
		return p
	}
	next := *p
	next.Kept = false
	return &next
}
