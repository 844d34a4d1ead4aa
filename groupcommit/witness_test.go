package groupcommit

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/doriserr"
	"dorisgo/groupcommit/witness"
	"dorisgo/internal/fsutil"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// slowTable keeps its groups open for a minute.
func slowTable() *meta.Table {
	tb := twoCopies(1)
	tb.Props.GroupCommitIntervalMs = 60_000
	return tb
}

func (m *machine) mustAck(tb *meta.Table, rows ...int64) (ack Ack) {
	m.t.Helper()
	for _, row := range rows {
		if ack = m.mustAdd(newLoad(tb, true, row, 1)); !ack.Async {
			m.t.Fatalf("row %d: %+v", row, ack)
		}
	}
	return ack
}

// later adds a load in the background, and lets it come as far as it can at once.
func (m *machine) later(l *Load) <-chan error {
	answer, n := make(chan error, 1), m.node
	go func() {
		_, err := n.add(l)
		answer <- err
	}()
	synctest.Wait()
	return answer
}

func (c *cluster) txn(id int64) *txn.Txn {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state.Txn(id)
}

func diskFails(kind errorfs.OpKind) func(errorfs.Op) error {
	return func(op errorfs.Op) error {
		if op.Kind == kind {
			return syscall.EIO
		}
		return nil
	}
}

func (m *machine) read(path string) []byte {
	b, err := fsutil.ReadFile(m.disk, path)
	if err != nil {
		m.t.Fatal(err)
	}
	return b
}

// spoil changes the machine's only WAL.
func (m *machine) spoil(change func([]byte) []byte) {
	path := m.files()[0]
	if err := fsutil.WriteFile(m.disk, path, change(m.read(path))); err != nil {
		m.t.Fatal(err)
	}
}

func TestALoadWaitsForBothCopies(t *testing.T) {
	twoHolders(t, func(t *testing.T, c *cluster, a, w *machine) {
		for _, m := range c.holders {
			set(&m.onCall, func(op string) error {
				if op == "TakeOver" {
					t.Errorf("%s asks about a group that had no trouble", m.name)
				}
				return nil
			})
		}
		tb := slowTable()
		ack := a.mustAck(tb, 0)
		for i, slow := range c.holders {
			set(&slow.onDisk, func(op errorfs.Op) error {
				if op.Kind == errorfs.OpFileSyncData {
					time.Sleep(300 * time.Millisecond)
				}
				return nil
			})
			start := time.Now()
			if a.mustAck(tb, int64(i+1)); time.Since(start) != 300*time.Millisecond {
				t.Errorf("with %d slow disks the answer took %v", i+1, time.Since(start))
			}
			if i == 0 {
				slow.onDisk.Store(nil)
			}
		}
		path := a.files()[0]
		if !bytes.Equal(a.read(path), w.read(path)) || c.txn(ack.TxnID).Witness() != w.id || w.wals.Copies() != 1 || a.wals.Copies() != 0 {
			t.Errorf("the copies of %s differ, or the witness is not %d: %+v", path, w.id, c.txn(ack.TxnID).Group)
		}
		if one := a.mustAck(testTable(2), 10); c.txn(one.TxnID).Witnessed() || len(w.files()) != 1 {
			t.Error("a table with one replica has a witness")
		}
		time.Sleep(2 * time.Minute)
		wantRows(t, c.fsm, 1, 0, 1, 2)
	})
}

