package mysql

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
)

// appendLenInt appends a length-encoded integer.
func appendLenInt(b []byte, n uint64) []byte {
	switch {
	case n < 251:
		return append(b, byte(n))
	case n < 1<<16:
		return append(b, 0xfc, byte(n), byte(n>>8))
	case n < 1<<24:
		return append(b, 0xfd, byte(n), byte(n>>8), byte(n>>16))
	}
	return binary.LittleEndian.AppendUint64(append(b, 0xfe), n)
}

// appendLenString appends a length-encoded string.
func appendLenString[S string | []byte](b []byte, s S) []byte {
	return append(appendLenInt(b, uint64(len(s))), s...)
}

// cursor takes fields from a packet. A read past the end gives zero values
// and sets bad, which is asked once at the end.
type cursor struct {
	b   []byte
	bad bool
}

func (c *cursor) bytes(n int) []byte {
	if n < 0 || n > len(c.b) {
		c.bad, c.b = true, nil
		return nil
	}
	p := c.b[:n:n]
	c.b = c.b[n:]
	return p
}

// number takes a little-endian integer of so many bytes.
func (c *cursor) number(size int) (n uint64) {
	for i, x := range c.bytes(size) {
		n |= uint64(x) << (8 * i)
	}
	return n
}

func (c *cursor) uint8() byte    { return byte(c.number(1)) }
func (c *cursor) uint16() uint16 { return uint16(c.number(2)) }
func (c *cursor) uint32() uint32 { return uint32(c.number(4)) }

// lenInt takes a length-encoded integer. 0xfb (NULL) and 0xff are bad here.
func (c *cursor) lenInt() uint64 {
	first := c.number(1)
	switch first {
	case 0xfb, 0xff:
		c.bad = true
		return 0
	case 0xfc:
		return c.number(2)
	case 0xfd:
		return c.number(3)
	case 0xfe:
		return c.number(8)
	}
	return first
}

// lenBytes takes a length-encoded string.
func (c *cursor) lenBytes() []byte { return c.bytes(int(min(c.lenInt(), math.MaxInt))) }

// zstring takes a string that a zero byte ends.
func (c *cursor) zstring() string {
	if !slices.Contains(c.b, 0) {
		c.bad, c.b = true, nil
	}
	return c.lastString()
}

// lastString takes a string that a zero byte or the packet's end ends.
func (c *cursor) lastString() string {
	text, rest, _ := bytes.Cut(c.b, []byte{0})
	c.b = rest
	return string(text)
}
