package duck

import (
	"context"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/internal/bitmap"
)

// conn is one connection: it serves one query and is closed with it, and its
// TEMP tables and views go with it. It is owned by one goroutine at a time.
type conn struct {
	in  *instance
	raw mapping.Connection
	key connKey
	// turns may be nil.
	turns *turns
	// watched are the files that its query may read.
	watched []watchedFile
	// fed are the relations that the engine reads from Go's memory, by name.
	fed map[string]*fedRelation
	// dead has the dead rows of the files that its query reads.
	dead []bitmap.Bitmap
	// rangeJoin says that its query has the rangeJoinHint.
	rangeJoin bool
	// feedErr is the first error of a feed, which the engine cannot carry.
	feedErr atomic.Pointer[error]
	// shortYear is for Rows.ShortYear. DuckDB has no warnings, so function moment leaves the date here.
	shortYear atomic.Pointer[string]
	// client is its ClientContext, and endMeter tells its Meter. Both are nil if it has none.
	client   unsafe.Pointer
	endMeter func()
}

func (c *conn) close() {
	if c.endMeter != nil {
		c.endMeter()
	}
	mapping.Disconnect(&c.raw)
	conns.Delete(c.key)
	for _, w := range c.watched {
		w.stop()
	}
	c.in.release()
}

// interruptEvery is how often a call whose context has ended is told so again:
// DuckDB forgets an interruption that comes between two of its steps.
const interruptEvery = 20 * time.Millisecond

// call runs fn, a call into DuckDB, interrupts it when ctx ends, and waits for
// it in any case. If ctx ended and fn failed, the reason of ctx is the error.
func (c *conn) call(ctx context.Context, fn func() error) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if c.client != nil {
		defer measure(c.client)()
	}
	if c.in.spare {
		defer raiseCap()()
	}
	if ctx.Done() == nil {
		return fn()
	}
	done, stopped := make(chan struct{}), make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(stopped)
		tick := time.NewTicker(interruptEvery)
		defer tick.Stop()
		for {
			mapping.Interrupt(c.raw)
			select {
			case <-done:
				return
			case <-tick.C:
			}
		}
	})
	err := fn()
	close(done)
	if !stop() {
		<-stopped
	}
	if err != nil {
		if cause := context.Cause(ctx); cause != nil {
			return cause
		}
		if cause := c.feedErr.Load(); cause != nil {
			return *cause
		}
	}
	return err
}

// exec runs one statement and drops its result.
func (c *conn) exec(ctx context.Context, sql string) error {
	return c.call(ctx, func() error {
		var res mapping.Result
		defer mapping.DestroyResult(&res)
		if mapping.Query(c.raw, sql, &res) == mapping.StateError {
			return &engineError{mapping.ResultError(&res)}
		}
		return nil
	})
}

// query starts one statement whose result is produced while it is fetched, so
// that a large result takes no memory here. The caller destroys the result.
func (c *conn) query(ctx context.Context, sql string) (res mapping.Result, err error) {
	err = c.call(ctx, func() error {
		pending, err := c.plan(sql)
		if pending.Ptr == nil {
			return errNoMemory
		}
		defer mapping.DestroyPending(&pending)
		if err != nil {
			return err
		}
		if err := runTasks(ctx, pending, &turn{turns: c.turns}); err != nil {
			return err
		}
		if mapping.ExecutePending(pending, &res) == mapping.StateError {
			err := &engineError{mapping.ResultError(&res)}
			mapping.DestroyResult(&res)
			return err
		}
		return nil
	})
	return res, err
}
