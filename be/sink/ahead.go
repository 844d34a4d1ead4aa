package sink

import (
	"context"
	"crypto/rand"
	"slices"
	"sync"
	"time"

	"dorisgo/groupcommit"
	"dorisgo/rpc/fepb"
)

// The commits of a busy table begin the transactions of its next loads
// (docs/internals/protocol/commit.md#begun-ahead).

const (
	// busyFor is how soon a commit must follow the one before it to ask for a transaction.
	busyFor = 250 * time.Millisecond
	// aheadFor is how long a transaction waits for a load. Statements that change the table wait for it.
	aheadFor = 500 * time.Millisecond
	// aheadAbortWait bounds the abort of an unused group. Without one it ends by its time-out.
	aheadAbortWait = 10 * time.Second
)

// ahead has the transactions that wait for a load. Each commit adds at most one and each load takes
// one, so a series has about as many as it has loads at a time.
type ahead struct {
	mu     sync.Mutex
	series map[groupcommit.Series]*stock
	closed bool
	aborts sync.WaitGroup
}

// stock is what a series has.
type stock struct {
	// txns are in the order of their arrival.
	txns       []waitingTxn
	lastCommit time.Time
	sweep      *time.Timer
}

type waitingTxn struct {
	Txn
	asked time.Time
}

// TakeAhead takes a transaction that an earlier commit of the series began, and says when that was
// asked for. Unless it is a group's, its commit needs Written.Name.
func (s *Sink) TakeAhead(series groupcommit.Series) (_ Txn, asked time.Time, ok bool) {
	s.ahead.mu.Lock()
	defer s.ahead.mu.Unlock()
	st := s.ahead.series[series]
	if st == nil {
		return Txn{}, time.Time{}, false
	}
	s.dropStale(st, aheadFor)
	if len(st.txns) == 0 {
		return Txn{}, time.Time{}, false
	}
	next := st.txns[0]
	st.txns = slices.Delete(st.txns, 0, 1)
	return next.Txn, next.asked, true
}

// Name has the commit give an unnamed transaction to the load that would have begun its own by r.
func (w *Written) Name(r *fepb.BeginRequest) { w.name = r }

// askAhead notes a commit, and returns the request id of the transaction that it should begin, or nil.
func (s *Sink) askAhead(series groupcommit.Series) []byte {
	if series == (groupcommit.Series{}) {
		return nil
	}
	s.ahead.mu.Lock()
	defer s.ahead.mu.Unlock()
	if s.ahead.closed {
		return nil
	}
	st, now := s.stockOf(series), time.Now()
	busy := now.Sub(st.lastCommit) < busyFor
	st.lastCommit = now
	if !busy {
		return nil
	}
	id := make([]byte, 16)
	rand.Read(id)
	return id
}

// keepAhead takes what a commit began. After Close the next registration ends it.
func (s *Sink) keepAhead(series groupcommit.Series, tx Txn, asked time.Time) {
	s.ahead.mu.Lock()
	defer s.ahead.mu.Unlock()
	if !s.ahead.closed {
		st := s.stockOf(series)
		tx.Series = series
		st.txns = append(st.txns, waitingTxn{tx, asked})
	}
}

// stockOf finds or makes a series' stock, which goes when the series is idle. s.ahead.mu is held.
func (s *Sink) stockOf(series groupcommit.Series) *stock {
	if st := s.ahead.series[series]; st != nil {
		return st
	}
	st := &stock{}
	st.sweep = time.AfterFunc(aheadFor, func() {
		s.ahead.mu.Lock()
		defer s.ahead.mu.Unlock()
		s.dropStale(st, aheadFor)
		if s.ahead.closed || len(st.txns) == 0 && time.Since(st.lastCommit) >= busyFor {
			delete(s.ahead.series, series)
		} else {
			st.sweep.Reset(busyFor)
		}
	})
	if s.ahead.series == nil {
		s.ahead.series = map[groupcommit.Series]*stock{}
	}
	s.ahead.series[series] = st
	return st
}

// dropStale gives up the transactions of at least some age. Groups are aborted; the log
// expires the others by itself. s.ahead.mu is held.
func (s *Sink) dropStale(st *stock, age time.Duration) {
	now := time.Now()
	st.txns = slices.DeleteFunc(st.txns, func(tx waitingTxn) bool {
		stale := now.Sub(tx.asked) >= age
		if stale && tx.Series.Group {
			s.abortUnused(new(tx.Txn))
		}
		return stale
	})
}

func (s *Sink) abortUnused(tx *Txn) {
	s.ahead.aborts.Go(func() {
		ctx, cancel := context.WithTimeout(s.late.ctx, aheadAbortWait)
		defer cancel()
		if err := s.Abort(ctx, *tx, string(groupcommit.SealIdle)); err != nil {
			s.log.Debug("cannot abort an unused group", "txn_id", tx.ID, "err", err)
		}
	})
}

// DropAhead gives up a table's waiting transactions, since a statement may wait for them.
func (s *Sink) DropAhead(tableID int64) {
	s.ahead.mu.Lock()
	defer s.ahead.mu.Unlock()
	for series, st := range s.ahead.series {
		if series.TableID == tableID {
			s.dropStale(st, 0)
		}
	}
}

// closeAhead gives up all waiting transactions, and the leader a second for their aborts.
func (s *Sink) closeAhead() {
	s.ahead.mu.Lock()
	s.ahead.closed = true
	for _, st := range s.ahead.series {
		st.sweep.Stop()
		s.dropStale(st, 0)
	}
	s.ahead.mu.Unlock()
	giveUp := time.AfterFunc(time.Second, s.late.cancel)
	defer giveUp.Stop()
	s.ahead.aborts.Wait()
}
