package meta

import "dorisgo/meta/txn"

// Command is a change of the State: one of the pointer types of this file. It
// travels through the raft log (codec.go). RequestID makes a repeat harmless; it is
// zero where no one repeats and in a Statement, which has numbers of its own. Logs of
// earlier builds have it there, too. WallMs is the proposing leader's clock in
// Unix milliseconds, filled in by Stamp, and serves SHOW only.
type Command interface {
	// name is the command's name in logs.
	name() string
	// request is the command's request id for the memory of answers; zero if
	// a repeat is harmless by itself.
	request() [16]byte
	// stamp sets the wall clock, if the command has one and it is not set.
	stamp(wallMs int64)
}

// Stamp fills a command's wall clock, in Unix milliseconds, unless it is set.
func Stamp(c Command, wallMs int64) { c.stamp(wallMs) }

// CommandName is a command's name in logs and metrics, for example begin_txn.
func CommandName(c Command) string { return c.name() }

// InitCluster gives the cluster its identity, the users root and admin with one
// password, if any, and the cluster-wide configuration keys of whoever founds it. A repeat with
// the same id succeeds.
type InitCluster struct {
	ClusterID string
	MetaEpoch uint64
	Config    map[string]string
	// NativeHash and SHA2Hash are the password's, as in User.
	NativeHash, SHA2Hash []byte
}

// CreateDatabase makes a database. Result.ID is its id.
type CreateDatabase struct {
	RequestID   [16]byte
	Name        string
	IfNotExists bool
}

// DropDatabase drops a database with its tables and views.
type DropDatabase struct {
	RequestID [16]byte
	Name      string
	IfExists  bool
	// Force erases the tables at once instead of keeping them for RECOVER.
	Force  bool
	WallMs int64
}

// CreateTable makes a table in a database. The ids in Table are ignored: Apply
// gives them. Placement is in Table.Partitions: each tablet's replicas name
// their backends. Result.ID is the table's id.
type CreateTable struct {
	RequestID   [16]byte
	DB          string
	Table       *Table
	IfNotExists bool
	WallMs      int64
}

// DropTable moves a table to the recycle bin, or erases it if Force is set.
type DropTable struct {
	RequestID [16]byte
	DB        string
	Name      string
	IfExists  bool
	Force     bool
	WallMs    int64
	// TableID, unless 0, spares another table that has taken the name.
	TableID int64
}

// PutView creates or replaces a view. Apply gives the ids; Result.ID is the view's.
type PutView struct {
	DB     string
	View   *Table
	Mode   ViewMode
	WallMs int64
}

// DropView removes a view. Views that read it stay, and fail until it is back.
type DropView struct {
	DB       string
	Name     string
	IfExists bool
}

// RecoverTable brings the most recently dropped table of a name back.
type RecoverTable struct {
	RequestID [16]byte
	DB        string
	Name      string
	// ID, unless 0, chooses among those of the name. As, unless empty, renames it.
	ID int64
	As string
}

// AlterTableProps replaces a table's properties. ExpectModIndex is the
// Table.ModIndex that the change was decided on, 0 for any.
type AlterTableProps struct {
	RequestID      [16]byte
	TableID        int64
	Props          Properties
	ExpectModIndex uint64
}

// RaiseTableEpoch makes new groups of a table use a new epoch, the first step
// of TRUNCATE (docs/internals/protocol/tables.md#table-epochs). Result.Epoch is the new epoch.
type RaiseTableEpoch struct {
	RequestID [16]byte
	TableID   int64
}

// TruncateTable replaces every partition of a table by an empty one. It is
// refused (Blocked) while a group of an older epoch may still take loads: the
// caller asks again. Epoch is RaiseTableEpoch's; 0 raises it here.
type TruncateTable struct {
	RequestID [16]byte
	TableID   int64
	Epoch     uint64
	WallMs    int64
	// Partitions, unless empty, names the only ones to be replaced.
	Partitions []string
}

// SetGlobalVar sets a global variable (SET GLOBAL).
type SetGlobalVar struct {
	Name  string
	Value string
}

// SetConfig sets a cluster-wide mutable configuration key. Those that the
// rules depend on are in config.go.
type SetConfig struct {
	Key   string
	Value string
}

// CreateUser makes an account.
type CreateUser struct {
	RequestID   [16]byte
	User        User
	IfNotExists bool
}

// DropUser removes an account.
type DropUser struct {
	RequestID [16]byte
	Name      string
	IfExists  bool
}

// SetPassword replaces an account's password hashes; both empty for no
// password.
type SetPassword struct {
	Name       string
	NativeHash []byte
	SHA2Hash   []byte
}

// SetGrants changes the privileges of an account, or of a role, on one scope.
type SetGrants struct {
	RequestID [16]byte
	Name      string
	Role      bool
	Grant     Grant
	Change    GrantChange
}

// GrantChange says what SetGrants does with its privileges. GRANT and REVOKE send
// what they change, so that two at once do not undo each other.
type GrantChange uint8

