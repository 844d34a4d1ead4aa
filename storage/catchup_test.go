package storage_test

import (
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/clone"
	"dorisgo/storage/replica"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// upsertsOf is the rowset of a version for a UNIQUE tablet, with values that do not compress.
func upsertsOf(version, tablet, keys int64) storage.PendingRowset {
	rs, rng := rows(100*version+tablet, version, tablet), rand.New(rand.NewPCG(1, 1))
	rs.Columns = storagetest.UniqueColumns(false)
	b := block.New(value.Types(rs.Columns))
	for k := range keys {
		for i, v := range []int64{rng.Int64(), k, 0, 0} {
			b.Col(i).AppendInt64(v)
		}
		b.EndRow()
	}
	rs.Rows, rs.Data = keys, block.AppendEncoded(nil, b)
	rs.Bytes, rs.Checksum = int64(len(rs.Data)), rowset.Checksum(rs.Data)
	return rs
}

// withSlowPublishes opens an engine that takes so long to publish a rowset.
func withSlowPublishes(t *testing.T, d time.Duration) *storage.Engine {
	o := options(vfs.NewMem())
	o.InlineLimitBytes = 1
	o.WrapCodec = func(c rowio.Codec) rowio.Codec { return readHook{c, func() { time.Sleep(d) }} }
	e := opened(t, o)
	e.AllowKeyRuns()
	return e
}

func publishBehind(t *testing.T, e *storage.Engine, visible int64, rowsets ...storage.PendingRowset) {
	p := order(rowsets[0].TxnID, rowsets[0].TxnID, rowsets...)
	p.Visible = visible
	_, err := e.Publish(t.Context(), p)
	noError(t, err)
}

func TestWritersWaitForLatePublishes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const last, each = 5, 300 * time.Millisecond
		e := withSlowPublishes(t, each)
		for i, want := range []time.Duration{0, 2 * each, 5 * each, 0} {
			rs := upsertsOf(int64(i+2), 11, 2000)
			write(t, e, rs.TxnID, rs)
			publishBehind(t, e, last, rs)
			e.SlowDown(1, []storage.PendingRowset{rs})
			if wait, backlog := e.SlowDown(1, []storage.PendingRowset{rs}); wait != backlog || wait.Round(time.Millisecond) != want {
				t.Errorf("after version %d: a wait of %v, %v of it for the backlog; want %v", rs.TxnID, wait, backlog, want)
			}
			rs.PartitionID++
			if wait, _ := e.SlowDown(2, []storage.PendingRowset{rs}); wait != 0 {
				t.Errorf("another table waits %v", wait)
			}
		}
	})
}

// TestWritesDoNotWaitForAFill: they are answered, and slowed, while another tablet of their partition catches up.
func TestWritesDoNotWaitForAFill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const last = 6
		e := withSlowPublishes(t, time.Second)
		for v := int64(2); v <= last; v++ {
			both := []storage.PendingRowset{upsertsOf(v, 11, 10), upsertsOf(v, 12, 10)}
			if v > 2 {
				write(t, e, v, both...)
			}
			publishBehind(t, e, v, both...)
		}
		var fill sync.WaitGroup
		fill.Go(func() { write(t, e, 2, upsertsOf(2, 11, 10)) })
		time.Sleep(1500 * time.Millisecond)
		late := []storage.PendingRowset{upsertsOf(2, 12, 10)}
		write(t, e, 2, late...)
		wantReplica(t, e, 11, 0, 3, 2)
		if holed := e.IncompleteTablets(late); len(holed) != 1 || holed[0] != 12 {
			t.Errorf("tablets with holes: %v", holed)
		}
		e.SlowDown(1, late)
		if wait, _ := e.SlowDown(1, late); wait == 0 {
			t.Error("writers are not slowed")
		}
		fill.Wait()
		wantReplica(t, e, 11, 0, 0, last)
		wantReplica(t, e, 12, 0, 0, last)
	})
}

