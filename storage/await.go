package storage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dorisgo/doriserr"
)

// PublishWait is how long a read waits for a version that the FE has and this BE does not: it
// is on its way, after a restart for instance. If another replica has it, the wait is for a
// publish that is under way, no more.
func PublishWait(alternatives bool) time.Duration {
	if alternatives {
		return time.Second
	}
	return 10 * time.Second
}

// Publisher is the part of an Engine that WhenPublished needs.
type Publisher interface {
	WaitPublished(ctx context.Context, partitionID, version int64) error
}

// WhenPublished calls read, and again if that comes too early and its version is published
// within maxWait. If it is not, the error is doriserr.NotPublished.
func WhenPublished[T any](ctx context.Context, p Publisher, maxWait time.Duration, read func() (T, error)) (T, error) {
	result, err := read()
	early, ok := errors.AsType[*NotYetError](err)
	if !ok {
		return result, err
	}
	wait, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	if err = p.WaitPublished(wait, early.PartitionID, early.Version); err == nil {
		return read()
	}
	if ctx.Err() == nil && wait.Err() != nil {
		err = doriserr.Wrap(doriserr.NotPublished, err, "timed out after %s waiting for the version to be published", maxWait)
	}
	return result, err
}

// ReplicaError says which replica failed a read, so that the FE tries another. The end of
// the read's own time is not the replica's fault.
func ReplicaError(backendID, tabletID int64, err error) error {
	err = fmt.Errorf("tablet %d on backend %d: %w", tabletID, backendID, err)
	if k := doriserr.KindOf(err); k == doriserr.Canceled || k == doriserr.Timeout || k == doriserr.SourceUnavailable {
		return err
	}
	return doriserr.At(err, doriserr.Place{BackendID: backendID, TabletID: tabletID})
}
