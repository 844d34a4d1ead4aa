package filestore

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"sync/atomic"
	"time"
)

// readWaits is how long a read waits for its reply, by the number of earlier attempts that got none.
// AWS advises repeating a small request after 2 s. The last wait is for a service that is merely slow.
var readWaits = []time.Duration{2 * time.Second, 6 * time.Second, replyWait}

// readAttempts is what the attempts of one read have met. It travels in the context, since the library makes attempts of its own.
type readAttempts struct {
	begun    time.Time
	patience time.Duration
	silences int
	// status is that of the last reply, or 0.
	status int
	// final is set once silence has used up the patience.
	final error
}

type readAttemptsKey struct{}

// silentError is the outcome of an attempt that got no reply.
type silentError struct {
	after  time.Duration
	status int
	final  bool
}

// Error implements error.
func (e silentError) Error() string {
	if e.status >= http.StatusBadRequest {
		return fmt.Sprintf("timeout after %s: the service's last answer was HTTP %d", e.after, e.status)
	}
	return fmt.Sprintf("timeout after %s without a reply: check the service and s3.endpoint", e.after)
}

// tryRead is try for a request that the service answers at once. The request must derive a context
// from the one that it gets, and cancel that when it is done with the reply.
func (b *bucket) tryRead(ctx context.Context, request func(context.Context) error) error {
	watched := context.WithValue(ctx, readAttemptsKey{}, &readAttempts{begun: time.Now(), patience: b.readPatience})
	return b.tryFor(ctx, b.readPatience, func() error { return request(watched) })
}

// readTransport ends the attempts of tryRead that get no reply. Waits for the pod's keys do not count, so they have their own errors.
type readTransport struct {
	*http.Transport
	// latency is that of the last reply. A service that is always slow must not get each request twice.
	latency atomic.Int64
}

// RoundTrip implements http.RoundTripper.
func (t *readTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	read, ok := r.Context().Value(readAttemptsKey{}).(*readAttempts)
	if !ok {
		return t.Transport.RoundTrip(r)
	}
	if read.final != nil {
		return nil, read.final
	}
	wait := max(readWaits[min(read.silences, len(readWaits)-1)], 2*time.Duration(t.latency.Load()))
	ctx, cancel := context.WithCancel(r.Context())
	sent, timer := time.Now(), time.AfterFunc(wait, cancel)
	reply, err := t.Transport.RoundTrip(r.WithContext(ctx))
	inTime := timer.Stop()
	if err == nil {
		t.latency.Store(int64(time.Since(sent)))
		read.status = reply.StatusCode
	}
	if inTime && !os.IsTimeout(err) || r.Context().Err() != nil {
		return reply, err
	}
	if err == nil {
		reply.Body.Close()
	}
	t.CloseIdleConnections() // whatever has cut this connection, such as a NAT gateway, may have cut those too
	read.silences++
	waited := time.Since(read.begun)
	silent := silentError{after: waited.Round(time.Second), status: read.status, final: waited >= read.patience}
	if silent.final {
		read.final = silent
	}
	return nil, silent
}
