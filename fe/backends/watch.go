package backends

import (
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
)

// A call is given up once its backend has failed watchPolls checks in a row, watchEvery apart. That outlasts a restart's gap in the heartbeats.
const (
	watchEvery = 5 * time.Second
	watchPolls = 4
)

// watch returns the context for a call that may take hours, such as a clone or the build of an index.
//
// No timeout can tell such a call from one that waits for a backend which still holds its connection, but has lost
// the leader or its peers. So the call ends when the backend stays dead, or stays broken. A call to a backend that
// was broken at the start goes on, since its caller had no better one.
func (b *Backends) watch(parent context.Context, id int64) (_ context.Context, stop func()) {
	if b.Health == nil {
		return parent, func() {}
	}
	ctx, cancel := context.WithCancelCause(parent)
	_, wasAble := b.Health(id)
	late := time.AfterFunc(watchEvery, func() {
		for failed := 0; ctx.Err() == nil; retry.Sleep(ctx, watchEvery) {
			failed++
			if alive, able := b.Health(id); able || alive && !wasAble {
				failed = 0
			}
			if failed == watchPolls {
				cancel(doriserr.New(doriserr.Unknown, "backend %d is not alive or is unhealthy, and has not answered", id))
			}
		}
	})
	return ctx, func() {
		late.Stop()
		cancel(nil)
	}
}
