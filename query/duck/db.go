package duck

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/doriserr"
	"dorisgo/internal/share"
)

// DB runs queries on an instance, which it replaces if a fatal error hit it.
// Its methods may be called from many goroutines. Each kind of work gets a DB of its own,
// so that none takes another's slots, memory or lifetime.
type DB struct {
	opts  Options
	slots *share.Queue
	turns *turns
	// lifetime ends with Close and interrupts whatever still runs.
	lifetime context.Context
	end      context.CancelCauseFunc
	// small runs the queries over few rows, which smallQueries counts. It may be nil.
	small        *DB
	smallQueries atomic.Int64
	// spare runs the queries for which another user has left no memory. It is nil in small and spare.
	spare *DB
	// inner runs the queries of Passing.
	inner *DB

	mu     sync.Mutex
	in     *instance // nil once closed, and in a sibling before its first use
	active sync.WaitGroup
}

// Open starts an instance with locked settings.
func Open(o Options) (*DB, error) {
	if err := errors.Join(checkLibrary(mapping.LibraryVersion()), o.validate()); err != nil {
		return nil, err
	}
	o = o.withDefaults()
	if o.TempDir != "" {
		if err := os.MkdirAll(o.TempDir, 0o755); err != nil {
			return nil, fmt.Errorf("duck: %w", err)
		}
	}
	in, err := openInstance(o)
	if err != nil {
		return nil, err
	}
	d := &DB{opts: o, in: in, slots: share.NewQueue(o.MaxConcurrent), turns: &turns{demand: demand{writes: o.Writes}}}
	d.small, d.spare = d.newSmall(), d.newSpare()
	d.inner = d.newInner()
	d.lifetime, d.end = context.WithCancelCause(context.Background())
	return d, nil
}

// sibling returns a DB that shares the slots and turns of d, and opens its own instance at its first query.
func (d *DB) sibling(o Options) *DB {
	o.Logger = d.opts.Logger
	s := &DB{opts: o, slots: d.slots, turns: d.turns}
	s.lifetime, s.end = context.WithCancelCause(context.Background())
	return s
}

// Close interrupts what runs and waits until it has ended and every Rows is
// closed. The memory of the instance is free afterwards.
func (d *DB) Close() (err error) {
	d.mu.Lock()
	in := d.in
	d.in = nil
	d.end(doriserr.New(doriserr.Stopping, "the query engine is stopping"))
	d.mu.Unlock()
	for _, sibling := range []*DB{d.small, d.spare, d.inner} {
		if sibling != nil {
			err = errors.Join(err, sibling.Close())
		}
	}
	d.active.Wait()
	if in != nil {
		in.release()
	}
	return err
}

// enter waits for a slot and opens a connection on the instance in service. ctx comes from bound.
// The caller calls leave once it has closed the connection.
func (d *DB) enter(ctx context.Context) (c *conn, leave func(), err error) {
	free, err := d.slots.Enter(ctx)
	if err != nil {
		return nil, nil, err
	}
	if c, err = d.connect(); err != nil {
		free()
		return nil, nil, err
	}
	c.turns = d.turns
	if share.User(ctx) == "" {
		return c, func() { d.active.Done(); free() }, nil
	}
	demand := &d.turns.demand
	demand.running.Add(1)
	return c, func() { demand.ended.Add(1); demand.running.Add(-1); d.active.Done(); free() }, nil
}

func (d *DB) connect() (_ *conn, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := context.Cause(d.lifetime); err != nil {
		return nil, err
	}
	if d.in == nil {
		if d.in, err = openInstance(d.opts); err != nil {
			return nil, err
		}
	}
	c, err := d.in.connect()
	if err != nil {
		if err := d.replaceLocked(d.in, err); err != nil {
			return nil, err
		}
		if c, err = d.in.connect(); err != nil {
			return nil, err
		}
	}
	d.active.Add(1)
	return c, nil
}

// inspect looks at an error of a connection on in and takes the instance out of
// service if the error made it useless. Others that work on it see their own
// error or end undisturbed; its memory goes with the last of them.
func (d *DB) inspect(in *instance, err error) {
	if !invalidates(err) {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.replaceLocked(in, err); err != nil {
		d.opts.Logger.Error("cannot replace the query engine's instance", "err", err)
	}
}

func (d *DB) replaceLocked(in *instance, cause error) error {
	if d.in == nil || d.in != in {
		return nil
	}
	fresh, err := openInstance(d.opts)
	if err != nil {
		return err
	}
	d.opts.Logger.Error("query engine met a fatal error; its instance was replaced", "err", cause)
	d.in = fresh
	in.release()
	return nil
}

// run does work on a connection of its own; if the instance turns out to have
// been invalidated by somebody else's query before, it is done again once.
func (d *DB) run(ctx context.Context, work func(context.Context, *conn) error) error {
	ctx, cancel := d.bound(ctx)
	defer cancel()
	for attempt := 0; ; attempt++ {
		c, leave, err := d.enter(ctx)
		if err != nil {
			return clientError(err)
		}
		in := c.in
		err = work(ctx, c)
		d.inspect(in, err)
		err = c.blame(ctx, err)
		c.close()
		leave()
		if err == nil || attempt > 0 || !wasInvalid(err) {
			return clientError(err)
		}
	}
}

// bound makes a context that ends with ctx and with the DB.
func (d *DB) bound(ctx context.Context) (context.Context, context.CancelFunc) {
	both, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(d.lifetime, func() { cancel(context.Cause(d.lifetime)) })
	return both, func() { stop(); cancel(nil) }
}
