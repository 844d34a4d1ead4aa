package peer

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

type countedWrites struct {
	net.Conn
	writes int
}

func (c *countedWrites) Write(b []byte) (int, error) {
	c.writes++
	return c.Conn.Write(b)
}

func TestRecordsLeaveInBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer far.Close()
		socket, config := &countedWrites{Conn: near}, selfMade(t).Peer().Clone()
		config.SessionTicketsDisabled = true // a pipe has no room for them
		conn, server := &batchedTLS{Conn: tls.Client(&recordSink{Conn: socket}, config)}, tls.Server(far, config)
		go server.HandshakeContext(t.Context())
		if err := conn.HandshakeContext(t.Context()); err != nil {
			t.Fatal(err)
		}
		for size, writes := range map[int]int{1: 1, recordBytes + 1: 1, batchBytes: 1, 3*batchBytes + 1: 4} {
			sent, got := make([]byte, size), make([]byte, size)
			rand.Read(sent)
			go io.ReadFull(server, got)
			socket.writes = 0
			n, err := conn.Write(sent)
			synctest.Wait()
			if n != size || err != nil || socket.writes != writes || !bytes.Equal(got, sent) {
				t.Errorf("%d of %d bytes took %d writes: %v", n, size, socket.writes, err)
			}
		}

		failed, start := make(chan error), time.Now()
		go func() {
			_, err := conn.Write(make([]byte, batchBytes))
			failed <- err
		}()
		synctest.Wait()
		conn.Close()
		if err := <-failed; err == nil || time.Since(start) > 0 {
			t.Errorf("a write that nobody reads ends after %v with %v", time.Since(start), err)
		}
	})
}
