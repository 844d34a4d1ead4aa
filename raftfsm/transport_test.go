package raftfsm

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// loopback is a transport on a TCP port, as in production but for the hello.
func loopback(t *testing.T, addr string) *transport {
	t.Helper()
	ln, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	tr := newTransport(raft.NewNetworkTransport(network{plain{ln}}, pooled, rpcTime, &logWriter{logger: quiet()}))
	tr.admitted.Store(true)
	tr.voters = func() []raft.Server { return []raft.Server{{}} } // the tests' candidates have no id
	return tr
}

// voting answers what a transport hears until the function that it returns is called,
// which closes the transport too. It closes reading when it begins to read a snapshot.
func voting(t *testing.T, tr *transport, reading chan<- struct{}) (end func()) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan struct{})
	tr.SetHeartbeatHandler(nil)
	go tr.receive(ctx, 0, follower{})
	go func() {
		defer close(done)
		for {
			select {
			case m := <-tr.Consumer():
				if m.Reader != nil { // as raft does, on its main loop
					close(reading)
					_, err := io.Copy(io.Discard, m.Reader)
					m.Respond(&raft.InstallSnapshotResponse{}, err)
					continue
				}
				m.Respond(&raft.RequestVoteResponse{Granted: true}, nil)
			case <-ctx.Done():
				return
			}
		}
	}()
	return func() {
		stop()
		<-done
		tr.wire.(*raft.NetworkTransport).CloseStreams()
		if err := tr.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestAVoteFindsTheNextIncarnation: after a rolling restart all pooled connections are dead,
// and the first election needs every vote.
func TestAVoteFindsTheNextIncarnation(t *testing.T) {
	a := loopback(t, "127.0.0.1:0")
	defer a.Close()
	b := loopback(t, "127.0.0.1:0")
	addr := b.LocalAddr()
	end := voting(t, b, nil)
	ask := func() error {
		var answer raft.RequestVoteResponse
		return a.RequestVote("b", addr, &raft.RequestVoteRequest{Term: 2}, &answer)
	}
	votes := make(chan error)
	for range pooled {
		go func() { votes <- ask() }()
	}
	for range pooled {
		if err := <-votes; err != nil {
			t.Fatal(err)
		}
	}
	end()
	defer voting(t, loopback(t, string(addr)), nil)()
	if err := ask(); err != nil {
		t.Errorf("the next incarnation was not asked for its vote: %v", err)
	}
}

// TestHalfASnapshotEnds: raft reads it on the loop that answers vote requests.
func TestHalfASnapshotEnds(t *testing.T) {
	a, b := loopback(t, "127.0.0.1:0"), loopback(t, "127.0.0.1:0")
	defer a.Close()
	reading := make(chan struct{})
	defer voting(t, b, reading)()
	rest, silent := io.Pipe()
	defer silent.CloseWithError(io.ErrUnexpectedEOF) // after a failure, the sender must not wait for an answer
	sent := make(chan error, 1)
	go func() {
		// The sender's own timeout grows with the size, here to hours: only the receiver can give up.
		sent <- a.InstallSnapshot("b", b.LocalAddr(), &raft.InstallSnapshotRequest{Size: 1 << 30}, &raft.InstallSnapshotResponse{}, rest)
	}()
	if _, err := silent.Write(make([]byte, 1<<20)); err != nil {
		t.Fatal(err)
	}
	<-reading // or the vote could overtake the snapshot
	start := time.Now()
	for {
		if err := a.RequestVote("b", b.LocalAddr(), &raft.RequestVoteRequest{Term: 2}, &raft.RequestVoteResponse{}); err == nil {
			break
		}
		if time.Since(start) > time.Minute {
			t.Fatalf("no vote %s after the sender of a snapshot fell silent", time.Since(start))
		}
	}
	silent.Close()
	if err := <-sent; err == nil {
		t.Error("half a snapshot was sent without an error")
	}
}
