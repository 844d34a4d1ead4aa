package meta

import (
	"reflect"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"dorisgo/rpc/metapb"
)

// Command is a change of the State, and travels through the raft log. Each file command_*.go has
// a family of them, with their rules.
//
// Two fields mean the same in every command that has them, and travel in metapb.Command itself:
//
//   - RequestID [16]byte makes a repeat get the first answer. It is zero where nobody repeats, and
//     in a Statement, which has sequence numbers instead (logs of earlier builds have both). A
//     command without one is a compare-and-set by its own rule.
//   - WallMs int64 is the proposing leader's clock in Unix milliseconds. Stamp fills it in, and
//     it serves only SHOW, and the times from which passwords age and accounts are blocked.
type Command interface {
	// apply is the command's rule. It leaves the State as it was if it returns an error.
	apply(*State) (Result, error)
}

// commandTypes has every command, with its field in metapb.Command.
var commandTypes = []*commandType{
	define[*InitCluster]("init_cluster", changesCatalog),
	define[*SetGlobalVar]("set_global_var", inStatement|changesCatalog),
	define[*SetConfig]("set_config", inStatement|changesCatalog),
	define[*RaiseFeatureLevel]("raise_feature_level", changesCatalog),
	define[*RaiseToFloor]("raise_to_floor", changesCatalog),
	define[*CompareState]("compare_state", 0),
	define[*RegisterFrontend]("register_frontend", changesCatalog),
	define[*AddFrontend]("add_frontend", inStatement|changesCatalog),
	define[*DropFrontend]("drop_frontend", inStatement|changesCatalog),
	define[*RegisterBackend]("register_backend", changesCatalog),
	define[*SetBackendAlive]("set_backend_alive", changesCatalog),
	define[*SetSite]("set_site", changesCatalog),
	define[*DecommissionBackend]("decommission_backend", inStatement|changesCatalog),
	define[*ModifyBackend]("modify_backend", inStatement|changesCatalog),
	define[*DropBackend]("drop_backend", inStatement|changesCatalog),

	define[*DropUser]("drop_user", inStatement|changesCatalog),
	define[*SetPassword]("set_password", inStatement|changesCatalog),
	define[*AlterUser]("alter_user", inStatement|changesCatalog),
	define[*CreateRole]("create_role", inStatement|changesCatalog),
	define[*DropRole]("drop_role", inStatement|changesCatalog),
	define[*SetRoles]("set_roles", inStatement|changesCatalog),
	defineBy("create_user", inStatement|changesCatalog, createUserToPB, createUserFromPB),
	defineBy("set_grants", inStatement|changesCatalog, setGrantsToPB, setGrantsFromPB),
	define[*SetLocks]("set_locks", inStatement),
	define[*ExpireLocks]("expire_locks", 0),

	define[*CreateDatabase]("create_database", inStatement|changesCatalog),
	define[*AlterDatabase]("alter_database", inStatement|changesCatalog),
	define[*DropDatabase]("drop_database", inStatement|changesCatalog),
	define[*RecoverDatabase]("recover_database", inStatement|changesCatalog),
	define[*EraseRecycled]("erase_recycled", inStatement|changesCatalog),
	define[*SetQuota]("set_quota", inStatement|changesCatalog),
	define[*MarkFull]("mark_full", inStatement|changesCatalog),
	define[*MarkHeldBack]("mark_held_back", inStatement|changesCatalog),
	define[*CreateTable]("create_table", inStatement|changesCatalog),
	define[*DropTable]("drop_table", inStatement|changesCatalog),
	define[*RecoverTable]("recover_table", inStatement|changesCatalog),
	define[*AlterTableProps]("alter_table_props", inStatement|changesCatalog),
	define[*RaiseTableEpoch]("raise_table_epoch", inStatement|changesCatalog),
	define[*TruncateTable]("truncate_table", inStatement|changesCatalog),
	define[*ReserveIDs]("reserve_ids", changesCatalog),
	define[*PutView]("put_view", inStatement|changesCatalog),
	define[*DropView]("drop_view", inStatement|changesCatalog),
	define[*SetHistory]("set_history", inStatement|changesCatalog),
	define[*CommitHistory]("commit_history", inStatement|changesCatalog),
	define[*AbandonHistory]("abandon_history", inStatement|changesCatalog),
	define[*ClaimNames]("claim_names", inStatement|changesCatalog),
	define[*AlterTable]("alter_table", inStatement|changesCatalog),
	define[*RenameTables]("rename_tables", inStatement|changesCatalog),
	define[*CancelRewrite]("cancel_rewrite", inStatement|changesCatalog),
	defineBy("advance_rewrite", changesCatalog, advanceToPB, advanceFromPB),
	define[*BuildIndex]("build_index", inStatement|changesCatalog),
	define[*EndIndexBuild]("end_index_build", inStatement),

	define[*AddPartitions]("add_partitions", inStatement|changesCatalog),
	define[*DropPartitions]("drop_partitions", inStatement|changesCatalog),
	define[*RecoverPartition]("recover_partition", inStatement|changesCatalog),
	define[*ReplaceTable]("replace_table", inStatement|changesCatalog),
	define[*AddTemporary]("add_temporary", inStatement|changesCatalog),
	define[*DropTemporary]("drop_temporary", inStatement|changesCatalog),
	define[*ReplacePartitions]("replace_partitions", inStatement|changesCatalog),
	define[*StageOverwrite]("stage_overwrite", changesCatalog),
	define[*RecordSizes]("record_sizes", inStatement|changesCatalog),
	define[*AddReplica]("add_replica", changesCatalog),
	define[*DropReplica]("drop_replica", changesCatalog),
	define[*ReportDurable]("report_durable", 0),
	define[*ReportReplica]("report_replica", 0),
	define[*ReconcilePartition]("settle_partition", changesCatalog),

	define[*DropRepository]("drop_repository", inStatement|changesCatalog),
	define[*EndBackupJob]("end_backup_job", inStatement|changesCatalog),
	define[*StageRestore]("stage_restore", changesCatalog),
	define[*CommitRestore]("commit_restore", changesCatalog),
	define[*RestoreGlobal]("restore_global", inStatement|changesCatalog),
	defineBy("create_repository", inStatement|changesCatalog,
		func(c *CreateRepository) *metapb.Repository { return repositoryToPB(&c.Repository) },
		func(p *metapb.Repository) *CreateRepository { return &CreateRepository{*repositoryFromPB(p)} }),
	defineBy("begin_backup_job", inStatement|changesCatalog,
		func(c *BeginBackupJob) *metapb.BackupJob { return backupJobToPB(&c.Job) },
		func(p *metapb.BackupJob) *BeginBackupJob { return &BeginBackupJob{*backupJobFromPB(p)} }),
	define[*PutResource]("put_resource", inStatement|changesCatalog),
	define[*DropResource]("drop_resource", inStatement|changesCatalog),
	define[*PutStoragePolicy]("put_storage_policy", inStatement|changesCatalog),
	define[*DropStoragePolicy]("drop_storage_policy", inStatement|changesCatalog),
	define[*SetDatabasePolicy]("set_database_policy", inStatement|changesCatalog),
	define[*SetPartitionPolicy]("set_partition_policy", inStatement|changesCatalog),
	define[*MarkErased]("mark_erased", 0),
	define[*ForgetErased]("forget_erased", 0),
	define[*RenewFolderToken]("renew_folder_token", 0),
	define[*MarkFolderShared]("mark_folder_shared", 0),
	define[*ClaimFolder]("claim_folder", inStatement),
	define[*SetDirectory]("set_directory", inStatement),

	define[*PutRoutineLoad]("put_routine_load", inStatement|changesCatalog),
	define[*SetRoutineState]("set_routine_state", inStatement|changesCatalog),
	define[*FinishTwoPhase]("finish_two_phase", 0),
	define[*AbortTxn]("abort_txn", sharesEntry),
	define[*TakeOver]("take_over", 0),
	define[*BuryGroup]("bury_group", 0),
	define[*ReleaseGroups]("release_groups", sharesEntry),
	define[*ReleaseLost]("release_lost", inStatement),
	define[*Tick]("tick", 0),
	define[*CleanLabel]("clean_label", inStatement),
	// Every load passes through the following, so they do without reflection.
	defineBy("begin_txn", ownRepeats|sharesEntry, beginToPB, beginFromPB),
	defineBy("commit_txn", sharesEntry, commitToPB, commitFromPB),
	defineBy("publish_done", sharesEntry, publishDoneToPB, publishDoneFromPB),
}

