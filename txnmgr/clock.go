package txnmgr

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
)

// maxTickPause bounds how far the FSM's clock stays behind while nothing is due
// soon: an idle cluster should not write its log.
const maxTickPause = time.Minute

// clock is how far the FSM's clock has been told of this leader's time.
type clock struct {
	// ticking has room for the one goroutine that proposes a tick.
	ticking chan struct{}
	// wanted asks for a tick soon. A draft has no deadline, so its commit need not wait for the tick.
	wanted atomic.Bool

	mu sync.Mutex
	// term is the term that this node leads, 0 if it does not.
	term uint64
	last time.Time
}

// setTerm starts to count in a term, or with 0 stops.
func (c *clock) setTerm(term uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.term, c.last = term, time.Now()
}

// tick lets the FSM's clock run while something can expire: every Tick when a
// deadline is near, at least once a minute.
func (m *Manager) tick(ctx context.Context) {
	for range retry.Every(ctx, m.cfg.Tick) {
		var left time.Duration
		due := false
		m.cfg.Node.View(func(s *meta.State) {
			var ms int64
			ms, due = s.NextDeadline()
			left = time.Duration(ms-s.Clock()) * time.Millisecond
		})
		pause := min(left, maxTickPause)
		if !due {
			pause = maxTickPause
		}
		if wanted := m.clock.wanted.Swap(false); wanted || m.logsTooLong() {
			pause = 0
		}
		if err := m.advance(ctx, pause); err != nil && ctx.Err() == nil {
			m.cfg.Logger.Warn("cannot advance the metadata's clock", "err", err)
		}
	}
}

// advance tells the FSM's clock the time since the last tick, if that is pause
// or more. On a node that does not lead it does nothing.
func (m *Manager) advance(ctx context.Context, pause time.Duration) error {
	c := &m.clock
	if delta, _ := c.passed(); delta < max(pause, m.cfg.Tick) {
		return nil
	}
	select {
	case c.ticking <- struct{}{}:
		defer func() { <-c.ticking }()
	case <-ctx.Done():
		return ctx.Err()
	}
	delta, term := c.passed() // another tick may have come first
	if term == 0 || delta < max(pause, m.cfg.Tick) {
		return nil
	}
	due, shorten := false, m.logsTooLong()
	m.cfg.Node.View(func(s *meta.State) { _, due = s.NextDeadline() })
	if !due && !shorten {
		// No one waits for this time: it passes without an entry in the log.
		c.told(term, delta)
		return nil
	}
	_, err := m.cfg.Node.Propose(ctx, &meta.Tick{DeltaMs: delta.Milliseconds(), Term: term, ShortenLogs: shorten})
	if err == nil || doriserr.Is(err, doriserr.Unknown) {
		// A tick that may have been applied is not repeated: time that the FSM
		// misses lets things expire later, time counted twice too early.
		c.told(term, delta)
	}
	if err == nil {
		m.notify()
	}
	return err
}

// logsTooLong reports whether the publish logs take more than half as much memory as the finished transactions may.
func (m *Manager) logsTooLong() bool {
	return m.cfg.Memory > 0 && meta.Read(m.cfg.Node, (*meta.State).PublishLogBytes) > m.cfg.Memory/2
}

// passed is the time since the last tick and the term, 0 if this node does not
// lead.
func (c *clock) passed() (time.Duration, uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.term == 0 {
		return 0, 0
	}
	return time.Since(c.last).Truncate(time.Millisecond), c.term
}

// told counts time as told in a term.
func (c *clock) told(term uint64, delta time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.term == term {
		c.last = c.last.Add(delta)
	}
}

// Begin opens a transaction.
func (m *Manager) Begin(ctx context.Context, c *meta.BeginTxn) (meta.Result, error) {
	if c.Group != nil {
		// The group's backend counts its lifetime by a clock of its own from before now: the
		// FSM's may be a tick behind, and run faster by what clocks differ.
		g := *c.Group
		g.LifeMs += m.cfg.Tick.Milliseconds() + g.LifeMs/1000
		c.Group = &g
	}
	res, err := m.ProposeTimed(ctx, c)
	if err == nil && res.Txn.Owner.BackendID != c.Owner.BackendID {
		// A repeated request gets its transaction, but no other backend may write under that.
		return meta.Result{}, doriserr.New(doriserr.Blocked, "the load was not stored: backend %d began it as transaction [%d] and could not commit it yet, "+
			"as happens while partitions are reconciled after a recovery of the metadata: send it again", res.Txn.Owner.BackendID, res.Txn.ID)
	}
	return res, err
}

// ProposeTimed proposes a command from which on time counts: the FSM's clock is
// brought up to date before, to a tick.
func (m *Manager) ProposeTimed(ctx context.Context, c meta.Command) (meta.Result, error) {
	if err := m.advance(ctx, 0); err != nil {
		return meta.Result{}, err
	}
	return m.cfg.Node.Propose(ctx, c)
}
