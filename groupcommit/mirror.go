package groupcommit

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"dorisgo/groupcommit/wal"
	"dorisgo/groupcommit/witness"
	"dorisgo/meta"
	"dorisgo/meta/placement"
)

// This file is the origin's side of a WAL with two copies; copies.go is the witness's
// (docs/internals/protocol/groups.md#two-copies).

// Cluster is the way to the backends that keep second copies.
type Cluster interface {
	// Backends are all backends, this one included, by id.
	Backends() []*meta.Backend
	// Dial opens a connection that the backend's ServeCopies gets.
	Dial(ctx context.Context, b *meta.Backend) (witness.Conn, error)
}

// avoidFor is how long a witness that failed is not chosen, unless it restarts.
const avoidFor = 10 * time.Second

var (
	// errNoWitness makes async loads run as sync, since one copy would break the table's guarantee.
	errNoWitness = errors.New("no backend can keep a second copy of the WAL")
	// errNextGroup tells the loads that wait for a group to open another one.
	errNextGroup = errors.New("the group lost its witness before it began")
)

// witnesses are the backends that this one has asked to keep copies.
type witnesses struct {
	mu      sync.Mutex
	current int64
	failed  map[witness.Holder]time.Time
	links   map[witness.Holder]*link
}

// link is a connection, or an attempt at one: the other fields are set when dialed is closed.
type link struct {
	dialed chan struct{}
	*witness.Link
	err error
}

func holder(b *meta.Backend) witness.Holder { return witness.Holder{ID: b.ID, BootEpoch: b.BootEpoch} }

func (m *Manager) slow(id int64) bool { return m.opts.Slow != nil && m.opts.Slow(id) }

// chooseWitness prefers another zone, then another machine, then a backend that is not slow, then the last choice, then the next id after this
// backend's, which spreads the copies. It returns nil if nobody is left.
func (m *Manager) chooseWitness() (best *meta.Backend) {
	all := m.opts.Cluster.Backends()
	self := slices.IndexFunc(all, func(b *meta.Backend) bool { return b.ID == m.opts.BackendID })
	if self < 0 {
		return nil
	}
	w := &m.witnesses
	w.mu.Lock()
	defer w.mu.Unlock()
	rank := func(b *meta.Backend) placement.Crowding {
		r := -4 * placement.NodeOf(b).Beside(placement.NodeOf(all[self]))
		if !m.slow(b.ID) {
			r += 2
		}
		if b.ID == w.current {
			r++
		}
		return r
	}
	for _, b := range slices.Concat(all[self+1:], all[:self]) {
		if b.InService() && time.Since(w.failed[holder(b)]) >= avoidFor && (best == nil || rank(b) > rank(best)) {
			best = b
		}
	}
	if best != nil {
		w.current = best.ID
	}
	return best
}

// avoid notes that a witness failed.
func (m *Manager) avoid(who witness.Holder, why error) {
	w := &m.witnesses
	w.mu.Lock()
	known := time.Since(w.failed[who]) < avoidFor
	if !known {
		w.failed[who] = time.Now()
	}
	w.mu.Unlock()
	if !known && !m.stopping() {
		m.counters.WitnessFailures.Add(1)
		m.log.Warn("a witness failed: its groups are committed now, and the next ones get another", "witness", who.ID, "err", why)
	}
}

// linkTo returns the connection to a witness. The first to need it dials for all.
func (m *Manager) linkTo(b *meta.Backend) (*witness.Link, error) {
	w := &m.witnesses
	w.mu.Lock()
	l := w.links[holder(b)]
	dial := l == nil || closed(l.dialed) && (l.err != nil || l.Err() != nil)
	if dial {
		l = &link{dialed: make(chan struct{})}
		w.links[holder(b)] = l
	}
	w.mu.Unlock()
	if dial {
		ctx, cancel := context.WithTimeout(m.running, witness.Timeout)
		defer cancel()
		var conn witness.Conn
		if conn, l.err = m.opts.Cluster.Dial(ctx, b); l.err == nil {
			l.Link = witness.NewLink(conn, m.opts.BootEpoch)
		}
		close(l.dialed)
	}
	<-l.dialed
	return l.Link, l.err
}

// closeLinks ends the connections to some witnesses, and forgets their failures.
func (m *Manager) closeLinks(why error, which func(witness.Holder) bool) {
	w := &m.witnesses
	var ending []*link
	w.mu.Lock()
	for who, l := range w.links {
		if closed(l.dialed) && which(who) {
			ending = append(ending, l)
			delete(w.links, who)
		}
	}
	maps.DeleteFunc(w.failed, func(_ witness.Holder, at time.Time) bool { return time.Since(at) >= avoidFor })
	w.mu.Unlock()
	for _, l := range ending {
		if l.err == nil {
			l.Close(why)
		}
	}
}

// Review is called when Cluster.Backends or Options.Slow have changed. It seals the groups whose witness is
// gone or slow, and closes the copies whose origin is gone.
func (m *Manager) Review() {
	all := m.opts.Cluster.Backends()
	gone := func(h witness.Holder) bool {
		i := slices.IndexFunc(all, func(b *meta.Backend) bool { return b.ID == h.ID })
		return i < 0 || all[i].BootEpoch > h.BootEpoch || all[i].BootEpoch == h.BootEpoch && !all[i].Alive
	}
	m.copies.Review(gone)
	m.closeLinks(errors.New("the witness is dead, or has restarted"), gone)
	if !slices.ContainsFunc(all, func(b *meta.Backend) bool { return m.slow(b.ID) }) {
		return
	}
	if next := m.chooseWitness(); next != nil && !m.slow(next.ID) {
		m.closeLinks(errors.New("the witness is slow"), func(h witness.Holder) bool { return m.slow(h.ID) })
	}
}

// createBoth makes the group's file here and on a witness, at the same time.
func (o *opening) createBoth(h *wal.Header) error {
	m := o.t.m
	b := m.chooseWitness()
	if b == nil {
		return o.t.pauseAsync(errNoWitness)
	}
	o.witness = holder(b)
	l, err := m.linkTo(b)
	if err == nil {
		o.mirror, err = l.Mirror(o.mirrorEnded)
	}
	if err != nil {
		m.avoid(o.witness, err)
		return fmt.Errorf("%w: %w", errNextGroup, err)
	}
	h.SetWitness(b.ID)
	if o.log, err = m.wals.CreateMirrored(m.ctx, h, o.mirror, o.logDied); err != nil {
		return o.t.noFile(err)
	}
	_ = o.mirror.Wait() // beginTxn looks at the mirror before each attempt
	return nil
}

// mirrorEnded seals the group even if it is idle: its rows have one copy that nobody
// keeps up.
func (b *batch) mirrorEnded(why error) {
	if !errors.Is(why, witness.ErrExpired) {
		b.t.m.avoid(b.witness, why)
	}
	b.sealFor(SealWitness)
}

// mirrorErr is why the group's second copy takes nothing more; nil if it does, or there is none.
func (g *group) mirrorErr() error {
	if g.mirror == nil {
		return nil
	}
	return g.mirror.Err()
}

// dismissWitness lets the witness remove its copy of a group that is decided, or never begins.
func (g *group) dismissWitness() {
	if g.mirror != nil {
		g.mirror.Done(g.txnID.Load())
	}
}
