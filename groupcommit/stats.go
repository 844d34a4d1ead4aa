package groupcommit

import (
	"cmp"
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
		t.mu.Lock()
		defer t.mu.Unlock()
		s := TableStats{DBID: t.dbID, Groups: groups, Waiting: t.waiting() + copies, LastError: cmp.Or(why, t.lastErr)}
		for _, q := range t.open {
			if q.loads > 0 {
				s.Open = append(s.Open, OpenGroup{q.async, q.loads, q.rows, q.bytes, q.maxBytes, q.first, q.due})
			}
		}
		out[t.id] = s
	})
	return out
}
