package flight

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"sync"
	"time"

	"github.com/apache/arrow-go/v18/arrow/flight"

	"dorisgo/doriserr"
)

const (
	// windowBytes is how far a statement runs ahead of its reader.
	windowBytes = 4 << 20
	// While another statement waits for the session, the first runs up to overflowBytes ahead, so
	// that it can end, and fails if its reader then makes no room for overflowPatience. A client
	// may well send the second before it reads on.
	overflowBytes    = 64 << 20
	overflowPatience = 5 * time.Second
	// cursorBytes is about the memory of an empty cursor.
	cursorBytes = 2 << 10
)

var errNoResult = doriserr.New(doriserr.UnknownStatement,
	"the ticket names no result: it was already read or cancelled, was not fetched within net_write_timeout, or belongs to another user or frontend. Run the statement again")

const seeWriteTimeout = "see net_write_timeout"

func unread(d time.Duration, why string) error {
	return doriserr.New(doriserr.Timeout, "the result was dropped, because it was not read for %s: %s", d, why)
}

// cursor takes the messages of a result from the statement's goroutine to the call that reads
// them, once. Its memory is part of the statements' budget.
type cursor struct {
	session *session
	handle  string
	// cancel ends the statement.
	cancel context.CancelFunc
	// ready is closed when the statement has ended or waits for its reader.
	ready chan struct{}
	// room wakes the statement, more the reader.
	room, more chan struct{}

	mu    sync.Mutex
	queue []*flight.FlightData
	bytes int
	// readySince is zero until then. expiry closes the cursor if nobody reads what the statement has left.
	readySince time.Time
	expiry     *time.Timer
	// done says that no message will be added, and err why, unless the result is complete.
	done            bool
	err             error
	claimed, closed bool
}

// startCursor calls run in a goroutine, whose context ends when the cursor is closed.
func (s *session) startCursor(run func(context.Context, *cursor) error) (*cursor, error) {
	srv := s.srv
	if err := s.budget().Take(cursorBytes); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(s.ctx)
	c := &cursor{session: s, handle: rand.Text(), cancel: cancel, ready: make(chan struct{}), room: make(chan struct{}, 1), more: make(chan struct{}, 1)}
	srv.mu.Lock()
	srv.cursors[c.handle] = c
	s.usage.cursors++
	err := srv.spawn(func() { c.finish(run(ctx, c)) })
	srv.mu.Unlock()
	if err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

// cursorOf finds a result of the caller's login, which may have several sessions; nil if there is none.
func (s *Server) cursorOf(ctx context.Context, handle []byte) *cursor {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.cursors[string(handle)]; c != nil && c.session.login == callerOf(ctx).login {
		return c
	}
	return nil
}

func sizeOf(m *flight.FlightData) int { return len(m.DataHeader) + len(m.DataBody) }

// put adds a copy of a message, and waits until the reader has caught up far enough.
func (c *cursor) put(ctx context.Context, m *flight.FlightData) error {
	if err := c.add(&flight.FlightData{DataHeader: bytes.Clone(m.DataHeader), DataBody: bytes.Clone(m.DataBody)}); err != nil {
		return err
	}
	for since := time.Now(); ; {
		limit, patience, why := windowBytes, c.session.state.Load().writeTimeout, seeWriteTimeout
		if c.session.waiting.Load() > 0 {
			limit, patience, why = overflowBytes, min(patience, overflowPatience), "another statement waited for its session. Read it first, or use two sessions"
		}
		if !c.pauses(limit) {
			return nil
		}
		if time.Since(since) >= patience {
			return unread(patience, why)
		}
		select {
		case <-c.room:
			since = time.Now()
		case <-c.session.wanted:
		case <-time.After(patience - time.Since(since)):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (c *cursor) add(m *flight.FlightData) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return context.Canceled
	}
	if err := c.session.budget().Take(sizeOf(m)); err != nil {
		return err
	}
	c.queue, c.bytes = append(c.queue, m), c.bytes+sizeOf(m)
	poke(c.more)
	return nil
}

// pauses reports whether more than limit bytes wait. The client gets its ticket once the window is full.
func (c *cursor) pauses(limit int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.bytes > windowBytes {
		c.setReady()
	}
	return c.bytes > limit
}

// setReady lets GetFlightInfo answer. c.mu is held.
func (c *cursor) setReady() {
	if c.readySince.IsZero() {
		c.readySince = time.Now()
		close(c.ready)
	}
}

// finish notes the end of the statement.
func (c *cursor) finish(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.done, c.err = true, cmp.Or(c.err, err); err != nil {
		c.drop(len(c.queue))
	}
	if !c.closed {
		c.expiry = time.AfterFunc(c.session.state.Load().writeTimeout, c.expire)
	}
	c.setReady()
	poke(c.more)
}

// drop frees the first n messages. c.mu is held.
func (c *cursor) drop(n int) {
	for _, m := range c.queue[:n] {
		c.bytes -= sizeOf(m)
		c.session.budget().Give(sizeOf(m))
	}
	clear(c.queue[:n])
	c.queue = c.queue[n:]
}

// await waits until the client can be answered. whole says that the statement has ended.
func (c *cursor) await(ctx context.Context) (whole bool, _ error) {
	select {
	case <-c.ready:
	case <-ctx.Done():
		return false, ctx.Err()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.done, c.err
}

// expectsReader reports whether a client is about to come for the result.
func (c *cursor) expectsReader() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.claimed && (c.readySince.IsZero() || time.Since(c.readySince) < stopGrace)
}

// send sends the result and closes the cursor, unless another call has come first.
func (c *cursor) send(ctx context.Context, to flight.DataStreamWriter) error {
	if !c.claim() {
		return errNoResult
	}
	defer c.close()
	for {
		m, done, err := c.next()
		switch {
		case m != nil:
			if err := to.Send(m); err != nil {
				return err
			}
		case done:
			return err
		default:
			select {
			case <-c.more:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
}

func (c *cursor) claim() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.claimed || c.closed {
		return false
	}
	c.claimed = true
	return true
}

// next takes a message. Without one it says whether more will come, and how the statement has ended.
func (c *cursor) next() (m *flight.FlightData, done bool, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.queue) > 0 {
		m = c.queue[0]
		c.drop(1)
		if poke(c.room); c.expiry != nil {
			c.expiry.Reset(c.session.state.Load().writeTimeout)
		}
	}
	return m, c.done, c.err
}

func (c *cursor) expire() {
	c.mu.Lock()
	if len(c.queue) == 0 && c.claimed {
		c.mu.Unlock()
		return // its last message is on the way
	}
	c.err = cmp.Or(c.err, unread(c.session.state.Load().writeTimeout, seeWriteTimeout))
	c.mu.Unlock()
	c.close()
}

// close ends the statement and frees the result.
func (c *cursor) close() {
	c.mu.Lock()
	again := c.closed
	c.closed, c.err = true, cmp.Or(c.err, context.Canceled)
	if c.drop(len(c.queue)); c.expiry != nil {
		c.expiry.Stop()
	}
	c.mu.Unlock()
	if again {
		return
	}
	c.cancel()
	s := c.session
	s.budget().Give(cursorBytes)
	s.srv.mu.Lock()
	defer s.srv.mu.Unlock()
	delete(s.srv.cursors, c.handle)
	s.usage.cursors--
	s.srv.forget(s)
}
