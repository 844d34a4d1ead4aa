package groupcommit

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/groupcommit/witness"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/test/effort"
)

// powerCut is two holders at one moment.
type powerCut struct {
	at    string
	disks [2]*vfs.MemFS
	fsm   *fsm
	acked []int64
}

// recordPowerCuts loads rows, and notes the world before each file operation of either holder,
// each message and each call, and after each call.
func recordPowerCuts(t *testing.T, seed uint64) (cuts []powerCut) {
	twoHolders(t, func(t *testing.T, c *cluster, a, _ *machine) {
		rng := rand.New(rand.NewPCG(seed, 2))
		var mu sync.Mutex
		var acked []int64
		record := func(at string) error {
			mu.Lock()
			defer mu.Unlock()
			cut := powerCut{at: at, acked: slices.Clone(acked)}
			// Nothing is decided meanwhile: every call waits for mu before it returns.
			cut.fsm = c.copy(t)
			for i, m := range c.holders {
				cut.disks[i] = m.disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50 * rng.IntN(3), RNG: rng})
			}
			cuts = append(cuts, cut)
			return nil
		}
		for _, m := range c.holders {
			set(&m.onDisk, func(op errorfs.Op) error {
				if op.Kind.ReadOrWrite() == errorfs.OpIsRead {
					return nil
				}
				return record(fmt.Sprintf("%s before operation %d on %s", m.name, op.Kind, op.Path))
			})
			set(&m.onCall, func(op string) error { return record(m.name + " before " + op) })
			set(&m.onReply, func(op string) error { return record(m.name + " after " + op) })
		}
		set(&c.onSend, func(from *machine, kind witness.Kind) bool {
			return record(fmt.Sprintf("%s before message %d", from.name, kind)) == nil
		})
		for row := int64(0); row < 40; row += 10 {
			a.mustAdd(newLoad(twoCopies(1), true, row, 2))
			mu.Lock()
			acked = append(acked, row, row+1)
			mu.Unlock()
			time.Sleep(400 * time.Millisecond)
		}
		time.Sleep(20 * time.Second)
	})
	return cuts
}

// TestCrashOfAHolderAtEveryFileOperation: both holders lose power, and at most one its disk. The
// first to return commits every acknowledged row alone, once, and nothing is left after the other has.
func TestCrashOfAHolderAtEveryFileOperation(t *testing.T) {
	const seed = 20241226
	cuts := recordPowerCuts(t, seed)
	t.Logf("seed %d, %d moments", seed, len(cuts))
	for i := range 4 * len(cuts) {
		cut, first, destroyed := cuts[i/4], i%2, i%4 >= 2
		bubble(t, func(t *testing.T) {
			c := &cluster{fsm: cut.fsm.copy(t)}
			defer c.end()
			for i, name := range []string{"a", "b"} {
				c.holders = append(c.holders, &machine{c: c, name: name, host: name, disk: cut.disks[i].CrashClone(vfs.CrashCloneCfg{})})
			}
			other := c.holders[1-first]
			if destroyed {
				other.disk = vfs.NewCrashableMem()
			}
			away := c.state.BackendByUUID(other.name)
			c.do(&meta.SetBackendAlive{ID: away.ID, BootEpoch: away.BootEpoch})
			c.holders[first].start()
			time.Sleep(askEvery)
			synctest.Wait()
			rows := c.visible(1)
			for _, row := range slices.Concat(cut.acked, rows) {
				if !slices.Contains(rows, row) || !slices.Contains(rows, row^1) {
					t.Errorf("row %d is lost, or half of its load: %v", row, rows)
				}
			}
			c.settle()
			wantRows(t, c.fsm, 1, rows...)
		})
		if t.Failed() {
			t.Fatalf("power cut of %s; holder %d returns first, the other's disk is destroyed: %t", cut.at, first, destroyed)
		}
	}
}

// TestRandomHolders is TestRandomFaults for three backends that are each other's witnesses.
// Messages are late, connections break, and backends crash or only seem dead; once a disk is
// destroyed. Some loads have tokens, and are repeated anywhere until they succeed.
func TestRandomHolders(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+effort.Pick(2, 4, *seeds); seed++ {
		bubble(t, func(t *testing.T) { randomHolders(t, seed) })
		if t.Failed() {
			t.Fatalf("go test -run RandomHolders -first-seed %d -seeds 1", seed)
		}
	}
}

func (r *randomRun) pick(c *cluster) *machine {
	r.mu.Lock()
	defer r.mu.Unlock()
	return c.holders[r.rng.IntN(len(c.holders))]
}

func (r *randomRun) disturb(c *cluster) {
	set(&c.onSend, func(*machine, witness.Kind) bool {
		r.pause(10 * time.Millisecond)
		return true
	})
	for _, m := range c.holders {
		set(&m.onDisk, func(op errorfs.Op) error {
			if (op.Kind == errorfs.OpFileWriteAt || op.Kind == errorfs.OpFileSyncData || op.Kind == errorfs.OpRemove) && r.chance(1) {
				return syscall.EIO
			}
			return nil
		})
		set(&m.onCall, func(op string) error { return r.fault(op, op == "Write") })
		set(&m.onReply, func(op string) error {
			if op != "Write" && r.chance(15) {
				return errBroken
			}
			return nil
		})
	}
}

func randomHolders(t *testing.T, seed uint64) {
	r := &randomRun{t: t, rng: rand.New(rand.NewPCG(seed, 9))}
	c := newCluster(t, "h1", "h2", "h3")
	defer c.end()
	r.disturb(c)
	var wg sync.WaitGroup
	for client := range int64(6) {
		wg.Go(func() { r.roamer(c, client) })
	}
	for round := range 8 {
		r.pause(4 * time.Second)
		m := r.pick(c)
		switch {
		case round == 4:
			m.destroy()
		case r.chance(30):
			m.crash()
		case r.chance(40):
			m.disconnect(false)
		}
		if r.chance(70) {
			m.countAs(false)
		}
		if r.pause(3 * time.Second); m.running() == nil {
			m.start()
		}
		m.countAs(true)
	}
	wg.Wait()
	r.calm.Store(true)
	c.settle()
	rows := append(c.visible(1), c.visible(2)...)
	for _, row := range r.ok {
		if !slices.Contains(rows, row) {
			t.Errorf("row %d was acknowledged and is lost", row)
		}
	}
	for _, row := range r.failed {
		if slices.Contains(rows, row) {
			t.Errorf("row %d was told to have failed and is there", row)
		}
	}
	if len(r.ok) < 50 {
		t.Errorf("only %d loads succeeded", len(r.ok))
	}
}

// roamer sends loads to any backend. Odd clients write an ordered table, and have tokens.
func (r *randomRun) roamer(c *cluster, client int64) {
	tb := twoCopies(1 + client%2)
	if client%2 == 1 {
		tb.Keys = meta.UniqueKeys
	}
	for row := client * 1000; row < client*1000+40; row++ {
		l := newLoad(tb, true, row, 1)
		if client%2 == 1 {
			l.Token = txn.Token{Key: uint64(row)}
		}
		for range 3 {
			r.pause(time.Second)
			n := r.pick(c).running()
			if n == nil {
				continue
			}
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			_, err := n.Add(ctx, l)
			cancel()
			if err == nil || l.Token.Key == 0 {
				r.told(row, err)
				break
			}
		}
	}
}
