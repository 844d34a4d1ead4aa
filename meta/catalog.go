package meta

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"dorisgo/value"
)

// Objects of the catalog are immutable once they are in a State: a change puts
// a new object in the place of the old one, so that a reader may keep a
// pointer as long as it likes without a lock.

// edit puts a copy in the place of an object that exists, and returns the copy for the running command to change.
func edit[K comparable, V any](objects map[K]*V, key K) *V {
	objects[key] = new(*objects[key])
	return objects[key]
}

// InformationSchema is the database whose tables describe all others. It is in no State:
// frontends have its rows.
const InformationSchema = "information_schema"

// Database is a namespace of tables.
type Database struct {
	ID   int64
	Name string
	// TTL is the Dynamic.TTL of the tables that direct writes create in it.
	TTL string
	// StoragePolicy is that of the tables that direct writes create in it.
	StoragePolicy string
	// DataQuota bounds the bytes of all replicas, and ReplicaQuota their number. 0 is no bound.
	DataQuota, ReplicaQuota int64
	// Full says that the leader has last seen the database at its DataQuota.
	Full bool
}

// KeysType is the table model.
type KeysType uint8

// The table models.
const (
	DuplicateKeys KeysType = 1
	UniqueKeys    KeysType = 2
	AggregateKeys KeysType = 3
)

// Table is a table's definition and placement. Versions are not here: they
// change with every commit (PartitionVersion).
type Table struct {
	ID      int64
	DBID    int64
	Name    string
	Keys    KeysType
	Columns []Column
	Comment string
	// DistCols are the indexes in Columns of the HASH columns; empty for
	// RANDOM distribution.
	DistCols []int
	Buckets  int
	// HashVersion names the bucket hash (docs/internals/format/bucket.md).
	HashVersion  uint8
	Partitioning Partitioning
	// Partitions are sorted ByBounds. A partitioned table may have none, and each has its own
	// number of buckets.
	Partitions []*Partition
	// Dropped are in the order of their drops.
	Dropped       []*DroppedPartition
	SchemaVersion int32
	// Epoch is the table epoch: raised by statements that remove or replace rows wholesale.
	Epoch uint64
	// Emptied is the epoch that the last TRUNCATE or overwrite of all partitions began, 0 before the first.
	Emptied uint64
	Props   Properties
	// NextColumnID is the unique id of the next column to be added.
	NextColumnID int32
	// ModIndex is the raft index of the last change of this object, for
	// compare-and-set.
	ModIndex uint64
	// CreatedMs is the wall clock of the creation, for SHOW only.
	CreatedMs int64
	// View is set if this is a view, which has columns but no keys, properties or partitions.
	View *View
	// Views are the table's materialized views, oldest first.
	Views []*Table
	// Base is the table of a materialized view. It is never set in a State: see MaterializedViews.
	Base *Table `wire:"-"`
	// MySQL says that the table was created in MySQL's spelling, and is shown in it.
	MySQL   bool
	Indexes []Index
	// AutoStart is the lowest automatic id. Those through AutoReserved may be in use.
	AutoStart, AutoReserved int64
	// AutoFence is the highest automatic id whose row may enter no new transaction, since a client may have taken the id.
	AutoFence int64
	// SchemaChanges are the latest ones, oldest first.
	SchemaChanges []SchemaChange
	// IndexBuilds are the latest jobs of BUILD INDEX, oldest first.
	IndexBuilds []IndexBuild
	// Rewrite is the heavy change under way, Rewritten the schema version that the last one began.
	Rewrite   *Rewrite
	Rewritten int32
	// RejectedID is the table that has this one's bad rows, 0 if it never kept any.
	RejectedID int64
	// IsHistory says that the table has the History of a materialized view.
	IsHistory bool
	// WithHistory is never set in a State.
	WithHistory HistoryRead `wire:"-"`
	// Temporary are sorted ByBounds. Only statements that name them read or write them.
	Temporary  []*Partition
	Overwrites []*Overwrite
	// Claim is on the table itself. It and the ColumnClaims may have lapsed.
	Claim        Claim `wire:",omitzero"`
	ColumnClaims []Claim
	// HeldBack says that a quota or metadata_memory_limit has refused dynamic partitions, which the table still lacks.
	HeldBack bool
	// OfTemporary is never set in a State: see Temporaries.
	OfTemporary bool `wire:"-"`
	// Successor is never set in a State: see PlacedAs.
	Successor *Table `wire:"-"`
}

