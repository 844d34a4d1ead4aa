package txn

import "slices"

// Txn is what is known of one transaction. An object in a Book is immutable.
type Txn struct {
	ID, DBID, TableID int64
	Label             string
	// RequestID is that of the begin: the same request gets the same
	// transaction.
	RequestID [16]byte
	State     State
	Source    Source
	Owner     Owner
	// Group is nil for a normal load.
	Group *GroupRecord
	// TableEpoch and SchemaVersion are those that the load was planned on.
	TableEpoch    uint64
	SchemaVersion int32
	// PrepareMs, PrecommitMs, CommitMs and FinishMs are the wall clock of the
	// leader that proposed the step, in Unix milliseconds, for SHOW only; 0 if
	// there was no such step.
	PrepareMs, PrecommitMs, CommitMs, FinishMs int64
	// DeadlineFSM is when an undecided transaction without WAL is aborted, in
	// milliseconds of the FSM's clock.
	DeadlineFSM int64
	// FinishFSM is when it became VISIBLE or ABORTED, by the same clock.
	FinishFSM int64
	TimeoutMs int64
	// Reason says why it was aborted.
	Reason string
	// Partitions are the rowsets and versions, sorted by partition id. Empty
	// before (pre)commit and once no replica needs them any more.
	Partitions []PartitionCommit
	// Published are the backends that reported the publish, sorted. Empty once
	// Partitions are.
	Published []int64
	// LoadedRows counts what the load gave; DroppedRows are those of them
	// whose partition was truncated or dropped before the commit.
	LoadedRows, FilteredRows, DroppedRows int64
	// CoordinatorText is the Coordinator column of SHOW TRANSACTION.
	CoordinatorText string
	// Forgotten is set when the label is given up but a replica still needs
	// the publish list; only PublishList finds such a transaction.
	Forgotten bool
	// Barrier was the next transaction id when the commit into an ordered table was
	// first requested: the rows come after those of all async groups below it.
	// A lease gets it when it asks to begin.
	Barrier int64
	// Uses are the tables of a lease, of which TableID is the first. Others have none.
	Uses []Use
	// Versions are what remains of Partitions once no replica needs them.
	Versions []Base
	// Repeats counts the loads that the commit left out because others had their tokens.
	// Awaits are those of them that were not VISIBLE then. Reused counts the loads that it
	// stored although their tokens had come with other rows.
	Repeats, Reused int64
	Awaits          []int64
	// DraftID is set if the rows were written as a draft.
	DraftID int64
	// Members are set in the record of a shared commit, which has no label or request id of its own.
	Members Members
}

// size is how many transaction ids the record has.
func (t *Txn) size() int { return max(t.Members.Len(), 1) }

// Owner is which incarnation of which BE owns a transaction. A zero BackendID means
// that no BE does.
type Owner struct {
	BackendID int64
	// BootEpoch is the BE's incarnation: a number that it got when it registered.
	BootEpoch uint64
	// OwnerEpoch is raised by each take-over; 1 at begin.
	OwnerEpoch uint64
}

// GroupRecord is what outlives labels until the group's WAL is gone
// (docs/internals/protocol/groups.md#group-record).
type GroupRecord struct {
	// Async groups have a WAL; sync groups have none.
	Async bool
	// LifeMs is how long after its begin the group may take loads. Groups that older
	// builds began have an IntervalMs in its place, and wait for their backend.
	LifeMs, IntervalMs int64
	// Released is set when each holder has reported that the WAL is unlinked and
	// its directory fsynced. A sync group is released when it is decided.
	Released bool
	// Lost is set when no holder has the WAL any more, or only a part of it:
	// rows that were acknowledged are gone. It stays outstanding until an operator
	// releases it.
	Lost bool
	// LostMs is the wall clock when that was found, LostRows says which rows it
	// are; empty is all.
	LostMs   int64
	LostRows string
	// Passed names the partitions in which later writes were committed before this group.
	Passed []Passed
	// Restored is set if the group began again for a WAL that the metadata had forgotten.
	Restored bool
	// Copies are the WAL files of a witnessed group, the origin's first; nil if the owner has the only
	// one. A restored group knows only the holders that have asked about it.
	Copies []Copy
	// Reclaimed is set once the origin of a witnessed group has taken it over.
	Reclaimed bool
}

