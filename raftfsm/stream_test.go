package raftfsm

import (
	"bytes"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/meta"
	"dorisgo/rpc/peer"
)

// plain is a stream layer that says no hello.
type plain struct{ net.Listener }

// Dial implements raft.StreamLayer.
func (plain) Dial(addr raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", string(addr), timeout)
}

// TestTheRaftPortObeysMembersOnly: raft takes a snapshot from whoever has a higher
// term, and with it users and passwords. Nobody but a member gets to say so.
func TestTheRaftPortObeysMembersOnly(t *testing.T) {
	n := mustOpen(t, t.TempDir(), nil)
	defer mustClose(t, n)
	leads(t, n)
	propose(t, n, &meta.CreateDatabase{Name: "d"})
	being := func(token, cluster string) *peer.Self {
		s := peer.NewSelf(token)
		s.Become(func() peer.Identity { return peer.Identity{UUID: "x", Cluster: cluster, MetaEpoch: 1} })
		return s
	}
	var state bytes.Buffer
	if err := meta.New().Snapshot().Write(&state); err != nil {
		t.Fatal(err)
	}
	databases := func() (out int) {
		n.View(func(s *meta.State) { out = len(s.Databases()) })
		return out
	}
	had := databases()
	for _, c := range []struct {
		name   string
		self   *peer.Self
		obeyed bool
	}{
		{"somebody", nil, false},
		{"a node without the token", being("", "c"), false},
		{"a node of another cluster", being("secret", "other"), false},
		{"a member", being("secret", "c"), true},
	} {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		var layer raft.StreamLayer = plain{ln}
		if c.self != nil {
			layer = &stream{ln, "x", c.self, nil}
		}
		from := raft.NewNetworkTransport(layer, 1, time.Minute, &logWriter{logger: quiet()})
		var reply raft.InstallSnapshotResponse
		err = from.InstallSnapshot("n", raft.ServerAddress(n.cfg.Listener.Addr().String()), &raft.InstallSnapshotRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}, SnapshotVersion: 1, Term: 1000, LastLogIndex: 1000, LastLogTerm: 999,
			Configuration:      raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{ID: "x", Address: "x"}}}),
			ConfigurationIndex: 1, Size: int64(state.Len()),
		}, &reply, bytes.NewReader(state.Bytes()))
		if obeyed := err == nil && reply.Success; obeyed != c.obeyed || c.obeyed != (databases() != had) {
			t.Errorf("%s sent a snapshot: %+v, %v; %d databases are left", c.name, reply, err, databases())
		}
		if err := from.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestRaftFindsWhomItMeans: a member's address may be another one's by now.
func TestRaftFindsWhomItMeans(t *testing.T) {
	n := mustOpen(t, t.TempDir(), nil)
	defer mustClose(t, n)
	leads(t, n)
	self := peer.NewSelf("secret")
	self.Become(func() peer.Identity { return peer.Identity{UUID: "x", Cluster: "c", MetaEpoch: 1} })
	s := &stream{nil, "x", self, func(string) []string { return []string{n.cfg.Listener.Addr().String()} }}
	for id, there := range map[string]bool{n.ID(): true, "another": false} {
		conn, err := s.Dial(raft.ServerAddress(id), time.Minute)
		if (err == nil) != there {
			t.Errorf("%s: %v", id, err)
		}
		if err == nil {
			conn.Close()
		}
	}
}
