package tcp

import "net"

// TLSHandshake is the first byte that a client of TLS sends.
const TLSHandshake = 0x16

// Begun is a connection whose first bytes were read already.
type Begun struct {
	net.Conn
	Head []byte
}

// Read implements net.Conn.
func (c *Begun) Read(b []byte) (int, error) {
	if len(c.Head) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.Head)
	c.Head = c.Head[n:]
	return n, nil
}
