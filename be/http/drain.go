package behttp

import (
	"net/http"
	"time"

	"dorisgo/internal/route"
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
		done = route.Drain(http.NewResponseController(u.w), u, smallBody+1, s.drainIdle, s.drainIdle)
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
		route.Drain(rc, u, most, drainTime, s.drainIdle)
	}
}
