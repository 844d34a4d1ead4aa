package storage_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/storage"
	"dorisgo/storage/clone"
	"dorisgo/storage/disk"
)

// twoRoots are engines over two roots, the first of which breaks when the
// breaker is on.
func twoRoots(mem vfs.FS) (storage.Options, *breaker) {
	b := &breaker{kind: errorfs.OpFileSyncData, path: "/r1/meta"}
	o := options(errorfs.Wrap(mem, errorfs.InjectorFunc(b.MaybeError)))
	o.Roots = []storage.Root{{Path: "/r1"}, {Path: "/r2"}}
	o.Replaceable = replaceable(11, 12, 13, 14, 15)
	return o, b
}

func replaceable(tabletIDs ...int64) func(context.Context) ([]int64, error) {
	return func(context.Context) ([]int64, error) { return slices.Sorted(slices.Values(tabletIDs)), nil }
}

// asReplica names the replica that a rowset is for.
func asReplica(rs storage.PendingRowset, id int64) storage.PendingRowset {
	rs.ReplicaID = id
	return rs
}

// loseRoot breaks the first root and waits until the engine continues without it.
func loseRoot(t *testing.T, e *storage.Engine, b *breaker) {
	t.Helper()
	b.on.Store(true)
	if err := e.WritePending(t.Context(), 900, 1, []storage.PendingRowset{rows(900, 900, 11, 0)}); err == nil {
		t.Fatal("a write to the broken root was acknowledged")
	}
	b.on.Store(false)
	if err := storage.AbandonRoots(t.Context(), e); err != nil {
		t.Fatal(err)
	}
}

