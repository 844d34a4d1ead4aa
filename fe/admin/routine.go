package admin

import (
	"context"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/meta/routine"
	"dorisgo/sql/ddl"
)

// putRoutineLoad runs CREATE and ALTER ROUTINE LOAD.
func (s *request) putRoutineLoad(ctx context.Context, st *ddl.PutRoutineLoad) error {
	db, err := s.routineDatabase(ctx, st.DB)
	if err != nil {
		return err
	}
	find := s.newRoutineLoad
	if st.Table == "" {
		find = s.routineLoadToAlter
	}
	job, err := find(db, st)
	if err != nil {
		return err
	}
	if err := s.Routines.Define(ctx, job, st, s.user.Vars.User, s.user.Warn); err != nil {
		return err
	}
	return s.change(ctx, &meta.PutRoutineLoad{Job: *job})
}

// routineDatabase is that of a statement about jobs, which are current afterwards.
func (s *request) routineDatabase(ctx context.Context, named string) (db string, err error) {
	if err := s.user.CatchUp(ctx); err != nil {
		return "", err
	}
	return s.user.DatabaseOf(ddl.TableName{DB: named})
}

func (s *request) newRoutineLoad(db string, st *ddl.PutRoutineLoad) (*meta.RoutineLoad, error) {
	t, err := s.user.TableOf(ddl.TableName{DB: db, Table: st.Table})
	if err != nil {
		return nil, err
	}
	var open int
	s.Catalog.View(func(state *meta.State) { open, err = len(state.RoutineLoadsOf(0)), state.CheckRoutineName(db, st.Name) })
	if most := s.Limits().MaxRoutineLoads; err == nil && open >= most {
		err = doriserr.New(doriserr.ExceededLimit, "the cluster has %d routine load jobs already: stop one, or raise max_routine_load_job_num", open)
	}
	return &meta.RoutineLoad{TableID: t.ID, Name: st.Name, Properties: map[string]string{"timezone": s.user.Vars.Location().String()}}, err
}

// routineLoadToAlter returns a copy. Whoever changes the source decides what the job's password is used for, and whoever
// changes how its messages are read can learn all that they hold. Other users may only tune the job.
func (s *request) routineLoadToAlter(db string, st *ddl.PutRoutineLoad) (*meta.RoutineLoad, error) {
	job, err := s.routineLoad(db, st.Name)
	if err != nil {
		return nil, err
	}
	onlyTunes := st.Source == nil && len(st.Clauses) == 0 && routine.OnlyTunes(st.Properties)
	if job.User != s.user.Vars.User && !onlyTunes {
		if err := s.user.Check("ALTER ROUTINE LOAD OF OTHERS", meta.Scope{}); err != nil {
			return nil, doriserr.New(doriserr.KindOf(err), "%s: job %s belongs to user %s", err, job.Name, job.User)
		}
	}
	return new(*job), job.CheckPaused()
}

// routineLoad finds a job that has not ended, and that the user may change.
func (s *request) routineLoad(db, name string) (job *meta.RoutineLoad, _ error) {
	var on meta.Scope
	s.Catalog.View(func(st *meta.State) {
		if job = st.RoutineLoadByName(db, name); job != nil {
			on = st.RoutineScope(job)
		}
	})
	if job == nil {
		return nil, doriserr.New(doriserr.Analysis, "There is no running or paused routine load job named %s in database %s", name, db)
	}
	return job, s.user.Check("CREATE ROUTINE LOAD", on)
}

// setRoutineState runs PAUSE, RESUME and STOP.
func (s *request) setRoutineState(ctx context.Context, st *ddl.SetRoutineState) error {
	db, err := s.routineDatabase(ctx, st.DB)
	if err != nil {
		return err
	}
	jobs := s.user.RoutineLoads(db, false)
	if st.Name != "" {
		job, err := s.routineLoad(db, st.Name)
		if err != nil {
			return err
		}
		jobs = []access.RoutineLoad{{RoutineLoad: job}}
	}
	reason := map[meta.RoutineState]string{meta.RoutinePaused: "paused by user ", meta.RoutineStopped: "stopped by user "}[st.State]
	if reason != "" {
		reason += s.user.Vars.User
	}
	for _, job := range jobs {
		if err := s.change(ctx, &meta.SetRoutineState{JobID: job.ID, State: st.State, Reason: reason}); err != nil {
			return err
		}
	}
	return nil
}
