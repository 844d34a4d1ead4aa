package meta

import (
	"cmp"
	"slices"

	"dorisgo/doriserr"
)

// These commands put rows that were loaded elsewhere in the place of a table's or of some
// partitions' (docs/internals/protocol/tables.md#replacing).

// checkReplacing precedes each command of this file.
func (s *State) checkReplacing() error {
	if !s.has(ruleReplacing) {
		return errOldRule(doriserr.Unsupported, "REPLACE WITH TABLE, temporary partitions and INSERT OVERWRITE")
	}
	return nil
}

// ReplaceTable gives a table's name to another one of its database. It raises the epochs of
// both, which ends the groups that were opened under the old names.
type ReplaceTable struct {
	DB, Name, With string
	// Swap gives the replaced table the other's name. Otherwise it is dropped, for good if Force is set.
	Swap, Force bool
	WallMs      int64
}

func (c *ReplaceTable) apply(s *State) (Result, error) {
	d, err := s.database(c.DB)
	if err := cmp.Or(s.checkReplacing(), err); err != nil {
		return Result{}, err
	}
	var both [2]*Table
	for i, name := range []string{c.Name, c.With} {
		t := s.Relation(d.ID, name)
		switch {
		case t == nil:
			return Result{}, doriserr.New(doriserr.UnknownTable, "Unknown table '%s'", name)
		case t.View != nil:
			return Result{}, NotTable(d.Name, t)
		case len(t.Views) > 0:
			return Result{}, doriserr.New(doriserr.Unsupported, "REPLACE WITH TABLE is not supported while table '%s' has %s: "+
				"use INSERT OVERWRITE, or swap the tables and their views with one RENAME TABLE", name, t.Views[0].Mention())
		case t.IsHistory:
			return Result{}, t.CheckNotHistory()
		case t.IsRejected():
			return Result{}, CheckNotRejected(name)
		}
		both[i] = new(*t)
		both[i].Epoch++
	}
	old, with := both[0], both[1]
	if old.ID == with.ID {
		return Result{}, doriserr.New(doriserr.Analysis, "table %s cannot be replaced with itself", c.Name)
	}
	othersJobs := s.RoutineLoadsOf(with.ID)
	if !c.Swap { // their name is gone
		s.cancelRoutineLoads(with.ID, c.WallMs)
	}
	s.moveRoutineLoads(s.RoutineLoadsOf(old.ID), with.ID)
	if c.Swap {
		s.moveRoutineLoads(othersJobs, old.ID)
		s.putAs(old, c.With)
	} else {
		s.recycleWithHidden(old, d.Name, c.Force, c.WallMs)
	}
	s.putAs(with, c.Name)
	return Result{ID: with.ID}, nil
}

// AddTemporary is AddPartitions for temporary ones.
type AddTemporary struct {
	TableID     int64
	Partitions  []*Partition
	IfNotExists bool
}

func (c *AddTemporary) apply(s *State) (Result, error) {
	t, err := s.partitionedTable(c.TableID)
	if err := cmp.Or(s.checkReplacing(), err); err != nil {
		return Result{}, err
	}
	parts := (&AddPartitions{Partitions: c.Partitions, IfNotExists: c.IfNotExists}).Missing(t.Temporaries())
	grown, err := t.Temporaries().WithPartitions(parts...)
	if err == nil {
		err = cmp.Or(t.checkNoRewrite(), t.checkNamesFree(parts), s.checkPlaced(t, parts), s.checkColocation(grown), s.checkPartitionQuota(t, parts))
	}
	if err != nil || len(parts) == 0 {
		return Result{}, err
	}
	next := *t
	next.Temporary, next.ModIndex = slices.Concat(t.Temporary, s.newPartitions(parts, 0)), s.index
	slices.SortFunc(next.Temporary, ByBounds)
	s.putTable(&next)
	return Result{ID: t.ID, Count: len(parts)}, nil
}

// DropTemporary erases temporary partitions.
type DropTemporary struct {
	TableID  int64
	Names    []string
	IfExists bool
	WallMs   int64
}

