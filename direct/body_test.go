package direct

import (
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// connWriter is a ResponseWriter as far as deadlines go.
type connWriter struct {
	http.ResponseWriter
	conn net.Conn
}

func (w connWriter) SetReadDeadline(t time.Time) error { return w.conn.SetReadDeadline(t) }

func TestSlowBodies(t *testing.T) {
	for _, tt := range []struct {
		length          int64
		pause, cutAfter time.Duration
	}{
		{largeBody, time.Hour, stallTime},
		{largeBody, stallTime - time.Millisecond, requestTime},
		{largeBody - 1, time.Hour, requestTime},
		{-1, time.Hour, requestTime},
	} {
		synctest.Test(t, func(t *testing.T) {
			server, client := net.Pipe()
			defer client.Close()
			go func() {
				for {
					select {
					case <-time.After(tt.pause):
						client.Write([]byte("x"))
					case <-t.Context().Done():
						return
					}
				}
			}()
			start := time.Now()
			_, err := io.ReadAll(bodyOf(connWriter{conn: server}, &http.Request{Body: server, ContentLength: tt.length}, start.Add(requestTime)))
			if took := time.Since(start); err == nil || took != tt.cutAfter {
				t.Errorf("%+v: %v after %s", tt, err, took)
			}
		})
	}
}