// KeyColumns are the indexes of the key's columns. Those of a PRIMARY KEY need not be the first.
func (t *Table) KeyColumns() (keys []int) {
	for i := range t.Columns {
		if t.Columns[i].Key {
			keys = append(keys, i)
		}
	}
	return keys
}

// Types are the types of the columns, in order.
func (t *Table) Types() []value.Type {
	types := make([]value.Type, len(t.Columns))
	for i := range t.Columns {
		types[i] = t.Columns[i].Type
	}
	return types
}

// Stored are the columns as rows are stored and read with them.
func (t *Table) Stored() []value.Column {
	cols := make([]value.Column, len(t.Columns))
	for i := range t.Columns {
		cols[i] = t.Columns[i].Stored()
		if t.Keys == UniqueKeys {
			cols[i].DeleteSign, cols[i].Sequence = cols[i].Name == DeleteSignColumn, cols[i].Name == t.Sequence()
			cols[i].RowStore = t.inRowStore(i)
		}
		if t.Keys == AggregateKeys && cols[i].Key {
			cols[i].Aggregation = value.Group
		}
	}
	return cols
}

// Column is a column's definition.
type Column struct {
	// UniqueID never changes and is never used again within the table; it is
	// the field_id of Parquet files.
	UniqueID int32
	Name     string
	Type     value.Type
	Nullable bool
	Key      bool
	Default  *Default
	Comment  string
	// Declared is the type of MySQL that Type stands in for, if any.
	Declared      string
	AutoIncrement bool
	// OnUpdate is ON UPDATE CURRENT_TIMESTAMP.
	OnUpdate bool
	// Initial is the value of rows that were written before the column was added; nil is
	// NULL. Unlike Default, it changes only with the type.
	Initial *string
	// Aggregation is set for the value columns of an AGGREGATE KEY table.
	Aggregation value.Aggregation
	// ConvertedIn is the time zone in which ALTER TABLE turned the column's instants into another type, if it did.
	// All replicas need the same one, also for loads that began before the change.
	ConvertedIn string
}

// Varies reports whether the tries of a load may give the column different values.
func (c *Column) Varies() bool { return c.AutoIncrement || c.HasTimedDefault() }

// HasTimedDefault reports whether the column's default depends on the time of a write.
func (c *Column) HasTimedDefault() bool {
	return c.Default != nil && (c.Default.Kind == DefaultCurrentTimestamp || c.Default.Kind == DefaultCurrentDate)
}

// TypeName is the type as it was declared.
func (c *Column) TypeName() string { return cmp.Or(c.Declared, c.Type.String()) }

// Stored is the column as rows are stored and read with it.
func (c *Column) Stored() value.Column {
	return value.Column{UniqueID: c.UniqueID, Name: c.Name, Type: c.Type, Nullable: c.Nullable, Key: c.Key, Default: c.Initial, Aggregation: c.Aggregation}
}

// DefaultKind tells literal defaults from evaluated ones.
type DefaultKind uint8

// The kinds of defaults.
const (
	DefaultLiteral DefaultKind = 1
	DefaultNull    DefaultKind = 2
	// DefaultCurrentTimestamp is evaluated once per request, in its zone.
	DefaultCurrentTimestamp DefaultKind = 3
	DefaultCurrentDate      DefaultKind = 4
)

// Default is a column's DEFAULT clause.
type Default struct {
	Kind DefaultKind
	// Text is the literal; for CURRENT_TIMESTAMP(p) Scale is p.
	Text  string
	Scale uint8
}

// At is the text of a default other than NULL at a time. Fractions are cut, not rounded, so
// that it never lies in the future.
func (d *Default) At(now time.Time) string {
	switch d.Kind {
	case DefaultCurrentTimestamp:
		unit := time.Second
		for range min(d.Scale, value.MaxDateTimeScale) {
			unit /= 10
		}
		return now.Truncate(unit).Format(time.DateTime + ".000000")
	case DefaultCurrentDate:
		return now.Format(time.DateOnly)
	}
	return d.Text
}

// DefaultAt is Default.At, with the offset that tells an instant from its twin in a repeated hour.
func (c *Column) DefaultAt(now time.Time) string {
	if c.Type.IsInstant() && c.Default.Kind == DefaultCurrentTimestamp {
		return c.Default.At(now.UTC()) + "Z"
	}
	return c.Default.At(now)
}

