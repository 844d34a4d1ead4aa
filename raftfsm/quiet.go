package raftfsm

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Besides its heartbeats, raft sends each follower an empty message with the commit index every CommitTimeout, and the next
// entry waits for the answer. The transport answers such messages itself. It sends those that have news in the background.
const (
	// repeatEvery is how often an empty message without news is sent, for a follower that has restarted.
	repeatEvery = 150 * time.Millisecond
	// trustFor is how long a follower's answer stands in for later ones. A leader that is cut off steps down that much later.
	trustFor = 250 * time.Millisecond
)

// agreements know which empty messages need no answer. The zero value is ready, and safe for concurrent use.
type agreements struct {
	mu        sync.Mutex
	followers map[raft.ServerID]*agreement
}

// agreement is a follower's word that it has the log of the leader of term through last.
type agreement struct {
	term, last uint64
	answered   time.Time
	// commit is the last commit index sent to the follower, and told is when it was sent.
	commit uint64
	told   time.Time
}

// vouch reports whether the answer to a message is known, and if so, whether the follower must still get the message.
func (q *agreements) vouch(id raft.ServerID, m *raft.AppendEntriesRequest) (known, due bool) {
	if len(m.Entries) > 0 || isHeartbeat(m) {
		return false, false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	a := q.followers[id]
	if a == nil || a.term != m.Term || a.last != m.PrevLogEntry || time.Since(a.answered) >= trustFor {
		return false, false
	}
	commit := min(m.LeaderCommitIndex, a.last)
	due = commit > a.commit || time.Since(a.told) >= repeatEvery
	if due {
		a.commit, a.told = commit, time.Now()
	}
	return true, due
}

// note takes the outcome of a message that was sent. After a failure, raft gets real answers again.
func (q *agreements) note(id raft.ServerID, m *raft.AppendEntriesRequest, accepted bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.followers == nil {
		q.followers = map[raft.ServerID]*agreement{}
	}
	a, last := q.followers[id], m.PrevLogEntry+uint64(len(m.Entries))
	switch {
	case !accepted:
		delete(q.followers, id)
	case isHeartbeat(m):
	case a == nil || m.Term > a.term || m.Term == a.term && last > a.last:
		q.followers[id] = &agreement{term: m.Term, last: last, answered: time.Now(), commit: min(m.LeaderCommitIndex, last), told: time.Now()}
	case m.Term == a.term && last == a.last:
		a.answered = time.Now()
	}
}

// isHeartbeat reports whether a message is a heartbeat, by the same fields that the raft library checks.
func isHeartbeat(m *raft.AppendEntriesRequest) bool {
	return m.PrevLogEntry == 0 && m.PrevLogTerm == 0 && len(m.Entries) == 0 && m.LeaderCommitIndex == 0
}
