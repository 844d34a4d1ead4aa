package admin

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/meta/txn"
	"dorisgo/sql/ddl"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// CreateTable is the command for a definition, for a caller that applies it itself.
func (s *Server) CreateTable(user *access.User, st *ddl.CreateTable) (meta.Command, error) {
	return (&request{s, user}).createTable(st)
}

// createTable checks a definition and places its tablets.
func (s *request) createTable(st *ddl.CreateTable) (meta.Command, error) {
	dbName := cmp.Or(st.Name.DB, s.user.Vars.DB)
	db, err := s.Catalog.Database(dbName)
	if err != nil {
		return nil, err
	}
	if db == nil {
		return nil, doriserr.New(doriserr.NoPrivilege, "no table can be created in database '%s'", dbName)
	}
	t, err := st.Build(ddl.BuildOptions{MaxBuckets: s.Limits().MaxBuckets, Zone: s.user.Vars.Location(), RequireKey: s.user.Vars.Bool("sql_require_primary_key"), Warn: s.user.Warn})
	if err != nil {
		return nil, err
	}
	auto := t.Props.AutoBucket
	if t.Props, err = prop.Create(s.propTarget(t), st.AllProperties()); err != nil {
		return nil, err
	}
	t.Props.AutoBucket = auto
	if err := prop.AddHiddenColumns(t); err != nil {
		return nil, err
	}
	t.DBID, t.HashVersion = db.ID, value.HashVersion
	if err := s.placeTable(t, st); err != nil {
		return nil, err
	}
	if text := prop.LayoutWarning(t, st.Properties); text != "" {
		s.user.Warn(text)
	}
	s.warnOfUndated(t, &t.Props.Dynamic, t.Partitions)
	s.warnOfBudget(t, "table "+t.Name)
	s.WarnOfEarlyExpiry(s.user, t)
	s.preferTablePolicy(t)
	s.warnOfPolicy(t, t.Cools())
	return &meta.CreateTable{DB: dbName, Table: t, IfNotExists: st.IfNotExists}, nil
}

// placeTable gives a new table its first partitions.
func (s *request) placeTable(t *meta.Table, st *ddl.CreateTable) (err error) {
	if err := s.Partitions.CheckNew(t.Props.ReplicationNum); err != nil {
		return err
	}
	if t.Props.AutoBucket {
		t.Buckets = prop.AutoBuckets(&t.Props, 0)
	}
	if t.Partitions, err = st.Partitions(t, s.user.Vars.Location(), s.user.WarnOnce); err != nil {
		return err
	}
	due, err := partition.Due(t, time.Now())
	if err := cmp.Or(err, s.Partitions.Place(t, t.Partitions, t.Buckets), s.Partitions.Place(t, due, int(t.Props.Dynamic.Buckets))); err != nil || len(due) == 0 {
		return err
	}
	whole, err := t.WithPartitions(due...)
	if err == nil {
		t.Partitions = whole.Partitions
	}
	return err
}

func (s *request) propTarget(t *meta.Table) *prop.Target {
	l := s.Limits()
	return &prop.Target{
		Keys: t.Keys, Columns: t.Columns, Partitioning: t.Partitioning, Zone: s.user.Vars.Location().String(), RetentionZone: s.retentionZone(),
		ReplicationNum: l.ReplicationNum, IntervalMs: l.IntervalMs, DataBytes: l.DataBytes, Warn: s.user.Warn,
	}
}

// alterTable changes table properties.
func (s *request) alterTable(st *ddl.AlterTableSet) (*meta.AlterTableProps, error) {
	t, err := s.user.TableOf(st.Name)
	if err != nil {
		return nil, err
	}
	props, err := prop.Alter(s.propTarget(t), t.Props, st.Properties)
	if err != nil {
		return nil, err
	}
	if props.ReplicationNum > t.Props.ReplicationNum {
		if err := s.Partitions.CheckRaise(props.ReplicationNum); err != nil {
			return nil, err
		}
	}
	if props.Dynamic != t.Props.Dynamic {
		next := *t
		next.Props = props
		s.warnOfUndated(t, &props.Dynamic, t.Partitions)
		s.warnOfBudget(&next, "table "+t.Name)
		s.WarnOfEarlyExpiry(s.user, &next)
	}
	s.warnOfPolicy(t, !t.Cools() && props.StoragePolicy != "")
	return &meta.AlterTableProps{TableID: t.ID, Props: props, ExpectModIndex: t.ModIndex}, nil
}

func (s *request) cleanLabel(st *ddl.CleanLabel) (meta.Command, error) {
	db, err := s.Catalog.Database(cmp.Or(st.DB, s.user.Vars.DB))
	if err != nil || db == nil {
		return nil, err
	}
	var lost *txn.Txn
	s.Catalog.View(func(state *meta.State) {
		if t := state.TxnByLabel(db.ID, st.Label); t != nil && t.HasWAL() && t.Group.Lost {
			lost = t
		}
	})
	if lost != nil { // by its own label only: it names the loss
		if err := s.user.Check("CLEAN LABEL OF LOST ROWS", meta.Scope{}); err != nil {
			return nil, err
		}
		return &meta.ReleaseLost{TxnID: lost.ID}, nil
	}
	return &meta.CleanLabel{DBID: db.ID, Label: st.Label}, nil
}

