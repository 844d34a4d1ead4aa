package raftfsm

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/internal/retry"
	"dorisgo/rpc/peer"
)

const (
	// rpcTime bounds a message to another member and its answer; a snapshot has as
	// much for each 256 KB.
	rpcTime = 2 * time.Second
	// pooled is how many idle connections to a member are kept.
	pooled = 4
	// startSilence is how long a member hears and does not answer after its start:
	// longer than readLease, since it has forgotten whom it promised not to depose.
	startSilence = 500 * time.Millisecond
)

// wire carries raft's messages: a raft.NetworkTransport, or one in memory.
type wire interface {
	raft.Transport
	raft.WithPreVote
	raft.WithClose
}

// transport is all that this member says to the others and hears from them. Entries
// and heartbeats leave through AppendEntries alone, since it offers no pipeline: that
// would save a round trip where an fsync is waited for.
type transport struct {
	wire
	lease  *lease
	voters func() []raft.Server
	// heard are the messages for raft's main loop.
	heard     chan raft.RPC
	heartbeat func(raft.RPC)
	// committed takes the leader's answer to a read.
	committed chan Committed
	// watchdog silences a leader whose disk hangs; progress is what it knows of the
	// others.
	watchdog   *diskWatchdog
	progress   *progress
	agreements agreements
	// notifying has the empty messages that are on their way in the background.
	notifying sync.WaitGroup
	// admitted is set once this member may take part, and so may be elected.
	admitted atomic.Bool
	// steppedDown is when this member last gave up a leadership that did not work, or nil.
	steppedDown atomic.Pointer[time.Time]
}

// mayLead is nil if this member may send heartbeats and ask for votes. One that has stepped down would often win
// the next election, since its log is the longest.
func (t *transport) mayLead() error {
	if at := t.steppedDown.Load(); at != nil && time.Since(*at) < stalledAfter {
		return errors.New("this frontend has stepped down, and leaves the election to the others")
	}
	return nil
}

// mayStand is nil if this member may ask for votes. A late handover makes a candidate even of a nonvoter.
func (t *transport) mayStand(self []byte) error {
	if !t.admitted.Load() || !slices.ContainsFunc(t.voters(), func(s raft.Server) bool { return s.ID == raft.ServerID(self) }) {
		return errors.New("this frontend has no vote, or does not know yet whether it may take part")
	}
	return t.mayLead()
}

// raftState is what the transport asks of raft.
type raftState interface {
	State() raft.RaftState
	CurrentTerm() uint64
	LeaderWithID() (raft.ServerAddress, raft.ServerID)
}

func newTransport(w wire) *transport {
	return &transport{
		wire: w, lease: &lease{}, heard: make(chan raft.RPC), committed: make(chan Committed, 1),
		watchdog: newDiskWatchdog(), progress: newProgress(),
	}
}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.heard }

// SetHeartbeatHandler implements raft.Transport.
func (t *transport) SetHeartbeatHandler(f func(raft.RPC)) { t.heartbeat = f }

// receive gives raft what others say, from silence after the start on, until ctx ends. Raft must have set its heartbeat handler.
func (t *transport) receive(ctx context.Context, silence time.Duration, r raftState) {
	if !retry.Sleep(ctx, silence) {
		return
	}
	// Raft handles heartbeats beside its main loop, so one that changes the term or the role would race with that loop.
	t.wire.SetHeartbeatHandler(func(m raft.RPC) {
		if h, ok := m.Command.(*raft.AppendEntriesRequest); ok && h.Term == r.CurrentTerm() && r.State() == raft.Follower {
			t.heartbeat(m)
			return
		}
		select {
		case t.heard <- m:
		case <-ctx.Done():
			m.Respond(nil, raft.ErrRaftShutdown)
		}
	})
	var notices commitNotices
	for {
		m, due := notices.next()
		if !due {
			select {
			case m = <-t.wire.Consumer():
				notices.heard(m)
			case notices.known = <-t.committed:
				continue
			case <-ctx.Done():
				return
			}
		}
		switch c := m.Command.(type) {
		case *raft.TimeoutNowRequest:
			// This message has no term, and overrides the promise on which a later leader's read lease rests.
			if _, leader := r.LeaderWithID(); string(leader) != string(c.ID) {
				m.Respond(nil, errors.New("only the leader may hand its role over"))
				continue
			}
		case *raft.RequestPreVoteRequest:
			own := *c // a wire in memory gives all members the same request
			own.ID, m.Command = t.knownVoter(), &own
		case *raft.RequestVoteRequest:
			if own := *c; !c.LeadershipTransfer { // with that flag, a removed voter would depose the leader
				own.ID, m.Command = t.knownVoter(), &own
			}
		}
		select {
		case t.heard <- m:
		case <-ctx.Done():
			return
		}
	}
}

// knownVoter is an id under which a candidate passes for a voter. Raft refuses one whose promotion this member has
// missed, though no other may be able to lead. It uses the id for nothing else, and records a vote by the address.
func (t *transport) knownVoter() []byte {
	if voters := t.voters(); len(voters) > 0 {
		return []byte(voters[0].ID)
	}
	return nil
}

