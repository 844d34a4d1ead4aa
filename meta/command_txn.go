package meta

import (
	"cmp"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// schemaChanged is the text that clients retry on (Doris' own).
const schemaChanged = "schema version not match, maybe a schema change is in process. Please retry this load manually."

// BeginTxn opens a transaction. Result.Txn is it; of LabelExists, the one that
// has the label.
type BeginTxn txn.Begin

func (c *BeginTxn) apply(s *State) (Result, error) {
	if c.Owner.BackendID != 0 {
		if err := s.checkBoot(c.Owner.BackendID, c.Owner.BootEpoch); err != nil {
			return Result{}, err
		}
	}
	if t := s.TxnByRequest(c.RequestID); t != nil {
		t, err := s.book.BeginAgain(t, c.TimeoutMs)
		return txnResult(t), err
	}
	if err := s.admit(c); err != nil {
		return Result{}, err
	}
	if t := s.doubtful(s.book.ByLabel(c.DBID, c.Label)); t != nil {
		return Result{Txn: t}, t.LabelExists()
	}
	t, err := s.book.Begin((*txn.Begin)(c), &s.limits)
	if err != nil {
		return Result{Txn: t}, err
	}
	s.used(c.Owner.BackendID, c.Owner.BootEpoch)
	s.used(t.Witness(), c.WitnessBootEpoch)
	return Result{ID: t.ID, Txn: t}, nil
}

// used notes that a BE wrote while its directories remembered a boot epoch.
func (s *State) used(backendID int64, epoch uint64) {
	if b := s.backends[backendID]; b != nil && b.UsedEpoch < epoch {
		edit(s.backends, b.ID).UsedEpoch = epoch
	}
}

// admit checks a begin against the catalog.
func (s *State) admit(c *BeginTxn) error {
	if s.config[ConfigDisableLoad] == "true" {
		return doriserr.New(doriserr.ExceededLimit, "disable_load_job is set to true, all load jobs are prevented")
	}
	if b := s.backends[c.Owner.BackendID]; b != nil && b.Decommissioned && c.Group != nil {
		return doriserr.New(doriserr.NotAdmitted, "backend %d is being decommissioned and opens no new groups, try another one", b.ID)
	}
	if c.Group != nil && c.Owner.BackendID == 0 {
		return doriserr.New(doriserr.Internal, "a group needs a backend that owns it")
	}
	if c.Group != nil && len(c.Group.Copies) > 0 {
		if err := s.admitCopies(c); err != nil {
			return err
		}
	}
	t, err := s.liveTable(c.TableID)
	if err != nil {
		return err
	}
	if t.DBID != c.DBID {
		return doriserr.New(doriserr.UnknownTable, "table %d is not in database %d", c.TableID, c.DBID)
	}
	if len(c.Uses) > 0 {
		return s.admitLease(c)
	}
	if t.Epoch != c.TableEpoch || t.SchemaVersion != c.SchemaVersion {
		return doriserr.New(doriserr.SchemaChanged, "%s", schemaChanged)
	}
	if t.Ordered() && c.Group != nil && c.Group.Async && !c.Group.Restored {
		return s.book.CheckOrderer(t.ID, c.Owner.BackendID)
	}
	return nil
}

// CommitTxn decides COMMITTED, or PRECOMMITTED if TwoPhase: then for
// PrecommitTimeoutMs, or if that is 0 for the cluster's
// stream_load_default_precommit_timeout_second. Result.Txn is the transaction
// with its versions, and Result.Next the one that it began.
type CommitTxn struct {
	TxnID              int64
	Owner              txn.Owner
	Partitions         []txn.PartitionCommit
	LoadedRows         int64
	FilteredRows       int64
	TwoPhase           bool
	PrecommitTimeoutMs int64
	// Lost says which rows of a group were acknowledged and are lost.
	Lost   string
	WallMs int64
	// Bases are State.Bases when a lease read its tables. A DELETE by predicate names the
	// partitions that it has considered, without versions.
	Bases []txn.Base
	// Copied is zero for a load.
	Copied Copied
	// Claim is refused with txn.ErrTokensTaken if State.TakenTokens lists any.
	Claim txn.Claim
	// Small is that of txn.Commit.
	Small bool
	// Name is set if the transaction was begun ahead, and is unnamed. It keeps the name if the commit
	// is refused.
	Name *txn.Naming
	// Next, unless it is zero, is the request under which the commit begins the table's next
	// transaction. It may begin none.
	Next [16]byte
	// Progress is nil unless the load is a batch of a Routine Load.
	Progress *Progress
	// Draft takes the place of TxnID.
	Draft *txn.Draft
	// Partial is that of txn.Commit.
	Partial bool
	// LogsFull says that the publish logs exceed by half the memory that the leader allows them. It needs FullLogsLevel.
	LogsFull bool
	// Deletions are the commit's predicates, from RetryLevel on.
	Deletions []Deletion
}

// checkLogs refuses a commit that would make a publish log longer which nothing can shorten.
func (c *CommitTxn) checkLogs(s *State) error {
	if t := s.Txn(c.TxnID); c.Draft == nil && (t == nil || t.State != txn.Prepare) {
		return nil
	}
	for _, p := range c.Partitions {
		if backend := s.book.HeldUpBy(p.PartitionID, s.IsAlive, placement{s}); backend != 0 {
			return doriserr.New(doriserr.FewReplicas, "backend %d is down with the only replica of some of the table's tablets, "+
				"and the frontends have no memory left for the commits that it misses: start that backend, or drop it", backend)
		}
	}
	return nil
}

func (c *CommitTxn) apply(s *State) (Result, error) {
	if c.Owner.BackendID != 0 {
		if err := s.checkBoot(c.Owner.BackendID, c.Owner.BootEpoch); err != nil {
			return Result{Txn: s.Txn(c.TxnID)}, err
		}
	}
	if c.LogsFull {
		if err := c.checkLogs(s); err != nil {
			return txnResult(s.Txn(c.TxnID)), err
		}
	}
	if c.Draft != nil {
		return s.commitDraft(c)
	}
	if err := s.name(c); err != nil {
		return Result{}, err
	}
	before := s.Txn(c.TxnID)
	if c.Progress != nil && before != nil && before.State == txn.Prepare {
		return s.commitBatch(before, c)
	}
	res, err := c.decide(s)
	if err == nil && len(c.Deletions) > 0 && before.State == txn.Prepare {
		s.noteDeletions(res.Txn, c)
	}
	if err != nil || c.Next == [16]byte{} {
		return res, err
	}
	res.Next = s.TxnByRequest(c.Next)
	if res.Next == nil && before.State == txn.Prepare {
		res.Next = s.beginNext(res.Txn, c)
	}
	return res, nil
}

func (c *CommitTxn) decide(s *State) (Result, error) {
	if t := s.Txn(c.TxnID); t != nil && t.State == txn.Prepare && c.Copied.ShadowID != 0 {
		t, err := s.commitCopy(t, c)
		return txnResult(t), err
	}
	var targets map[int64]txn.Target
	if t := s.Txn(c.TxnID); t != nil && t.IsLease() && t.State == txn.Prepare {
		var err error
		if targets, err = s.leaseTargets(t, c); err != nil {
			return txnResult(t), err
		}
	} else if t != nil && t.State == txn.Prepare && len(c.Bases) > 0 {
		if err := s.checkConsidered(t, c.Bases); err != nil {
			return txnResult(t), err
		}
	}
	timeout := c.PrecommitTimeoutMs
	if timeout == 0 {
		timeout = configInt(s.config, ConfigPrecommitS, defaultPrecommitS) * 1000
	}
	return s.commit(&txn.Commit{
		TxnID: c.TxnID, Owner: c.Owner, Partitions: s.present(c.Partitions), LoadedRows: c.LoadedRows, FilteredRows: c.FilteredRows,
		TwoPhase: c.TwoPhase, PrecommitTimeoutMs: timeout, Lost: c.Lost, Claim: c.Claim, Targets: targets, WallMs: c.WallMs,
		Small: c.Small, Partial: c.Partial,
	})
}

// checkConsidered refuses a DELETE by predicate that would miss the rows of a partition
// which is newer than it.
func (s *State) checkConsidered(x *txn.Txn, bases []txn.Base) error {
	considered := map[int64]bool{}
	for _, b := range bases {
		considered[b.PartitionID] = true
	}
	filled, _ := s.Bases([]txn.Use{{TableID: x.TableID, Read: true}})
	for _, b := range filled {
		if epoch, _ := (placement{s}).PartitionEpoch(x.TableID, b.PartitionID); !considered[b.PartitionID] || epoch > x.TableEpoch {
			return doriserr.New(doriserr.Conflict, "nothing was deleted: loads filled new partitions during the DELETE, run it again")
		}
	}
	return nil
}

// present leaves of what a load wrote the replicas that are still there: one of
// the same backend that took another's place has none of it.
func (s *State) present(parts []txn.PartitionCommit) []txn.PartitionCommit {
	out := slices.Clone(parts)
	for i := range out {
		place := s.places[out[i].PartitionID]
		out[i].Tablets = slices.Clone(out[i].Tablets)
		for j := range out[i].Tablets {
			tc := &out[i].Tablets[j]
			if place != nil && len(tc.Replicas) == len(tc.Backends) {
				var left []int64
				for k, b := range tc.Backends {
					if id := place.ids[tabletBackend{tc.TabletID, b}]; id == tc.Replicas[k] {
						left = append(left, b)
					}
				}
				tc.Backends = left
			}
			tc.Replicas = nil
		}
	}
	return out
}

// commit asks the rules for a commit, unless the table is gone.
func (s *State) commit(c *txn.Commit) (Result, error) {
	if t := s.Txn(c.TxnID); t != nil && t.State.Undecided() {
		table, err := s.liveTable(t.TableID)
		if t.HasWAL() && s.GroupTable(t.TableID) != nil { // its rows were acknowledged
			table, err = s.GroupTable(t.TableID), nil
		}
		if err != nil {
			return Result{ID: t.ID, Txn: t}, err
		}
		if table.Keys != UniqueKeys && table.SchemaVersion != t.SchemaVersion && hasPredicate(c.Partitions) {
			return Result{ID: t.ID, Txn: t}, doriserr.New(doriserr.SchemaChanged, "%s", schemaChanged)
		}
		if err := cmp.Or(s.checkReplaced(table, t, c.Partitions), s.checkLabelsKept(table, t), s.checkOverwrittenOnce(table, t.ID, c.Partitions), s.CheckChunk(table, t.Label)); err != nil {
			return Result{ID: t.ID, Txn: t}, err
		}
		c.Ordered, c.Sequenced = table.Ordered(), table.Sequence() != ""
		c.Unranked = table.Props.MergePoints
		if o := table.OverwriteOf(t.ID); o != nil && o.Read != nil { // its rows are older than those of any open group
			c.Ordered = false
		}
		if t, err = s.commitShadowed(t, c); err == nil && t.Witnessed() && t.Group.Restored {
			s.noteFound(t)
		}
		if err == nil {
			s.forgetSeries(table, t, c.Partitions)
			s.noteChunk(t)
		}
		return txnResult(t), err
	}
	t, err := s.book.Commit(c, placement{s})
	return txnResult(t), err
}

// AbortTxn decides ABORTED. The zero Owner is an FE or an operator.
type AbortTxn txn.Abort

func (c *AbortTxn) apply(s *State) (Result, error) {
	if c.Owner.BackendID != 0 {
		if err := s.checkBoot(c.Owner.BackendID, c.Owner.BootEpoch); err != nil {
			return Result{Txn: s.Txn(c.TxnID)}, err
		}
	}
	t, err := s.book.Abort((*txn.Abort)(c))
	return txnResult(t), err
}

// TakeOver gives a group to one of its holders for an attempt to replay it. Result.Txn has the
// new owner epoch; one that is decided, or that the holder yields, is answered as it is.
type TakeOver txn.TakeOver

func (c *TakeOver) apply(s *State) (Result, error) {
	if err := s.checkBoot(c.BackendID, c.BootEpoch); err != nil {
		return Result{}, err
	}
	t, err := s.book.TakeOver((*txn.TakeOver)(c))
	return txnResult(t), err
}

// BuryGroup is a holder's word that it gives up its empty copy of a witnessed group: see
// txn.Book.Bury. Result.Txn has the label, and is not aborted if the begin came first.
type BuryGroup struct {
	DBID, TableID int64
	Label         string
	BackendID     int64
	BootEpoch     uint64
	WallMs        int64
}

func (c *BuryGroup) apply(s *State) (Result, error) {
	if err := cmp.Or(s.checkWitnesses(), s.checkBoot(c.BackendID, c.BootEpoch)); err != nil {
		return Result{}, err
	}
	t, err := s.book.Bury(c.DBID, c.TableID, c.Label, txn.Owner{BackendID: c.BackendID, BootEpoch: c.BootEpoch, OwnerEpoch: 1}, c.WallMs)
	return txnResult(t), err
}

// PublishDone records which BEs published a committed transaction. Result.Txn
// is VISIBLE once a majority of each tablet's holders did.
type PublishDone struct {
	TxnID      int64
	BackendIDs []int64
	WallMs     int64
}

func (c *PublishDone) apply(s *State) (Result, error) {
	t, err := s.book.Publish(c.TxnID, c.BackendIDs, c.WallMs, placement{s})
	return txnResult(t), err
}

func txnResult(t *txn.Txn) Result {
	if t == nil {
		return Result{}
	}
	return Result{ID: t.ID, Txn: t}
}

// ReleaseGroups takes a BE's word that WALs are gone. Result.Count is how many
// records that released.
type ReleaseGroups struct {
	BackendID int64
	BootEpoch uint64
	TxnIDs    []int64
}

func (c *ReleaseGroups) apply(s *State) (Result, error) {
	if err := s.checkBoot(c.BackendID, c.BootEpoch); err != nil {
		return Result{}, err
	}
	return Result{Count: s.book.Release(c.BackendID, c.TxnIDs)}, nil
}

// ReleaseLost gives up a lost group's rows, by an operator.
type ReleaseLost struct {
	TxnID  int64
	WallMs int64
}

func (c *ReleaseLost) apply(s *State) (Result, error) {
	t, err := s.book.ReleaseLost(c.TxnID, c.WallMs)
	return txnResult(t), err
}

// Tick advances the FSM clock and expires what is due. DeltaMs is what the leader
// of Term measured by its monotonic clock since its last tick in that term.
type Tick struct {
	DeltaMs int64
	Term    uint64
	WallMs  int64
	// ShortenLogs says that the publish logs take too much of the leader's memory.
	ShortenLogs bool
}

func (c *Tick) apply(s *State) (Result, error) {
	s.book.Tick(c.DeltaMs, c.Term, c.WallMs, &s.limits)
	s.abortLostOverwrites(c.WallMs)
	if !s.book.GraceOver(&s.limits) {
		return Result{}, nil
	}
	down := configInt(s.config, ConfigAbortDownS, defaultAbortDownS) * 1000
	for _, b := range s.Backends() {
		if !b.Alive && s.Clock()-b.DownSinceFSM >= down {
			s.book.EndOwner(b.ID, b.BootEpoch+1, txn.ReasonDown, c.WallMs)
		}
	}
	s.book.TrimLagging(&s.limits, s.IsAlive, placement{s})
	if c.ShortenLogs {
		s.book.ShortenLogs(c.WallMs, s.IsAlive, placement{s})
	}
	for tableID, partitionID := range s.agingDeletes {
		_, committed, _, _ := s.book.Versions(partitionID)
		s.book.AgeDeletes(tableID, partitionID, committed)
	}
	s.sweepPartitions(c.WallMs)
	if s.sweepRecycled(c.WallMs) {
		s.catalogIndex = s.index
	}
	return Result{}, nil
}

// CleanLabel forgets finished transactions of a database: those with the
// label, or all if it is empty. Result.Count is their number.
type CleanLabel struct {
	DBID  int64
	Label string
}

func (c *CleanLabel) apply(s *State) (Result, error) {
	return Result{Count: s.book.CleanLabel(c.DBID, c.Label, &s.limits)}, nil
}
