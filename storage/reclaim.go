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
	// purgeInterval bounds how long the bytes of a deleted row stay in Pebble. A backend may restart sooner than that.
	firstPurge, purgeInterval = time.Hour, 24 * time.Hour
)

// reclaimer frees the space that flushed and dropped rows have left in a root's Pebble. Pebble itself
// compacts only as writes arrive, so an idle node would keep those rows for ever.
type reclaimer struct {
	tablets *tabletSet
	root    *disk.Root
	// other is what the last compaction left beyond the tablets' rows, such as pending rowsets and
	// the sums of files. They must not cause one compaction after another.
	other    int64
	purgedAt time.Time
}

func (r *reclaimer) run(ctx context.Context) error {
	r.purgedAt = time.Now().Add(firstPurge - purgeInterval)
	for retry.Sleep(ctx, reclaimInterval) && r.root.Err() == nil {
		if err := r.reclaim(ctx); err != nil && ctx.Err() == nil {
			r.root.Log.Warn("cannot compact the key-value store, will retry", "root", r.root.Path, "err", err)
		}
	}
	return nil
}

// reclaim compacts the inline rows once most of them are deleted, so it rewrites fewer than it frees.
func (r *reclaimer) reclaim(ctx context.Context) error {
	if time.Since(r.purgedAt) >= purgeInterval {
		return r.purge(ctx)
	}
	size, err := r.root.DataBytes()
	if err != nil {
		return err
	}
	r.other = min(r.other, size)
	if size <= reclaimBytes+2*(r.rowBytes()+r.other) {
		return nil
	}
	done, err := r.root.CompactData(ctx, rests(ctx))
	if done {
		size, err = r.root.DataBytes()
		r.other = max(size-r.rowBytes(), 0)
	}
	return err
}

func (r *reclaimer) purge(ctx context.Context) error {
	done, err := r.root.Purge(ctx, rests(ctx))
	if done {
		r.purgedAt = time.Now()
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
