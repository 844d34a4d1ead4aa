package ddl

import "dorisgo/meta"

// Statement is one of the pointer types of this package that Parse returns.
type Statement interface{ about() (string, TableName) }

// Property is a "key" = "value" pair. It is an alias, so that other packages
// may make the same type without importing this one.
type Property = struct{ Key, Value string }

// TableName names a table; DB is empty if the session's database is meant.
type TableName struct{ DB, Table string }

// CreateDatabase is CREATE DATABASE|SCHEMA.
type CreateDatabase struct {
	Name        string
	IfNotExists bool
	// Lost are warnings about options that have no effect.
	Lost []string
	// TTL and StoragePolicy are those of meta.Database.
	TTL, StoragePolicy string
}

// AlterDatabase is ALTER DATABASE|SCHEMA … SET PROPERTIES.
type AlterDatabase struct {
	Name, TTL string
	// StoragePolicy is set in place of TTL.
	StoragePolicy *string
}

// DropDatabase is DROP DATABASE|SCHEMA.
type DropDatabase struct {
	Name            string
	IfExists, Force bool
}

// CreateTable is CREATE TABLE as written; Build checks it.
type CreateTable struct {
	Name        TableName
	IfNotExists bool
	Columns     []ColumnDef
	Indexes     []IndexDef
	// Engine is upper case, empty if not given.
	Engine string
	// Keys is 0 without a key clause.
	Keys       meta.KeysType
	KeyColumns []string
	// tuned are the columns that CLUSTER BY and ROLLUP name.
	tuned        []string
	Comment      string
	Partition    *PartitionBy
	Distribution *Distribution
	Properties   []Property
	// AutoStart is the option AUTO_INCREMENT, 0 if not given.
	AutoStart int64
	// Lost are warnings about options that have no effect.
	Lost []string
	// Dump says that it is a statement of one.
	Dump bool
}

// Distribution is DISTRIBUTED BY.
type Distribution struct {
	// Columns are those of HASH; nil means RANDOM.
	Columns []string
	// Buckets is 0 for AUTO or if not given.
	Buckets int
}

// DropTable is DROP TABLE.
type DropTable struct {
	Name TableName
	// More are the names after the first.
	More            []TableName
	IfExists, Force bool
}

// TruncateTable is TRUNCATE TABLE.
type TruncateTable struct {
	Name  TableName
	Force bool
	// Partitions are nil for all.
	Partitions []string
}

// AlterTableSet is ALTER TABLE t SET (...).
type AlterTableSet struct {
	Name       TableName
	Properties []Property
}

// Use is USE [catalog.]db.
type Use struct{ Database string }

// DescribeFunction is DESC FUNCTION with the text of a table function's call.
type DescribeFunction struct {
	Call string
}

// Describe is DESC t [ALL], also in the spellings DESCRIBE and EXPLAIN. Column
// is a name or pattern, empty for all.
type Describe struct {
	Name   TableName
	All    bool
	Column string
}

// Explain is EXPLAIN [level] statement.
type Explain struct {
	// Level is upper case, for example VERBOSE; empty if not given.
	Level string
	// SQL is the statement to explain.
	SQL string
}

// CreateUser is CREATE USER. A password that was not given is nil.
type CreateUser struct {
	User        UserName
	IfNotExists bool
	Password    *Password
	Roles       []string
	Options     []meta.UserOption
}

// UserName is 'name'@'host'; Host is "%" if not given.
type UserName struct{ Name, Host string }

// Password is a password as a statement gives it.
type Password struct {
	Text string
	// Hashed says that Text is the scrambled form *HEX of 40 digits.
	Hashed bool
}

// DropUser is DROP USER.
type DropUser struct {
	User     UserName
	IfExists bool
}

// AlterUser is ALTER USER, SET PASSWORD or SET PROPERTY. User is nil for the session's own account, and
// Password is nil if it stays.
type AlterUser struct {
	User     *UserName
	IfExists bool
	Password *Password
	Options  []meta.UserOption
	// Properties says that the statement is SET PROPERTY.
	Properties bool
}

// OnlyPassword reports whether the statement sets a password and nothing else.
func (s *AlterUser) OnlyPassword() bool { return s.Password != nil && s.Options == nil }

// CreateRole is CREATE ROLE.
type CreateRole struct {
	Name        string
	IfNotExists bool
}

// DropRole is DROP ROLE.
type DropRole struct {
	Name     string
	IfExists bool
}

