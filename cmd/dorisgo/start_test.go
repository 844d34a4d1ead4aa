package main

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestASignalEndsAStartThatHangs(t *testing.T) {
	for _, tt := range []struct {
		name            string
		signal, started time.Duration
		abandoned       bool
	}{
		{"a long start without a signal", 2 * time.Hour, time.Hour, false},
		{"a start that heeds the signal", time.Second, abandonTime, false},
		{"a start that does not", time.Second, time.Hour, true},
		{"a signal before the start", 0, time.Hour, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), tt.signal)
			defer cancel()
			var abandoned atomic.Bool
			started := watchStart(ctx, func() { abandoned.Store(true) })
			time.Sleep(tt.started)
			started()
			started()
			if time.Sleep(24 * time.Hour); abandoned.Load() != tt.abandoned {
				t.Errorf("%s: abandoned is %v", tt.name, abandoned.Load())
			}
		})
	}
}
