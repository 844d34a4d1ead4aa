package partition

import (
	"cmp"
	"math"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/value"
)

// TooOld is the reason to filter a row that arrives expired. It shows the server's clock, which may be the wrong one.
func (f *Filter) TooOld() string {
	return "the row is older than the table's retention, by this server's clock (" + f.now.UTC().Format(time.DateTime) +
		" UTC): check that clock, the sender's, and the precision of its times, or lengthen the retention"
}

// horizon is how far back a table keeps rows. The zero value keeps all.
type horizon struct {
	now time.Time
	// end is the key by which a partition must end to expire.
	end string
	// recent is a value of a DATE or DATETIME column from which on all keys follow end.
	recent int64
	// judged is the last partition that drops has looked at, and dropped its answer.
	judged  *meta.Partition
	dropped bool
}

// RefuseExpired makes the filter refuse the rows that retention would drop in its next round, unless the history of a
// view would keep them. global is the zone of a table that has none of its own, or nil for UTC.
func (f *Filter) RefuseExpired(now time.Time, global *time.Location) {
	f.horizon = horizon{now: now}
	if f.l == nil || !f.l.table.Props.Dynamic.Expires() || f.l.table.OfTemporary {
		return
	}
	t, d := f.l.table, &f.l.table.Props.Dynamic
	zone, err := RetentionZone(t, cmp.Or(global, time.UTC))
	if err != nil {
		return // retention then drops nothing
	}
	now = now.In(zone)
	keyAt := func(by time.Time) string {
		bound, _ := boundAt(t, by, Zone(t)) // likewise
		return bound.Key
	}
	latest := wall(t, now)
	if ttl := prop.TTLDuration(d.TTL); ttl > 0 {
		latest = wall(t, now.Add(-ttl))
		f.end = keyAt(latest)
	}
	if d.Enable && d.Start < 0 {
		if c, begin, err := present(t, now); err == nil {
			f.end, latest = max(f.end, keyAt(c.add(begin, int(d.Start)).UTC())), wall(t, now)
		}
	}
	// Empty partitions do not count, and only automatic ones are known to have got rows.
	if n := int(d.RetentionCount); n > 0 && t.Partitioning.Auto {
		if past, _ := Past(t, now); len(past) >= n {
			f.end, latest = max(f.end, past[len(past)-n].Lower.Key), wall(t, now)
		}
	}
	for _, h := range t.Histories {
		if ttl := prop.TTLDuration(h.TTL); ttl > 0 {
			f.end = min(f.end, keyAt(wall(t, now.Add(-ttl))))
		} else {
			f.end = ""
		}
	}
	switch by := instantOf(latest, Zone(t)); firstType(t).Kind {
	case value.Date:
		f.recent = by.Unix()/int64(day/time.Second) + 1
	case value.DateTime:
		f.recent = by.UnixMicro()
	default:
		f.recent = math.MaxInt64
	}
}

// isRecent is a quick look at a row, which mostly spares the search for its partition.
func (f *Filter) isRecent(b *block.Block, row int) bool {
	c := b.Col(f.l.Columns[0])
	return f.end == "" || !c.IsNull(row) && c.Int64(row) >= f.recent
}

// Expires reports whether a row is among those of RefuseExpired.
func (f *Filter) Expires(b *block.Block, row int) bool {
	return f.end != "" && f.drops(f.l.Find(b, row), b, row)
}

// drops is Expires for the row for which Find has just returned p.
func (f *Filter) drops(p *meta.Partition, b *block.Block, row int) bool {
	switch {
	case string(f.l.key) >= f.end:
		return false
	case f.judged != nil && f.judged.Contains(f.l.key):
		return f.dropped
	case p == nil && (!f.automatic || b.Col(f.l.Columns[0]).IsNull(row)):
		return !b.Col(f.l.Columns[0]).IsNull(row)
	case p == nil:
		p, _ = f.l.partitionFor(b, row) // the load reports bounds that cannot be made
	}
	ended, _ := endedAmong(f.l.table, []*meta.Partition{p}, f.end) // after an error, retention drops nothing
	f.judged, f.dropped = p, ended != nil
	return f.dropped
}

// WithinTTL is the SQL condition for the rows that t's ttl has not passed, or "" if it has no ttl.
func WithinTTL(t *meta.Table, now time.Time, global *time.Location) (string, error) {
	ttl := prop.TTLDuration(t.Props.Dynamic.TTL)
	zone, err := RetentionZone(t, global)
	if ttl == 0 || err != nil {
		return "", err
	}
	bound, err := boundAt(t, wall(t, now.Add(-ttl).In(zone)), Zone(t))
	return atLeast(t, bound), err
}
