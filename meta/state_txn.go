package meta

import (
	"cmp"
	"slices"

	"dorisgo/meta/txn"
)

// TxnGone reports whether a transaction was decided and no one needs anything of
// it any more. What the metadata may have forgotten when they went back is gone once all
// partitions are reconciled: what counts of it is published.
func (s *State) TxnGone(id int64) bool { return s.book.Gone(id) && !s.Unreconciled(id) }

// TxnByLabel is the newest transaction with a label, nil if there is none.
func (s *State) TxnByLabel(dbID int64, label string) *txn.Txn {
	t := s.book.ByLabel(dbID, label)
	return cmp.Or(s.doubtful(t), t)
}

// doubtful is t, if it was aborted, in PREPARE for as long as replicas may prove that it had
// been committed before the metadata went back; nil otherwise.
func (s *State) doubtful(t *txn.Txn) *txn.Txn {
	if t == nil || t.State != txn.Aborted || !s.Unreconciled(t.ID) {
		return nil
	}
	open := *t
	open.State, open.Reason, open.FinishMs = txn.Prepare, "", 0
	return &open
}

// TxnScope names a transaction's table, a dropped one too. What is forgotten has no
// name.
func (s *State) TxnScope(t *txn.Txn) Scope {
	on := Scope{}
	if d := s.dbs[t.DBID]; d != nil {
		on.DB = d.Name
	}
	if table := s.tables[t.TableID]; table != nil {
		on.Table = table.Name
	} else if r := s.recycled[t.TableID]; r != nil {
		on = Scope{r.DatabaseName, r.Table.Name}
	}
	return on
}

// CommittedTxns are those that wait to become VISIBLE, by id.
func (s *State) CommittedTxns() (list []*txn.Txn) {
	for _, t := range s.book.Committed() {
		list = slices.AppendSeq(list, t.Loads())
	}
	return list
}

// UndecidedTxns are those in PREPARE and PRECOMMITTED, by id, without the unnamed ones.
func (s *State) UndecidedTxns() []*txn.Txn {
	return slices.DeleteFunc(s.book.Undecided(), (*txn.Txn).Unnamed)
}

// LostCount is the number of groups whose loss no operator has acknowledged. Those that have
// neither database nor BE do not count: nothing waits for them, and CLEAN LABEL cannot name them.
func (s *State) LostCount() int {
	n := 0
	for _, g := range s.LostGroups() {
		if s.Database(g.DBID) != nil || s.backends[g.Owner.BackendID] != nil {
			n++
		}
	}
	return n
}

// GroupCount is the number of Groups that the decommission of a BE waits for. A dead one cannot
// release its copies, so those do not count that their groups can do without.
func (s *State) GroupCount(backendID int64) int {
	if b := s.backends[backendID]; b != nil && !b.Alive {
		return s.neededWALs(backendID)
	}
	return s.book.GroupCount(backendID)
}

// EnoughPublished reports whether a committed transaction needs no more BEs than
// those that it has and the given ones to become VISIBLE in its turn; true of one
// that is not waiting.
func (s *State) EnoughPublished(txnID int64, backends []int64) bool {
	return s.book.Enough(txnID, backends, placement{s})
}

// Readable is txn.Book.Readable.
func (s *State) Readable(t *txn.Txn, progress func(backendID int64, pc *txn.PartitionCommit) txn.Publishing) bool {
	return s.book.Readable(t, progress, placement{s})
}

// Awaited are the async groups that keep a transaction from committing, by id.
func (s *State) Awaited(t *txn.Txn) []*txn.Txn { return s.book.Awaited(t.TableID, t.Barrier) }

// AnyMissing reports whether a replica on a live backend lacks a committed version.
func (s *State) AnyMissing() bool { return s.book.AnyMissing(s.IsAlive) }

