package bench

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// The cases of this file keep a pace, which loop cannot: each connection is a goroutine.

// AutoInterval stands for group_commit_interval_ms = "auto".
const AutoInterval time.Duration = -1

func intervalName(d time.Duration) string {
	if d == AutoInterval {
		return "auto"
	}
	return fmt.Sprint(d.Milliseconds(), " ms")
}

// The paces of Visible.
const (
	Idle   = "idle"
	Steady = "steady"
	Bursts = "bursts"
)

const (
	// idleGap is the time between two rows of pace Idle. It is in step with no usual interval.
	idleGap = 137 * time.Millisecond
	// A burst lasts for burstTime of each burstPeriod.
	burstTime, burstPeriod = 100 * time.Millisecond, 500 * time.Millisecond
	// pollPause is the time between two questions about a transaction.
	pollPause = 500 * time.Microsecond
)

// Visible sends one-row async INSERTs on a schedule. Its latency is the time from when a row
// is due until its transaction is visible, and it counts versions.
type Visible struct {
	Pace string
	// Rate is the rows per second of Steady, and of Bursts within a burst.
	Rate        int
	Interval    time.Duration
	Connections int
}

func (c Visible) names() (test, variant string) { return c.Pace, intervalName(c.Interval) }

// due is when row i is to be sent.
func (c Visible) due(i int64) time.Duration {
	at := time.Duration(i) * time.Second / time.Duration(c.Rate)
	switch c.Pace {
	case Idle:
		return time.Duration(i) * idleGap
	case Bursts:
		return at/burstTime*burstPeriod + at%burstTime
	}
	return at
}

func (c Visible) run(ctx context.Context, s *session, r *Result) error {
	return s.paced(ctx, r, model{interval: c.Interval}, c.Connections, "", func(ctx context.Context, w *rowWriters, p *pass) error {
		sent := newSentRows(pollPause)
		g, ctx := errgroup.WithContext(ctx)
		g.Go(func() error { return sent.watch(ctx, s) })
		g.Go(func() error {
			defer sent.ended.Store(true)
			var next atomic.Int64
			return w.each(ctx, func(conn *Conn) (more bool, err error) {
				due := c.due(next.Add(1) - 1)
				if due >= p.limit {
					return false, nil
				}
				// A row that is late counts from its place in the schedule.
				from := p.start.Add(due)
				if wait := time.Until(from); wait > 0 {
					time.Sleep(wait)
					from = time.Now()
				}
				_, txnID, err := w.insert(conn)
				if err == nil {
					sent.add(txnID, from)
				}
				return true, err
			})
		})
		if err := g.Wait(); err != nil {
			return err
		}
		for txnID, rows := range sent.since {
			p.count++
			for _, from := range rows {
				p.latency.Add(sent.seen[txnID].Sub(from))
			}
		}
		p.elapsed = p.limit
		return nil
	})
}

// ReadOwnWrites has each connection insert a row in async mode and select it, in turn. The
// table has the default interval. Its latency is that of the SELECT.
type ReadOwnWrites struct {
	// ByKey takes a UNIQUE KEY table with a row store; a DUPLICATE KEY one needs a query.
	ByKey       bool
	Connections int
	// Pause follows each SELECT.
	Pause time.Duration
}

func (c ReadOwnWrites) names() (test, variant string) {
	test, variant = "query", connections(c.Connections)
	if c.ByKey {
		test = "by key"
	}
	if c.Pause > 0 {
		variant += fmt.Sprint(", pauses of ", c.Pause)
	}
	return test, variant
}

func (c ReadOwnWrites) run(ctx context.Context, s *session, r *Result) error {
	return s.paced(ctx, r, model{unique: c.ByKey, rowStore: c.ByKey}, c.Connections, ", read_own_writes = strict", func(ctx context.Context, w *rowWriters, p *pass) error {
		var mu sync.Mutex
		err := w.each(ctx, func(conn *Conn) (more bool, err error) {
			id, _, err := w.insert(conn)
			if err != nil {
				return false, err
			}
			from := time.Now()
			rows, err := conn.Query(fmt.Sprintf("SELECT score FROM %s WHERE id = %d", w.path, id))
			if err != nil {
				return false, err
			}
			mu.Lock()
			p.add(1, from, time.Now())
			r.expect("the number of rows that a read finds after its write", int64(len(rows)), 1, 1)
			mu.Unlock()
			time.Sleep(c.Pause)
			return time.Since(p.start) < p.limit, nil
		})
		p.elapsed = time.Since(p.start)
		return err
	})
}

// rowWriters are connections that insert one row at a time into a table.
type rowWriters struct {
	path  string
	conns []*Conn
	rows  atomic.Int64
}

// insert adds a row with a new id.
func (w *rowWriters) insert(c *Conn) (id, txnID int64, err error) {
	id = w.rows.Add(1)
	txnID, err = c.insert("INSERT INTO " + w.path + " VALUES (" + strconv.FormatInt(id, 10) + ", 'name', 1)")
	return id, txnID, err
}

// each calls step on all connections at once, as long as it asks for more.
func (w *rowWriters) each(ctx context.Context, step func(*Conn) (more bool, err error)) error {
	g, ctx := errgroup.WithContext(ctx)
	for _, c := range w.conns {
		g.Go(func() error {
			for ctx.Err() == nil {
				if more, err := step(c); !more || err != nil {
					return err
				}
			}
			return ctx.Err()
		})
	}
	return g.Wait()
}

// paced makes a table and n connections with more settings, and calls play to warm up and to
// measure. play fills the pass, and returns when all its rows are visible.
func (s *session) paced(ctx context.Context, r *Result, m model, n int, settings string, play func(context.Context, *rowWriters, *pass) error) error {
	if !s.Doris {
		return errors.New("this benchmark is about group commit, which MySQL does not have")
	}
	name := scratchName()
	if err := s.create(name, Tables[0], m, false); err != nil {
		return err
	}
	w := &rowWriters{path: s.path(name)}
	for i := range n {
		c, hangUp, err := s.open(ctx, "SET group_commit = async_mode"+settings)
		if err != nil {
			return fmt.Errorf("connection %d: %w", i+1, err)
		}
		defer hangUp()
		w.conns = append(w.conns, c)
	}
	s.quiesce(ctx)
	if s.say("warming up"); s.Warmup > 0 {
		if err := play(ctx, w, &pass{start: time.Now(), limit: s.Warmup}); err != nil {
			return err
		}
	}
	s.say("measuring")
	defer s.profile(ctx, s.Duration)()
	cost := s.startMeter(ctx)
	defer cost.end()
	p := &pass{start: time.Now(), limit: s.Duration}
	if err := play(ctx, w, p); err != nil {
		return err
	}
	p.lag = max(0, time.Since(p.start)-p.elapsed)
	cost.record(ctx, p, r)
	r.Connections = n
	if err := s.verify(ctx, r, "SELECT COUNT(*) FROM "+w.path, w.rows.Load(), w.rows.Load(), 0); err != nil {
		return err
	}
	return s.drop(name)
}
