package groupcommit

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

// fsm is a cluster of one frontend and one backend: the metadata are the real
// ones and their clock follows the test's, the backend's storage is a map. Its
// tables are made at their first group and named t<id> after the tests' ids.
type fsm struct {
	t       testing.TB
	mu      sync.Mutex
	state   *meta.State
	ticked  time.Time
	backend int64
	boot    uint64
	// stored are the rowsets that were written, by transaction.
	stored map[int64][]*rowset
	// commits are the transactions in commit order.
	commits []int64
	// reported is the last report of WALs.
	reported []string
	// early are commits that came before an earlier group was decided.
	early atomic.Int64
}

type rowset struct {
	id                [16]byte
	owner             uint64
	partition, tablet int64
	rows              []int64
	// rank is the version that the rows count as, then their own.
	rank [2]int64
}

func newFSM(t testing.TB) *fsm {
	f := &fsm{t: t, state: meta.New(), ticked: time.Now(), stored: map[int64][]*rowset{}}
	f.do(&meta.RaiseFeatureLevel{Level: meta.MinLevel})
	f.do(&meta.InitCluster{ClusterID: "c", MetaEpoch: 1})
	f.do(&meta.CreateDatabase{Name: "d"})
	return f
}

// copy is the cluster's state as of now, for a test that continues from there.
func (f *fsm) copy(t testing.TB) *fsm {
	f.mu.Lock()
	defer f.mu.Unlock()
	var b bytes.Buffer
	if err := f.state.Snapshot().Write(&b); err != nil {
		f.t.Fatal(err)
	}
	state, err := meta.Restore(&b)
	if err != nil {
		f.t.Fatal(err)
	}
	c := &fsm{t: t, state: state, ticked: time.Now(), backend: f.backend, boot: f.boot, stored: map[int64][]*rowset{}, commits: slices.Clone(f.commits)}
	for id, s := range f.stored {
		c.stored[id] = slices.Clone(s)
	}
	return c
}

// apply has a command decided, after the clock was told the time. f.mu is held.
func (f *fsm) apply(c meta.Command) (meta.Result, error) {
	if passed := time.Since(f.ticked).Truncate(time.Millisecond); passed > 0 {
		f.ticked = f.ticked.Add(passed)
		if _, err := f.state.Apply(f.state.Index()+1, &meta.Tick{DeltaMs: passed.Milliseconds(), Term: 1}); err != nil {
			return meta.Result{}, err
		}
	}
	return f.state.Apply(f.state.Index()+1, c)
}

// do is a command of somebody else than the backend.
func (f *fsm) do(c meta.Command) meta.Result {
	f.t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	res, err := f.apply(c)
	if err != nil {
		f.t.Errorf("%s: %v", meta.CommandName(c), err)
	}
	return res
}

// table is what the metadata have of a test's table.
func (f *fsm) table(id int64) *meta.Table {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.find(id)
}

// find is table while f.mu is held.
func (f *fsm) find(id int64) *meta.Table {
	return f.state.TableByName(f.state.DatabaseByName("d").ID, fmt.Sprintf("t%d", id))
}

func (f *fsm) create(tb *meta.Table) (*meta.Table, error) {
	_, err := f.apply(&meta.CreateTable{DB: "d", Table: &meta.Table{
		Name: tb.Name, Keys: tb.Keys, Columns: []meta.Column{{Name: "id"}}, Buckets: 1, Props: meta.Properties{ReplicationNum: 1},
		Partitions: []*meta.Partition{{Name: tb.Name, Tablets: []*meta.Tablet{{Replicas: []meta.Replica{{BackendID: f.backend}}}}}},
	}})
	return f.find(tb.ID), err
}

// sink is one incarnation of the backend. before and after are asked around each call
// (op is the method's name); an error of before stops the call, one of after
// replaces the answer of a call that took effect.
type sink struct {
	*fsm
	incarnation   uint64
	id            int64       // of the backend
	cut           atomic.Bool // nothing comes through any more
	blocks        int         // that came by WriteStream
	before, after func(ctx context.Context, op string, t Txn) error
	convert       func(h *wal.Header, b *block.Block) (*meta.Table, *block.Block, error)
}

// newIncarnation registers the backend with the WALs that it found.
func (f *fsm) newIncarnation(wals *wal.Manager) *sink {
	f.t.Helper()
	labels, err := wals.Groups(context.Background())
	if err != nil {
		f.t.Fatal(err)
	}
	f.reported = labels
	c := &meta.RegisterBackend{UUID: "u", Host: "h", LastBootEpoch: f.boot, WALsReported: true, WALFirst: true, WALLabels: labels, FeatureLevel: meta.MinLevel}
	res := f.do(c)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.backend, f.boot = res.ID, res.BootEpoch
	return &sink{fsm: f, id: res.ID, incarnation: res.BootEpoch}
}

func (s *sink) owner(t Txn) txn.Owner {
	return txn.Owner{BackendID: s.id, BootEpoch: s.incarnation, OwnerEpoch: t.OwnerEpoch}
}

