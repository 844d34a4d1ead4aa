package groupcommit

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

const ms = time.Millisecond

// paced is a backend whose calls take time, and which counts its commits.
type paced struct {
	*node
	f *fsm

	mu sync.Mutex
	// takes is the duration of each kind of call, refuses its error.
	takes   map[string]time.Duration
	refuses map[string]error
	sealed  map[SealReason]int
}

// startPaced starts one whose begins take 2 ms, its writes 1 ms and its commits 3 ms.
func startPaced(t *testing.T, setup func(*Options)) *paced {
	p := &paced{
		f: newFSM(t), takes: map[string]time.Duration{"Begin": 2 * ms, "Write": ms, "Commit": 3 * ms},
		refuses: map[string]error{}, sealed: map[SealReason]int{},
	}
	p.node = start(t, vfs.NewMem(), p.f, func(n *node, o *Options) {
		o.Committed = func(reason SealReason, _ time.Duration) { p.with(func() { p.sealed[reason]++ }) }
		n.sink.before = func(_ context.Context, op string, _ Txn) (err error) {
			var d time.Duration
			p.with(func() { d, err = p.takes[op], p.refuses[op] })
			time.Sleep(d)
			return err
		}
		if setup != nil {
			setup(o)
		}
	})
	return p
}

func (p *paced) with(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
}

func (p *paced) seals(reason SealReason) (n int) {
	p.with(func() { n = p.sealed[reason] })
	return n
}

// untilCommitted is how long it takes from now until a group is committed, to the millisecond.
func (p *paced) untilCommitted(ack Ack) time.Duration {
	begin := time.Now()
	for synctest.Wait(); p.f.open(ack.TxnID); synctest.Wait() {
		time.Sleep(ms)
	}
	return time.Since(begin)
}

// stream adds a row every millisecond from row first on, and fails if one has to wait.
func (p *paced) stream(tb *meta.Table, first int64, d time.Duration, each func(Ack)) (last Ack) {
	p.t.Helper()
	for i := range int64(d / ms) {
		before := time.Now()
		last = p.mustAdd(newLoad(tb, true, first+i, 1))
		if took := time.Since(before); took > 0 && first+i > 0 {
			p.t.Fatalf("load %d waited %v", first+i, took)
		}
		if each != nil {
			each(last)
		}
		time.Sleep(ms)
	}
	return last
}

func tableWithInterval(id int64, intervalMs int32) *meta.Table {
	tb := testTable(id)
	tb.Props.GroupCommitIntervalMs = intervalMs
	return tb
}

// TestAutomaticInterval: a row after a pause is committed at once, and under load a table
// takes its share of the budget, unless its commits are slower than that.
func TestAutomaticInterval(t *testing.T) {
	for _, tc := range []struct {
		name                string
		write, commit, pace time.Duration
		active              int
		want                time.Duration
	}{
		{"usual", ms, 3 * ms, 0, 1, 250 * ms},
		{"a leader that counts no tables", ms, 3 * ms, 0, 0, 250 * ms},
		{"ten active tables", ms, 3 * ms, 0, 10, 500 * ms},
		{"a thousand active tables", ms, 3 * ms, 0, 1000, 2000 * ms},
		{"slow commits", ms, 100 * ms, 0, 1, 500 * ms},
		{"slow writes", 100 * ms, 3 * ms, 0, 1, 250 * ms},
		{"one commit at a time", 397 * ms, 3 * ms, 0, 1, 400 * ms},
		{"wide groups", ms, 3 * ms, 500 * ms, 1, 500 * ms},
	} {
		bubble(t, func(t *testing.T) {
			p := startPaced(t, func(o *Options) {
				o.Pace = func(int64) time.Duration { return tc.pace }
				o.ActiveTables = func() int { return tc.active }
			})
			defer p.end()
			p.with(func() { p.takes["Write"], p.takes["Commit"] = tc.write, tc.commit })
			tb := tableWithInterval(1, meta.AutoIntervalMs)
			const loads = 100 // in ten seconds
			trickle := func(first int64) {
				for i := range int64(loads) {
					p.mustAdd(newLoad(tb, true, first+i, 1))
					time.Sleep(100 * ms)
				}
			}
			trickle(0)
			before := p.seals(SealAuto)
			trickle(loads)
			if got, want := p.seals(SealAuto)-before, int(10*time.Second/tc.want); got < want-1 || got > want+1 {
				t.Errorf("%s: %d groups in ten seconds, want %d", tc.name, got, want)
			}
			for i, async := range []bool{true, false} {
				time.Sleep(2 * maxAutoPause)
				begin := time.Now()
				p.untilCommitted(p.mustAdd(newLoad(tb, async, 2*loads+int64(i), 1)))
				if took := time.Since(begin); took > 5*ms+tc.write+tc.commit {
					t.Errorf("%s: a row after a pause took %v", tc.name, took)
				}
			}
			wantRows(t, p.f, 1, ints(0, 2*loads+2)...)
		})
	}
}