// The changes. GrantReplace is in logs of older builds alone.
const (
	GrantReplace GrantChange = iota
	GrantAdd
	GrantRemove
)

// CreateRole makes a role without privileges.
type CreateRole struct {
	Name        string
	IfNotExists bool
}

// DropRole removes a role, and takes it from those who have it.
type DropRole struct {
	Name     string
	IfExists bool
}

// SetRoles gives roles to an account, or with Revoke takes them.
type SetRoles struct {
	User   string
	Roles  []string
	Revoke bool
}

// RegisterBackend makes a starting BE known and gives it a boot epoch: a new
// UUID gets a new id, a known one its next boot epoch, which ends the
// transactions of its earlier lives that have no WAL. Result.ID is the backend
// id and Result.BootEpoch the epoch.
type RegisterBackend struct {
	RequestID     [16]byte
	UUID          string
	Host          string
	HTTPPort      int
	RPCPort       int
	HeartbeatPort int
	Version       string
	// Dirs are the storage roots and WAL directories that the BE found. A
	// registered one that is not among them stops the start unless its UUID
	// is in AcceptLoss.
	Dirs       []BackendDir
	AcceptLoss []string
	// LastBootEpoch is the highest one that the BE's directories remember. Commands of
	// earlier builds say only this one, and not each directory's.
	LastBootEpoch uint64
	// WALLabels are the labels of the groups whose WALs the BE found, if
	// WALsReported says that it looked, after an fsync of the directories.
	// WALFirst says that its groups begin after their WAL is made, so that one
	// without a WAL has lost it. Backends of earlier builds named transactions in
	// WALs, and a group without a WAL was taken for one that had none yet.
	WALsReported, WALFirst bool
	WALLabels              []string
	WALs                   []int64
	// Replicas are those that the BE still has, if AcceptLoss gives up a storage
	// root: its others are replaced by new ones, which are Cloning.
	Replicas []int64
	// Durable are the versions through which partitions are published there, if
	// AcceptLoss gives up what was written after an older copy of a root.
	Durable []DurableVersion
	// FeatureLevel is the newest one that its build knows; 0 is 1.
	FeatureLevel uint32
	WallMs       int64
}

// SetBackendAlive follows heartbeats. One of an older boot epoch is refused.
type SetBackendAlive struct {
	ID        int64
	BootEpoch uint64
	Alive     bool
	ErrMsg    string
}

// DecommissionBackend starts to drain a BE, or Cancel brings it back.
type DecommissionBackend struct {
	ID     int64
	Cancel bool
}

// ModifyBackend sets tags of a BE; an empty value takes the tag away. Others stay.
type ModifyBackend struct {
	ID   int64
	Tags []Tag
}

// DropBackend removes a BE. Unless Force names the loss it is refused while
// the BE has replicas or unreleased groups.
type DropBackend struct {
	ID     int64
	Force  bool
	WallMs int64
}

// RegisterFrontend makes a starting FE known. Its boot epoch has to be higher than
// that of its last registration, whose statements are refused from now on. The State
// gives it a number. Result.ID is that. Whether it votes is what AddFrontend said of
// its address, or its own wish at the first registration.
type RegisterFrontend struct {
	RequestID [16]byte
	Frontend  Frontend
}

// SettlePartition says what replicas have of a partition whose metadata went back. The
// first one decides what counts of it: the versions through one, and the transactions that
// they published since. The second one has the replicas with all of that in Whole, so that
// the partition takes rows again (txn.Book.Settle).
type SettlePartition struct {
	PartitionID int64
	Through     int64
	Decided     []int64
	// Groups are the groups among them (State.FoundGroup); 0 says that there may be others.
	Groups []uint64
	// Forget is the highest PartitionCommit.Forget among them.
	Forget int64
	Whole  []WholeTablet
	WallMs int64
}

// WholeTablet names the backends whose replicas of a tablet have all of it.
type WholeTablet struct {
	TabletID int64
	Backends []int64
}

// AddFrontend announces an FE that will listen for raft at an address, and says
// whether it votes.
type AddFrontend struct {
	RaftAddr string
	Observer bool
}

// DropFrontend removes an FE for good: its id may not register again. Its number may go
// to another one.
type DropFrontend struct {
	ID string
}

// RaiseFeatureLevel lets the cluster use what builds of a level know. It is refused
// unless all nodes know it, absent ones too, and while hold_feature_level is set.
type RaiseFeatureLevel struct {
	Level uint32
}

// CompareState changes nothing. Every FE hashes its State after it (Snapshot.Hash), so that
// one that has come to another State is found.
type CompareState struct{}

// BeginTxn opens a transaction. Result.Txn is it; of LabelExists, the one that
// has the label.
type BeginTxn struct {
	RequestID     [16]byte
	DBID          int64
	TableID       int64
	TableEpoch    uint64
	SchemaVersion int32
	Label         string
	Owner         txn.Owner
	// Group is nil for a normal load.
	Group       *txn.GroupRecord
	TimeoutMs   int64
	Source      txn.Source
	Coordinator string
	WallMs      int64
	// Uses make it a turn, which follows the async groups below Barrier. TableEpoch and
	// SchemaVersion are ignored then, and a repeat renews it for TimeoutMs.
	Uses    []txn.Use
	Barrier int64
}

