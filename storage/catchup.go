package storage

import (
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/storage/replica"
)

const (
	// cloneRate estimates the stored bytes of a UNIQUE tablet that are cloned in a second.
	cloneRate = 4 << 20
	// maxCatchUpStall is the longest wait for the next version of a replica that may only be late.
	maxCatchUpStall = 10 * time.Second
	// maxCatchUp is the longest wait for all of them. The leader orders only a few clones at a time.
	maxCatchUp  = time.Minute
	catchUpPoll = 50 * time.Millisecond
)

// AwaitCatchUp waits while a replica of a UNIQUE tablet makes progress, since its clone would copy all of it. It returns
// the replica once it has no hole and has reached a version. It returns nil if a clone is needed: no version has arrived
// for about as long as that would take. doriserr.Blocked says that the replica is still making progress.
func (e *Engine) AwaitCatchUp(ctx context.Context, r TabletReplica, version int64) (*replica.Info, error) {
	t := e.tablets.get(r.TabletID)
	if t == nil || r.FromClone || !t.Unique() || !t.Record().Is(r.ReplicaID) {
		return nil, nil
	}
	last, _ := t.Info()
	start, progress := time.Now(), time.Now()
	if last.Hole != 0 {
		progress = t.HoleMovedAt() // or after an outage, each tablet would wait in turn
	}
	for time.Since(start) < maxCatchUp {
		now, exists := t.Info()
		if !exists || t.Detached.Load() || t.Root.Err() != nil {
			return nil, nil //nolint:nilerr // a clone replaces a replica whose disk has failed
		}
		if now.Hole == 0 && now.Through >= version {
			return &now, nil
		}
		lost, queued := e.partition(t.PartitionID).holeOutlook(t)
		if now.Through > last.Through || queued {
			last, progress = now, time.Now()
		}
		patience := min(float64(now.Bytes)/cloneRate, maxCatchUpStall.Seconds())
		if lost || time.Since(progress).Seconds() > patience-catchUpPoll.Seconds() || !retry.Sleep(ctx, catchUpPoll) {
			return nil, ctx.Err()
		}
	}
	return nil, doriserr.New(doriserr.Blocked, "the replica is still catching up with late writes, and has reached version %d", last.Through)
}

// holeOutlook reports whether a tablet has a hole that no write can close, and whether it only waits for the running fill.
func (p *partition) holeOutlook(t *replica.Replica) (lost, queued bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if t.Hole() == 0 {
		return false, len(p.filling) > 0 // publishes wait for it too
	}
	version := fillFrom(p, t)
	if version == 0 || len(p.filling) == 0 {
		return version == 0, false
	}
	entry, err := p.homes[t.Root.Index].entry(p.id, version)
	if err != nil {
		return false, false
	}
	tx := p.e.lockTxn(entry.TxnID)
	defer tx.unlock()
	_, queued = tx.named(t, entry.Rowsets)
	return false, queued
}
