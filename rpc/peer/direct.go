package peer

import (
	"context"
	"sync"

	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
)

// directCalls answers calls from the server's own process on the caller's goroutine. Encoding them and
// waking four goroutines would cost a small commit more than its work.
type directCalls struct {
	// handlers are by service, and do not change once the server serves.
	handlers map[string]func(context.Context, proto.Message) (proto.Message, error)

	mu      sync.Mutex
	ended   bool
	running map[*context.CancelFunc]struct{}
	wg      sync.WaitGroup
}

func newDirectCalls() *directCalls {
	return &directCalls{handlers: map[string]func(context.Context, proto.Message) (proto.Message, error){}, running: map[*context.CancelFunc]struct{}{}}
}

// call reports false if the call must go over the connection. d may be nil.
func (d *directCalls) call(ctx context.Context, service string, request, reply proto.Message) (made bool, _ error) {
	if d == nil || d.handlers[service] == nil {
		return false, nil
	}
	handlerCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	if !d.enter(&cancel) {
		return false, nil
	}
	defer d.leave(&cancel)
	answer, err := d.handlers[service](handlerCtx, request)
	switch {
	case err != nil && ctx.Err() != nil:
		return true, ctx.Err()
	case err != nil && handlerCtx.Err() != nil:
		return true, doriserr.Wrap(doriserr.Unknown, err, "the outcome of the request is unknown: the node stopped before it answered")
	case err != nil:
		return true, doriserr.FromStatus(doriserr.ToStatus(err))
	case answer != nil && reply != nil:
		proto.Merge(reply, answer)
	}
	return true, nil
}

func (d *directCalls) enter(cancel *context.CancelFunc) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.ended {
		d.running[cancel] = struct{}{}
		d.wg.Add(1)
	}
	return !d.ended
}

func (d *directCalls) leave(cancel *context.CancelFunc) {
	d.mu.Lock()
	delete(d.running, cancel)
	d.mu.Unlock()
	d.wg.Done()
}

// stop takes no more calls and waits for those that run. Unless it is graceful, it ends their contexts.
func (d *directCalls) stop(graceful bool) {
	d.mu.Lock()
	d.ended = true
	if !graceful {
		for cancel := range d.running {
			(*cancel)()
		}
	}
	d.mu.Unlock()
	d.wg.Wait()
}
