package member

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/test/effort"
)

// TestFounding: some frontends start in any order, and are stopped and started at any
// moment. In the end all belong to one cluster, which was founded once.
func TestFounding(t *testing.T) {
	for seed := range effort.Pick[uint64](3, 8, 40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, seed)
				w.slow.Store(true)
				size := []int{1, 3, 5}[w.rng.IntN(3)]
				fes := w.frontends(size, size)
				founded := map[string]bool{}
				watch := func() {
					for _, f := range fes {
						if f.Members != nil && f.node.Membership().Member {
							founded[f.node.Membership().Cluster] = true
						}
					}
				}
				for range w.rng.IntN(40) {
					f := fes[w.rng.IntN(size)]
					if f.Members != nil {
						f.stop()
					} else {
						f.start()
					}
					time.Sleep(time.Duration(w.rng.IntN(700)) * time.Millisecond) // virtual
					watch()
				}
				for _, f := range fes {
					if f.Members == nil {
						f.start()
					}
				}
				w.until("one cluster of all", func() bool {
					watch()
					return w.voters() == size
				})
				for _, f := range fes {
					if err := <-f.entered; err != nil {
						t.Errorf("%s: %v", f.name, err)
					}
				}
				if len(founded) != 1 {
					t.Errorf("clusters were founded: %v", founded)
				}
			})
		})
	}
}

// TestNobodyFounds: the reasons for which blank frontends wait or give up.
func TestNobodyFounds(t *testing.T) {
	for name, c := range map[string]struct {
		begin func(w *world) *frontend
		why   string
	}{
		"one is missing": {func(w *world) *frontend {
			f := w.frontends(3, 3)
			f[1].start()
			return f[0]
		}, "not all frontends answer: fe2:1: connection refused"},
		"a name is not known": {func(w *world) *frontend {
			return w.frontend("a", 2, "a:1", "b:1")
		}, "lookup b: no such host"},
		"they expect different numbers": {func(w *world) *frontend {
			w.frontend("a", 3, "b:1").start()
			return w.frontend("b", 2, "a:1")
		}, "frontend a:1 expects 3 frontends and this one 2"},
		"each expects another number": {func(w *world) *frontend {
			w.frontend("a", 1, "b:1", "c:1").start()
			w.frontend("b", 2, "a:1", "c:1").start()
			return w.frontend("c", 3, "a:1", "b:1")
		}, "set frontends and frontends_expected alike"},
		"too many": {func(w *world) *frontend {
			f := w.frontends(3, 2)
			f[1].start()
			f[2].start()
			return f[0]
		}, "3 frontends are here, and frontends_expected is 2"},
		"backends of a cluster are around": {func(w *world) *frontend {
			f := w.frontend("a", 1)
			f.heard = func() ([]string, string) { return nil, "old" }
			return f
		}, "nodes of cluster old are here and none of its frontends"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, 0)
				f := c.begin(w)
				f.start()
				time.Sleep(10 * time.Second) // virtual
				why, err := f.step(t.Context(), time.Hour)
				if err != nil || !strings.Contains(why, c.why) {
					t.Errorf("it waits for %q, %v; want %q", why, err, c.why)
				}
				for range 20 { // each new reason is logged
					if again, _ := f.step(t.Context(), time.Hour); again != why {
						t.Fatalf("it waits for %q, and then for %q", why, again)
					}
				}
				if is := f.node.Membership(); is.Cluster != "" {
					t.Errorf("it belongs to a cluster: %+v", is)
				}
			})
		})
	}
}

// TestAPromiseStands until its founder itself says that it founds that cluster no longer:
// it may have begun it, with this frontend in its majority.
func TestAPromiseStands(t *testing.T) {
	for _, c := range []struct {
		founder string
		change  func(t *testing.T, a *frontend)
		stands  bool
	}{
		{"founds it", func(*testing.T, *frontend) {}, true},
		{"is away", func(_ *testing.T, a *frontend) { a.stop() }, true},
		{"has lost its directory", func(t *testing.T, a *frontend) {
			a.stop()
			a.id = "another"
			if err := os.RemoveAll(filepath.Join(a.w.dir, a.name)); err != nil {
				t.Fatal(err)
			}
			a.start()
		}, true},
		{"gave up", func(t *testing.T, a *frontend) {
			if err := a.node.Retract("c"); err != nil {
				t.Fatal(err)
			}
		}, false},
		{"founds the next one", func(t *testing.T, a *frontend) {
			if err := a.node.Promise("d", a.id); err != nil {
				t.Fatal(err)
			}
		}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, 0)
			a, b := w.frontend("a", 3, "b:1"), w.frontend("b", 3, "a:1") // too few to found one
			a.idle = true
			a.start()
			b.start()
			for _, f := range []*frontend{a, b} {
				if err := f.node.Promise("c", a.id); err != nil {
					t.Fatal(err)
				}
			}
			c.change(t, a)
			time.Sleep(10 * time.Second) // virtual
			if is := b.node.Membership(); (is.Cluster == "c") != c.stands {
				t.Errorf("the founder %s, and who is promised to it is %+v", c.founder, is)
			}
		})
	}
}

func TestTwoClustersAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		for _, name := range []string{"a", "b"} {
			f := w.frontend(name, 1)
			f.start()
			<-f.entered
		}
		c := w.frontend("c", 1, "a:1", "b:1")
		c.start()
		if err := <-c.entered; err == nil || !strings.Contains(err.Error(), "frontends of several clusters answer, a:1 of cluster ") || !strings.Contains(err.Error(), " and b:1 of cluster ") {
			t.Errorf("it enters with %v", err)
		}
	})
}

// TestOneBecomesThree: the second frontend does not vote before the third can, since two
// voters survive no failure.
func TestOneBecomesThree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		for i, name := range []string{"a", "b", "c", "d"} {
			f := w.frontend(name, 1, "a:1")
			f.start()
			if err := <-f.entered; err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Minute) // virtual
			if want := []int{1, 1, 3, 3}[i]; w.voters() != want {
				t.Errorf("%d voters among %d frontends, want %d", w.voters(), i+1, want)
			}
		}
		o := w.frontend("o", 1, "a:1")
		o.observer = true
		o.start()
		<-o.entered
		time.Sleep(time.Minute) // virtual
		if w.voters() != 3 {
			t.Errorf("an observer made %d voters", w.voters())
		}
	})
}

// TestALostDirectory: a frontend that comes back without its directory is a new member,
// and takes the place of the old one, which never votes again.
func TestALostDirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		fes := w.frontends(3, 3)
		for _, f := range fes {
			f.start()
		}
		w.until("one cluster", func() bool { return w.voters() == 3 && fes[1].registered() && fes[2].registered() })
		old := fes[2].id
		fes[2].stop()
		fes[2].id = ""
		if err := os.RemoveAll(filepath.Join(w.dir, "fe2")); err != nil {
			t.Fatal(err)
		}
		fes[2].start()
		if err := <-fes[2].entered; err != nil {
			t.Fatal(err)
		}
		looks := 0
		w.until("three voters with the new one", func() bool {
			if looks++; looks%200 == 0 { // leadership moves every 20 s
				for _, f := range fes {
					if err := f.node.HandOver(t.Context()); err != nil {
						t.Log(err)
					}
				}
			}
			members := fes[0].node.Members()
			found := 0
			for _, m := range members {
				if m.Voter && m.ID != old {
					found++
				}
			}
			return found == 3 && len(members) == 3
		})
	})
}

// TestASecondLoss: ten seconds after a frontend came back without its directory the cluster
// survives the next loss, although nobody can know yet that the old one is gone for good.
func TestASecondLoss(t *testing.T) {
	for next := range 2 {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, 0)
			fes := w.frontends(3, 3)
			for _, f := range fes {
				f.start()
			}
			w.until("one cluster", func() bool {
				return w.voters() == 3 && fes[0].registered() && fes[1].registered() && fes[2].registered()
			})
			time.Sleep(time.Minute) // virtual
			fes[2].stop()
			fes[2].id = ""
			if err := os.RemoveAll(filepath.Join(w.dir, "fe2")); err != nil {
				t.Fatal(err)
			}
			fes[2].start()
			if err := <-fes[2].entered; err != nil {
				t.Fatal(err)
			}
			w.until("the new one is known", fes[2].registered)
			time.Sleep(10 * time.Second) // virtual
			fes[next].stop()
			time.Sleep(10 * time.Second) // virtual
			if w.voters() == 0 {
				t.Errorf("nobody leads without fe%d:\n%s", next, w)
			}
		})
	}
}

// registered has the frontend make itself known as fe.Node does.
func (f *frontend) registered() bool {
	for _, o := range f.w.all {
		if o.Members == nil {
			continue
		}
		if _, ok := o.node.Ready(); ok {
			c := &meta.RegisterFrontend{Frontend: f.cfg.Self}
			c.Frontend.BootEpoch = f.node.BootEpoch()
			_, err := o.node.Propose(f.w.t.Context(), c)
			return err == nil
		}
	}
	return false
}

