package main

import (
	"bytes"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"dorisgo/internal/gossip"
	"dorisgo/rpc/peer"
)

// TestWithoutATokenOnlyThisMachine: the ports between nodes are open to others only
// with a token, and the log names the key. It also does if the token is too short.
func TestWithoutATokenOnlyThisMachine(t *testing.T) {
	for _, c := range []struct {
		listen, advertise, token string
		peers, host              string
		warned                   bool
	}{
		{"0.0.0.0", "", "", "127.0.0.1", "127.0.0.1", true},
		{"0.0.0.0", "fe-0.example", "", "127.0.0.1", "fe-0.example", true},
		{"::", "", "", "127.0.0.1", "127.0.0.1", true},
		{"127.0.1.2", "", "", "127.0.1.2", "127.0.1.2", false},
		{"localhost", "", "", "localhost", "localhost", false},
		{"0.0.0.0", "fe-0.example", "a-long-secret-of-your-own", "0.0.0.0", "fe-0.example", false},
		{"10.0.0.5", "fe-0.example", "a-long-secret-of-your-own", "10.0.0.5", "fe-0.example", false},
		{"10.0.0.5", "fe-0.example", "short", "10.0.0.5", "fe-0.example", true},
	} {
		var log bytes.Buffer
		peers, host, err := nodeHosts(c.listen, c.advertise, "", c.token, slog.New(slog.NewTextHandler(&log, nil)))
		if err != nil || peers != c.peers || host != c.host || strings.Contains(log.String(), "cluster_token") != c.warned {
			t.Errorf("%+v: %s, %s, %v, log %q", c, peers, host, err, &log)
		}
	}
}

// TestFinder: gossip leads a backend to the frontends of its own cluster, and a new
// one nowhere while there are two.
func TestFinder(t *testing.T) {
	members := []gossip.Info{
		{Role: gossip.FE, Cluster: "a", RPC: "a1"}, {Role: gossip.BE, RPC: "be"}, {Role: gossip.FE, RPC: "starting"}, {Role: gossip.FE, Cluster: "a", RPC: "a2"},
		{Role: gossip.FE, Cluster: "b", RPC: "b1"},
	}
	for _, c := range []struct {
		cluster string
		members []gossip.Info
		want    []string
		warned  bool
	}{
		{"", members, nil, true},
		{"", members[:4], []string{"a1", "a2"}, false},
		{"a", members, []string{"a1", "a2"}, false},
		{"b", members, []string{"b1"}, false},
		{"c", members, nil, false},
	} {
		var log bytes.Buffer
		self := peer.NewSelf("")
		self.Become(func() peer.Identity { return peer.Identity{Cluster: c.cluster} })
		find := finder(func() []gossip.Info { return c.members }, self, slog.New(slog.NewTextHandler(&log, nil)))
		find()
		if got := find(); !slices.Equal(got, c.want) || strings.Count(log.String(), "set frontends") != map[bool]int{true: 1}[c.warned] {
			t.Errorf("a backend of cluster %q finds %v, log %q", c.cluster, got, &log)
		}
	}
}

// TestHTTPClientsLeaveFiles: those who say nothing take a quarter of the files at most.
func TestHTTPClientsLeaveFiles(t *testing.T) {
	var before unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &before); err != nil {
		t.Fatal(err)
	}
	few := before
	few.Cur = 400
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &few); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Setrlimit(unix.RLIMIT_NOFILE, &before) }()
	open, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := limited(open)
	accepted := make(chan net.Conn)
	go func() {
		defer close(accepted)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			accepted <- c
		}
	}()
	var in []net.Conn
	for i := range 101 {
		c, err := new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if i < 100 {
			in = append(in, <-accepted)
		}
	}
	select {
	case <-accepted:
		t.Error("one more was let in")
	case <-time.After(50 * time.Millisecond):
	}
	in[0].Close()
	in[0] = <-accepted
	for _, c := range in {
		c.Close()
	}
	l.Close()
	<-accepted
}
