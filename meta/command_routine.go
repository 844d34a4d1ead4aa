package meta

import (
	"cmp"
	"fmt"
	"slices"

	"dorisgo/doriserr"
)

// keptRoutineLoads is how many ended jobs are remembered.
const keptRoutineLoads = 100

// PutRoutineLoad creates a job if Job.ID is 0. Otherwise it replaces the definition and the cursors
// of one that is paused, and still in Job.Epoch. Result.ID is the job's.
type PutRoutineLoad struct {
	Job    RoutineLoad
	WallMs int64
}

func (c *PutRoutineLoad) apply(s *State) (Result, error) {
	if !s.has(ruleRoutineLoads) {
		return Result{}, errOldRule(doriserr.Unsupported, "Routine Load")
	}
	j := c.Job
	if j.ID == 0 {
		t, err := s.liveTable(j.TableID)
		if err != nil {
			return Result{}, err
		}
		if err := s.CheckRoutineName(s.dbs[t.DBID].Name, j.Name); err != nil {
			return Result{}, err
		}
		j.ID, j.CreatedMs = s.newID(), c.WallMs
		s.setRoutineState(&j, RoutineRunning, "", c.WallMs)
		return Result{ID: j.ID}, nil
	}
	old, err := s.openRoutineLoad(j.ID, j.Epoch)
	if err == nil {
		err = old.CheckPaused()
	}
	if err != nil {
		return Result{}, err
	}
	next := edit(s.routineLoads, j.ID)
	next.User, next.Comment, next.Clauses, next.Properties, next.Source, next.Secrets = j.User, j.Comment, j.Clauses, j.Properties, j.Source, j.Secrets
	next.TopicID, next.NamedPartitions, next.Cursors = j.TopicID, j.NamedPartitions, j.Cursors
	next.Epoch++
	return Result{ID: j.ID}, nil
}

// CheckRoutineName refuses the name of a new job if another one has it.
func (s *State) CheckRoutineName(db, name string) error {
	if s.RoutineLoadByName(db, name) != nil {
		return doriserr.New(doriserr.Analysis, "Name %s already used in db %s", name, db)
	}
	return nil
}

// CheckPaused refuses to alter a job that runs.
func (j *RoutineLoad) CheckPaused() error {
	if !j.State.Paused() {
		return doriserr.New(doriserr.Analysis, "Only supports modification of PAUSED jobs: job %s is %s", j.Name, j.State)
	}
	return nil
}

// openRoutineLoad finds a job that has not ended, and is in an epoch unless that is 0.
func (s *State) openRoutineLoad(id int64, epoch uint64) (*RoutineLoad, error) {
	j := s.routineLoads[id]
	switch {
	case j == nil || j.State.Ended():
		return nil, doriserr.New(doriserr.Conflict, "routine load job %d has ended", id)
	case epoch != 0 && epoch != j.Epoch:
		return nil, doriserr.New(doriserr.Conflict, "routine load job %s has changed in the meantime, try again", j.Name)
	}
	return j, nil
}

// SetRoutineState pauses, resumes or stops a job. The leader names the Epoch that it has seen, so
// that it never overrules a user. Users give 0.
type SetRoutineState struct {
	JobID  int64
	Epoch  uint64
	State  RoutineState
	Reason string
	WallMs int64
}

func (c *SetRoutineState) apply(s *State) (Result, error) {
	j, err := s.openRoutineLoad(c.JobID, c.Epoch)
	switch {
	case err != nil:
		return Result{}, err
	case c.State < RoutineRunning || c.State > RoutineStopped:
		return Result{}, doriserr.New(doriserr.Internal, "a job cannot be put into state %d", c.State)
	case c.State == RoutinePaused && j.State == RoutineFailed: // whoever resumes it must know the reason
		s.setRoutineState(j, c.State, j.Reason, c.WallMs)
	case c.State != j.State:
		s.setRoutineState(j, c.State, c.Reason, c.WallMs)
	}
	return Result{ID: j.ID}, nil
}

// setRoutineState puts a copy of j into the State. Its table must still be there.
func (s *State) setRoutineState(j *RoutineLoad, state RoutineState, reason string, wallMs int64) {
	next := *j
	if state.Ended() {
		on := s.RoutineScope(j)
		next.EndedDB, next.EndedTable, next.Secrets = on.DB, on.Table, nil
		s.forgetRoutineLoads()
	}
	if state == RoutineRunning && j.State != RoutineWaiting {
		next.WindowRows, next.WindowErrors = 0, 0
	}
	next.State, next.Reason, next.ChangedMs = state, reason, wallMs
	next.Epoch++
	s.routineLoads[j.ID] = &next
}

// forgetRoutineLoads makes room for one more job that has ended.
func (s *State) forgetRoutineLoads() {
	ended := slices.DeleteFunc(s.RoutineLoads(), func(j *RoutineLoad) bool { return !j.State.Ended() })
	if len(ended) >= keptRoutineLoads {
		delete(s.routineLoads, slices.MinFunc(ended, func(a, b *RoutineLoad) int { return cmp.Compare(a.ChangedMs, b.ChangedMs) }).ID)
	}
}

// RoutineLoadsOf are the jobs of a table (0: of all) that have not ended, by id.
func (s *State) RoutineLoadsOf(tableID int64) []*RoutineLoad {
	return slices.DeleteFunc(s.RoutineLoads(), func(j *RoutineLoad) bool { return j.State.Ended() || tableID != 0 && j.TableID != tableID })
}

// cancelRoutineLoads ends the jobs of a table that is about to be dropped.
func (s *State) cancelRoutineLoads(tableID, wallMs int64) {
	for _, j := range s.RoutineLoadsOf(tableID) {
		s.setRoutineState(j, RoutineCancelled, "its table was dropped", wallMs)
	}
}

// moveRoutineLoads gives jobs to the table that takes the name of theirs.
func (s *State) moveRoutineLoads(jobs []*RoutineLoad, tableID int64) {
	for _, j := range jobs {
		next := edit(s.routineLoads, j.ID)
		next.TableID = tableID
		next.Epoch++
	}
}

// distrustRoutineLoads pauses all jobs when the metadata have gone back: replicas may have batches
// that the cursors have forgotten.
func (s *State) distrustRoutineLoads() {
	for _, j := range s.RoutineLoadsOf(0) {
		s.setRoutineState(j, RoutineFailed, "the metadata went back to an earlier state, and the offsets with them. RESUME may load messages again "+
			"that the table has already: give the right offsets with ALTER ROUTINE LOAD first", j.ChangedMs)
	}
}

// restoreRoutineLoad adds a saved job whose table is restored.
func (s *State) restoreRoutineLoad(saved *RoutineLoad, db string, wallMs int64) {
	j := *saved
	j.ID, j.CreatedMs = s.newID(), wallMs
	if s.RoutineLoadByName(db, j.Name) != nil {
		j.Name = fmt.Sprintf("%s_%d", j.Name, j.ID)
	}
	s.setRoutineState(&j, RoutinePaused, "it was restored from a backup, which has no secrets: give them with ALTER ROUTINE LOAD if the brokers need any", wallMs)
}
