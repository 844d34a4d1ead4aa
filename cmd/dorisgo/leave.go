package main

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"dorisgo/internal/kube"
	"dorisgo/internal/retry"
)

// member is a node that can leave its cluster for good.
type member interface {
	Leave(ctx context.Context, gone func() bool) (left bool, err error)
	Stop(ctx context.Context) error
	Discard() error
}

// end stops a node gracefully. One whose pod is removed for good leaves its cluster
// first, however long that takes: Kubernetes bounds it.
func end(ctx context.Context, n member, inSet bool, stopping *stopWatch, log *slog.Logger) (err error) {
	stopping.begin()
	log.Info("stopping")
	ctx = context.WithoutCancel(ctx)
	left := false
	if inSet {
		stopping.cancel()
		if left, err = n.Leave(ctx, func() bool { return scaledIn(ctx, log) }); err != nil {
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

// scaledInTime is how long the API server of Kubernetes may take to answer: it, too, restarts
// now and then.
const scaledInTime = 30 * time.Second

// scaledIn reports whether the pod of this process will not start again. If nobody says so
// it may: the volume keeps what it has.
func scaledIn(ctx context.Context, log *slog.Logger) bool {
	ctx, cancel := context.WithTimeout(ctx, scaledInTime)
	defer cancel()
	pod, err := kube.Here()
	for err == nil {
		var gone bool
		if gone, err = pod.ScaledIn(ctx); err == nil {
			return gone
		}
		if errors.Is(err, kube.ErrRefused) {
			break
		}
		if retry.Sleep(ctx, time.Second) {
			err = nil // ask again
		}
	}
	log.Warn("cannot find out whether this pod is removed for good: the node stops as if it came back", "err", err)
	return false
}
