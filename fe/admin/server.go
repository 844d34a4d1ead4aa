package admin

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/backup"
	"dorisgo/fe/cluster"
	"dorisgo/fe/history"
	"dorisgo/fe/partitions"
	"dorisgo/fe/purge"
	"dorisgo/fe/routineload"
	"dorisgo/fe/upkeep"
	"dorisgo/fe/wallclock"
	"dorisgo/internal/parallel"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/ddl"
)

// Backends is what administration asks of backends.
type Backends interface {
	cluster.TrashKeepers
	AwaitCatalog(ctx context.Context, be *meta.Backend, index uint64) error
	Salvage(ctx context.Context, be *meta.Backend, r *bepb.SalvageRequest) (*bepb.SalvageReply, error)
}

// Server is safe for concurrent use, once its exported fields are set.
type Server struct {
	Catalog    *access.Catalog
	Cluster    *cluster.Facts
	Changer    upkeep.Changer
	Partitions *partitions.Maker
	Histories  *history.Keeper
	Clock      *wallclock.Clock
	Backends   Backends
	Backups    *backup.Jobs
	Routines   *routineload.Jobs
	Purger     *purge.Purger
	Settings   Settings
	// Limits reads the configuration, which may change at any time.
	Limits func() Limits
	// Abort ends a load that is not decided, on the leader.
	Abort func(ctx context.Context, c *meta.FinishTwoPhase) error
	// AwaitAcknowledged waits until the acknowledged rows of tables are visible.
	AwaitAcknowledged func(ctx context.Context, limit time.Duration, tables ...*meta.Table) error
	// RecordCounted is retention.Keeper.RecordCounted.
	RecordCounted func(context.Context, *meta.Table) error
	// Stopping is router.Router.Stopping.
	Stopping func(backendID int64, bootEpoch uint64) bool
	// UseResource is cooling.Cooler.Use.
	UseResource func(context.Context, *meta.Resource, *bepb.ResourceRequest) (*bepb.ResourceReply, error)
	// ClaimResource is cooling.Cooler.Claim.
	ClaimResource func(context.Context, *meta.Resource) (strays []int64, err error)
	Logger        *slog.Logger
}

// request is one statement of a user.
type request struct {
	*Server
	user *access.User
}

// Run runs a statement whose own privilege has been checked. sql is its text, for the leader.
func (s *Server) Run(ctx context.Context, user *access.User, stmt ddl.Statement, sql string) error {
	_, on := ddl.About(stmt)
	err := (&request{s, user}).run(ctx, stmt, sql)
	return user.HideViews(cmp.Or(on.DB, user.Vars.DB), err)
}

func (s *request) run(ctx context.Context, stmt ddl.Statement, sql string) error {
	switch st := stmt.(type) {
	case *ddl.DropTable:
		return s.dropTables(ctx, st)
	case *ddl.TruncateTable:
		return s.truncate(ctx, st)
	case *ddl.DropPartitions:
		return s.dropPartitions(ctx, st)
	case *ddl.ReplaceTable:
		return s.replaceTable(ctx, st)
	case *ddl.ReplacePartitions:
		return s.replacePartitions(ctx, st)
	case *ddl.AlterTableSet:
		return s.setProperties(ctx, st)
	case *ddl.AlterTable:
		return s.alterDefinition(ctx, st)
	case *ddl.AdminCompactTable:
		return s.compactTable(ctx, st)
	case *ddl.AdminSetConfig:
		return s.adminSet(ctx, st)
	case *ddl.AdminCleanTrash:
		return s.cleanTrash(ctx, st)
	case *ddl.CreateRepository, *ddl.DropRepository, *ddl.DropSnapshot, *ddl.Backup, *ddl.GlobalBackup, *ddl.CancelBackup:
		return s.backupStatement(ctx, st)
	case *ddl.ColdStatement:
		return s.coldStatement(ctx, st)
	case *ddl.AlterDatabase:
		return s.alterDatabase(ctx, st)
	case *ddl.PutRoutineLoad:
		return s.putRoutineLoad(ctx, st)
	case *ddl.SetRoutineState:
		return s.setRoutineState(ctx, st)
	}
	if run := s.leaderOnly(stmt); run != nil {
		return s.onLeader(ctx, run, sql)
	}
	c, err := s.catalogCommand(stmt)
	if back, ok := c.(*meta.RecoverPartition); ok && err == nil {
		err = s.checkRecoveredOnce(ctx, back)
	}
	if err != nil {
		return err
	}
	switch c.(type) {
	case *meta.DropDatabase, *meta.AddPartitions, *meta.AddTemporary, *meta.RenameTables, *meta.CancelRewrite, *meta.RecoverDatabase, *meta.RecoverTable, *meta.RecoverPartition,
		*meta.DropUser, *meta.SetPassword, *meta.AlterUser, *meta.DropRole, *meta.SetRoles, *meta.SetGrants:
		return s.changeForLoads(ctx, c)
	}
	return s.change(ctx, c)
}

