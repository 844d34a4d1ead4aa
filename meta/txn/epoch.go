package txn

import (
	"cmp"
	"slices"

	"dorisgo/doriserr"
)

// versionLeap is how far versions leap when the metadata went back: no partition had
// as many since.
const versionLeap = 1 << 20

// StartEpoch makes a Book that went back to an earlier state continue. Ids leap to next, and no
// transaction is committed into a partition until Reconcile says what its replicas have. One that
// waits for that already keeps waiting, and leaps again unless replicas may have continued from its base.
func (b *Book) StartEpoch(next int64) {
	b.nextID = max(b.nextID, next)
	for _, p := range b.allParts() {
		if p.reconciling == 0 {
			p.reconciling = p.committed + versionLeap
			b.unreconciled++
		} else if p.reconciledThrough == 0 {
			p.reconciling += versionLeap
		}
	}
}

// Beyond reports whether a version of a known partition lies above all that the Book has given out, or has leapt over.
func (b *Book) Beyond(partitionID, version int64) bool {
	p := b.part(partitionID)
	return p != nil && version > max(p.committed, p.reconciling)
}

// Reconciling is a partition that waits for Reconcile.
type Reconciling struct {
	PartitionID int64
	// Base is the version at which it continues, Through the last one before that which
	// counts, 0 while that is not decided.
	Base, Through int64
}

// Reconciling are the partitions that wait for Reconcile, by id.
func (b *BookReader) Reconciling() (out []Reconciling) {
	if b.unreconciled == 0 {
		return nil
	}
	for id, p := range b.allParts() {
		if p.reconciling > 0 {
			out = append(out, Reconciling{id, p.reconciling, p.reconciledThrough})
		}
	}
	slices.SortFunc(out, func(x, y Reconciling) int { return cmp.Compare(x.PartitionID, y.PartitionID) })
	return out
}

// IsReconciling reports whether a partition waits for Reconcile.
func (b *BookReader) IsReconciling(partitionID int64) bool {
	return b.unreconciled > 0 && b.part(partitionID) != nil && b.part(partitionID).reconciling > 0
}

// Unreconciled reports whether one of the partitions for which of says so waits for Reconcile.
func (b *Book) Unreconciled(of func(partitionID int64) bool) bool {
	if b.unreconciled == 0 {
		return false
	}
	for id, p := range b.allParts() {
		if p.reconciling > 0 && of(id) {
			return true
		}
	}
	return false
}

// DecideThrough decides that of what replicas have of a partition that is to be reconciled
// the versions through one count, and no later ones. Of two decisions the first holds: some
// replicas may have continued from there.
func (b *Book) DecideThrough(partitionID, version int64) bool {
	p := b.part(partitionID)
	if p == nil || p.reconciling == 0 || p.reconciledThrough != 0 {
		return false
	}
	p.reconciledThrough = version
	return true
}

// Decided makes transactions VISIBLE that were committed after the state to which the
// Book went back: replicas have published them. A group's WAL is not missed then, and
// that the backend's restart aborted others does not count.
func (b *Book) Decided(ids []int64, wallMs int64) {
	for _, id := range ids {
		t := b.txns[id]
		if t == nil || !t.State.Undecided() && t.State != Aborted {
			continue
		}
		next := *t
		next.State, next.CommitMs, next.FinishMs, next.FinishFSM = Visible, wallMs, wallMs, b.clock
		next.Partitions, next.Published = nil, nil
		if t.Group != nil {
			g := *t.Group
			g.Lost, g.LostMs, g.LostRows = false, 0, ""
			next.Group = &g
		}
		if t.State == Aborted {
			b.replace(t, &next)
		} else {
			b.finish(t, &next)
		}
		b.releaseIfGone(&next)
	}
}

// Reconcile lets a partition continue: what its replicas have is its content at the version
// that Reconciling names. complete are the backends of each tablet whose replicas have all of
// it, and continued durably; the others need a clone. A repeat changes nothing.
func (b *Book) Reconcile(partitionID int64, complete map[int64][]int64, place Placement) {
	p := b.part(partitionID)
	if p == nil || p.reconciling == 0 || p.visible < p.committed {
		return
	}
	first := p.committed + 1
	for _, id := range p.log {
		b.unpin(id)
	}
	p.base, p.committed, p.visible, p.log, p.reconciling, p.reconciledThrough = p.reconciling, p.reconciling, p.reconciling, nil, 0, 0
	b.unreconciled--
	jumped := map[int64]bool{}
	for tablet, backends := range complete {
		holders, _ := place.Holders(partitionID, tablet)
		for _, h := range slices.Concat(holders, place.Cloning(partitionID, tablet)) {
			r := replica{tablet, h}
			switch m := p.missing[r]; {
			case slices.Contains(backends, h):
				jumped[h] = true
				delete(p.missing, r)
			case len(m) > 0:
				p.setMissing(r, m[:1:1]) // stands for all through base
			default:
				p.setMissing(r, []int64{first})
			}
		}
	}
	for h := range jumped {
		p.durable[h] = p.base
	}
}

// checkReconciled refuses a commit into a partition that has to be reconciled first.
func (b *Book) checkReconciled(parts []PartitionCommit) error {
	for i := range parts {
		if p := b.part(parts[i].PartitionID); p != nil && p.reconciling > 0 {
			return doriserr.New(doriserr.NotAdmitted, "the metadata went back to an earlier state: partition %d takes rows again once a majority of each tablet's replicas has said what it has", parts[i].PartitionID)
		}
	}
	return nil
}
