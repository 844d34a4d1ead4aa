package behttp

import (
	"errors"
	"io"
	"net/http"
	"sync"
	"time"
)

const (
	// smallBody is a body in bytes that is not worth ending a connection for.
	smallBody = 64 << 10
	// drainBytes and drainTime bound how long the rest of a body is read after its load was
	// answered; anonymousDrain is drainBytes for a client that has not logged in.
	drainBytes     = 1 << 30
	drainTime      = 30 * time.Second
	anonymousDrain = 64 << 20
)

// upload is the body of a load. It notes how far it was read, which decides how it is answered.
type upload struct {
	w http.ResponseWriter
	r *http.Request
	// length is -1 for a chunked body.
	length                   int64
	loggedIn, started, ended bool
}

func (u *upload) Read(p []byte) (int, error) {
	n, err := u.r.Body.Read(p)
	u.started, u.ended = true, u.ended || err != nil
	return n, err
}

// SetReadDeadline lets a load bound its reads.
func (u *upload) SetReadDeadline(t time.Time) error {
	return http.NewResponseController(u.w).SetReadDeadline(t)
}

// answer writes the reply so that the client sees it even if it is still
// sending: a small rest of the body is read first, and the connection stays open;
// otherwise the reply goes out at once, the connection is to end, and what the
// client sends meanwhile is drained within bounds. A client that still waits for
// 100 Continue never gets it: package http sends none after the reply.
func (s *Server) answer(u *upload, status int, reply []byte) {
	done := u.ended || u.r.Body == http.NoBody
	if !done && u.length >= 0 && u.length <= smallBody && (u.started || u.r.Header.Get("Expect") == "") {
		done = u.drain(smallBody+1, s.drainIdle, s.drainIdle)
	}
	if done {
		writeJSON(u.w, status, reply)
		return
	}
	rc := http.NewResponseController(u.w)
	duplex := rc.EnableFullDuplex() == nil
	u.w.Header().Set("Connection", "close")
	writeJSON(u.w, status, reply)
	most := int64(drainBytes)
	if !u.loggedIn {
		most = anonymousDrain
	}
	if duplex && rc.Flush() == nil {
		u.drain(most, drainTime, s.drainIdle)
	}
}

var drainBuffers = sync.Pool{New: func() any { b := make([]byte, 32<<10); return &b }}

// drain reads and drops a body until it ends, n bytes have come, the sender
// pauses for idle, or the time is up. It reports whether the body ended.
func (u *upload) drain(n int64, within, idle time.Duration) bool {
	buf := drainBuffers.Get().(*[]byte)
	defer drainBuffers.Put(buf)
	for until := time.Now().Add(within); n > 0; {
		if u.SetReadDeadline(time.Now().Add(min(idle, time.Until(until)))) != nil {
			return false // without a deadline a sender could hold us for ever
		}
		got, err := u.Read(*buf)
		n -= int64(got)
		if err != nil {
			return errors.Is(err, io.EOF)
		}
	}
	return false
}