// catalogCommand is the command of a statement that changes the catalog.
func (s *request) catalogCommand(stmt ddl.Statement) (meta.Command, error) {
	switch st := stmt.(type) {
	case *ddl.CreateDatabase:
		if access.IsSchema(st.Name) { // every user could read its tables
			return nil, access.ErrSchemaTable
		}
		s.user.Warnings = append(s.user.Warnings, st.Lost...)
		s.warnOfUnsetProperties(st)
		s.warnOfDatabaseTTL(st.TTL)
		return &meta.CreateDatabase{Name: st.Name, IfNotExists: st.IfNotExists, TTL: st.TTL, StoragePolicy: st.StoragePolicy}, ddl.CheckDatabaseName(st.Name)
	case *ddl.DropDatabase:
		s.warnOfDroppedDatabase(st)
		return &meta.DropDatabase{Name: st.Name, IfExists: st.IfExists, Force: st.Force}, s.checkDropOfQuota(st.Name)
	case *ddl.CreateTableLike:
		return s.createTableLike(st)
	case *ddl.CreateTable:
		return s.createTable(st)
	case *ddl.RenameTables:
		return s.renameTables(st)
	case *ddl.Recover:
		return s.recoverCommand(st)
	case *ddl.DropView:
		return s.dropView(st)
	case *ddl.EraseRecycled:
		s.warnOfErasedHistories(st.ID)
		return &meta.EraseRecycled{ID: st.ID}, s.checkErase(st)
	case *ddl.Tuning:
		return nil, s.tuning(st)
	case *ddl.CreateUser:
		return s.createUser(st)
	case *ddl.DropUser:
		return s.dropUser(st)
	case *ddl.AlterUser:
		return s.alterUser(st)
	case *ddl.CreateRole:
		return &meta.CreateRole{Name: st.Name, IfNotExists: st.IfNotExists}, ddl.CheckRoleName(st.Name)
	case *ddl.DropRole:
		return &meta.DropRole{Name: st.Name, IfExists: st.IfExists}, s.mayGiveRoles([]string{st.Name})
	case *ddl.Grant:
		return s.grant(st)
	case *ddl.GrantRoles:
		return s.grantRoles(st)
	case *ddl.CleanLabel:
		return s.cleanLabel(st)
	case *ddl.AlterSystem:
		return s.alterSystem(st)
	}
	return s.tableCommand(stmt)
}

// tableCommand is catalogCommand for the statements that need their table first.
func (s *request) tableCommand(stmt ddl.Statement) (meta.Command, error) {
	_, name := ddl.About(stmt)
	t, err := s.user.TableOf(name)
	if err != nil {
		return nil, err
	}
	switch st := stmt.(type) {
	case *ddl.AddPartitions:
		return s.addPartitions(t, st)
	case *ddl.SetPartitionPolicy:
		return s.setPartitionPolicy(t, st)
	case *ddl.CancelAlter:
		return cancelAlter(t, st)
	case *ddl.BuildIndex:
		return s.buildIndex(t, st)
	case *ddl.CancelBuildIndex:
		return cancelBuildIndex(t, st)
	case *ddl.AlterTableKeys:
		return nil, nil
	}
	return nil, doriserr.New(doriserr.Unsupported, "the statement is not supported yet")
}

