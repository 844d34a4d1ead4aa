package main

import (
	"bytes"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"dorisgo/conf"
	"dorisgo/internal/gossip"
	"dorisgo/internal/trust"
	"dorisgo/rpc/peer"
)

// TestWhoReachesThePortsBetweenNodes: other machines do only if the node is meant for them, and has a secret token.
func TestWhoReachesThePortsBetweenNodes(t *testing.T) {
	const long = "a-long-secret-of-your-own"
	for _, c := range []struct {
		listen, advertise string
		// token is the key, and inUse what the node has, which may be the generated one.
		token, inUse string
		// peers is empty if the node must refuse to start.
		peers, host string
	}{
		{"0.0.0.0", "", "", long, "127.0.0.1", "127.0.0.1"},
		{"::", "", "", long, "127.0.0.1", "127.0.0.1"},
		{"127.0.1.2", "", "", long, "127.0.1.2", "127.0.1.2"},
		{"localhost", "", "", long, "localhost", "localhost"},
		{"0.0.0.0", "fe-0.example", "", long, "0.0.0.0", "fe-0.example"},
		{"0.0.0.0", "fe-0.example", "", "", "127.0.0.1", "fe-0.example"},
		{"0.0.0.0", "fe-0.example", long, long, "0.0.0.0", "fe-0.example"},
		{"10.0.0.5", "fe-0.example", long, long, "10.0.0.5", "fe-0.example"},
		{"10.0.0.5", "fe-0.example", "short", "short", "", ""},
		{"127.0.0.1", "127.0.0.1", "short", "short", "127.0.0.1", "127.0.0.1"},
	} {
		keys := conf.DefaultFE()
		if _, err := keys.Load(conf.Source{Sets: []string{"listen_host=" + c.listen, "advertise_host=" + c.advertise, "cluster_token=" + c.token}}); err != nil {
			t.Fatal(err)
		}
		peers, host, err := peersOfFE(keys).hosts(trust.Token(c.inUse), slog.New(slog.DiscardHandler))
		if (err != nil) != (c.peers == "") || peers != c.peers || host != c.host {
			t.Errorf("%+v: %s, %s, %v", c, peers, host, err)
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

func TestOnlyALastingMistakeExitsWith2(t *testing.T) {
	_, late := advertiseHost("", "203.0.113.0/24", nil)
	_, typo := advertiseHost("", "203.0.113/33", nil)
	for err, want := range map[error]int{
		late: 1, typo: 2, &os.PathError{Err: syscall.ENOSPC}: 1, &os.PathError{Err: syscall.EROFS}: 3, &os.PathError{Err: syscall.ENOENT}: 2,
	} {
		if got := exitCode(configError(err)); got != want {
			t.Errorf("%v: exit code %d, want %d", err, got, want)
		}
	}
}
