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
		return nil
	}
	left, err := k.eraseExcess(ctx, t, now, removal{rule: "partition.retention_bytes", limit: limit}, k.Past)
	if err != nil {
		return err
	}
	if left > limit {
		return doriserr.New(doriserr.ExceededLimit, "the table is %d bytes above partition.retention_bytes, and has no past partition to erase: raise the property, or use shorter partitions", left-limit)
	}
	_, cold := k.splitCold(t.Partitions)
	if bytes := k.Reports.Size(cold...).LiveOne; bytes > limit {
		return doriserr.New(doriserr.ExceededLimit, "cold partitions keep %d bytes of stubs, key indexes and late rows on the disks, which exceeds partition.retention_bytes. "+
			"That property erases no cold partition: raise it, set a ttl, or drop partitions", bytes)
	}
	return nil
}

// eraseExcess erases the oldest past partitions of a table that exceeds r.limit even after its flushes
// and merges. It returns the size of the others.
//
// Partitions with rows in S3 are left out. Erasing one would free next to nothing, and counting what it keeps on
// the disks would cost newer partitions their place.
func (k *Keeper) eraseExcess(ctx context.Context, t *meta.Table, now time.Time, r removal, pastOf func(*meta.Table, time.Time) ([]*meta.Partition, error)) (left int64, _ error) {
	local := *t
	local.Partitions, _ = k.splitCold(t.Partitions)
	left = k.Reports.Size(local.Partitions...).LiveOne
	past, err := pastOf(&local, now)
	if err != nil || left <= r.limit || len(past) == 0 {
		return left, err
	}
	var doubt error
	err = k.removeMeasured(ctx, t, now, local.Partitions, true, func(m *measurement) (removal, error) {
		local := *m.table
		local.Partitions, doubt = k.surelyLocal(m)
		var total int64
		for _, p := range local.Partitions {
			total += m.of[p.ID].bytes
		}
		past, err := pastOf(&local, now)
		n := 0
		for left = total; n < len(past) && left > r.limit; n++ {
			left -= m.of[past[n].ID].bytes
		}
		r.parts, r.erase = past[:n], true
		r.figures = []any{"table_bytes", total, "kept_bytes", left}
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
			doubt = fmt.Errorf("partition.retention_bytes leaves out partition %s, which has just cooled or is on a backend of release 0.6.0: upgrade such backends", p.Name)
		}
		return mayBeCold
	})
	return parts, doubt
}