func TestTheWitnessCommitsForItsOrigin(t *testing.T) {
	for name, tc := range map[string]struct {
		fault func(a, w *machine)
		after time.Duration
	}{
		"it is destroyed":           {func(a, _ *machine) { a.destroy(); time.Sleep(5 * time.Second); a.countAs(false) }, 0},
		"it hangs":                  {func(a, _ *machine) { set(&a.onCall, failing()); a.countAs(false) }, 0},
		"it returns without a disk": {func(a, _ *machine) { a.destroy(); a.start() }, 0},
		"both crash":                {func(a, w *machine) { a.destroy(); w.crash(); a.countAs(false); w.start() }, 0},
		"it only sends heartbeats":  {func(a, _ *machine) { set(&a.onCall, failing()); a.disconnect(false) }, meta.HolderPatience},
		"it cannot commit":          {func(a, _ *machine) { set(&a.onCall, failing("Commit")) }, 2*time.Minute + time.Second + meta.HolderPatience},
	} {
		t.Run(name, func(t *testing.T) {
			twoHolders(t, func(t *testing.T, c *cluster, a, w *machine) {
				ack := a.mustAck(slowTable(), 0, 1, 2)
				tc.fault(a, w)
				if tc.after > 0 {
					time.Sleep(tc.after - time.Millisecond)
					wantRows(t, c.fsm, 1)
				}
				time.Sleep(askEvery)
				synctest.Wait()
				wantRows(t, c.fsm, 1, 0, 1, 2)
				if n := w.Counters(); n.TakeOvers.Load() != 1 || n.ReplayFailures.Load() != 0 || c.txn(ack.TxnID).Owner.BackendID != w.id {
					t.Errorf("%d take-overs, %d failures, owner %+v", n.TakeOvers.Load(), n.ReplayFailures.Load(), c.txn(ack.TxnID).Owner)
				}
			})
		})
	}
}

func TestAFailedWitnessFailsNoLoad(t *testing.T) {
	for name, tc := range map[string]struct {
		fault func(c *cluster, w *machine)
		// idle says that the group is committed without a further load, takes how long that load waits.
		idle  bool
		takes time.Duration
	}{
		"it crashes":     {fault: func(_ *cluster, w *machine) { w.crash() }, idle: true},
		"it stops":       {fault: func(_ *cluster, w *machine) { w.end(); w.disconnect(true) }, idle: true},
		"it seems dead":  {fault: func(_ *cluster, w *machine) { w.countAs(false) }, idle: true},
		"its disk fails": {fault: func(_ *cluster, w *machine) { set(&w.onDisk, diskFails(errorfs.OpFileSyncData)) }},
		"it hangs": {takes: witness.Timeout, fault: func(c *cluster, w *machine) {
			set(&c.onSend, func(from *machine, _ witness.Kind) bool { return from != w })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T) {
				c := newCluster(t, "h1", "h2", "h3")
				defer c.end()
				a, w, tb := c.holders[0], c.holders[1], slowTable()
				a.mustAck(tb, 0)
				tc.fault(c, w)
				start, want := time.Now(), []int64{0}
				if synctest.Wait(); !tc.idle {
					if ack := a.mustAdd(newLoad(tb, true, 1, 1)); !ack.Visible || time.Since(start).Truncate(time.Millisecond) != tc.takes {
						t.Errorf("after %v: %+v", time.Since(start), ack)
					}
					want = append(want, 1)
				}
				wantRows(t, c.fsm, 1, want...)
				if name == "it stops" && len(w.files()) > 0 {
					t.Errorf("a graceful stop leaves %v", w.files())
				}
				if next := a.mustAck(tb, 2); c.txn(next.TxnID).Witness() != c.holders[2].id {
					t.Errorf("the next group has %+v", c.txn(next.TxnID).Group)
				}
				if n := a.Counters().WitnessFailures.Load(); n != 1 || a.wals.Counters().Failures.Load() != 0 {
					t.Errorf("%d witnesses failed, and %d files", n, a.wals.Counters().Failures.Load())
				}
				if blamed := a.logged("cannot write a WAL file, committing its group from memory"); blamed != nil {
					t.Errorf("the origin blames its own disk: %v", blamed)
				}
				c.settle()
				wantRows(t, c.fsm, 1, append(want, 2)...)
			})
		})
	}
}

func TestWithoutAWitnessLoadsRunAsSync(t *testing.T) {
	twoHolders(t, func(t *testing.T, c *cluster, a, w *machine) {
		set(&w.onDisk, diskFails(errorfs.OpCreate))
		tb, start := slowTable(), time.Now()
		ack := a.mustAdd(newLoad(tb, true, 0, 1))
		if !ack.Visible || ack.Switched != SyncWitness || time.Since(start) > 0 || a.Counters().NoWitness.Load() != 1 {
			t.Errorf("after %v: %+v", time.Since(start), ack)
		}
		w.onDisk.Store(nil)
		time.Sleep(avoidFor - 2*noWALPause)
		if ack := a.mustAdd(newLoad(tb, true, 1, 1)); ack.Async {
			t.Errorf("a witness that failed is not avoided: %+v", ack)
		}
		time.Sleep(2 * noWALPause)
		a.mustAck(tb, 2)
	})
}

