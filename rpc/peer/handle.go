package peer

import (
	"context"
	"encoding/binary"
	"sync"

	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
)

// Services of a BE for Calls of FEs.
const (
	// PublishService takes publish orders: a bepb.PublishRequest in each call, a
	// bepb.PublishReply in answer.
	PublishService = "publish"
	// LoadService takes the loads of INSERT statements, and those that BEs forward: bepb.LoadItem, LoadReply.
	LoadService = "load"
	// DirectService takes small direct writes: bepb.DirectWriteRequest, DirectReply.
	DirectService = "direct"
	// LookupService takes reads by key: bepb.LookupRequest, LookupReply.
	LookupService = "lookup"
	// FlushService takes the requests of readers that wait for async groups: bepb.FlushRequest, FlushReply.
	FlushService = "flush"
)

// WitnessService is that of a BE for the BEs whose WALs it keeps copies of. Its messages are
// those of package groupcommit/witness.
const WitnessService = "witness"

// keepWorkers is how many goroutines of a connection wait for its next calls: a
// new one would have to grow its stack again in each call.
const keepWorkers = 512

// Request is a call that a server has received. Answer answers it, once.
type Request[R proto.Message] struct {
	// Message may be kept.
	Message R

	id   uint64
	from *caller
}

// Context ends when nobody waits for the answer any more, and at the latest when
// the call is answered. Ask for it before the handler returns.
func (r *Request[R]) Context() context.Context { return r.from.context(r.id) }

// Connection ends when nobody waits for any answer any more.
func (r *Request[R]) Connection() context.Context { return r.from.m.ctx }

// Answer answers a call with a reply, which may be nil, or an error.
func (r *Request[R]) Answer(reply proto.Message, err error) {
	AnswerAll([]*Request[R]{r}, func(int) (proto.Message, error) { return reply, err })
}

// AnswerAll answers calls of one connection together. answer gives the reply or
// error of each.
func AnswerAll[R proto.Message](requests []*Request[R], answer func(i int) (proto.Message, error)) {
	from := requests[0].from
	encode := make([]func([]byte) ([]byte, error), len(requests))
	for i, r := range requests {
		reply, err := answer(i)
		encode[i] = func(b []byte) ([]byte, error) { return appendAnswer(b, r.id, reply, err) }
	}
	for _, r := range requests {
		from.cancel(r.id)
	}
	if err := from.m.Send(from.m.ctx, encode...); err != nil {
		from.m.fail(err) // or callers would wait for what does not come
	}
	from.open.Add(-len(requests))
}

func appendAnswer(b []byte, id uint64, reply proto.Message, err error) ([]byte, error) {
	if err != nil {
		s, _ := status.FromError(toStatus(err))
		return proto.MarshalOptions{}.MarshalAppend(binary.LittleEndian.AppendUint64(append(b, callFailed), id), s.Proto())
	}
	b = binary.LittleEndian.AppendUint64(append(b, callDone), id)
	if reply == nil {
		return b, nil
	}
	return proto.MarshalOptions{}.MarshalAppend(b, reply)
}

// HandleCalls makes a server answer Calls to a service. handle runs on a goroutine
// of the call's own; its context ends when nobody waits for the answer any more,
// and its reply may be nil. It must not change the request, which may be the caller's own.
func HandleCalls[M any, R interface {
	*M
	proto.Message
}, P proto.Message](s *Server, service string, handle func(context.Context, R) (P, error)) {
	s.direct.handlers[service] = func(ctx context.Context, r proto.Message) (proto.Message, error) { return handle(ctx, r.(R)) }
	s.HandleMessages(service, func(stopping context.Context, m *Messages) {
		w := workers{work: make(chan func()), keep: make(chan struct{}, keepWorkers)}
		defer w.stop()
		receive(stopping, m, func(requests []*Request[R]) {
			for _, r := range requests {
				ctx := r.Context()
				w.run(func() { r.Answer(handle(ctx, r.Message)) })
			}
		})
	})
}

// HandleBatches is HandleCalls for a service that gains by taking together what came
// together: handle gets the requests that have come by then, and returns soon.
func HandleBatches[M any, R interface {
	*M
	proto.Message
}](s *Server, service string, handle func([]*Request[R])) {
	s.HandleMessages(service, func(stopping context.Context, m *Messages) { receive(stopping, m, handle) })
}

// maxBatch is the most requests that are handed over together.
const maxBatch = 512

// receive hands over what comes, until the connection or stopping ends, and
// returns when all of it is answered.
func receive[M any, R interface {
	*M
	proto.Message
}](stopping context.Context, m *Messages, handle func([]*Request[R])) {
	from := &caller{m: m, cancels: map[uint64]context.CancelFunc{}}
	defer context.AfterFunc(stopping, m.stopReading)()
	var batch []*Request[R]
	for {
		b, err := m.Recv()
		if err != nil || len(b) < headBytes {
			break
		}
		id := binary.LittleEndian.Uint64(b[1:])
		if b[0] == callGivenUp {
			from.cancel(id)
		} else {
			r := &Request[R]{Message: R(new(M)), id: id, from: from}
			from.open.Add(1)
			if err := proto.Unmarshal(b[headBytes:], r.Message); err != nil {
				r.Answer(nil, doriserr.Wrap(doriserr.Corrupt, err, "a call cannot be read"))
			} else {
				batch = append(batch, r)
			}
		}
		if len(batch) > 0 && (len(batch) == maxBatch || !m.more()) {
			handle(batch)
			batch = nil
		}
	}
	if len(batch) > 0 {
		handle(batch)
	}
	if !m.draining.Load() { // otherwise what was read is still answered
		m.Close() // ends the contexts, and answers that nobody reads
	}
	from.open.Wait()
	// If the connection is closed, the caller takes its open calls for unknown.
	_ = m.Send(m.ctx, func(b []byte) ([]byte, error) { return binary.LittleEndian.AppendUint64(append(b, restUnread), 0), nil })
}

// caller is the other end of a connection, and what it waits for.
type caller struct {
	m *Messages
	// open counts the calls without an answer.
	open sync.WaitGroup

	mu sync.Mutex
	// cancels end the contexts that handlers asked for.
	cancels map[uint64]context.CancelFunc
}

func (c *caller) context(id uint64) context.Context {
	ctx, cancel := context.WithCancel(c.m.ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancels[id] = cancel
	return ctx
}

func (c *caller) cancel(id uint64) {
	c.mu.Lock()
	cancel := c.cancels[id]
	delete(c.cancels, id)
	c.mu.Unlock()
	if cancel != nil {
		cancel()
	}
}

// workers are goroutines that run what comes, a few of which wait for more.
type workers struct {
	work chan func()
	keep chan struct{} // has room for those that wait
	wg   sync.WaitGroup
}

// run runs f on a goroutine that waits for work, or on a new one.
func (w *workers) run(f func()) {
	select {
	case w.work <- f:
		return
	default:
	}
	w.wg.Go(func() {
		for f := f; f != nil; {
			f()
			select {
			case w.keep <- struct{}{}:
			default:
				return // enough of them wait
			}
			f = <-w.work // nil once it is closed
			<-w.keep
		}
	})
}

// stop returns when all have ended.
func (w *workers) stop() {
	close(w.work)
	w.wg.Wait()
}
