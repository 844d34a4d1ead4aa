package peer

import (
	"context"
	"encoding/binary"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
)

// A caller's messages are a byte that says what they are, the call's id, 8 bytes,
// and the request of a call. An answer is a byte that says what it is, the id, and
// the reply, or the google.rpc.Status of what went wrong.
const (
	callMade    = 0
	callGivenUp = 1 // nobody waits for the answer any more

	callDone   = 0
	callFailed = 1
	// restUnread is the last message of a server that stops in order: it has read none of the calls that have no answer.
	// Its id is 0, which no call has.
	restUnread = 2

	headBytes = 1 + 8
)

// Calls makes calls to one service of one peer, over one connection for messages
// that is opened when it is needed: a peer that is gone is dialled by those who call
// it, and by nobody else. It is safe for concurrent use.
type Calls struct {
	open   func(ctx context.Context) (*Messages, error)
	ctx    context.Context //nolint:containedctx // ends with Close
	cancel context.CancelFunc
	// pipe is set if the service is in this process.
	pipe    *pipe
	service string

	mu      sync.Mutex
	conn    *Messages
	opening chan struct{} // closed when an attempt to open has ended
	// After a failed attempt calls fail with refused until redial.
	refused error
	redial  time.Time
	backoff retry.Backoff
	id      uint64
	waiting map[uint64]waitingCall
	// check is what nextCheck returns, and nil while no timer runs.
	check chan struct{}
	wg    sync.WaitGroup
}

// waitingCall is a call without an answer.
type waitingCall struct {
	reply proto.Message
	done  chan error // has room for the one answer
}

func newCalls(open func(ctx context.Context) (*Messages, error)) *Calls {
	c := &Calls{open: open, waiting: map[uint64]waitingCall{}, backoff: retry.Backoff{Min: 20 * time.Millisecond, Max: time.Second}}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

// Call sends a request and waits for the answer: the reply of its handler, which
// is read into reply unless that is nil, or its error. Errors of its own: what
// NotSent recognises if the request never left, of kind NoBackend or NoPrivilege if
// the peer cannot be reached; Unknown if the connection broke before an answer;
// ctx's if that ended first, and then the handler's context ends soon. A call to a
// peer that hangs ends with ctx, unless it is just writing to a socket that is full:
// that may last 15 s.
func (c *Calls) Call(ctx context.Context, request, reply proto.Message) error {
	m, err := c.connect(ctx)
	if err != nil {
		return err
	}
	if c.pipe != nil { // the connection has proved who is there
		if made, err := c.pipe.direct.Load().call(ctx, c.service, request, reply); made {
			return err
		}
	}
	id, answer, err := c.send(ctx, m, request, reply)
	if err != nil {
		return err
	}
	select {
	case err := <-answer:
		return err
	case <-ctx.Done():
		c.giveUp(m, id)
		return ctx.Err()
	}
}

// Call is Calls.Call with a new reply of type M, which is nil after an error.
func Call[M any, R interface {
	*M
	proto.Message
}](ctx context.Context, c *Calls, request proto.Message) (R, error) {
	reply := R(new(M))
	if err := c.Call(ctx, request, reply); err != nil {
		return nil, err
	}
	return reply, nil
}

// send returns the id of a call and the channel of its answer. After an error, the request has not left.
func (c *Calls) send(ctx context.Context, m *Messages, request, reply proto.Message) (uint64, chan error, error) {
	id, answer, err := c.expect(m, reply)
	if err != nil {
		return 0, nil, err
	}
	err = m.Send(ctx, func(b []byte) ([]byte, error) {
		b = binary.LittleEndian.AppendUint64(append(b, callMade), id)
		return proto.MarshalOptions{}.MarshalAppend(b, request)
	})
	if err != nil {
		c.forget(id)
		return 0, nil, &notSentError{err}
	}
	return id, answer, nil
}

// notSentError is the error of a request that the peer never gets.
type notSentError struct{ error }

func (e *notSentError) Unwrap() error { return e.error }

// Open opens the connection unless it is there. Its errors are those of Call.
func (c *Calls) Open(ctx context.Context) error {
	_, err := c.connect(ctx)
	return err
}

const (
	// CallIfReached waits for a connection for reachTime, and behind the connection's other messages for queueTime.
	reachTime, queueTime = time.Second, 5 * time.Second
	// checkEvery is how often it checks whether to go on waiting for the answer.
	checkEvery = 100 * time.Millisecond
)

// CallIfReached is Call for a request that another peer could take, and that should not wait long before it leaves. If
// giveUp returns true while it waits for the answer, the error is Unknown.
//
// It notices the end of ctx up to 100 ms late. Its requests are many and small, so they share one timer for both checks.
func (c *Calls) CallIfReached(ctx context.Context, request, reply proto.Message, giveUp func() bool) error {
	if c.pipe != nil && c.pipe.allowsDirect { // the handler runs on this goroutine, and ends with ctx
		return c.Call(ctx, request, reply)
	}
	reaching, reached := context.WithTimeout(ctx, reachTime)
	m, err := c.connect(reaching)
	reached()
	if err != nil {
		return err
	}
	queueing, sent := context.WithTimeout(ctx, queueTime)
	id, answer, err := c.send(queueing, m, request, reply)
	sent()
	if err != nil {
		return err
	}
	for {
		select {
		case err := <-answer:
			return err
		case <-c.nextCheck():
		}
		err := ctx.Err()
		if err == nil && giveUp() {
			err = doriserr.New(doriserr.Unknown, "the node has fallen silent")
		}
		if err != nil {
			c.giveUp(m, id)
			return err
		}
	}
}

// nextCheck returns a channel that is closed within checkEvery.
func (c *Calls) nextCheck() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.check == nil {
		c.check = make(chan struct{})
		time.AfterFunc(checkEvery, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			close(c.check)
			c.check = nil
		})
	}
	return c.check
}

