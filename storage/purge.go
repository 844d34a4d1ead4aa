package storage

import (
	"cmp"
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/storage/replica"
)

const (
	// urgentGrace is how long an urgent purge lets the queries that were planned before it open their versions.
	urgentGrace = 5 * time.Second
	// readersPoll is how often it looks whether the readers of replaced rowsets have ended.
	readersPoll = 200 * time.Millisecond
)

// Purge asks for the removal of what is deleted or replaced in some partitions (docs/internals/protocol/changes.md#purges).
type Purge struct {
	Partitions map[int64]PurgeVersions
	// Urgent is nil for a purge that rests between its steps, and leaves replaced files to their readers.
	Urgent *UrgentPurge
}

// PurgeVersions are a committed version of a partition, and one through which no later version needs its deletes.
type PurgeVersions struct{ Through, Forget int64 }

// UrgentPurge is what a purge needs to leave nothing behind.
type UrgentPurge struct {
	// TabletIDs are all of the partitions', whose earlier replicas may be in the trash.
	TabletIDs []int64
	// EndPins makes outside readers give up replaced and derived files.
	EndPins func()
}

// Purge goes on after an error, and returns the first. An urgent one reports whether it had to keep the key of a delete.
func (e *Engine) Purge(ctx context.Context, p Purge) (keepsDeletes bool, failed error) {
	grace, rest := urgentGrace, func() {}
	if p.Urgent == nil {
		grace, rest = e.opts.StaleSweep, rests(ctx)
	}
	var tablets []*replica.Replica
	for _, t := range e.tablets.sorted() {
		versions, asked := p.Partitions[t.PartitionID]
		if !asked || ctx.Err() != nil {
			continue
		}
		if err := t.PurgeFiles(ctx, versions.Through, rest); err != nil {
			failed = cmp.Or(failed, err)
			continue
		}
		tablets = append(tablets, t)
	}
	rewritten := e.opts.Now()
	if !retry.Sleep(ctx, grace) {
		return false, context.Cause(ctx)
	}
	if p.Urgent == nil {
		rest = rests(ctx) // the grace was no work
	}
	for _, t := range tablets {
		failed = cmp.Or(failed, e.purgeLeftovers(ctx, t, p, rewritten))
		if v := p.Partitions[t.PartitionID]; p.Urgent != nil && t.Unique() && v.Forget < v.Through && !keepsDeletes {
			var err error
			keepsDeletes, err = t.HasDeletes(v.Forget)
			failed = cmp.Or(failed, err)
		}
		rest()
	}
	if p.Urgent != nil {
		p.Urgent.EndPins()
		failed = cmp.Or(failed, e.Trash(ctx))
	}
	for _, r := range e.roots {
		if r.Err() != nil {
			continue
		}
		if p.Urgent != nil {
			failed = cmp.Or(failed, r.RemoveFromTrash(p.Urgent.TabletIDs))
		}
		done, err := r.Purge(ctx, rest)
		if err == nil && !done {
			err = doriserr.New(doriserr.ExceededLimit, "storage root %s has too little room to compact its key-value store: free disk space", r.Path)
		}
		failed = cmp.Or(failed, err)
	}
	e.env.Keys.Cache.RemoveGarbage()
	return keepsDeletes, failed
}

// purgeLeftovers removes the rowsets that were replaced by some time, and the old entries of a key index.
func (e *Engine) purgeLeftovers(ctx context.Context, t *replica.Replica, p Purge, replacedBy time.Time) error {
	versions := p.Partitions[t.PartitionID]
	for {
		kept, err := t.SweepThrough(replacedBy, versions.Through)
		if err != nil {
			return err
		}
		if !kept || p.Urgent == nil {
			break
		}
		p.Urgent.EndPins()
		if !retry.Sleep(ctx, readersPoll) {
			return context.Cause(ctx)
		}
	}
	if !t.Unique() {
		return nil
	}
	return cmp.Or(e.forgetDeletes(t, versions.Forget), t.PurgeRuns(ctx, versions.Through, versions.Forget))
}

// forgetDeletes does what the tablet's next publishes would do.
func (e *Engine) forgetDeletes(t *replica.Replica, through int64) (err error) {
	part := e.partition(t.PartitionID)
	for more := true; more && err == nil; {
		part.indexMu.Lock()
		more = t.Hole() == 0 && !t.Dropped() && !t.Root.Full()
		if more {
			more, err = t.Index().ForgetSome(through)
		}
		part.indexMu.Unlock()
	}
	return err
}