func TestTheChoiceOfAWitness(t *testing.T) {
	bubble(t, func(t *testing.T) {
		c := newCluster(t, "h1", "h1", "h2", "h3")
		defer c.end()
		a, near, second, third := c.holders[0], c.holders[1], c.holders[2], c.holders[3]
		locate := func(m *machine, zone, name string) {
			c.do(&meta.SetSite{BackendID: m.id, BootEpoch: m.sink.incarnation, Site: meta.Site{Zone: zone, Machine: name}})
		}
		for _, step := range []struct {
			why    string
			change func()
			want   *machine
		}{
			{"another host", func() {}, second},
			{"a living one", func() { second.countAs(false) }, third},
			{"the same again", func() { second.countAs(true) }, third},
			{"none that leaves", func() { c.do(&meta.DecommissionBackend{ID: third.id}) }, second},
			{"this host at need", func() { a.avoid(witness.Holder{ID: second.id, BootEpoch: second.sink.incarnation}, errBroken) }, near},
			{"a restart is a new chance", func() { second.crash(); second.start() }, second},
			{"another machine", func() { locate(a, "", "m"); locate(second, "", "m") }, near},
			{"another zone", func() { locate(a, "x", "m"); locate(near, "x", ""); locate(second, "y", "m") }, second},
			{"this zone at need", func() { second.countAs(false) }, near},
			{"the other zone again", func() { second.countAs(true) }, second},
		} {
			step.change()
			if got := a.chooseWitness(); got == nil || got.ID != step.want.id {
				t.Errorf("%s: got %+v, want %s", step.why, got, step.want.name)
			}
		}
	})
}

// The origin only seems dead, and has not heard that its copy is closed.
func TestAFrameAfterTheCloseIsNotAcknowledged(t *testing.T) {
	twoHolders(t, func(t *testing.T, c *cluster, a, _ *machine) {
		a.mustAck(slowTable(), 0)
		c.lose(witness.Expired)
		a.countAs(false)
		synctest.Wait()
		wantRows(t, c.fsm, 1, 0)
		c.lose()
		if _, err := a.add(newLoad(slowTable(), true, 1, 1)); !doriserr.Is(err, doriserr.Unknown) {
			t.Errorf("a load that only the origin has hears %v", err)
		}
		c.settle()
		wantRows(t, c.fsm, 1, 0)
	})
}

func TestAnotherHoldersCommitProvesNothing(t *testing.T) {
	twoHolders(t, func(t *testing.T, c *cluster, a, _ *machine) {
		a.mustAck(slowTable(), 0)
		c.lose(witness.Append)
		answer := a.later(newLoad(slowTable(), true, 1, 1))
		set(&a.onCall, failing("Write"))
		a.countAs(false)
		if err := <-answer; !doriserr.Is(err, doriserr.Unknown) {
			t.Errorf("a load that the witness's commit lacks hears %v", err)
		}
		wantRows(t, c.fsm, 1, 0)
	})
}

func TestAFoundCopyAnswersNoRepeat(t *testing.T) {
	twoHolders(t, func(t *testing.T, c *cluster, a, _ *machine) {
		plain, token := newLoad(slowTable(), true, 1, 1), newLoad(slowTable(), true, 2, 1)
		token.Token = txn.Token{Key: 7, Sum: 7}
		a.mustAck(slowTable(), 0)
		c.lose(witness.Append)
		first, _ := a.TryAdd(plain)
		a.TryAdd(token)
		go first.Wait(t.Context())
		synctest.Wait()
		a.crash()
		a.countAs(false)
		synctest.Wait()
		wantRows(t, c.fsm, 1, 0)
		c.lose()
		a.start()
		if ack, err := a.add(plain); !doriserr.Is(err, doriserr.Unknown) {
			t.Errorf("a repeat without a token hears %+v, %v", ack, err)
		}
		if ack := a.mustAdd(token); ack.Duplicate {
			t.Errorf("a repeat with a token hears %+v", ack)
		}
		c.settle()
		wantRows(t, c.fsm, 1, 0, 2)
	})
}

