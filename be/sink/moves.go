package sink

import (
	"context"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// Replicas move while a load runs (docs/internals/protocol/commit.md#loads-beside-moves).

const (
	// placementWait bounds the question to the leader whether replicas have moved.
	placementWait = 5 * time.Second
	// moveWait is how long a streamed load waits for a move or a repair that it depends on: for
	// a new replica's answer to a write, and for a majority at its commit.
	moveWait = 10 * time.Second
)

// deliver is send, to those of the planned replicas that are still there. A backend refuses a
// whole request that names a replica which it has removed, and then gets the rest of it again.
func (w *write) deliver(ctx context.Context, built []builtRowset) (slowDown time.Duration) {
	w.forgetDropped(built)
	for requests := w.requests(built); len(requests) > 0; {
		slowDown = max(slowDown, w.send(ctx, built, requests))
		refusals := w.refusals(requests)
		if len(refusals) == 0 && w.stored(built, nil, hasMajority) || !w.s.catchUp(ctx) {
			break
		}
		w.forgetDropped(built)
		for backend := range refusals {
			delete(w.failed, backend)
		}
		sent, left := requests, w.requests(built)
		requests = map[int64]*bepb.WriteRowsetsRequest{}
		for backend, err := range refusals {
			if r := left[backend]; len(r.GetReplicas()) == len(sent[backend].Replicas) {
				w.failed[backend] = err
			} else if r != nil {
				requests[backend] = r
			}
		}
	}
	return slowDown
}

// refusals are the errors with which backends may mean that they no longer have a replica.
func (w *write) refusals(sent map[int64]*bepb.WriteRowsetsRequest) (errs map[int64]error) {
	for backend, err := range w.failed {
		if sent[backend] == nil || !doriserr.Is(err, doriserr.Conflict) && !doriserr.Is(err, doriserr.StaleEpoch) {
			continue
		}
		if errs == nil {
			errs = map[int64]error{}
		}
		errs[backend] = err
	}
	return errs
}

// catchUp reports whether the copy of the catalog has what the leader has now.
func (s *Sink) catchUp(ctx context.Context) bool {
	if s.Catalog == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, placementWait)
	defer cancel()
	index, err := s.CatalogIndex(ctx)
	return err == nil && s.Catalog.Wait(ctx, index) == nil
}

// forgetDropped leaves each rowset the replicas that got its tablet's earlier ones and are
// still there, as they are now.
func (w *write) forgetDropped(built []builtRowset) {
	w.readPlacement()
	for i := range built {
		b := &built[i]
		if tw := w.tablets[b.tablet.ID]; tw != nil {
			b.tablet = tw.tablet
		}
		part := w.moved[b.rowset.PartitionId]
		if part == nil || part.Tablets[b.tablet.Bucket] == b.tablet {
			continue
		}
		now := *part.Tablets[b.tablet.Bucket]
		now.Replicas = slices.DeleteFunc(slices.Clone(now.Replicas), func(r meta.Replica) bool {
			return !slices.ContainsFunc(b.tablet.Replicas, func(planned meta.Replica) bool { return planned.ID == r.ID })
		})
		b.tablet = &now
	}
}

func (w *write) readPlacement() {
	if w.s.Catalog == nil {
		return
	}
	if t, ok := w.s.Catalog.TableByID(w.t.ID); ok && t.ModIndex > w.placedAt {
		w.placedAt, w.moved = t.ModIndex, map[int64]*meta.Partition{}
		for _, p := range t.AllPartitions() {
			w.moved[p.ID] = p
		}
	}
}

// outlastsMove reports whether rows will still have a majority when a tablet's new replicas count,
// and when any that are then too many are dropped.
func (w *write) outlastsMove(t *meta.Tablet, has func(meta.Replica) bool) bool {
	all, want, have := len(t.Replicas), int(w.t.Props.ReplicationNum), countReplicas(t, has)
	return have > all/2 && (want == 0 || all <= want || have-(all-want) > want/2)
}

// decide asks for a commit or a pre-commit. A streamed load cannot be written again, so it waits a
// while if its majority is short: a replica is about to be dropped or repaired.
func (s *Sink) decide(ctx context.Context, r *fepb.CommitRequest, w *Written) (*fepb.CommitReply, error) {
	backoff := retry.Backoff{Min: 50 * time.Millisecond, Max: time.Second}
	for start := time.Now(); ; {
		reply, err := peer.Ask(ctx, s.leader, fepb.FrontendClient.Commit, r)
		if err == nil && s.NoteMark != nil {
			s.NoteMark(reply.LogMark)
		}
		if !doriserr.Is(err, doriserr.FewReplicas) {
			return reply, err
		}
		s.late.noteRefused(r.TxnId)
		if !w.streamed || time.Since(start) > moveWait || !backoff.Wait(ctx) {
			return reply, err
		}
	}
}