// PartitionCommit is what a transaction wrote into one partition.
type PartitionCommit struct {
	PartitionID int64
	// Version is given by the commit; 0 before.
	Version int64
	// In a UNIQUE KEY or AGGREGATE KEY table the rows rank just above those of version CountsAs, if it is
	// not 0, and deletes through version Forget no longer keep rows out.
	CountsAs, Forget int64
	// Mirrors is the partition of which this one was the shadow when the rows were written, or 0.
	Mirrors int64
	// Tablets are those with rows, sorted by tablet id. A tablet that is not
	// named got none.
	Tablets []TabletCommit
}

// TabletCommit is what a transaction wrote into a tablet: one rowset, or
// several of a load that came as a stream.
type TabletCommit struct {
	TabletID int64
	// RowsetID names the bytes; every replica stores the same ones. With Parts
	// it is the first rowset's, and gives the others' (storage/rowset, ID.Part).
	RowsetID [16]byte
	// Parts counts the rowsets; 0 means 1.
	Parts uint32
	Rows  int64
	// Checksum is the CRC32C of the rowset's data; of several rowsets that of
	// their checksums in order, four bytes each, little endian.
	Checksum uint32
	// Backends hold the rowset durably, sorted.
	Backends []int64
	// Replicas are, in a commit that asks, the replicas on Backends that were
	// written, so that one which was replaced since counts for nothing. Empty in
	// a Book.
	Replicas []int64
}

// Status is the state as users see it: LOST if acknowledged rows are gone, whatever
// became of the group's others.
func (t *Txn) Status() string {
	if t.Group != nil && t.Group.Lost {
		return "LOST"
	}
	return t.State.String()
}

// HasWAL reports whether the transaction is a group whose WAL may exist.
func (t *Txn) HasWAL() bool {
	return t.Group != nil && t.Group.Async && !t.Group.Released
}

// BeginFSM is the FSM time at which a transaction in PREPARE began. Leases do not keep it.
func (t *Txn) BeginFSM() int64 { return t.DeadlineFSM - t.TimeoutMs }

// Closes is the FSM time from which on a group takes no loads, whatever its
// backend hears from the cluster: what it acknowledges later came before.
func (t *Txn) Closes() int64 {
	return t.BeginFSM() + t.Group.LifeMs
}

// Holds reports whether a backend is known to have the transaction's rows in a
// tablet of a partition; a tablet without rows has them everywhere.
func (t *Txn) Holds(partitionID, tabletID, backendID int64) bool {
	tc := t.tablet(partitionID, tabletID)
	return tc == nil || holds(tc, backendID)
}

// tablet is what the transaction wrote into a tablet, or nil.
func (t *Txn) tablet(partitionID, tabletID int64) *TabletCommit {
	for i := range t.Partitions {
		if t.Partitions[i].PartitionID != partitionID {
			continue
		}
		for j := range t.Partitions[i].Tablets {
			if tc := &t.Partitions[i].Tablets[j]; tc.TabletID == tabletID {
				return tc
			}
		}
	}
	return nil
}

// withHolder is a copy of t in which a backend has, or lacks, the rows of a tablet, if there are any.
func (t *Txn) withHolder(partitionID, tabletID, backendID int64, has bool) *Txn {
	next := *t
	next.Partitions = slices.Clone(t.Partitions)
	if i := slices.IndexFunc(t.Partitions, func(p PartitionCommit) bool { return p.PartitionID == partitionID }); i >= 0 {
		next.Partitions[i].Tablets = slices.Clone(t.Partitions[i].Tablets)
	}
	if tc := next.tablet(partitionID, tabletID); tc != nil {
		tc.Backends = slices.DeleteFunc(slices.Clone(tc.Backends), func(h int64) bool { return h == backendID })
		if has {
			tc.Backends = append(tc.Backends, backendID)
			slices.Sort(tc.Backends)
		}
	}
	return &next
}

// HoldsAny reports whether a backend is known to have rows of the transaction.
func (t *Txn) HoldsAny(backendID int64) bool {
	for i := range t.Partitions {
		for j := range t.Partitions[i].Tablets {
			if holds(&t.Partitions[i].Tablets[j], backendID) {
				return true
			}
		}
	}
	return false
}

// Version is the version that the transaction has in a partition, 0 if none.
func (t *Txn) Version(partitionID int64) int64 {
	for i := range t.Partitions {
		if t.Partitions[i].PartitionID == partitionID {
			return t.Partitions[i].Version
		}
	}
	return 0
}
