package retention

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

func (k *Keeper) bySize(ctx context.Context, t *meta.Table, now time.Time) error {
	limit := t.Props.Dynamic.RetentionBytes
	if limit == 0 {
		k.excesses.Set(t.ID, 0)
		return nil
	}
	left, err := k.eraseExcess(ctx, t, now, removal{rule: "partition.retention_bytes", limit: limit}, k.Past)
	if err != nil {
		return err
	}
	k.excesses.Set(t.ID, min(left.exempt, max(left.counted+left.exempt-limit, 0)))
	if left.counted > limit {
		return doriserr.New(doriserr.ExceededLimit, "the table is %d bytes above partition.retention_bytes, and has no past partition to erase: raise the property, or use shorter partitions", left.counted-limit)
	}
	_, cold := k.splitCold(t.Partitions)
	if bytes := k.Reports.Size(cold...).LiveOne; bytes > limit {
		return doriserr.New(doriserr.ExceededLimit, "cold partitions keep %d bytes of stubs, key indexes and late rows on the disks, which exceeds partition.retention_bytes. "+
			"That property erases no cold partition: raise it, set a ttl, or drop partitions", bytes)
	}
	return nil
}

// usage divides the bytes of local partitions into those that count against a bound, and the rest.
type usage struct{ counted, exempt int64 }

func usageOf(t *meta.Table, parts []*meta.Partition, of map[int64]contents) (u usage) {
	for _, p := range parts {
		c := of[p.ID]
		n := counted(t, p, c.bytes)
		u.counted, u.exempt = u.counted+n, u.exempt+c.bytes+c.grown-n
	}
	return u
}

// eraseExcess erases the oldest past partitions of a table whose loads exceed r.limit even after its flushes
// and merges. It returns the size of the others.
//
// Partitions with rows in S3 are left out. Erasing one would free next to nothing, and counting what it keeps on
// the disks would cost newer partitions their place.
func (k *Keeper) eraseExcess(ctx context.Context, t *meta.Table, now time.Time, r removal, pastOf func(*meta.Table, time.Time) ([]*meta.Partition, error)) (left usage, _ error) {
	erasable := func(t *meta.Table, local []*meta.Partition) ([]*meta.Partition, error) {
		rest := *t
		rest.Partitions = slices.DeleteFunc(slices.Clone(local), func(p *meta.Partition) bool { return spared(t, p) })
		return pastOf(&rest, now)
	}
	local, _ := k.splitCold(t.Partitions)
	reported := map[int64]contents{}
	for _, p := range local {
		reported[p.ID] = contents{bytes: k.Reports.Size(p).LiveOne}
	}
	left = usageOf(t, local, reported)
	past, err := erasable(t, local)
	if err != nil || left.counted+left.exempt <= r.limit || len(past) == 0 && left.exempt == 0 {
		return left, err
	}
	var doubt error
	err = k.removeMeasured(ctx, t, now, local, true, func(m *measurement) (removal, error) {
		local, doubt = k.surelyLocal(m)
		total := usageOf(m.table, local, m.of)
		past, err := erasable(m.table, local)
		n := 0
		for left = total; n < len(past) && left.counted > r.limit; n++ {
			freed := usageOf(m.table, past[n:n+1], m.of)
			left = usage{left.counted - freed.counted, left.exempt - freed.exempt}
		}
		r.parts, r.erase = past[:n], true
		r.figures = []any{"table_bytes", total.counted, "kept_bytes", left.counted, "exempt_bytes", left.exempt}
		return r, err
	})
	return left, cmp.Or(err, doubt)
}

// splitCold sets apart the partitions of which some replica has reported rows in S3.
func (k *Keeper) splitCold(parts []*meta.Partition) (others, cold []*meta.Partition) {
	for _, p := range parts {
		if k.Reports.Size(p).ColdBytes > 0 {
			cold = append(cold, p)
		} else {
			others = append(others, p)
		}
	}
	return others, cold
}

// surelyLocal returns the partitions that have no rows in S3. Reports may be late or missing, so the replicas
// of a partition with a storage policy must have said so. doubt names a partition whose replicas have not.
func (k *Keeper) surelyLocal(m *measurement) (parts []*meta.Partition, doubt error) {
	parts, _ = k.splitCold(m.table.Partitions)
	parts = slices.DeleteFunc(parts, func(p *meta.Partition) bool {
		c, measured := m.of[p.ID]
		mayBeCold := !c.local && m.table.PolicyOf(p) != ""
		if mayBeCold && measured {
			doubt = fmt.Errorf("partition.retention_bytes leaves out partition %s, which has just cooled", p.Name)
		}
		return mayBeCold
	})
	return parts, doubt
}
