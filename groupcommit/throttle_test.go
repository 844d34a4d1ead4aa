package groupcommit

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/test/effort"
)

// slowSink makes commits take time. They take turns, as publishes do.
type slowSink struct {
	*sink
	cost func(rows int64) time.Duration
	// latency is added to each commit, and does not hold up the next.
	latency time.Duration
	// backlog is the wait for compaction of each row, if it is not nil.
	backlog func() time.Duration
	turn    chan struct{}
	// spared says, by transaction, whether its commit is quick.
	spared  sync.Map
	visible sync.Map // time.Time by transaction
}

func (s *slowSink) Begin(ctx context.Context, r BeginRequest) (Txn, error) {
	tx, err := s.sink.Begin(ctx, r)
	s.spared.Store(tx.ID, r.Table.ID == 2)
	return tx, err
}

func (s *slowSink) Write(ctx context.Context, t Txn, tb *meta.Table, rows *block.Block) (Written, error) {
	if !t.Throttled {
		time.Sleep(s.waitFor(int64(rows.Rows())))
	}
	return s.sink.Write(ctx, t, tb, rows)
}

func (s *slowSink) waitFor(rows int64) time.Duration {
	if s.backlog == nil {
		return 0
	}
	return min(time.Duration(rows)*s.backlog(), 3*time.Second)
}

func (s *slowSink) Commit(ctx context.Context, t Txn, w Written, rows int64) (Outcome, error) {
	if spared, _ := s.spared.Load(t.ID); spared == false {
		s.turn <- struct{}{}
		time.Sleep(s.cost(rows))
		<-s.turn
		time.Sleep(s.latency)
	}
	s.visible.Store(t.ID, time.Now())
	out, err := s.sink.Commit(ctx, t, w, rows)
	out.Backlog = s.waitFor(rows)
	return out, err
}

// startSlow starts a backend on which the commits of all tables but table 2 are slow.
func startSlow(t *testing.T, latency time.Duration, cost func(rows int64) time.Duration) (*node, *slowSink) {
	s := &slowSink{cost: cost, latency: latency, turn: make(chan struct{}, 1)}
	return start(t, vfs.NewMem(), newFSM(t), func(n *node, o *Options) { s.sink, o.Sink = n.sink, s }), s
}

// heavyLoad has rows that count for a quarter of a mebibyte each, so that few of them are much work.
func heavyLoad(tb *meta.Table, first int64, rows int) *Load {
	l := newLoad(tb, true, first, rows)
	l.Bytes = int64(rows) << 18
	return l
}

func roomyTable(id int64) *meta.Table {
	tb := testTable(id)
	tb.Props.GroupCommitDataBytes = 64 << 20
	return tb
}

func TestAQuickCommitProvesLessAmongBusyTables(t *testing.T) {
	for others, want := range map[int64]float64{0: 2, 1: 2, 3: 1.5, 7: 1.25} {
		synctest.Test(t, func(t *testing.T) {
			th := newThrottle(new(atomic.Int64))
			th.busy.Store(others)
			th.finish(th.seal(1<<20), true)
			if got := th.capacity / firstCapacity; got != want {
				t.Errorf("beside %d busy tables the capacity grows by a factor of %v, want %v", others, got, want)
			}
		})
	}
}

