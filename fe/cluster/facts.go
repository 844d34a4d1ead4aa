package cluster

import (
	"time"

	"dorisgo/fe/access"
	"dorisgo/fe/backends"
	"dorisgo/fe/capacity"
	"dorisgo/fe/member"
	"dorisgo/fe/mysql"
	"dorisgo/fe/reports"
	"dorisgo/fe/tabletsched"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/fepb"
)

// Facts are this frontend's sources of knowledge. They are safe for concurrent use.
type Facts struct {
	Catalog *access.Catalog
	// ID and Host are this frontend's.
	ID, Host string
	Members  Members
	// Frontends calls the other ones; nil if there can be none.
	Frontends Frontends
	// Processes are this frontend's connections. It is set before the first one.
	Processes *mysql.Server
	// Slow are its latest slow statements.
	Slow SlowLog
	// LowOnSpace is why this frontend's disk takes no changes, if it does not.
	LowOnSpace func() error
	// Leaderless reports whether no leader is known and too few frontends answer to elect one.
	Leaderless func() bool
	// Router knows the suspects; nil if there are none.
	Router *router.Router
	// Full reports whether a backend's disks are above the high watermark.
	Full func(backendID int64) bool

	// The rest is known only to the leader, and is empty elsewhere.

	Reports *reports.Store
	Repairs Repairs
	// Faults are the links and disks of nodes that fail or are slow.
	Faults func() []backends.Fault
	// SenderNotices are the frontends' notices of direct writes.
	SenderNotices func() []*fepb.SenderNotice
	// Metadata is the memory that the catalog takes.
	Metadata func() capacity.Usage
	// Checks compares replicas.
	Checks Checks
	stops  delayedStops
}

// Members are the frontends, as member.Members knows them.
type Members interface {
	Seen(serverID string) (s member.Seen, alive bool)
	Votes(serverID string) bool
	MayDrop(serverID string) error
}

// Checks compares the replicas of tablets, on the leader.
type Checks interface {
	// Start begins to compare, one tablet after the other, and does not wait.
	Start(tablets []int64)
	// Last is the newest comparison of a tablet.
	Last(tabletID int64) (at time.Time, version int64, ok bool)
}

// Repairs are those of replicas, as tabletsched.Scheduler runs them.
type Repairs interface {
	Running() []tabletsched.Clone
	RepairFirst(partitions []*meta.Partition, first bool)
}
