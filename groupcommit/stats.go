package groupcommit

import (
	"cmp"
	"slices"
	"sync/atomic"
	"time"
)

// SealReason says why a group was sealed.
type SealReason string

// The reasons.
const (
	SealBytes    SealReason = "bytes"
	SealInterval SealReason = "interval"
	SealAuto     SealReason = "auto"   // the automatic interval
	SealReader   SealReason = "reader" // a reader waits for its rows, or a load that was switched to sync
	SealMemory   SealReason = "memory"
	SealBacklog  SealReason = "backlog" // the commit of more rows would take too long
	SealSchema   SealReason = "schema"
	SealOrder    SealReason = "order"
	SealTokens   SealReason = "tokens"
	SealWAL      SealReason = "wal"
	SealWitness  SealReason = "witness" // its second copy takes nothing more
	SealIdle     SealReason = "idle"
	SealStop     SealReason = "stop"
	SealAsked    SealReason = "asked"
	SealReplay   SealReason = "replay" // committed from the WAL
)

// Counters are totals since the start of the process.
type Counters struct {
	// Loads and Rows joined a group; Repeats were answered from an earlier load.
	Loads, Rows, Repeats atomic.Int64
	// Sharers are requests whose rows were part of another request's load. The caller counts them.
	Sharers atomic.Int64
	// LeftOut are loads that joined, and whose tokens other transactions turned out to have.
	LeftOut atomic.Int64
	// Discarded groups were opened and never used; Failed are sync groups whose
	// waiters got an error.
	Discarded, Failed atomic.Int64
	// Switched are async loads that ran as sync.
	Switched atomic.Int64
	// NoWitness are those of them for which no backend could keep a second copy.
	NoWitness atomic.Int64
	// WitnessFailures counts how often a witness was given up, TakeOvers the groups that this
	// backend took over as their witness.
	WitnessFailures, TakeOvers atomic.Int64
	// Replayed are async groups that a replay committed, those of earlier incarnations
	// included; ReplayFailures are attempts.
	Replayed, ReplayFailures atomic.Int64
	// Quarantined counts the WALs that were moved to tmp.
	Quarantined atomic.Int64
}

// TableStats is a table's state on this backend.
type TableStats struct {
	DBID int64
	// Groups are those that are not yet released.
	Groups int
	// Waiting are the WALs that wait for replay: those that count for
	// group_commit_max_wal_num_per_table, and copies that could not be committed. LastError is why.
	Waiting   int
	LastError error
	Open      []OpenGroup
	// Lag is the age of the oldest async row that is not visible. Overdue is how long ago the interval of such a row ended, at most.
	Lag, Overdue time.Duration
	// Throttled adds up how long async loads have waited for commits to catch up.
	Throttled time.Duration
}

// OpenGroup is a group that has loads and takes more.
type OpenGroup struct {
	Async                 bool
	Loads                 int
	Rows, Bytes, MaxBytes int64
	// First is when its first load came. It is sealed at Due, or earlier if it fills, a reader
	// waits for it, or its interval is automatic.
	First, Due time.Time
}

// Counters are the manager's totals; the pointer may be kept.
func (m *Manager) Counters() *Counters { return &m.counters }

// Stats is the state of every table that was seen, by table id.
func (m *Manager) Stats() map[int64]TableStats {
	out := map[int64]TableStats{}
	m.eachTable(func(t *table) {
		groups := t.groups()
		copies, why := t.failingCopies()
		lag, overdue := t.lag()
		t.mu.Lock()
		defer t.mu.Unlock()
		s := TableStats{DBID: t.dbID, Groups: groups, Waiting: t.waiting() + copies, LastError: cmp.Or(why, t.lastErr)}
		s.Lag, s.Overdue, s.Throttled = lag, overdue, time.Duration(t.throttled.Load())
		for _, q := range t.open {
			if q.loads > 0 {
				s.Open = append(s.Open, OpenGroup{q.async, q.loads, q.rows, q.bytes, q.maxBytes, q.first, q.due})
			}
		}
		out[t.id] = s
	})
	return out
}

// lag is TableStats.Lag and Overdue. It includes the closed WALs that are kept for other backends.
func (t *table) lag() (lag, overdue time.Duration) {
	for _, line := range append(t.copyLines(), t) {
		line.mu.Lock()
		dropped := slices.ContainsFunc(line.parked, func(p *parked) bool { return p.state == recycled })
		for _, r := range line.seen {
			for _, g := range r.groups {
				if !dropped && g != nil && g.async && !g.first.IsZero() && !g.resolved() {
					lag, overdue = max(lag, time.Since(g.first)), max(overdue, time.Since(g.due))
				}
			}
		}
		line.mu.Unlock()
	}
	return lag, overdue
}
