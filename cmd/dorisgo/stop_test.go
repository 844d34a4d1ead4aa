package main

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/kube"
)

// slowMember takes its time whatever its context says.
type slowMember struct{ leave, stop time.Duration }

func (m slowMember) Leave(context.Context, func() bool) (bool, error) {
	time.Sleep(m.leave)
	return m.leave > time.Minute, nil
}
func (m slowMember) Stop(context.Context) error { time.Sleep(m.stop); return nil }
func (slowMember) Discard() error               { time.Sleep(time.Hour); return nil }
func (slowMember) Failed() <-chan error         { return nil }

func (slowMember) MayStop(context.Context, time.Duration) ([]string, error) { return nil, nil }

// neededMember is needed by a majority until the test changes that.
type neededMember struct {
	slowMember
	reason  kube.StopReason
	awaited []string
	err     error
	failed  chan error
}

func (m *neededMember) Leave(_ context.Context, gone func() bool) (bool, error) { return gone(), nil }
func (m *neededMember) Failed() <-chan error                                    { return m.failed }

func (m *neededMember) MayStop(context.Context, time.Duration) ([]string, error) {
	return m.awaited, m.err
}

func TestAnUpgradeWaitsWhileAMajorityNeedsTheNode(t *testing.T) {
	broken := errors.New("broken")
	for _, tt := range []struct {
		name string
		// change happens at the time at.
		at, want time.Duration
		change   func(*neededMember)
		err      error
	}{
		{name: "a sound cluster", change: func(m *neededMember) { m.awaited = nil }},
		{name: "a drain", change: func(m *neededMember) { m.reason = kube.Restart }},
		{name: "a stop of all", change: func(m *neededMember) { m.reason = kube.Shutdown }},
		{"nobody helps", 0, majorityWait, func(*neededMember) {}, nil},
		{"the other pod returns", time.Minute, time.Minute, func(m *neededMember) { m.awaited = nil }, nil},
		{"a rollback", time.Minute, majorityWait, func(m *neededMember) { m.reason = kube.Restart }, nil},
		{"an uninstall", time.Minute, time.Minute, func(m *neededMember) { m.reason = kube.Shutdown }, nil},
		{"a scale-in", time.Minute, time.Minute, func(m *neededMember) { m.reason = kube.ScaleIn }, nil},
		{"no leader", time.Minute + time.Second, time.Minute + leaderWait, func(m *neededMember) { m.err = broken }, nil},
		{"the node fails", time.Minute, time.Minute, func(m *neededMember) { m.failed <- broken }, broken},
	} {
		synctest.Test(t, func(t *testing.T) {
			start, m := time.Now(), &neededMember{reason: kube.Upgrade, awaited: []string{"be-0"}, failed: make(chan error, 1)}
			left, err := prepareStop(t.Context(), m, func() kube.StopReason {
				if time.Since(start) == tt.at {
					tt.change(m)
				}
				return m.reason
			}, slog.New(slog.DiscardHandler))
			if took := time.Since(start); took != tt.want || err != tt.err || left != (m.reason == kube.ScaleIn) {
				t.Errorf("%s: after %v, want %v: left %v, %v", tt.name, took, tt.want, left, err)
			}
		})
	}
}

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
