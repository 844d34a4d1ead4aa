package bench

import (
	"context"
	"net"
)

// Protocol is how rows get into a peer that this package does not know. Such a peer may answer
// before Count has the rows, and a measurement lasts until it does.
type Protocol interface {
	Version(context.Context) (string, error)
	Create(ctx context.Context, name string, t *Table) error
	Count(ctx context.Context, name string) (int64, error)
	// Request appends a request for some rows to b. Each call of row appends the next.
	Request(b []byte, name string, rows int, row func([]byte) []byte) []byte
	// Reply reads the answer at the start of b. Size 0 asks for more bytes.
	Reply(b []byte) (size int, rows int64, err error)
}

// Speak has measurements reach the server at addr by p, with rows in format f.
func (s *Server) Speak(addr string, p Protocol, f Format) {
	s.driver = protocolDriver{p: p, addr: addr, format: f}
}

type protocolDriver struct {
	p      Protocol
	addr   string
	format Format
}

func (d protocolDriver) version(ctx context.Context) (string, error) { return d.p.Version(ctx) }
func (protocolDriver) size(context.Context, string) (int64, error)   { return 0, nil }

func (d protocolDriver) create(ctx context.Context, name string, t *Table, _ model) error {
	return d.p.Create(ctx, name, t)
}

func (d protocolDriver) count(ctx context.Context, name string) (int64, error) {
	return d.p.Count(ctx, name)
}

func (d protocolDriver) writers(ctx context.Context, w *writer, l *loop, n int) error {
	if w.format == influxLines {
		return w.postLines(ctx, d.addr, "bench", l, n)
	}
	w.format = d.format
	row := func(b []byte) []byte { return w.source.appendRow(b, d.format) }
	return dial(ctx, d.addr, l, n, d.p.Reply, func(net.Conn) (script, error) {
		return w.script(func(buf []byte, rows int) []byte { return d.p.Request(buf[:0], w.name, rows, row) }), nil
	})
}
