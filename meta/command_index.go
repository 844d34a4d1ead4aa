package meta

import (
	"slices"

	"dorisgo/doriserr"
)

// IndexBuild is a job of BUILD INDEX. It changes no row, so the log has only its start and its end.
type IndexBuild struct {
	// ID is the raft index of its command.
	ID    int64
	Index Index
	// PartitionIDs ascend.
	PartitionIDs []int64
	// StartMs and EndMs are wall clocks, for SHOW only.
	StartMs, EndMs int64
	Ended          bool
	// Failure says why it was cancelled.
	Failure string
}

// keptIndexBuilds is how many jobs a table remembers, and so how many may be unfinished.
const keptIndexBuilds = 32

// BuildIndex starts a job, whose id is Result.ID.
type BuildIndex struct {
	TableID      int64
	Index        Index
	PartitionIDs []int64
	WallMs       int64
}

func (c *BuildIndex) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	if err := t.checkNoRewrite(); err != nil {
		return Result{}, err
	}
	next := *t
	if next.IndexBuilds = slices.Clone(t.IndexBuilds); len(t.IndexBuilds) >= keptIndexBuilds {
		oldest := slices.IndexFunc(t.IndexBuilds, func(b IndexBuild) bool { return b.Ended })
		if oldest < 0 {
			return Result{}, doriserr.New(doriserr.ExceededLimit, "table %s has %d unfinished jobs of BUILD INDEX: wait for them, see SHOW BUILD INDEX", t.Name, keptIndexBuilds)
		}
		next.IndexBuilds = slices.Delete(next.IndexBuilds, oldest, oldest+1)
	}
	next.IndexBuilds = append(next.IndexBuilds, IndexBuild{ID: int64(s.index), Index: c.Index, PartitionIDs: c.PartitionIDs, StartMs: c.WallMs})
	s.tables[t.ID] = &next
	return Result{ID: int64(s.index)}, nil
}

// EndIndexBuild ends those of some jobs that have not ended.
type EndIndexBuild struct {
	TableID int64
	JobIDs  []int64
	Failure string
	WallMs  int64
}

func (c *EndIndexBuild) apply(s *State) (Result, error) {
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return Result{}, err
	}
	next := edit(s.tables, t.ID)
	next.IndexBuilds = slices.Clone(t.IndexBuilds)
	for i := range next.IndexBuilds {
		if b := &next.IndexBuilds[i]; !b.Ended && slices.Contains(c.JobIDs, b.ID) {
			b.Ended, b.EndMs, b.Failure = true, c.WallMs, c.Failure
		}
	}
	return Result{ID: t.ID}, nil
}

// RunningBuilds are the ids of the table's unfinished jobs of BUILD INDEX, oldest first.
func (t *Table) RunningBuilds() (ids []int64) {
	for _, b := range t.IndexBuilds {
		if !b.Ended {
			ids = append(ids, b.ID)
		}
	}
	return ids
}
