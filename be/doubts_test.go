package be

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/block"
	"dorisgo/fe/backends"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
	"dorisgo/storage"
	"dorisgo/test/effort"
	"dorisgo/txnmgr"
)

// recovery has three backends, of which only the first had published a load when the metadata went back.
type recovery struct {
	*testing.T
	f     *frontend
	disks [3]*vfs.MemFS
	nodes [3]*Node
	port  int
	// left is how many entries of the log have survived.
	left  uint64
	table int64
	// load has the ids of the load's rows.
	load []int64
}

// doubtCase describes a load, and what is left of it.
type doubtCase struct {
	mode  meta.CommitMode
	label string
	rows  int
	// begun and aborted say what the recovered metadata knows.
	begun, aborted bool
	// late is the backend that misses the reconciling.
	late            int
	stored, inDoubt bool
}

func (r *recovery) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *recovery) propose(c meta.Command) {
	r.Helper()
	_, err := r.f.Propose(r.Context(), c)
	r.must(err)
}

func (r *recovery) start(i int, fs vfs.FS) {
	r.Helper()
	r.port++
	host := fmt.Sprint("be-", i)
	n, err := startAt(r.Context(), r.f, fs, host, r.port, r.f.pipes.Listen(fmt.Sprint(host, ":", r.port)))
	r.must(err)
	r.nodes[i] = n
}

func (r *recovery) close() {
	for i, n := range r.nodes {
		if n != nil {
			kill(n)
		}
		r.nodes[i] = nil
	}
	r.f.close()
}

// loseCommit returns a recovered frontend whose backends do not run yet.
func loseCommit(t *testing.T, tt doubtCase) *recovery {
	r := &recovery{T: t, f: newFrontend(t, nil), port: secondPort}
	r.propose(&meta.InitCluster{ClusterID: "c", MetaEpoch: 1})
	r.propose(&meta.RaiseFeatureLevel{Level: meta.FeatureLevel})
	for i := range r.disks {
		r.disks[i] = vfs.NewCrashableMem()
		r.start(i, r.disks[i])
	}
	r.must(makeTable(t.Context(), r.f, r.nodes[:]...))
	time.Sleep(time.Second)
	r.left, r.table = r.f.AppliedIndex(), theTable(r.f).ID
	late := r.nodes[tt.late]
	var txnID int64
	r.f.setGate(func(_ context.Context, c meta.Command) error {
		if commit, ok := c.(*meta.CommitTxn); ok {
			time.Sleep(time.Millisecond) // the third replica has the rows too
			r.disks[1], r.disks[2] = r.disks[1].CrashClone(vfs.CrashCloneCfg{}), r.disks[2].CrashClone(vfs.CrashCloneCfg{})
			if tt.begun {
				r.left, txnID = r.f.AppliedIndex(), commit.TxnID
			}
		}
		return nil
	})
	item := loadItem(r.f, tt.mode, 1, tt.rows)
	item.Label, item.TimeoutMs = cmp.Or(tt.label, txn.InsertLabel([16]byte(item.RequestId))), 600_000
	item.Shares, item.BeginBy = tt.mode == meta.OffMode && tt.label == "", txn.DraftLifeMs
	_, err := r.nodes[1].Load(t.Context(), item)
	r.must(err)
	time.Sleep(5 * time.Second)
	r.load, err = readAll(t.Context(), r.f, r.nodes[0])
	if err != nil || len(r.load) != tt.rows {
		t.Fatalf("the first backend has %v, %v", r.load, err)
	}
	r.close()

	r.f = newFrontend(t, r.f.log[:r.left])
	if tt.aborted {
		r.propose(&meta.AbortTxn{TxnID: txnID, Reason: "cancelled"})
	}
	r.f.View(func(st *meta.State) { st.StartEpoch("fe") })
	r.propose(&meta.SetBackendAlive{ID: late.ID, BootEpoch: late.Epoch})
	return r
}

func (r *recovery) reconcile() {
	r.Helper()
	s := &txnmgr.Reconciler{Node: r.f, Held: backends.New(r.f.pools[0]), Logger: slog.New(slog.DiscardHandler)}
	r.must(s.Reconcile(r.Context(), r.f.term))
}

// wantSaved checks a backend's quarantined rows and its report, and returns the names of the files.
func (r *recovery) wantSaved(i int, inDoubt bool) []string {
	r.Helper()
	files, err := wal.List(r.Context(), r.disks[i], "/wal")
	r.must(err)
	rows, names := block.New(testTypes), []string{}
	for _, f := range files {
		names = append(names, f.Path)
		_, err := wal.Rows(r.disks[i], f.Path, func(rec wal.Record) error {
			_, err := block.DecodeAppend(rows, rec.Encoded)
			return err
		})
		r.must(err)
	}
	var got, want []int64
	for row := range rows.Rows() {
		got = append(got, rows.Col(0).Int64(row))
	}
	slices.Sort(got)
	failures := r.nodes[i].findings().Failures
	reportOK := len(failures) == 0
	if inDoubt {
		want = r.load
		reportOK = len(failures) == 1 && failures[0].TableId == r.table && failures[0].Reason == string(wal.Doubtful)
	}
	if pending := r.nodes[i].Engine.PendingTxns(); !slices.Equal(got, want) || !reportOK || len(pending) > 0 {
		r.Errorf("backend %d has saved %v, want %v; it reports %v, and %v are pending", i, got, want, failures, pending)
	}
	return slices.Sorted(slices.Values(names))
}