// TestAQuietTableSavesUpCommits: a few writes in a row do not wait for the budget, and later ones do.
func TestAQuietTableSavesUpCommits(t *testing.T) {
	bubble(t, func(t *testing.T) {
		p := startPaced(t, nil)
		defer p.end()
		for i := range int64(6) {
			took := p.untilCommitted(p.mustAdd(newLoad(tableWithInterval(1, meta.AutoIntervalMs), true, i, 1)))
			if atOnce := took <= 15*ms; atOnce != (i < 5) {
				t.Errorf("write %d took %v", i, took)
			}
		}
	})
}

// TestTheEndOfAStreamBorrowsACommit: the last rows of a dense stream do not wait for a short pause, but a table that stops
// again and again gets no more commits for that, and no group waits for longer than the longest pause.
func TestTheEndOfAStreamBorrowsACommit(t *testing.T) {
	tb := tableWithInterval(1, meta.AutoIntervalMs)
	for _, tc := range []struct {
		active         int
		pause, longest time.Duration
	}{
		{1, 250 * ms, quietTime},
		{20, time.Second, quietTime},
		{30, 1500 * ms, time.Second},
		{1000, maxAutoPause, maxAutoPause},
	} {
		bubble(t, func(t *testing.T) {
			p := startPaced(t, func(o *Options) { o.ActiveTables = func() int { return tc.active } })
			defer p.end()
			var rows int64
			stream := func(d time.Duration, each func(Ack)) Ack {
				first := rows
				rows += int64(d / ms)
				return p.stream(tb, first, d, each)
			}
			const commitTime = 10 * ms
			if took := p.untilCommitted(stream(2100*ms, nil)); took > tc.longest+commitTime {
				t.Errorf("with a pause of %v, the last row took %v", tc.pause, took)
			}
			before, start := p.seals(SealAuto), time.Now()
			for range 50 {
				stream(10*ms, nil)
				time.Sleep(2 * quietTime)
			}
			if got, most := p.seals(SealAuto)-before, int(time.Since(start)/tc.pause)+1; got > most {
				t.Errorf("with a pause of %v, the bursts took %d commits, want at most %d", tc.pause, got, most)
			}
			opened := map[int64]time.Time{}
			stream(2*maxAutoPause, func(ack Ack) {
				if opened[ack.TxnID].IsZero() {
					opened[ack.TxnID] = time.Now()
				}
				if age := time.Since(opened[ack.TxnID]); age > maxAutoPause+commitTime {
					t.Fatalf("with a pause of %v, a group is open for %v", tc.pause, age)
				}
			})
		})
	}
}

// TestWhoeverWaitsIgnoresTheBudget: each case comes while its table has the longest pause.
func TestWhoeverWaitsIgnoresTheBudget(t *testing.T) {
	tb := tableWithInterval(1, meta.AutoIntervalMs)
	for name, wait := range map[string]func(*paced, Ack){
		"a reader":              func(p *paced, ack Ack) { p.Want(tb.ID, ack.TxnID); p.untilCommitted(ack) },
		"an UPDATE or TRUNCATE": func(p *paced, ack Ack) { p.Seal(tb.ID); p.untilCommitted(ack) },
		"a sync load":           func(p *paced, _ Ack) { p.mustAdd(newLoad(tb, false, 1000, 1)) },
	} {
		bubble(t, func(t *testing.T) {
			p := startPaced(t, func(o *Options) { o.ActiveTables = func() int { return 1000 } })
			defer p.end()
			ack := p.stream(tb, 0, 200*ms, nil)
			if got := p.seals(SealAuto); got != 1 {
				t.Fatalf("%d groups were committed before the pause", got)
			}
			begin := time.Now()
			wait(p, ack)
			if took := time.Since(begin); took > 6*ms {
				t.Errorf("%s waited %v", name, took)
			}
		})
	}
}

