package txnmgr

import (
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// maxLag is how far a backend in another zone may be behind before answers wait for its publishes. Without
// that wait, clients could load faster than the replicas publish.
const maxLag = 200 * time.Millisecond

// progress is how far the backends were with a transaction at one moment.
type progress []replicaProgress

type replicaProgress struct {
	backendID, partitionID int64
	is                     txn.Publishing
}

// published takes the publishers' locks, so that the result can be used under the lock of the state.
func (m *Manager) published(t *txn.Txn) (all progress) {
	holders := func(s *meta.State, pc *txn.PartitionCommit) (ids []int64) {
		for i := range pc.Tablets {
			ids = append(ids, s.TabletBackends(pc.PartitionID, pc.Tablets[i].TabletID)...)
		}
		return ids
	}
	for _, p := range m.publishersOf(t, holders) {
		for i := range t.Partitions {
			if is := p.progress(&t.Partitions[i]); is != txn.Awaited {
				all = append(all, replicaProgress{p.backendID, t.Partitions[i].PartitionID, is})
			}
		}
	}
	return all
}

// in is the argument of meta.State.Readable for a leader in a zone.
func (all progress) in(s *meta.State, zone string) func(int64, *txn.PartitionCommit) txn.Publishing {
	return func(backendID int64, pc *txn.PartitionCommit) txn.Publishing {
		b := s.Backend(backendID)
		far := s.IsAlive(backendID) && b.Site.Zone != "" && b.Site.Zone != zone
		for _, p := range all {
			if p.backendID == backendID && p.partitionID == pc.PartitionID && (far || p.is == txn.Confirmed) {
				return p.is
			}
		}
		return txn.Awaited
	}
}

// debt is a version that a backend had not published at some time.
type debt struct {
	version int64
	since   time.Time
}

// progress times one version of each partition, and picks the next one when that is published.
func (p *publisher) progress(pc *txn.PartitionCommit) txn.Publishing {
	p.mu.Lock()
	defer p.mu.Unlock()
	through, owed := p.through[pc.PartitionID], p.owed[pc.PartitionID]
	switch {
	case through >= pc.Version:
		return txn.Confirmed
	case p.m.cfg.Zone == "" || p.silent:
		return txn.Awaited
	case through >= owed.version:
		p.owed[pc.PartitionID] = debt{pc.Version, time.Now()}
	case time.Since(owed.since) > maxLag:
		return txn.Awaited
	}
	return txn.Expected
}