func call[T any](s *sink, ctx context.Context, op string, t Txn, do func() (T, error)) (T, error) {
	var zero T
	if err := ctx.Err(); err != nil || s.cut.Load() {
		return zero, errors.Join(err, errBroken)
	}
	if s.before != nil {
		if err := s.before(ctx, op, t); err != nil {
			return zero, err
		}
	}
	s.mu.Lock()
	v, err := do()
	s.mu.Unlock()
	if s.after != nil && err == nil {
		if err := s.after(ctx, op, t); err != nil {
			return zero, err
		}
	}
	return v, err
}

func (s *sink) Begin(ctx context.Context, r BeginRequest) (Txn, error) {
	return call(s, ctx, "Begin", Txn{}, func() (_ Txn, err error) {
		t := s.find(r.Table.ID)
		if t == nil {
			if t, err = s.create(r.Table); err != nil {
				return Txn{}, err
			}
		}
		// The tests' schema versions are their own: the metadata have no change of
		// schema yet.
		g := &txn.GroupRecord{Async: r.Async, LifeMs: r.Lifetime.Milliseconds()}
		if r.Witness.ID != 0 {
			g.Copies = []txn.Copy{{BackendID: s.id}, {BackendID: r.Witness.ID}}
		}
		res, err := s.apply(&meta.BeginTxn{
			RequestID: r.RequestID, DBID: t.DBID, TableID: t.ID, TableEpoch: r.Table.Epoch, SchemaVersion: t.SchemaVersion, Label: r.Label,
			Owner: s.owner(Txn{}), Group: g, WitnessBootEpoch: r.Witness.BootEpoch, TimeoutMs: max(600_000, 10*int64(r.Table.Props.GroupCommitIntervalMs)),
		})
		if err != nil {
			return Txn{}, err
		}
		return Txn{ID: res.Txn.ID, Label: res.Txn.Label, OwnerEpoch: res.Txn.Owner.OwnerEpoch, BeginFSM: res.Txn.BeginFSM()}, nil
	})
}

// Write keeps what the owner wrote and nothing of earlier owners, as storage does:
// a second write by the same owner would leave two copies of the rows. Only one that
// leaves repeats out is expected.
func (s *sink) Write(ctx context.Context, t Txn, table *meta.Table, rows *block.Block) (Written, error) {
	return call(s, ctx, "Write", t, func() (Written, error) {
		if rows.NumCols() != len(table.Columns) {
			s.t.Errorf("%d columns for a table of %d", rows.NumCols(), len(table.Columns))
		}
		at := s.find(table.ID)
		if at == nil {
			return nil, doriserr.New(doriserr.UnknownTable, "table %s was dropped", table.Name)
		}
		p := at.Partitions[0]
		rs := &rowset{owner: t.OwnerEpoch, partition: p.ID, tablet: p.Tablets[0].ID}
		if _, err := rand.Read(rs.id[:]); err != nil {
			return nil, err
		}
		for i := range rows.Rows() {
			rs.rows = append(rs.rows, rows.Col(0).Int64(i))
		}
		for _, old := range s.stored[t.ID] {
			if old.owner > t.OwnerEpoch {
				return nil, doriserr.New(doriserr.StaleEpoch, "transaction [%d] was written by a later owner", t.ID)
			}
			if old.owner == t.OwnerEpoch && (t.Claim == nil || len(old.rows) <= len(rs.rows)) {
				s.t.Errorf("transaction %d written twice by one owner", t.ID)
			}
		}
		s.stored[t.ID] = append(slices.DeleteFunc(slices.Clone(s.stored[t.ID]), func(old *rowset) bool { return old.owner < t.OwnerEpoch }), rs)
		return rs, nil
	})
}

func (s *sink) Commit(ctx context.Context, t Txn, w Written, rows int64) (Outcome, error) {
	return call(s, ctx, "Commit", t, func() (Outcome, error) {
		rs, written := w.(*rowset)
		if !written {
			rs = &rowset{}
		}
		if int64(len(rs.rows)) != rows {
			s.t.Errorf("commit of %d: %d rows written, %d named", t.ID, len(rs.rows), rows)
		}
		before := s.state.Txn(t.ID)
		c := &meta.CommitTxn{TxnID: t.ID, Owner: s.owner(t), LoadedRows: rows, Lost: t.Lost, Claim: *cmp.Or(t.Claim, &txn.Claim{})}
		if written {
			c.Partitions = []txn.PartitionCommit{{
				PartitionID: rs.partition,
				Tablets:     []txn.TabletCommit{{TabletID: rs.tablet, RowsetID: rs.id, Rows: rows, Backends: []int64{s.backend}}},
			}}
		}
		res, err := s.apply(c)
		if errors.Is(err, txn.ErrTokensTaken) {
			return Outcome{}, &TokensTaken{s.state.TakenTokens(before, &c.Claim), s.state.Removals(before.TableID)}
		}
		if doriserr.Is(err, doriserr.Blocked) && before.HasWAL() {
			s.early.Add(1)
		}
		if err != nil {
			return Outcome{}, err
		}
		if before.State == txn.Prepare {
			s.commits = append(s.commits, t.ID)
			for _, pc := range res.Txn.Partitions {
				rs.rank = [2]int64{cmp.Or(pc.CountsAs, pc.Version), pc.Version}
			}
			s.stored[t.ID] = slices.DeleteFunc(slices.Clone(s.stored[t.ID]), func(o *rowset) bool { return o != rs || res.Txn.DroppedRows > 0 })
		}
		if res.Txn.State == txn.Committed {
			res, err = s.apply(&meta.PublishDone{TxnID: t.ID, BackendIDs: []int64{s.backend}})
		}
		return Outcome{State: res.Txn.State, Index: res.Index}, err
	})
}

