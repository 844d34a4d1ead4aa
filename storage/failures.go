package storage

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"
)

// Work is what the engine does after a commit, where no client hears of a failure.
type Work int

// The kinds of work.
const (
	Publishing Work = iota
	Flushing
	Compacting
	Cooling
	Converting
)

// Failure is work whose last attempt failed.
type Failure struct {
	Work Work
	// TabletID is 0 for a publish.
	PartitionID, TabletID int64
	// Since and Last are when the first and the last of the attempts in a row failed; Err is from the last one.
	Since, Last time.Time
	Err         error
}

// publishFailureTTL is how long a failed publish is remembered. The leader repeats its order every
// few seconds while it wants the version here.
const publishFailureTTL = 2 * time.Minute

// coolingFailureTTL is the same for cooling, which stops when a partition gets rows or its policy changes.
const coolingFailureTTL = 6 * time.Hour

type failureKey struct {
	work                  Work
	partitionID, tabletID int64
	// above tells the compactors apart (tablet.Sizes, or negative for a keyrun.Lane): the success of one says nothing of another.
	above int64
}

// failures are safe for concurrent use; mu is taken under any other lock.
type failures struct {
	mu  sync.Mutex
	all map[failureKey]Failure
}

// note records how an attempt ended. One that its caller gave up says nothing.
func (f *failures) note(ctx context.Context, k failureKey, err error) {
	if err != nil && errors.Is(err, ctx.Err()) {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		delete(f.all, k)
		return
	}
	if f.all == nil {
		f.all = map[failureKey]Failure{}
	}
	now := time.Now()
	f.all[k] = Failure{k.work, k.partitionID, k.tabletID, cmp.Or(f.all[k].Since, now), now, err}
}

// NotePublish records how an order ended for a partition. Publish cannot: a repeated order
// begins with versions that succeed again.
func (e *Engine) NotePublish(ctx context.Context, partitionID int64, err error) {
	e.failures.note(ctx, failureKey{Publishing, partitionID, 0, 0}, err)
}

// Failures are the work that has not succeeded since it failed and is still to do, by partition.
func (e *Engine) Failures() []Failure {
	f := &e.failures
	f.mu.Lock()
	maps.DeleteFunc(f.all, func(_ failureKey, x Failure) bool {
		if x.Work == Publishing {
			return time.Since(x.Last) > publishFailureTTL
		}
		return e.tablets.get(x.TabletID) == nil || x.Work == Cooling && time.Since(x.Last) > coolingFailureTTL
	})
	list := slices.Collect(maps.Values(f.all))
	f.mu.Unlock()
	slices.SortFunc(list, func(a, b Failure) int {
		return cmp.Or(cmp.Compare(a.PartitionID, b.PartitionID), cmp.Compare(a.Work, b.Work), cmp.Compare(a.TabletID, b.TabletID))
	})
	return list
}
