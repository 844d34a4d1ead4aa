package bench

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// lagResolution is how often a run at full speed samples an answer, and asks whether its rows are visible.
const lagResolution = 25 * time.Millisecond

// trackLag follows a sample of a loop's answers, and all of the last ones, until their transactions are
// visible. finish waits for that, and puts the lags into the pass. Answers that name no transaction leave them 0.
func (s *session) trackLag(ctx context.Context, l *loop) (finish func(*pass) error) {
	sent, ended := newSentRows(lagResolution), make(chan error, 1)
	go func() { ended <- sent.watch(ctx, s) }()
	var next time.Time
	l.answered = func(answer []byte, now time.Time) {
		if now.Before(next) && now.Sub(l.pass.start) < l.pass.limit {
			return
		}
		next = now.Add(lagResolution)
		if id := txnOf(answer); id > 0 {
			sent.add(id, now)
		}
	}
	return func(p *pass) error {
		sent.ended.Store(true)
		if err := <-ended; err != nil || p == nil {
			return err
		}
		for id, visible := range sent.seen {
			p.lag = max(p.lag, visible.Sub(p.start)-p.elapsed)
			p.longestLag = max(p.longestLag, visible.Sub(sent.since[id][0]))
		}
		return nil
	}
}

// txnOf is the transaction that the answer to an INSERT or a Stream Load names, or 0.
func txnOf(answer []byte) int64 {
	text := numberField(answer, "TxnId")
	if _, rest, found := bytes.Cut(answer, []byte("'txnId':'")); found {
		digits, _, _ := bytes.Cut(rest, []byte("'"))
		text = string(digits)
	}
	id, _ := strconv.ParseInt(text, 10, 64) // 0 after an error
	return id
}

// sentRows are the times of rows, by transaction.
type sentRows struct {
	ended atomic.Bool
	// pause is the time between two questions about a transaction.
	pause time.Duration

	mu sync.Mutex
	// since is when each row was sent, seen when the transaction was found visible.
	since map[int64][]time.Time
	seen  map[int64]time.Time
	// pending are the transactions that are not seen yet.
	pending map[int64]bool
}

func newSentRows(pause time.Duration) *sentRows {
	return &sentRows{pause: pause, since: map[int64][]time.Time{}, seen: map[int64]time.Time{}, pending: map[int64]bool{}}
}

func (t *sentRows) add(txnID int64, from time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.since[txnID] == nil {
		t.pending[txnID] = true
	}
	t.since[txnID] = append(t.since[txnID], from)
}

// watch asks about the oldest pending transaction until the writers have ended and none is
// left. A read would do too, but it takes longer, and may hurry the commit.
func (t *sentRows) watch(ctx context.Context, s *session) error {
	for progress := time.Now(); ctx.Err() == nil; {
		ended := t.ended.Load()
		t.mu.Lock()
		ids := slices.Collect(maps.Keys(t.pending))
		t.mu.Unlock()
		if len(ids) == 0 {
			if ended {
				return nil
			}
			time.Sleep(t.pause)
			progress = time.Now()
			continue
		}
		oldest := slices.Min(ids)
		rows, err := s.admin.Query(fmt.Sprintf("SHOW TRANSACTION FROM %s WHERE id = %d", quote(s.Database), oldest))
		switch {
		case err != nil:
			return err
		case len(rows) == 1 && slices.Contains(rows[0], "VISIBLE"):
			progress = time.Now()
			t.mu.Lock()
			t.seen[oldest] = progress
			delete(t.pending, oldest)
			t.mu.Unlock()
		case time.Since(progress) > s.Timeout:
			return fmt.Errorf("transaction %d is not visible after %s", oldest, s.Timeout)
		default:
			time.Sleep(t.pause)
		}
	}
	return ctx.Err()
}
