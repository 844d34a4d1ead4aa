package filestore

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"slices"
	"syscall"
	"time"

	"github.com/minio/minio-go/v7"

	"dorisgo/internal/retry"
)

const (
	// retryTime is how long after its first failure a request is still repeated. The library
	// counts attempts instead: too few for a service that restarts, or too many for
	// one that is silent in each.
	retryTime = time.Minute
	// libraryAttempts leaves the library room to turn to a bucket's true region.
	libraryAttempts = 3
	maxPause        = 2 * time.Second
)

// retries paces the attempts of one request. The zero value has seen no failure.
type retries struct {
	since time.Time
	pause retry.Backoff
}

// wait is called after a failure, and reports whether to try again.
func (r *retries) wait(ctx context.Context, patience time.Duration) bool {
	if r.since.IsZero() {
		r.since, r.pause = time.Now(), retry.Backoff{Min: 100 * time.Millisecond, Max: maxPause}
		return ctx.Err() == nil
	}
	if time.Since(r.since) >= patience {
		return false
	}
	half := r.pause.Next() / 2
	return retry.Sleep(ctx, half+rand.N(half))
}

var (
	busyStatuses = []int{
		http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusInternalServerError,
		http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout,
	}
	// busyCodes also come with the status 200 or 400.
	busyCodes = []string{"RequestTimeout", "InternalError", "SlowDown"}
)

// transient reports whether the outcome of a request is a failure that may pass. An endpoint
// that has never answered is more likely misspelled than restarting.
func (b *bucket) transient(err error) bool {
	if e, ok := errors.AsType[identityError](err); ok {
		return e.transient
	}
	if e, ok := errors.AsType[minio.ErrorResponse](err); ok || err == nil {
		b.answered.Store(true)
		return slices.Contains(busyStatuses, e.StatusCode) || slices.Contains(busyCodes, e.Code)
	}
	if e, ok := errors.AsType[silentError](err); ok {
		return !e.final
	}
	if e, ok := errors.AsType[*url.Error](err); ok && e.Timeout() {
		return false // the library has waited for a reply in each of its attempts
	}
	_, network := errors.AsType[net.Error](err)
	return network && b.answered.Load() || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
}

// try repeats a request while it fails for a reason that may pass.
func (b *bucket) try(ctx context.Context, request func() error) error {
	return b.tryFor(ctx, retryTime, request)
}

func (b *bucket) tryFor(ctx context.Context, patience time.Duration, request func() error) error {
	for r := (retries{}); ; {
		if err := request(); !b.transient(err) || !r.wait(ctx, patience) {
			return err
		}
	}
}