// TestWaitingClientsSetThePace: with the automatic interval, a group for which clients wait is sealed when
// the commit before it has ended. So a lone client waits for nothing else, many share their groups, and
// tables do not wait for each other.
func TestWaitingClientsSetThePace(t *testing.T) {
	const begin, commit = 2 * ms, 4 * ms
	for _, tc := range []struct {
		name            string
		tables, clients int64
		async           bool
		wait            time.Duration
	}{
		{"a lone client", 1, 1, false, begin + commit},
		{"many clients", 1, 32, false, begin + 2*commit},
		{"many tables", 50, 1, false, begin + commit},
		{"readers of their own writes", 50, 1, true, 2*begin + commit},
	} {
		bubble(t, func(t *testing.T) {
			p := startPaced(t, nil)
			defer p.end()
			const rounds = 10
			var wg sync.WaitGroup
			for i := range tc.tables * tc.clients {
				wg.Go(func() {
					tb := tableWithInterval(1+i%tc.tables, meta.AutoIntervalMs)
					for round := range int64(rounds) {
						start := time.Now()
						ack := p.mustAdd(newLoad(tb, tc.async, i/tc.tables*rounds+round, 1))
						for p.Want(tb.ID, ack.TxnID); p.f.open(ack.TxnID); {
							time.Sleep(ms / 10)
						}
						if took := time.Since(start); took > tc.wait+ms/2 {
							t.Errorf("%s: a load took %v, want %v", tc.name, took, tc.wait)
						}
					}
				})
			}
			wg.Wait()
			if got := int64(p.seals(SealAuto) + p.seals(SealReader)); got > 3*rounds*tc.tables {
				t.Errorf("%s: %d groups", tc.name, got)
			}
			wantRows(t, p.f, 1, ints(0, tc.clients*rounds)...)
		})
	}
}

// TestLoopsShareOneGroup: two clients that start at different times soon have their loads in the same group. When
// one of them stops, the other waits for it once, as long as a commit takes.
func TestLoopsShareOneGroup(t *testing.T) {
	bubble(t, func(t *testing.T) {
		p := startPaced(t, nil)
		defer p.end()
		p.with(func() { p.takes["Begin"] = 0 })
		tb := tableWithInterval(1, meta.AutoIntervalMs)
		var wg sync.WaitGroup
		for client, waits := range [][]time.Duration{{4 * ms, 4 * ms, 4 * ms}, {7 * ms, 4 * ms, 8 * ms, 4 * ms}} {
			wg.Go(func() {
				time.Sleep(time.Duration(client) * ms)
				for i, want := range waits {
					start := time.Now()
					p.mustAdd(newLoad(tb, false, int64(10*client+i), 1))
					if took := time.Since(start); took != want {
						t.Errorf("load %d of client %d took %v, want %v", i, client, took, want)
					}
				}
			})
		}
		wg.Wait()
	})
}

// TestLargeLoadsCommitInHalves: four clients that write in a loop settle into groups of two.
func TestLargeLoadsCommitInHalves(t *testing.T) {
	bubble(t, func(t *testing.T) {
		p := startPaced(t, nil)
		defer p.end()
		p.with(func() { p.takes["Begin"] = 0 })
		tb := tableWithInterval(1, meta.AutoIntervalMs)
		const clients, rounds, rows = 4, 4, splitBytes / 16
		var txns [clients * rounds]int64
		var wg sync.WaitGroup
		for client := range clients {
			wg.Go(func() {
				for i := client; i < len(txns); i += clients {
					time.Sleep(time.Duration(client+1) * 7 * time.Microsecond)
					txns[i] = p.mustAdd(newLoad(tb, false, int64(i*rows), rows)).TxnID
				}
			})
		}
		wg.Wait()
		loads := map[int64]int{}
		for _, id := range txns {
			loads[id]++
		}
		for _, id := range txns[2*clients : 3*clients] {
			if loads[id] != clients/2 {
				t.Fatalf("the loads went into the groups %v", txns)
			}
		}
	})
}

// TestALongCommitSlowsNobodyElse: a commit that waited for its table does not count.
func TestALongCommitSlowsNobodyElse(t *testing.T) {
	bubble(t, func(t *testing.T) {
		p := startPaced(t, nil)
		defer p.end()
		p.with(func() { p.takes["Commit"] = 50 * time.Second })
		p.mustAdd(newLoad(tableWithInterval(2, 1), false, 0, 1))
		p.with(func() { p.takes["Commit"] = 3 * ms })
		if took := p.untilCommitted(p.stream(tableWithInterval(1, meta.AutoIntervalMs), 0, 100*ms, nil)); took > minAutoPause {
			t.Errorf("the last row took %v", took)
		}
	})
}

