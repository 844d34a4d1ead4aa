package raftfsm

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/meta"
	"dorisgo/rpc/peer"
)

const (
	// storeBound is how long a call of the log store may take.
	storeBound = 10 * time.Second
	// maxEnqueue is how long a proposal waits to be taken by raft, and
	// proposeBound how long for its decision if the context has no deadline.
	maxEnqueue, proposeBound = 5 * time.Second, 30 * time.Second
)

// Config is what a Node is opened with. Timers and sizes that are 0 get their defaults.
type Config struct {
	// Dir holds identity, log and snapshots. Unused if InMemory.
	Dir string
	// ConfFile is the frontend's configuration file, if it has one, for the commands that errors name.
	ConfFile string
	// AwaitBackend makes the first leader after a restart hold back its commands until Confirm is called.
	AwaitBackend bool
	// Listener takes the connections of other members. The Node closes it.
	Listener net.Listener
	// Find names the addresses (host:port) at which a member may listen, the
	// likeliest first. It is asked at each dial: raft knows members by their ids
	// alone, and one that moved is the same member.
	Find func(serverID string) []string
	// Admit, if it is set, is asked once whether this node may take part in its group.
	// Until it returns the node answers no other member and asks none for its vote; an
	// error is fatal. ctx ends with the node.
	Admit func(ctx context.Context) error
	// Self proves who this node is; from Open on it says what the directory and
	// the metadata know.
	Self *peer.Self
	// Transport replaces these three in tests. Its address is the server id.
	Transport wire
	// AskLeader calls ReadIndex, and then Term, at the node that leads. Without it CatchUp works
	// on the leader alone.
	AskLeader func(ctx context.Context, strong bool) (Committed, error)
	// AskBackends returns the newest catalog index that backends know, within a bound of its own. Only if one
	// of them is leased does that index cover all acknowledged changes. It may be nil.
	AskBackends func(context.Context) (index uint64, leased bool)
	// AskLease is AskLeader after a call of GrantLease there. Without it, this node has no catalog lease.
	AskLease func(ctx context.Context) (c Committed, granted bool)
	// Missing, if it is set, says what keeps the group from having a leader; it is empty if
	// one can be elected.
	Missing func() string
	// ClusterConfig are the cluster-wide keys (meta.ConfigKeys) of a new cluster.
	ClusterConfig map[string]string
	// FeatureLevel is that of a new cluster, which has no older build to go back to; 0 is MinLevel.
	FeatureLevel uint32
	// MinLevel is the floor; 0 is meta.MinLevel. Tests stand in for other builds by it.
	MinLevel uint32
	// Logger is required.
	Logger *slog.Logger
	// InMemory keeps everything in memory, for tests.
	InMemory bool
	// Memory is where, nil for a new place. A node that gets that of an earlier one restarts it.
	Memory *Memory
	// ServerID is that of a new node in tests; otherwise it is random, and in Dir.
	ServerID string
	// Reserve, unless it is nil, may refuse a command before the leader proposes it. done is called once Propose returns.
	Reserve func(context.Context, meta.Command) (done func(), err error)
	// OnLock, unless it is nil, is called whenever a reader or Apply has locked the state, and unlocking before that ends.
	// Tests measure by it how much work commits wait for, apart from snapshots.
	OnLock func(*meta.State) (unlocking func())
	// Fatal ends the process. It is called at most once, from any goroutine,
	// after the raft transport was closed, and may return in tests.
	Fatal func(error)

	// HeartbeatTimeout, ElectionTimeout and LeaderLease are raft's timers. A
	// node that is alone in its group does not wait for them.
	HeartbeatTimeout, ElectionTimeout, LeaderLease time.Duration
	// CommitTimeout is how late the others learn that an entry of an idle leader is
	// committed, twice as much at most.
	CommitTimeout time.Duration
	// SnapshotEntries and SnapshotBytes of log since the last snapshot make a
	// new one. TrailingEntries stay in the log after it, up to 1.25 times SnapshotBytes: that
	// reaches back to the snapshot before, in case the new one is damaged.
	SnapshotEntries, TrailingEntries uint64
	SnapshotBytes                    int64
	// SnapshotInterval is how often SnapshotEntries and changes of the catalog are looked at.
	SnapshotInterval time.Duration

	// startSilence is another one in tests.
	startSilence time.Duration
	// diskUsage replaces the file system's answer in tests.
	diskUsage func(dir string) (free, total uint64, err error)
}

// Memory stands in for a data directory. It serves one Node at a time.
type Memory struct {
	Log       store
	Snapshots raft.SnapshotStore
	dir       directory
}

// withDefaults fills zero bounds and timers.
func (c Config) withDefaults() Config {
	c.HeartbeatTimeout = cmp.Or(c.HeartbeatTimeout, 500*time.Millisecond)
	c.ElectionTimeout = cmp.Or(c.ElectionTimeout, max(500*time.Millisecond, c.HeartbeatTimeout))
	c.LeaderLease = cmp.Or(c.LeaderLease, min(400*time.Millisecond, c.HeartbeatTimeout))
	c.CommitTimeout = cmp.Or(c.CommitTimeout, 5*time.Millisecond)
	c.SnapshotEntries = cmp.Or(c.SnapshotEntries, 8192)
	c.TrailingEntries = cmp.Or(c.TrailingEntries, 20_000)
	c.SnapshotBytes = cmp.Or(c.SnapshotBytes, 32<<20)
	c.SnapshotInterval = cmp.Or(c.SnapshotInterval, time.Minute)
	c.MinLevel = cmp.Or(c.MinLevel, meta.MinLevel)
	c.FeatureLevel = cmp.Or(c.FeatureLevel, c.MinLevel)
	c.startSilence = cmp.Or(c.startSilence, startSilence)
	if c.Memory == nil {
		c.Memory = &Memory{Log: raft.NewInmemStore(), Snapshots: raft.NewInmemSnapshotStore()}
	}
	if c.diskUsage == nil {
		c.diskUsage = diskUsage
	}
	return c
}

func (c *Config) validate() error {
	switch {
	case c.Logger == nil:
		return errors.New("raftfsm: a logger is required")
	case c.Fatal == nil:
		return errors.New("raftfsm: Fatal is required")
	case (c.Listener == nil || c.Self == nil) == (c.Transport == nil):
		return errors.New("raftfsm: either Listener and Self or Transport is required")
	case !c.InMemory && c.Dir == "":
		return errors.New("raftfsm: a directory is required")
	case c.InMemory && c.ServerID == "":
		return errors.New("raftfsm: a node in memory needs a server id")
	}
	return nil
}

// raftConfig is raft's own configuration.
func (c *Config) raftConfig(id string, logger *slog.Logger) *raft.Config {
	rc := raft.DefaultConfig()
	rc.LocalID = raft.ServerID(id)
	// One more than the wanted time: electIfAlone lowers it, which makes raft
	// hold an election at once.
	rc.HeartbeatTimeout = c.HeartbeatTimeout + time.Millisecond
	rc.ElectionTimeout = c.ElectionTimeout + time.Millisecond
	rc.LeaderLeaseTimeout = c.LeaderLease
	rc.SnapshotThreshold = c.SnapshotEntries
	rc.SnapshotInterval = c.SnapshotInterval
	rc.TrailingLogs = 1 // raft counts no bytes: watchedStore.DeleteRange keeps more
	rc.CommitTimeout = c.CommitTimeout
	rc.MaxAppendEntries = 64 // raft allocates room for so many entries at each commit
	rc.NoLegacyTelemetry = true
	rc.LogLevel = "INFO"
	rc.LogOutput = &logWriter{logger: logger}
	return rc
}