// Properties are the table properties that have a meaning to us, parsed. Their
// names, defaults and SHOW order are the table in meta/prop.
type Properties struct {
	ReplicationNum           int32
	GroupCommitIntervalMs    int32
	GroupCommitDataBytes     int32
	GroupCommitWALReplicas   int32  // 0 for the default: see Table.WALReplicas
	GroupCommitMode          string // off_mode, sync_mode or async_mode
	LightSchemaChange        bool
	MergeOnWrite             bool
	RefuseDuplicates         bool
	SequenceCol              string
	SequenceType             string
	StoreRowColumn           bool
	RowStoreColumns          string // names joined by commas, empty for all
	DisableAutoCompaction    bool
	Compression              string
	EnableDuplicateNoKeys    bool
	BloomFilterColumns       string
	StorageMedium            string
	InvertedIndexFormat      string
	CompactionPolicy         string
	EstimatePartitionSize    string
	AutoBucket               bool
	TimeSeriesGoalSizeMB     int64
	TimeSeriesFileCount      int64
	TimeSeriesTimeThresholdS int64
	ColocateWith             string
	SeriesKey                string // the tags and then the time, as prop.JoinNames lists them
	StoragePolicy            string
	SplitVariants            bool
	MergePoints              bool
	Dynamic                  Dynamic `wire:",omitzero"`
	BadRows                  BadRows `wire:",omitzero"`
}

// Partition is a part of a table with its own versions; an unpartitioned table
// has one, named like the table.
type Partition struct {
	ID   int64
	Name string
	Bounds
	// Kept spares a recovered partition from retention until the table's Dynamic changes.
	Kept      bool
	Exemption Exemption
	// StoragePolicy, unless empty, takes the place of the table's: see Table.PolicyOf.
	StoragePolicy string
	// Epoch is the oldest table epoch whose rows it takes: that of its last TRUNCATE, if any.
	Epoch   uint64
	Tablets []*Tablet
}

// ReplicasOn yields the partition's replicas on a BE, each with its tablet.
func (p *Partition) ReplicasOn(backendID int64) iter.Seq2[*Tablet, Replica] {
	return func(yield func(*Tablet, Replica) bool) {
		for _, t := range p.Tablets {
			if i := t.On(backendID); i >= 0 && !yield(t, t.Replicas[i]) {
				return
			}
		}
	}
}

// Tablet is one bucket of a partition.
type Tablet struct {
	ID       int64
	Bucket   int
	Replicas []Replica
}

// On is the index of the tablet's replica on a BE, or -1.
func (t *Tablet) On(backendID int64) int {
	return slices.IndexFunc(t.Replicas, func(r Replica) bool { return r.BackendID == backendID })
}

// Replica is a tablet's copy on one BE.
type Replica struct {
	ID        int64
	BackendID int64
	// Cloning says that the replica was added later than its tablet was made and
	// has not been filled from another one yet: it gets new rows and counts for no
	// majority.
	Cloning bool
	// Cloned says that a clone has filled it, so its backend stores it even if it has no rows.
	// It is false if the clone preceded ruleMarksCloned.
	Cloned bool
	// Since is, while it is Cloning, the first transaction that began after AddReplica; 0 if it
	// waits for none (State.AwaitedLoad).
	Since int64
}

// PartitionVersion are a partition's versions: 1 at creation.
type PartitionVersion struct {
	// Visible is what queries read; Committed is the last version given out.
	Visible   int64
	Committed int64
	// VisibleTimeMs is the wall clock of the last publish, for SHOW and for cooling.
	VisibleTimeMs int64
}

// Backend is a BE known to the catalog.
type Backend struct {
	ID int64
	// UUID is the identity on the BE's disks.
	UUID     string
	Host     string
	HTTPPort int
	RPCPort  int
	// HeartbeatPort is the port that operators name the BE by, as Doris does.
	HeartbeatPort int
	BootEpoch     uint64
	// Dirs are the registered storage roots and WAL directories.
	Dirs           []BackendDir
	Decommissioned bool
	// Alive follows heartbeats by command; LastStartMs is for SHOW.
	Alive       bool
	LastStartMs int64
	Version     string
	ErrMsg      string
	// UsedEpoch is the highest boot epoch in which the BE wrote something, or to
	// which its directories have counted on while it did: they remember at least
	// that one.
	UsedEpoch uint64
	// DownSinceFSM is when it was last set not alive, in FSM milliseconds.
	DownSinceFSM int64
	// Tags are what operators said about the BE, by key.
	Tags []Tag
	// FeatureLevel is the newest one that its build knows; 0 is 1.
	FeatureLevel uint32
	Site         Site `wire:",omitzero"`
}

