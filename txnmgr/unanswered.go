package txnmgr

import (
	"context"
	"maps"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// firstOutcomePoll is short because readers wait for the publish of a small commit.
const firstOutcomePoll = 5 * time.Millisecond

// noteUnanswered remembers the transaction of a command whose outcome is unknown. The log may still
// commit it, and a caller that has left does not ask again.
func (m *Manager) noteUnanswered(c meta.Command) {
	if c, ok := c.(*meta.CommitTxn); ok && c.Draft != nil {
		m.addUnanswered(c.Draft.ID, c.Draft.MadeFSM)
		return
	}
	var t *txn.Txn
	m.cfg.Node.View(func(s *meta.State) {
		switch c := c.(type) {
		case *meta.CommitTxn:
			t = s.Txn(c.TxnID)
		case *meta.FinishTwoPhase:
			if t = s.Txn(c.TxnID); c.TxnID == 0 {
				t = s.TxnByLabel(c.DBID, c.Label)
			}
		}
	})
	if t != nil {
		m.addUnanswered(t.ID, 0)
	}
}

func (m *Manager) addUnanswered(id, madeFSM int64) {
	m.mu.Lock()
	m.unanswered[id] = madeFSM
	m.mu.Unlock()
	signal(m.newUnanswered)
}

// watchUnanswered polls those transactions for one term.
func (m *Manager) watchUnanswered(ctx context.Context) {
	pause := retry.Backoff{Min: firstOutcomePoll, Max: m.cfg.Tick}
	for {
		var poll <-chan time.Time
		if m.publishUnanswered() > 0 {
			poll = time.After(pause.Next())
		}
		select {
		case <-ctx.Done():
			return
		case <-m.newUnanswered:
			pause.Reset()
		case <-poll:
		}
	}
}

// publishUnanswered hands those that have been decided to the publishers, and counts the others.
func (m *Manager) publishUnanswered() (undecided int) {
	m.mu.Lock()
	all := maps.Clone(m.unanswered)
	m.mu.Unlock()
	for id, madeFSM := range all {
		var t *txn.Txn
		open := false
		m.cfg.Node.View(func(s *meta.State) {
			t = s.Txn(id)
			open = t != nil && t.State.Undecided() || t == nil && txn.IsDraftID(id) && !s.DraftGone(id, madeFSM)
		})
		if open {
			undecided++
			continue
		}
		m.mu.Lock()
		delete(m.unanswered, id)
		m.mu.Unlock()
		if t != nil {
			m.publish(t)
		}
		m.notify()
	}
	return undecided
}
