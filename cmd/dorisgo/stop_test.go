package main

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

// slowMember takes its time whatever its context says.
type slowMember struct{ leave, stop time.Duration }

func (m slowMember) Leave(context.Context, func() bool) (bool, error) {
	time.Sleep(m.leave)
	return m.leave > time.Minute, nil
}
func (m slowMember) Stop(context.Context) error { time.Sleep(m.stop); return nil }
func (slowMember) Discard() error               { time.Sleep(time.Hour); return nil }

func TestAStopThatHangsIsAbandoned(t *testing.T) {
	for _, tt := range []struct {
		name      string
		node      slowMember
		inSet     bool
		abandoned time.Duration
	}{
		{"a stop that waits for clients", slowMember{stop: stopTimeout}, false, 0},
		{"a stop that hangs", slowMember{stop: time.Hour}, false, stopLimit},
		{"that of a pod that comes back", slowMember{time.Second, time.Hour}, true, time.Second + stopLimit},
		{"a pod that leaves its cluster", slowMember{time.Hour, time.Second}, true, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			start, after := time.Now(), make(chan time.Duration, 2)
			stopping := &stopWatch{abandon: func() { after <- time.Since(start) }}
			if err := end(t.Context(), tt.node, tt.inSet, stopping, slog.New(slog.DiscardHandler)); err != nil {
				t.Error(err)
			}
			stopping.cancel()
			time.Sleep(time.Hour)
			after <- 0
			if got := <-after; got != tt.abandoned {
				t.Errorf("%s: abandoned after %v, want %v", tt.name, got, tt.abandoned)
			}
		})
	}
}