// The ways to spoil a file with three frames.
var spoilers = map[string]func([]byte) []byte{
	"cut off": func(b []byte) []byte { return b[:len(bytes.TrimRight(b, "\x00"))-5] },
	"damaged": func(b []byte) []byte { return bytes.Replace(b, []byte("abcdef"), []byte("ABCDEF"), 1) },
	"emptied": func([]byte) []byte { return nil },
	"without a header": func(b []byte) []byte {
		clear(b[:8])
		return b
	},
}

func TestASpoiledCopyYields(t *testing.T) {
	for name, change := range spoilers {
		for i, whose := range []string{"origin", "witness"} {
			t.Run(name+" on the "+whose, func(t *testing.T) {
				twoHolders(t, func(t *testing.T, c *cluster, a, w *machine) {
					ack := a.mustAck(slowTable(), 0, 1, 2)
					a.crash()
					w.crash()
					a.countAs(false)
					w.countAs(false)
					bad := c.holders[i]
					bad.spoil(change)
					bad.start()
					time.Sleep(2 * meta.HolderPatience)
					if x := c.txn(ack.TxnID); x.Status() != "PREPARE" || len(bad.files()) != 1 || bad.Counters().ReplayFailures.Load() != 0 {
						t.Errorf("while the sound copy is away the group is %s, the files are %v", x.Status(), bad.files())
					}
					if n, _ := bad.Recovering(); n != 0 {
						t.Error("the backend is not ready")
					}
					c.settle()
					wantRows(t, c.fsm, 1, 0, 1, 2)
				})
			})
		}
	}
}

// The origin's file is damaged while its group waits for a replay.
func TestAParkedCopyIsInspected(t *testing.T) {
	for name, spoil := range spoilers {
		t.Run(name, func(t *testing.T) {
			twoHolders(t, func(t *testing.T, c *cluster, a, _ *machine) {
				set(&a.onCall, failing("Write"))
				a.mustAck(twoCopies(1), 0, 1, 2)
				time.Sleep(2 * time.Second)
				a.spoil(spoil)
				c.settle()
				wantRows(t, c.fsm, 1, 0, 1, 2)
				if n := a.Counters().ReplayFailures.Load(); n > 0 {
					t.Errorf("the origin tried to replay its damaged file %d times before it told the witness", n)
				}
			})
		})
	}
}

func TestTwoSpoiledCopiesAreALoss(t *testing.T) {
	bubble(t, func(t *testing.T) {
		c := newCluster(t, "h1", "h2")
		defer c.end()
		a, w := c.holders[0], c.holders[1]
		ack := a.mustAck(slowTable(), 0, 1, 2)
		a.crash()
		w.crash()
		a.spoil(spoilers["cut off"])
		w.spoil(spoilers["damaged"])
		w.start()
		set(&w.onDisk, diskFails(errorfs.OpRename))
		synctest.Wait()
		// A witness that asks before the origin has committed takes the group, and calls its file damaged.
		set(&w.onCall, failing("TakeOver"))
		a.start()
		synctest.Wait()
		w.onCall.Store(nil)
		time.Sleep(2 * askEvery)
		w.onDisk.Store(nil)
		time.Sleep(time.Minute)
		wantRows(t, c.fsm, 1, 0, 1)
		if kept := w.files(); c.txn(ack.TxnID).Status() != "LOST" || len(kept) != 1 || !strings.HasSuffix(kept[0], ".incomplete") {
			t.Errorf("the group is %s, and the copy that has the last row is %v", c.txn(ack.TxnID).Status(), kept)
		}
	})
}

// once calls f before the first call of an operation.
func once(of string, f func() error) func(string) error {
	var done atomic.Bool
	return func(op string) error {
		if op == of && !done.Swap(true) {
			return f()
		}
		return nil
	}
}

func TestAWitnessIsLostBeforeTheBegin(t *testing.T) {
	for name, fault := range map[string]func(w *machine) error{
		"it gives up its empty copy":    func(w *machine) error { w.disconnect(false); return nil },
		"it loses its disk":             func(w *machine) error { w.destroy(); w.start(); return nil },
		"and the begin is not repeated": func(w *machine) error { w.destroy(); return errBroken },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T) {
				c := newCluster(t, "h1", "h2", "h3")
				defer c.end()
				a, w := c.holders[0], c.holders[1]
				set(&a.onCall, once("Begin", func() error {
					defer time.Sleep(time.Second)
					return fault(w)
				}))
				var begun atomic.Int64
				set(&a.onReply, func(op string) error {
					if op == "Begin" {
						begun.Add(1)
					}
					return nil
				})
				if a.mustAck(slowTable(), 0); begun.Load() != 1 {
					t.Errorf("%d groups began, one of them without its second file", begun.Load())
				}
				a.destroy()
				c.settle()
				wantRows(t, c.fsm, 1, 0)
			})
		})
	}
}

