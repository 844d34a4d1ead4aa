package raftfsm

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/meta"
)

// syncs notes how much of a snapshot was written at each sync.
type syncs struct {
	at   []int
	size int
}

func (s *syncs) Write(b []byte) (int, error) { s.size += len(b); return len(b), nil }
func (s *syncs) Sync() error                 { s.at = append(s.at, s.size); return nil }
func (s *syncs) ID() string                  { return "" }
func (s *syncs) Close() error                { return nil }
func (s *syncs) Cancel() error               { return nil }

// TestSnapshotsAreSyncedInPieces: the log on the same disk never waits for more than
// one piece.
func TestSnapshotsAreSyncedInPieces(t *testing.T) {
	s := &syncs{}
	sink := &syncedSink{SnapshotSink: s, sync: s.Sync}
	for _, size := range []int{1, syncEvery - 2, 3 * syncEvery, 7} {
		if n, err := sink.Write(make([]byte, size)); n != size || err != nil {
			t.Fatalf("%d of %d bytes: %v", n, size, err)
		}
	}
	if want := []int{syncEvery, 2 * syncEvery, 3 * syncEvery, 4 * syncEvery}; !slices.Equal(s.at, want) {
		t.Errorf("synced at %v, want %v", s.at, want)
	}
}

func TestSnapshotsAreFiles(t *testing.T) {
	s, err := openSnapshots(t.TempDir(), &logWriter{logger: quiet()})
	if err != nil {
		t.Fatal(err)
	}
	_, trans := raft.NewInmemTransport("")
	want := bytes.Repeat([]byte("state"), syncEvery/4)
	sink, err := s.Create(1, 7, 2, raft.Configuration{}, 1, trans)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := sink.Write(want); err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
	meta, r, err := s.Open(sink.ID())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if got, err := io.ReadAll(r); meta.Index != 7 || !bytes.Equal(got, want) || err != nil {
		t.Errorf("%d bytes through index %d, %v", len(got), meta.Index, err)
	}
}

// damage changes a byte of the newest snapshot.
func damage(t *testing.T, dir string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "snapshots", "*", "state.bin"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%d snapshots, %v", len(files), err)
	}
	newest := slices.Max(files)
	b, err := os.ReadFile(newest)
	if err != nil {
		t.Fatal(err)
	}
	b[len(b)/2] ^= 0xff
	if err := os.WriteFile(newest, b, 0o600); err != nil {
		t.Fatal(err)
	}
}

// snapshotsOf takes some, with changes before each.
func snapshotsOf(t *testing.T, n *Node, count int) {
	t.Helper()
	for s := range count {
		for i := range 20 {
			propose(t, n, &meta.SetGlobalVar{Name: fmt.Sprintf("v%d_%d", s, i), Value: "x"})
		}
		if err := n.snapshot(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// TestTheLogIsBoundedInBytes, also that of earlier starts, and still reaches back to the snapshot
// before the last.
func TestTheLogIsBoundedInBytes(t *testing.T) {
	const entry, between = 1000, 20
	synctest.Test(t, func(t *testing.T) {
		memory := &Memory{Log: raft.NewInmemStore(), Snapshots: raft.NewInmemSnapshotStore()}
		for start := range 20 {
			_, tr := raft.NewInmemTransport("a")
			n, err := Open(Config{
				InMemory: true, Memory: memory, ServerID: "a", Transport: tr, Logger: quiet(), SnapshotBytes: between * entry,
				Fatal: func(err error) { t.Errorf("fatal: %v", err) },
			})
			if err != nil {
				t.Fatal(err)
			}
			if start == 0 {
				found(t, n, "c", "a")
			}
			leads(t, n)
			for range between / 2 {
				propose(t, n, &meta.SetGlobalVar{Name: "v", Value: strings.Repeat("x", entry)})
				synctest.Wait()
			}
			mustClose(t, n)
			first, _ := memory.Log.FirstIndex()
			last, _ := memory.Log.LastIndex()
			if kept := last + 1 - first; kept > 3*between || first > 1 && kept < between {
				t.Fatalf("after start %d the log has entries %d to %d", start, first, last)
			}
		}
	})
}

// TestADamagedSnapshotIsNamed when nothing else has what it had.
func TestADamagedSnapshotIsNamed(t *testing.T) {
	dir := t.TempDir()
	short := func(c *Config) { c.TrailingEntries = 1 }
	n := mustOpen(t, dir, short)
	leads(t, n)
	snapshotsOf(t, n, 3)
	n.snapshotCatalog.Store(n.AppliedIndex()) // the stop takes no further snapshot
	mustClose(t, n)
	damage(t, dir)
	if _, err := openDisk(t, dir, short); err == nil || !strings.Contains(err.Error(), "CRC mismatch") {
		t.Errorf("error %v", err)
	}
}

// TestADamagedSnapshotIsReplaced when another member needs it, which could not join otherwise.
func TestADamagedSnapshotIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		base := t.TempDir()
		open := func(id string) (*Node, *raft.InmemTransport) {
			_, tr := raft.NewInmemTransportWithTimeout(raft.ServerAddress(id), rpcTime)
			n, err := Open(Config{
				Dir: filepath.Join(base, id), ServerID: id, Transport: tr, Logger: quiet(), TrailingEntries: 1,
				Fatal: func(err error) { t.Errorf("fatal: %v", err) },
			})
			if err != nil {
				t.Fatal(err)
			}
			return n, tr
		}
		a, ta := open("a")
		defer mustClose(t, a)
		found(t, a, "c", "a")
		leads(t, a)
		snapshotsOf(t, a, 2)
		damage(t, filepath.Join(base, "a"))
		b, tb := open("b")
		defer mustClose(t, b)
		ta.Connect("b", tb)
		tb.Connect("a", ta)
		if err := a.AddNonvoter(t.Context(), "b"); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // virtual
		defer cancel()
		if err := b.WaitApplied(ctx, a.AppliedIndex()); err != nil {
			t.Errorf("the new member gets nothing: %v", err)
		}
	})
}
