package groupcommit

import (
	"errors"
	"time"

	"dorisgo/doriserr"
)

// errEarlier: a group of an ordered table that opened before this one cannot be
// committed now.
var errEarlier = doriserr.New(doriserr.ExceededLimit, "an earlier group of the table waits for the replay of its WAL, try again later")

// errElsewhere sends async loads the sync way, which needs no single backend.
var errElsewhere = errors.New("another backend orders the async loads of the table")

// SealThrough seals a table's async groups up to a transaction id, because another
// transaction waits for them.
func (m *Manager) SealThrough(tableID, txnID int64) {
	m.hurry(tableID, txnID, func(t *table) {
		for q := range t.queues() {
			if q.async && q.txn.ID <= txnID {
				q.seal(SealOrder)
			}
		}
	})
}

// ticket is a group's place among those of its table. Async groups of an ordered table begin
// and are committed in opening order, since the FSM goes by the order of transaction
// ids; others have no predecessor.
type ticket struct {
	prev *ticket
	// Closed when the group began or never will, when it was parked, and when the
	// FSM committed or aborted it or never will.
	begun, parked, decided chan struct{}
}

func newTicket() *ticket {
	return &ticket{begun: make(chan struct{}), parked: make(chan struct{}), decided: make(chan struct{})}
}

// replayPatience is how long a written group waits for the replay of an earlier one. Parked at once, it would be
// written twice, its writers would not be slowed, and the next group would be parked behind it in turn.
const replayPatience = 10 * time.Second

// await waits until the groups that opened before are decided, but for parked ones only so long in all.
// One that failed or was discarded leaves its own predecessor to wait for.
func (t *ticket) await(m *Manager, patience time.Duration) error {
	deadline := time.Now().Add(patience)
	for p := t.prev; p != nil; p = p.prev {
		select {
		case <-p.decided:
			continue
		case <-p.parked:
		case <-m.ctx.Done():
			return m.ctx.Err()
		}
		select {
		case <-p.decided:
		case <-time.After(time.Until(deadline)):
		case <-m.running.Done():
		}
		if !closed(p.decided) {
			return errEarlier
		}
	}
	t.prev = nil
	return nil
}

// closeOnce closes c unless it is closed; only its owner may.
func closeOnce(c chan struct{}) {
	if !closed(c) {
		close(c)
	}
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
