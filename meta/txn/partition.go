package txn

import "slices"

// partition is the version state of one partition.
//
// The publish log keeps which transaction made each version above base, until
// every backend that holds a replica reported the version durable.
type partition struct {
	// visible <= committed = base + len(log).
	visible, committed int64
	// visibleMs is the wall clock of the last publish.
	visibleMs int64
	base      int64
	log       []int64
	// reconciling is the version at which the partition continues once its replicas have
	// said what they have, 0 if it does not wait for that (Book.StartEpoch).
	reconciling int64
	// reconciledThrough is the last version before that which counts, 0 while that is not decided
	// (Book.DecideThrough).
	reconciledThrough int64
	// holders are the backends with a replica of any tablet, sorted.
	holders []int64
	// durable is the version through which a holder has published durably.
	// A holder whose version is below base needs a clone and holds up nothing.
	durable map[int64]int64
	// missing are the committed versions whose rowset a replica lacks,
	// ascending. A replica without an entry is gap-free. Of those that the log
	// does not reach any more only the first is kept, and stands for all from
	// there to base: a clone alone helps.
	missing map[replica][]int64
	deletes Deletes
	// lacking is that of the Book.
	lacking map[*partition]struct{}
}

type replica struct{ tablet, backend int64 }

// FirstVersion is the version of an empty partition.
const FirstVersion = 1

// Placement tells where the tablets are now.
type Placement interface {
	// Holders are the backends of the tablet's replicas that count for a
	// majority; ok is false if the partition has no such tablet.
	Holders(partitionID, tabletID int64) (backends []int64, ok bool)
	// Cloning are those of the replicas that are filled from others.
	Cloning(partitionID, tabletID int64) (backends []int64)
	// Tablets are those of a partition with a replica on a backend.
	Tablets(partitionID, backendID int64) []int64
	// LogWaitsForClones is false at the feature levels that lack the rule in needsLogAfter.
	LogWaitsForClones() bool
}

// AddPartition makes a partition known, at version 1, with the backends that
// hold its replicas.
func (b *Book) AddPartition(id int64, holders []int64) {
	b.parts[id] = &partition{
		visible: FirstVersion, committed: FirstVersion, base: FirstVersion,
		holders: slices.Compact(slices.Sorted(slices.Values(holders))),
		durable: map[int64]int64{}, missing: map[replica][]int64{}, lacking: b.lacking,
	}
}

// DropPartition forgets a partition and voids its pending versions: a
// transaction that waited for them becomes VISIBLE when its other partitions
// are.
func (b *Book) DropPartition(id, wallMs int64, place Placement) {
	p := b.part(id)
	if p == nil {
		return
	}
	delete(b.parts, id)
	delete(b.lacking, p)
	if p.reconciling > 0 {
		b.unreconciled--
	}
	var waiting []int64
	for _, txnID := range p.log {
		if b.txns[txnID].State == Committed {
			waiting = append(waiting, txnID)
		}
	}
	for _, txnID := range waiting {
		b.advance(txnID, wallMs, place)
	}
	for _, txnID := range p.log {
		b.unpin(txnID)
	}
}

// Versions are a partition's visible and committed versions and the wall clock
// of its last publish; ok is false if it is unknown.
func (b *Book) Versions(partitionID int64) (visible, committed, visibleMs int64, ok bool) {
	p := b.part(partitionID)
	if p == nil {
		return 0, 0, 0, false
	}
	return p.visible, p.committed, p.visibleMs, true
}

// PartitionBackends are those with a replica of a partition, sorted. The caller must not change the slice.
func (b *BookReader) PartitionBackends(partitionID int64) []int64 {
	if p := b.part(partitionID); p != nil {
		return p.holders
	}
	return nil
}

// GapFree is the version through which a replica holds every committed version
// of its tablet; 0 if the partition is unknown.
func (b *BookReader) GapFree(partitionID, tabletID, backendID int64) int64 {
	p := b.part(partitionID)
	if p == nil {
		return 0
	}
	if m := p.missing[replica{tabletID, backendID}]; len(m) > 0 {
		return m[0] - 1
	}
	return p.committed
}

// PublishList are the committed transactions of a partition above a version,
// in version order, as far back as the log is kept; complete is false if it
// does not reach back that far (the replica needs a clone).
func (b *BookReader) PublishList(partitionID, after int64) (list []*Txn, complete bool) {
	p := b.part(partitionID)
	if p == nil {
		return nil, false
	}
	from := max(after-p.base, 0)
	if from > int64(len(p.log)) {
		return nil, true
	}
	for _, id := range p.log[from:] {
		list = append(list, b.txns[id])
	}
	return list, after >= p.base
}

// DurableThrough is the version after which the publish log has something for a
// backend: what it reported durable, or where the log begins if that is later.
func (b *BookReader) DurableThrough(partitionID, backendID int64) int64 {
	if p := b.part(partitionID); p != nil {
		return max(p.durable[backendID], p.base)
	}
	return 0
}

// Reported is the version that a backend has reported durable, 0 if none. trusted is false while the
// partition waits to be reconciled.
func (b *Book) Reported(partitionID, backendID int64) (version int64, trusted bool) {
	p := b.part(partitionID)
	if p == nil {
		return 0, false
	}
	return p.durable[backendID], p.reconciling == 0
}

// BehindLog reports whether a backend is not known to have what the publish log does
// not reach any more.
func (b *BookReader) BehindLog(partitionID, backendID int64) bool {
	p := b.part(partitionID)
	return p != nil && max(p.durable[backendID], FirstVersion) < p.base
}

// LogBase is the version after which the publish log begins: a backend that is behind it needs a clone.
func (b *BookReader) LogBase(partitionID int64) int64 {
	if p := b.part(partitionID); p != nil {
		return p.base
	}
	return 0
}