func TestCommitsInDoubt(t *testing.T) {
	for name, tt := range map[string]doubtCase{
		"a draft without its publisher": {mode: meta.OffMode, rows: 6, inDoubt: true},
		"a draft with its publisher":    {mode: meta.OffMode, rows: 6, late: 2, stored: true},
		"a forgotten load of files":     {mode: meta.OffMode, label: "l", rows: 200, inDoubt: true},
		"a load that a restart aborts":  {mode: meta.OffMode, label: "l", rows: 6, begun: true, inDoubt: true},
		"a load with its publisher":     {mode: meta.OffMode, label: "l", rows: 6, begun: true, late: 2, stored: true},
		"a load aborted on request":     {mode: meta.OffMode, label: "l", rows: 6, begun: true, aborted: true},
		"a sync group":                  {mode: meta.SyncMode, rows: 6, inDoubt: true},
		"a forgotten async group":       {mode: meta.AsyncMode, rows: 6, stored: true},
		"a known async group":           {mode: meta.AsyncMode, rows: 6, begun: true, stored: true},
	} {
		t.Run(name, func(t *testing.T) {
			if tt.mode == meta.SyncMode || tt.rows > 6 || tt.begun && tt.stored {
				effort.Needs(t, effort.Full)
			}
			synctest.Test(t, func(t *testing.T) {
				r := loseCommit(t, tt)
				defer r.close()
				r.start(1, r.disks[1])
				r.start(2-tt.late, r.disks[2-tt.late])
				r.reconcile()
				time.Sleep(resolveEvery)
				r.start(tt.late, r.disks[tt.late])
				time.Sleep(replayGrace + resolveEvery)
				got, err := readAll(t.Context(), r.f, r.nodes[1])
				if err != nil || tt.stored && !slices.Equal(got, r.load) || !tt.stored && len(got) > 0 {
					t.Errorf("the table has %v, %v", got, err)
				}
				if a, b := r.wantSaved(1, tt.inDoubt), r.wantSaved(2, tt.inDoubt); !slices.Equal(a, b) {
					t.Errorf("the replicas have different files: %v and %v", a, b)
				}
			})
		})
	}
}

// The rows outlast a full disk, the expiry of their draft, and a power failure at each step of their saving.
func TestRowsInDoubtOutlastFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := loseCommit(t, doubtCase{mode: meta.OffMode, rows: 6})
		defer r.close()
		var hasRoom atomic.Bool
		var crashes []*vfs.MemFS
		disk := r.disks[2]
		r.start(1, r.disks[1])
		r.start(2, errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
			switch {
			case !strings.HasPrefix(op.Path, "/wal/tmp/") || op.Kind.ReadOrWrite() != errorfs.OpIsWrite:
			case !hasRoom.Load():
				return syscall.ENOSPC
			default:
				crashes = append(crashes, disk.CrashClone(vfs.CrashCloneCfg{}))
			}
			return nil
		})))
		r.reconcile()
		for range 3 {
			time.Sleep(resolveEvery)
			r.propose(&meta.Tick{DeltaMs: time.Hour.Milliseconds(), Term: r.f.term})
		}
		if failures := r.nodes[2].findings().Failures; len(failures) != 1 || failures[0].Kind != fepb.Failure_FLUSH {
			t.Errorf("with a full disk, the backend reports %v", failures)
		}
		var log [][]byte
		r.f.View(func(*meta.State) { log = slices.Clone(r.f.log) })
		hasRoom.Store(true)
		time.Sleep(2 * settleEvery)
		synctest.Wait()
		crashes = append(crashes, disk.CrashClone(vfs.CrashCloneCfg{}))
		for _, crashed := range crashes {
			r.close()
			r.f = newFrontend(t, log[:r.left])
			r.f.View(func(st *meta.State) { st.StartEpoch("fe") })
			for _, entry := range log[r.left:] {
				c, err := meta.DecodeCommand(entry)
				r.must(err)
				r.propose(c)
			}
			r.disks[2] = crashed
			r.start(2, crashed)
			time.Sleep(resolveEvery)
			r.wantSaved(2, true)
		}
	})
}

func TestRowsInDoubtOutlastTheirTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := loseCommit(t, doubtCase{mode: meta.OffMode, label: "l", rows: 6})
		defer r.close()
		r.start(1, r.disks[1])
		synctest.Wait()
		r.propose(&meta.DropTable{DB: "d", Name: "t", Force: true})
		time.Sleep(replayGrace + resolveEvery)
		r.wantSaved(1, true)
		if left := r.nodes[1].Engine.LivePartitions(); len(left) > 0 {
			t.Errorf("the partitions %v are left", left)
		}
	})
}

// That a load was published in one partition says nothing of its rows in another.
func TestTheRestOfALoadIsInDoubt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := loseCommit(t, doubtCase{mode: meta.OffMode, label: "l", rows: 1, begun: true, late: 2})
		defer r.close()
		r.start(0, r.disks[0])
		r.start(1, r.disks[1])
		e := r.nodes[1].Engine
		rest := e.Pending(e.PendingTxns()[0])[0]
		data, err := e.ReadPending(t.Context(), rest)
		r.must(err)
		rest.ID = rest.ID.Part(1)
		rest.PartitionID, rest.TabletID = rest.PartitionID+100, rest.TabletID+100
		r.must(e.WritePending(t.Context(), rest.TxnID, 1, []storage.PendingRowset{{Meta: rest, Data: data}}))
		r.reconcile()
		time.Sleep(replayGrace + resolveEvery)
		r.table = 0 // the catalog does not name that partition
		r.wantSaved(1, true)
	})
}
