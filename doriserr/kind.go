package doriserr

import (
	"cmp"
	"errors"

	"google.golang.org/grpc/codes"
)

// Kind says what went wrong, as far as a caller or client decides by it. The
// numbers travel between nodes: only append.
type Kind uint16

// The kinds. Each has a row in the table below.
const (
	Internal Kind = iota
	Parse
	Analysis
	UnknownDatabase
	UnknownTable
	UnknownColumn
	DatabaseExists
	TableExists
	NoDatabase
	UnknownVariable
	WrongVariableValue
	AccessDenied
	NoPrivilege
	ColumnCount
	DataQuality
	OutOfRange
	NullViolation
	PacketTooLarge
	MalformedPacket
	UnknownStatement
	TooManyParameters
	UnknownCommand
	TooManyStatements
	Unsupported
	BadProperty
	LabelExists
	LabelFormat
	TxnNotFound
	TxnState
	SchemaChanged
	Blocked
	ExceededLimit
	NoBackend
	NotLeader
	StaleEpoch
	// Unknown means that the outcome is not known: it may have happened. The
	// caller asks again and never tells a client that it failed.
	Unknown
	Timeout
	Canceled
	Stopping
	NotAdmitted
	VersionGone
	Corrupt
	GroupCommitInsert
	UserExists
	Conflict
	// NoDatabaseToDrop: DROP DATABASE has an error code of its own.
	NoDatabaseToDrop
	// TooManyVersions: a tablet has max_tablet_version_num rowsets.
	TooManyVersions
	// NotPublished: a backend did not get a version in the time that a read
	// waits for it.
	NotPublished
	// FewReplicas: the FSM refused a commit because fewer than a majority of a
	// tablet's present replicas hold its rows. Nothing changed: written again to
	// the replicas that are there now it may be committed.
	FewReplicas
	// NotCurrent: a frontend could not find out what the cluster has decided, so it
	// says nothing of it. To ask again may help, or to ask another frontend.
	NotCurrent
	// NoDatabasePrivilege and NoGlobalPrivilege are NoPrivilege for a database and
	// for the whole cluster: MySQL has a code for each.
	NoDatabasePrivilege
	NoGlobalPrivilege
	// WrongObject: a statement about a table names a view, or the reverse.
	WrongObject
	// InvalidView: a view's query no longer fits the tables that it reads.
	InvalidView
	// DuplicateEntry: a table that refuses duplicates has the key already.
	DuplicateEntry
	// Deadlock: a client's transaction lost to another one and was rolled back.
	Deadlock
	// ReadOnlyTxn: a change within START TRANSACTION READ ONLY.
	ReadOnlyTxn
	// UnsafeUpdate: sql_safe_updates forbids the statement.
	UnsafeUpdate
	// TokenUsed: another load has the group_commit_token, and this one is not its repeat.
	TokenUsed
	// SourceUnavailable: Kafka's brokers cannot be reached, refuse the login, or lack the topic; or S3
	// does not deliver the object of a cold file.
	SourceUnavailable
	// StoredNull: a column cannot become NOT NULL, since a row has NULL there.
	StoredNull
	// LockName: the name of a named lock is NULL, empty or too long.
	LockName
	// LockDeadlock: connections wait for each other's named locks. Unlike Deadlock, it rolls nothing back.
	LockDeadlock
	// OverQuota: a database is at a quota. Unlike after ExceededLimit, no other backend would take the rows, and no row is to blame.
	OverQuota

	// The command line tells the following kinds by their codes, which are from MySQL's range for third parties.

	// Outage: a frontend accepts no logins, and the client has asked for a record of why. The text is a client.Refusal in JSON.
	Outage
	// IncompleteBackup: a BACKUP lacks acknowledged rows. Its job runs nevertheless, to save what it can.
	IncompleteBackup
	// RepositoryBusy: a snapshot cannot be dropped beside a job of this or another cluster.
	RepositoryBusy
	// RiskyDrop and SafeDrop refuse DROP BACKEND with one P. SafeDrop says that the backend is dead, and living ones have all that it had.
	RiskyDrop
	SafeDrop
)

type row struct {
	name string
	// code and state are those of the MySQL ERR packet.
	code  uint16
	state string
	// load is the code in brackets before a Stream Load Message.
	load string
	// grpc is the status for clients that are not nodes, and know only gRPC's own codes.
	grpc codes.Code
	// decision says that the error resolves a request: whoever got it knows that
	// nothing will come of it, and may delete what it kept for that case or call a load
	// failed. After any other error the question is open.
	decision bool
}