// TestWritersWaitForLateWrites: publishes come in time, and writes ever later.
func TestWritersWaitForLateWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := withSlowPublishes(t, 300*time.Millisecond)
		for v := int64(2); v < 8; v++ {
			publishBehind(t, e, v, upsertsOf(v, 11, 10))
			if v%2 == 1 {
				write(t, e, v/2+1, upsertsOf(v/2+1, 11, 10))
			}
		}
		next := []storage.PendingRowset{upsertsOf(8, 11, 10)}
		e.SlowDown(1, next)
		if wait, _ := e.SlowDown(1, next); wait == 0 || e.Stats().SlowedDown != wait {
			t.Errorf("a wait of %v, counted as %v", wait, e.Stats().SlowedDown)
		}
	})
}

// manyKeys make a tablet whose clone is estimated to take longer than lateStep.
const manyKeys, lateStep = 50_000, 70 * time.Millisecond

func TestAwaitCatchUp(t *testing.T) {
	const clones, atOnce, caughtUp, blocked = "a clone", "a clone at once", "caught up", "blocked"
	for name, c := range map[string]struct {
		keys, last, lost, jump int64
		added                  bool
		after                  time.Duration
		want                   string
	}{
		"late writes":            {keys: manyKeys, last: 8, want: caughtUp},
		"always late":            {keys: manyKeys, last: 880, want: blocked},
		"a later write is lost":  {keys: manyKeys, last: 8, lost: 6, want: clones},
		"an old hole":            {keys: manyKeys, last: 3, lost: 3, after: time.Minute, want: atOnce},
		"behind the publish log": {keys: manyKeys, jump: 100, want: atOnce},
		"a new replica":          {keys: manyKeys, last: 3, added: true, want: atOnce},
		"a small tablet":         {keys: 10, last: 3, want: atOnce},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e := opened(t, options(vfs.NewMem()))
				e.AllowKeyRuns()
				load(t, e, 2, 2, upsertsOf(2, 11, c.keys))
				_, err := e.Jump(t.Context(), part, c.jump, []storage.TabletReplica{{TabletID: 11}})
				noError(t, err)
				var writes sync.WaitGroup
				defer writes.Wait()
				for v := int64(3); v <= c.last; v++ {
					publishBehind(t, e, v, upsertsOf(v, 11, 0))
					if v != c.lost {
						writes.Go(func() {
							time.Sleep(time.Duration(v-2) * lateStep)
							write(t, e, v, upsertsOf(v, 11, 0))
						})
					}
				}
				time.Sleep(c.after)
				start, got := time.Now(), clones
				switch now, err := e.AwaitCatchUp(t.Context(), storage.TabletReplica{TabletID: 11, FromClone: c.added}, 3); {
				case doriserr.Is(err, doriserr.Blocked):
					got = blocked
				case err != nil || now != nil && now.Through != c.last:
					t.Errorf("%+v, %v", now, err)
				case now != nil:
					got = caughtUp
				case time.Since(start) == 0:
					got = atOnce
				}
				if got != c.want {
					t.Errorf("%s after %v, want %s", got, time.Since(start), c.want)
				}
			})
		})
	}
}

// TestAwaitCatchUpBehindAnotherTablet: the tablet has all its writes, and waits for its turn.
func TestAwaitCatchUpBehindAnotherTablet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := withSlowPublishes(t, time.Second)
		load(t, e, 2, 2, upsertsOf(2, 12, manyKeys))
		both := []storage.PendingRowset{upsertsOf(3, 11, 10), upsertsOf(3, 12, 10)}
		publishBehind(t, e, 3, both...)
		var fill sync.WaitGroup
		defer fill.Wait()
		fill.Go(func() { write(t, e, 3, both...) })
		if now, err := e.AwaitCatchUp(t.Context(), storage.TabletReplica{TabletID: 12}, 3); now == nil {
			t.Errorf("it would be cloned: %v", err)
		}
	})
}

func TestAbandonedCloneLeavesNoRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from, to := newUnique(t, vfs.NewMem(), 2, 12), newUnique(t, vfs.NewMem(), 2, 12)
		from.runs, to.runs = true, true
		defer from.start().stop()
		defer to.start().stop()
		from.load(2, 12)
		from.mergeKeys()
		c, err := clone.Begin(t.Context(), to.Engine, part, 0, storage.TabletReplica{TabletID: uniqueTablet, FromClone: true})
		noError(t, err)
		src, err := clone.Open(t.Context(), from.Engine, part, uniqueTablet, c.Ends(), 12)
		noError(t, err)
		defer src.Close()
		noError(t, fetch(t.Context(), src, c))
		arrived := to.runFiles()
		to.inBackground(func() { noError(t, c.Close()) })
		if left := to.runFiles(); len(arrived) != 1 || len(left) > 0 || storage.HasIndex(to.Engine) {
			t.Errorf("%v arrived, and %v is left", arrived, left)
		}
	})
}

func TestAHoleFromBeforeTheStartIsClonedAtOnce(t *testing.T) {
	effort.Needs(t, effort.Usual) // under the race detector, Pebble takes very long to flush so many keys
	synctest.Test(t, func(t *testing.T) {
		o := options(vfs.NewMem())
		e := open(t, o)
		load(t, e, 2, 2, upsertsOf(2, 11, manyKeys))
		publishBehind(t, e, 3, upsertsOf(3, 11, 10))
		closeEngine(t, e)
		e = opened(t, o)
		wantReplica(t, e, 11, 0, 3, 2)
		start := time.Now()
		if now, err := e.AwaitCatchUp(t.Context(), storage.TabletReplica{TabletID: 11}, 3); now != nil || err != nil || time.Since(start) > 0 {
			t.Errorf("after %v: %+v, %v", time.Since(start), now, err)
		}
	})
}

func TestAReplicaOnALostRootHasNotCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, b := twoRoots(vfs.NewMem())
		e := open(t, o)
		defer e.Close()
		e.AllowKeyRuns()
		load(t, e, 2, 2, asReplica(upsertsOf(2, 11, 2*manyKeys), 111), asReplica(upsertsOf(2, 12, 10), 112))
		var now *replica.Info
		var wg sync.WaitGroup
		wg.Go(func() { now, _ = e.AwaitCatchUp(t.Context(), storage.TabletReplica{TabletID: 11, ReplicaID: 111}, 3) })
		synctest.Wait()
		loseRoot(t, e, b)
		holes, err := e.Publish(t.Context(), order(3, 3, asReplica(upsertsOf(3, 11, 10), 111)))
		noError(t, err)
		wg.Wait()
		if now != nil {
			t.Errorf("publish said %+v; the clone order is then answered with %+v", holes, *now)
		}
	})
}

// Tablet 12 waits for a clone. Tablet 11 keeps up: each order has two small commits, and ends at the visible version.
func TestAHoleAloneSlowsNoWriter(t *testing.T) {
	for _, holed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			e := withSlowPublishes(t, 10*time.Millisecond)
			for v := int64(2); v < 122; v++ {
				both := []storage.PendingRowset{upsertsOf(v, 11, 10), upsertsOf(v, 12, 10)}
				if holed && v == 2 {
					write(t, e, v, both[0])
				} else {
					write(t, e, v, both...)
				}
				publishBehind(t, e, v|1, both...)
				time.Sleep(time.Duration(v&1) * time.Second)
			}
			big := []storage.PendingRowset{upsertsOf(200, 11, 10000)}
			first, _ := e.SlowDown(1, big)
			if wait, _ := e.SlowDown(1, big); wait > first+time.Second {
				t.Errorf("holed=%t: 10,000 rows wait %v (compaction alone: %v)", holed, wait, first)
			}
		})
	}
}
