package retention

import (
	"context"
	"slices"
	"time"

	"dorisgo/meta"
)

// spared reports whether partition.retention_bytes neither counts nor erases a local partition. One that was
// refilled under a storage policy may have been cold before, or due to cool sooner than it is now.
func spared(t *meta.Table, p *meta.Partition) bool {
	return p.Kept || p.Exemption.Refilled && t.PolicyOf(p) != ""
}

// counted is the part of a local partition's bytes that counts against the bound.
func counted(t *meta.Table, p *meta.Partition, bytes int64) int64 {
	switch e := p.Exemption; {
	case spared(t, p):
		return 0
	case e.Pending:
		return min(bytes, e.Counted)
	default:
		return max(bytes-e.Bytes, 0)
	}
}

// countTimeout bounds what a statement waits for each pass of RecordCounted.
const countTimeout = 10 * time.Second

// RecordCounted notes what the partitions of a table count now, for those that a statement is about to put in their
// place. A tablet that cannot be measured counts as nothing, which spares more. Any frontend may call it.
func (k *Keeper) RecordCounted(ctx context.Context, t *meta.Table) error {
	c := &meta.RecordSizes{TableID: t.ID, Counted: map[int64]int64{}}
	t, err := k.TableByID(t.ID)
	if err != nil {
		return err
	}
	// The first pass is quick. The second also counts recent rows, if their merges end in time.
	for _, shrink := range []bool{false, true} {
		pass, cancel := context.WithTimeout(ctx, countTimeout)
		replies, _ := k.Reports.Measure(pass, k.Backends, t.Partitions, shrink) //nolint:errcheck // a missing reply counts as nothing
		cancel()
		for _, p := range t.Partitions {
			var bytes int64
			for _, tablet := range p.Tablets {
				bytes += replies[tablet.ID].GetBytes()
			}
			c.Counted[p.ID] = max(c.Counted[p.ID], counted(t, p, bytes))
		}
	}
	return k.Change(ctx, c)
}

// settle measures the partitions that were refilled since the last round, so that the rows which follow count again.
func (k *Keeper) settle(ctx context.Context, t *meta.Table, _ time.Time) error {
	pending := slices.DeleteFunc(slices.Clone(t.Partitions), func(p *meta.Partition) bool { return !p.Exemption.Pending || spared(t, p) })
	if len(pending) == 0 {
		return nil
	}
	if !k.measuring.TryLock(t.ID) {
		return errOvertaken
	}
	defer k.measuring.Unlock(t.ID)
	m := &measurement{table: t, of: map[int64]contents{}}
	if err := k.measure(ctx, m, pending, true); err != nil {
		return err
	}
	c := &meta.RecordSizes{TableID: t.ID, Refilled: map[int64]int64{}}
	for id, its := range m.of {
		if its.local {
			c.Refilled[id] = its.most
		}
	}
	if len(c.Refilled) == 0 {
		return m.gap
	}
	return k.Change(ctx, c)
}
