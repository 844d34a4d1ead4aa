package cluster

import (
	"sync"
	"time"

	"dorisgo/fe/access"
	"dorisgo/fe/capacity"
	"dorisgo/fe/member"
	"dorisgo/fe/mysql"
	"dorisgo/fe/tabletsched"
	"dorisgo/fe/wallclock"
	"dorisgo/internal/turns"
	"dorisgo/meta"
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
	// LowOnSpace is why this frontend's disk takes no changes, if it does not; it may be nil.
	LowOnSpace func() error
	// Full reports whether a backend's disks are above the high watermark.
	Full func(backendID int64) bool
	// PartitionLimits reads the configuration, which may change at any time.
	PartitionLimits func() PartitionLimits

	// The rest is known only to the leader, and is empty elsewhere.

	// Beats are the backends' newest heartbeats.
	Beats func() map[int64]Beat
	// Metadata is the memory that the catalog takes; it may be nil.
	Metadata func() capacity.Usage
	// Replica is what a backend reported of a replica.
	Replica func(backendID, tabletID, replicaID int64) (r ReplicaReport, ok bool)
	// Repairs are the replicas that are being filled.
	Repairs func() []tabletsched.Clone
	// RepairFirst is tabletsched.Scheduler.RepairFirst.
	RepairFirst func(partitions []*meta.Partition, first bool)
	// Checks compares replicas; nil if this frontend cannot.
	Checks Checks
	// Upkeep is the last round of dynamic partitioning and retention.
	Upkeep Upkeeps
	// Clock judges the wall clock for retention.
	Clock wallclock.Clock
	// HistoryTurns has the copies into histories that wait or run.
	HistoryTurns turns.Queue
	// HistoryFailures has a HistoryFailure for a meta.HistoryCopy of the history table and the partition that is to be read.
	HistoryFailures sync.Map
}

// PartitionLimits are the configuration keys that can keep a table's rules from working.
type PartitionLimits struct {
	// Off says that dynamic_partition_enable is false.
	Off bool
	// MaxAuto is max_auto_partition_num.
	MaxAuto int
}

// HistoryFailure is why rows have not reached the history of a materialized view.
type HistoryFailure struct {
	Err error
	// Pause ends at RetryAt.
	Pause   time.Duration
	RetryAt time.Time
	// Since is when a copy first started and failed. It is zero if none has.
	Since time.Time
}

// HistoryFailure is one of the HistoryFailures, or zero.
func (f *Facts) HistoryFailure(key meta.HistoryCopy) HistoryFailure {
	stored, _ := f.HistoryFailures.Load(key)
	failure, _ := stored.(HistoryFailure)
	return failure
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

// Beat is the newest heartbeat of a backend.
type Beat struct {
	At time.Time
	// Wall is what the backend's clock showed.
	Wall time.Time
	// FailedRoots are the storage roots that are out of service.
	FailedRoots int64
	// AvailBytes and TotalBytes are those of its disks; 0 if nothing is known.
	AvailBytes, TotalBytes int64
	// TrashBytes is nil if it is not known.
	TrashBytes *int64
	// Findings may be nil.
	Findings *fepb.Findings
	// FlightPort is its arrow_flight_sql_port, 0 for none.
	FlightPort int
}

// ReplicaReport is what a BE says of a replica of its own.
type ReplicaReport struct {
	// Through is the version through which it is gap-free there.
	Through, Rows, Bytes int64
	// Versions is how many rowsets it has.
	Versions int64
	// ColdBytes is the size of its objects in S3, which Bytes leaves out.
	ColdBytes int64
	// DeadBytes is the part of Bytes that deleted and replaced rows take.
	DeadBytes int64
}

// Size adds up what backends have reported of partitions.
type Size struct {
	// Rows are those of the newest replica of each tablet, Bytes those of all Replicas.
	Rows, Bytes int64
	Replicas    int
	// ColdBytes counts the objects of each tablet once.
	ColdBytes int64
	// Unknown says that some tablet has not been reported. Rows and Bytes are 0 then.
	Unknown bool
}

// Size is that of some partitions together.
func (f *Facts) Size(parts ...*meta.Partition) (s Size) {
	for _, p := range parts {
		for _, t := range p.Tablets {
			var newest *ReplicaReport
			var cold int64
			for _, r := range t.Replicas {
				report, ok := f.Replica(r.BackendID, t.ID, r.ID)
				cold = max(cold, report.ColdBytes)
				if s.Bytes += report.Bytes; ok && (newest == nil || report.Through > newest.Through) {
					newest = &report
				}
			}
			s.ColdBytes += cold
			if s.Replicas += len(t.Replicas); newest == nil {
				s.Unknown = true
			} else {
				s.Rows += newest.Rows
			}
		}
	}
	if s.Unknown {
		s.Rows, s.Bytes = 0, 0
	}
	return s
}
