package exec

import (
	"context"
	"time"
)

// sharedDeadline gives one context to many of a session's INSERTs into groups, because a timer for each statement
// costs as much as decoding a row. The context ends with the connection, or a tenth later than insert_timeout, and is
// replaced when less than insert_timeout is left. So a statement may wait for insert_timeout, and at most a tenth more.
// Prepared reads by key have a sharedDeadline too, for query_timeout.
//
// The context outlives each statement, so work that is started under it must end by itself. A sharedDeadline belongs
// to the session's goroutine.
type sharedDeadline struct {
	parent  context.Context
	timeout time.Duration
	ctx     context.Context
	cancel  context.CancelFunc
	end     time.Time
}

// of returns a context for a statement that begins now.
func (p *sharedDeadline) of(parent context.Context, timeout time.Duration, now time.Time) context.Context {
	if p.parent != parent || p.timeout != timeout || p.end.Sub(now) < timeout || p.ctx.Err() != nil {
		p.drop()
		p.parent, p.timeout, p.end = parent, timeout, now.Add(timeout+timeout/10)
		p.ctx, p.cancel = context.WithDeadline(parent, p.end)
	}
	return p.ctx
}

// drop ends the context and forgets it.
func (p *sharedDeadline) drop() {
	if p.cancel != nil {
		p.cancel()
	}
	*p = sharedDeadline{}
}
