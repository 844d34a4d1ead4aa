package storage

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/rowio"
)

// Scrub reads all data of a tablet and compares lengths and checksums. The first
// rowset that is damaged or missing takes the replica out of service from its
// first version on, and is the error. So does a key index that does not match the rows. A tablet that is not here is not an error.
func (e *Engine) Scrub(ctx context.Context, tabletID int64) error {
	t := e.tablets.get(tabletID)
	if t == nil {
		return nil
	}
	if err := t.Root.Err(); err != nil {
		return err
	}
	if err := t.Check(ctx); err != nil {
		return err
	}
	published := e.PublishedVersion(t.PartitionID)
	if rec := t.Record(); !t.Unique() || rec.Hole != 0 || rec.Dropped() || rec.Cloned > published {
		return nil
	}
	s, err := e.uncachedSnapshot(ctx, t.PartitionID, tabletID, published)
	if err != nil {
		return err
	}
	return errors.Join(e.auditIndex(ctx, s), s.Close())
}

// runScrub scrubs one tablet after the other, spread over ScrubInterval. It
// begins anywhere, so that frequent starts leave none out.
func (e *Engine) runScrub(ctx context.Context) error {
	if e.opts.ScrubInterval < 0 {
		return nil
	}
	for _, t := range e.tablets.sorted() {
		if ctx.Err() != nil || t.Root.Err() != nil {
			continue
		}
		if err := t.MakeSums(ctx); err != nil && ctx.Err() == nil {
			e.opts.Logger.Warn("tablet failed its checksum", "tablet_id", t.TabletID, "err", err)
		}
	}
	last := int64(-1)
	for {
		var ids []int64
		for _, r := range e.Replicas() {
			ids = append(ids, r.TabletID)
		}
		if !retry.Sleep(ctx, max(e.opts.ScrubInterval/time.Duration(max(len(ids), 1)), time.Second)) {
			return nil
		}
		if len(ids) == 0 {
			continue
		}
		i, _ := slices.BinarySearch(ids, last+1)
		if last < 0 {
			i = rand.IntN(len(ids))
		}
		last = ids[i%len(ids)]
		if err := e.Scrub(ctx, last); err != nil && ctx.Err() == nil {
			e.opts.Logger.Warn("tablet failed its checksum", "tablet_id", last, "err", err)
		}
		if err := e.roots.Err(); err != nil {
			return err
		}
	}
}

// Checksum reads all rows that a replica has at a version, and its key index. Its errors are those
// of Snapshot and of Scrub; doriserr.Conflict says that this BE has another replica.
func (e *Engine) Checksum(ctx context.Context, partitionID, tabletID, replicaID, version int64) (out rowio.ContentSum, err error) {
	if t := e.tablets.get(tabletID); t != nil && !t.Record().Is(replicaID) {
		return out, errOtherReplica(tabletID, replicaID)
	}
	s, err := e.uncachedSnapshot(ctx, partitionID, tabletID, version)
	if err != nil {
		return out, err
	}
	out, err = s.Checksum(ctx)
	if err == nil {
		// The index is compared with the rows and not summed up: replicas trim theirs at
		// different times, and the sum must stay what earlier releases compute.
		err = e.auditIndex(ctx, s)
	}
	return out, errors.Join(err, s.Close())
}
