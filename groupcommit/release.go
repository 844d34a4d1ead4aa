package groupcommit

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"dorisgo/internal/retry"
)

// releaseDelay is how long finished groups are gathered before they are released together, and so
// the least time that a request id is remembered.
const releaseDelay = 3 * time.Second

// releaser reports finished groups to the FSM, many at a time. Until then their
// request ids are remembered.
type releaser struct {
	mu      sync.Mutex
	groups  []finished
	running bool
}

// finished is a transaction to release. group is nil for a copy that was never read.
type finished struct {
	txnID int64
	group *group
}

// release takes a group whose WAL is gone for good, or that had none.
func (m *Manager) release(g *group) { m.releaseTxn(finished{g.txnID.Load(), g}) }

func (m *Manager) releaseTxn(f finished) {
	r := &m.releases
	r.mu.Lock()
	defer r.mu.Unlock()
	r.groups = append(r.groups, f)
	if !r.running && !m.stopping() {
		r.running = true
		m.wg.Go(m.releaseLoop)
	}
}

// releaseLoop lives while there is something to release.
func (m *Manager) releaseLoop() {
	// Those that come during the pause wait for the next one.
	for n := m.releases.waiting(); n > 0; n = m.releases.waiting() {
		if !retry.Sleep(m.running, releaseDelay) {
			return // Stop does the rest
		}
		if err := m.releaseFirst(m.ctx, n); err != nil {
			m.log.Warn("cannot release groups, trying again", "err", err)
		}
	}
}

// waiting is how many groups there are; without any the loop ends.
func (r *releaser) waiting() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.running = len(r.groups) > 0
	return len(r.groups)
}

func (m *Manager) releaseFirst(ctx context.Context, n int) error {
	r := &m.releases
	r.mu.Lock()
	batch := slices.Clone(r.groups[:min(n, len(r.groups))])
	r.mu.Unlock()
	if len(batch) == 0 {
		return nil
	}
	var ids []int64
	for _, f := range batch {
		if f.group == nil || f.group.draft == nil { // a quiet table's draft should take one entry of the log
			ids = append(ids, f.txnID)
		}
	}
	if len(ids) > 0 {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		if err := m.sink.Release(ctx, ids); err != nil {
			return err
		}
	}
	r.mu.Lock()
	r.groups = r.groups[len(batch):]
	r.mu.Unlock()
	for _, f := range batch {
		if g := f.group; g != nil {
			g.t.forget(g)
		}
	}
	return nil
}

// flushReleases makes one last attempt. What is not released is reported by the
// next start, which finds no WAL of it.
func (m *Manager) flushReleases(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := m.releaseFirst(ctx, math.MaxInt); err != nil {
		m.log.Warn("groups are left unreleased", "err", err)
	}
}
