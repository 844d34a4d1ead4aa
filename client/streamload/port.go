package streamload

import (
	"context"
	"errors"
	"net"
	"time"
)

// errMySQLPort is the error of an endpoint that greets as a MySQL server does. No retry helps.
var errMySQLPort = errors.New("this is a MySQL port: give the frontend's HTTP port, which is 8030 by default")

func dial(ctx context.Context, network, address string) (net.Conn, error) {
	c, err := (&net.Dialer{Timeout: dialTime, KeepAlive: 15 * time.Second}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return &checkedConn{Conn: c}, nil
}

// checkedConn fails its first read with errMySQLPort if that brings a MySQL greeting. Package http would
// report malformed bytes, or close the connection as idle, depending on when they arrive.
type checkedConn struct {
	net.Conn
	checked bool
}

func (c *checkedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	// A short packet with the sequence number 0 and the protocol version 10 begins neither HTTP nor TLS.
	if !c.checked && n > 4 && string(p[1:5]) == "\x00\x00\x00\x0a" {
		return 0, errMySQLPort
	}
	c.checked = true
	return n, err
}
