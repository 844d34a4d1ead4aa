package locks

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// cluster is a State that frontends reach over links that can be cut.
type cluster struct {
	t  *testing.T
	wg sync.WaitGroup

	mu    sync.Mutex
	state *meta.State
	cut   map[string]bool
	// late are the commands that were sent over a cut link. They arrive when it is mended.
	late   []meta.Command
	killed map[uint32]bool
	depose context.CancelFunc
}

func simulate(t *testing.T, test func(t *testing.T, c *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, state: meta.New(), cut: map[string]bool{}, killed: map[uint32]bool{}, depose: func() {}}
		t.Cleanup(c.wg.Wait)
		if _, err := c.Propose(t.Context(), &meta.RaiseFeatureLevel{Level: meta.FeatureLevel}); err != nil {
			t.Fatal(err)
		}
		c.elect()
		test(t, c)
	})
}

func (c *cluster) View(f func(*meta.State)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f(c.state)
}

func (c *cluster) Propose(_ context.Context, cmd meta.Command) (res meta.Result, err error) {
	c.View(func(st *meta.State) { res, err = st.Apply(st.Index()+1, cmd) })
	return res, err
}

// elect replaces the leader with one that knows nothing but the State.
func (c *cluster) elect() {
	c.depose()
	var term context.Context
	term, c.depose = context.WithCancel(c.t.Context())
	c.wg.Go(func() { Expire(term, c, slog.New(slog.DiscardHandler)) })
}

func (c *cluster) setCut(frontend string, cut bool) {
	c.View(func(st *meta.State) {
		c.cut[frontend] = cut
		for _, cmd := range c.late {
			st.Apply(st.Index()+1, cmd)
		}
		c.late = nil
	})
}

func (c *cluster) wasKilled(connection uint32) (killed bool) {
	c.View(func(*meta.State) { killed = c.killed[connection] })
	return killed
}

// table returns that of a frontend, which does not run yet.
func (c *cluster) table(id string) *Table {
	return New(Config{
		Frontend: id, View: c.View, Logger: slog.New(slog.DiscardHandler),
		CatchUp: func(context.Context) error { return nil },
		Kill:    func(connection uint32) { c.View(func(*meta.State) { c.killed[connection] = true }) },
		Change: func(ctx context.Context, cmd meta.Command) (meta.Result, error) {
			for first := true; ctx.Err() == nil; first = false {
				var cut bool
				c.View(func(*meta.State) {
					cut = c.cut[id]
					if cut && first {
						c.late = append(c.late, cmd)
					}
				})
				if !cut {
					return c.Propose(ctx, cmd)
				}
				select {
				case <-ctx.Done():
				case <-time.After(time.Second):
				}
			}
			return meta.Result{}, ctx.Err()
		},
	})
}

func (c *cluster) frontend(id string) *Table {
	table := c.table(id)
	c.wg.Go(func() { table.Run(c.t.Context()) })
	return table
}

func get(t *testing.T, o *Owner, name Name, wait time.Duration, want bool) {
	t.Helper()
	if got, err := o.Get(t.Context(), "u", name, wait); got != want || err != nil {
		t.Errorf("connection %d asks for %s: %v, %v; want %v", o.connection, name, got, err, want)
	}
}

func TestWaitersAreServedInOrder(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		tables := []*Table{c.frontend("a"), c.frontend("b")}
		first := tables[0].NewOwner(1)
		get(t, &first, "x", 0, true)
		get(t, &first, "x", 0, true)
		served := make(chan uint32, 4)
		for id := uint32(2); id < 6; id++ {
			c.wg.Go(func() {
				o := tables[id%2].NewOwner(id)
				get(t, &o, "x", time.Hour, true)
				served <- id
				o.ReleaseAll()
			})
			synctest.Wait()
		}
		first.Release("x")
		hasty, start := tables[1].NewOwner(9), time.Now()
		get(t, &hasty, "x", time.Minute, false) // outlasts several leases
		if waited := time.Since(start); waited < time.Minute || waited > time.Minute+time.Second {
			t.Errorf("a wait of a minute took %s", waited)
		}
		first.Release("x")
		for want := uint32(2); want < 6; want++ {
			if got := <-served; got != want {
				t.Errorf("connection %d was served in the turn of %d", got, want)
			}
		}
	})
}

func TestADeadlockHasOneVictim(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		a := c.frontend("a")
		owners, names := []Owner{a.NewOwner(1), c.frontend("b").NewOwner(2), a.NewOwner(3)}, []Name{"x", "y", "z"}
		for i, name := range names {
			get(t, &owners[i], name, 0, true)
		}
		var others sync.WaitGroup
		for i := range 2 {
			others.Go(func() {
				get(t, &owners[i], names[i+1], time.Minute, true)
				owners[i].ReleaseAll()
			})
		}
		synctest.Wait()
		if _, err := owners[2].Get(t.Context(), "u", "x", time.Minute); !doriserr.Is(err, doriserr.LockDeadlock) {
			t.Errorf("the request that closes the cycle: %v", err)
		}
		owners[2].ReleaseAll()
		others.Wait()
	})
}

