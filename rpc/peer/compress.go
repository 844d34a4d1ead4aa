package peer

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"
)

// Clouds bill for the bytes that cross zones, so such connections carry frames after their hello. A frame is a length of
// 4 bytes, little endian, and as many bytes. If the length has compressedBit, those bytes are one zstd frame.
const (
	compression   = "zstd"
	compressedBit = 1 << 31
	// maxFrame bounds a frame's bytes, before and after compression.
	maxFrame = 128 << 10
	// A write below minCompressed would save too little for their CPU time.
	minCompressed = 4 << 10
)

// compressionFor is the acceptor's choice.
func (h *hello) compressionFor(zone string) string {
	// The HTTP server of 0.8.0 must see the TLS connection itself.
	if zone == "" || h.Zone == "" || zone == h.Zone || h.Service == relayService {
		return ""
	}
	return compression
}

// wrap returns a connection as its service sees it.
func (w *welcome) wrap(conn net.Conn) net.Conn {
	if c, ok := conn.(*tls.Conn); ok {
		conn = &batchedTLS{Conn: c}
	}
	if w.Compression != compression {
		return conn
	}
	return &compressed{Conn: conn}
}

// compressed is a connection between zones. One goroutine may read it, while any number write.
type compressed struct {
	net.Conn
	// in[used:] has arrived, and is not decoded yet.
	in   []byte
	used int
	// unread is the rest of the last frame, and expanded the buffer for compressed ones.
	unread, expanded []byte
}

// Write implements net.Conn.
func (c *compressed) Write(b []byte) (written int, _ error) {
	w := framers.Get().(*framer)
	defer framers.Put(w)
	for part := range slices.Chunk(b, maxFrame) {
		if _, err := c.Conn.Write(w.encode(part)); err != nil {
			return written, err
		}
		written += len(part)
	}
	return written, nil
}

// framer is pooled, since a node of a large cluster has thousands of connections.
type framer struct {
	zstd  *zstd.Encoder
	small bytes.Buffer
	frame []byte
}

var framers = sync.Pool{New: func() any { return new(framer) }}

// zstd's constructors fail only for wrong options.
var decoder, _ = zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.WithDecoderMaxMemory(maxFrame))

// encode returns a frame that is valid until the next call. Bytes that do not shrink, such as finished files, stay as they are.
func (f *framer) encode(b []byte) []byte {
	var flag uint32
	if len(b) >= minCompressed {
		err := f.compress(b)
		if err == nil && f.small.Len() < len(b) {
			b, flag = f.small.Bytes(), compressedBit
		}
	}
	f.frame = append(binary.LittleEndian.AppendUint32(f.frame[:0], uint32(len(b))|flag), b...)
	return f.frame
}

// compress avoids EncodeAll, whose channel could not pass from one bubble of testing/synctest to the next.
func (f *framer) compress(b []byte) error {
	if f.zstd == nil {
		f.zstd, _ = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(maxFrame), zstd.WithEncoderConcurrency(1))
	}
	f.small.Reset()
	f.zstd.ResetContentSize(&f.small, int64(len(b)))
	_, err := f.zstd.Write(b)
	return errors.Join(err, f.zstd.Close())
}

// Read implements net.Conn. A deadline within a frame loses nothing.
func (c *compressed) Read(b []byte) (int, error) {
	for len(c.unread) == 0 {
		if err := c.nextFrame(); err != nil {
			return 0, err
		}
	}
	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// nextFrame does not move past a damaged frame, so all later reads fail too.
func (c *compressed) nextFrame() error {
	head, err := c.peek(lengthBytes)
	if err != nil {
		return err
	}
	length := binary.LittleEndian.Uint32(head)
	size := int(length &^ compressedBit)
	if size == 0 || size > maxFrame {
		return fmt.Errorf("a frame has %d bytes, and must have from 1 to %d", size, maxFrame)
	}
	frame, err := c.peek(lengthBytes + size)
	if err != nil {
		return err
	}
	body := frame[lengthBytes:]
	if length&compressedBit != 0 {
		body, err = decoder.DecodeAll(body, c.expanded[:0])
		if err != nil {
			return fmt.Errorf("a compressed frame is damaged: %w", err)
		}
		c.expanded = body
	}
	c.unread = body
	c.used += len(frame)
	return nil
}

// peek waits for the next n bytes. Unlike bufio's, its buffer stays small on a connection with small frames.
func (c *compressed) peek(n int) ([]byte, error) {
	if missing := n - len(c.in[c.used:]); missing > 0 {
		c.in = slices.Grow(append(c.in[:0], c.in[c.used:]...), max(missing, minCompressed))
		c.used = 0
		got, err := io.ReadAtLeast(c.Conn, c.in[len(c.in):cap(c.in)], missing)
		c.in = c.in[:len(c.in)+got]
		if errors.Is(err, io.EOF) && len(c.in) > 0 {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return nil, err
		}
	}
	return c.in[c.used:][:n], nil
}

// CloseWrite ends one direction, as that of net.TCPConn does.
func (c *compressed) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
