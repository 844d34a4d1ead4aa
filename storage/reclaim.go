package storage

import (
	"context"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/disk"
)

const (
	reclaimInterval = time.Minute
	// reclaimBytes of deleted rows, or fewer, are not worth a compaction.
	reclaimBytes = 4 << 20
)

// reclaimer frees the space that flushed and dropped rows have left in a root's Pebble. Pebble itself
// compacts only as writes arrive, so an idle node would keep those rows for ever.
type reclaimer struct {
	tablets *tabletSet
	root    *disk.Root
	// other is what the last compaction left beyond the tablets' rows, such as pending rowsets and
	// the sums of files. They must not cause one compaction after another.
	other int64
}

func (r *reclaimer) run(ctx context.Context) error {
	for retry.Sleep(ctx, reclaimInterval) && r.root.Err() == nil {
		if err := r.reclaim(ctx); err != nil && ctx.Err() == nil {
			r.root.Log.Warn("cannot compact the key-value store, will retry", "root", r.root.Path, "err", err)
		}
	}
	return nil
}

// reclaim compacts the inline rows once most of them are deleted, so it rewrites fewer than it frees.
func (r *reclaimer) reclaim(ctx context.Context) error {
	size, err := r.root.DataBytes()
	if err != nil {
		return err
	}
	r.other = min(r.other, size)
	if size <= reclaimBytes+2*(r.rowBytes()+r.other) {
		return nil
	}
	start := time.Now()
	done, err := r.root.CompactData(ctx, func() {
		restAfter(ctx, start)
		start = time.Now()
	})
	if done {
		size, err = r.root.DataBytes()
		r.other = max(size-r.rowBytes(), 0)
	}
	return err
}

func (r *reclaimer) rowBytes() (n int64) {
	for _, t := range r.tablets.sorted() {
		if t.Root == r.root {
			n += t.KeptInlineBytes()
		}
	}
	return n
}
