package change

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

func inWorld(t *testing.T, f func(*testing.T, *world)) {
	synctest.Test(t, func(t *testing.T) { f(t, newWorld(t, "n INT")) })
}

// count adds 1 to row 1 of a table.
func (w *world) count(table string) *Step {
	return w.insert(table, "(1, 1)", Assign, "n = n + 1")
}

func (w *world) computing(f func(context.Context, *outcome) error) *Step {
	s := w.count("t")
	s.compute = f
	return s
}

func untilEnd[T any](ctx context.Context, _ T) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestFailuresStayApart(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		release := w.occupy("t")
		w.after = func(_ context.Context, lease Lease) error {
			if slices.Contains(lease.Read, w.tables["u"]) {
				return errors.New("table u has no replicas")
			}
			return nil
		}
		bad := []*call{
			w.commit(w.count("t"), w.computing(untilEnd)),
			w.commit(w.count("t"), w.count("u")),
			w.commit(w.count("t"), w.computing(func(context.Context, *outcome) error { panic("oops") })),
		}
		good := w.commit(w.count("t"))
		release()
		bad[0].cancel()
		w.want("[1:1]", "[]")
		if good.err != nil || good.Affected != 1 || slices.ContainsFunc(bad, func(c *call) bool { return c.err == nil }) {
			t.Errorf("errors %v, %v, %v and %v", bad[0].err, bad[1].err, bad[2].err, good.err)
		}
	})
}

func TestASlowRequestGoesLast(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		release := w.occupy("t")
		w.commit(w.count("t"), w.computing(func(ctx context.Context, _ *outcome) error {
			select {
			case <-ctx.Done():
			case <-time.After(time.Minute):
			}
			return ctx.Err()
		}))
		w.commit(w.count("t"))
		release()
		time.Sleep(memberTime)
		w.want("[1:1]", "[]")
		time.Sleep(time.Minute)
		w.want("[1:2]", "[]")
	})
}

// Only the leader ends a lease that lasts too long, and only if it sees somebody wait.
func TestNobodyWaitsUnseenBehindASlowRequest(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		slow := w.commit(w.computing(untilEnd))
		defer slow.cancel()
		w.commit(w.count("t"))
		time.Sleep(memberTime + maxLinger)
		synctest.Wait()
		if n := len(w.batcher.waiting); n > 0 {
			t.Errorf("%d requests have not asked for a lease", n)
		}
	})
}

// TestGivingUp: a client is told that nothing changed only if that stays true.
func TestGivingUp(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		release, gate := w.occupy("t"), make(chan struct{})
		w.before = func(context.Context, Lease) error { <-gate; return nil }
		queued, early, late := w.commit(w.count("t")), w.commit(w.count("t")), w.commit(w.count("t"))
		w.commit(w.count("t"))
		leave := func(c *call, want doriserr.Kind) {
			c.cancel()
			if synctest.Wait(); doriserr.KindOf(c.err) != want {
				t.Errorf("error %v, want %s", c.err, want)
			}
		}
		leave(queued, doriserr.Canceled)
		release()
		leave(early, doriserr.Canceled)
		w.after = w.before
		gate <- struct{}{}
		synctest.Wait()
		leave(late, doriserr.Unknown)
		close(gate)
		w.want("[1:2]", "[]")

		w.before = untilEnd
		leave(w.commit(w.count("t")), doriserr.Canceled)
		w.before = nil
		w.commit(w.count("t")) // the deserted batch has ended
		w.want("[1:3]", "[]")
	})
}

func TestAnUnknownOutcomeIsNotRepeated(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		release, leases := w.occupy("t"), make(chan bool, 9)
		w.before = func(context.Context, Lease) error {
			leases <- true
			return doriserr.New(doriserr.Unknown, "no answer")
		}
		w.commit(w.count("t"))
		w.commit(w.count("t"))
		if release(); len(leases) != 1 {
			t.Errorf("%d leases", len(leases))
		}
	})
}