// commandFlags say how Apply and the codec treat a type of command.
type commandFlags uint8

const (
	// inStatement commands may be wrapped in a Statement. The others are the leader's own, or
	// belong to transactions.
	inStatement commandFlags = 1 << iota
	// changesCatalog commands advance State.CatalogIndex when they succeed.
	changesCatalog
	// ownRepeats commands look up their RequestID themselves, so Apply keeps no answer for them.
	ownRepeats
	// sharesEntry commands may be in one entry of the log with others, and so have the same index.
	sharesEntry
)

// commandType describes one type of command.
type commandType struct {
	goType reflect.Type
	// body is its field in metapb.Command, whose name is the command's.
	body   protoreflect.FieldDescriptor
	flags  commandFlags
	toPB   func(Command) proto.Message
	fromPB func(proto.Message) Command
	// requestID and wallMs are the indexes of these fields in the struct, nil if it has none.
	requestID, wallMs []int
}

var commandBody = new(metapb.Command).ProtoReflect().Descriptor().Oneofs().ByName("body")

// define makes a row of commandTypes, for a struct with the same fields as its message: see
// converters.
func define[C Command](name protoreflect.Name, flags commandFlags) *commandType {
	message := new(metapb.Command).ProtoReflect().NewField(commandBody.Fields().ByName(name)).Message().Interface()
	goType, pbType := reflect.TypeFor[C](), reflect.TypeOf(message)
	return defineBy(name, flags, convertFunc[C, proto.Message](goType, pbType), convertFunc[proto.Message, C](pbType, goType))
}

