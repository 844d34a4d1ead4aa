package storage

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/retry"
	"dorisgo/storage/record"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Scrub reads all data of a tablet and compares lengths and checksums. The first
// rowset that is damaged or missing takes the replica out of service from its
// first version on, and is the error. So does a key index that does not match the rows. A tablet that is not here is not an error.
func (e *Engine) Scrub(ctx context.Context, tabletID int64) error {
	t := e.tablets.get(tabletID)
	if t == nil {
		return nil
	}
	if err := t.root.Err(); err != nil {
		return err
	}
	rowsets := t.refLive()
	defer t.unref(rowsets)
	if err := t.reader().Check(ctx, rowsets...); err != nil {
		return t.noteDamage(err)
	}
	return t.scrubIndex(ctx)
}

// refLive keeps the live rowsets that are not known to be damaged, until unref.
func (t *tabletState) refLive() (rowsets []*tablet.Rowset) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for rs := range t.graph.Live() {
		if t.DroppedMs == 0 && !rs.Damaged {
			rowsets = append(rowsets, rs)
		}
	}
	t.ref(rowsets)
	return rowsets
}

func (t *tabletState) scrubIndex(ctx context.Context) error {
	published := t.e.PublishedVersion(t.PartitionID)
	t.mu.Lock()
	due := t.graph.Unique() && t.Hole == 0 && t.DroppedMs == 0 && t.Cloned <= published
	t.mu.Unlock()
	if !due {
		return nil
	}
	s, err := t.e.Snapshot(ctx, t.PartitionID, t.id, published)
	if err != nil {
		return err
	}
	return errors.Join(s.auditIndex(ctx), s.Close())
}

// runScrub scrubs one tablet after the other, spread over ScrubInterval. It
// begins anywhere, so that frequent starts leave none out.
func (e *Engine) runScrub(ctx context.Context) error {
	if e.opts.ScrubInterval < 0 {
		return nil
	}
	for _, t := range e.tablets.sorted() {
		if err := t.makeSums(ctx); err != nil && ctx.Err() == nil {
			e.opts.Logger.Warn("tablet failed its checksum", "tablet_id", t.id, "err", err)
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
		if err := e.roots.err(); err != nil {
			return err
		}
	}
}

// makeSums gives the files of a tablet the sums that they lack, so that no query has to.
func (t *tabletState) makeSums(ctx context.Context) error {
	if ctx.Err() != nil || t.root.Err() != nil {
		return nil
	}
	rowsets := t.refLive()
	defer t.unref(rowsets)
	for _, rs := range rowsets {
		if rs.Kind != rowset.File {
			continue
		}
		if _, err := t.store.Sums(ctx, rs); err != nil {
			return t.noteDamage(err)
		}
	}
	return nil
}

// keepSums is rowio.Store.KeepSums.
func (t *tabletState) keepSums(rs *tablet.Rowset, sums []byte) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.DroppedMs != 0 || t.graph.Get(rs.ID) == nil {
		return nil // nothing would remove them
	}
	return t.root.Write(func(b *pebble.Batch) error { return b.Set(record.DataKey(t.id, rs.TxnID, rs.ID), sums, nil) })
}

// Checksum reads all rows that a replica has at a version, and its key index. Its errors are those
// of Snapshot and of Scrub; doriserr.Conflict says that this BE has another replica.
func (e *Engine) Checksum(ctx context.Context, partitionID, tabletID, replicaID, version int64) (out rowio.ContentSum, err error) {
	if t := e.tablets.get(tabletID); t != nil && !t.isReplica(replicaID) {
		return out, conflict("this backend's replica of tablet %d is not replica %d", tabletID, replicaID)
	}
	s, err := e.Snapshot(ctx, partitionID, tabletID, version)
	if err != nil {
		return out, err
	}
	out, err = s.Checksum(ctx)
	if err == nil {
		// The index is compared with the rows and not summed up: replicas trim theirs at
		// different times, and the sum must stay what earlier releases compute.
		err = s.auditIndex(ctx)
	}
	return out, errors.Join(err, s.Close())
}