// NextDeadline is the FSM time at which something is due that only a tick does:
// the end of a transaction or label, of a group's lifetime, or of what was dropped. ok
// is false if there is nothing: the clock may stand then. It walks what may expire.
func (s *State) NextDeadline() (ms int64, ok bool) {
	ms, ok = s.book.NextDeadline(&s.limits)
	take := func(at int64) {
		if !ok || at < ms {
			ms, ok = at, true
		}
	}
	for _, t := range s.tables {
		for _, d := range t.Dropped {
			if at, expires := s.expiry(t, d); expires {
				take(at)
			}
		}
	}
	for _, r := range s.resources {
		if r.Ownership == FolderOwned && len(r.ErasedAt) > 0 { // the clock must run, but the exact time does not matter
			take(s.Clock() + ErasedGrace.Milliseconds())
		}
	}
	for range s.agingDeletes { // likewise
		take(s.Clock() + txn.DeleteKeepMs)
		break
	}
	keep := s.trashMs()
	for _, d := range s.recycledDBs {
		take(d.DroppedFSM + keep)
	}
	for _, r := range s.recycled {
		if !r.Erased {
			take(r.DroppedFSM + keep)
		} else if len(s.TableGroups(r.Table.ID)) == 0 {
			take(s.Clock())
		}
	}
	return ms, ok
}

// placement shows the present catalog to the transaction rules.
type placement struct{ s *State }

// Holders implements txn.Placement.
func (p placement) Holders(partitionID, tabletID int64) ([]int64, bool) {
	place := p.s.places[partitionID]
	if place == nil {
		return nil, false
	}
	h, ok := place.holders[tabletID]
	return h, ok
}

// Cloning implements txn.Placement.
func (p placement) Cloning(partitionID, tabletID int64) []int64 {
	if place := p.s.places[partitionID]; place != nil {
		return place.cloning[tabletID]
	}
	return nil
}

// Tablets implements txn.Placement.
func (p placement) Tablets(partitionID, backendID int64) []int64 {
	return p.s.tabletsOn(partitionID, backendID)
}

// LogWaitsForClones implements txn.Placement.
func (p placement) LogWaitsForClones() bool { return p.s.has(ruleLogWaitsForClones) }

// PartitionEpoch implements txn.CommitPlacement.
func (p placement) PartitionEpoch(tableID, partitionID int64) (uint64, bool) {
	place := p.s.places[partitionID]
	if place == nil || place.tableID != tableID {
		return 0, false
	}
	return place.of.Epoch, true
}

// TruncatedEpoch implements txn.CommitPlacement.
func (p placement) TruncatedEpoch(tableID int64) uint64 {
	if t := p.s.GroupTable(tableID); t != nil {
		return t.TruncatedEpoch()
	}
	return 0
}

// EmptiedEpoch implements txn.CommitPlacement.
func (p placement) EmptiedEpoch(tableID int64) uint64 {
	if t := p.s.GroupTable(tableID); t != nil {
		return t.Emptied
	}
	return 0
}

// place makes a table's partitions known to the transaction rules.
func (s *State) place(t *Table) {
	if delete(s.overwritten, t.ID); len(t.Overwrites) > 0 {
		s.overwritten[t.ID] = true
	}
	for _, p := range t.AllPartitions() {
		if s.Partition(p.ID) == p {
			continue
		}
		s.unplace(p.ID)
		pp := &partitionPlace{tableID: t.ID, of: p, holders: make(map[int64][]int64, len(p.Tablets)), ids: map[tabletBackend]int64{}}
		for _, tablet := range p.Tablets {
			pp.holders[tablet.ID], s.tablets[tablet.ID] = nil, p.ID
			for _, r := range tablet.Replicas {
				pp.ids[tabletBackend{tablet.ID, r.BackendID}] = r.ID
				if r.Cloning {
					if pp.cloning == nil {
						pp.cloning = map[int64][]int64{}
					}
					pp.cloning[tablet.ID] = append(pp.cloning[tablet.ID], r.BackendID)
					continue
				}
				pp.holders[tablet.ID] = append(pp.holders[tablet.ID], r.BackendID)
			}
		}
		s.places[p.ID] = pp
	}
}

func (s *State) unplace(partitionID int64) {
	if p := s.Partition(partitionID); p != nil {
		for _, tablet := range p.Tablets {
			delete(s.tablets, tablet.ID)
		}
		delete(s.places, partitionID)
	}
}

// holdersOf are the backends of a partition, one entry for each replica.
func holdersOf(p *Partition) []int64 {
	var out []int64
	for _, t := range p.Tablets {
		for _, r := range t.Replicas {
			out = append(out, r.BackendID)
		}
	}
	return out
}
