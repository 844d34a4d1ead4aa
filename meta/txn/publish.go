package txn

import (
	"slices"

	"dorisgo/doriserr"
)

// Publish records that backends published a transaction's rowsets, and makes
// it VISIBLE, and those that waited behind it, when a majority of true holders
// of each tablet did. wallMs is for SHOW.
func (b *Book) Publish(txnID int64, backends []int64, wallMs int64, place Placement) (*Txn, error) {
	t := b.record(txnID)
	if t == nil {
		return nil, notFound(txnID)
	}
	switch t.State {
	case Visible:
		return t, nil
	case Committed:
	default:
		return t, doriserr.New(doriserr.TxnState, "transaction [%d] is %s, nothing to publish", txnID, t.State)
	}
	next := *t
	next.Published = slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.Published, backends))))
	b.replace(t, &next)
	b.advance(t.ID, wallMs, place)
	return b.txns[t.ID], nil
}

// advance makes a committed transaction VISIBLE if it is ready, and then whatever waited
// for it in any of its partitions.
func (b *Book) advance(txnID, wallMs int64, place Placement) {
	queue := []int64{txnID}
	for len(queue) > 0 {
		t := b.txns[queue[0]]
		queue = queue[1:]
		if !b.ready(t, place) {
			continue
		}
		next := *t
		next.State, next.FinishMs, next.FinishFSM = Visible, wallMs, b.clock
		b.finish(t, &next)
		for i := range t.Partitions {
			p := b.part(t.Partitions[i].PartitionID)
			if p == nil {
				continue
			}
			p.visible, p.visibleMs = t.Partitions[i].Version, wallMs
			if after := b.at(p, p.visible+1); after != nil {
				queue = append(queue, after.ID)
			}
		}
	}
}

// ready reports whether each of t's partitions that still exists is at the
// version before t's and a majority of each tablet's replicas published it.
func (b *Book) ready(t *Txn, place Placement) bool {
	for i := range t.Partitions {
		if p := b.part(t.Partitions[i].PartitionID); p != nil && p.visible != t.Partitions[i].Version-1 {
			return false
		}
	}
	return b.publishedByMajorities(t, place)
}

// Enough reports whether a committed transaction needs no more backends to
// become VISIBLE than those that it has and the given ones; what it waits for
// behind earlier versions is not looked at.
func (b *Book) Enough(txnID int64, backends []int64, place Placement) bool {
	t := b.record(txnID)
	if t == nil || t.State != Committed {
		return true
	}
	with := *t
	with.Published = slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.Published, backends))))
	return b.publishedByMajorities(&with, place)
}

// publishedByMajorities reports whether a majority of the replicas of each of
// t's tablets that still exist published it.
func (b *Book) publishedByMajorities(t *Txn, place Placement) bool {
	for i := range t.Partitions {
		pc := &t.Partitions[i]
		p := b.part(pc.PartitionID)
		if p == nil {
			continue
		}
		for j := range pc.Tablets {
			tc := &pc.Tablets[j]
			holders, ok := place.Holders(pc.PartitionID, tc.TabletID)
			if ok && !p.published(t, tc, pc.Version, holders) {
				return false
			}
		}
	}
	return true
}

func (p *partition) published(t *Txn, tc *TabletCommit, version int64, holders []int64) bool {
	n := 0
	for _, h := range holders {
		_, reported := slices.BinarySearch(t.Published, h)
		if reported && holds(tc, h) && p.gapFreeThrough(replica{tc.TabletID, h}, version) {
			n++
		}
	}
	return n >= len(holders)/2+1
}

// Publishing is how far a backend is with a version.
type Publishing uint8

const (
	// Awaited means that the backend has not published the version.
	Awaited Publishing = iota
	// Expected means that the backend is about to publish it, and that the answer need not wait.
	Expected
	// Confirmed means that the backend has published it.
	Confirmed
)