// TestReadersShareASeal: readers who want each row at once make a commit every 10 ms, and no
// writer waits. Without them the interval counts again.
func TestReadersShareASeal(t *testing.T) {
	for _, keys := range []meta.KeysType{meta.DuplicateKeys, meta.UniqueKeys} {
		bubble(t, func(t *testing.T) {
			p := startPaced(t, nil)
			defer p.end()
			tb := tableWithInterval(1, 3000)
			tb.Keys = keys
			last := p.stream(tb, 0, time.Second, func(ack Ack) { p.Want(1, ack.TxnID) })
			if took := p.untilCommitted(last); took > 15*ms {
				t.Errorf("the last reader waited %v", took)
			}
			if got := p.seals(SealReader); got < 100 || got > 101+sealBurst {
				t.Errorf("%d seals in a second", got)
			}
			next := p.mustAdd(newLoad(tb, true, 1000, 1))
			p.Want(1, last.TxnID) // late
			p.Want(2, next.TxnID)
			if took := p.untilCommitted(next); took < 3*time.Second {
				t.Errorf("a group that nobody wants was committed after %v", took)
			}
			wantRows(t, p.f, 1, ints(0, 1001)...)
		})
	}
}

// TestTheNextGroupBeginsBeforeTheReaderComes: once a table has readers, they wait for a commit only.
func TestTheNextGroupBeginsBeforeTheReaderComes(t *testing.T) {
	bubble(t, func(t *testing.T) {
		p := startPaced(t, nil)
		defer p.end()
		for i, want := range []time.Duration{6 * ms, 4 * ms, 4 * ms} {
			ack := p.mustAdd(newLoad(testTable(1), true, int64(i), 1))
			time.Sleep(50 * ms)
			p.Want(1, ack.TxnID)
			if took := p.untilCommitted(ack); took != want {
				t.Errorf("reader %d waited %v, want %v", i, took, want)
			}
		}
	})
}

// TestASwitchedLoadWaitsForNoInterval: whoever made a sync load of it, it waits for the next group's
// begin and for a commit. A load that asked for sync still waits for the interval.
func TestASwitchedLoadWaitsForNoInterval(t *testing.T) {
	for name, change := range map[string]func(*paced, *Load){
		"by the caller": func(_ *paced, l *Load) { l.Switched = SyncChunked },
		"urgent":        func(_ *paced, l *Load) { l.Urgent = true },
		"for want of a WAL": func(p *paced, l *Load) {
			l.Async = true
			_ = p.table(l.Table.DBID, l.Table.ID, l.Table.Name).pauseAsync(errNoWAL)
		},
	} {
		bubble(t, func(t *testing.T) {
			p := startPaced(t, nil)
			defer p.end()
			tb := tableWithInterval(1, 10000)
			for i, want := range []time.Duration{8 * ms, 6 * ms, 6 * ms, 10004 * ms} {
				l := newLoad(tb, false, int64(i), 1)
				if want < time.Second {
					change(p, l)
				}
				begin := time.Now()
				if ack := p.mustAdd(l); !ack.Visible || time.Since(begin) != want {
					t.Errorf("%s: load %d got %+v after %v, want %v", name, i, ack, time.Since(begin), want)
				}
			}
			wantRows(t, p.f, 1, ints(0, 4)...)
		})
	}
}

// TestSwitchedLoadsShareGroups: they take the readers' ration, however many there are.
func TestSwitchedLoadsShareGroups(t *testing.T) {
	bubble(t, func(t *testing.T) {
		p := startPaced(t, nil)
		defer p.end()
		var wg sync.WaitGroup
		for i := range int64(1000) {
			wg.Go(func() {
				l := newLoad(tableWithInterval(1, 10000), false, i, 1)
				l.Switched = SyncChunked
				begin := time.Now()
				if _, err := p.Add(t.Context(), l); err != nil || time.Since(begin) > 20*ms {
					t.Errorf("load %d took %v: %v", i, time.Since(begin), err)
				}
			})
			time.Sleep(ms)
		}
		wg.Wait()
		if got := p.seals(SealReader); got > 101+sealBurst {
			t.Errorf("%d groups in a second", got)
		}
		wantRows(t, p.f, 1, ints(0, 1000)...)
	})
}