func (s *sink) Abort(ctx context.Context, t Txn, reason string) error {
	_, err := call(s, ctx, "Abort", t, func() (any, error) {
		_, err := s.apply(&meta.AbortTxn{TxnID: t.ID, Owner: s.owner(t), Reason: reason})
		if doriserr.Is(err, doriserr.TxnNotFound) {
			err = nil
		}
		return nil, err
	})
	return err
}

func (s *sink) TakeOver(ctx context.Context, r TakeOverRequest) (Txn, txn.State, error) {
	h := r.Header
	var state txn.State
	t, err := call(s, ctx, "TakeOver", Txn{Label: h.Label}, func() (Txn, error) {
		db := s.state.DatabaseByName("d").ID
		x := s.state.TxnByLabel(db, h.Label)
		if x == nil && r.Copy == fepb.WalCopy_WAL_EMPTY {
			res, err := s.apply(&meta.BuryGroup{DBID: db, Label: h.Label, BackendID: s.id, BootEpoch: s.incarnation})
			if x = res.Txn; err != nil {
				return Txn{}, err
			}
		}
		if x == nil {
			return Txn{}, nil // txn.Unknown
		}
		c := &meta.TakeOver{TxnID: x.ID, BackendID: s.id, BootEpoch: s.incarnation, Attempt: true, Spoiled: r.Copy == fepb.WalCopy_WAL_SPOILED || x.Witnessed() && r.Copy == fepb.WalCopy_WAL_SINGLE}
		if err := s.state.MayTakeOver(c, r.Waited); err != nil {
			return Txn{}, err
		}
		res, err := s.apply(c)
		if err == nil && res.Txn.Yields(s.id) {
			err = meta.ErrYields
		}
		if err != nil {
			return Txn{}, err
		}
		state = res.Txn.State
		tx := Txn{ID: res.Txn.ID, Label: res.Txn.Label, OwnerEpoch: res.Txn.Owner.OwnerEpoch, Incomplete: res.Txn.Group.Lost}
		if s.state.Table(res.Txn.TableID) == nil {
			bin := s.state.Recycled(res.Txn.TableID)
			tx.Recycled = bin != nil && !bin.Erased
			tx.Erased = !tx.Recycled
		}
		return tx, nil
	})
	return t, state, err
}

func (s *sink) Convert(_ context.Context, _ Txn, h *wal.Header, b *block.Block) (*meta.Table, *block.Block, error) {
	if s.convert != nil {
		return s.convert(h, b)
	}
	t := &meta.Table{DBID: h.DBID, ID: h.TableID, SchemaVersion: h.SchemaVersion}
	for _, c := range h.Columns {
		t.Columns = append(t.Columns, meta.Column{UniqueID: c.UniqueID, Name: c.Name, Type: c.Type, Nullable: c.Nullable})
	}
	return t, b, nil
}

func (s *sink) Release(ctx context.Context, ids []int64) error {
	_, err := call(s, ctx, "Release", Txn{}, func() (any, error) {
		_, err := s.apply(&meta.ReleaseGroups{BackendID: s.id, BootEpoch: s.incarnation, TxnIDs: ids})
		return nil, err
	})
	return err
}

// committed are the rows of a table in the order of their commits, without those
// of partitions that were truncated or dropped.
func (f *fsm) committed(table int64) (rows []int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	t := f.find(table)
	if t == nil {
		return nil
	}
	for _, id := range f.commits {
		for _, rs := range f.stored[id] {
			if slices.ContainsFunc(t.Partitions, func(p *meta.Partition) bool { return p.ID == rs.partition }) {
				rows = append(rows, rs.rows...)
			}
		}
	}
	return rows
}

// visible are the visible rows of a table, sorted; a row that is there twice is
// an error.
func (f *fsm) visible(table int64) []int64 {
	rows := f.committed(table)
	slices.Sort(rows)
	if n := len(slices.Compact(slices.Clone(rows))); n != len(rows) {
		f.t.Errorf("table %d: %d rows, %d distinct: %v", table, len(rows), n, rows)
	}
	return rows
}

// groups is the number of group records that somebody still needs, and how many
// are PREPARE.
func (f *fsm) groups() (all, prepare int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, t := range f.state.Txns(0) {
		if t.State == txn.Prepare {
			prepare++
		}
		if t.State == txn.Prepare || t.HasWAL() {
			all++
		}
	}
	return all, prepare
}

// open reports whether a transaction is not decided.
func (f *fsm) open(id int64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	t := f.state.Txn(id)
	return t != nil && t.State == txn.Prepare
}

var errBroken = errors.New("connection reset by peer")