// cloneTablet fills a tablet of e from another engine.
func cloneTablet(t *testing.T, e, from *storage.Engine, tablet, replicaID int64) {
	t.Helper()
	c, err := clone.Begin(t.Context(), e, part, 1, storage.TabletReplica{TabletID: tablet, ReplicaID: replicaID})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	s, err := clone.Open(t.Context(), from, part, tablet, c.Ends(), 2)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for i, rs := range s.Rowsets {
		r, err := s.Read(t.Context(), i)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(c.Add(t.Context(), rs, r), r.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.Finish(t.Context(), s.Keep, s.Through); err != nil {
		t.Fatal(err)
	}
}

func wantHole(t *testing.T, e *storage.Engine, tablet, replicaID, hole int64) {
	t.Helper()
	for _, r := range e.Replicas() {
		if r.TabletID == tablet {
			if r.ReplicaID != replicaID || r.Hole != hole {
				t.Errorf("tablet %d is replica %d with a hole at %d, want replica %d and %d", tablet, r.ReplicaID, r.Hole, replicaID, hole)
			}
			return
		}
	}
	t.Errorf("tablet %d is not reported", tablet)
}

// TestLoseRoot: with a root gone the others continue; its tablets are reported as
// lost, are made anew on another root, and when the root comes back the newer
// claim wins.
func TestLoseRoot(t *testing.T) {
	mem, other := vfs.NewMem(), vfs.NewMem()
	o, b := twoRoots(mem)
	e, peer := open(t, o), opened(t, options(other))
	// Tablets 11, 13 and 15 are on /r1, 12 and 14 on /r2.
	first := []storage.PendingRowset{
		asReplica(rows(1, 1, 11, 1), 111), asReplica(many(2, 1, 12, 0), 112), asReplica(many(3, 1, 13, 0), 113), asReplica(rows(4, 1, 14, 4), 114), asReplica(rows(5, 1, 15, 5), 115),
	}
	load(t, e, 2, 1, first...)
	load(t, peer, 2, 1, first...)
	if err := e.SyncPublished(t.Context()); err != nil {
		t.Fatal(err)
	}
	lost, kept := storage.Detached(e, 11), storage.Detached(e, 12)
	loseRoot(t, e, b)
	if !lost() || kept() {
		t.Errorf("detached: %t on the lost root, %t on the other", lost(), kept())
	}
	for _, tablet := range []int64{11, 13, 15} {
		wantHole(t, e, tablet, 100+tablet, 2)
	}
	if _, err := read(t.Context(), mem, e, 13, 2); err == nil || !strings.Contains(err.Error(), "storage root /r1 is out of service") {
		t.Errorf("read: %v", err)
	}
	wantRows(t, mem, e, 14, 2, 4)
	// The next version brings rows to a lost tablet, and to one that is not.
	second := []storage.PendingRowset{asReplica(rows(6, 2, 11, 6), 111), asReplica(rows(7, 2, 14, 7), 114)}
	write(t, e, 2, second...)
	load(t, peer, 3, 2, second...)
	holes, err := e.Publish(t.Context(), order(3, 2, second...))
	if err != nil || len(holes) != 1 || holes[0].TabletID != 11 || holes[0].Version != 2 {
		t.Fatalf("holes %v, %v", holes, err)
	}
	wantRows(t, mem, e, 14, 3, 4, 7)
	cloneTablet(t, e, peer, 11, 111)
	cloneTablet(t, e, peer, 13, 113)
	wantRows(t, mem, e, 11, 3, 1, 6)
	wantHole(t, e, 11, 111, 0)
	if err := e.Close(); err != nil && !errors.Is(err, errorfs.ErrInjected) {
		t.Errorf("close: %v", err)
	}

	// The root is back: what was made anew stays, and what was not is intact.
	for range 2 { // a second start finds nothing left to resolve
		e = open(t, o)
		if v := e.PublishedVersion(part); v != 3 {
			t.Errorf("published through %d", v)
		}
		wantRows(t, mem, e, 11, 3, 1, 6)
		wantRows(t, mem, e, 14, 3, 4, 7)
		wantRows(t, mem, e, 15, 3, 5)
		for _, tablet := range []int64{11, 13, 15} {
			wantHole(t, e, tablet, 100+tablet, 0)
		}
		if got, err := read(t.Context(), mem, e, 13, 3); err != nil || len(got) != 200 {
			t.Errorf("tablet 13: %d rows, %v", len(got), err)
		}
		if files := list(t, mem, "/r1/data/13"); len(files) != 0 {
			t.Errorf("files %v are left of what was lost", files)
		}
		if len(list(t, mem, "/r1/trash")) != 1 {
			t.Errorf("trash %v", list(t, mem, "/r1/trash"))
		}
		publish(t, e, order(3, 2, second...)) // a repeat
		closeEngine(t, e)
	}
	e = opened(t, o)
	load(t, e, 4, 3, asReplica(rows(8, 3, 11, 8), 111), asReplica(rows(9, 3, 15, 9), 115))
	wantRows(t, mem, e, 11, 4, 1, 6, 8)
	wantRows(t, mem, e, 15, 4, 5, 9)
}

// TestRootReturnsOlder: publishes that the root lost with its failure are holes
// when it comes back, since nobody may send them again.
func TestRootReturnsOlder(t *testing.T) {
	mem := vfs.NewCrashableMem()
	o, b := twoRoots(mem)
	e := open(t, o)
	load(t, e, 2, 1, asReplica(rows(1, 1, 11, 1), 111), asReplica(rows(2, 1, 12, 2), 112))
	if err := e.SyncPublished(t.Context()); err != nil {
		t.Fatal(err)
	}
	load(t, e, 3, 2, asReplica(rows(3, 2, 11, 3), 111), asReplica(rows(4, 2, 12, 4), 112))
	loseRoot(t, e, b)
	if err := e.SyncPublished(t.Context()); err != nil || e.DurableVersion(part) != 3 {
		t.Fatalf("durable through %d, %v", e.DurableVersion(part), err)
	}
	crashed := mem.CrashClone(vfs.CrashCloneCfg{})
	if err := e.Close(); err != nil && !errors.Is(err, errorfs.ErrInjected) {
		t.Errorf("close: %v", err)
	}
	o2, _ := twoRoots(crashed)
	e = opened(t, o2)
	wantHole(t, e, 11, 111, 3)
	wantHole(t, e, 12, 112, 0)
	wantRows(t, crashed, e, 12, 3, 2, 4)
	wantRows(t, crashed, e, 11, 2, 1)
}

// TestNewerReplicaWins: a root whose loss was accepted comes back with an older
// replica of a tablet that was made anew.
func TestNewerReplicaWins(t *testing.T) {
	mem := vfs.NewMem()
	o, _ := twoRoots(mem)
	e := open(t, o)
	load(t, e, 2, 1, asReplica(rows(1, 1, 11, 1), 111), asReplica(rows(2, 1, 12, 2), 112))
	lost := e.Roots()[0].UUID
	closeEngine(t, e)
	one := o
	one.Roots, one.Rand = o.Roots[1:], newRand(7)
	e = open(t, one)
	if err := e.GiveUp(t.Context(), []disk.UUID{lost}); err != nil {
		t.Fatal(err)
	}
	load(t, e, 3, 2, asReplica(rows(3, 2, 11, 3), 211), asReplica(rows(4, 2, 12, 4), 112))
	closeEngine(t, e)
	e = opened(t, o)
	if v := e.PublishedVersion(part); v != 3 {
		t.Errorf("published through %d", v)
	}
	wantHole(t, e, 11, 211, 0)
	wantRows(t, mem, e, 11, 3, 3)
	wantRows(t, mem, e, 12, 3, 2, 4)
}

// lostPublish has a root fail after version 3 was published on the other one only.
func lostPublish(t *testing.T, only bool) (e *storage.Engine, o storage.Options, orders []storage.Publish) {
	o, b := twoRoots(vfs.NewMem())
	o.Roots[0], o.Roots[1] = o.Roots[1], o.Roots[0] // a publish goes through them in order
	if only {
		o.Replaceable = replaceable(12)
	}
	e = open(t, o)
	for v := int64(2); v <= 3; v++ {
		rowsets := []storage.PendingRowset{asReplica(rows(10*v, v, 12, v), 112), asReplica(rows(10*v+1, v, 11, v), 111)}
		write(t, e, v, rowsets...)
		orders = append(orders, order(v, v, rowsets...))
	}
	publish(t, e, orders[0])
	noError(t, e.SyncPublished(t.Context()))
	noError(t, storage.PublishOnFirstRoot(e, orders[1]))
	loseRoot(t, e, b)
	return e, o, orders
}

// A version that reached only the sound root must not pass for one without rows on the other.
func TestAPublishThatAFailedRootMissed(t *testing.T) {
	e, o, _ := lostPublish(t, false)
	_ = e.Close() // the failed root has nothing to add
	e = opened(t, o)
	wantHole(t, e, 11, 111, 3)
}

// Nothing could rebuild a tablet's only replica, so its partition waits for the failed root.
func TestAnOnlyReplicaWaitsForItsRoot(t *testing.T) {
	e, o, orders := lostPublish(t, true)
	if err := e.WritePending(t.Context(), 9, 1, []storage.PendingRowset{asReplica(rows(90, 9, 11, 9), 111)}); !strings.Contains(fmt.Sprint(err), "until that disk is back") {
		t.Errorf("a write: %v", err)
	}
	other := rows(91, 9, 21, 9)
	other.PartitionID++
	write(t, e, 9, other)
	if _, err := e.Publish(t.Context(), orders[1]); err == nil || e.SyncPublished(t.Context()) != nil || e.DurableVersion(part) != 2 {
		t.Errorf("a publish: %v, durable through %d", err, e.DurableVersion(part))
	}
	_ = e.Close()
	e = opened(t, o)
	publish(t, e, orders[1])
	wantRows(t, o.FS, e, 11, 3, 2, 3)
	wantRows(t, o.FS, e, 12, 3, 2, 3)
}

// If the other replicas fail too before a clone has come, the returned copy is all that is left.
func TestAReturnedTabletWinsOverAnEmptyOne(t *testing.T) {
	for _, commits := range []bool{false, true} {
		mem := vfs.NewMem()
		o, b := twoRoots(mem)
		e := open(t, o)
		load(t, e, 2, 1, asReplica(rows(1, 1, 11, 1), 111), asReplica(rows(2, 1, 12, 2), 112))
		noError(t, e.SyncPublished(t.Context()))
		loseRoot(t, e, b)
		next, hole := asReplica(rows(3, 2, 11, 3), 111), int64(0)
		write(t, e, 2, next)
		if commits {
			_, err := e.Publish(t.Context(), order(3, 2, next))
			noError(t, err)
			hole = 3
		}
		_ = e.Close()
		e = opened(t, o)
		wantRows(t, mem, e, 11, 2, 1)
		wantHole(t, e, 11, 111, hole)
	}
}
