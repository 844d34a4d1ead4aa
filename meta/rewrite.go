package meta

import (
	"slices"

	"dorisgo/doriserr"
)

// Rewrite is a heavy schema change under way (docs/internals/protocol/tables.md#shadow-partitions).
// Each partition gets a shadow of the new form. Loads write their rows into both, and backends copy
// the older ones. Then the shadows take the partitions' place.
type Rewrite struct {
	// ID is the log index of the ALTER.
	ID int64
	// MetaEpoch is the only one in which the job can finish: restored metadata may have
	// forgotten any commit or copy.
	MetaEpoch uint64
	// To is the new definition, without partitions.
	To *Table `wire:",required"`
	// Distributed gives every partition the buckets of To. Otherwise each keeps its number.
	Distributed bool
	// Since is the first transaction whose rows must fit both definitions.
	Since   int64
	Shadows []Shadow
	// Setbacks counts the commits that spoiled a shadow.
	Setbacks int32
	// StartMs is a wall clock.
	StartMs, TimeoutMs int64
}

// Shadow is what will replace a partition.
type Shadow struct {
	*Partition
	// Source is that partition's id.
	Source int64
	// Since is the first transaction that began after the shadow was made.
	Since int64
	// Cut is the version of the source that is copied; commits after it bring their own rows.
	// While it is 0 the shadow takes none.
	Cut int64
	// Left are the source's tablets that are still to be copied.
	Left []int64
	// Filled is the shadow's version after the latest copy.
	Filled int64
	// Spoiled says that the source got a change which the shadow lacks. It needs a new one.
	Spoiled bool
}

// follows reports whether the shadow must get every commit of its source.
func (sh *Shadow) follows() bool { return sh != nil && sh.Cut != 0 && !sh.Spoiled }

// Complete reports whether there is a shadow, with all rows of its source.
func (sh *Shadow) Complete() bool { return sh.follows() && len(sh.Left) == 0 }

// ShadowOf is a partition's shadow, nil if there is none, or no job.
func (j *Rewrite) ShadowOf(source int64) *Shadow {
	return j.find(func(sh Shadow) bool { return sh.Source == source })
}

// BySource has ShadowOf for all partitions, for those who would ask for each.
func (j *Rewrite) BySource() map[int64]*Shadow {
	if j == nil {
		return nil
	}
	all := make(map[int64]*Shadow, len(j.Shadows))
	for i := range j.Shadows {
		all[j.Shadows[i].Source] = &j.Shadows[i]
	}
	return all
}

// Shadow is ShadowOf by the shadow's own id.
func (j *Rewrite) Shadow(id int64) *Shadow {
	return j.find(func(sh Shadow) bool { return sh.ID == id })
}

func (j *Rewrite) find(is func(Shadow) bool) *Shadow {
	if j != nil {
		if i := slices.IndexFunc(j.Shadows, is); i >= 0 {
			return &j.Shadows[i]
		}
	}
	return nil
}

// NullFailure begins the error of a row that has NULL in a column which a job makes NOT NULL. The words are MySQL's.
const NullFailure = "Invalid use of NULL value"

// MaxSetbacks is how often a job starts a copy over before it Blocks.
const MaxSetbacks = 3

// Blocks reports whether the writes that would spoil a shadow are refused.
func (j *Rewrite) Blocks() bool { return j != nil && j.Setbacks >= MaxSetbacks }

// BucketsFor is the number of tablets in a partition's shadow.
func (j *Rewrite) BucketsFor(p *Partition) int {
	if j.Distributed {
		return j.To.Buckets
	}
	return len(p.Tablets)
}

// ownRewrite gives t, which is not in the State yet, a copy of its job that may be changed.
func (t *Table) ownRewrite() *Rewrite {
	t.Rewrite = new(*t.Rewrite)
	t.Rewrite.Shadows = slices.Clone(t.Rewrite.Shadows)
	return t.Rewrite
}

// RewriteProgress counts the tablets that the table's job has copied, and all.
func (t *Table) RewriteProgress() (done, all int) {
	shadows := t.Rewrite.BySource()
	for _, p := range t.KeptPartitions() {
		all += len(p.Tablets)
		if sh := shadows[p.ID]; sh.follows() {
			done += len(p.Tablets) - len(sh.Left)
		}
	}
	return done, all
}

func (t *Table) checkNoRewrite() error {
	if t.Rewrite != nil {
		return doriserr.New(doriserr.Analysis, "Table[%s]'s state(SCHEMA_CHANGE) is not NORMAL: wait for job %d (SHOW ALTER TABLE COLUMN), or end it by CANCEL ALTER TABLE COLUMN", t.Name, t.Rewrite.ID)
	}
	return nil
}

// CheckLayout refuses a read that was planned before a heavy change: it would look for
// keys in the wrong buckets.
func (t *Table) CheckLayout(planned *Table) error {
	if planned.SchemaVersion < t.Rewritten {
		return doriserr.New(doriserr.SchemaChanged, "table %s was rewritten while the statement was planned: run it again", t.Name)
	}
	return nil
}
