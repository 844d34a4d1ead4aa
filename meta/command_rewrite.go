package meta

import (
	"cmp"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
	"dorisgo/rpc/metapb"
)

// RewriteStep is a step of a heavy schema change. The texts are in the log.
type RewriteStep string

// The steps in their order. Backends copy between the last two.
const (
	// AddShadow gives a partition a new shadow, in place of any that it has.
	AddShadow RewriteStep = "shadow"
	// CutShadow fixes Shadow.Cut.
	CutShadow RewriteStep = "cut"
	// SwitchShadows ends the job.
	SwitchShadows RewriteStep = "switch"
)

// defaultRewriteMs is the default of Doris' alter_table_timeout_second.
const defaultRewriteMs = 30 * 24 * 3600 * 1000

var errNotDue = doriserr.New(doriserr.Conflict, "this step of the schema change is not due")

// beginRewrite raises the schema version, so that only loads that were checked against to
// join the groups from Since on.
func (s *State) beginRewrite(t, to *Table, c *AlterTable) (Result, error) {
	if c.Table.Name != t.Name {
		return Result{}, doriserr.New(doriserr.Unsupported, "a change that rewrites the table cannot also rename it: use two statements")
	}
	if len(t.Temporary)+len(t.Overwrites) > 0 {
		return Result{}, doriserr.New(doriserr.Analysis, "table %s cannot be rewritten while it has temporary partitions or an INSERT OVERWRITE runs: see SHOW TEMPORARY PARTITIONS", t.Name)
	}
	to.Partitions, to.Dropped, to.SchemaChanges, to.IndexBuilds = nil, nil, nil, nil
	if c.Distributed {
		to.DistCols, to.Buckets = c.Table.DistCols, c.Table.Buckets
		if err := t.CheckTablets(to.Buckets * len(t.Partitions)); err != nil {
			return Result{}, err
		}
	}
	if err := s.checkColocation(to); err != nil {
		return Result{}, err
	}
	for i, col := range to.Columns {
		if was := t.ColumnByID(col.UniqueID); was >= 0 && t.Columns[was].Type != col.Type && !c.InitialsFit {
			to.Columns[i].Initial = nil
		}
	}
	next := *t
	next.SchemaVersion++
	to.SchemaVersion = next.SchemaVersion + 1
	next.Rewrite = &Rewrite{
		ID: int64(s.index), MetaEpoch: s.metaEpoch, To: to, Distributed: c.Distributed, Since: s.NextTxnID(), StartMs: c.WallMs, TimeoutMs: cmp.Or(c.TimeoutMs, defaultRewriteMs),
	}
	if err := s.checkAlterQuota(t, &next); err != nil {
		return Result{}, err
	}
	s.putAs(&next, t.Name)
	return Result{ID: next.Rewrite.ID, Count: 1}, nil
}

// rewriting is a copy of a table and its job, both of which may be changed.
func (s *State) rewriting(tableID, jobID int64) (*Table, error) {
	t, err := s.liveTable(tableID)
	if err != nil {
		return nil, err
	}
	if t.Rewrite == nil || t.Rewrite.ID != jobID {
		return nil, doriserr.New(doriserr.Analysis, "Table[%s] is not under SCHEMA_CHANGE.", t.Name)
	}
	next := *t
	next.ownRewrite()
	next.ModIndex = s.index
	return &next, nil
}

// AdvanceRewrite takes a step. One that is not due is a Conflict.
type AdvanceRewrite struct {
	TableID, JobID int64
	Step           RewriteStep
	// Source is the partition of AddShadow and CutShadow.
	Source int64
	// Shadow is that of AddShadow, placed as the partitions of CreateTable are.
	Shadow *Partition
	WallMs int64
}

func (c *AdvanceRewrite) apply(s *State) (Result, error) {
	t, err := s.rewriting(c.TableID, c.JobID)
	if err != nil {
		return Result{}, err
	}
	switch source := t.PartitionByID(c.Source); {
	case c.Step == SwitchShadows && s.MaySwitch(t):
		s.switchShadows(t, c.WallMs)
	case c.Step == CutShadow && source != nil && s.MayCut(t, t.Rewrite.ShadowOf(c.Source)):
		sh := t.Rewrite.ShadowOf(c.Source)
		if _, sh.Cut, _, _ = s.book.Versions(c.Source); sh.Cut > txn.FirstVersion {
			sh.Left = each(source.Tablets, func(t *Tablet) int64 { return t.ID })
		}
	case c.Step == AddShadow && source != nil && c.Shadow != nil:
		if err := s.addShadow(t, source, c); err != nil {
			return Result{}, err
		}
	default:
		return Result{}, errNotDue
	}
	s.putTable(t)
	return Result{}, nil
}

func (s *State) addShadow(t *Table, source *Partition, c *AdvanceRewrite) error {
	j, placed := t.Rewrite, []*Partition{{Name: source.Name, Tablets: c.Shadow.Tablets}}
	if err := s.checkPlaced(j.To, placed); err != nil {
		return err
	}
	s.book.DiscardUnnamed(t.ID)
	sh := Shadow{Partition: s.newPartitions(placed, source.Epoch)[0], Source: source.ID, Since: s.NextTxnID()}
	if old := j.ShadowOf(source.ID); old != nil {
		s.erasePartition(old.ID, c.WallMs)
		*old = sh
	} else {
		j.Shadows = append(j.Shadows, sh)
	}
	return nil
}

// MayCut reports whether CutShadow is due.
func (s *State) MayCut(t *Table, sh *Shadow) bool {
	return sh != nil && sh.Cut == 0 && len(s.cutAwaits(t, sh)) == 0
}

