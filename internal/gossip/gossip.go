package gossip

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"dorisgo/internal/latest"
	"dorisgo/internal/retry"
	"dorisgo/internal/trust"
)

// Role is what a node does.
type Role string

// The roles.
const (
	FE Role = "fe"
	BE Role = "be"
)

// Info is what a node says of itself; it must fit memberlist's 512 bytes.
type Info struct {
	Role Role   `json:"r"`
	UUID string `json:"u"`
	// Cluster is the id of the node's cluster, once it belongs to one.
	Cluster string `json:"c,omitempty"`
	// RPC is the address (host:port) of the node's gRPC server.
	RPC string `json:"a"`
}

// Config is how a node takes part.
type Config struct {
	Info Info
	// Bind is the address to listen on, UDP and TCP. A name means one of its addresses, as in net.Listen.
	BindHost string
	BindPort int
	// Advertise is the IP or name that peers use. If it is empty or unknown, they use that of
	// BindHost, or else one of the machine's.
	Advertise string
	// Seeds are addresses (host:port) of nodes to join; names are looked up at
	// each try.
	Seeds []string
	// Tokens are the cluster's: keys that encrypt packets are derived from them.
	Tokens *trust.Tokens
	// RejectedPeers hears of those who have none.
	RejectedPeers *trust.RejectedPeers
	Logger        *slog.Logger
	// Rejoin is the time between polls for missing seeds, 10 s by default.
	Rejoin time.Duration
}

// Gossip is this node's part in the cluster's gossip.
type Gossip struct {
	list   *memberlist.Memberlist
	said   *said
	tokens *trust.Tokens
	// ring has the keys of tokens.
	ring   *memberlist.Keyring
	cancel context.CancelFunc
	wg     sync.WaitGroup
}

// maxMeta is memberlist's limit of a node's metadata, in bytes; more panics.
const maxMeta = memberlist.MetaMaxSize

