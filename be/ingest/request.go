package ingest

import (
	"context"
	"time"

	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
)

// Limits are the configuration keys that bound loads. They may change between loads.
type Limits struct {
	// StreamingLoadMaxMB is streaming_load_max_mb, StreamingLoadJSONMaxMB is streaming_load_json_max_mb (JSON that is
	// not read by line). Both count compressed and uncompressed bytes.
	StreamingLoadMaxMB, StreamingLoadJSONMaxMB int64
	// MaxRowBytes is the longest row.
	MaxRowBytes int
	// MaxDecodedBytes is the most that the values of a row may grow to while they are decoded.
	MaxDecodedBytes int
	// StringLimit is string_type_length_soft_limit_bytes.
	StringLimit int
	// Timeout is stream_load_default_timeout_second; MinTimeout and MaxTimeout
	// bound the timeout that a client asks for, in whole seconds.
	Timeout, MinTimeout, MaxTimeout time.Duration
	// MemoryRows is group_commit_memory_rows_for_max_filter_ratio, or -1 for no limit.
	MemoryRows int64
	// BlockBytes is the size of the blocks of a streamed load while there is
	// memory; each becomes one rowset of each tablet.
	BlockBytes int
	// PartitionDaysAhead is max_auto_partition_days_ahead, HistoryPartitions max_auto_history_partition_num.
	PartitionDaysAhead int64
	HistoryPartitions  int
}

// DefaultLimits returns Doris' defaults.
func DefaultLimits() Limits {
	return Limits{
		StreamingLoadMaxMB: 102400, StreamingLoadJSONMaxMB: 100, MaxRowBytes: 64 << 20, MaxDecodedBytes: 100 << 20, StringLimit: 10485760,
		Timeout: 259200 * time.Second, MinTimeout: time.Second, MaxTimeout: 259200 * time.Second,
		MemoryRows: -1, BlockBytes: 32 << 20, PartitionDaysAhead: 366, HistoryPartitions: 1500,
	}
}

// BodyLimit returns the key that limits a body, and its value in bytes. wholeJSON is JSON that is not read by line.
func (l *Limits) BodyLimit(wholeJSON bool) (key string, bytes int64) {
	if wholeJSON {
		return "streaming_load_json_max_mb", l.StreamingLoadJSONMaxMB << 20
	}
	return "streaming_load_max_mb", l.StreamingLoadMaxMB << 20
}

// CheckBody refuses a body of n bytes that exceeds BodyLimit.
func (l *Limits) CheckBody(n int64, wholeJSON bool) error {
	if key, most := l.BodyLimit(wholeJSON); n > most {
		return load.TooLarge("body size %d exceed BE's conf `%s` %d. increase it if you are sure this load is reasonable", n, key, most)
	}
	return nil
}

// User is the sender of a load, whom the caller has authenticated.
type User struct {
	Name string
	// Cluster is set instead of Name for the cluster token, which may load into every table.
	Cluster bool
}

// LoadRule says who may load into a table. All protocols share the rule that package priv lists for this route.
var LoadRule = priv.For("BE PUT /api/{db}/{table}/_stream_load")

// Protocol has the names of a way to load, as audit.Load takes them.
type Protocol struct{ Module, Via string }

// Request says who loads into which table, and how.
type Request struct {
	DB, Table string
	User      User
	// Protocol says how the load came.
	Protocol Protocol
	// Rule, unless it is nil, replaces LoadRule. Authorized says that the caller has checked the privilege.
	Rule       *priv.Rule
	Authorized bool
	// Length is the size of the input in bytes, or -1 if that is not known.
	Length int64
	// ClientAddr is the client's host:port. Host is the address by which the client reached this backend, if it did.
	ClientAddr, Host string
	// TimeoutHint ends the error of a load that reaches Options.Timeout, and DeadlineHint that of a load that
	// reaches its caller's deadline. Only the protocols know how these limits are set.
	TimeoutHint, DeadlineHint string
	// ReplaceHint ends the error of a load that cannot check its keys, with the protocol's way to set Options.Replaces.
	ReplaceHint string
	*Options

	// Limits and id are set by Open.
	Limits Limits
	id     [16]byte
}

// label returns the label for a transaction of the load's own: the client's label, or else one made from the id.
func (r *Request) label() string {
	if r.Label != "" {
		return r.Label
	}
	return txn.StreamLabel(r.id)
}

// Options say how a load is stored. The caller may complete them until the Source's Open returns, except that Run
// reads Timeout and Temporary at its start.
type Options struct {
	Label, Comment string
	// Mode names a meta.CommitMode. If it is empty, the table's property decides.
	Mode string
	// Timeout and Location, unless they are zero, replace Limits.Timeout and the cluster's time zone.
	Timeout  time.Duration
	Location *time.Location
	// Ratio is the share of rows that may be bad. Without RatioSet, a table that keeps its bad rows allows any share.
	Ratio    float64
	RatioSet bool
	// Partitions, unless it is nil, names the only partitions that take rows. Temporary says that they are temporary.
	Partitions []string
	Temporary  bool
	// TwoPhase leaves the decision about the commit to the client.
	TwoPhase bool
	// Replaces says that the sender asks for rows to replace those with the same keys, even if the table enforces its key.
	Replaces bool
	// Partial says that the mapping is that of a partial update, which treats new keys as NewKeys says.
	Partial bool
	NewKeys load.NewKeys
	// Negated lists the columns whose signs are changed.
	Negated []int
	// Token identifies repeats of the load. In a load without one, BadRowsToken, unless it is nil, identifies repeats of its bad rows.
	Token        write.Token
	BadRowsToken func() txn.Token
	// Urgent asks that a sync load's group be sealed early.
	Urgent bool
	// Forward lets a small group load join the group on its table's backend. It is for loads that may reach any backend.
	Forward bool
	// SkipEmpty lets a group load without good rows succeed at once. Otherwise that load commits an empty transaction.
	SkipEmpty bool
	// Job describes the long job that the load is a step of, if there is one.
	Job write.Job
	// OnlyForErrorLog keeps the load out of the History, unless the load has an error log.
	OnlyForErrorLog bool
	// Warnings become the first warnings of the Result. NoRowWarning is added if the decoder has unselected every row.
	Warnings     []string
	NoRowWarning string
	// Watcher, unless it is nil, lets a context interrupt the Source's reads, until stop is called.
	Watcher interface {
		Watch(context.Context) (stop func())
	}
	// StoreRows, unless it is nil, commits the rows in place of the pipeline. It gets the rows from Load.Collect.
	StoreRows func(context.Context) error
}

// CheckMode returns an error unless name is a valid Options.Mode.
func CheckMode(name string) error {
	if _, ok := meta.ParseCommitMode(name); !ok && name != "" {
		return doriserr.New(doriserr.BadProperty, "group_commit can only be [async_mode, sync_mode, off_mode], found: %s", name)
	}
	return nil
}
