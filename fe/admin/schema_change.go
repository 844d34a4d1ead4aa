package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
)

// alterDefinition runs a schema change, or starts its job.
func (s *request) alterDefinition(ctx context.Context, st *ddl.AlterTable) error {
	if st.NewName.Table != "" {
		if _, err := s.rename(st.Name, st.NewName); err != nil {
			return err
		}
	}
	st.SpellsKeys = s.mayBeMigrationTool()
	if err := s.prepareRewrite(ctx, st); err != nil {
		return err
	}
	var t, def *meta.Table
	var warnings []string
	res, err := s.changeNewest(ctx, func() (_ meta.Command, err error) {
		if t, err = s.user.TableOf(st.Name); err != nil {
			return nil, err
		}
		if def, warnings, err = st.Build(t, time.Now().In(s.user.Vars.Location())); err != nil {
			return nil, err
		}
		if most := s.Limits().MaxBuckets; st.Distribution != nil && most > 0 && def.Buckets > most {
			return nil, doriserr.New(doriserr.Analysis, "the number of buckets is %d, at most %d are allowed", def.Buckets, most)
		}
		if err := s.checkColdRewrite(ctx, t, def, st.Distribution != nil); err != nil {
			return nil, err
		}
		return &meta.AlterTable{Table: def, Distributed: st.Distribution != nil, TimeoutMs: st.Timeout.Milliseconds(), InitialsFit: true}, nil
	})
	switch {
	case err != nil, res.Count == 0:
	case t.MySQL, t.AddsNotNull(def):
		err = s.awaitRewrite(ctx, t.ID, res.ID)
	case ddl.HasPlainLayout(t) && s.mayBeMigrationTool():
		err = s.awaitShortRewrite(ctx, t.ID, res.ID)
	}
	if err != nil {
		return err
	}
	s.user.Warnings = append(s.user.Warnings, warnings...)
	s.awaitBackends(ctx)
	return nil
}

// needsRewrite is false for a change that the command will refuse.
func (s *Server) needsRewrite(t, def *meta.Table, distributed bool) bool {
	next, err := t.Altered(def, meta.FeatureLevel)
	return err == nil && (distributed || t.NeedsRewrite(next, s.Catalog.FeatureLevel()))
}

// prepareRewrite calls PrepareRefill for a change that rewrites a table with a bound in bytes. That changes the
// table, so it comes before the command is built.
func (s *request) prepareRewrite(ctx context.Context, st *ddl.AlterTable) error {
	t, err := s.user.TableOf(st.Name)
	if err == nil && t.Props.Dynamic.RetentionBytes != 0 && t.Rewrite == nil {
		if def, _, err := st.Build(t, time.Now().In(s.user.Vars.Location())); err == nil && s.needsRewrite(t, def, st.Distribution != nil) {
			return s.PrepareRefill(ctx, t)
		}
	}
	return nil // the statement reports its own errors
}

func (s *request) renameTables(st *ddl.RenameTables) (meta.Command, error) {
	c := &meta.RenameTables{}
	for i := range st.From {
		r, err := s.rename(st.From[i], st.To[i])
		if err == nil && st.Materialized {
			v, _ := s.Catalog.Table(r.DB, r.From)
			err = ddl.CheckMaterialized(v, r.From, "")
		}
		if err != nil {
			return nil, err
		}
		c.Renames = append(c.Renames, r)
	}
	s.warnOfViewsLeft(c.Renames)
	return c, nil
}

// rename checks a new name. Privileges go by names, so the user needs some on both.
func (s *request) rename(from, to ddl.TableName) (meta.Rename, error) {
	db, err := s.user.DatabaseOf(from)
	if err != nil {
		return meta.Rename{}, err
	}
	if to.DB != "" && to.DB != db {
		return meta.Rename{}, doriserr.New(doriserr.Unsupported, "moving a table to another database is not supported: use CREATE TABLE LIKE and INSERT ... SELECT")
	}
	return meta.Rename{DB: db, From: from.Table, To: to.Table}, cmp.Or(
		s.user.Check("ALTER TABLE", meta.Scope{DB: db, Table: from.Table}),
		s.user.Check("CREATE TABLE", meta.Scope{DB: db, Table: to.Table}),
		ddl.CheckTableName(to.Table))
}

// awaitRewrite waits for the end of a job, as MySQL's clients expect of ALTER TABLE.
func (s *request) awaitRewrite(ctx context.Context, tableID, jobID int64) error {
	for index := uint64(jobID); ; index++ {
		if err := s.Catalog.WaitApplied(ctx, index); err != nil {
			return fmt.Errorf("job %d continues, see SHOW ALTER TABLE COLUMN: %w", jobID, err)
		}
		var t *meta.Table
		if s.Catalog.View(func(st *meta.State) { t, index = st.Table(tableID), st.Index() }); t == nil {
			return doriserr.New(doriserr.UnknownTable, "the table was dropped during its schema change")
		}
		if t.Rewrite != nil && t.Rewrite.ID == jobID {
			continue
		}
		for _, c := range t.SchemaChanges {
			switch {
			case c.ID != jobID, c.Failure == "":
			case strings.Contains(c.Failure, meta.NullFailure):
				return doriserr.New(doriserr.StoredNull, "%s. The table is unchanged: update or delete such rows first", c.Failure)
			default:
				return doriserr.New(doriserr.Analysis, "the schema change was cancelled: %s", c.Failure)
			}
		}
		return nil
	}
}

// shortRewrite is how long ALTER TABLE waits for a job if the client may be a migration tool, which sends
// its next change at once, or a program of Doris, which expects no long wait.
const shortRewrite = 10 * time.Second

// mayBeMigrationTool reports whether the session has autocommit off, as those of Alembic, Flyway and Liquibase do.
// Other clients get Doris' replies about a plain table.
func (s *request) mayBeMigrationTool() bool { return !s.user.Vars.Autocommit() }

// awaitShortRewrite is awaitRewrite, but leaves a longer job to the background.
func (s *request) awaitShortRewrite(ctx context.Context, tableID, jobID int64) error {
	short, cancel := context.WithTimeout(ctx, shortRewrite)
	defer cancel()
	err := s.awaitRewrite(short, tableID, jobID)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		s.user.Warn(fmt.Sprintf("job %d continues in the background: see SHOW ALTER TABLE COLUMN", jobID))
		return nil
	}
	return err
}

func cancelAlter(t *meta.Table, st *ddl.CancelAlter) (meta.Command, error) {
	c := &meta.CancelRewrite{TableID: t.ID}
	if t.Rewrite != nil {
		if c.JobID = t.Rewrite.ID; st.Jobs != nil && !slices.Contains(st.Jobs, c.JobID) {
			return nil, doriserr.New(doriserr.Analysis, "the schema change of table %s is job %d, which the statement does not name", t.Name, c.JobID)
		}
	}
	return c, nil
}