// AppendEntriesPipeline implements raft.Transport.
func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// AppendEntries implements raft.Transport. It has entries, the commit index and
// heartbeats.
func (t *transport) AppendEntries(id raft.ServerID, to raft.ServerAddress, m *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) error {
	if !t.watchdog.wait(rpcTime) {
		return errDiskHangs
	}
	if err := t.mayLead(); err != nil {
		return err
	}
	known, due := t.agreements.vouch(id, m)
	if due {
		notice := *m // raft reuses m
		t.notifying.Go(func() { _ = t.send(id, to, &notice, new(raft.AppendEntriesResponse)) })
	}
	if known {
		*answer = raft.AppendEntriesResponse{RPCHeader: raft.RPCHeader{ProtocolVersion: m.ProtocolVersion}, Term: m.Term, LastLog: m.PrevLogEntry, Success: true}
		return nil
	}
	err := t.send(id, to, m, answer)
	if err != nil && !isHeartbeat(m) {
		t.progress.awaitAnswer(id, t.watchdog.leads)
	}
	return err
}

// send notes what a member's answer proves.
func (t *transport) send(id raft.ServerID, to raft.ServerAddress, m *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) error {
	sent := time.Now()
	err := t.wire.AppendEntries(id, to, m, answer)
	t.agreements.note(id, m, err == nil && answer.Success)
	if err != nil {
		if len(m.Entries) > 0 {
			t.progress.unanswered(id, sent)
		}
		return err
	}
	t.progress.answered(id, m, answer)
	if answer.Success {
		t.lease.answered(id, m.Term, sent)
	}
	return nil
}

// RequestPreVote implements raft.WithPreVote.
func (t *transport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, m *raft.RequestPreVoteRequest, answer *raft.RequestPreVoteResponse) error {
	if err := t.mayStand(m.ID); err != nil {
		return err
	}
	return resendIfStale(func() error { return t.wire.RequestPreVote(id, to, m, answer) })
}

// RequestVote implements raft.Transport.
func (t *transport) RequestVote(id raft.ServerID, to raft.ServerAddress, m *raft.RequestVoteRequest, answer *raft.RequestVoteResponse) error {
	if err := t.mayStand(m.ID); err != nil {
		return err
	}
	return resendIfStale(func() error { return t.wire.RequestVote(id, to, m, answer) })
}

// TimeoutNow implements raft.Transport. The others elect whom it reaches although
// they have a leader, so the lease ends first.
func (t *transport) TimeoutNow(id raft.ServerID, to raft.ServerAddress, m *raft.TimeoutNowRequest, answer *raft.TimeoutNowResponse) error {
	t.lease.end()
	return resendIfStale(func() error { return t.wire.TimeoutNow(id, to, m, answer) })
}

// InstallSnapshot implements raft.Transport.
func (t *transport) InstallSnapshot(id raft.ServerID, to raft.ServerAddress, m *raft.InstallSnapshotRequest, answer *raft.InstallSnapshotResponse, data io.Reader) error {
	done := t.progress.sends(id, m.LastLogIndex)
	err := t.wire.InstallSnapshot(id, to, m, answer, data)
	done(err)
	return err
}

// noTerm is a term that no leader has: a cluster is founded in term 1, and its first leader is elected in term 2.
const noTerm = 1

// term asks a member for its term, and changes nothing there.
func (t *transport) term(from, to raft.Server) (uint64, error) {
	m := &raft.AppendEntriesRequest{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(from.ID), Addr: []byte(from.Address)},
		Term:      noTerm,
	}
	var answer raft.AppendEntriesResponse
	err := resendIfStale(func() error { return t.wire.AppendEntries(to.ID, to.Address, m, &answer) })
	return answer.Term, err
}

// resendIfStale sends a message again that met a pooled connection to an earlier incarnation of
// the other end. Raft answers repeated votes alike.
func resendIfStale(send func() error) (err error) {
	for range pooled + 1 {
		if err = send(); !hungUp(err) {
			return err
		}
	}
	return err
}

// hungUp reports that the other end had closed the connection.
func hungUp(err error) bool {
	// What decodes the answer says so in its own way.
	if e, ok := errors.AsType[interface {
		error
		Cause() error
	}](err); ok {
		err = e.Cause()
	}
	return peer.HungUp(err)
}

// network is a stream layer whose connections end when the other end is silent in
// the middle of a message. Raft reads a snapshot on its main loop, without a
// deadline: a leader whose machine vanished would take this member's vote along.
type network struct{ raft.StreamLayer }

// Accept implements net.Listener.
func (l network) Accept() (net.Conn, error) {
	c, err := l.StreamLayer.Accept()
	if err != nil {
		return nil, err
	}
	return &deadlineConn{Conn: c}, nil
}

// deadlineConn is a connection on which messages come in, and an answer leaves for each.
// One goroutine uses it at a time.
type deadlineConn struct {
	net.Conn
	// begun says that a part of a message is here; bounded, that the connection has
	// a deadline.
	begun, bounded bool
}

// Read implements net.Conn.
func (c *deadlineConn) Read(b []byte) (int, error) {
	if c.begun || c.bounded {
		var end time.Time
		if c.begun {
			end = time.Now().Add(rpcTime)
		}
		if err := c.SetReadDeadline(end); err != nil {
			return 0, err
		}
		c.bounded = c.begun
	}
	n, err := c.Conn.Read(b)
	c.begun = c.begun || n > 0
	if errors.Is(err, os.ErrDeadlineExceeded) {
		c.Close() // what follows is the rest of a message
	}
	return n, err
}

// Write implements net.Conn.
func (c *deadlineConn) Write(b []byte) (int, error) {
	c.begun = false
	return c.Conn.Write(b)
}