func (c *DropTemporary) apply(s *State) (Result, error) {
	t, err := s.partitionedTable(c.TableID)
	if err := cmp.Or(s.checkReplacing(), err); err != nil {
		return Result{}, err
	}
	var gone []*Partition
	for _, name := range c.Names {
		if p := t.Temporaries().PartitionByName(name); p != nil {
			gone = append(gone, p)
		} else if !c.IfExists {
			return Result{}, doriserr.New(doriserr.Analysis, "Error in list of partitions to DROP: table %s has no temporary partition %s", t.Name, name)
		}
	}
	next := *t
	next.Temporary, next.ModIndex = except(t.Temporary, gone), s.index
	s.erasePartitions(gone, c.WallMs)
	s.putTable(&next)
	return Result{ID: t.ID, Count: len(gone)}, nil
}

// ReplacePartitions erases some partitions, and makes temporary ones the table's own. Like
// TruncateTable it follows RaiseTableEpoch, and is Blocked while older groups may take loads.
//
// Values that had a partition and have none afterwards are dropped as by DropPartitions: then
// the epoch is raised again, to Result.Epoch.
type ReplacePartitions struct {
	TableID          int64
	Epoch            uint64
	Names, Temporary []string
	// StrictRange demands that both sides cover the same ranges, as it always is with lists.
	StrictRange bool
	// TemporaryNames keeps the names of the temporary partitions, as does a different number of them.
	TemporaryNames bool
	WallMs         int64
}

// Replaced is t after the command, but for epochs. old are the partitions that it loses, added
// those that it gets.
func (c *ReplacePartitions) Replaced(t *Table) (next *Table, old, added []*Partition, err error) {
	old, errOld := t.listed(c.Names)
	temporary, errTemporary := t.Temporaries().listed(c.Temporary)
	if err := cmp.Or(t.CheckPartitioned(), errOld, errTemporary); err != nil {
		return nil, nil, nil, err
	}
	if (c.StrictRange || t.Partitioning.Kind == ByList) && !slices.Equal(covered(old), covered(temporary)) {
		return nil, nil, nil, doriserr.New(doriserr.Analysis, "the partitions and the temporary partitions of table %s do not cover the same values: "+
			`define them alike, or for ranges set "strict_range" = "false"`, t.Name)
	}
	for i, p := range temporary {
		if p = new(*p); !c.TemporaryNames && len(old) == len(temporary) {
			p.Name = old[i].Name
		}
		added = append(added, p)
	}
	rest := *t
	rest.Partitions, rest.Temporary = except(t.Partitions, old), except(t.Temporary, temporary)
	next, err = rest.WithPartitions(added...)
	return next, old, added, err
}

func (c *ReplacePartitions) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err := cmp.Or(s.checkReplacing(), err); err != nil {
		return Result{}, err
	}
	next, old, added, err := c.Replaced(t)
	if err != nil {
		return Result{}, err
	}
	if err := cmp.Or(s.checkColocation(next), t.checkEpoch(c.Epoch), s.CheckOpenGroups(t, c.Epoch), s.checkVisible(added)); err != nil {
		return Result{}, err
	}
	for _, p := range added {
		p.Epoch = c.Epoch
		var counted int64
		if i, ok := Alike(t.Partitions, p); ok {
			counted = t.Partitions[i].Exemption.Counted
		}
		s.refill(t, p, counted)
	}
	next.Dropped, next.ModIndex = slices.Clip(t.Dropped), s.index
	for _, p := range old {
		for _, b := range next.uncovered(p) {
			next.Epoch = t.Epoch + 1
			next.Dropped = append(next.Dropped, &DroppedPartition{Partition: &Partition{ID: p.ID, Name: p.Name, Bounds: b}, Until: next.Epoch})
		}
	}
	s.erasePartitions(old, c.WallMs)
	s.putTable(next)
	return Result{ID: t.ID, Epoch: next.Epoch}, nil
}

// checkVisible keeps readers from seeing a part of what was loaded into partitions.
func (s *State) checkVisible(parts []*Partition) error {
	for _, p := range parts {
		if v, _ := s.PartitionVersion(p.ID); v.Visible < v.Committed {
			return doriserr.New(doriserr.Blocked, "the rows for partition %s are committed and not visible yet, try again", p.Name)
		}
	}
	return nil
}

func (s *State) erasePartitions(parts []*Partition, wallMs int64) {
	for _, p := range parts {
		s.erasePartition(p.ID, wallMs)
	}
}

// except is a copy of parts that lacks some, nil if it is empty.
func except(parts, gone []*Partition) []*Partition {
	ids := make(map[int64]bool, len(gone))
	for _, p := range gone {
		ids[p.ID] = true
	}
	return where(parts, func(p *Partition) bool { return !ids[p.ID] })
}
