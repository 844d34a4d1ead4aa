// Package purge has the backends remove deleted and replaced values from their disks: every few days, or now for
// ADMIN COMPACT TABLE (docs/internals/protocol/changes.md#purges).
package purge

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/parallel"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

const (
	// A backend is purged every interval, and a day after a failure. The first time is one poll after a frontend has
	// become the leader, since that knows nothing of the last purge.
	interval     = 3 * 24 * time.Hour
	afterFailure = 24 * time.Hour
	poll         = time.Hour
)

var errKeepsDeletes = errors.New("it remembers deleted keys, so that late rows cannot bring them back")

// Purger is safe for concurrent use.
type Purger struct {
	View   func(func(*meta.State))
	Call   func(context.Context, *meta.Backend, *bepb.PurgeRequest) (*bepb.PurgeReply, error)
	Logger *slog.Logger
}

// Lead purges all tables at intervals, until ctx ends.
func (p *Purger) Lead(ctx context.Context, _ uint64) {
	next := map[int64]time.Time{}
	for retry.Sleep(ctx, poll) {
		var due []*meta.Backend
		began := time.Now()
		p.View(func(st *meta.State) {
			if st.FeatureLevel() >= meta.PurgeLevel {
				due = slices.DeleteFunc(slices.Clone(st.LiveBackends()), func(be *meta.Backend) bool { return began.Before(next[be.ID]) })
			}
		})
		if len(due) == 0 {
			continue
		}
		for i, err := range p.All(ctx, due) {
			next[due[i].ID] = began.Add(interval)
			if err != nil && ctx.Err() == nil {
				next[due[i].ID] = began.Add(afterFailure)
				p.Logger.Warn("deleted values may stay on a backend's disks, will retry tomorrow", "backend_id", due[i].ID, "err", err)
			}
		}
	}
}

// All purges all tables on some backends, which take their time. It returns the error of each.
func (p *Purger) All(ctx context.Context, backends []*meta.Backend) []error {
	var tables []*meta.Table
	p.View(func(st *meta.State) { tables = st.Tables(0) })
	r := &bepb.PurgeRequest{}
	for _, t := range tables {
		p.add(r, t, t.WritablePartitions())
	}
	return p.ask(ctx, backends, r)
}

// Now purges some partitions of a table on all backends. It fails if one of them may still have such values.
func (p *Purger) Now(ctx context.Context, t *meta.Table, parts []*meta.Partition) error {
	var backends []*meta.Backend
	var level uint32
	p.View(func(st *meta.State) { backends, level = st.Backends(), st.FeatureLevel() })
	if level < meta.PurgeLevel {
		return doriserr.New(doriserr.Unsupported, "ADMIN COMPACT TABLE works once the cluster's upgrade is finished")
	}
	r := &bepb.PurgeRequest{UrgentTableId: t.ID}
	p.add(r, t, parts)
	for _, part := range parts {
		for _, tablet := range part.Tablets {
			r.TabletIds = append(r.TabletIds, tablet.ID)
		}
	}
	errs := p.ask(ctx, backends, r)
	failed := func(err error) bool { return err != nil && !errors.Is(err, errKeepsDeletes) }
	switch err := errors.Join(errs...); {
	case err == nil:
		return nil
	case t.Sequence() != "" && !slices.ContainsFunc(errs, failed):
		return doriserr.New(doriserr.Blocked, "table %s still has the keys of its recent deletes, so that late rows cannot bring them back; "+
			"its other deleted values are gone. Those keys leave by themselves within ten days of their delete, or run the statement again after six", t.Name)
	default:
		return doriserr.New(doriserr.Blocked, "some deleted values of table %s may still be stored, so run the statement again later: %s", t.Name, err)
	}
}

func (p *Purger) add(r *bepb.PurgeRequest, t *meta.Table, parts []*meta.Partition) {
	p.View(func(st *meta.State) {
		for _, part := range parts {
			if v, ok := st.PartitionVersion(part.ID); ok {
				r.Partitions = append(r.Partitions, &bepb.PurgedPartition{Id: part.ID, Version: v.Committed, Forget: st.NeedlessDeletes(t, part.ID)})
			}
		}
	})
}

// ask returns the error of each backend.
func (p *Purger) ask(ctx context.Context, backends []*meta.Backend, r *bepb.PurgeRequest) []error {
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	return parallel.Map(backends, func(be *meta.Backend) error {
		var reply *bepb.PurgeReply
		err := errors.New("it is not alive")
		if be.Alive {
			reply, err = p.Call(ctx, be, r)
		}
		if reply.GetKeepsDeletes() {
			err = errKeepsDeletes
		}
		if err != nil {
			return fmt.Errorf("backend %d: %w", be.ID, err)
		}
		return nil
	})
}
