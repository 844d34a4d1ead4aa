package txnmgr

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/test/effort"
)

// commitKinds each complete a commit of one row, and begin its transaction if it needs one. release is called when it is VISIBLE.
var commitKinds = []struct {
	name string
	// perGiB is the rate of commits that a frontend must keep up.
	perGiB  float64
	prepare func(c *scaled, t *meta.Table, commit *meta.CommitTxn, rng *rand.Rand) (release func())
}{
	{"async groups", 8000, func(c *scaled, t *meta.Table, commit *meta.CommitTxn, rng *rand.Rand) func() {
		holders, begin := commit.Partitions[0].Tablets[0].Backends[:2], beginOf(t, commit, rng)
		begin.Label, begin.WitnessBootEpoch = txn.GroupLabel(begin.RequestID), 1
		begin.Group = &txn.GroupRecord{Async: true, LifeMs: 20_000, Copies: []txn.Copy{{BackendID: holders[0]}, {BackendID: holders[1]}}}
		commit.TxnID = c.do(begin).ID
		return func() {
			for _, id := range holders {
				c.do(&meta.ReleaseGroups{BackendID: id, BootEpoch: 1, TxnIDs: []int64{commit.TxnID}})
			}
		}
	}},
	{"sync groups", 8000, func(c *scaled, t *meta.Table, commit *meta.CommitTxn, rng *rand.Rand) func() {
		commit.Draft = c.draftOf(t, commit)
		commit.Draft.GroupID, commit.Draft.TimeoutMs = randomID(rng), 600_000
		return nil
	}},
	{"16 shared INSERTs", 1100, func(c *scaled, t *meta.Table, commit *meta.CommitTxn, rng *rand.Rand) func() {
		commit.Draft, commit.LoadedRows = c.draftOf(t, commit), 16
		for range 16 {
			commit.Draft.Members = commit.Draft.Members.Append(txn.Member{RequestID: randomID(rng), LoadedRows: 1, TimeoutMs: 600_000, Source: txn.InsertStreaming})
		}
		return nil
	}},
	{"labels of 40 bytes", 6000, func(c *scaled, t *meta.Table, commit *meta.CommitTxn, rng *rand.Rand) func() {
		begin := beginOf(t, commit, rng)
		begin.Label = fmt.Sprintf("orders__%x", randomID(rng))
		commit.TxnID = c.do(begin).ID
		return nil
	}},
}

func randomID(rng *rand.Rand) (id [16]byte) {
	binary.LittleEndian.PutUint64(id[:], rng.Uint64())
	binary.LittleEndian.PutUint64(id[8:], rng.Uint64())
	return id
}

func beginOf(t *meta.Table, commit *meta.CommitTxn, rng *rand.Rand) *meta.BeginTxn {
	return &meta.BeginTxn{
		RequestID: randomID(rng), DBID: t.DBID, TableID: t.ID, TableEpoch: t.Epoch, SchemaVersion: t.SchemaVersion, Owner: commit.Owner,
		TimeoutMs: 600_000, Coordinator: fmt.Sprint("BE: backend-", commit.Owner.BackendID), WallMs: time.Now().UnixMilli(),
	}
}

func (c *scaled) draftOf(t *meta.Table, commit *meta.CommitTxn) *txn.Draft {
	d := &txn.Draft{ID: txn.RandomDraftID(), TableID: t.ID, TableIndex: t.ModIndex, Coordinator: fmt.Sprint("BE: backend-", commit.Owner.BackendID)}
	c.View(func(s *meta.State) { d.MadeFSM = s.Clock() })
	return d
}

func liveHeap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// checkSnapshot wants the state that is read from a snapshot to give the same snapshot.
func (c *scaled) checkSnapshot() {
	var first, second bytes.Buffer
	var snapshot *meta.Snapshot
	c.View(func(s *meta.State) { snapshot = s.Snapshot() })
	before := processTime(c.tb)
	if err := snapshot.Write(&first); err != nil {
		c.tb.Fatal(err)
	}
	c.tb.Logf("a snapshot has %.1f MiB, and takes %s of CPU time", float64(first.Len())/(1<<20), processTime(c.tb)-before)
	restored, err := meta.Restore(bytes.NewReader(first.Bytes()))
	if err == nil {
		err = restored.Snapshot().Write(&second)
	}
	if err != nil || !bytes.Equal(first.Bytes(), second.Bytes()) {
		c.tb.Errorf("the restored state differs: %v", err)
	}
}

// TestCommitsFitIntoMemory offers a leader more commits than its memory allows, for ten minutes of the fake clock. The rate must
// not fall below that of the manual, and the commits must stay within their quarter of the memory.
// FRONTEND_MIB=1024 gives it the size of a real frontend, which takes some minutes for each kind.
func TestCommitsFitIntoMemory(t *testing.T) {
	effort.Needs(t, effort.Broad)
	mib, err := strconv.ParseInt(os.Getenv("FRONTEND_MIB"), 10, 64)
	if err != nil {
		mib = effort.Pick[int64](8, 8, 16)
	}
	for _, kind := range effort.Sample(commitKinds, len(commitKinds)) {
		t.Run(kind.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				share, want := mib<<20/4, kind.perGiB*float64(mib)/1024
				c := newScaled(t, 6, int(max(4, mib/4)), 3, share)
				before, end := liveHeap(), time.Now().Add(10*time.Minute)
				var commits atomic.Int64
				var clients sync.WaitGroup
				for i, table := range c.tables {
					clients.Go(func() {
						rng, pause := rand.New(rand.NewPCG(3, uint64(i))), time.Duration(float64(time.Second)*float64(len(c.tables))/(2*want))
						for time.Now().Before(end) && !t.Failed() {
							next, commit := time.Now().Add(pause), oneRow(table, rng)
							commit.Owner = txn.Owner{BackendID: commit.Partitions[0].Tablets[0].Backends[0], BootEpoch: 1, OwnerEpoch: 1}
							release := kind.prepare(c, table, commit, rng)
							// The fake clock keeps a stopped timer until its deadline, so a long wait would count as memory.
							if out, err := c.m.Commit(t.Context(), commit, 2*time.Second); err != nil || out.State != txn.Visible {
								t.Errorf("a commit is %s: %v", out.State, err)
							} else if release != nil {
								release()
							}
							commits.Add(1)
							time.Sleep(time.Until(next))
						}
					})
				}
				slowest, most := 2*want, int64(0)
				for time.Now().Before(end) {
					time.Sleep(time.Minute)
					slowest, most = min(slowest, float64(commits.Swap(0))/60), max(most, liveHeap()-before)
				}
				clients.Wait()
				t.Logf("at least %.0f commits a second in each minute, and at most %.1f MiB of %.1f", slowest, float64(most)/(1<<20), float64(share)/(1<<20))
				// The margin is for the commits that are under way, and for the maps' steps of growth in so small a frontend.
				if slowest < want || most > share+share/10+512<<10 {
					t.Errorf("want %.0f commits a second within that share", want)
				}
				if mib <= 64 { // a larger snapshot does not fit beside its state
					c.checkSnapshot()
				}
			})
		})
	}
}
