// Package lazyctx has a timeout that costs next to nothing until somebody waits for it.
//
// context.WithTimeout starts a timer and registers with its parent. For a request with one row, that is a large part of
// all the work, and nearly always wasted: the request shares a load or a call with others, and never asks for Done. So a
// context of this package keeps only its deadline, and becomes an ordinary one when Done is first called.
package lazyctx

import (
	"context"
	"sync"
	"time"
)

type timeout struct {
	parent   context.Context //nolint:containedctx // it is a context itself
	deadline time.Time

	mu sync.Mutex
	// armed is nil until the timer has started.
	armed context.Context //nolint:containedctx // likewise
}

// WithTimeout returns a context that ends after d, or with parent. It has no cancel function, so a timer that was
// started runs until one of the two happens: use it below the context of a request.
func WithTimeout(parent context.Context, d time.Duration) context.Context {
	parent, deadline := narrow(parent, d)
	return &timeout{parent: parent, deadline: deadline}
}

// WithTimer is context.WithTimeout for work that is sure to wait. If parent is from WithTimeout, its timer is not started too.
func WithTimer(parent context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithDeadline(narrow(parent, d))
}

// narrow returns the earlier of ctx's deadline and the end of d. That deadline makes a ctx of this package needless, so
// its parent takes its place.
func narrow(ctx context.Context, d time.Duration) (context.Context, time.Time) {
	deadline := time.Now().Add(d)
	if earlier, bounded := ctx.Deadline(); bounded && earlier.Before(deadline) {
		deadline = earlier
	}
	if t, isLazy := ctx.(*timeout); isLazy {
		return t.parent, deadline
	}
	return ctx, deadline
}

func (t *timeout) Deadline() (time.Time, bool) { return t.deadline, true }

func (t *timeout) Done() <-chan struct{} { return t.arm().Done() }

func (t *timeout) Err() error {
	if t.parent.Err() == nil && time.Now().Before(t.deadline) {
		return nil
	}
	armed := t.arm()
	<-armed.Done() // a timer that was started earlier may not have fired yet
	return armed.Err()
}

// Value asks the armed context if there is one, since that is how package context finds a parent to register with.
func (t *timeout) Value(key any) any {
	t.mu.Lock()
	armed := t.armed
	t.mu.Unlock()
	if armed != nil {
		return armed.Value(key)
	}
	return t.parent.Value(key)
}

func (t *timeout) arm() context.Context {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.armed == nil {
		t.armed, _ = context.WithDeadline(t.parent, t.deadline) //nolint:govet // the end of the parent stops the timer
	}
	return t.armed
}