// defineBy is define with functions written by hand. They leave out RequestID and WallMs.
func defineBy[C Command, P proto.Message](name protoreflect.Name, flags commandFlags, toPB func(C) P, fromPB func(P) C) *commandType {
	goType := reflect.TypeFor[C]()
	requestID, _ := goType.Elem().FieldByName("RequestID")
	wallMs, _ := goType.Elem().FieldByName("WallMs")
	return &commandType{
		goType: goType, body: commandBody.Fields().ByName(name), flags: flags,
		toPB:      func(c Command) proto.Message { return toPB(c.(C)) },
		fromPB:    func(p proto.Message) Command { return fromPB(p.(P)) },
		requestID: requestID.Index, wallMs: wallMs.Index,
	}
}

var byGoType, byBody = func() (map[reflect.Type]*commandType, map[protoreflect.FieldDescriptor]*commandType) {
	types, bodies := map[reflect.Type]*commandType{}, map[protoreflect.FieldDescriptor]*commandType{}
	for _, t := range commandTypes {
		types[t.goType], bodies[t.body] = t, t
	}
	return types, bodies
}()

// unwrap returns a command, or the one in a Statement, and its type. The type is nil for a nil
// command and for a Statement within another.
func unwrap(c Command) (Command, *commandType) {
	if st, ok := c.(*Statement); ok {
		c = st.Command
	}
	return c, byGoType[reflect.TypeOf(c)]
}

// AffectsStatements reports whether a command may change how a login or an INSERT is checked. The state of nodes and
// replicas does not: statements cope with an outdated view of both.
func AffectsStatements(c Command) bool {
	inner, t := unwrap(c)
	switch inner.(type) {
	case *RegisterFrontend, *RegisterBackend, *SetBackendAlive, *AddReplica, *DropReplica, *ReconcilePartition, *ReserveIDs:
		return false
	}
	return t != nil && t.flags&changesCatalog != 0
}

// field points to a field of a command's struct. It is nil if index is.
func field[T any](c Command, index []int) *T {
	if index == nil {
		return nil
	}
	return reflect.ValueOf(c).Elem().FieldByIndex(index).Addr().Interface().(*T)
}

// Stamp fills a command's wall clock, in Unix milliseconds, unless it is set.
func Stamp(c Command, wallMs int64) {
	c, t := unwrap(c)
	at := field[int64](c, t.wallMs)
	if nested, ok := c.(interface{ wallMs() *int64 }); ok {
		at = nested.wallMs()
	}
	if at != nil && *at == 0 {
		*at = wallMs
	}
}

// CommandName is a command's name in logs and metrics, for example begin_txn.
func CommandName(c Command) string {
	_, t := unwrap(c)
	return string(t.body.Name())
}
