package disk

import (
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/batch"
	"dorisgo/storage/record"
)

const (
	// smallWriteBytes is the size up to which the cost of a write is mostly its fsync.
	smallWriteBytes = 32 << 10
	// enoughWrites make the share of each in an fsync small.
	enoughWrites = 16
)

// sharedWrite is the small batches of concurrent loads, which share an fsync. Pebble would
// begin one as soon as the first batch is there.
type sharedWrite struct {
	batches []*pebble.Batch
	err     error
}

func (r *Root) newSharedWrites() *batch.Batcher[struct{}, sharedWrite] {
	o := batch.Options[sharedWrite]{Run: func(w *sharedWrite) {
		w.err = errRoundPanicked
		w.err = r.applyAll(w.batches)
	}}
	if !r.opts.SyncAtOnce {
		o.Enough = enoughWrites
	}
	return batch.New[struct{}](o)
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
	shared, first := r.shared.Join(struct{}{}, func(w *sharedWrite) bool {
		w.batches = append(w.batches, b)
		return true
	})
	if first {
		shared.Run()
	}
	<-shared.Done()
	return shared.Value.err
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
