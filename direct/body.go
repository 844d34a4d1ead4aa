package direct

import (
	"io"
	"net/http"
	"time"
)

// A backend sets memory aside for the whole of a body of known length, so a large one whose link
// has broken would hold up the others. From largeBody bytes on it may pause for only stallTime,
// which is less than they wait.
const (
	largeBody = 256 << 10
	stallTime = 5 * time.Second
)

// bodyOf is the body of a request. No read of it outlasts the deadline.
func bodyOf(w http.ResponseWriter, r *http.Request, deadline time.Time) io.Reader {
	conn := http.NewResponseController(w)
	_ = conn.SetReadDeadline(deadline) // without a connection no read blocks
	if r.ContentLength < largeBody {
		return r.Body
	}
	return &steadyBody{body: r.Body, conn: conn, deadline: deadline}
}

// steadyBody fails a read that takes longer than stallTime.
type steadyBody struct {
	body     io.Reader
	conn     *http.ResponseController
	deadline time.Time
	// err ends the body. A deadline that was set after that would cancel the request.
	err error
}

func (b *steadyBody) Read(p []byte) (n int, err error) {
	if b.err == nil {
		_ = b.conn.SetReadDeadline(time.Now().Add(min(stallTime, time.Until(b.deadline))))
		n, b.err = b.body.Read(p)
	}
	return n, b.err
}
