package txn

import (
	"slices"

	"dorisgo/doriserr"
)

// AddReplica makes a tablet's new replica known, which lacks every committed
// version. What is PRECOMMITTED may name an earlier replica on the backend, whose
// rowsets the new one does not have.
func (b *Book) AddReplica(partitionID, tabletID, backendID int64) {
	p := b.part(partitionID)
	if p == nil {
		return
	}
	b.dropHolder(partitionID, tabletID, backendID)
	if i, found := slices.BinarySearch(p.holders, backendID); !found {
		p.holders = slices.Insert(slices.Clone(p.holders), i, backendID)
	}
	if p.committed == FirstVersion {
		return
	}
	m := make([]int64, 0, p.committed-p.base+1)
	if p.base > FirstVersion {
		m = append(m, FirstVersion+1)
	}
	for v := p.base + 1; v <= p.committed; v++ {
		m = append(m, v)
	}
	p.setMissing(replica{tabletID, backendID}, m)
}

// Empty reports whether a partition never had a committed version.
func (b *Book) Empty(partitionID int64) bool {
	p := b.part(partitionID)
	return p == nil || p.committed == FirstVersion
}

// dropHolder notes that a backend lacks what the undecided transactions wrote into a tablet.
func (b *Book) dropHolder(partitionID, tabletID, backendID int64) {
	for _, t := range b.Undecided() {
		if tc := t.tablet(partitionID, tabletID); tc != nil && holds(tc, backendID) {
			b.replace(t, t.withHolder(partitionID, tabletID, backendID, false))
		}
	}
}

// CheckDrop refuses (Blocked) to take a replica that counts for majorities away
// unless a majority of those that stay holds every committed version, and every
// PRECOMMITTED transaction has its majority among them.
func (b *Book) CheckDrop(partitionID, tabletID, backendID int64, place Placement) error {
	p := b.part(partitionID)
	if p == nil {
		return nil
	}
	holders, _ := place.Holders(partitionID, tabletID)
	if !slices.Contains(holders, backendID) {
		return nil
	}
	left := slices.DeleteFunc(slices.Clone(holders), func(h int64) bool { return h == backendID })
	need := len(left)/2 + 1
	complete := slices.DeleteFunc(slices.Clone(left), func(h int64) bool { return !p.gapFreeThrough(replica{tabletID, h}, p.committed) })
	if len(complete) < need {
		return doriserr.New(doriserr.Blocked, "tablet %d would have %d complete replicas of %d without that of backend %d", tabletID, len(complete), len(left), backendID)
	}
	for id := range b.undecided {
		tc := b.txns[id].tablet(partitionID, tabletID) // nil unless it is PRECOMMITTED
		if tc != nil && len(slices.DeleteFunc(slices.Clone(complete), func(h int64) bool { return !holds(tc, h) })) < need {
			return doriserr.New(doriserr.Blocked, "transaction [%d] is pre-committed and needs the replica of tablet %d on backend %d", id, tabletID, backendID)
		}
	}
	return nil
}

// ForgetDurable takes back what a backend reported durable: it lost a disk.
func (b *Book) ForgetDurable(partitionID, backendID int64) {
	if p := b.part(partitionID); p != nil {
		delete(p.durable, backendID)
	}
}

// TakeBack notes that a backend's replica of a tablet is an older copy of itself: it
// is published through a version, and what was written since is not there.
func (b *Book) TakeBack(partitionID, tabletID, backendID, through int64) {
	p := b.part(partitionID)
	if p == nil {
		return
	}
	b.dropHolder(partitionID, tabletID, backendID)
	if p.durable[backendID] > through {
		p.durable[backendID] = through
	}
	if through < p.base {
		p.addMissing(replica{tabletID, backendID}, through+1) // and all to base
	}
	for v := max(through, p.base) + 1; v <= p.committed; v++ {
		p.addMissing(replica{tabletID, backendID}, v)
	}
}

