package retention

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/partition"
)

// rule removes the partitions that one property of a table gives up at a time.
type rule func(context.Context, *meta.Table, time.Time) error

func (k *Keeper) byTTL(ctx context.Context, t *meta.Table, now time.Time) error {
	return k.expire(ctx, t, t, t.Props.Dynamic.TTL, now)
}

// byTTLOfViews applies the ttl of each view to its history.
func (k *Keeper) byTTLOfViews(ctx context.Context, t *meta.Table, now time.Time) (failed error) {
	ttls := map[*meta.Table]string{}
	k.View(func(st *meta.State) {
		for _, h := range cmp.Or(st.Table(t.ID), &meta.Table{}).Histories {
			ttls[st.Table(h.TableID)] = h.TTL
		}
	})
	for history, ttl := range ttls {
		dated := *t
		dated.Partitions = meta.AsExpired(history.Partitions)
		failed = errors.Join(failed, k.expire(ctx, history, &dated, ttl, now))
	}
	return failed
}

// expire drops the partitions of t that are too old by the bounds that they have in dated.
func (k *Keeper) expire(ctx context.Context, t, dated *meta.Table, text string, now time.Time) error {
	ttl := prop.TTLDuration(text)
	if ttl == 0 {
		return nil
	}
	parts, err := k.Past(dated, now.Add(-ttl))
	if err != nil {
		return err
	}
	return k.remove(ctx, t, now, removal{parts: parts, rule: prop.TTL, limit: int64(ttl.Hours()), figures: []any{"unit", "hours", "ended_by", now.Add(-ttl).Format(time.RFC3339)}})
}

func (k *Keeper) byAge(ctx context.Context, t *meta.Table, now time.Time) error {
	parts, by, err := partition.Expired(t, now)
	if err != nil {
		return err
	}
	return k.remove(ctx, t, now, removal{parts: parts, rule: "dynamic_partition.start", limit: int64(t.Props.Dynamic.Start), figures: []any{"ended_by", by.Format(time.DateTime)}})
}

// spareEmpty is by how many the empty past partitions may outnumber partition.retention_count. Running loads
// may be about to fill them, but a table whose rows are all deleted must not collect them for ever.
const spareEmpty = 100

func (k *Keeper) byCount(ctx context.Context, t *meta.Table, now time.Time) error {
	limit := int(t.Props.Dynamic.RetentionCount)
	if limit == 0 {
		return nil
	}
	past, err := k.Past(t, now)
	if err != nil || len(past) <= limit {
		return err
	}
	return k.removeMeasured(ctx, t, now, past, false, func(m *measurement) (removal, error) {
		past, err := k.Past(m.table, now)
		return beyondCount(m, past, limit), err
	})
}

func beyondCount(m *measurement, past []*meta.Partition, limit int) removal {
	var parts []*meta.Partition
	filled, empty := 0, 0
	for _, p := range slices.Backward(past) {
		c := m.of[p.ID]
		if filled >= limit || c.empty && empty >= limit+spareEmpty {
			parts = append(parts, p)
		}
		if c.hasRows {
			filled++
		} else if c.empty {
			empty++
		}
	}
	slices.Reverse(parts)
	return removal{parts: parts, rule: "partition.retention_count", limit: int64(limit), figures: []any{"past_with_rows", filled, "past_empty", empty}}
}

// badRowRules are the retention rules of a table of bad rows.
type badRowRules struct {
	*Keeper
	limits meta.BadRows
}

func (b badRowRules) byAge(ctx context.Context, t *meta.Table, now time.Time) error {
	by := now.UTC().AddDate(0, 0, -int(b.limits.Days()))
	parts, err := partition.Ended(t, by)
	if err != nil {
		return err
	}
	return b.remove(ctx, t, now, removal{parts: parts, erase: true, rule: "bad_rows_keep_days", limit: int64(b.limits.Days()), figures: []any{"ended_by", by.Format(time.DateTime)}})
}

// bySize also stops new rows while today's alone are too many.
func (b badRowRules) bySize(ctx context.Context, t *meta.Table, now time.Time) error {
	known := !b.Reports.Size(t.Partitions...).Unknown
	left, err := b.eraseExcess(ctx, t, now, removal{rule: "bad_rows_max_bytes", limit: b.limits.Bytes()}, partition.Ended)
	full := left.counted > b.limits.Bytes()
	if err != nil || full == t.Props.BadRows.Full || !full && !known {
		return err
	}
	if t, err = b.TableByID(t.ID); err != nil {
		return err
	}
	props := t.Props
	props.BadRows.Full = full
	if err = b.Change(ctx, &meta.AlterTableProps{TableID: t.ID, Props: props, ExpectModIndex: t.ModIndex}); err == nil && full {
		b.Logger.Warn("a table of bad rows is full: truncate it or raise bad_rows_max_bytes", "table", t.Name, "table_id", t.ID, "bytes", left)
	}
	return err
}