// TestEarlySealWithoutANextGroup: a backend that gets no more groups still commits the one it has.
func TestEarlySealWithoutANextGroup(t *testing.T) {
	bubble(t, func(t *testing.T) {
		p := startPaced(t, nil)
		defer p.end()
		ack := p.mustAdd(newLoad(testTable(1), true, 0, 1))
		p.with(func() { p.refuses["Begin"] = doriserr.New(doriserr.Blocked, "the backend is decommissioned") })
		p.Want(1, ack.TxnID)
		if took := p.untilCommitted(ack); took != 6*ms {
			t.Errorf("the reader waited %v", took)
		}
	})
}

// TestEarlySealAfterAFailedGroup: a commit that has failed is no longer under way.
func TestEarlySealAfterAFailedGroup(t *testing.T) {
	bubble(t, func(t *testing.T) {
		p := startPaced(t, nil)
		defer p.end()
		tb := tableWithInterval(1, meta.AutoIntervalMs)
		p.with(func() { p.refuses["Write"] = doriserr.New(doriserr.ExceededLimit, "the disk is full") })
		if _, err := p.add(newLoad(tb, false, 0, 1)); err == nil {
			t.Fatal("the load did not fail")
		}
		p.with(func() { clear(p.refuses) })
		begin := time.Now()
		if p.mustAdd(newLoad(tb, false, 1, 1)); time.Since(begin) > 20*ms {
			t.Errorf("the next load took %v", time.Since(begin))
		}
	})
}

// TestRationsOfSeals: many tables share a hundred automatic seals a second, in turn, and a
// reader does not stand in their line.
func TestRationsOfSeals(t *testing.T) {
	bubble(t, func(t *testing.T) {
		p := startPaced(t, nil)
		defer p.end()
		acks := make([]Ack, 150)
		var wg sync.WaitGroup
		for i := range acks {
			wg.Go(func() { acks[i] = p.mustAdd(newLoad(tableWithInterval(int64(i+1), meta.AutoIntervalMs), true, 0, 1)) })
		}
		wg.Wait()
		time.Sleep(time.Second)
		if got := p.seals(SealAuto); got < 100 || got > 100+sealBurst {
			t.Errorf("%d seals in a second", got)
		}
		ack := p.mustAdd(newLoad(tableWithInterval(200, 10_000), true, 0, 1)) // with an automatic interval, a reader needs no ration
		time.Sleep(10 * ms)
		p.Want(200, ack.TxnID)
		if took := p.untilCommitted(ack); took != 6*ms { // the begin of the next group, and the commit
			t.Errorf("the reader waited %v", took)
		}
		time.Sleep(500 * ms)
		if slices.ContainsFunc(acks, func(a Ack) bool { return p.f.open(a.TxnID) }) {
			t.Error("a table was passed over")
		}
	})
}

// TestRationPromisesNothingBeyondTheInterval: more tables than seals do not push its line
// further and further out.
func TestRationPromisesNothingBeyondTheInterval(t *testing.T) {
	var r rateLimiter
	now := time.Unix(1e9, 0)
	due := now.Add(10 * time.Second)
	for range 5000 {
		if at := r.take(now, due); at.After(due) {
			t.Fatalf("a seal %v after the interval", at.Sub(due))
		}
	}
	if at := r.take(due, due.Add(10*time.Second)); at.After(due) {
		t.Errorf("the next round begins %v late", at.Sub(due))
	}
}

// TestFailingCommitsSlowEarlySeals: the ten WALs that a table may have waiting last through
// half a minute without commits, and the pace returns with those.
func TestFailingCommitsSlowEarlySeals(t *testing.T) {
	bubble(t, func(t *testing.T) {
		p := startPaced(t, nil)
		defer p.end()
		tb := tableWithInterval(1, meta.AutoIntervalMs)
		row := int64(0)
		add := func(d time.Duration) (last Ack) {
			for range d / (50 * ms) {
				last = p.mustAdd(newLoad(tb, true, row, 1))
				row++
				time.Sleep(50 * ms)
			}
			return last
		}
		p.with(func() { p.refuses["Write"] = doriserr.New(doriserr.FewReplicas, "two of three replicas are away") })
		add(30 * time.Second)
		p.with(func() { clear(p.refuses) })
		time.Sleep(2 * time.Minute) // the replays back off
		if took := p.untilCommitted(add(time.Second)); took > minAutoPause {
			t.Errorf("the last row took %v", took)
		}
		wantRows(t, p.f, 1, ints(0, row)...)
	})
}
