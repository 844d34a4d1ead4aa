package main

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"dorisgo/internal/kube"
	"dorisgo/internal/retry"
)

// member is a node that can leave its cluster for good.
type member interface {
	Leave(ctx context.Context, gone func() bool) (left bool, err error)
	MayStop(ctx context.Context, remaining time.Duration) (awaited []string, err error)
	Failed() <-chan error
	Stop(ctx context.Context) error
	Discard() error
}

// end stops a node gracefully. One whose pod is removed for good leaves its cluster
// first, however long that takes: Kubernetes bounds it. One that an upgrade replaces waits while a majority needs it.
func end(ctx context.Context, n member, inSet bool, stopping *stopWatch, log *slog.Logger) (err error) {
	stopping.begin()
	log.Info("stopping")
	ctx = context.WithoutCancel(ctx)
	left := false
	if inSet {
		stopping.cancel()
		left, err = prepareStop(ctx, n, func() kube.StopReason { return stopReason(ctx, log) }, log)
		if err != nil {
			err = unfitError{err}
		}
		if !left {
			stopping.begin()
		}
	}
	stop, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	err = errors.Join(err, n.Stop(stop))
	if left && err == nil {
		log.Info("this node has left its cluster: emptying its directories")
		err = n.Discard()
	}
	return err
}

// prepareStop does what the reason for a pod's stop calls for, and reports whether the node has left its cluster.
func prepareStop(ctx context.Context, n member, ask func() kube.StopReason, log *slog.Logger) (left bool, err error) {
	var reason kube.StopReason
	scaledIn := func() bool {
		reason = ask()
		return reason == kube.ScaleIn
	}
	left, err = n.Leave(ctx, scaledIn)
	if left || err != nil || reason != kube.Upgrade {
		return left, err
	}
	// A rollback does not end the wait, since the pod must still stop.
	deadline, answered := time.Now().Add(majorityWait), time.Now()
	var logged []string
	for time.Now().Before(deadline) {
		call, cancel := context.WithTimeout(ctx, leaderWait/3)
		awaited, err := n.MayStop(call, time.Until(deadline))
		cancel()
		switch {
		case err == nil && len(awaited) == 0:
			return false, nil
		case err == nil:
			if !slices.Equal(awaited, logged) {
				log.Warn("a majority needs this node, so its stop waits for others: see dorisgo cluster status", "awaited", awaited, "until", deadline)
			}
			answered, logged = time.Now(), awaited
		case time.Since(answered) >= leaderWait:
			log.Warn("cannot find out whether a majority needs this node: it stops", "err", err)
			return false, nil
		}
		select {
		case err := <-n.Failed():
			return false, err
		case <-time.After(time.Second):
		}
		switch ask() {
		case kube.Shutdown:
			return false, nil
		case kube.ScaleIn:
			return n.Leave(ctx, scaledIn)
		}
	}
	log.Warn("this node stops although a majority needs it, since the upgrade may repair the others", "awaited", logged)
	return false, nil
}

const (
	// majorityWait bounds the wait of a pod that a majority needs: the upgrade may be the cure of the pod that is down.
	majorityWait = 10 * time.Minute
	// leaderWait outlasts an election. A node that reaches no leader for longer is of no use to a majority.
	leaderWait = 30 * time.Second
	// apiServerWait is how long the API server of Kubernetes may take to answer: it, too, restarts now and then.
	apiServerWait = 30 * time.Second
)

// stopReason asks Kubernetes why the pod of this process stops. If nobody says so, the pod may
// start again: the volume keeps what it has.
func stopReason(ctx context.Context, log *slog.Logger) kube.StopReason {
	ctx, cancel := context.WithTimeout(ctx, apiServerWait)
	defer cancel()
	pod, err := kube.Here()
	for err == nil {
		var reason kube.StopReason
		reason, err = pod.StopReason(ctx)
		if err == nil {
			return reason
		}
		if errors.Is(err, kube.ErrRefused) {
			break
		}
		if retry.Sleep(ctx, time.Second) {
			err = nil // ask again
		}
	}
	log.Warn("cannot find out whether this pod is removed for good: the node stops as if it came back", "err", err)
	if errors.Is(err, kube.ErrRefused) {
		return kube.Shutdown
	}
	return kube.Restart
}