// TestADroppedFrontend leaves raft's members, learns of it although it was away, and
// does not start again.
func TestADroppedFrontend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		fes := w.frontends(3, 3)
		for _, f := range fes {
			f.start()
		}
		w.until("one cluster", func() bool { return w.voters() == 3 && fes[2].registered() })
		fes[2].stop()
		w.until("the drop", func() bool {
			for _, f := range fes[:2] {
				if _, err := f.node.Propose(t.Context(), &meta.DropFrontend{ID: fes[2].id}); err == nil {
					return true
				}
			}
			return false
		})
		w.until("two voters", func() bool { return w.voters() == 2 })
		fes[2].start()
		if err := soon(fes[2].left); err == nil || !strings.Contains(err.Error(), "was dropped from its cluster") {
			t.Errorf("the dropped frontend leaves with %v", err)
		}
		if err := soon(fes[2].fatal); !strings.Contains(err.Error(), "was dropped from its cluster") {
			t.Errorf("the dropped frontend takes part in raft: %v", err)
		}
	})
}

// TestAllButOneAreDropped: a frontend that was dropped stays until raft does without it, or
// those that are left would have no majority to remove it.
func TestAllButOneAreDropped(t *testing.T) {
	for seed := range uint64(5) {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, seed)
			fes := w.frontends(3, 3)
			for _, f := range fes {
				f.start()
				time.Sleep(time.Duration(w.rng.IntN(1000)) * time.Millisecond) // virtual
			}
			w.until("one cluster", func() bool {
				return w.voters() == 3 && fes[0].registered() && fes[1].registered() && fes[2].registered()
			})
			leader := fes[slices.IndexFunc(fes, func(f *frontend) bool { _, ok := f.node.Ready(); return ok })]
			others := slices.DeleteFunc(fes, func(f *frontend) bool { return f == leader })
			for _, f := range others {
				if _, err := leader.node.Propose(t.Context(), &meta.DropFrontend{ID: f.id}); err != nil {
					t.Fatal(err)
				}
			}
			w.until("one is left", func() bool {
				for _, f := range others {
					if f.Members != nil && len(f.left) > 0 {
						f.stop()
					}
				}
				return w.voters() == 1 && others[0].Members == nil && others[1].Members == nil
			})
		})
	}
}

// TestAVoterThatIsNeededStays: one of three is away, another one was dropped all the same.
func TestAVoterThatIsNeededStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		fes := w.frontends(3, 3)
		for _, f := range fes {
			f.start()
		}
		w.until("one cluster", func() bool {
			return w.voters() == 3 && fes[0].registered() && fes[1].registered() && fes[2].registered()
		})
		leader := slices.IndexFunc(fes, func(f *frontend) bool { _, ok := f.node.Ready(); return ok })
		away, dropped := fes[(leader+1)%3], fes[(leader+2)%3]
		away.stop()
		time.Sleep(2 * aliveFor) // virtual
		if err := fes[leader].MayDrop(dropped.id); !doriserr.Is(err, doriserr.Blocked) {
			t.Errorf("it may be dropped: %v", err)
		}
		if got := fes[leader].Missing(); got != "" {
			t.Errorf("with two of three %s", got)
		}
		if _, err := fes[leader].node.Propose(t.Context(), &meta.DropFrontend{ID: dropped.id}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second) // virtual
		if w.voters() != 3 {
			t.Errorf("%d voters, of which one is away", w.voters())
		}
		dropped.stop()
		time.Sleep(2 * aliveFor) // virtual
		missing := fes[leader].Missing()
		if !strings.HasPrefix(missing, "a majority of the frontends is missing, 1 of 3 answer: start ") || !strings.Contains(missing, away.name+":2") || !strings.Contains(missing, dropped.name+":2") {
			t.Errorf("with one of three %q", missing)
		}
		if got := fes[leader].Waits(); got != missing {
			t.Errorf("with one of three it waits for %q", got)
		}
		if err := fes[leader].node.NoLeader(); err == nil {
			t.Error("one of three leads")
		}
		dropped.start()
		away.start()
		w.until("two voters", func() bool { return w.voters() == 2 })
	})
}

// TestWhoIsAwayGetsNoVote: two frontends join and vanish before they have caught up.
func TestWhoIsAwayGetsNoVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		a, b, c := w.frontend("a", 1, "a:1"), w.frontend("b", 1, "a:1"), w.frontend("c", 1, "a:1")
		for _, f := range []*frontend{a, b, c} {
			f.start()
			if err := <-f.entered; err != nil {
				t.Fatal(err)
			}
			if f == b {
				b.stop()
			}
		}
		c.stop()
		time.Sleep(time.Minute) // virtual
		if w.voters() != 1 {
			t.Errorf("%d voters\n%s", w.voters(), w)
		}
		join := &fepb.JoinRequest{ClusterId: "another", Frontend: nil}
		if _, err := (&Server{m: a.Members}).Join(t.Context(), join); !doriserr.Is(doriserr.FromStatus(err), doriserr.Conflict) {
			t.Errorf("who looks for another cluster joins with %v", err)
		}
	})
}

