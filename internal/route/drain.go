package route

import (
	"errors"
	"io"
	"net/http"
	"sync"
	"time"
)

var drainBuffers = sync.Pool{New: func() any { b := make([]byte, 32<<10); return &b }}

// Drain reads and drops a body until it ends, n bytes have come, the sender
// pauses for idle, or the time is up. It reports whether the body ended.
func Drain(rc *http.ResponseController, body io.Reader, n int64, within, idle time.Duration) bool {
	err := discard(body, rc.SetReadDeadline, n, within, idle)
	if !errors.Is(err, http.ErrBodyReadAfterClose) {
		return errors.Is(err, io.EOF)
	}
	// Package http closes the body of a request that was answered without 100 Continue, but the client may not have waited for that.
	if c, _, err := rc.Hijack(); err == nil {
		_ = discard(c, c.SetReadDeadline, n, within, idle) // the connection ends in any case
		c.Close()
	}
	return false
}

func discard(body io.Reader, setDeadline func(time.Time) error, n int64, within, idle time.Duration) error {
	buf := drainBuffers.Get().(*[]byte)
	defer drainBuffers.Put(buf)
	for until := time.Now().Add(within); n > 0; {
		if err := setDeadline(time.Now().Add(min(idle, time.Until(until)))); err != nil {
			return err // without a deadline a sender could hold us for ever
		}
		got, err := body.Read(*buf)
		if err != nil {
			return err
		}
		n -= int64(got)
	}
	return nil
}
