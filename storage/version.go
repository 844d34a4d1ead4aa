package storage

import (
	"context"
	"errors"

	"dorisgo/storage/replica"
)

// PublishedVersion is the version through which a partition can be read here;
// 1, the version of creation, for one that this BE knows nothing of.
func (e *Engine) PublishedVersion(partitionID int64) int64 {
	published, _ := e.versions(partitionID)
	return published
}

// versions is replica.Env.Versions.
func (e *Engine) versions(partitionID int64) (published, visible int64) {
	if p := e.knownPartition(partitionID); p != nil {
		return p.published.Load(), p.visible.Load()
	}
	return 1, 1
}

func (p *partition) durableVersion() int64 {
	if !p.lockUnlessStuck() {
		return 1 // heartbeats must go on
	}
	defer p.mu.Unlock()
	return p.durableLocked()
}

func (p *partition) durableLocked() int64 {
	least := int64(0)
	if len(p.awaits) > 0 {
		least = p.awaits[0].durable
	}
	for _, h := range p.homes {
		if h != nil && (least == 0 || h.durable.Load() < least) {
			least = h.durable.Load()
		}
	}
	return max(least, 1)
}

// SyncPublished makes every publish that returned durable.
func (e *Engine) SyncPublished(ctx context.Context) error {
	var errs []error
	for _, r := range e.roots {
		if !r.Abandoned.Load() {
			errs = append(errs, ctx.Err(), r.Sync())
		}
	}
	return errors.Join(errs...)
}

// WaitPublished waits until a version of a partition can be read here.
func (e *Engine) WaitPublished(ctx context.Context, partitionID, version int64) error {
	p := e.partition(partitionID)
	for {
		p.waitMu.Lock()
		if p.changed == nil {
			p.changed = make(chan struct{})
		}
		changed, dropped := p.changed, p.dropped
		p.waitMu.Unlock()
		if dropped {
			return replica.DroppedError("partition", partitionID)
		}
		if p.published.Load() >= version {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return &NotYetError{PartitionID: partitionID, Version: version, Have: p.published.Load()}
		}
	}
}

// PartitionVersions is a partition as a BE reports it.
type PartitionVersions struct {
	PartitionID int64
	// Durable is the version through which publishes survive a power failure. The FE keeps the
	// lists of those above it, to send them again.
	Published, Durable int64
}

// Partitions reports every partition of which this BE has published something,
// in order of ids.
func (e *Engine) Partitions() []PartitionVersions { return e.PartitionsAbove(nil) }

// PartitionsAbove is Partitions for those that are published beyond some versions.
func (e *Engine) PartitionsAbove(versions map[int64]int64) (out []PartitionVersions) {
	for _, p := range e.partitionsSorted() {
		if v := p.published.Load(); v > max(versions[p.id], 1) {
			out = append(out, PartitionVersions{p.id, v, p.durableVersion()})
		}
	}
	return out
}