func TestVisibilityIsBounded(t *testing.T) {
	const ms, run = time.Millisecond, 40 * time.Second
	for name, tc := range map[string]struct {
		// A row costs perRow, and in the second half of the run later.
		perRow, later, perCommit, latency, interval time.Duration
		writers, rows, tables                       int
		unique                                      bool
		// With light, a row counts for 32 KiB. With fades, its cost changes gradually, until the middle of the run.
		light, fades bool
		// leastRows must be stored, and answers must follow each other within gap.
		leastRows int64
		gap       time.Duration
	}{
		"steady":              {perRow: 20 * ms, later: 20 * ms, interval: time.Second, writers: 32, rows: 1, leastRows: 1900, gap: 200 * ms},
		"ordered":             {perRow: 20 * ms, later: 20 * ms, interval: time.Second, writers: 32, rows: 1, unique: true, leastRows: 1900, gap: 200 * ms},
		"a short interval":    {perRow: 20 * ms, later: 20 * ms, perCommit: 5 * ms, interval: 100 * ms, writers: 32, rows: 1, leastRows: 1800, gap: 200 * ms},
		"commits that queue":  {perRow: 20 * ms, later: 20 * ms, perCommit: 200 * ms, interval: 50 * ms, writers: 32, rows: 1, leastRows: 600, gap: 500 * ms},
		"a long interval":     {perRow: 20 * ms, later: 20 * ms, interval: 10 * time.Second, writers: 32, rows: 1, leastRows: 1900, gap: 200 * ms},
		"many writers":        {perRow: 20 * ms, later: 20 * ms, interval: time.Second, writers: 500, rows: 1, leastRows: 1900, gap: 200 * ms},
		"many tables":         {perRow: 10 * ms, later: 10 * ms, interval: time.Second, writers: 32, rows: 1, tables: 32, leastRows: 3800, gap: time.Second},
		"it becomes slower":   {perRow: 10 * ms, later: 25 * ms, interval: time.Second, writers: 32, rows: 1, leastRows: 2600, gap: 400 * ms},
		"it becomes faster":   {perRow: 30 * ms, later: 10 * ms, interval: time.Second, writers: 32, rows: 1, leastRows: 2400, gap: 400 * ms},
		"costly commits":      {perRow: 10 * ms, later: 10 * ms, perCommit: 400 * ms, interval: time.Second, writers: 32, rows: 1, leastRows: 1000, gap: 400 * ms},
		"distant replicas":    {perRow: 20 * ms, later: 20 * ms, latency: 400 * ms, interval: time.Second, writers: 32, rows: 1, leastRows: 1500, gap: 400 * ms},
		"a slow machine":      {light: true, perRow: 20 * ms, later: 20 * ms, interval: time.Second, writers: 32, rows: 1, leastRows: 1900, gap: 400 * ms},
		"slow, then slower":   {light: true, perRow: 8 * ms, later: 18 * ms, interval: time.Second, writers: 32, rows: 1, unique: true, leastRows: 3400, gap: 400 * ms},
		"it slows to a crawl": {light: true, fades: true, perRow: 10 * ms, later: 120 * ms, interval: time.Second, writers: 32, rows: 1, leastRows: 550, gap: time.Second},
		"a slow disk":         {light: true, perRow: 15 * ms, later: 15 * ms, perCommit: 300 * ms, interval: time.Second, writers: 32, rows: 1, leastRows: 1300, gap: 400 * ms},
		"many slow tables":    {light: true, fades: true, perRow: 4 * ms, later: 20 * ms, interval: time.Second, writers: 8, rows: 1, tables: 8, leastRows: 2700, gap: time.Second},
		"a fixed delay":       {perRow: ms, later: ms, latency: 1200 * ms, interval: time.Second, writers: 32, rows: 1, leastRows: 200, gap: time.Second},
		"loads of 4 s a time": {perRow: 20 * ms, later: 20 * ms, interval: time.Second, writers: 4, rows: 200, leastRows: 1900, gap: 8 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			if tc.tables == 0 {
				effort.Needs(t, effort.Usual)
			}
			bubble(t, func(t *testing.T) {
				begun := time.Now()
				n, s := startSlow(t, tc.latency, func(rows int64) time.Duration {
					perRow := tc.perRow
					if since := time.Since(begun); since > run/2 {
						perRow = tc.later
					} else if tc.fades {
						perRow += (tc.later - tc.perRow) * (since / ms) / (run / 2 / ms)
					}
					return tc.perCommit + time.Duration(rows)*perRow
				})
				tb := roomyTable(1)
				tb.Props.GroupCommitIntervalMs = int32(tc.interval.Milliseconds())
				if tc.unique {
					tb.Keys = meta.UniqueKeys
				}
				var (
					rows     atomic.Int64
					writers  sync.WaitGroup
					mu       sync.Mutex
					acked    = map[int64]time.Time{}
					last     = begun
					gap, lag time.Duration
				)
				for i := range tc.writers {
					nth := i % max(tc.tables, 1)
					own := testTable(int64(1 + 2*nth))
					own.Props, own.Keys = tb.Props, tb.Keys
					writers.Go(func() {
						for time.Since(begun) < run && rows.Load() < 10_000 {
							l := heavyLoad(own, rows.Add(int64(tc.rows)), tc.rows)
							if tc.light {
								l.Bytes /= 8
							}
							ack := n.mustAdd(l)
							mu.Lock()
							if acked[ack.TxnID].IsZero() {
								acked[ack.TxnID] = time.Now()
							}
							if time.Since(begun) > run/8 { // by then the capacity is measured
								gap = max(gap, time.Since(last))
							}
							last = time.Now()
							mu.Unlock()
						}
					})
				}
				for i := range int64(10) {
					time.Sleep(run / 10)
					from := time.Now()
					n.mustAdd(newLoad(testTable(2), true, i, 1))
					if waited := time.Since(from); waited > 0 {
						t.Errorf("a load into another table waited %s", waited)
					}
				}
				writers.Wait()
				n.end()
				for id, at := range acked {
					visible, _ := s.visible.Load(id)
					lag = max(lag, visible.(time.Time).Sub(at))
				}
				t.Logf("%d rows, the longest lag is %s and the longest gap between answers %s", rows.Load(), lag, gap)
				if lag > tc.interval+3*time.Second || rows.Load() < tc.leastRows || gap > tc.gap {
					t.Errorf("want a lag within 3 s of the interval, %d rows and gaps within %s", tc.leastRows, tc.gap)
				}
				if table := n.table(1, 1, ""); table.throttle.pending != 0 || n.busyTables.Load() != 0 || table.held.Load() != 0 || n.Stats()[1].Throttled == 0 {
					t.Errorf("%d of work and %d bytes are left, %+v", table.throttle.pending, table.held.Load(), n.Stats()[1])
				}
			})
		})
	}
}