func TestTablesWaitApart(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		release := w.occupy("t")
		w.commit(w.count("u"))
		w.commit(w.count("t"), w.count("u"))
		w.commit(w.count("u")) // must not overtake
		w.want("[]", "[1:1]")
		release()
		w.want("[1:1]", "[1:3]")
	})
}

func TestLimitOfATransaction(t *testing.T) {
	w := newWorld(t, "n INT")
	x := &Txn{Reader: w, Budget: w}
	must(0, x.Take(MaxBytes-100))
	if _, err := x.Do(t.Context(), w.count("t")); !doriserr.Is(err, doriserr.ExceededLimit) || !x.Empty() {
		t.Errorf("error %v, empty: %v", err, x.Empty())
	}
}

func TestFoundRows(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.env.FoundRows = true
		w.commit(w.count("t"))
		for _, s := range []*Step{w.update("UPDATE t SET n = 1 WHERE k = 1").ByKey(), w.insert("t", "(1, 2)", Assign, "n = n")} {
			if c := w.commit(s); c.Counts != (Counts{Matched: 1, Affected: 1}) {
				t.Errorf("%+v, %v", c.Counts, c.err)
			}
		}
	})
}

func TestABatchHasOneSchemaOfATable(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		release, altered := w.occupy("t"), *w.tables["t"]
		w.commit(w.count("t"))
		altered.SchemaVersion++
		w.tables["t"] = &altered
		w.commit(w.count("t"))
		if release(); w.commits != 3 {
			t.Errorf("%d commits, want 3", w.commits)
		}
	})
}

func TestCheckedTablesStandStill(t *testing.T) {
	w := newWorld(t, "n INT")
	w.before = func(_ context.Context, lease Lease) error {
		if !slices.Contains(lease.Read, w.tables["u"]) {
			return errors.New("others may commit into u")
		}
		return nil
	}
	check := Check{Tables: []*meta.Table{w.tables["u"]}, Verify: func(context.Context) error { return nil }}
	if _, _, err := w.batcher.Commit(t.Context(), Request{Steps: []*Step{w.count("t")}, Checks: []Check{check}}); err != nil {
		t.Error(err)
	}
}

func TestNothingIsBuiltOnARowThatLosesBySequence(t *testing.T) {
	inWorld(t, func(_ *testing.T, w *world) {
		w.tables["t"].Props.SequenceCol = "n"
		x := &Txn{Reader: w, Budget: w}
		must(0, x.Insert(w.tables["t"], w.values("t", "(1, 5), (1, 3)")))
		w.commit(append(x.Request().Steps, w.count("t"))...)
		w.want("[1:6]", "[]")
	})
}

// TestLateRowsHoldUpNoOtherTable: earlier rows of t never come. Its requests fail at their one
// limit however many there are, and one for u passes one for both.
func TestLateRowsHoldUpNoOtherTable(t *testing.T) {
	const limit = 10 * time.Second
	inWorld(t, func(t *testing.T, w *world) {
		w.before = func(_ context.Context, lease Lease) error {
			if !slices.Contains(lease.Read, w.tables["t"]) {
				return nil
			}
			time.Sleep(lease.Earlier)
			return doriserr.New(doriserr.Blocked, "a backend has earlier rows")
		}
		var clients sync.WaitGroup
		for _, tables := range [][]string{{"t"}, {"t"}, {"t"}, {"u", "t"}, {"u"}, {"t"}} {
			r := Request{Visible: limit}
			for _, name := range tables {
				r.Steps = append(r.Steps, w.count(name))
			}
			clients.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
				defer cancel()
				start := time.Now()
				_, _, err := w.batcher.Commit(ctx, r)
				took, late := time.Since(start), slices.Contains(tables, "t")
				if late && (!doriserr.Is(err, doriserr.Blocked) || took != limit) || !late && (err != nil || took > 2*batchWait) {
					t.Errorf("%v: %v after %v", tables, err, took)
				}
			})
			time.Sleep(batchWait / 10)
		}
		clients.Wait()
		w.want("[]", "[1:1]")
	})
}
