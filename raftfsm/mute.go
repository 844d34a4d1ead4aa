package raftfsm

import (
	"errors"
	"log/slog"
	"sync"
	"time"
)

const (
	// mutePatience is how long a call of the store may last before a leader falls
	// silent, maxPatience what that grows to.
	mutePatience = 500 * time.Millisecond
	maxPatience  = 4 * time.Second
	// muteMemory is how long patience stays as it has grown: it doubles each time, or
	// the lead would go round where all disks are slow.
	muteMemory = 10 * time.Minute
)

// mute has a leader fall silent while its disk hangs, so that the others elect one that
// can store what it is sent. It is safe for concurrent use.
type mute struct {
	// leads reports whether this node leads others. Both are set before use.
	leads  func() bool
	logger *slog.Logger

	mu       sync.Mutex
	patience time.Duration
	last     time.Time
	// hung counts the calls that last too long; changed is closed when this node falls
	// silent, and when it speaks again.
	hung    int
	changed chan struct{}
}

func newMute() *mute {
	return &mute{leads: func() bool { return false }, logger: slog.New(slog.DiscardHandler), patience: mutePatience, changed: make(chan struct{})}
}

// now reports whether this node is silent, and gives a channel that is closed when
// that changes.
func (m *mute) now() (silent bool, changed <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.hung > 0, m.changed
}

// errMute is why this node says nothing.
var errMute = errors.New("the disk of meta_dir does not answer")

// wait returns when this node may speak, or false if it may not for bound.
func (m *mute) wait(bound time.Duration) bool {
	silent, changed := m.now()
	if !silent {
		return true
	}
	select {
	case <-changed:
		return true
	case <-time.After(bound):
		return false
	}
}

// watch is called when a call of the store begins, and ended when it returns.
func (m *mute) watch(name string) (ended func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if time.Since(m.last) > muteMemory {
		m.patience = mutePatience
	}
	patience, over, hangs := m.patience, false, false
	t := time.AfterFunc(patience, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if over || !m.leads() {
			return
		}
		hangs = true
		if m.hung++; m.hung > 1 {
			return
		}
		m.last, m.patience = time.Now(), min(2*m.patience, maxPatience)
		m.turn()
		m.logger.Warn("the disk of meta_dir does not answer: this frontend is silent until it does, and another one takes the lead", "call", name, "for", patience)
	})
	return func() {
		t.Stop()
		m.mu.Lock()
		defer m.mu.Unlock()
		over = true
		if !hangs {
			return
		}
		if m.hung--; m.hung == 0 {
			m.turn()
			m.logger.Warn("the disk of meta_dir answers again", "after", time.Since(m.last)+patience)
		}
	}
}

// turn wakes who waits for a change. m.mu is held.
func (m *mute) turn() {
	close(m.changed)
	m.changed = make(chan struct{})
}
