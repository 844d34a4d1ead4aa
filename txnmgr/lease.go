package txnmgr

import (
	"context"
	"errors"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

const (
	// Awaited groups are sealed again after pauses between these two: one may have been opening.
	firstSealPause, lastSealPause = 5 * time.Millisecond, 200 * time.Millisecond
	// maxLeaseTime is how long a lease may last if others wait. It is half the time after which
	// their transactions expire by default.
	maxLeaseTime = 5 * time.Minute
	// draftLeaseWait is how long a draft waits for the leases of its table.
	draftLeaseWait = time.Second
)

// waiter is a place in the line of those whom a lease keeps out. The log knows only who has
// a lease: a new leader's line forms as they ask again, and one who gives up leaves no trace.
type waiter struct {
	uses []txn.Use
	// begin is nil unless the waiter wants a lease. Nobody changes it.
	begin *meta.BeginTxn
}

// BeginLease begins a lease after those who asked before, or renews the lease that the request
// began. It waits up to timeout in all for earlier async groups. The state must show all
// that was acknowledged before the call.
func (m *Manager) BeginLease(ctx context.Context, c *meta.BeginTxn, timeout time.Duration) (meta.Result, error) {
	ended := m.termEnd()
	var t *txn.Txn
	m.cfg.Node.View(func(s *meta.State) { t, c.Barrier = s.TxnByRequest(c.RequestID), s.NextTxnID() })
	if t != nil {
		if t.TimeoutMs > maxLeaseTime.Milliseconds() && m.behindOthers(&waiter{uses: t.Uses}) {
			return meta.Result{}, doriserr.New(doriserr.ExceededLimit, "the statement has held its table for more than %s while other writers wait: change fewer rows at a time", maxLeaseTime)
		}
		return m.ProposeTimed(ctx, c)
	}
	for {
		// Outside the line, so that a dead backend's WAL holds up no blind writer.
		start := time.Now()
		if err := m.awaitAcknowledged(ctx, ended, c, timeout); err != nil {
			return meta.Result{}, err
		}
		timeout = max(timeout-time.Since(start), min(timeout, lastSealPause))
		if res, err := m.proposeInLine(ctx, c, &waiter{uses: c.Uses, begin: new(*c)}, ended, time.Time{}); !doriserr.Is(err, doriserr.Blocked) {
			return res, err
		}
	}
}

// awaitAcknowledged waits up to timeout for the async groups that c must follow, and
// longer while they wait for a lease themselves. It does not wait for a dead backend's return.
func (m *Manager) awaitAcknowledged(ctx context.Context, ended <-chan struct{}, c *meta.BeginTxn, timeout time.Duration) error {
	for {
		heldUp := false
		wait, cancel := context.WithTimeout(ctx, timeout)
		g, err := m.awaitGroups(wait, ended, func(s *meta.State) ([]*txn.Txn, []txn.Use) {
			groups := s.LeaseAwaits(c)
			heldUp = heldUp || len(groups) > 0 && s.LeaseHeld(groups[0].Tables())
			return groups, c.Uses
		})
		cancel()
		switch {
		case !errors.Is(err, context.DeadlineExceeded):
			return err
		case !heldUp || ctx.Err() != nil:
			return doriserr.New(doriserr.Blocked, "the statement must follow acknowledged rows that backend %d has not committed yet (label %s): try again, and start that backend if it is down", g.Owner.BackendID, g.Label)
		}
	}
}

// stranded refuses a transaction that would have to wait for a dead backend's return. In a table
// that it only writes, it passes a group with one copy once that takes no more loads.
func stranded(s *meta.State, uses []txn.Use, groups []*txn.Txn) error {
	for _, g := range groups {
		reads := slices.ContainsFunc(uses, func(u txn.Use) bool { return u.Read && u.TableID == g.TableID })
		if be := s.AwaitedBackend(g); be != nil && (reads || !g.Passable() || hasPoints(s, g.TableID)) {
			return doriserr.New(doriserr.Blocked, "the statement must follow acknowledged rows that backend %d has not committed yet (label %s), and that backend is down: start it, and try again", be.ID, g.Label)
		}
	}
	return nil
}

// hasPoints reports whether a table merges points, so that no writer passes its groups.
func hasPoints(s *meta.State, tableID int64) bool {
	t := s.Table(tableID)
	return t != nil && t.Props.MergePoints
}

// Abort ends a transaction, and wakes those who wait for it.
func (m *Manager) Abort(ctx context.Context, c *meta.AbortTxn) error {
	defer m.notify()
	_, err := m.cfg.Node.Propose(ctx, c)
	return err
}

// proposeInOrder proposes a commit, and again after the leases and the async groups that must
// precede it. Their lifetimes bound the wait, or the commit by a witness.
func (m *Manager) proposeInOrder(ctx context.Context, c meta.Command, ended <-chan struct{}) (meta.Result, error) {
	for {
		res, err := m.proposeAndHandOver(ctx, c)
		if commit, ok := c.(*meta.CommitTxn); ok && commit.Draft != nil && errors.Is(err, txn.ErrLeaseHeld) {
			// A draft that would wait long is refused. Its loads then begin transactions, which their clients can look up and cancel.
			w := &waiter{uses: []txn.Use{{TableID: commit.Draft.TableID}}}
			return m.proposeInLine(ctx, c, w, ended, time.Now().Add(draftLeaseWait))
		}
		if errors.Is(err, txn.ErrLeaseHeld) {
			res, err = m.proposeInLine(ctx, c, &waiter{uses: res.Txn.Tables()}, ended, time.Time{})
		}
		if !doriserr.Is(err, doriserr.Blocked) || res.Txn == nil || res.Txn.Barrier == 0 {
			return res, err
		}
		awaited := func(s *meta.State) ([]*txn.Txn, []txn.Use) { return awaitedBy(s, c, res.Txn) }
		if _, err := m.awaitGroups(ctx, ended, awaited); err != nil {
			return meta.Result{}, err
		}
	}
}

// awaitedBy returns the groups that keep c from committing t, and the table that t reads, if any.
func awaitedBy(s *meta.State, c meta.Command, t *txn.Txn) ([]*txn.Txn, []txn.Use) {
	if commit, ok := c.(*meta.CommitTxn); (!ok || !commit.Partial) && !hasPoints(s, t.TableID) {
		return s.Awaited(t), nil
	}
	uses := []txn.Use{{TableID: t.TableID, Read: true}}
	return s.LeaseAwaits(&meta.BeginTxn{Uses: uses, Barrier: t.Barrier}), uses
}

// proposeInLine proposes c once no lease and no earlier waiter clashes with w. The wait ends at until, unless that is
// zero. That of a begin also ends if its request gets the lease otherwise: by a handover, or by another attempt.
func (m *Manager) proposeInLine(ctx context.Context, c meta.Command, w *waiter, ended <-chan struct{}, until time.Time) (meta.Result, error) {
	m.mu.Lock()
	m.line = append(m.line, w)
	m.mu.Unlock()
	defer m.leave(w)
	var late <-chan time.Time
	if !until.IsZero() {
		late = time.After(time.Until(until))
	}
	for {
		if late != nil && !time.Now().Before(until) {
			return meta.Result{}, txn.ErrLeaseHeld
		}
		moved := m.nextChange()
		due := !m.behindOthers(w)
		var begun meta.Result
		m.cfg.Node.View(func(s *meta.State) {
			due = due && !s.LeaseHeld(w.uses)
			if w.begin != nil {
				begun = meta.Result{Txn: s.TxnByRequest(w.begin.RequestID), Index: s.Index()}
			}
		})
		if t := begun.Txn; t != nil && t.State == txn.Prepare {
			begun.ID = t.ID
			return begun, nil
		}
		if due || begun.Txn != nil {
			if res, err := m.ProposeTimed(ctx, c); !errors.Is(err, txn.ErrLeaseHeld) {
				return res, err
			}
			continue
		}
		if w.begin != nil { // a handover does not wait for a tick
			if err := m.advance(ctx, 0); err != nil {
				return meta.Result{}, err
			}
		}
		if err := pause(ctx, ended, moved, late); err != nil {
			return meta.Result{}, err
		}
	}
}

// proposeAndHandOver proposes c. If that is the commit of a lease, the begin that waits for it goes into the same entry
// of the log, so the tables pass to the next lease without a round trip. A begin that is refused there waits on.
// Its waiter is woken like all others, by decide or by publishUnanswered.
func (m *Manager) proposeAndHandOver(ctx context.Context, c meta.Command) (meta.Result, error) {
	next := m.successor(c)
	if next == nil {
		return m.cfg.Node.Propose(ctx, c)
	}
	return m.cfg.ProposeAndBegin(ctx, c, next)
}

// successor returns the begin whose turn it is once c has ended a lease, or nil.
func (m *Manager) successor(c meta.Command) *meta.BeginTxn {
	commit, ok := c.(*meta.CommitTxn)
	if !ok || commit.Draft != nil || m.cfg.ProposeAndBegin == nil {
		return nil
	}
	var t *txn.Txn
	m.cfg.Node.View(func(s *meta.State) { t = s.Txn(commit.TxnID) })
	if t == nil || !t.IsLease() || t.State != txn.Prepare {
		return nil
	}
	// A lease counts from the FSM's clock, and would be short by what that is behind.
	if behind, _ := m.clock.passed(); behind >= 2*m.cfg.Tick {
		return nil
	}
	w := m.firstClashing(t.Uses)
	if w == nil || w.begin == nil || m.behindOthers(w) {
		return nil
	}
	return new(*w.begin)
}

// firstClashing returns the first waiter that clashes with uses, or nil.
func (m *Manager) firstClashing(uses []txn.Use) *waiter {
	m.mu.Lock()
	defer m.mu.Unlock()
	if i := slices.IndexFunc(m.line, func(w *waiter) bool { return txn.Clash(w.uses, uses) }); i >= 0 {
		return m.line[i]
	}
	return nil
}

// behindOthers reports whether w clashes with a waiter before it; with any, if it is not in line.
func (m *Manager) behindOthers(w *waiter) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.IndexFunc(m.line, func(x *waiter) bool { return x == w || txn.Clash(x.uses, w.uses) })
	return i >= 0 && m.line[i] != w
}

