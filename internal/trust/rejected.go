package trust

import (
	"log/slog"
	"sync"
	"time"

	"dorisgo/internal/tcp"
)

// maxRejected bounds the rejected peers that are remembered in an hour; more are left out.
const maxRejected = 1024

// RejectedPeers writes who was turned away into the log, each host once an hour; a nil one
// writes nothing. It is safe for concurrent use.
type RejectedPeers struct {
	log *slog.Logger

	mu sync.Mutex
	// seen are the hosts of the hour that began at since.
	seen  map[string]bool
	since time.Time
}

// NewRejectedPeers returns a RejectedPeers that has seen nobody.
func NewRejectedPeers(log *slog.Logger) *RejectedPeers {
	return &RejectedPeers{log: log, seen: map[string]bool{}}
}

// Refused notes that somebody at an address (host:port, or a host) was turned away from
// a port of this node, and why.
func (s *RejectedPeers) Refused(from, port, why string) {
	if s == nil {
		return
	}
	host := tcp.Host(from)
	s.mu.Lock()
	defer s.mu.Unlock()
	if now := time.Now(); now.Sub(s.since) >= time.Hour {
		s.since = now
		clear(s.seen)
	}
	if s.seen[host] || len(s.seen) == maxRejected {
		return
	}
	s.seen[host] = true
	s.log.Warn("a peer was rejected at a port between nodes (logged once an hour for each host)", "remote", from, "port", port, "why", why)
}