// A frontend that is paused, or dead, closes no connection.
func TestASilentFrontendLosesItsLocks(t *testing.T) {
	simulate(t, func(t *testing.T, c *cluster) {
		a := c.table("a")
		running, pause := context.WithCancel(t.Context())
		c.wg.Go(func() { a.Run(running) })
		holder, rival := a.NewOwner(1), c.frontend("b").NewOwner(2)
		get(t, &holder, "x", 0, true)
		pause()
		get(t, &rival, "x", lease, false)
		if err := holder.Check(); err == nil || !c.wasKilled(1) {
			t.Errorf("a statement may run after the lease: %v", err)
		}
		get(t, &rival, "x", expireAfter-lease+2*time.Second, true)
	})
}

func TestLimits(t *testing.T) {
	for text, valid := range map[string]bool{"": false, "\xff": false, strings.Repeat("é", maxName): true, strings.Repeat("a", maxName+1): false} {
		if _, err := ParseName(text); (err == nil) != valid {
			t.Errorf("the name %q: %v", text, err)
		}
	}
	simulate(t, func(t *testing.T, c *cluster) {
		a := c.frontend("a")
		o := a.NewOwner(1)
		for i := range maxHeld {
			get(t, &o, Name(fmt.Sprint(i)), 0, true)
		}
		if _, err := o.Get(t.Context(), "u", "x", 0); !doriserr.Is(err, doriserr.ExceededLimit) {
			t.Errorf("too many locks of a connection: %v", err)
		}
		second, third := a.NewOwner(2), a.NewOwner(3)
		for i := maxHeld; i < maxUserRequests; i++ {
			get(t, &second, Name(fmt.Sprint(i)), 0, true)
		}
		if _, err := third.Get(t.Context(), "u", "x", 0); !doriserr.Is(err, doriserr.ExceededLimit) {
			t.Errorf("too many locks of a user: %v", err)
		}
		if got, err := third.Get(t.Context(), "other", "x", 0); !got {
			t.Errorf("another user gets no lock: %v", err)
		}
		o.Release("0")
		get(t, &third, "y", 0, true)
		b := c.table("b")
		for i := range maxRequests + 1 {
			if _, err := b.add(uint32(i), fmt.Sprint(i/maxUserRequests), "x", time.Now()); doriserr.Is(err, doriserr.ExceededLimit) != (i == maxRequests) {
				t.Fatalf("request %d of a frontend: %v", i, err)
			}
		}
	})
}

// Connections compete for a lock while links are cut, commands arrive late, waits are cancelled and leaders change.
func TestOneHolderAtATime(t *testing.T) {
	for seed := range uint64(2) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			simulate(t, func(t *testing.T, c *cluster) { compete(t, c, seed) })
		})
	}
}

func compete(t *testing.T, c *cluster, seed uint64) {
	ids, end := []string{"a", "b", "c"}, time.Now().Add(6*time.Minute)
	var clients sync.WaitGroup
	var holder, turns uint32 // guarded by c.mu
	for i, id := range ids {
		table := c.frontend(id)
		clients.Go(func() {
			r := rand.New(rand.NewPCG(seed, uint64(i)))
			for connection := uint32(i+1) << 24; time.Now().Before(end); connection++ {
				o := table.NewOwner(connection)
				ctx, cancel := context.WithTimeout(t.Context(), time.Duration(1+r.IntN(60))*time.Second)
				got, err := o.Get(ctx, "u", "x", time.Duration(1+r.IntN(40))*time.Second)
				cancel()
				if err != nil && !errors.Is(err, errLost) && !errors.Is(err, context.DeadlineExceeded) {
					t.Error(err)
				}
				if !got {
					continue
				}
				c.View(func(*meta.State) {
					if holder != 0 && !c.killed[holder] {
						t.Errorf("connections %d and %d hold the lock", holder, connection)
					}
					holder, turns = connection, turns+1
				})
				time.Sleep(time.Duration(r.IntN(40)) * time.Second)
				c.View(func(*meta.State) {
					if holder == connection {
						holder = 0
					}
				})
				o.ReleaseAll()
			}
		})
	}
	for r := rand.New(rand.NewPCG(seed, 9)); time.Now().Before(end); {
		id := ids[r.IntN(len(ids))]
		c.setCut(id, true)
		time.Sleep(time.Duration(r.IntN(40)) * time.Second)
		if r.IntN(2) == 0 {
			c.elect()
		}
		c.setCut(id, false)
	}
	clients.Wait()
	time.Sleep(2 * expireAfter)
	c.View(func(st *meta.State) {
		if left := st.NamedLocks().Requests; len(left) > 0 || turns < 5 {
			t.Errorf("after %d turns, these requests are left: %v", turns, left)
		}
	})
}
