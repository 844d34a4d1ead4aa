package raftfsm

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// faultyStore fails or blocks where it is told to.
type faultyStore struct {
	store
	err   error
	block chan struct{}
	// full is how many calls find no space.
	full atomic.Int32
	// deleted has the bounds of each DeleteRange.
	deleted [][2]uint64
}

func (f *faultyStore) write() error {
	if f.full.Add(-1) >= 0 {
		return &fs.PathError{Op: "write", Path: "raft.db", Err: syscall.ENOSPC}
	}
	return f.err
}

func (f *faultyStore) SetUint64(key []byte, v uint64) error {
	if err := f.write(); err != nil {
		return err
	}
	return f.store.SetUint64(key, v)
}

func (f *faultyStore) DeleteRange(lo, hi uint64) error {
	f.deleted = append(f.deleted, [2]uint64{lo, hi})
	return f.store.DeleteRange(lo, hi)
}

func (f *faultyStore) StoreLogs(ls []*raft.Log) error {
	if f.block != nil {
		<-f.block
	}
	if err := f.write(); err != nil {
		return err
	}
	return f.store.StoreLogs(ls)
}

// watch wraps a store of a node that leads nobody.
func watch(s store, bound time.Duration, fail func(error)) *watchedStore {
	return &watchedStore{
		store: s, bound: bound, fail: fail, ctx: context.Background(), logger: quiet(), watchdog: newDiskWatchdog(),
		needed: func(to uint64) uint64 { return to },
	}
}

func TestAStoreErrorEndsTheProcess(t *testing.T) {
	boom := errors.New("input/output error")
	var got error
	w := watch(&faultyStore{store: raft.NewInmemStore(), err: boom}, time.Hour, func(err error) { got = err })
	if err := w.StoreLogs([]*raft.Log{{Index: 1}}); !errors.Is(err, boom) {
		t.Errorf("raft sees %v", err)
	}
	if !errors.Is(got, boom) || !strings.Contains(got.Error(), "StoreLogs") {
		t.Errorf("fatal with %v", got)
	}
}

func TestAbsentEntriesAreNoFaults(t *testing.T) {
	w := watch(raft.NewInmemStore(), time.Hour, func(err error) { t.Errorf("fatal: %v", err) })
	if err := w.GetLog(7, &raft.Log{}); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("GetLog: %v", err)
	}
	if v, _ := w.GetUint64([]byte("x")); v != 0 {
		t.Errorf("GetUint64 of an absent key: %d", v)
	}
	if v, _ := w.Get([]byte("x")); len(v) > 0 {
		t.Errorf("Get of an absent key: %q", v)
	}
}

func TestAHungStoreEndsTheProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		block := make(chan struct{})
		fatal := make(chan error, 1)
		w := watch(&faultyStore{store: raft.NewInmemStore(), block: block}, 10*time.Second, func(err error) { fatal <- err })
		go func() { _ = w.StoreLogs([]*raft.Log{{Index: 1}}) }()
		start := time.Now()
		err := <-fatal
		if took := time.Since(start); took < 10*time.Second || took > 13*time.Second {
			t.Errorf("the watchdog took %s for a bound of 10s", took)
		}
		if !strings.Contains(err.Error(), "StoreLogs has been stuck") {
			t.Errorf("fatal with %v", err)
		}
		close(block)
	})
}

func TestAFullDiskDoesNotEndTheProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &faultyStore{store: raft.NewInmemStore()}
		w := watch(f, 10*time.Second, func(err error) { t.Errorf("fatal: %v", err) })
		f.full.Store(1)
		if err := w.StoreLogs([]*raft.Log{{Index: 1}}); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("an entry without space: %v", err)
		}
		// A term or vote that is not stored makes raft panic.
		f.full.Store(100)
		if err := w.SetUint64([]byte("CurrentTerm"), 7); err != nil {
			t.Errorf("a term, once there is space: %v", err)
		}
		if term, err := w.GetUint64([]byte("CurrentTerm")); term != 7 || err != nil {
			t.Errorf("the term is %d, %v", term, err)
		}
	})
}