// InService reports whether the BE is alive and is not being decommissioned.
func (b *Backend) InService() bool { return b.Alive && !b.Decommissioned }

// Tag is a property of a BE that operators set.
type Tag struct{ Key, Value string }

// Tag is the value of a tag, empty without one.
func (b *Backend) Tag(key string) string {
	return firstWhere(b.Tags, func(t Tag) bool { return t.Key == key }).Value
}

// The tags that mean something: host:port at which clients outside and inside of
// the operator's network reach the BE's HTTP port.
const (
	TagPublicEndpoint  = "public_endpoint"
	TagPrivateEndpoint = "private_endpoint"
)

// RecycledTable is a dropped table. It can be recovered until it is erased;
// then it is a tombstone that stays until no group record names the table.
type RecycledTable struct {
	Table        *Table `wire:",required"`
	DatabaseName string
	// DroppedMs is the wall clock of the drop, DroppedFSM the FSM's.
	DroppedMs, DroppedFSM int64
	Erased                bool
}

// BackendDir is a directory with an identity of its own, by which an empty or exchanged disk is
// noticed.
type BackendDir struct {
	UUID string
	Path string
	WAL  bool
	// BootEpoch is the one that the directory remembered when its BE registered, 0
	// if it was new.
	BootEpoch uint64
}

// Frontend is an FE known to the catalog.
type Frontend struct {
	// ID is the raft server id: the UUID in the FE's directory.
	ID string
	// Host and the addresses (host:port) are empty while another FE uses them.
	Host     string
	RaftAddr string
	RPCAddr  string
	HTTPPort int
	MySQL    int
	Version  string
	// Number, 1 to 255, tells the present FEs apart in the upper bits of connection
	// ids. A dropped FE's goes to another one.
	Number uint8
	// BootEpoch counts the FE's starts. Those that builds registered which did not
	// count them have 0 and no number.
	BootEpoch uint64
	// Observer: it receives the log and does not vote.
	Observer bool
	// Dropped: only the id is left, so that the FE learns of it.
	Dropped bool
	// FeatureLevel is the newest one that its build knows; 0 is 1.
	FeatureLevel uint32
	Site         Site `wire:",omitzero"`
	// Directory is the fingerprint of its meta_dir. It is empty until the cluster has a resource.
	Directory string
}

// Expected reports whether an operator announced the FE and it has not started yet.
func (f *Frontend) Expected() bool { return f.ID == f.RaftAddr }

// User is an account.
type User struct {
	Name string
	// NativeHash is SHA1(SHA1(password)), empty for no password.
	NativeHash []byte
	// SHA2Hash is SHA256(SHA256(password)), empty for no password.
	SHA2Hash []byte
	// PasswordIndex is the entry of the log that gave the account its password; 0 before rulePasswordIndex.
	PasswordIndex uint64
	Grants        []Grant
	// Roles give the account their grants as well.
	Roles []string
	// Account is zero before ruleAccounts.
	Account
}

// Stamp is what every ticket, token and key of the account is signed over. It ends them with the
// password, also if the name gets the same one again. It is as secret as the hashes.
func (u *User) Stamp() string {
	if u.PasswordIndex == 0 { // as 0.3.0 signs
		return fmt.Sprintf("%x %x", u.NativeHash, u.SHA2Hash)
	}
	return fmt.Sprintf("%x %x %d", u.NativeHash, u.SHA2Hash, u.PasswordIndex)
}

// Role is a name for grants that several users get together.
type Role struct {
	Name   string
	Grants []Grant
}

// Grant is what a user or role may do with some objects. There is one for each
// scope, and none without a privilege.
type Grant struct {
	Scope
	// Privileges are names of package priv, such as SELECT.
	Privileges []string
}

// Scope is what privileges are on: everything if both names are empty, else a
// database, or one table of it. The objects need not exist.
type Scope struct{ DB, Table string }
