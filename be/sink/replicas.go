package sink

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// sending is one call of write.send.
type sending struct {
	w     *write
	built []builtRowset
	ctx   context.Context //nolint:containedctx // of the writes: it lives longer than the call
	// open are the backends that have not answered.
	open map[int64]bool
	done chan answer
	// slowDown is the longest wait that a backend has asked for.
	slowDown time.Duration
	// incomplete has, by backend, the tablets that it has answered for but that lack earlier versions there.
	incomplete map[int64][]int64

	mu sync.Mutex
	// left says that no one waits for the answers any more.
	left bool
}

type answer struct {
	backend int64
	reply   *bepb.WriteRowsetsReply
	err     error
}

// send gives backends their rowsets, all at once. It waits for a majority of
// each tablet's replicas, and for the others a little longer; then they are
// noted as failed and their writes continue alone. It returns how long the load should wait
// for the replicas to catch up.
func (w *write) send(ctx context.Context, built []builtRowset, requests map[int64]*bepb.WriteRowsetsRequest) time.Duration {
	if r := requests[w.s.id.BackendID]; r != nil && len(requests) == 1 && txn.IsDraftID(w.tx.ID) {
		return w.sendHere(ctx, r)
	}
	s := &sending{w: w, built: built, open: map[int64]bool{}, done: make(chan answer, len(requests))}
	var cancel context.CancelFunc
	s.ctx, cancel = context.WithCancel(w.s.late.ctx)
	stop := context.AfterFunc(ctx, cancel)
	start := time.Now()
	var all sync.WaitGroup
	for backend, r := range requests {
		size := dataBytes(r)
		if err := w.s.late.begin(backend, size); err != nil {
			w.failed[backend] = err
			continue
		}
		s.open[backend] = true
		if len(requests) == 1 && backend == w.s.id.BackendID && !w.stream { // nothing is gained by leaving it behind
			s.write(backend, size, r)
		} else {
			all.Go(func() { s.write(backend, size, r) })
		}
	}
	s.wait(start)
	stop() // from here on the end of the load does not cancel late writes
	if len(s.open) == 0 {
		cancel()
		return s.slowDown
	}
	for backend := range s.open {
		wait := w.s.late.backlog(backend, w.t.ID, dataBytes(requests[backend]))
		s.noteWait(wait, wait)
	}
	limit := time.AfterFunc(lateLimit, cancel)
	go func() {
		all.Wait()
		limit.Stop()
		cancel()
	}()
	return s.slowDown
}

// sendHere is send for a draft whose only replicas are on this backend. Such a write is never left behind, and is too short for Close to cancel.
func (w *write) sendHere(ctx context.Context, r *bepb.WriteRowsetsRequest) time.Duration {
	a, size := answer{backend: w.s.id.BackendID}, dataBytes(r)
	a.err = w.s.late.begin(a.backend, size)
	if a.err == nil {
		a.reply, a.err = w.s.writer.WriteRowsets(ctx, a.backend, r)
		w.s.late.end(a.backend, size, a.err == nil)
	}
	s := sending{w: w}
	s.take(a)
	return s.slowDown
}

func dataBytes(r *bepb.WriteRowsetsRequest) (n int64) {
	for _, rs := range r.Rowsets {
		n += int64(len(rs.Data))
	}
	return n
}

// requests are the writes of the backends that have not failed yet.
func (w *write) requests(built []builtRowset) map[int64]*bepb.WriteRowsetsRequest {
	out := map[int64]*bepb.WriteRowsetsRequest{}
	for i := range built {
		for _, r := range built[i].tablet.Replicas {
			if w.failed[r.BackendID] != nil {
				continue
			}
			q := out[r.BackendID]
			if q == nil {
				q = &bepb.WriteRowsetsRequest{
					TxnId: w.tx.ID, OwnerEpoch: w.tx.OwnerEpoch, TableId: w.t.ID, SchemaVersion: w.t.SchemaVersion, Columns: w.columns, Replay: w.replay,
				}
				out[r.BackendID] = q
			}
			q.Rowsets = append(q.Rowsets, built[i].rowset)
			q.Replicas = append(q.Replicas, &bepb.TabletReplica{TabletId: built[i].tablet.ID, ReplicaId: r.ID, FromClone: r.Cloning})
		}
	}
	return out
}

// write is one backend's write.
func (s *sending) write(backend, size int64, r *bepb.WriteRowsetsRequest) {
	start := time.Now()
	reply, err := s.w.s.writer.WriteRowsets(s.ctx, backend, r)
	s.mu.Lock()
	left := s.left
	if !left {
		s.done <- answer{backend, reply, err}
	}
	s.mu.Unlock()
	if left && err == nil && !r.Replay {
		s.w.s.late.noteBacklog(backend, r.TableId, size, time.Duration(reply.GetBacklogUs())*time.Microsecond)
	}
	s.w.s.late.end(backend, size, err == nil && (!left || time.Since(start) <= graceLeast))
	if known := s.w.s.Slow != nil && s.w.s.Slow(backend); left && !known { // otherwise each write would log this
		s.w.s.log.Info("late write to a slow backend ended", "txn_id", r.TxnId, "backend_id", backend, "bytes", size, "err", err)
	}
}