// DropReplica forgets a replica; place is without it. last says that the backend
// has no other tablet of the partition.
func (b *Book) DropReplica(partitionID, tabletID, backendID int64, last bool, wallMs int64, place Placement) {
	p := b.part(partitionID)
	if p == nil {
		return
	}
	delete(p.missing, replica{tabletID, backendID})
	if last {
		p.holders = slices.DeleteFunc(slices.Clone(p.holders), func(h int64) bool { return h == backendID })
		delete(p.durable, backendID)
		b.trim(partitionID, place)
	}
	b.Recheck(partitionID, wallMs, place)
}

// TrimLagging keeps the publish logs bounded: holders that hold up one that is
// longer than its limit need a clone from then on, those that are not alive at
// once, the others when it has grown four times as long. But a holder
// that has the last complete replica of a tablet needs the log, however long it is:
// there is no one to clone from.
func (b *Book) TrimLagging(lim *Limits, alive func(backend int64) bool, place Placement) {
	if len(b.pins) <= lim.PublishLogMax { // no log can be that long
		return
	}
	for id, p := range b.allParts() {
		if n := len(p.log); n > lim.PublishLogMax {
			b.trimSlow(id, func(h int64) bool { return !alive(h) || n > 4*lim.PublishLogMax && p.durable[h] < p.visible }, place)
		}
	}
}

// longestLagMs is how long a live holder may hold up a publish log while memory is short. It usually takes a second or two.
const longestLagMs = 30_000

// ShortenLogs is TrimLagging for when all logs together are too long: none waits for a holder that is dead, or far behind.
func (b *Book) ShortenLogs(wallMs int64, alive func(backend int64) bool, place Placement) {
	for id, p := range b.allParts() {
		if len(p.log) == 0 {
			continue
		}
		slow := func(h int64) bool {
			durable := max(p.durable[h], p.base)
			return !alive(h) || durable < p.visible && wallMs-b.at(p, durable+1).CommitMs > longestLagMs
		}
		if slices.ContainsFunc(p.holders, slow) {
			b.trimSlow(id, slow, place)
		}
	}
}

// trimSlow trims a partition's log as if the slow holders had no use for it, unless they have a last complete replica.
func (b *Book) trimSlow(id int64, slow func(backend int64) bool, place Placement) {
	p := b.part(id)
	lags := func(h int64) bool { return slow(h) && !b.hasLastReplica(id, h, slow, place) }
	through := b.keeps(id, func(h int64) bool { return !lags(h) }, place)
	for _, h := range p.holders {
		d, needs := b.needsLogAfter(id, h, place)
		if !needs || d >= through {
			continue
		}
		for _, t := range place.Tablets(id, h) {
			p.addMissing(replica{t, h}, d+1)
		}
	}
	b.trimTo(p, through)
}

func (b *Book) hasLastReplica(partitionID, backend int64, slow func(backend int64) bool, place Placement) bool {
	return slices.ContainsFunc(place.Tablets(partitionID, backend), func(t int64) bool {
		holders, _ := place.Holders(partitionID, t)
		return b.part(partitionID).lastComplete(t, backend, holders, slow)
	})
}

// HeldUpBy is a dead backend for which a partition's publish log must keep every version, or 0.
func (b *Book) HeldUpBy(partitionID int64, alive func(backend int64) bool, place Placement) int64 {
	dead := func(h int64) bool { return !alive(h) }
	if p := b.part(partitionID); p != nil && len(p.log) > 0 {
		for _, h := range p.holders {
			if dead(h) && b.hasLastReplica(partitionID, h, dead, place) {
				return h
			}
		}
	}
	return 0
}

// lastComplete reports whether a holder's replica of a tablet lacks nothing of what it
// published durably, while none whose holder keeps up is complete.
func (p *partition) lastComplete(tablet, backend int64, holders []int64, slow func(backend int64) bool) bool {
	if !slices.Contains(holders, backend) || !p.gapFreeThrough(replica{tablet, backend}, max(p.durable[backend], FirstVersion)) {
		return false
	}
	return !slices.ContainsFunc(holders, func(h int64) bool {
		return !slow(h) && p.gapFreeThrough(replica{tablet, h}, p.visible)
	})
}
