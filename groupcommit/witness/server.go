package witness

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/groupcommit/wal"
)

const (
	// commitGrace is how long a copy outlasts its group's lifetime, in which the origin
	// usually reports the decision.
	commitGrace = time.Second
	// stopGrace is how long a witness that stops waits for that report.
	stopGrace = 2 * time.Second
)

var errStopping = errors.New("it is stopping")

// Closed is a copy that changes no more.
type Closed struct {
	wal.FileInfo
	// Done says that its origin has no more use for it; TxnID is as in Mirror.Done.
	Done  bool
	TxnID int64
}

// Server keeps the open copies of a witness. It is safe for concurrent use.
type Server struct {
	wals      *wal.Manager
	bootEpoch uint64
	closed    func(Closed)
	ctx       context.Context //nolint:containedctx // ends all waits
	wg        sync.WaitGroup

	mu       sync.Mutex
	copies   map[copyKey]*openCopy
	stopping bool
}

type copyKey struct {
	conn Conn
	id   uint64
}

// NewServer returns the server of one incarnation. closed gets each copy that was created,
// unless ctx ends first.
func NewServer(ctx context.Context, wals *wal.Manager, bootEpoch uint64, closed func(Closed)) *Server {
	return &Server{wals: wals, bootEpoch: bootEpoch, closed: closed, ctx: ctx, copies: map[copyKey]*openCopy{}}
}

// Serve takes an origin's messages until the connection ends, which closes its copies.
func (s *Server) Serve(conn Conn) {
	for {
		in, _ := receive(conn) // after an error it is of no kind
		if !s.take(copyKey{conn, in.id}, in) {
			break
		}
	}
	conn.Close()
	s.closeIf(ErrExpired, func(c *openCopy) bool { return c.conn == conn })
}

// take acts on a message; false if it makes no sense.
func (s *Server) take(key copyKey, in message) bool {
	s.mu.Lock()
	c := s.copies[key]
	s.mu.Unlock()
	switch {
	case in.kind < Create || in.kind > Fetch, in.kind == Create && c != nil:
		return false
	case in.kind == Fetch:
		s.answerFetch(key, in)
	case in.kind == Create:
		if !s.start(key, in.number, slices.Clone(in.body)) {
			key.refuse(errStopping)
		}
	case c == nil && in.kind == Append:
		key.refuse(ErrExpired)
	case c == nil:
	case in.kind == Append:
		c.append(in.body)
	case in.kind == Begun:
		c.life.Reset(time.Duration(in.number)*time.Millisecond + commitGrace)
	default:
		offer(c.done, int64(in.number))
	}
	return true
}

func (s *Server) start(key copyKey, originEpoch uint64, head []byte) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping {
		return false
	}
	c := &openCopy{copyKey: key, s: s, originEpoch: originEpoch, life: time.NewTimer(time.Hour), closing: make(chan error, 1), done: make(chan int64, 1)}
	c.life.Stop()
	s.copies[key] = c
	s.wg.Go(func() {
		closed, ok := c.run(head)
		s.mu.Lock()
		delete(s.copies, key)
		s.mu.Unlock()
		if ok {
			s.closed(closed)
		}
	})
	return true
}

// Review closes the copies of origins that are gone.
func (s *Server) Review(gone func(Holder) bool) {
	s.closeIf(ErrExpired, func(c *openCopy) bool {
		file := c.file.Load()
		return file != nil && gone(Holder{file.Origin(), c.originEpoch})
	})
}

func (s *Server) closeIf(why error, which func(*openCopy) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.copies {
		if which(c) {
			offer(c.closing, why)
		}
	}
}

// Stop takes no more copies and closes all, so that their origins commit at once. It returns
// when they are handed over.
func (s *Server) Stop() {
	s.mu.Lock()
	s.stopping = true
	s.mu.Unlock()
	s.closeIf(errStopping, func(*openCopy) bool { return true })
	s.wg.Wait()
}

// openCopy is a copy from its Create until it is handed over.
type openCopy struct {
	copyKey
	s           *Server
	originEpoch uint64
	file        atomic.Pointer[wal.Copy]
	life        *time.Timer
	// Both channels keep the first thing that they are offered.
	closing chan error
	done    chan int64
}

// run creates the file and waits for its end; ok is false if there is nothing to hand over.
func (c *openCopy) run(head []byte) (closed Closed, ok bool) {
	ctx := c.s.ctx
	file, err := c.s.wals.CreateCopy(ctx, head, c.stored)
	if err != nil {
		c.refuse(err)
		return closed, false
	}
	c.file.Store(file)
	c.stored(nil)
	why := ErrExpired
	select {
	case closed.TxnID = <-c.done:
		closed.Done = true
	case why = <-c.closing:
	case <-c.life.C:
	}
	finished := file.Close()
	if !closed.Done {
		c.refuse(why)
	}
	if errors.Is(why, errStopping) {
		select {
		case closed.TxnID = <-c.done:
			closed.Done = true
		case <-time.After(stopGrace):
		case <-ctx.Done():
		}
	}
	closed.FileInfo = file.Info()
	select {
	case <-finished:
		return closed, true
	case <-ctx.Done():
		return closed, false
	}
}

func (c *openCopy) append(frame []byte) {
	err := errProtocol
	if file := c.file.Load(); file != nil {
		err = file.Append(frame)
	}
	if err != nil {
		offer(c.closing, err) // run tells the origin, or has done so
	}
}

func (c *openCopy) stored(err error) {
	if err != nil {
		offer(c.closing, err)
		return
	}
	send(c.conn, message{kind: Stored, id: c.id, number: c.s.bootEpoch})
}

func (k copyKey) refuse(why error) {
	if errors.Is(why, ErrExpired) {
		send(k.conn, message{kind: Expired, id: k.id})
	} else {
		send(k.conn, message{kind: Failed, id: k.id, body: []byte(why.Error())})
	}
}

func offer[T any](to chan<- T, v T) {
	select {
	case to <- v:
	default:
	}
}
