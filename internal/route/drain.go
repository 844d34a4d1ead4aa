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
	buf := drainBuffers.Get().(*[]byte)
	defer drainBuffers.Put(buf)
	for until := time.Now().Add(within); n > 0; {
		if rc.SetReadDeadline(time.Now().Add(min(idle, time.Until(until)))) != nil {
			return false // without a deadline a sender could hold us for ever
		}
		got, err := body.Read(*buf)
		n -= int64(got)
		if err != nil {
			return errors.Is(err, io.EOF)
		}
	}
	return false
}