// TestEverybodyMoves: all frontends restart under other addresses, and find each other by
// names alone.
func TestEverybodyMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		fes := w.frontends(3, 3)
		for _, f := range fes {
			f.start()
		}
		w.until("one cluster", func() bool {
			return w.voters() == 3 && fes[0].registered() && fes[1].registered() && fes[2].registered()
		})
		for _, f := range fes {
			f.stop()
		}
		// Each has its neighbour's place now.
		for i, f := range fes {
			f.name = fmt.Sprintf("fe%d", (i+1)%3)
		}
		for i, f := range fes {
			w.put(f)
			if err := os.Rename(filepath.Join(w.dir, fmt.Sprintf("fe%d", i)), filepath.Join(w.dir, "moved"+f.name)); err != nil {
				t.Fatal(err)
			}
		}
		for _, f := range fes {
			if err := os.Rename(filepath.Join(w.dir, "moved"+f.name), filepath.Join(w.dir, f.name)); err != nil {
				t.Fatal(err)
			}
			f.start()
		}
		w.until("everybody is found", func() bool {
			for i, f := range fes {
				if got := fes[(i+1)%3].Find(f.id); len(got) == 0 || got[0] != f.name+":2" {
					return false
				}
			}
			return w.voters() == 3
		})
	})
}

// TestAnOlderCopy: a frontend whose directory was put back has forgotten what it stored
// for others, and takes no part in raft.
func TestAnOlderCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		fes := w.frontends(3, 3)
		for _, f := range fes {
			f.start()
		}
		w.until("one cluster", func() bool { return w.voters() == 3 && fes[2].registered() })
		dir, copied := filepath.Join(w.dir, "fe2"), filepath.Join(w.dir, "copy")
		fes[2].stop()
		if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		fes[2].start()
		if err := <-fes[2].entered; err != nil { // registered before it is admitted, it would look like a copy
			t.Fatal(err)
		}
		w.until("it is back", func() bool { return fes[2].registered() })
		fes[2].stop()
		if err := errors.Join(os.RemoveAll(dir), os.Rename(copied, dir)); err != nil {
			t.Fatal(err)
		}
		fes[2].start()
		if err := soon(fes[2].fatal); !strings.Contains(err.Error(), "it is an older copy") {
			t.Errorf("the copy ends with %v", err)
		}
	})
}

// TestAdmittedBeforeItEnters: the only voter leads at once, and what the others say of it
// may be on its way for long. What it registers in this incarnation is no sign of an older copy.
func TestAdmittedBeforeItEnters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		a := w.frontend("a", 1, "a:1")
		for _, f := range []*frontend{a, w.frontend("b", 1, "a:1")} {
			f.start()
			if err := <-f.entered; err != nil {
				t.Fatal(err)
			}
		}
		w.slow.Store(true)
		a.seeds = []string{"a:1", "b:1"}
		for range 10 {
			a.stop()
			a.start()
			if err := <-a.entered; err != nil {
				t.Fatal(err)
			}
			w.until("it is registered", a.registered)
			time.Sleep(2 * time.Second) // virtual
		}
	})
}

// TestAVoteNobodyTakes: all frontends have moved, the third starts later than the others. One
// of those is lost for good before: two of three are left.
func TestAVoteNobodyTakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, fes := twoOfThreeMoved(t)
		time.Sleep(5 * time.Second) // virtual
		t.Logf("before the loss:\n%s", w)
		fes[0].stop() // for good
		fes[2].start()
		time.Sleep(time.Minute) // virtual
		if w.voters() == 0 {
			t.Errorf("two of three frontends run, and nobody leads:\n%s", w)
		}
	})
}

// TestALateMoverKeepsItsPlace: the third one starts two minutes later. Nobody has replaced it.
func TestALateMoverKeepsItsPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, fes := twoOfThreeMoved(t)
		time.Sleep(2 * time.Minute) // virtual
		fes[2].start()
		time.Sleep(time.Minute) // virtual
		select {
		case err := <-fes[2].fatal:
			t.Errorf("it ends: %v", err)
		default:
		}
		if w.voters() != 3 {
			t.Errorf("%d voters:\n%s", w.voters(), w)
		}
	})
}