var table = map[Kind]row{
	Internal:           {"internal", 1105, "HY000", "INTERNAL_ERROR", codes.Internal, false},
	Parse:              {"parse", 1105, "HY000", "ANALYSIS_ERROR", codes.InvalidArgument, false},
	Analysis:           {"analysis", 1105, "HY000", "ANALYSIS_ERROR", codes.InvalidArgument, true},
	UnknownDatabase:    {"unknown_database", 1049, "42000", "ANALYSIS_ERROR", codes.NotFound, true},
	UnknownTable:       {"unknown_table", 1051, "42S02", "ANALYSIS_ERROR", codes.NotFound, true},
	UnknownColumn:      {"unknown_column", 1054, "42S22", "ANALYSIS_ERROR", codes.InvalidArgument, false},
	DatabaseExists:     {"database_exists", 1007, "HY000", "ALREADY_EXIST", codes.AlreadyExists, false},
	TableExists:        {"table_exists", 1050, "42S01", "ALREADY_EXIST", codes.AlreadyExists, false},
	NoDatabase:         {"no_database", 1046, "3D000", "ANALYSIS_ERROR", codes.InvalidArgument, false},
	UnknownVariable:    {"unknown_variable", 1193, "HY000", "ANALYSIS_ERROR", codes.InvalidArgument, false},
	WrongVariableValue: {"wrong_variable_value", 1231, "42000", "ANALYSIS_ERROR", codes.InvalidArgument, false},
	AccessDenied:       {"access_denied", 1045, "28000", "NOT_AUTHORIZED", codes.Unauthenticated, false},
	NoPrivilege:        {"no_privilege", 1142, "42000", "NOT_AUTHORIZED", codes.PermissionDenied, false},
	ColumnCount:        {"column_count", 1136, "21S01", "ANALYSIS_ERROR", codes.InvalidArgument, false},
	DataQuality:        {"data_quality", 1105, "HY000", "DATA_QUALITY_ERROR", codes.InvalidArgument, true},
	OutOfRange:         {"out_of_range", 1264, "22003", "DATA_QUALITY_ERROR", codes.InvalidArgument, false},
	NullViolation:      {"null_violation", 1048, "23000", "DATA_QUALITY_ERROR", codes.InvalidArgument, false},
	PacketTooLarge:     {"packet_too_large", 1153, "08S01", "INVALID_ARGUMENT", codes.ResourceExhausted, false},
	MalformedPacket:    {"malformed_packet", 1835, "HY000", "INVALID_ARGUMENT", codes.InvalidArgument, false},
	UnknownStatement:   {"unknown_statement", 1243, "HY000", "INVALID_ARGUMENT", codes.NotFound, false},
	TooManyParameters:  {"too_many_parameters", 1390, "HY000", "INVALID_ARGUMENT", codes.InvalidArgument, false},
	UnknownCommand:     {"unknown_command", 1047, "08S01", "INVALID_ARGUMENT", codes.Unimplemented, false},
	TooManyStatements:  {"too_many_statements", 1461, "42000", "EXCEEDED_LIMIT", codes.ResourceExhausted, false},
	Unsupported:        {"unsupported", 1235, "42000", "NOT_IMPLEMENTED_ERROR", codes.Unimplemented, true},
	BadProperty:        {"bad_property", 1105, "HY000", "INVALID_ARGUMENT", codes.InvalidArgument, true},
	LabelExists:        {"label_exists", 1105, "HY000", "LABEL_ALREADY_EXISTS", codes.AlreadyExists, true},
	LabelFormat:        {"label_format", 1105, "HY000", "INVALID_ARGUMENT", codes.InvalidArgument, true},
	TxnNotFound:        {"txn_not_found", 1105, "HY000", "ANALYSIS_ERROR", codes.NotFound, true},
	TxnState:           {"txn_state", 1105, "HY000", "ANALYSIS_ERROR", codes.FailedPrecondition, true},
	SchemaChanged:      {"schema_changed", 1105, "HY000", "DATA_QUALITY_ERROR", codes.Aborted, true},
	Blocked:            {"blocked", 1105, "HY000", "ANALYSIS_ERROR", codes.FailedPrecondition, true},
	ExceededLimit:      {"exceeded_limit", 1105, "HY000", "EXCEEDED_LIMIT", codes.ResourceExhausted, true},
	NoBackend:          {"no_backend", 1105, "HY000", "INTERNAL_ERROR", codes.Unavailable, false},
	NotLeader:          {"not_leader", 1105, "HY000", "INTERNAL_ERROR", codes.Unavailable, false},
	StaleEpoch:         {"stale_epoch", 1105, "HY000", "INTERNAL_ERROR", codes.Internal, true},
	Unknown:            {"unknown", 1105, "HY000", "INTERNAL_ERROR", codes.Unknown, false},
	Timeout:            {"timeout", 1105, "HY000", "TIMEOUT", codes.DeadlineExceeded, false},
	Canceled:           {"canceled", 1317, "70100", "CANCELLED", codes.Canceled, false},
	Stopping:           {"stopping", 1053, "08S01", "INTERNAL_ERROR", codes.Unavailable, false},
	NotAdmitted:        {"not_admitted", 1105, "HY000", "INTERNAL_ERROR", codes.Unavailable, false},
	VersionGone:        {"version_gone", 1105, "HY000", "INTERNAL_ERROR", codes.Aborted, false},
	Corrupt:            {"corrupt", 1105, "HY000", "CORRUPTION", codes.DataLoss, true},
	GroupCommitInsert:  {"group_commit_insert", 5025, "HY000", "INTERNAL_ERROR", codes.InvalidArgument, false},
	UserExists:         {"user_exists", 1396, "HY000", "ALREADY_EXIST", codes.AlreadyExists, false},
	Conflict:           {"conflict", 1105, "HY000", "INTERNAL_ERROR", codes.Aborted, true},
	NoDatabaseToDrop:   {"no_database_to_drop", 1008, "HY000", "ANALYSIS_ERROR", codes.NotFound, false},
	TooManyVersions:    {"too_many_versions", 1105, "HY000", "E-235", codes.ResourceExhausted, true},
	NotPublished:       {"not_published", 1105, "HY000", "INTERNAL_ERROR", codes.Unavailable, false},
	FewReplicas:        {"few_replicas", 1105, "HY000", "INTERNAL_ERROR", codes.Unavailable, true},
	NotCurrent:         {"not_current", 1105, "HY000", "INTERNAL_ERROR", codes.Unavailable, false},

	NoDatabasePrivilege: {"no_database_privilege", 1044, "42000", "NOT_AUTHORIZED", codes.PermissionDenied, false},
	NoGlobalPrivilege:   {"no_global_privilege", 1227, "42000", "NOT_AUTHORIZED", codes.PermissionDenied, false},
	WrongObject:         {"wrong_object", 1347, "HY000", "ANALYSIS_ERROR", codes.InvalidArgument, false},
	InvalidView:         {"invalid_view", 1356, "HY000", "ANALYSIS_ERROR", codes.InvalidArgument, false},
	DuplicateEntry:      {"duplicate_entry", 1062, "23000", "ALREADY_EXIST", codes.AlreadyExists, false},
	Deadlock:            {"deadlock", 1213, "40001", "INTERNAL_ERROR", codes.Aborted, false},
	ReadOnlyTxn:         {"read_only_txn", 1792, "25006", "ANALYSIS_ERROR", codes.FailedPrecondition, false},
	UnsafeUpdate:        {"unsafe_update", 1175, "HY000", "ANALYSIS_ERROR", codes.InvalidArgument, false},
	TokenUsed:           {"token_used", 1062, "23000", "ALREADY_EXIST", codes.AlreadyExists, true},
	SourceUnavailable:   {"source_unavailable", 1105, "HY000", "INTERNAL_ERROR", codes.Unavailable, false},
	StoredNull:          {"stored_null", 1138, "22004", "DATA_QUALITY_ERROR", codes.FailedPrecondition, false},
	LockName:            {"lock_name", 3057, "42000", "INVALID_ARGUMENT", codes.InvalidArgument, false},
	LockDeadlock:        {"lock_deadlock", 3058, "HY000", "INTERNAL_ERROR", codes.Aborted, false},
	OverQuota:           {"over_quota", 1105, "HY000", "EXCEEDED_LIMIT", codes.ResourceExhausted, true},

	Outage:           {"outage", 50001, "08S01", "INTERNAL_ERROR", codes.Internal, false},
	IncompleteBackup: {"incomplete_backup", 50002, "HY000", "INTERNAL_ERROR", codes.FailedPrecondition, false},
	RepositoryBusy:   {"repository_busy", 50003, "HY000", "INTERNAL_ERROR", codes.FailedPrecondition, false},
	RiskyDrop:        {"risky_drop", 50004, "HY000", "ANALYSIS_ERROR", codes.FailedPrecondition, false},
	SafeDrop:         {"safe_drop", 50005, "HY000", "ANALYSIS_ERROR", codes.FailedPrecondition, false},
}

// String is the kind's name in logs and metrics.
func (k Kind) String() string { return table[k].name }

// MySQL is the error code and SQLSTATE of the kind.
func (k Kind) MySQL() (code uint16, state string) { return table[k].code, table[k].state }

// LoadCode is the text in brackets that starts a Stream Load Message.
func (k Kind) LoadCode() string { return table[k].load }

// GRPC is the kind's status code for clients that are not nodes.
func (k Kind) GRPC() codes.Code { return cmp.Or(table[k].grpc, codes.Internal) }

// Decided reports whether err resolves the request that it answers. An error that is
// not an *Error comes from a connection, and resolves nothing.
func Decided(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && table[e.Kind].decision
}
