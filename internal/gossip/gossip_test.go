package gossip

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/internal/trust"
)

func start(t *testing.T, role Role, uuid, token string, seeds ...string) *Gossip {
	t.Helper()
	g, err := Start(Config{
		Info:     Info{Role: role, UUID: uuid, RPC: uuid + ".cluster.local:9060"},
		BindHost: "127.0.0.1", Advertise: "127.0.0.1",
		Seeds: seeds, Tokens: trust.Token(token), Logger: slog.New(slog.DiscardHandler), Rejoin: 200 * time.Millisecond,
	})
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// wait returns what g knows of a node, once the node is a member or no longer one. The test's time limit bounds it.
func wait(g *Gossip, uuid string, member bool) Info {
	for ; ; time.Sleep(5 * time.Millisecond) {
		known := map[string]Info{}
		for _, m := range g.Members() {
			known[m.UUID] = m
		}
		if info, ok := known[uuid]; ok == member {
			return info
		}
	}
}

func TestNodesFindEachOther(t *testing.T) {
	a := start(t, FE, "fe-1", "secret")
	defer a.Stop()
	seed := fmt.Sprintf("127.0.0.1:%d", a.Port())
	b := start(t, BE, "be-1", "secret", seed)
	got := wait(a, "be-1", true)
	if got.Role != BE || got.RPC != "be-1.cluster.local:9060" {
		t.Errorf("heard of %+v", got)
	}
	// Stop gives its goodbye a second, which a busy machine may miss. This one has no limit.
	b.cancel()
	b.wg.Wait()
	if err := errors.Join(b.list.Leave(0), b.Stop()); err != nil {
		t.Fatal(err)
	}
	wait(a, "be-1", false)
	// The same node under another address is welcome at once.
	b = start(t, BE, "be-1", "secret", seed)
	defer b.Stop()
	wait(a, "be-1", true)
}

// TestSilentSeedsDelayNothing: the node joins and stops while it still waits for their answers.
func TestSilentSeedsDelayNothing(t *testing.T) {
	silent, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	a := start(t, FE, "a", "token")
	defer a.Stop()
	b := start(t, BE, "b", "token", silent.Addr().String(), net.JoinHostPort("127.0.0.1", strconv.Itoa(a.Port())))
	asked, err := silent.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer asked.Close()
	wait(a, "b", true)
	_ = b.Stop() // its goodbye may be late
	if err := asked.SetReadDeadline(time.Now().Add(10 * time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(asked); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the node waited until it gave up on the silent seed: %v", err)
	}
}

func TestAnotherTokenIsNotHeard(t *testing.T) {
	a := start(t, FE, "fe-1", "secret")
	defer a.Stop()
	seed := fmt.Sprintf("127.0.0.1:%d", a.Port())
	outsider := start(t, BE, "outsider", "guess", seed)
	defer outsider.Stop()
	friend := start(t, BE, "be-1", "secret", seed)
	defer friend.Stop()
	// The outsider began first: it would have been heard before the friend.
	wait(a, "be-1", true)
	for _, m := range a.Members() {
		if m.UUID == "outsider" {
			t.Error("a node with another token is a member")
		}
	}
}

func TestMetadataThatDoNotFitAreRefused(t *testing.T) {
	_, err := Start(Config{Info: Info{UUID: "x", RPC: strings.Repeat("a", 600)}, Tokens: trust.Token(""), BindHost: "127.0.0.1", Logger: slog.New(slog.DiscardHandler)})
	if err == nil || !strings.Contains(err.Error(), "shorten the address") {
		t.Errorf("got %v", err)
	}
}

// TestKeysChange: nodes whose tokens change one after the other stay members, and those
// with the old token alone are rejected in the end.
func TestKeysChange(t *testing.T) {
	write := func(file, text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	quiet := slog.New(slog.DiscardHandler)
	open := func(uuid string, seeds ...string) (*Gossip, string) {
		file := filepath.Join(t.TempDir(), "tokens")
		write(file, "old")
		tokens, err := trust.OpenTokens("", file, quiet)
		if err != nil {
			t.Fatal(err)
		}
		g, err := Start(Config{
			Info: Info{Role: BE, UUID: uuid, RPC: "x:1"}, BindHost: "127.0.0.1", Advertise: "127.0.0.1",
			Seeds: seeds, Tokens: tokens, Logger: quiet, Rejoin: time.Hour,
		})
		if err != nil {
			t.Fatal(err)
		}
		return g, file
	}
	a, aFile := open("a")
	defer a.Stop()
	seed := fmt.Sprintf("127.0.0.1:%d", a.Port())
	b, bFile := open("b", seed)
	defer b.Stop()
	wait(a, "b", true)
	// A renewal in the background could put back keys that it read before a change.
	for _, g := range []*Gossip{a, b} {
		g.cancel()
		g.wg.Wait()
	}
	for _, text := range []string{"old\nnew", "new\nold", "new"} {
		for _, n := range []struct {
			g    *Gossip
			file string
		}{{a, aFile}, {b, bFile}} {
			write(n.file, text)
			if err := renewKeys(n.g.ring, n.g.tokens); err != nil {
				t.Fatal(err)
			}
			if _, err := b.list.Join([]string{seed}); err != nil {
				t.Errorf("%q: %v", text, err)
			}
		}
	}
	if keys := a.ring.GetKeys(); len(keys) != 1 {
		t.Errorf("%d keys are left", len(keys))
	}
	late, _ := open("late")
	defer late.Stop()
	if _, err := late.list.Join([]string{seed}); err == nil {
		t.Error("the old token still opens the door")
	}
}

// TestUnauthenticatedPeersGetNoReply: another protocol gets no byte, and its sender is
// logged once.
func TestUnauthenticatedPeersGetNoReply(t *testing.T) {
	lines := make(chan string, 16)
	log := slog.New(slog.NewTextHandler(writer(func(b []byte) (int, error) {
		lines <- string(b)
		return len(b), nil
	}), nil))
	g, err := Start(Config{
		Info: Info{Role: BE, UUID: "a", RPC: "x:1"}, BindHost: "127.0.0.1", Advertise: "127.0.0.1",
		Tokens: trust.Token("secret"), RejectedPeers: trust.NewRejectedPeers(log), Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer g.Stop()
	for range 2 {
		conn, err := net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", g.Port()))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := conn.Write([]byte("GET / HTTP/1.1\r\n\r\n")); err != nil {
			t.Fatal(err)
		}
		if answer, _ := io.ReadAll(conn); len(answer) > 0 {
			t.Errorf("it is answered by %q", answer)
		}
	}
	if line := <-lines; !strings.Contains(line, "remote=127.0.0.1") || !strings.Contains(line, "label") {
		t.Error(line)
	}
	if len(lines) > 0 {
		t.Errorf("again: %s", <-lines)
	}
}

type writer func([]byte) (int, error)

func (f writer) Write(b []byte) (int, error) { return f(b) }

// Without an address to advertise, memberlist names the one that it listens on, or for all
// addresses a private one.
func TestAHostNameBindsOneAddress(t *testing.T) {
	for _, advertise := range []string{"", "localhost"} {
		g, err := Start(Config{BindHost: "localhost", Advertise: advertise, Tokens: trust.Token(""), Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		if got := g.list.LocalNode().Addr.String(); got != "127.0.0.1" {
			t.Errorf("with %q to advertise, gossip is at %s", advertise, got)
		}
		if err := g.Stop(); err != nil {
			t.Error(err)
		}
	}
}

func TestAnUnknownNameFallsBackToAnOwnAddress(t *testing.T) {
	for own, want := range map[string]string{
		"::1 fe80::1 2001:db8::7": "2001:db8::7", "127.0.0.1 192.0.2.7": "192.0.2.7", "192.0.2.7 10.0.0.7": "10.0.0.7", "127.0.0.1": "127.0.0.1",
	} {
		var addrs []net.Addr
		for ip := range strings.FieldsSeq(own) {
			addrs = append(addrs, &net.IPNet{IP: net.ParseIP(ip)})
		}
		if got := ownIP(addrs).String(); got != want {
			t.Errorf("of %s, gossip chooses %s", own, got)
		}
	}
	addrs, _ := net.InterfaceAddrs()
	for host, want := range map[string]string{"localhost": ownIP(addrs).String(), "127.0.1.1": "127.0.1.1"} {
		if got := advertisedIP(host, net.IPv4zero); got != want {
			t.Errorf("for %s, gossip advertises %s, want %s", host, got, want)
		}
	}
	for _, bound := range []net.IP{net.IPv4zero, net.IPv6zero} {
		if got := net.ParseIP(advertisedIP("", bound)); got == nil || got.IsUnspecified() {
			t.Errorf("bound to %s, gossip advertises %s", bound, got)
		}
	}
}