func TestCompactionSlowsWritersButNotAcknowledgedRows(t *testing.T) {
	bubble(t, func(t *testing.T) {
		const ms = time.Millisecond
		n, s := startSlow(t, 0, func(rows int64) time.Duration { return time.Duration(rows) * 20 * ms })
		defer n.end()
		var backlog atomic.Int64
		s.backlog = func() time.Duration { return time.Duration(backlog.Load()) }
		tb, next := roomyTable(1), int64(0)
		for _, phase := range []struct {
			backlog     time.Duration
			least, most int64
		}{{0, 450, 550}, {100 * ms, 180, 220}, {time.Second, 18, 22}, {0, 450, 550}} {
			backlog.Store(int64(phase.backlog))
			var rows int64
			var lag time.Duration
			for begun := time.Now(); time.Since(begun) < 20*time.Second; next++ {
				n.mustAdd(heavyLoad(tb, next, 1))
				lag = max(lag, n.Stats()[1].Lag)
				if time.Since(begun) > 10*time.Second {
					rows++
				}
			}
			if rows < phase.least || rows > phase.most || lag > 2*time.Second {
				t.Errorf("%+v: %d rows in the last 10 s, with a lag of up to %s", phase, rows, lag)
			}
		}
	})
}

// outage fails the writes that begin between two times, and at least one.
type outage struct {
	*slowSink
	from, until time.Time
	err         error
	failed      atomic.Bool
}

func (o *outage) Write(ctx context.Context, t Txn, tb *meta.Table, rows *block.Block) (Written, error) {
	if now := time.Now(); now.After(o.from) && (!o.failed.Load() || now.Before(o.until)) {
		o.failed.Store(true)
		return nil, cmp.Or(o.err, errors.New("no replica answers"))
	}
	return o.slowSink.Write(ctx, t, tb, rows)
}

func TestOrderedGroupsCatchUpAfterAReplay(t *testing.T) {
	const ms = time.Millisecond
	for name, tc := range map[string]struct {
		outage, pause, retry, caughtUp time.Duration
		err                            error
	}{
		"late replicas":                  {err: doriserr.New(doriserr.FewReplicas, "no majority"), retry: 5 * time.Second},
		"one failure at full speed":      {retry: 5 * time.Second, caughtUp: 10 * time.Second},
		"one failure under a light load": {pause: 500 * ms, retry: 5 * time.Second, caughtUp: 10 * time.Second},
		"a short outage":                 {outage: 3 * time.Second, pause: 200 * ms, retry: 5 * time.Second, caughtUp: 12 * time.Second},
		"a late retry":                   {pause: 200 * ms, retry: 15 * time.Second, caughtUp: 20 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T) {
				s := &slowSink{cost: func(rows int64) time.Duration { return time.Duration(rows) * 20 * ms }, turn: make(chan struct{}, 1)}
				from := time.Now().Add(3 * time.Second)
				n := start(t, vfs.NewMem(), newFSM(t), func(n *node, o *Options) {
					s.sink, o.Sink = n.sink, &outage{slowSink: s, from: from, until: from.Add(tc.outage), err: tc.err}
					o.ReplayRetryInterval, o.ReplayRetryMax = tc.retry, time.Minute
				})
				defer n.end()
				n.maxWALs.Store(10)
				tb, rows := roomyTable(1), 0
				tb.Keys = meta.UniqueKeys
				for ; time.Since(from) < tc.caughtUp+5*time.Second && !t.Failed(); rows++ {
					n.mustAdd(heavyLoad(tb, int64(rows), 1))
					if lag := n.Stats()[1].Lag; time.Since(from) > tc.caughtUp && lag > 3*time.Second {
						t.Errorf("%s after the failure, the lag is %s", time.Since(from), lag)
					}
					time.Sleep(tc.pause)
				}
				time.Sleep(3 * time.Second)
				if got := len(n.sink.visible(1)); got != rows || n.counters.Replayed.Load() == 0 {
					t.Errorf("%d of %d rows are visible after %d replays", got, rows, n.counters.Replayed.Load())
				}
			})
		})
	}
}

