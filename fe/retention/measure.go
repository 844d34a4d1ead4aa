package retention

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"dorisgo/meta"
)

// contents are what one replica of a partition is sure to hold. The zero value says that nothing is known.
type contents struct {
	// grown is what compactions have added to bytes, and most is what bytes can become without new rows.
	bytes, grown, most int64
	hasRows, empty     bool
	// local says that every tablet has answered, and that no answering replica has rows in S3.
	local bool
	// version was visible when the replicas were asked.
	version int64
}

// measurement is what backends have answered about a table.
type measurement struct {
	// table is the one in the catalog after the last answer.
	table *meta.Table
	// of has the contents by partition id.
	of map[int64]contents
	// gap says why some tablet is left out. That can only make retention remove less.
	gap error
}

// errOvertaken leaves a table to the next round of retention.
var errOvertaken = errors.New("the table is still being measured, or has changed meanwhile")

// busyPasses is how often a partition that never stops changing is measured at least. Each pass has
// only the writes during the one before to merge.
const busyPasses = 3

// removeMeasured asks the backends what partitions hold now, and removes what decide chooses then:
// heartbeats are seconds old, and count rows that are deleted or not yet compressed. shrink has the backends first free what they can.
//
// That can take minutes, in which a DELETE or an upsert may make the removal needless. So it measures the
// changed partitions again, until there are none or, in a busy table, until that spares no more partitions.
func (k *Keeper) removeMeasured(ctx context.Context, t *meta.Table, now time.Time, parts []*meta.Partition, shrink bool, decide func(*measurement) (removal, error)) error {
	if !k.measuring.TryLock(t.ID) {
		return errOvertaken
	}
	defer k.measuring.Unlock(t.ID)
	m := &measurement{table: t, of: map[int64]contents{}}
	for pass, before := 1, 0; ; pass++ {
		if err := k.measure(ctx, m, parts, shrink); err != nil {
			return err
		}
		r, err := decide(m)
		if err != nil {
			return err
		}
		parts = k.changedSince(m)
		if len(r.parts) == 0 || len(parts) == 0 || pass >= busyPasses && len(r.parts) >= before {
			return cmp.Or(k.remove(ctx, m.table, now, r), m.gap)
		}
		before = len(r.parts)
	}
}

// changedSince returns the measured partitions that have a newer version by now.
func (k *Keeper) changedSince(m *measurement) (parts []*meta.Partition) {
	k.View(func(st *meta.State) {
		for _, p := range m.table.Partitions {
			v, _ := st.PartitionVersion(p.ID)
			if c, ok := m.of[p.ID]; ok && v.Visible > c.version {
				parts = append(parts, p)
			}
		}
	})
	return parts
}

// measure brings m up to date for some partitions.
func (k *Keeper) measure(ctx context.Context, m *measurement, parts []*meta.Partition, shrink bool) error {
	k.View(func(st *meta.State) {
		for _, p := range parts {
			v, _ := st.PartitionVersion(p.ID)
			m.of[p.ID] = contents{empty: true, local: true, version: v.Visible}
		}
	})
	replies, failure := k.Reports.Measure(ctx, k.Backends, parts, shrink)
	now, err := k.TableByID(m.table.ID)
	if err != nil || now.Props != m.table.Props {
		return errOvertaken
	}
	for _, p := range parts {
		c := m.of[p.ID]
		for _, tablet := range p.Tablets {
			r := replies[tablet.ID]
			if r == nil && m.gap == nil {
				m.gap = fmt.Errorf("retention does not count tablet %d, which cannot be measured: %w", tablet.ID, cmp.Or(failure, errors.New("no replica is up to date")))
			}
			c.bytes += r.GetBytes()
			c.grown += r.GetGrownBytes()
			c.most += r.GetMostBytes()
			c.hasRows = c.hasRows || r.GetHasRows()
			c.empty = c.empty && r.GetEmpty()
			c.local = c.local && r.GetLocal()
		}
		m.of[p.ID] = c
	}
	m.table = now
	return nil
}