// twoOfThreeMoved is a cluster whose frontends have exchanged their addresses. The third one
// has not started yet.
func twoOfThreeMoved(t *testing.T) (*world, []*frontend) {
	w := newWorld(t, 0)
	fes := w.frontends(3, 3)
	for _, f := range fes {
		f.start()
	}
	w.until("one cluster", func() bool {
		return w.voters() == 3 && fes[0].registered() && fes[1].registered() && fes[2].registered()
	})
	for _, f := range fes {
		f.stop()
	}
	for i, f := range fes { // each has its neighbour's place now
		if err := os.Rename(filepath.Join(w.dir, f.name), filepath.Join(w.dir, fmt.Sprintf("moved%d", i))); err != nil {
			t.Fatal(err)
		}
		f.name = fmt.Sprintf("fe%d", (i+1)%3)
	}
	for i, f := range fes {
		w.put(f)
		if err := os.Rename(filepath.Join(w.dir, fmt.Sprintf("moved%d", i)), filepath.Join(w.dir, f.name)); err != nil {
			t.Fatal(err)
		}
	}
	fes[0].start()
	fes[1].start()
	w.until("two are back", func() bool { return fes[0].registered() && fes[1].registered() })
	return w, fes
}

// TestACopyOfThisIncarnation: the volume of a frontend is put back to a snapshot of its present incarnation.
func TestACopyOfThisIncarnation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		fes := w.frontends(3, 3)
		for _, f := range fes {
			f.start()
		}
		w.until("one cluster", func() bool { return w.voters() == 3 && fes[2].registered() })
		dir, copied := filepath.Join(w.dir, "fe2"), filepath.Join(w.dir, "copy")
		synctest.Wait() // a majority has the entry, and fe2 may still be writing it
		if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		w.until("another change", fes[1].registered)
		time.Sleep(time.Minute) // virtual
		fes[2].stop()
		if err := errors.Join(os.RemoveAll(dir), os.Rename(copied, dir)); err != nil {
			t.Fatal(err)
		}
		fes[2].start()
		if err := soon(fes[2].fatal); !strings.Contains(err.Error(), "it is an older copy") {
			t.Errorf("the copy ends with %v", err)
		}
	})
}

// TestATwin: a copy of a frontend's directory starts while its owner runs. If the owner cannot be
// seen, it ends as soon as it learns of the other one.
func TestATwin(t *testing.T) {
	for _, seen := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, 0)
			fes := w.frontends(3, 3)
			for _, f := range fes {
				f.start()
			}
			w.until("one cluster", func() bool {
				return w.voters() == 3 && fes[0].registered() && fes[1].registered() && fes[2].registered()
			})
			synctest.Wait() // a majority has the entries, and fe2 may still be writing them
			if err := os.CopyFS(filepath.Join(w.dir, "twin"), os.DirFS(filepath.Join(w.dir, "fe2"))); err != nil {
				t.Fatal(err)
			}
			seeds := []string{"fe0:1", "fe1:1"}
			if seen {
				seeds = fes[0].seeds
			}
			twin := w.frontend("twin", 3, seeds...)
			twin.id = fes[2].id
			twin.start()
			if seen {
				if err := soon(twin.fatal); !strings.Contains(err.Error(), "another process at fe2:1 runs as this frontend") {
					t.Errorf("the twin ends with %v", err)
				}
				return
			}
			if err := <-twin.entered; err != nil { // registered before it is admitted, it would look like an older copy
				t.Fatal(err)
			}
			w.until("the twin is registered", twin.registered)
			if err := soon(fes[2].left); err == nil || !strings.Contains(err.Error(), "another process has started as this frontend") {
				t.Errorf("its owner ends with %v", err)
			}
		})
	}
}

// The others have only its old address, and their seeds do not name the new one.
func TestOneFrontendMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		fes := w.frontends(3, 3)
		for _, f := range fes {
			f.start()
		}
		w.until("one cluster", func() bool {
			return w.voters() == 3 && fes[0].registered() && fes[1].registered() && fes[2].registered()
		})
		f := fes[2]
		f.stop()
		if err := os.Rename(filepath.Join(w.dir, f.name), filepath.Join(w.dir, "elsewhere")); err != nil {
			t.Fatal(err)
		}
		w.mu.Lock()
		delete(w.all, f.name)
		w.mu.Unlock()
		f.name = "elsewhere"
		w.put(f)
		f.start()
		// The test's raft transport goes by id, so ask where the real one would dial.
		w.until("the others know its address", func() bool {
			return fes[0].Find(f.id)[0] == "elsewhere:2" && fes[1].Find(f.id)[0] == "elsewhere:2"
		})
	})
}