// A begin gets no answer, and its repeat is refused.
func TestAnUnansweredBeginLeavesNothing(t *testing.T) {
	refused := doriserr.New(doriserr.SchemaChanged, "the table has changed")
	for name, tb := range map[string]*meta.Table{"one copy": testTable(1), "two copies": twoCopies(1)} {
		for _, tookEffect := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				twoHolders(t, func(t *testing.T, c *cluster, a, _ *machine) {
					where := &a.onCall
					if tookEffect {
						where = &a.onReply
					}
					set(where, once("Begin", func() error { return errors.Join(refused, ErrUnanswered) }))
					if _, err := a.add(newLoad(tb, true, 0, 1)); !errors.Is(err, refused) {
						t.Error(err)
					}
					c.settle()
					if all := c.state.Txns(0); len(all) != 1 || all[0].State != txn.Aborted {
						t.Errorf("a late begin is not fenced off: %v", all)
					}
				})
			})
		}
	}
}

func TestTheWitnessAbortsAnEmptyCopy(t *testing.T) {
	twoHolders(t, func(t *testing.T, c *cluster, a, _ *machine) {
		c.lose(witness.Append)
		answer := a.later(newLoad(slowTable(), true, 0, 1))
		a.crash()
		a.countAs(false)
		if err := <-answer; !doriserr.Is(err, doriserr.Unknown) {
			t.Error(err)
		}
		synctest.Wait()
		c.settle() // the origin's file has a record, and is not quarantined
		wantRows(t, c.fsm, 1)
	})
}

// The origin discards an unused group that the witness has taken over and not aborted yet.
func TestAnUnusedGroupIsReleasedAfterItsDecision(t *testing.T) {
	twoHolders(t, func(t *testing.T, c *cluster, a, w *machine) {
		a.mustAck(twoCopies(1), 0, 1)
		time.Sleep(600 * time.Millisecond)
		a.mustAck(twoCopies(1), 2) // the next group begins
		time.Sleep(time.Second)
		set(&w.onCall, failing("Abort"))
		c.lose(witness.Expired)
		a.countAs(false)
		time.Sleep(20 * time.Second)
		if _, open := c.groups(); open != 1 {
			t.Errorf("%d groups are open", open)
		}
	})
}

func TestCopiesHoldUpNoLoadOfTheWitness(t *testing.T) {
	twoHolders(t, func(t *testing.T, c *cluster, a, w *machine) {
		tb := twoCopies(1)
		for _, m := range c.holders {
			set(&m.onCall, failing("Write"))
		}
		var last Ack
		for row := range int64(3) {
			last = a.mustAck(tb, row)
			time.Sleep(2 * time.Second)
		}
		a.crash()
		w.crash()
		a.countAs(false)
		w.start()
		w.SetLimits(1<<20, 2)
		w.mustAck(testTable(1), 10)
		synctest.Wait()
		list, known := w.Progress(1, 0)
		if !known || !slices.ContainsFunc(list, func(p Progress) bool { return p.TxnID == last.TxnID && p.Stage == StageParked }) {
			t.Errorf("progress %+v, %t", list, known)
		}
		if s := w.Stats()[1]; s.Waiting != 3 || s.LastError == nil || w.wals.Copies() != 3 {
			t.Errorf("%+v, %d copies", s, w.wals.Copies())
		}
		c.settle()
		wantRows(t, c.fsm, 1, 0, 1, 2, 10)
	})
}