func TestTheLogIsDeletedInPieces(t *testing.T) {
	for _, c := range []struct {
		name            string
		first, last     uint64 // of the log
		from, to        uint64
		want            [][2]uint64
		remains, latest uint64
	}{
		{"prefix", 5, 10_000, 5, 9000, [][2]uint64{{5, 4100}, {4101, 8196}, {8197, 9000}}, 9001, 10_000},
		{"suffix", 5, 10_000, 100, 10_000, [][2]uint64{{5905, 10_000}, {1809, 5904}, {100, 1808}}, 5, 99},
		{"all", 1, 5000, 1, 5000, [][2]uint64{{1, 4096}, {4097, 5000}}, 0, 0},
		{"one", 1, 5, 5, 5, [][2]uint64{{5, 5}}, 1, 4},
	} {
		f := &faultyStore{store: raft.NewInmemStore()}
		for i := c.first; i <= c.last; i++ {
			if err := f.StoreLogs([]*raft.Log{{Index: i}}); err != nil {
				t.Fatal(err)
			}
		}
		w := watch(f, time.Minute, func(err error) { t.Errorf("%s: fatal: %v", c.name, err) })
		if err := w.DeleteRange(c.from, c.to); err != nil || !reflect.DeepEqual(f.deleted, c.want) {
			t.Errorf("%s: deleted %v, want %v (%v)", c.name, f.deleted, c.want, err)
		}
		if first, _ := w.FirstIndex(); first != c.remains {
			t.Errorf("%s: the log begins at %d, want %d", c.name, first, c.remains)
		}
		if last, _ := w.LastIndex(); last != c.latest {
			t.Errorf("%s: the log ends at %d, want %d", c.name, last, c.latest)
		}
	}
}

// TestAGapInTheLogTakesNoTime: a follower that was away for long has its old entries and
// those after the snapshot that it got.
func TestAGapInTheLogTakesNoTime(t *testing.T) {
	disk, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(t.TempDir(), logFile), NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	if err := disk.StoreLogs([]*raft.Log{{Index: 1}, {Index: 2}, {Index: 100_000_000}, {Index: 100_000_001}}); err != nil {
		t.Fatal(err)
	}
	f := &faultyStore{store: disk}
	w := watch(f, time.Minute, func(err error) { t.Error(err) })
	if err := w.DeleteRange(1, 100_000_000); err != nil || len(f.deleted) != 2 {
		t.Errorf("deleted %v, %v", f.deleted, err)
	}
	if first, err := w.FirstIndex(); first != 100_000_001 || err != nil {
		t.Errorf("the log begins at %d, %v", first, err)
	}
}

// TestHowMuchLogIsKept: what others need stays, but no more than keepBytes.
func TestHowMuchLogIsKept(t *testing.T) {
	s := raft.NewInmemStore()
	w := watch(s, time.Minute, func(err error) { t.Error(err) })
	w.needed = func(uint64) uint64 { return 10 }
	entry := make([]byte, 1<<20) // the store keeps a reference
	store := func(from, to uint64) {
		for i := from; i <= to; i++ {
			if err := w.StoreLog(&raft.Log{Index: i, Data: entry}); err != nil {
				t.Fatal(err)
			}
		}
	}
	first := func(cut uint64) uint64 {
		if err := w.DeleteRange(1, cut); err != nil {
			t.Fatal(err)
		}
		i, err := w.FirstIndex()
		if err != nil {
			t.Fatal(err)
		}
		return i
	}
	store(1, 1000)
	if got := first(990); got != 10 {
		t.Errorf("with little log it begins at %d, want 10", got)
	}
	store(1001, 3000)
	if got, want := first(2990), uint64(3000-1024); got > want || got < want-2*markBytes>>20 {
		t.Errorf("with much log it begins at %d, want %d", got, want)
	}
	w.needed = func(to uint64) uint64 { return to }
	if got := first(2990); got != 2991 {
		t.Errorf("when nobody needs it, it begins at %d, want 2991", got)
	}
}