// Lacks reports whether a version is recorded as missing from a replica.
func (b *BookReader) Lacks(partitionID, tabletID, backendID, version int64) bool {
	p := b.part(partitionID)
	return p != nil && slices.Contains(p.missing[replica{tabletID, backendID}], version)
}

// FirstMissing is the first committed version that a replica lacks, 0 if none.
func (b *BookReader) FirstMissing(partitionID, tabletID, backendID int64) int64 {
	if p := b.part(partitionID); p != nil {
		if m := p.missing[replica{tabletID, backendID}]; len(m) > 0 {
			return m[0]
		}
	}
	return 0
}

// HasMissing reports whether a replica of a partition lacks a committed version.
func (b *BookReader) HasMissing(partitionID int64) bool {
	p := b.part(partitionID)
	return p != nil && len(p.missing) > 0
}

// AnyMissing reports whether a replica on one of some backends lacks a committed version.
func (b *Book) AnyMissing(on func(backend int64) bool) bool {
	for p := range b.lacking {
		for r := range p.missing {
			if on(r.backend) {
				return true
			}
		}
	}
	return false
}

// at is the transaction of a version above base, nil if there is no such version yet.
func (b *Book) at(p *partition, version int64) *Txn {
	i := version - p.base - 1
	if i >= int64(len(p.log)) {
		return nil
	}
	return b.txns[p.log[i]]
}

// gapFreeThrough reports whether a replica lacks nothing up to a version.
func (p *partition) gapFreeThrough(r replica, version int64) bool {
	m := p.missing[r]
	return len(m) == 0 || m[0] > version
}

func (p *partition) setMissing(r replica, versions []int64) {
	p.missing[r], p.lacking[p] = versions, struct{}{}
}

func (p *partition) addMissing(r replica, version int64) {
	m := p.missing[r]
	i, found := slices.BinarySearch(m, version)
	if found {
		return
	}
	if i == len(m) {
		p.setMissing(r, append(m, version))
		return
	}
	p.setMissing(r, slices.Insert(slices.Clone(m), i, version))
}

// dropMissing removes the versions for which gone says so.
func (p *partition) dropMissing(r replica, gone func(version int64) bool) {
	m := slices.DeleteFunc(slices.Clone(p.missing[r]), gone)
	if len(m) == 0 {
		delete(p.missing, r)
		return
	}
	p.setMissing(r, m)
}

// needsLogAfter is the version after which a holder needs the publish log; false if it needs a
// clone anyway.
//
// A clone brings a replica up to the log before its backend reports anything durable. The replica
// counts as complete at once, and may soon be its tablet's only one, so the log must not move on
// without it.
func (b *Book) needsLogAfter(partitionID, backendID int64, place Placement) (version int64, needs bool) {
	p := b.part(partitionID)
	if d := max(p.durable[backendID], FirstVersion); d >= p.base {
		return d, true
	}
	cloned := func(tablet int64) bool { return p.gapFreeThrough(replica{tablet, backendID}, p.base) }
	return p.base, place.LogWaitsForClones() && slices.ContainsFunc(place.Tablets(partitionID, backendID), cloned)
}

// keeps is the version after which the log is kept for those holders that count.
func (b *Book) keeps(partitionID int64, counts func(backend int64) bool, place Placement) int64 {
	p := b.part(partitionID)
	through := p.visible
	for _, h := range p.holders {
		if after, needs := b.needsLogAfter(partitionID, h, place); needs && counts(h) {
			through = min(through, after)
		}
	}
	return through
}

// trim drops from the publish log what no holder needs any more.
func (b *Book) trim(partitionID int64, place Placement) {
	b.trimTo(b.part(partitionID), b.keeps(partitionID, func(int64) bool { return true }, place))
}

// trimTo drops the log through a version.
func (b *Book) trimTo(p *partition, through int64) {
	n := through - p.base
	if n <= 0 {
		return
	}
	for _, id := range p.log[:n] {
		b.unpin(id)
	}
	p.log, p.base = p.log[n:], through
	for r, m := range p.missing {
		if first := m[0]; len(m) > 1 && m[1] <= p.base {
			p.dropMissing(r, func(v int64) bool { return v != first && v <= p.base })
		}
	}
}

// pin says how many partitions name a transaction in their publish logs, and about how much memory it takes.
type pin struct{ partitions, bytes int32 }

const loggedTxnBytes, loggedTabletBytes = 600, 160

func (b *Book) pin(t *Txn) {
	p, pinned := b.pins[t.ID]
	if !pinned {
		p.bytes = loggedTxnBytes
		for i := range t.Partitions {
			p.bytes += loggedTabletBytes * int32(len(t.Partitions[i].Tablets))
		}
		b.logged += int64(p.bytes)
	}
	p.partitions++
	b.pins[t.ID] = p
}

// PublishLogBytes estimates the memory of all publish logs.
func (b *BookReader) PublishLogBytes() int64 { return b.logged }

// unpin gives up one partition's claim on a transaction. After the last one no
// replica needs its publish list, which is most of a transaction's size: only
// its label, state and versions stay, for clients that ask.
func (b *Book) unpin(id int64) {
	p := b.pins[id]
	if p.partitions > 1 {
		b.pins[id] = pin{p.partitions - 1, p.bytes}
		return
	}
	delete(b.pins, id)
	b.logged -= int64(p.bytes)
	t := b.txns[id]
	if t.Forgotten {
		b.remove(t)
		return
	}
	next := *t
	for i := range t.Partitions {
		next.Versions = append(next.Versions, Base{t.Partitions[i].PartitionID, t.Partitions[i].Version})
	}
	next.Partitions, next.Published = nil, nil
	b.replace(t, &next)
}