// cutAwaits are the transactions that would spoil a shadow, or rank wrongly in it.
func (s *State) cutAwaits(t *Table, sh *Shadow) []*txn.Txn {
	return s.undecidedIn(t, func(x *txn.Txn) bool {
		if x.HasWAL() && (x.ID < t.Rewrite.Since || x.CountsAs(sh.Source) != 0) {
			return true // dead backends included: their WALs will be replayed
		}
		return x.ID < sh.Since && (x.State == txn.Precommitted || s.AwaitedBackend(x) == nil)
	})
}

// switchAwaits are the transactions that could not commit after the switch, although their
// clients rely on it.
func (s *State) switchAwaits(t *Table) []*txn.Txn {
	return s.undecidedIn(t, func(x *txn.Txn) bool {
		return x.HasWAL() && x.ID < t.Rewrite.Since || slices.ContainsFunc(x.Partitions, func(pc txn.PartitionCommit) bool {
			sh := t.Rewrite.ShadowOf(pc.PartitionID)
			return sh != nil && !names(x.Partitions, sh.ID)
		})
	})
}

func (s *State) undecidedIn(t *Table, which func(*txn.Txn) bool) []*txn.Txn {
	return slices.DeleteFunc(s.book.Undecided(), func(x *txn.Txn) bool {
		return !txn.Clash(x.Tables(), []txn.Use{{TableID: t.ID, Read: true}}) || !which(x)
	})
}

// RewriteAwaits are transactions that hold up the table's job, which cuts the partitions in
// their order, not in that of their shadows.
func (s *State) RewriteAwaits(t *Table) []*txn.Txn {
	shadows := t.Rewrite.BySource()
	for _, p := range t.KeptPartitions() {
		if sh := shadows[p.ID]; sh != nil && sh.Cut == 0 {
			return s.cutAwaits(t, sh)
		}
	}
	return s.switchAwaits(t)
}

// MaySwitch reports whether SwitchShadows is due.
func (s *State) MaySwitch(t *Table) bool {
	shadows := t.Rewrite.BySource()
	for _, p := range t.KeptPartitions() {
		sh := shadows[p.ID]
		if !sh.Complete() {
			return false
		}
		if v, _ := s.PartitionVersion(sh.ID); v.Visible < sh.Filled {
			return false
		}
	}
	return t.Rewrite.MetaEpoch == s.metaEpoch && len(s.switchAwaits(t)) == 0
}

// switchShadows leaves the table's epoch alone: the rows of open groups still belong to it.
func (s *State) switchShadows(t *Table, wallMs int64) {
	j, to := t.Rewrite, t.Rewrite.To
	if err := s.checkColocation(to); err != nil { // another table has joined the group
		s.endRewrite(t, err.Error(), wallMs)
		return
	}
	replace := func(p *Partition) *Partition {
		sh, next := j.ShadowOf(p.ID), *p
		next.ID, next.Tablets = sh.ID, sh.Tablets
		s.refill(t, &next, p.Exemption.Counted)
		s.erasePartition(p.ID, wallMs)
		return &next
	}
	t.Partitions = each(t.Partitions, replace)
	t.Dropped = each(t.Dropped, func(d *DroppedPartition) *DroppedPartition {
		if d = new(*d); d.InBin() {
			d.Partition = replace(d.Partition)
		} else if sh := j.ShadowOf(d.ID); sh != nil { // the trace leads to a recovered partition
			d = d.trace()
			d.ID = sh.ID
		}
		return d
	})
	t.define(to)
	t.Partitioning, t.DistCols, t.Buckets = to.Partitioning, to.DistCols, to.Buckets
	t.SchemaVersion++
	t.Rewritten = t.SchemaVersion
	s.endRewrite(t, "", wallMs)
}

// CancelRewrite ends a job, and leaves its table as it is.
type CancelRewrite struct {
	TableID, JobID int64
	Reason         string
	WallMs         int64
}

func (c *CancelRewrite) apply(s *State) (Result, error) {
	t, err := s.rewriting(c.TableID, c.JobID)
	if err == nil {
		s.endRewrite(t, cmp.Or(c.Reason, "user cancelled"), c.WallMs)
		s.putTable(t)
	}
	return Result{}, err
}

// endRewrite takes the job, and so its block, from t, which is not in the State yet.
func (s *State) endRewrite(t *Table, failure string, wallMs int64) {
	j := t.Rewrite
	t.Rewrite = nil
	for _, sh := range j.Shadows {
		if t.PartitionByID(sh.ID) == nil {
			s.erasePartition(sh.ID, wallMs)
		}
	}
	t.record(SchemaChange{ID: j.ID, StartMs: j.StartMs, WallMs: wallMs, TimeoutMs: j.TimeoutMs, SchemaVersion: t.SchemaVersion, Failure: failure})
}

func advanceToPB(c *AdvanceRewrite) *metapb.AdvanceRewrite {
	p := &metapb.AdvanceRewrite{TableId: c.TableID, JobId: c.JobID, Step: string(c.Step), Source: c.Source}
	if c.Shadow != nil {
		p.Shadow = partitionToPB(c.Shadow)
	}
	return p
}

func advanceFromPB(p *metapb.AdvanceRewrite) *AdvanceRewrite {
	c := &AdvanceRewrite{TableID: p.GetTableId(), JobID: p.GetJobId(), Step: RewriteStep(p.GetStep()), Source: p.GetSource()}
	if p.GetShadow() != nil {
		c.Shadow = partitionFromPB(p.Shadow)
	}
	return c
}
