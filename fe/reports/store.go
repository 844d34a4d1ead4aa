// Package reports is what backends tell the leader: their heartbeats, and the state of their replicas. fe/rpc writes the
// Store, and SHOW, the tablet scheduler and upkeep read it. Nothing here is durable: backends repeat it all to a new leader.
//
// Reports are seconds old, and their sizes are estimates (size.go). A decision that erases rows asks the replicas instead (measure.go).
package reports

import (
	"maps"
	"sync"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// Node is the replicated state, as raftfsm.Node is.
type Node interface {
	View(f func(*meta.State))
	IsLeader() bool
}

// Store has the newest reports. It is safe for concurrent use.
type Store struct {
	// MayRunJob is that of router.Health. It may be replaced before the first call.
	MayRunJob func(*meta.Backend) bool

	node Node
	// mu may be taken inside a View, but not the other way round.
	mu       sync.Mutex
	beats    map[int64]Beat
	replicas map[replicaKey]*fepb.ReplicaState
	// sweepAt is the number of replicas at which the next sweep is due.
	sweepAt int
}

type replicaKey struct{ backend, tablet int64 }

// minSweep is the least number of replicas that are worth a sweep.
const minSweep = 1024

// New returns an empty Store.
func New(node Node) *Store {
	return &Store{
		MayRunJob: func(b *meta.Backend) bool { return b != nil && b.Alive },
		node:      node, beats: map[int64]Beat{}, replicas: map[replicaKey]*fepb.ReplicaState{}, sweepAt: minSweep,
	}
}

// Beat is the newest heartbeat of a BE, on the leader.
type Beat struct {
	At                     time.Time
	BootEpoch              uint64
	AvailBytes, TotalBytes int64
	// TrashBytes is nil if the BE does not tell.
	TrashBytes *int64
	Shortage   int32
	// MemoryLimit is the BE's mem_limit, 0 if the BE does not tell.
	MemoryLimit int64
	// FailedRoots are the storage roots that the BE continues without.
	FailedRoots int64
	// Stopping: the BE takes no more loads in this incarnation.
	Stopping bool
	// Wall is what the BE's clock showed.
	Wall time.Time
	// Findings are the last that the BE sent, nil if it sent none. Nobody changes them.
	Findings *fepb.Findings
	// Flight is nil if the BE serves no Arrow Flight.
	Flight *fepb.FlightPort
}

// Full reports whether a share of the backend's disks, in percent, is in use.
func (b Beat) Full(percent int) bool { return b.TotalBytes > 0 && b.Beyond(percent) >= 0 }

// Beyond is by how many bytes the use exceeds a share. The trash does not count, since a backend empties it when it needs the space.
func (b Beat) Beyond(percent int) int64 {
	used := b.TotalBytes - b.AvailBytes
	if b.TrashBytes != nil && b.Shortage == 0 { // otherwise it could not
		used -= *b.TrashBytes
	}
	return used - b.TotalBytes*int64(percent)/100
}

// NoteBeat replaces a backend's heartbeat, and returns the last one. Findings stay until the backend sends others or restarts.
func (s *Store) NoteBeat(backendID int64, b Beat) (last Beat) {
	s.mu.Lock()
	defer s.mu.Unlock()
	last = s.beats[backendID]
	if b.Findings == nil && b.BootEpoch == last.BootEpoch {
		b.Findings = last.Findings
	}
	s.beats[backendID] = b
	return last
}

// Beats returns the newest heartbeats by backend. A former leader has none, since its own are outdated.
func (s *Store) Beats() map[int64]Beat {
	if !s.node.IsLeader() {
		return nil
	}
	return s.LastBeats()
}

// LastBeats is Beats for callers that must not take the end of a term for the silence of all backends.
func (s *Store) LastBeats() (beats map[int64]Beat) {
	s.node.View(func(st *meta.State) {
		s.mu.Lock()
		defer s.mu.Unlock()
		maps.DeleteFunc(s.beats, func(id int64, _ Beat) bool { return st.Backend(id) == nil })
		beats = maps.Clone(s.beats)
	})
	return beats
}

// NoteReplicas replaces a backend's reports of some tablets. Nobody may change the states afterwards.
func (s *Store) NoteReplicas(backendID int64, states ...*fepb.ReplicaState) {
	s.mu.Lock()
	for _, state := range states {
		s.replicas[replicaKey{backendID, state.TabletId}] = state
	}
	due := len(states) > 0 && len(s.replicas) >= s.sweepAt
	s.mu.Unlock()
	if due {
		s.sweep()
	}
}

// sweep forgets the replicas that the catalog no longer has. The next sweep waits until there are twice as many
// as are left, so that a report costs the same however many there are.
func (s *Store) sweep() {
	tables := meta.Read(s.node, (*meta.State).KeptTables)
	live := map[replicaKey]int64{}
	for _, t := range tables {
		for _, p := range t.AllPartitions() {
			for _, tablet := range p.Tablets {
				for _, r := range tablet.Replicas {
					live[replicaKey{r.BackendID, tablet.ID}] = r.ID
				}
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.replicas, func(k replicaKey, r *fepb.ReplicaState) bool { return live[k] != r.ReplicaId })
	s.sweepAt = max(minSweep, 2*len(s.replicas))
}

// Replica returns the newest report of a replica, or nil and false. A former leader has none.
func (s *Store) Replica(backendID, tabletID, replicaID int64) (*fepb.ReplicaState, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.replicas[replicaKey{backendID, tabletID}]
	if state == nil || state.ReplicaId != replicaID || !s.node.IsLeader() {
		return nil, false
	}
	return state, true
}