func TestWritesWhileCommitsHang(t *testing.T) {
	bubble(t, func(t *testing.T) {
		n, s := startSlow(t, 0, func(int64) time.Duration { return 0 })
		defer n.end()
		tb := roomyTable(1)
		for i := range int64(2) { // so that its capacity is measured
			n.mustAdd(heavyLoad(tb, 500+2*i, 2))
			time.Sleep(2 * time.Second)
		}
		s.turn <- struct{}{}
		for i := range int64(60) {
			n.mustAdd(heavyLoad(tb, 4*i, 2))
			time.Sleep(time.Second)
		}
		if got := n.Stats()[1]; got.Throttled != 0 || got.Lag != time.Minute || got.Overdue != 59*time.Second {
			t.Errorf("after a minute of light loads: %+v", got)
		}
		go n.mustAdd(heavyLoad(tb, 1000, 30))
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		if _, err := n.Add(ctx, heavyLoad(tb, 2000, 1)); !doriserr.Is(err, doriserr.NotAdmitted) {
			t.Errorf("a load whose time ends in the queue: %v", err)
		}
		if _, ok := n.TryAdd(heavyLoad(tb, 2001, 1)); ok {
			t.Error("TryAdd passed the throttle")
		}
		<-s.turn
		time.Sleep(2 * time.Second)
		if got, rows := n.Stats()[1], len(n.sink.visible(1)); got.Lag != 0 || rows != 154 {
			t.Errorf("afterwards %d rows are visible: %+v", rows, got)
		}
	})
}

// slowWriter takes a second to write a group of more than one row.
type slowWriter struct{ *sink }

func (s slowWriter) Write(ctx context.Context, t Txn, tb *meta.Table, rows *block.Block) (Written, error) {
	if rows.Rows() > 1 {
		time.Sleep(time.Second)
	}
	return s.sink.Write(ctx, t, tb, rows)
}

func TestFullMemoryMakesNoTinyGroups(t *testing.T) {
	bubble(t, func(t *testing.T) {
		n := start(t, vfs.NewMem(), newFSM(t), func(n *node, o *Options) { o.Sink = slowWriter{n.sink} })
		defer n.end()
		// There is room for two groups of four loads, and one more load.
		tb, groups := testTable(1), map[int64]bool{}
		tb.Props.GroupCommitDataBytes = 4 << 18
		n.mem.limit.Store(9 << 18)
		for i := range int64(16) {
			groups[n.mustAdd(heavyLoad(tb, i, 1)).TxnID] = true
			// With equal pauses, a load would come at the very instant at which a group frees its memory,
			// and the scheduler would decide which is first.
			time.Sleep(time.Duration(20-i) * time.Millisecond)
		}
		if len(groups) != 4 {
			t.Errorf("16 loads made %d groups", len(groups))
		}
	})
}

func TestLightTablesDoNotWaitForMemory(t *testing.T) {
	bubble(t, func(t *testing.T) {
		n := start(t, vfs.NewMem(), newFSM(t), nil)
		defer n.end()
		limit := n.mem.limit.Load()
		n.mem.try(limit)
		time.AfterFunc(time.Second/2, func() { n.mem.release(limit) })
		// An eighth of the limit has room for 32 of these loads.
		for id := range int64(33) {
			from := time.Now()
			n.mustAdd(heavyLoad(roomyTable(1+id), 0, 1))
			if waited := time.Since(from); (waited > 0) != (id == 32) {
				t.Errorf("load %d waited %s", id, waited)
			}
		}
	})
}
