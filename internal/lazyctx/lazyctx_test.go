package lazyctx

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

type key struct{}

// Whether it is polled, awaited or a parent, the context ends when and why an ordinary one would.
func TestEndsLikeAnOrdinaryContext(t *testing.T) {
	uses := map[string]func(context.Context) error{
		"polled": func(ctx context.Context) error {
			for ctx.Err() == nil {
				time.Sleep(time.Second)
				synctest.Wait()
			}
			<-ctx.Done()
			return ctx.Err()
		},
		"awaited": func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		},
		"below a child": func(ctx context.Context) error {
			child, cancel := context.WithCancel(ctx)
			defer cancel()
			<-child.Done()
			return context.Cause(child)
		},
		"below a longer timer": func(ctx context.Context) error {
			child, cancel := WithTimer(WithTimeout(ctx, time.Hour), time.Hour)
			defer cancel()
			<-child.Done()
			return child.Err()
		},
	}
	for _, tt := range []struct {
		name                           string
		parentTimeout, canceled, lasts time.Duration
		want                           error
	}{
		{"its own deadline", time.Hour, time.Hour, 5 * time.Second, context.DeadlineExceeded},
		{"the parent's deadline", 3 * time.Second, time.Hour, 3 * time.Second, context.DeadlineExceeded},
		{"a canceled parent", time.Hour, 2 * time.Second, 2 * time.Second, context.Canceled},
	} {
		for use, wait := range uses {
			t.Run(tt.name+", "+use, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					parent, cancel := context.WithTimeout(context.WithValue(t.Context(), key{}, 1), tt.parentTimeout)
					defer time.AfterFunc(tt.canceled, cancel).Stop()
					ctx, start := WithTimeout(parent, 5*time.Second), time.Now()
					if deadline, _ := ctx.Deadline(); deadline.Sub(start) != min(5*time.Second, tt.parentTimeout) || ctx.Value(key{}) != 1 {
						t.Errorf("the deadline is in %v, and the value %v", deadline.Sub(start), ctx.Value(key{}))
					}
					if err := wait(ctx); !errors.Is(err, tt.want) || time.Since(start) != tt.lasts || ctx.Value(key{}) != 1 {
						t.Errorf("it ends after %v with %v, and has the value %v", time.Since(start), err, ctx.Value(key{}))
					}
				})
			})
		}
	}
}

func TestOnlyDoneStartsTheTimer(t *testing.T) {
	ctx := WithTimeout(t.Context(), time.Hour)
	child, cancel := WithTimer(ctx, time.Minute)
	defer cancel()
	if child.Done() == nil || ctx.Err() != nil || ctx.Value(key{}) != nil || ctx.(*timeout).armed != nil {
		t.Error("the timer has started")
	}
}