// CommitTxn decides COMMITTED, or PRECOMMITTED if TwoPhase: then for
// PrecommitTimeoutMs, or if that is 0 for the cluster's
// stream_load_default_precommit_timeout_second. Result.Txn is the transaction
// with its versions.
type CommitTxn struct {
	TxnID              int64
	Owner              txn.Owner
	Partitions         []txn.PartitionCommit
	LoadedRows         int64
	FilteredRows       int64
	TwoPhase           bool
	PrecommitTimeoutMs int64
	// Lost says which rows of a group were acknowledged and are lost.
	Lost   string
	WallMs int64
	// Bases are State.Bases when a turn read its tables. A DELETE by predicate names the
	// partitions that it has considered, without versions.
	Bases []txn.Base
	// Copied is zero for a load.
	Copied Copied
	// Claim is refused with txn.ErrTokensTaken if State.TakenTokens lists any.
	Claim txn.Claim
}

// FinishTwoPhase commits or aborts a PRECOMMITTED transaction, by id or, if
// TxnID is 0, by label. An abort takes one in PREPARE as well. The request id
// makes a repeat find its own decision and not one that was made before.
type FinishTwoPhase struct {
	RequestID [16]byte
	DBID      int64
	TxnID     int64
	Label     string
	Commit    bool
	WallMs    int64
}

// AbortTxn decides ABORTED. The zero Owner is an FE or an operator.
type AbortTxn struct {
	TxnID  int64
	Owner  txn.Owner
	Reason string
	// Force names a loss: a group's WAL may hold acknowledged rows.
	Force  bool
	WallMs int64
}

// TakeOver gives a group to its BE for an attempt to replay it. Result.Txn has the
// new owner epoch; a decided one is answered as it is.
type TakeOver struct {
	TxnID     int64
	BackendID int64
	BootEpoch uint64
	// Attempt raises the owner epoch each time. Logs of older builds raise it once
	// for each life of the BE.
	Attempt bool
}

// PublishDone records which BEs published a committed transaction. Result.Txn
// is VISIBLE once a majority of each tablet's holders did.
type PublishDone struct {
	TxnID      int64
	BackendIDs []int64
	WallMs     int64
}

// ReleaseGroups takes a BE's word that WALs are gone. Result.Count is how many
// records that released.
type ReleaseGroups struct {
	BackendID int64
	BootEpoch uint64
	TxnIDs    []int64
}

// ReleaseLost gives up a lost group's rows, by an operator.
type ReleaseLost struct {
	TxnID  int64
	WallMs int64
}

// ReportDurable takes a BE's word through which versions it holds partitions
// durably.
type ReportDurable struct {
	BackendID int64
	BootEpoch uint64
	Versions  []DurableVersion
	// Counted is the number to which the BE's directories have counted its boot epoch
	// on, 0 if they have not: older ones are an older copy.
	Counted uint64
}

// DurableVersion is a partition's durable version on a BE.
type DurableVersion struct {
	PartitionID int64
	Version     int64
}

// ReplicaEvent is what became known of a replica.
type ReplicaEvent uint8

// The replica events.
const (
	// ReplicaWritten is a write that ended after its commit.
	ReplicaWritten ReplicaEvent = 1
	// ReplicaMissing is a version that the replica lacks.
	ReplicaMissing ReplicaEvent = 2
	// ReplicaRepaired is a clone through a version.
	ReplicaRepaired ReplicaEvent = 3
)

// ReportReplica records a replica event.
type ReportReplica struct {
	Event     ReplicaEvent
	TabletID  int64
	BackendID int64
	BootEpoch uint64
	// TxnID and RowsetID belong to ReplicaWritten, Version to the others.
	TxnID    int64
	RowsetID [16]byte
	Version  int64
	// ReplicaID is the replica's, so that what is said of one that was replaced
	// counts for nothing; 0 means the present one.
	ReplicaID int64
	WallMs    int64
}

// AddReplica gives a tablet one more replica on a BE that has none of it.
// It is Cloning until ReplicaRepaired says that it has every committed version.
// Result.ID is the replica's id.
type AddReplica struct {
	RequestID [16]byte
	TabletID  int64
	BackendID int64
}

// DropReplica takes a replica out of its tablet. It is refused (Blocked) unless
// a majority of those that stay holds every committed version, and what is
// PRECOMMITTED; one that is Cloning may go unless it is the last.
type DropReplica struct {
	TabletID  int64
	ReplicaID int64
	WallMs    int64
}

// Tick advances the FSM clock and expires what is due. DeltaMs is what the leader
// of Term measured by its monotonic clock since its last tick in that term.
type Tick struct {
	DeltaMs int64
	Term    uint64
	WallMs  int64
}

// CleanLabel forgets finished transactions of a database: those with the
// label, or all if it is empty. Result.Count is their number.
type CleanLabel struct {
	DBID  int64
	Label string
}
