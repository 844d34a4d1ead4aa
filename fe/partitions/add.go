package partitions

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/partition"
)

// AddAutomatic places and adds the partitions that a load needs. The calls for a database run one at a time: of the
// thousands that want the same partition at midnight, only the first reaches the log. Databases take turns, since
// the rows of a group have no one user.
func (m *Maker) AddAutomatic(ctx context.Context, c *meta.AddPartitions) error {
	t, err := m.TableByID(c.TableID)
	if err != nil {
		return err
	}
	leave, err := m.adding.Enter(share.WithUser(ctx, strconv.FormatInt(t.DBID, 10)))
	if err != nil {
		return err
	}
	defer leave()
	t, err = m.TableByID(c.TableID) // as the calls before have left it
	if err != nil {
		return err
	}
	parts := c.Missing(t)
	if most := m.Limits().MaxAutoPartitions; len(parts) > 0 && most > 0 && len(t.Partitions)+len(parts) > most {
		return doriserr.New(doriserr.ExceededLimit, "create partition failed. partition numbers %d of table %s will exceed limit variable max_auto_partition_num %d",
			len(t.Partitions)+len(parts), t.Name, most)
	}
	return m.addFree(ctx, t, parts)
}

func (m *Maker) addFree(ctx context.Context, t *meta.Table, parts []*meta.Partition) error {
	if len(parts) == 0 {
		return nil
	}
	if err := m.Place(t, parts, int(t.Props.Dynamic.Buckets)); err != nil {
		return err
	}
	return m.Change(ctx, &meta.AddPartitions{TableID: t.ID, Partitions: parts, IfFree: true})
}

// AddDue adds the dynamic partitions that a table lacks. If there is no room for them, it marks the table, so that
// their rows are refused and not filtered.
func (m *Maker) AddDue(ctx context.Context, table int64, now time.Time) error {
	t, err := m.TableByID(table)
	if err != nil {
		return err
	}
	err = m.addMissing(ctx, t, now)
	refused := doriserr.Is(err, doriserr.OverQuota)
	if refused == t.HeldBack || err != nil && !refused || t.Partitioning.Auto {
		return err
	}
	return errors.Join(err, m.Change(ctx, &meta.MarkHeldBack{TableID: t.ID, HeldBack: refused}))
}

func (m *Maker) addMissing(ctx context.Context, t *meta.Table, now time.Time) error {
	missing := partition.Due
	m.View(func(st *meta.State) {
		if db := st.Database(t.DBID); t.HeldBack || db != nil && db.ReplicaQuota > 0 {
			missing = partition.Overdue // refused loads still wait for those periods
		}
	})
	parts, err := missing(t, now)
	if ttl := prop.TTLDuration(t.Props.Dynamic.TTL); ttl > 0 && err == nil {
		// Otherwise create_history_partition would make in each round what the ttl drops.
		due := *t
		due.Partitions = parts
		var expired []*meta.Partition
		expired, err = m.Past(&due, now.Add(-ttl))
		parts = slices.DeleteFunc(parts, func(p *meta.Partition) bool { return slices.Contains(expired, p) })
	}
	if err != nil {
		return err
	}
	err = m.addFree(ctx, t, parts)
	if len(parts) < 2 || !doriserr.Is(err, doriserr.OverQuota) {
		return err
	}
	for i := range parts { // a full cluster still has room for a day's partitions
		if err := m.addFree(ctx, t, parts[i:i+1]); err != nil {
			return err
		}
	}
	return nil
}