// Grant is GRANT or REVOKE of privileges.
type Grant struct {
	Revoke bool
	// Privileges are upper case, for example SELECT_PRIV, SHOW VIEW or ALL.
	Privileges []string
	// On is everything if it is empty, and a database if Table is.
	On   TableName
	User UserName
	// Role says that the receiver is a role: User.Name.
	Role bool
	// Resource says that it is ON RESOURCE, and so has no effect.
	Resource bool
}

// GrantRoles is GRANT or REVOKE of roles.
type GrantRoles struct {
	Revoke bool
	Roles  []string
	User   UserName
}

// AdminSetConfig is ADMIN SET FRONTEND [ALL] CONFIG (...).
type AdminSetConfig struct {
	All    bool
	Config []Property
}

// AdminCleanTrash is ADMIN CLEAN TRASH [ON (...)]. Without Backends it means all.
type AdminCleanTrash struct{ Backends []string }

// AdminCompactTable is ADMIN COMPACT TABLE name [PARTITION (...)] [WHERE type = '...']. All types do the same.
type AdminCompactTable struct {
	Name       TableName
	Partitions []string
}

// AdminConfirmClock is ADMIN CONFIRM CLOCK.
type AdminConfirmClock struct{}

// AdminCheckTablets is ADMIN CHECK TABLET (...) [PROPERTIES (...)].
type AdminCheckTablets struct {
	Tablets    []int64
	Properties []Property
}

// AdminRepairTable is ADMIN [CANCEL] REPAIR TABLE name [PARTITION (...)].
type AdminRepairTable struct {
	Name       TableName
	Partitions []string
	Cancel     bool
}

// AdminSalvageTablet is ADMIN SALVAGE TABLET id [PROPERTIES (...)].
type AdminSalvageTablet struct {
	Tablet     int64
	Properties []Property
}

// SystemAction is what ALTER SYSTEM does, in the words of the statement.
type SystemAction string

// The actions of ALTER SYSTEM.
const (
	AddBackend SystemAction = "ADD BACKEND"
	// DropBackend is always refused.
	DropBackend         SystemAction = "DROP BACKEND"
	DropBackendForce    SystemAction = "DROPP BACKEND"
	DecommissionBackend SystemAction = "DECOMMISSION BACKEND"
	CancelDecommission  SystemAction = "CANCEL DECOMMISSION BACKEND"
	ModifyBackend       SystemAction = "MODIFY BACKEND"
	AddFollower         SystemAction = "ADD FOLLOWER"
	DropFollower        SystemAction = "DROP FOLLOWER"
	AddObserver         SystemAction = "ADD OBSERVER"
	DropObserver        SystemAction = "DROP OBSERVER"
	// TransferMaster has another frontend lead.
	TransferMaster SystemAction = "TRANSFER MASTER TO"
)

// AlterSystem is ALTER SYSTEM on nodes. Hosts are "host:port" or ids as
// written.
type AlterSystem struct {
	Action     SystemAction
	Hosts      []string
	Properties []Property
}

// CleanLabel is CLEAN LABEL [label] FROM db; both may be empty.
type CleanLabel struct{ Label, DB string }

// CancelLoad is CANCEL LOAD [FROM db] WHERE LABEL = 'label'.
type CancelLoad struct{ DB, Label string }

// Begin is BEGIN [WITH LABEL l] or START TRANSACTION.
type Begin struct {
	Label string
	// Access is READ ONLY or READ WRITE, as SET TRANSACTION gives it.
	Access []SetItem
}

// Commit and Rollback end a transaction; Savepoint is a place in it.
type (
	Commit   struct{}
	Rollback struct{}
	// Savepoint is SAVEPOINT, ROLLBACK TO or RELEASE SAVEPOINT.
	Savepoint struct {
		Name         string
		Back, Forget bool
	}
)

// Kill is KILL [CONNECTION] id, or KILL QUERY id.
type Kill struct {
	Query bool
	ID    int64
}

// LockTables is accepted and locks nothing, as in Doris.
type LockTables struct{}

// NoOp is UNLOCK TABLES, SWITCH to the only catalog, or SYNC: what that waits for in Doris, each read does here.
type NoOp struct{}

// AlterTableKeys is ALTER TABLE ... DISABLE|ENABLE KEYS, which stands around the
// rows in MySQL's dumps. There are no such keys to switch off.
type AlterTableKeys struct{ Name TableName }