// ChangeTimeout bounds a statement that changes the catalog.
const ChangeTimeout = upkeep.ChangeTimeout

// Change has a command decided, and returns when this frontend has applied it.
func (s *Server) Change(ctx context.Context, c meta.Command) (meta.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	return s.Changer.Change(ctx, c)
}

// change is Change for a statement that may have nothing to do: c may be nil.
func (s *Server) change(ctx context.Context, c meta.Command) (err error) {
	if c != nil {
		_, err = s.Change(ctx, c)
	}
	return err
}

// changeNewest is Change for a command that is built from a table's definition. If the table changes
// meanwhile, which a new partition or a moved replica does too, the command is built again.
func (s *request) changeNewest(ctx context.Context, build func() (meta.Command, error)) (meta.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, ChangeTimeout)
	defer cancel()
	for warnings := s.user.Warnings; ; s.user.Warnings = warnings {
		c, err := build()
		if err != nil {
			return meta.Result{}, err
		}
		res, err := s.Changer.Change(ctx, c)
		if !doriserr.Is(err, doriserr.Conflict) || ctx.Err() != nil || s.user.CatchUp(ctx) != nil {
			return res, err
		}
	}
}

// changeForLoads is change for commands that Stream Loads must know of.
func (s *request) changeForLoads(ctx context.Context, commands ...meta.Command) error {
	for _, c := range commands {
		if err := s.change(ctx, c); err != nil {
			return err
		}
	}
	s.awaitBackends(ctx)
	return nil
}

// ChangeForLoads is Change for a command that decides which rows loads may store.
func (s *Server) ChangeForLoads(ctx context.Context, user *access.User, c meta.Command) error {
	return (&request{s, user}).changeForLoads(ctx, c)
}

// AwaitErasure follows a statement that has erased rows of a table. If backends remember rows of it, it waits until they know.
func (s *Server) AwaitErasure(ctx context.Context, user *access.User, t *meta.Table) error {
	if !t.HoldsSeries() {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ChangeTimeout)
	defer cancel()
	r := &request{s, user}
	if err := s.Catalog.CatchUp(ctx, true); err != nil {
		return err
	}
	r.awaitBackends(ctx)
	return nil
}

// catalogWait is how long a change waits for a backend to learn of it.
const catalogWait = 5 * time.Second

// awaitBackends returns once the backends know of a change. They plan Stream Loads by their
// own copies of the catalog, and would drop a field for a column that they do not know yet.
func (s *request) awaitBackends(ctx context.Context) {
	var index uint64
	var backends []*meta.Backend
	s.Catalog.View(func(st *meta.State) { index, backends = st.CatalogIndex(), st.LiveBackends() })
	ctx, cancel := context.WithTimeout(ctx, catalogWait)
	defer cancel()
	errs := parallel.Map(backends, func(be *meta.Backend) error { return s.awaitBackend(ctx, be, index) })
	for i, err := range errs {
		if err != nil {
			s.user.Warn(fmt.Sprintf("backend %d has not confirmed the change, and may read Stream Loads by the old definition: %s", backends[i].ID, err))
		}
	}
}

// awaitBackend asks again after a failure, because a backend behind a broken link takes loads by its old catalog
// until its lease ends. The lease of a backend that counts as dead has ended, and one that stops takes no loads.
func (s *Server) awaitBackend(ctx context.Context, be *meta.Backend, index uint64) error {
	backoff := retry.Backoff{Min: 20 * time.Millisecond, Max: 250 * time.Millisecond}
	for {
		err := s.Backends.AwaitCatalog(ctx, be, index)
		alive := false
		s.Catalog.View(func(st *meta.State) { alive, be = st.IsAlive(be.ID), st.Backend(be.ID) })
		if err == nil || !alive {
			return nil
		}
		if s.Stopping(be.ID, be.BootEpoch) || !backoff.Wait(ctx) {
			return err
		}
	}
}