// wait takes answers until no replica is left that is worth waiting for.
func (s *sending) wait(start time.Time) {
	s.waitUntil(nil, func() bool { return s.w.stored(s.built, s.open, hasMajority) })
	// A stream that gave up on a new replica would have nothing once the old one is dropped.
	if outlasts := func() bool { return s.w.stored(s.built, s.open, s.w.outlastsMove) }; s.w.stream && len(s.open) > 0 && !outlasts() {
		s.waitUntil(time.After(moveWait), outlasts)
	}
	latest := time.Now().Add(graceMost)
	if !s.onlySlow() {
		s.waitUntil(time.After(min(max(graceLeast, 2*time.Since(start)), graceMost)), func() bool { return false })
	}
	if len(s.open) > 0 && s.w.s.late.wasRefused(s.w.tx.ID) {
		s.waitUntil(time.After(time.Until(latest)), func() bool { return false })
	} else if len(s.incomplete) > 0 {
		s.waitUntil(time.After(time.Until(latest)), func() bool { return s.w.stored(s.built, s.open, s.needsNoOther) })
	}
	s.mu.Lock()
	s.left = true
	s.mu.Unlock()
	for len(s.done) > 0 {
		s.take(<-s.done)
	}
	for backend := range s.open {
		s.w.s.late.mark(backend)
		s.w.failed[backend] = errLate
	}
}

// needsNoOther reports whether a tablet has a majority of complete replicas, which its commit needs, or no replica left to wait for.
func (s *sending) needsNoOther(t *meta.Tablet, has func(meta.Replica) bool) bool {
	return !slices.ContainsFunc(t.Replicas, func(r meta.Replica) bool { return s.open[r.BackendID] && !r.Cloning }) ||
		hasMajority(t, func(r meta.Replica) bool { return has(r) && !slices.Contains(s.incomplete[r.BackendID], t.ID) })
}

// waitUntil takes answers until there are enough, none is open, or it is too late.
func (s *sending) waitUntil(late <-chan time.Time, enough func() bool) {
	for len(s.open) > 0 && !enough() {
		select {
		case a := <-s.done:
			s.take(a)
		case <-late:
			return
		}
	}
}

var errLate = doriserr.New(doriserr.Timeout, "it did not answer in time")

func (s *sending) take(a answer) {
	delete(s.open, a.backend)
	s.noteWait(time.Duration(a.reply.GetSlowDownUs())*time.Microsecond, time.Duration(a.reply.GetBacklogUs())*time.Microsecond)
	if a.err != nil {
		s.w.failed[a.backend] = a.err
	} else if tablets := a.reply.GetIncompleteTablets(); len(tablets) > 0 {
		if s.incomplete == nil {
			s.incomplete = map[int64][]int64{}
		}
		s.incomplete[a.backend] = tablets
	}
}

// noteWait takes a wait that a backend asks for, of which backlog is a part.
func (s *sending) noteWait(wait, backlog time.Duration) {
	if s.w.tx.Throttled {
		s.w.backlog = max(s.w.backlog, backlog)
		wait -= backlog
	}
	s.slowDown = max(s.slowDown, wait)
}

// stored reports whether enough replicas have each rowset. open are the backends that have not answered.
func (w *write) stored(built []builtRowset, open map[int64]bool, enough func(t *meta.Tablet, has func(meta.Replica) bool) bool) bool {
	has := func(r meta.Replica) bool { return !open[r.BackendID] && w.failed[r.BackendID] == nil }
	return !slices.ContainsFunc(built, func(b builtRowset) bool { return !enough(b.tablet, has) })
}

func hasMajority(t *meta.Tablet, has func(meta.Replica) bool) bool {
	return countReplicas(t, func(r meta.Replica) bool { return !r.Cloning && has(r) }) > counted(t)/2
}

// onlySlow reports whether all that are open were late before, or are known to be slow.
func (s *sending) onlySlow() bool {
	for backend := range s.open {
		if sink := s.w.s; !sink.late.slow(backend) && (sink.Slow == nil || !sink.Slow(backend)) {
			return false
		}
	}
	return true
}

// counted is how many of a tablet's replicas count for a majority.
func counted(t *meta.Tablet) int {
	return countReplicas(t, func(r meta.Replica) bool { return !r.Cloning })
}

func countReplicas(t *meta.Tablet, counts func(meta.Replica) bool) (n int) {
	for _, r := range t.Replicas {
		if counts(r) {
			n++
		}
	}
	return n
}

// note records a rowset for the commit; it is an error if fewer than a majority
// of its tablet's replicas have all of the transaction.
func (w *write) note(b *builtRowset) error {
	tw := w.tabletWrite(b)
	have := 0
	var cause error
	tw.Backends, tw.Replicas = tw.Backends[:0], tw.Replicas[:0]
	for _, r := range b.tablet.Replicas {
		if err := w.failed[r.BackendID]; err != nil {
			cause = fmt.Errorf("backend %d: %w", r.BackendID, err)
			continue
		}
		at, _ := slices.BinarySearch(tw.Backends, r.BackendID) // the commit lists them in order
		tw.Backends = slices.Insert(tw.Backends, at, r.BackendID)
		tw.Replicas = slices.Insert(tw.Replicas, at, r.ID)
		if !r.Cloning {
			have++
		}
	}
	if n := counted(b.tablet); have < n/2+1 {
		return notWritten(tw.TabletId, have, n, cause)
	}
	if cause != nil {
		w.s.log.Debug("cannot write a replica", "txn_id", w.tx.ID, "tablet_id", tw.TabletId, "err", cause)
	}
	return nil
}