// createTableLike creates a table from the text of SHOW CREATE TABLE, so that the copy
// has whatever a dump would have.
func (s *request) createTableLike(st *ddl.CreateTableLike) (meta.Command, error) {
	db, err := s.user.DatabaseOf(st.Source)
	if err != nil {
		return nil, err
	}
	if err := s.user.Check("SELECT", meta.Scope{DB: db, Table: st.Source.Table}); err != nil {
		return nil, err
	}
	_, t, err := s.Catalog.BaseTable(db, st.Source.Table)
	if err != nil {
		return nil, err
	}
	parsed, err := ddl.Parse(ddl.ShowCreate(t, prop.Show(t)))
	if err != nil {
		return nil, fmt.Errorf("cannot copy the definition of table %s: %w", t.Name, err)
	}
	def, ok := parsed.(*ddl.CreateTable)
	if !ok {
		return nil, doriserr.New(doriserr.Analysis, "'%s.%s' is not a base table", db, t.Name)
	}
	def.Name, def.IfNotExists = st.Name, st.IfNotExists
	def.AutoStart = 0 // MySQL's option is the counter, while Doris' AUTO_INCREMENT(n) is part of the column
	return s.createTable(def)
}

// dropTables checks all names before it drops the first. It waits for the backends, which would
// give a dropped table the loads for the next one of its name.
func (s *request) dropTables(ctx context.Context, st *ddl.DropTable) error {
	var drops []meta.Command
	named := map[int64]bool{}
	for _, name := range append([]ddl.TableName{st.Name}, st.More...) {
		db, err := s.user.DatabaseOf(name)
		if err := cmp.Or(s.user.CheckStatement(&ddl.DropTable{Name: name}), err); err != nil {
			return err
		}
		switch t, err := s.user.TableOf(name); {
		case err == nil && named[t.ID]:
			return doriserr.New(doriserr.Analysis, "Not unique table/alias: '%s'", name.Table)
		case err == nil:
			named[t.ID] = true
			if err := s.mayDropHistories(db, t); err != nil {
				return err
			}
			s.warnOfDroppedHistories(db, t, st.Force)
		case s.Catalog.SchemaTable(db, name.Table) != nil, !st.IfExists && st.More != nil:
			return err
		}
		drops = append(drops, &meta.DropTable{DB: db, Name: name.Table, IfExists: st.IfExists, Force: st.Force})
	}
	return s.changeForLoads(ctx, drops...)
}

func (s *request) truncate(ctx context.Context, st *ddl.TruncateTable) error {
	t, err := s.user.TableOf(st.Name)
	if err != nil {
		return err
	}
	if err := s.Histories.Await(ctx, t); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	_, err = s.inNewEpoch(ctx, t, func(epoch uint64) meta.Command {
		return &meta.TruncateTable{TableID: t.ID, Epoch: epoch, Partitions: st.Partitions}
	})
	if err != nil {
		return err
	}
	s.WarnOfKeptHistory(s.user, t, Named(t, st.Partitions))
	return s.AwaitErasure(ctx, s.user, t)
}

// inNewEpoch has partitions replaced. The new epoch makes BEs seal the groups of before, and the
// command succeeds when those are decided. Until then it is asked again, each time as a new request.
func (s *request) inNewEpoch(ctx context.Context, t *meta.Table, command func(epoch uint64) meta.Command) (meta.Result, error) {
	raised, err := s.Changer.Change(ctx, &meta.RaiseTableEpoch{TableID: t.ID})
	if err != nil {
		return raised, err
	}
	for {
		res, err := s.Changer.Change(ctx, command(raised.Epoch))
		if doriserr.Is(err, doriserr.Conflict) && s.user.CatchUp(ctx) == nil {
			// Another statement, or retention, has raised the epoch further: that one serves too.
			if now, _ := s.Catalog.TableByID(t.ID); now != nil && now.Epoch > raised.Epoch {
				raised.Epoch = now.Epoch
				continue
			}
		}
		if !doriserr.Is(err, doriserr.Blocked) || !retry.Sleep(ctx, 20*time.Millisecond) {
			return res, err
		}
	}
}

// tuning checks the names in a statement that has no effect.
func (s *request) tuning(st *ddl.Tuning) error {
	s.user.Warnings = append(s.user.Warnings, st.Lost...)
	if st.Name.Table == "" {
		_, err := s.Catalog.Database(st.Name.DB)
		return err
	}
	t, err := s.user.TableOf(st.Name)
	if err != nil {
		return err
	}
	return st.Check(t)
}