func (m *Manager) leave(w *waiter) {
	m.mu.Lock()
	m.line = slices.DeleteFunc(m.line, func(x *waiter) bool { return x == w })
	m.mu.Unlock()
	m.notify()
}

// awaitGroups has groups sealed until none is awaited, or the transaction with the uses that awaited gives is stranded.
// If its wait is cut short, it returns a group that is awaited.
func (m *Manager) awaitGroups(ctx context.Context, ended <-chan struct{}, awaited func(*meta.State) ([]*txn.Txn, []txn.Use)) (*txn.Txn, error) {
	var again time.Time
	for b := (retry.Backoff{Min: firstSealPause, Max: lastSealPause}); ; {
		moved := m.nextChange()
		var groups []*txn.Txn
		var err error
		m.cfg.Node.View(func(s *meta.State) {
			var uses []txn.Use
			groups, uses = awaited(s)
			err = stranded(s, uses, groups)
		})
		if len(groups) == 0 || err != nil {
			return nil, err
		}
		if !time.Now().Before(again) {
			m.seal(ctx, groups)
			again = time.Now().Add(b.Next())
		}
		if err := pause(ctx, ended, moved, time.After(time.Until(again))); err != nil {
			return groups[0], err
		}
	}
}

// seal asks the backends of groups to commit them now.
func (m *Manager) seal(ctx context.Context, groups []*txn.Txn) {
	type queue struct{ table, backend int64 }
	last := map[queue]int64{}
	for _, g := range groups {
		q := queue{g.TableID, g.Origin()}
		last[q] = max(last[q], g.ID)
	}
	for q, id := range last {
		var be *meta.Backend
		m.cfg.Node.View(func(s *meta.State) { be = s.Backend(q.backend) })
		if be == nil || m.cfg.Seal == nil {
			continue
		}
		call, cancel := context.WithTimeout(ctx, m.cfg.Tick)
		if err := m.cfg.Seal(call, be, &bepb.SealRequest{TableId: q.table, Through: id}); err != nil {
			m.cfg.Logger.Debug("cannot seal a group, waiting for it", "txn_id", id, "backend_id", be.ID, "err", err)
		}
		cancel()
	}
}

// pause returns nil on moved or timer.
func pause(ctx context.Context, ended, moved <-chan struct{}, timer <-chan time.Time) error {
	select {
	case <-moved:
	case <-timer:
	case <-ended:
		return doriserr.New(doriserr.NotLeader, "this frontend is no longer the leader")
	case <-ctx.Done():
		return doriserr.Wrap(doriserr.Unknown, ctx.Err(), "the transaction still waits for earlier writers of its table")
	}
	return nil
}