func TestGroupsWithDifferentWitnessesCommitInOrder(t *testing.T) {
	bubble(t, func(t *testing.T) {
		c := newCluster(t, "h1", "h2", "h3")
		defer c.end()
		a, first, tb := c.holders[0], c.holders[1], twoCopies(1)
		tb.Keys = meta.UniqueKeys
		set(&a.onCall, failing("Write"))
		a.mustAck(tb, 1)
		first.crash()
		synctest.Wait()
		a.mustAck(tb, 0)
		a.destroy()
		a.countAs(false)
		time.Sleep(time.Minute)
		c.settle()
		if got := c.committed(1); !slices.Equal(got, []int64{1, 0}) {
			t.Errorf("committed in the order %v", got)
		}
	})
}

// The decision takes long enough for the rows to be freed, were they in the WAL.
func TestRowsOfADeadWALOutlastASlowRefusal(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFSM(t)
		var broken atomic.Bool
		n := start(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if broken.Load() {
				return diskFails(errorfs.OpFileWriteAt)(op)
			}
			return nil
		})), f, func(n *node, _ *Options) {
			refuse := once("Commit", func() error {
				time.Sleep(2 * rewriteTime)
				return doriserr.New(doriserr.ExceededLimit, "too many versions")
			})
			n.sink.before = func(_ context.Context, op string, _ Txn) error { return refuse(op) }
		})
		defer n.end()
		n.mustAdd(newLoad(testTable(1), true, 0, 1))
		broken.Store(true)
		n.mustAdd(newLoad(testTable(1), true, 1, 1))
		wantRows(t, f, 1, 0, 1)
	})
}

func TestAWitnessThatCannotBeDialedIsPassedOver(t *testing.T) {
	bubble(t, func(t *testing.T) {
		c := newCluster(t, "h1", "h2", "h3")
		defer c.end()
		a := c.holders[0]
		c.holders[1].crash()
		if ack := a.mustAck(slowTable(), 0); c.txn(ack.TxnID).Witness() != c.holders[2].id {
			t.Errorf("%+v", c.txn(ack.TxnID).Group)
		}
		c.do(&meta.DropBackend{ID: a.id, Force: true})
		if b := a.chooseWitness(); b != nil {
			t.Errorf("a backend that was dropped chooses %+v", b)
		}
	})
}

func TestAnOriginWithoutAFileDismissesItsWitness(t *testing.T) {
	twoHolders(t, func(t *testing.T, _ *cluster, a, _ *machine) {
		set(&a.onDisk, diskFails(errorfs.OpCreate))
		if ack := a.mustAdd(newLoad(slowTable(), true, 0, 1)); !ack.Visible || ack.Switched == SyncWitness {
			t.Errorf("%+v", ack)
		}
	})
}

func TestHoldersThatCannotCommitTakeTurnsSlowly(t *testing.T) {
	twoHolders(t, func(t *testing.T, c *cluster, a, w *machine) {
		set(&a.onCall, failing("Write"))
		set(&w.onCall, failing("Write"))
		ack := a.mustAck(twoCopies(1), 0)
		owner, since, turns := a.id, time.Now(), 0
		for range 150 {
			time.Sleep(time.Second)
			c.announce()
			synctest.Wait()
			if now := c.txn(ack.TxnID).Owner.BackendID; now != owner {
				if time.Since(since) < meta.HolderPatience-askEvery {
					t.Fatalf("turn %d came after %v", turns, time.Since(since))
				}
				owner, since, turns = now, time.Now(), turns+1
			}
		}
		if turns < 3 {
			t.Errorf("%d turns", turns)
		}
	})
}

func TestAnEmptyCopyOutlastsARefusedAbort(t *testing.T) {
	twoHolders(t, func(_ *testing.T, c *cluster, a, w *machine) {
		c.lose(witness.Append)
		a.later(newLoad(slowTable(), true, 0, 1))
		a.destroy()
		set(&w.onCall, once("Abort", func() error { return doriserr.New(doriserr.StaleEpoch, "the origin has it") }))
		a.countAs(false)
		time.Sleep(askEvery)
		synctest.Wait()
	})
}

func TestASalvagedCopyStaysACopy(t *testing.T) {
	twoHolders(t, func(t *testing.T, _ *cluster, a, w *machine) {
		a.mustAck(slowTable(), 0)
		set(&a.onCall, failing())
		w.crash()
		markSalvaged(t, w.disk, w.files()[0])
		w.start()
		if err := w.Adopt(t.Context()); err != nil || w.wals.Copies() != 1 {
			t.Errorf("%d copies, %v", w.wals.Copies(), err)
		}
	})
}
