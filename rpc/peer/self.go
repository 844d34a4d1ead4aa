package peer

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"dorisgo/internal/latest"
	"dorisgo/internal/retry"
	"dorisgo/internal/signer"
	"dorisgo/internal/tcp"
	"dorisgo/internal/trust"
)

// Outdated reports whether another node knows a later epoch of the metadata: a backend
// has to register again.
func (s *Self) Outdated() bool { return s.outdated.Load() }

// OnNewerEpoch sets a function to call whenever a node of this cluster connects that knows a later epoch of the metadata.
func (s *Self) OnNewerEpoch(f func(epoch uint64)) { s.newerEpoch.Store(&f) }

// noteEpoch calls that function if the dialer is such a node.
func (s *Self) noteEpoch(self, dialer Identity) {
	if f := s.newerEpoch.Load(); f != nil && dialer.Cluster == self.Cluster && self.MetaEpoch != 0 && dialer.MetaEpoch > self.MetaEpoch {
		(*f)(dialer.MetaEpoch)
	}
}

// Identity is who a node is.
type Identity struct {
	// UUID is that of the node's directories.
	UUID string `json:"uuid"`
	// Cluster is empty until the node belongs to one; it may only register then.
	Cluster   string `json:"cluster,omitempty"`
	MetaEpoch uint64 `json:"meta_epoch,omitempty"`
}

// Keys are what a node proves itself with, and hides what it says.
type Keys struct {
	// Tokens are the cluster's.
	Tokens *trust.Tokens
	// Certs are for TLS, which every connection but an in-process pipe has. They are nil for a node
	// that has only pipes.
	Certs *trust.Certs
	// RejectedPeers hears of those who have no token or certificate.
	RejectedPeers *trust.RejectedPeers
}

// Self is what this node says and proves at either end of its connections. It is
// safe for concurrent use.
type Self struct {
	// Network opens connections, by default over TCP. Set it before the first one.
	Network func(ctx context.Context, network, addr string) (net.Conn, error)

	keys Keys
	who  atomic.Pointer[func() Identity]
	zone latest.Value[string]
	// secret signs where there is no token.
	secret string
	// outdated is set once a node has refused this one for its older epoch.
	outdated   atomic.Bool
	newerEpoch atomic.Pointer[func(uint64)]
	onlyTLS    atomic.Bool

	mu sync.Mutex
	// proved are the connections over TCP that have both proofs.
	proved []proved
}

// proved is a connection and what it was opened with.
type proved struct {
	conn  net.Conn
	token string
	at    time.Time
}

// NewSelf returns the Self of a node that knows no more than the cluster token.
func NewSelf(token string) *Self {
	return NewSelfWith(Keys{Tokens: trust.Token(token)})
}

// NewSelfWith returns the Self of a node that does not know yet who it is.
func NewSelfWith(keys Keys) *Self {
	s := &Self{Network: new(net.Dialer).DialContext, keys: keys, secret: rand.Text()}
	s.Become(func() Identity { return Identity{} })
	return s
}

// Become sets who the node is; who is called for each connection.
func (s *Self) Become(who func() Identity) { s.who.Store(&who) }

// Identity is who the node is now.
func (s *Self) Identity() Identity { return (*s.who.Load())() }

// SetZone makes the node compress its later connections with the nodes of other zones.
func (s *Self) SetZone(zone string) { s.zone.Set(zone) }

// RequireTLS refuses the nodes of older releases that dial without TLS, from now on.
func (s *Self) RequireTLS() { s.onlyTLS.Store(true) }

// Tokens are the cluster's.
func (s *Self) Tokens() *trust.Tokens { return s.keys.Tokens }

// Accepts reports whether a token is one of the cluster's.
func (s *Self) Accepts(token string) bool { return s.keys.Tokens.Accept(token) }

// Sign authenticates a message with the cluster's token, or else for this node alone. It never
// gives the proof of a handshake.
func (s *Self) Sign(message []byte) []byte {
	return signer.Sign([]byte(cmp.Or(s.keys.Tokens.All()[0], s.secret)), "dorisgo signs %s", message)
}

// TicketKeys are secrets that all nodes of the cluster share, one for each token; the first is
// for signing. In a cluster without a token they rest on its random id alone, so what they
// sign must cover a password's hashes and grant no privilege.
func (s *Self) TicketKeys() (keys [][]byte) {
	cluster := s.Identity().Cluster
	for _, token := range s.keys.Tokens.All() {
		key := sha256.Sum256([]byte("dorisgo tickets " + cluster + " " + token))
		keys = append(keys, key[:])
	}
	return keys
}

// HasToken reports whether the cluster has a token. One that had none gets it with meta.ClosedLevel.
func (s *Self) HasToken() bool { return s.keys.Tokens.All()[0] != "" }

// ScanKeys sign requests that a backend runs as they are, so that the cluster's id, which is no
// secret, will not do. They are TicketKeys, or without a token one that only this process has.
func (s *Self) ScanKeys() [][]byte {
	if s.HasToken() {
		return s.TicketKeys()
	}
	return [][]byte{s.Sign([]byte("scans"))}
}

// reviewInterval is the pause between reviews of what connections were opened with.
const reviewInterval = 10 * time.Second

// Watch closes connections that were opened with a token, or a certificate of an
// authority, that is gone from this node's files, until ctx ends.
func (s *Self) Watch(ctx context.Context) {
	for range retry.Every(ctx, reviewInterval) {
		s.review()
	}
}

func (s *Self) review() {
	tokens := s.keys.Tokens.All()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.proved = slices.DeleteFunc(s.proved, func(p proved) bool {
		secure, isTLS := p.conn.(*tls.Conn)
		if slices.Contains(tokens, p.token) && (!isTLS || s.keys.Certs.Trusts(secure, p.at)) {
			return ended(p)
		}
		belowTLS(p.conn).Close() // without a word, which could take time
		return true
	})
}

// note remembers a connection that has both proofs.
func (s *Self) note(conn net.Conn, token string) {
	if _, ok := belowTLS(conn).(syscall.Conn); !ok {
		return // a pipe
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.proved) == cap(s.proved) {
		s.proved = slices.DeleteFunc(s.proved, ended)
	}
	s.proved = append(s.proved, proved{conn, token, time.Now()})
}

// ended reports whether somebody here has closed a connection.
func ended(p proved) bool {
	raw, err := belowTLS(p.conn).(syscall.Conn).SyscallConn()
	return err != nil || raw.Control(func(uintptr) {}) != nil
}

// belowTLS unwraps a connection down to its socket or pipe.
func belowTLS(conn net.Conn) net.Conn {
	if c, ok := conn.(*compressed); ok {
		conn = c.Conn
	}
	if c, ok := conn.(interface{ NetConn() net.Conn }); ok {
		conn = c.NetConn().(*recordSink).Conn
	}
	if c, ok := conn.(*tcp.Begun); ok {
		conn = c.Conn
	}
	return conn
}
