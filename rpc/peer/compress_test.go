package peer

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"testing"
)

// stuttering is a connection that reads what was written to it, in small pieces with a timeout after each.
type stuttering struct {
	net.Conn
	wire  bytes.Buffer
	reads int
}

func (s *stuttering) Write(b []byte) (int, error) { return s.wire.Write(b) }

func (s *stuttering) Read(b []byte) (int, error) {
	s.reads++
	if s.reads%2 == 0 {
		return 0, os.ErrDeadlineExceeded
	}
	return s.wire.Read(b[:min(len(b), s.reads)])
}

func expandAll(wire []byte) ([]byte, error) {
	c := &compressed{Conn: &stuttering{wire: *bytes.NewBuffer(wire)}}
	var all bytes.Buffer
	for {
		if _, err := all.ReadFrom(c); !errors.Is(err, os.ErrDeadlineExceeded) {
			return all.Bytes(), err
		}
	}
}

func compressAll(b []byte) []byte {
	var s stuttering
	_, _ = (&compressed{Conn: &s}).Write(b)
	return s.wire.Bytes()
}

func TestFramesKeepTheirBytes(t *testing.T) {
	noise := make([]byte, 2*maxFrame)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	for name, c := range map[string]struct {
		data []byte
		most int
	}{
		"nothing": {nil, 0},
		"small":   {[]byte("ping"), 4 + lengthBytes},
		"logs":    {bytes.Repeat([]byte("GET /orders 200\n"), maxFrame/5), 1000},
		"noise":   {noise, len(noise) + 2*lengthBytes},
	} {
		wire := compressAll(c.data)
		if got, err := expandAll(wire); err != nil || !bytes.Equal(got, c.data) || len(wire) > c.most {
			t.Errorf("%s: %d bytes travel as %d, and %d arrive: %v", name, len(c.data), len(wire), len(got), err)
		}
	}
}

func TestBadFramesEndTheConnection(t *testing.T) {
	frame := func(length uint32, body string) []byte {
		return append(binary.LittleEndian.AppendUint32(nil, length), body...)
	}
	flipped := compressAll(bytes.Repeat([]byte("GET /orders"), minCompressed))
	flipped[bytes.Index(flipped, []byte("GET"))] ^= 1
	for name, c := range map[string]struct {
		wire []byte
		want string
	}{
		"cut":             {frame(9, "abc"), io.ErrUnexpectedEOF.Error()},
		"empty":           {frame(compressedBit, ""), "must have"},
		"too long":        {frame(maxFrame+1, ""), "must have"},
		"a flipped bit":   {flipped, "damaged"},
		"no zstd":         {frame(compressedBit|8, "abcdefgh"), "damaged"},
		"expands too far": {new(framer).encode(make([]byte, maxFrame+1)), "damaged"},
	} {
		if got, err := expandAll(c.wire); len(got) > 0 || err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %d bytes and %v, want %q", name, len(got), err, c.want)
		}
	}
}

func TestOnlyOtherZonesCompress(t *testing.T) {
	for _, c := range []struct {
		dialer, acceptor, service string
		want                      bool
	}{{"a", "b", echo, true}, {"a", "a", echo, false}, {"", "b", echo, false}, {"a", "", echo, false}, {"a", "b", relayService, false}} {
		h := hello{Zone: c.dialer, Service: c.service}
		if got := h.compressionFor(c.acceptor); (got != "") != c.want {
			t.Errorf("%+v: the compression is %q", c, got)
		}
	}
}

func FuzzFrames(f *testing.F) {
	f.Add(compressAll(make([]byte, minCompressed)))
	f.Add(compressAll([]byte("ping")))
	f.Fuzz(func(t *testing.T, wire []byte) {
		data, _ := expandAll(wire[:min(len(wire), minCompressed)])
		if again, err := expandAll(compressAll(data)); err != nil || !bytes.Equal(again, data) {
			t.Errorf("%d bytes come back as %d: %v", len(data), len(again), err)
		}
	})
}