// NotSent reports whether err is that of a call whose request surely reached no handler:
// it may be made elsewhere.
func NotSent(err error) bool {
	_, ok := errors.AsType[*notSentError](err)
	return ok
}

var errNeverLeft = &notSentError{doriserr.New(doriserr.NoBackend, "the connection to the backend broke before the call left")}

var errUnread = &notSentError{doriserr.New(doriserr.NoBackend, "the node has stopped before it read the call")}

// giveUp tells the peer that nobody waits for a call, unless its answer is here.
// It does not wait until that has left.
func (c *Calls) giveUp(m *Messages, id uint64) {
	if !c.forget(id) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn != m || c.ctx.Err() != nil {
		return // the end of the connection ends the handler's context as well
	}
	c.wg.Go(func() {
		// An error is the end of the connection.
		_ = m.Send(m.ctx, func(b []byte) ([]byte, error) {
			return binary.LittleEndian.AppendUint64(append(b, callGivenUp), id), nil
		})
	})
}

// expect gives a call its id, and the channel of its answer.
func (c *Calls) expect(m *Messages, reply proto.Message) (uint64, chan error, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn != m {
		return 0, nil, errNeverLeft
	}
	c.id++
	w := waitingCall{reply, make(chan error, 1)}
	c.waiting[c.id] = w
	return c.id, w.done, nil
}

// forget is false if the call has its answer.
func (c *Calls) forget(id uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, waits := c.waiting[id]
	delete(c.waiting, id)
	return waits
}

// connect returns the connection, opened by the first caller for all who wait. NotSent recognises its errors.
func (c *Calls) connect(ctx context.Context) (*Messages, error) {
	for {
		c.mu.Lock()
		switch {
		case c.ctx.Err() != nil:
			c.mu.Unlock()
			return nil, &notSentError{doriserr.New(doriserr.Stopping, "the connection to the backend is closed")}
		case c.conn != nil:
			defer c.mu.Unlock()
			return c.conn, nil
		case c.opening == nil && time.Now().Before(c.redial):
			defer c.mu.Unlock()
			return nil, &notSentError{c.refused}
		}
		opening := c.opening
		if opening == nil {
			opening = make(chan struct{})
			c.opening = opening
			c.wg.Go(func() { c.dial(opening) })
		}
		c.mu.Unlock()
		select {
		case <-opening:
		case <-ctx.Done():
			return nil, &notSentError{ctx.Err()}
		}
	}
}

// dial opens the connection and hears its answers until it breaks. Its time is
// bounded by Open's and not by a caller's: others wait for it.
func (c *Calls) dial(opened chan struct{}) {
	m, err := c.open(c.ctx)
	c.mu.Lock()
	switch {
	case err != nil:
		c.refused, c.redial = err, time.Now().Add(c.backoff.Next())
	case c.ctx.Err() != nil:
		m.Close()
	default:
		c.conn, c.redial = m, time.Time{}
		c.backoff.Reset()
	}
	c.opening = nil
	c.mu.Unlock()
	close(opened)
	if err == nil {
		c.readAnswers(m)
	}
}

// readAnswers takes answers until the connection ends, and fails what waits then.
func (c *Calls) readAnswers(m *Messages) {
	var err error
	for {
		var b []byte
		if b, err = m.Recv(); err != nil {
			break
		}
		if len(b) < headBytes {
			err = doriserr.New(doriserr.Corrupt, "an answer of %d bytes", len(b))
			break
		}
		if b[0] == restUnread {
			err = errUnread
			break
		}
		c.answer(binary.LittleEndian.Uint64(b[1:]), b[0] == callFailed, b[headBytes:])
	}
	m.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn == m {
		c.conn = nil
	}
	m.unsent(func(b []byte) {
		if len(b) < headBytes || b[0] != callMade {
			return
		}
		id := binary.LittleEndian.Uint64(b[1:])
		if w, ok := c.waiting[id]; ok {
			w.done <- errNeverLeft
			delete(c.waiting, id)
		}
	})
	if !NotSent(err) {
		err = doriserr.New(doriserr.Unknown, "the outcome of the request is unknown: the connection to the backend broke before its answer came: %v", err)
	}
	for _, w := range c.waiting {
		w.done <- err
	}
	clear(c.waiting)
}

func (c *Calls) answer(id uint64, failed bool, b []byte) {
	c.mu.Lock()
	w, waits := c.waiting[id]
	delete(c.waiting, id)
	c.mu.Unlock()
	if !waits {
		return
	}
	var err error
	switch {
	case failed:
		s := status.New(codes.Unknown, "").Proto()
		if err = proto.Unmarshal(b, s); err == nil {
			err = doriserr.FromStatus(status.ErrorProto(s))
		}
	case w.reply != nil:
		err = proto.Unmarshal(b, w.reply)
	}
	w.done <- err
}

// Close ends the connection; calls that wait fail as Unknown.
func (c *Calls) Close() {
	c.mu.Lock()
	c.cancel()
	if c.conn != nil {
		c.conn.Close()
	}
	c.mu.Unlock()
	c.wg.Wait()
}
