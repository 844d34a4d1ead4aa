// Package compaction decides when the files of which tablet are merged, and slows down the loads that
// outrun their merges. Package tablet picks the files of a merge, and the storage does it.
package compaction

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"dorisgo/internal/retry"
	"dorisgo/storage/disk"
	"dorisgo/storage/tablet"
)

// Tablets is what this package needs of the storage. A tablet that is not there has nothing to merge.
type Tablets interface {
	// Compact does one merge of some sizes, and reports whether one was due.
	Compact(ctx context.Context, id int64, sizes tablet.Sizes) (bool, error)
	// Rowsets counts all rowsets of a tablet, and those that are not flushed yet.
	Rowsets(id int64) (all, inline int)
	// Backlog is by how many the files that a tablet has still to merge exceed those of one merge. Only the sign of a negative one counts.
	Backlog(id int64) int
	// Err is why no more work can be done, nil while some can.
	Err() error
}

// Small are the merges that take seconds.
var Small = tablet.Sizes{Through: 1 << 30}

// Scheduler runs three compactors, each for merges of some sizes. A large merge takes minutes,
// in which the files of new loads must not pile up.
type Scheduler struct {
	tablets Tablets
	// maxRowsets is how many rowsets a tablet may have.
	maxRowsets int
	log        *slog.Logger
	due        map[tablet.Sizes]*Queue
}

// NewScheduler returns a scheduler, whose Run the caller must start.
func NewScheduler(tablets Tablets, maxRowsets int, log *slog.Logger) *Scheduler {
	return &Scheduler{tablets, maxRowsets, log, map[tablet.Sizes]*Queue{
		Small: NewQueue(), {Above: Small.Through, Through: 8 << 30}: NewQueue(), {Above: 8 << 30}: NewQueue(),
	}}
}

// Want says that a tablet may have files to merge.
func (s *Scheduler) Want(id int64) {
	for _, due := range s.due {
		due.Want(id)
	}
}

// Run merges until ctx ends, or Tablets.Err is set.
func (s *Scheduler) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	for sizes, due := range s.due {
		g.Go(func() error { return s.compact(ctx, sizes, due) })
	}
	return g.Wait()
}

const (
	// longestRest is the longest pause after a merge.
	longestRest = 10 * time.Second
	// After a merge that failed, a tablet's pause doubles from firstRetry to lastRetry. One that was not begun for
	// lack of space has cost nothing, and does not lengthen it. The other tablets continue meanwhile.
	firstRetry, lastRetry = 5 * time.Second, 5 * time.Minute
)

// compact is one compactor. It yields to loads: after each merge it rests for as long
// as that took, unless the tablet has enough files for another.
func (s *Scheduler) compact(ctx context.Context, sizes tablet.Sizes, queue *Queue) error {
	notBefore, pauses := map[int64]time.Time{}, map[int64]time.Duration{}
	due := newRanking(queue, s.rowsets)
	for {
		id, ok := due.next(ctx)
		if !ok {
			return nil
		}
		start := time.Now()
		if start.Before(notBefore[id]) {
			continue // it is asked for again then
		}
		pause := pauses[id]
		delete(notBefore, id)
		delete(pauses, id)
		late := s.tablets.Backlog(id) > 0
		did, err := s.tablets.Compact(ctx, id, sizes)
		switch {
		case err != nil && ctx.Err() == nil:
			s.log.Warn("compaction failed, will retry later", "tablet_id", id, "err", err)
			pause = min(max(2*pause, firstRetry), lastRetry)
			if errors.Is(err, disk.ErrRefused) {
				pause = firstRetry
			}
			notBefore[id], pauses[id] = time.Now().Add(pause), pause
			time.AfterFunc(pause, func() { queue.Want(id) })
		case did:
			s.Want(id) // what came out may be part of the next run
		}
		if err := s.tablets.Err(); err != nil {
			return err
		}
		urgent := did && (late || s.tablets.Backlog(id) >= 0 || s.rowsets(id) > s.maxRowsets/2)
		if (did || err != nil) && !urgent && !retry.Sleep(ctx, min(time.Since(start), longestRest)) {
			return nil
		}
	}
}

func (s *Scheduler) rowsets(id int64) int {
	all, _ := s.tablets.Rowsets(id)
	return all
}
