package bench

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
)

// driver is what differs between kinds of server when a table is filled and checked.
type driver interface {
	version(context.Context) (string, error)
	create(ctx context.Context, name string, t *Table, m model) error
	// writers adds n connections that send w's rows, and may choose another format for them.
	writers(ctx context.Context, w *writer, l *loop, n int) error
	count(ctx context.Context, name string) (int64, error)
	// size is the table's bytes on disk, without logs; 0 if they are unknown.
	size(ctx context.Context, name string) (int64, error)
}

// keyDriver can also read rows by their key, the INT column id.
type keyDriver interface {
	driver
	readers(ctx context.Context, name string, key func() uint32, l *loop, n int) error
}

// mysqlDriver is for dorisgo, Doris, MariaDB and MySQL.
type mysqlDriver struct{ s *session }

func (d mysqlDriver) version(context.Context) (string, error) {
	return d.s.value("SELECT CONCAT(@@version, ' ', @@version_comment)")
}

func (d mysqlDriver) create(_ context.Context, name string, t *Table, m model) error {
	return d.s.create(name, t, m, false)
}

func (d mysqlDriver) writers(ctx context.Context, w *writer, l *loop, n int) error {
	return w.connect(ctx, d.s, l, n)
}

func (d mysqlDriver) readers(ctx context.Context, name string, key func() uint32, l *loop, n int) error {
	return d.s.connect(ctx, l, n, func(c *Conn) (script, error) {
		st, err := prepare(c, "SELECT * FROM "+d.s.path(name)+" WHERE id = ?", []byte{typeLong})
		var b []byte
		return func(bool) request {
			b = seal(binary.LittleEndian.AppendUint32(st.execute(b), key()))
			return request{bytes: b, count: 1, rows: 1}
		}, err
	})
}

func (d mysqlDriver) count(_ context.Context, name string) (int64, error) {
	return d.s.number("SELECT COUNT(*) FROM " + d.s.path(name))
}

func (d mysqlDriver) size(ctx context.Context, name string) (int64, error) {
	if d.s.Doris {
		// What the frontend knows of a table is seconds old, and a backend knows only the sum of all.
		if d.s.wasEmpty {
			return d.s.gauges(ctx).diskBytes, nil
		}
		return 0, nil
	}
	n, err := d.s.number(fmt.Sprintf("SELECT COALESCE(SUM(file_size), 0) FROM information_schema.innodb_sys_tablespaces WHERE name = X'%x'", d.s.Database+"/"+name))
	if _, refused := errors.AsType[*ServerError](err); refused {
		return 0, nil // only MariaDB has that table
	}
	return n, err
}

// dial adds n connections to a loop. open sets each one up and gives it its script.
func dial(ctx context.Context, addr string, l *loop, n int, reply replyReader, open func(net.Conn) (script, error)) error {
	for i := range n {
		nc, err := (&net.Dialer{Timeout: setupTimeout}).DialContext(ctx, "tcp", addr)
		if err != nil {
			return fmt.Errorf("connection %d: %w", i+1, err)
		}
		next, err := open(nc)
		if err != nil {
			nc.Close()
			return fmt.Errorf("connection %d: %w", i+1, err)
		}
		if err := l.add(nc, next, reply); err != nil {
			return err
		}
	}
	return nil
}