// Start listens and joins the seeds in the background, again and again until
// they are members. It fails only if it cannot listen.
func Start(cfg Config) (*Gossip, error) {
	s := &said{}
	s.Set(cfg.Info)
	longest := cfg.Info
	longest.Cluster = strings.Repeat("x", 36) // a UUID
	if b := encode(longest); len(b) > maxMeta {
		return nil, fmt.Errorf("this node's gossip metadata takes %d bytes, more than %d: shorten the address %q", len(b), maxMeta, cfg.Info.RPC)
	}
	mc := memberlist.DefaultLANConfig()
	nonce := make([]byte, 4)
	rand.Read(nonce)
	mc.Name = cfg.Info.UUID + "-" + hex.EncodeToString(nonce)
	// memberlist would listen on all addresses if it were given a name.
	bind, err := net.ResolveIPAddr("ip", cmp.Or(cfg.BindHost, "0.0.0.0"))
	if err != nil {
		return nil, fmt.Errorf("cannot listen for gossip on %s: %w", cfg.BindHost, err)
	}
	mc.BindAddr, mc.BindPort = bind.IP.String(), cfg.BindPort
	mc.AdvertiseAddr, mc.AdvertisePort = advertisedIP(cfg.Advertise, bind.IP), cfg.BindPort
	mc.DeadNodeReclaimTime = 30 * time.Second
	mc.Logger = log.New(logWriter{cfg.Logger, cfg.RejectedPeers}, "", 0)
	// Without it a rejected peer's connection is closed and not answered by an error.
	mc.Label = "dorisgo"
	mc.Delegate = s
	mc.Keyring = &memberlist.Keyring{}
	if err := renewKeys(mc.Keyring, cfg.Tokens); err != nil {
		return nil, fmt.Errorf("cannot encrypt gossip: %w", err)
	}
	list, err := memberlist.Create(mc)
	if err != nil {
		return nil, fmt.Errorf("cannot listen for gossip on %s: %w", net.JoinHostPort(cfg.BindHost, strconv.Itoa(cfg.BindPort)), err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	g := &Gossip{list: list, said: s, cancel: cancel, tokens: cfg.Tokens, ring: mc.Keyring}
	g.wg.Go(func() { g.keepJoined(ctx, cfg.Seeds, cmp.Or(cfg.Rejoin, 10*time.Second), cfg.Logger) })
	return g, nil
}

// advertisedIP is an address of host: the bound one, if it has several. A host that is not in DNS yet gets one that gossip listens on.
func advertisedIP(host string, bound net.IP) string {
	ips, err := net.LookupIP(host) //nolint:noctx // at start, bounded by the resolver
	switch {
	// Debian's /etc/hosts gives the machine's own name the address 127.0.1.1.
	case bound.IsUnspecified() && (err != nil || net.ParseIP(host) == nil && ips[0].IsLoopback()):
		addrs, _ := net.InterfaceAddrs() // without any, loopback serves
		return ownIP(addrs).String()
	case len(ips) == 0 || slices.ContainsFunc(ips, bound.Equal):
		return bound.String()
	}
	return ips[0].String()
}

// ownIP chooses the first private address, else the first global one, else loopback.
func ownIP(addrs []net.Addr) net.IP {
	for _, fits := range []func(net.IP) bool{net.IP.IsPrivate, net.IP.IsGlobalUnicast} {
		for _, a := range addrs {
			if n, ok := a.(*net.IPNet); ok && fits(n.IP) {
				return n.IP
			}
		}
	}
	return net.IPv4(127, 0, 0, 1)
}

// keysOf derives keys from tokens, none if there is no token.
func keysOf(t *trust.Tokens) (keys [][]byte) {
	for _, token := range t.All() {
		if token != "" {
			key := sha256.Sum256([]byte("dorisgo gossip\x00" + token))
			keys = append(keys, key[:])
		}
	}
	return keys
}

// renewKeys makes the keys those of the tokens that the cluster has now.
func renewKeys(ring *memberlist.Keyring, tokens *trust.Tokens) error {
	keys := keysOf(tokens)
	if len(keys) == 0 {
		return nil
	}
	var errs []error
	for _, k := range keys {
		errs = append(errs, ring.AddKey(k))
	}
	errs = append(errs, ring.UseKey(keys[0]))
	// From the end, where the ring moves none of the keys that packets are just read by.
	for _, k := range slices.Backward(slices.Clone(ring.GetKeys())) {
		if !slices.ContainsFunc(keys, func(now []byte) bool { return bytes.Equal(now, k) }) {
			errs = append(errs, ring.RemoveKey(k))
		}
	}
	return errors.Join(errs...)
}

// keepJoined joins seeds while one of them is not a member, with the keys of now.
func (g *Gossip) keepJoined(ctx context.Context, seeds []string, every time.Duration, log *slog.Logger) {
	for b := (retry.Backoff{Min: 100 * time.Millisecond, Max: every}); ctx.Err() == nil; b.Wait(ctx) {
		if err := renewKeys(g.ring, g.tokens); err != nil {
			log.Warn("gossip cannot change its keys", "err", err)
		}
		g.join(ctx, g.missing(ctx, seeds), log)
	}
}

// join tries all seeds at once, so that a silent one delays no other. memberlist cannot interrupt
// a try: when ctx ends, those under way are left to its timeout of ten seconds.
func (g *Gossip) join(ctx context.Context, seeds []string, log *slog.Logger) {
	tried := make(chan error, len(seeds))
	for _, seed := range seeds {
		go func() {
			_, err := g.list.Join([]string{seed})
			tried <- err
		}()
	}
	for range seeds {
		select {
		case <-ctx.Done():
			return
		case err := <-tried:
			if err != nil {
				log.Debug("gossip: a seed does not answer yet", "err", err)
			}
		}
	}
}

// missing are the seeds none of whose addresses is a member's.
func (g *Gossip) missing(ctx context.Context, seeds []string) []string {
	members := map[string]bool{}
	for _, m := range g.list.Members() {
		members[m.Address()] = true
	}
	var out []string
	for _, s := range seeds {
		host, port, err := net.SplitHostPort(s)
		if err != nil {
			continue
		}
		ips, err := net.DefaultResolver.LookupHost(ctx, host)
		if err != nil {
			ips = []string{host}
		}
		if !slices.ContainsFunc(ips, func(ip string) bool { return members[net.JoinHostPort(ip, port)] }) {
			out = append(out, s)
		}
	}
	return out
}

// Belong says from now on that this node belongs to a cluster.
func (g *Gossip) Belong(cluster string) error {
	info := g.said.Get()
	info.Cluster = cluster
	g.said.Set(info)
	if err := g.list.UpdateNode(time.Second); err != nil {
		return fmt.Errorf("gossip has not spread which cluster this node belongs to: %w", err)
	}
	return nil
}

// Members are the nodes that seem alive, this one included.
func (g *Gossip) Members() []Info {
	var out []Info
	for _, m := range g.list.Members() {
		var info Info
		if err := json.Unmarshal(m.Meta, &info); err == nil && info.UUID != "" {
			out = append(out, info)
		}
	}
	return out
}

// Port is the port that gossip listens on.
func (g *Gossip) Port() int { return int(g.list.LocalNode().Port) }

// Stop says goodbye to the others, for at most a second, and ends.
func (g *Gossip) Stop() error {
	g.cancel()
	g.wg.Wait()
	leave := g.list.Leave(time.Second)
	if err := g.list.Shutdown(); err != nil {
		return fmt.Errorf("cannot stop gossip: %w", err)
	}
	if leave != nil {
		return fmt.Errorf("cannot leave the gossip cluster: %w", leave)
	}
	return nil
}

// said gives memberlist what this node says of itself; nothing else rides on gossip.
type said struct{ latest.Value[Info] }

func (s *said) NodeMeta(int) []byte           { return encode(s.Get()) }
func (*said) NotifyMsg([]byte)                {}
func (*said) GetBroadcasts(int, int) [][]byte { return nil }
func (*said) LocalState(bool) []byte          { return nil }
func (*said) MergeRemoteState([]byte, bool)   {}

func encode(i Info) []byte {
	b, _ := json.Marshal(i) // strings always encode
	return b
}

// logWriter sends memberlist's log lines to slog at their level, and rejected peers to those
// of the other ports.
type logWriter struct {
	log      *slog.Logger
	rejected *trust.RejectedPeers
}

func (w logWriter) Write(p []byte) (int, error) {
	line := strings.TrimSpace(string(p))
	said, from, _ := strings.Cut(line, "from=")
	switch {
	case from != "" && (strings.Contains(line, "crypt") || strings.Contains(line, "label")):
		// Somebody has no key, or speaks another protocol.
		_, why, _ := strings.Cut(said, "memberlist: ")
		w.rejected.Refused(from, "gossip", strings.TrimRight(why, " :"))
	case strings.Contains(line, "Got ping for unexpected node"):
		// Somebody still asks for this address's former incarnation.
		w.log.Debug("gossip: " + line)
	case strings.Contains(line, "[ERR]"), strings.Contains(line, "[WARN]"):
		w.log.Warn("gossip: " + line)
	default:
		w.log.Debug("gossip: " + line)
	}
	return len(p), nil
}