func TestANodeWithoutSpaceRefusesChanges(t *testing.T) {
	var free atomic.Uint64
	free.Store(10 << 30)
	n := mustOpen(t, "", func(c *Config) {
		c.InMemory, c.ServerID = true, "a" // so no check in the background overtakes those below
		c.diskUsage = func(string) (uint64, uint64, error) { return free.Load(), 100 << 30, nil }
	})
	leads(t, n)
	change := &meta.CreateDatabase{Name: "db"}
	free.Store(10 << 20)
	n.checkSpace()
	if _, err := n.Propose(t.Context(), change); !doriserr.Is(err, doriserr.NotAdmitted) || !strings.Contains(err.Error(), "10 MB free, and 256 MB must stay free") {
		t.Errorf("without space: %v", err)
	}
	free.Store(10 << 30)
	n.checkSpace()
	propose(t, n, change)
	mustClose(t, n)
}

func TestAFatalErrorSilencesTheNode(t *testing.T) {
	n := mustOpen(t, t.TempDir(), func(c *Config) { c.Fatal = func(error) {} })
	leads(t, n)
	n.fatal(errors.New("disk"))
	conn, err := net.Dial("tcp", n.cfg.Listener.Addr().String())
	if err == nil {
		conn.Close()
		t.Error("the transport still listens after a fatal error")
	}
	mustClose(t, n)
}

// TestANewLeaderKeepsTheLog: it does not know yet what the others have.
func TestANewLeaderKeepsTheLog(t *testing.T) {
	p, members := newProgress(), []raft.Server{{ID: "a"}}
	for _, led := range []time.Duration{0, 2 * keptFor} {
		p.begin()
		p.since = p.since.Add(-led)
		if first := p.needed(members, 100); (first == 1) != (led == 0) {
			t.Errorf("after %s it keeps the log from entry %d on", led, first)
		}
	}
}

func TestNoFileDescriptorsDoNotEndTheProcess(t *testing.T) {
	starved := &fs.PathError{Op: "open", Path: "raft.db", Err: syscall.EMFILE}
	w := watch(&faultyStore{store: raft.NewInmemStore(), err: starved}, time.Hour, func(err error) { t.Errorf("fatal: %v", err) })
	if err := w.StoreLogs([]*raft.Log{{Index: 1}}); !errors.Is(err, syscall.EMFILE) {
		t.Errorf("raft sees %v", err)
	}
}

// The test plays two leaders. The second one replaces entries of the first, while the follower's disk is full.
func TestAFollowerCatchesUpAfterATruncationOnAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &faultyStore{store: raft.NewInmemStore()}
		w := watch(f, time.Minute, func(err error) { t.Errorf("fatal: %v", err) })
		_, leader := raft.NewInmemTransportWithTimeout("leader", time.Minute)
		addr, transport := raft.NewInmemTransport("follower")
		leader.Connect(addr, transport)
		cfg := raft.DefaultConfig()
		cfg.LocalID, cfg.LogOutput = "follower", io.Discard
		follower, err := raft.NewRaft(cfg, &raft.MockFSM{}, w, raft.NewInmemStore(), raft.NewInmemSnapshotStore(), transport)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = follower.Shutdown().Error() }()
		send := func(term, after, afterTerm, last uint64) bool {
			r := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: cfg.ProtocolVersion}, Term: term, PrevLogEntry: after, PrevLogTerm: afterTerm}
			for i := after + 1; i <= last; i++ {
				r.Entries = append(r.Entries, &raft.Log{Index: i, Term: term, Type: raft.LogNoop})
			}
			var reply raft.AppendEntriesResponse
			return leader.AppendEntries("follower", addr, r, &reply) == nil && reply.Success
		}
		if !send(1, 0, 0, 5) {
			t.Fatal("the first entries are refused")
		}
		f.full.Store(3)
		if !slices.ContainsFunc(make([]int, 5), func(int) bool { return send(2, 2, 1, 4) }) || follower.LastIndex() != 4 {
			t.Errorf("the follower refuses the new entries, and takes %d for its last", follower.LastIndex())
		}
	})
}
