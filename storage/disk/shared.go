package disk

import (
	"errors"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/pace"
	"dorisgo/storage/record"
)

const (
	// smallWriteBytes is the size up to which the cost of a write is mostly its fsync.
	smallWriteBytes = 32 << 10
	// enoughWrites make the share of each in an fsync small.
	enoughWrites = 16
)

// sharedWrites commits the small batches of concurrent loads in rounds of one fsync. Pebble would
// begin one as soon as the first batch is there.
type sharedWrites struct {
	gatherer pace.Gatherer

	mu sync.Mutex
	// open takes batches, and last is the newest round that does not. Either may be nil.
	open, last *round
}

// round is committed by the writer of its first batch.
type round struct {
	batches []*pebble.Batch
	done    chan struct{}
	err     error
}

// WriteShared is WriteSync for the rows of a load. It may wait a moment for other loads, so the
// caller should hold no lock that they need.
func (r *Root) WriteShared(fill func(*record.Batch)) error {
	return write(r.DB.NewBatch(), fill, r.applyShared)
}

func (r *Root) applyShared(b *pebble.Batch) error {
	// Pebble does not sync for an empty batch.
	if b.Empty() || b.Len() > smallWriteBytes {
		return r.applySync(b)
	}
	s := &r.shared
	s.mu.Lock()
	first := s.open == nil
	if first {
		s.open = &round{done: make(chan struct{})}
	}
	mine, before := s.open, s.last
	mine.batches = append(mine.batches, b)
	s.gatherer.Arrive()
	s.mu.Unlock()
	if first {
		r.commitRound(mine, before)
	}
	<-mine.done
	return mine.err
}

func (r *Root) commitRound(mine, before *round) {
	s := &r.shared
	if before != nil {
		<-before.done
	}
	s.gatherer.Await()
	s.mu.Lock()
	s.open, s.last = nil, mine
	s.mu.Unlock()

	mine.err = errRoundPanicked
	defer close(mine.done)
	defer s.gatherer.Done(len(mine.batches))
	mine.err = r.applyAll(mine.batches)
}

// errRoundPanicked is for the others, since a load survives a panic.
var errRoundPanicked = errors.New("BUG: the write of another load has panicked")

// applyAll syncs only the last batch, which makes those before it durable too.
func (r *Root) applyAll(batches []*pebble.Batch) error {
	last := len(batches) - 1
	for _, b := range batches[:last] {
		if err := r.Apply(b); err != nil {
			return err
		}
	}
	return r.applySync(batches[last])
}
