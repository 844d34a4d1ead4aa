package peer

import (
	"crypto/tls"
	"net"
	"slices"
	"sync"
)

// Package tls writes each record of 16 KiB to the socket by itself. For the rows of a large load, those
// system calls and the reader's wake-ups cost several times as much as the encryption.

const (
	recordBytes = 16 << 10
	// batchBytes is how much of a write leaves by one system call.
	batchBytes = 16 * recordBytes
)

var recordBuffers = sync.Pool{New: func() any { return new([]byte) }}

// batchedTLS is a TLS connection over a recordSink.
type batchedTLS struct {
	*tls.Conn
	// writing is held during a Write.
	writing sync.Mutex
}

func (c *batchedTLS) Write(b []byte) (written int, _ error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	if len(b) <= recordBytes {
		return c.Conn.Write(b)
	}
	sink := c.NetConn().(*recordSink)
	for batch := range slices.Chunk(b, batchBytes) {
		sink.hold()
		_, err := c.Conn.Write(batch)
		if errFlush := sink.flush(); err == nil {
			err = errFlush
		}
		if err != nil {
			return written, err
		}
		written += len(batch)
	}
	return written, nil
}

// Close interrupts a Write, as that of tls.Conn does. Its alert would wait behind a flush that is stuck.
func (c *batchedTLS) Close() error {
	if idle := c.writing.TryLock(); !idle {
		return c.NetConn().Close()
	}
	defer c.writing.Unlock()
	return c.Conn.Close()
}

// recordSink is the connection below TLS. It collects what is written from hold to flush.
type recordSink struct {
	net.Conn

	mu   sync.Mutex
	held *[]byte
	// err ends all writes, since the other side may have got a part of a record.
	err error
}

func (s *recordSink) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.err != nil:
		return 0, s.err
	case s.held == nil:
		return s.Conn.Write(b)
	}
	*s.held = append(*s.held, b...)
	return len(b), nil
}

func (s *recordSink) hold() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held = recordBuffers.Get().(*[]byte)
}

func (s *recordSink) flush() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(*s.held) > 0 {
		_, s.err = s.Conn.Write(*s.held)
	}
	*s.held = (*s.held)[:0]
	recordBuffers.Put(s.held)
	s.held = nil
	return s.err
}