// Readable reports whether one replica of each of t's tablets has published t, and a majority has or is expected to.
// progress is asked about the backends that have not reported the version durable yet.
func (b *Book) Readable(t *Txn, progress func(backendID int64, pc *PartitionCommit) Publishing, place Placement) bool {
	for i := range t.Partitions {
		pc := &t.Partitions[i]
		p := b.part(pc.PartitionID)
		if p == nil || pc.Version <= p.base {
			continue
		}
		for j := range pc.Tablets {
			tablet := pc.Tablets[j].TabletID
			holders, ok := place.Holders(pc.PartitionID, tablet)
			var n [Confirmed + 1]int
			for _, h := range holders {
				switch {
				case !p.gapFreeThrough(replica{tablet, h}, pc.Version):
				case p.durable[h] >= pc.Version:
					n[Confirmed]++
				default:
					n[progress(h, pc)]++
				}
			}
			if ok && (n[Confirmed] == 0 || n[Confirmed]+n[Expected] <= len(holders)/2) {
				return false
			}
		}
	}
	return true
}

// ReportDurable records the version through which a backend holds a partition
// durably published, and trims the publish log by it.
func (b *Book) ReportDurable(backendID, partitionID, version int64, place Placement) {
	p := b.part(partitionID)
	if p == nil || version <= p.durable[backendID] {
		return
	}
	if _, ok := slices.BinarySearch(p.holders, backendID); !ok {
		return
	}
	p.durable[backendID] = min(version, p.committed)
	b.trim(partitionID, place)
}

// ReportWritten records that a backend ended a write of a committed
// transaction after the majority did: the hole that its replica had closes.
// Only the rowset that the commit named counts.
func (b *Book) ReportWritten(txnID, partitionID, tabletID, backendID int64, rowset [16]byte, wallMs int64, place Placement) error {
	t := b.record(txnID)
	if t == nil {
		return notFound(txnID)
	}
	p, tc, version := b.part(partitionID), t.tablet(partitionID, tabletID), t.Version(partitionID)
	if p == nil || tc == nil || tc.RowsetID != rowset || holds(tc, backendID) || version <= p.base {
		return nil
	}
	b.replace(t, t.withHolder(partitionID, tabletID, backendID, true))
	p.dropMissing(replica{tabletID, backendID}, func(v int64) bool { return v == version })
	b.Recheck(partitionID, wallMs, place)
	return nil
}

// ReportMissing records that a replica lacks a committed version that it was
// believed to hold.
func (b *Book) ReportMissing(partitionID, tabletID, backendID, version int64) {
	if p := b.part(partitionID); p != nil && version > FirstVersion && version <= p.committed {
		p.addMissing(replica{tabletID, backendID}, version)
	}
}

// ReportRepaired records that a replica was cloned and holds every version
// through the given one, visible or not.
func (b *Book) ReportRepaired(partitionID, tabletID, backendID, through, wallMs int64, place Placement) {
	p := b.part(partitionID)
	if p == nil {
		return
	}
	through = min(through, p.committed)
	r := replica{tabletID, backendID}
	m := p.missing[r]
	p.dropMissing(r, func(v int64) bool { return v <= through })
	if len(m) > 0 && m[0] <= through && through < p.base {
		p.addMissing(r, through+1)
	}
	for v := p.visible + 1; v <= through; v++ {
		b.addHolder(b.at(p, v), partitionID, tabletID, backendID)
	}
	b.Recheck(partitionID, wallMs, place)
}

// addHolder notes that a replica has a waiting version through a clone, which
// counts as holding and publishing it.
func (b *Book) addHolder(t *Txn, partitionID, tabletID, backendID int64) {
	next := t.withHolder(partitionID, tabletID, backendID, true)
	// A backend that had none of the transaction's rows did not report its publish.
	if i, found := slices.BinarySearch(t.Published, backendID); !found && !t.HoldsAny(backendID) {
		next.Published = slices.Insert(slices.Clone(t.Published), i, backendID)
	}
	b.replace(t, next)
}

// Recheck looks whether a partition's next version became ready by a change of
// its replicas.
func (b *Book) Recheck(partitionID, wallMs int64, place Placement) {
	p := b.part(partitionID)
	if p == nil {
		return
	}
	if t := b.at(p, p.visible+1); t != nil {
		b.advance(t.ID, wallMs, place)
	}
}
