package bench

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

var postgreSQL = &Peer{
	Name: "postgresql", title: "PostgreSQL", program: "postgres", places: []string{"/usr/lib/postgresql/*/bin", "/usr/pgsql-*/bin"},
	does: inserts | manyTables | reads, syncs: true,
	note: "has 1 GB of shared buffers, and gets binary values: one row as a prepared INSERT, several by COPY. Pages that it writes at a later checkpoint are not counted.",
	start: func(ctx context.Context, s *Server, program string, _ []string) error {
		if err := s.DropRoot("postgres"); err != nil {
			return err
		}
		data := filepath.Join(s.Dir, "data")
		if err := s.Prepare(ctx, program, "initdb", "--no-sync", "--auth=trust", "--username=postgres", "--no-locale", "--encoding=UTF8", data); err != nil {
			return err
		}
		port := s.FreePort(ctx)
		d := postgresDriver{addr: loopback(port)}
		s.driver = d
		ready := func(ctx context.Context) error {
			_, err := d.version(ctx)
			return err
		}
		// SIGQUIT spares it a checkpoint of data that is about to be removed.
		return s.Serve(ctx, syscall.SIGQUIT, ready, program, "-D", data, "-h", "127.0.0.1", "-p", port, "-k", "",
			"--fsync=on", "--synchronous_commit=on", "--shared_buffers=1GB", "--max_wal_size=4GB", "--max_connections=400", "--jit=off")
	},
}

// postgresDriver speaks version 3 of the protocol, to a server that trusts it.
type postgresDriver struct{ addr string }

func (d postgresDriver) version(ctx context.Context) (string, error) {
	return d.value(ctx, "SHOW server_version")
}

func (d postgresDriver) create(ctx context.Context, name string, t *Table, m model) error {
	_, err := d.value(ctx, t.createStandard(name, m))
	return err
}

func (d postgresDriver) count(ctx context.Context, name string) (int64, error) {
	return parseNumber(d.value(ctx, "SELECT COUNT(*) FROM "+name))
}

func (d postgresDriver) size(ctx context.Context, name string) (int64, error) {
	return parseNumber(d.value(ctx, "SELECT pg_total_relation_size('"+name+"')"))
}

func (d postgresDriver) writers(ctx context.Context, w *writer, l *loop, n int) error {
	if w.format = postgresValues; w.batch > 1 {
		return dial(ctx, d.addr, l, n, postgresReply, func(nc net.Conn) (script, error) {
			_, err := postgresExchange(nc, []byte(postgresSync))
			return w.script(w.postgresCopy()), err
		})
	}
	return dial(ctx, d.addr, l, n, postgresReply, func(nc net.Conn) (script, error) {
		return w.script(func(buf []byte, rows int) []byte {
			return postgresExecute(w.appendRows(postgresBind(buf, rows*w.table.Columns()), rows))
		}), postgresPrepare(nc, "INSERT INTO "+w.name+" VALUES "+w.table.placeholders(w.batch))
	})
}

func (d postgresDriver) readers(ctx context.Context, name string, key func() uint32, l *loop, n int) error {
	return dial(ctx, d.addr, l, n, postgresReply, func(nc net.Conn) (script, error) {
		var b []byte
		return func(bool) request {
			b = postgresExecute(appendPostgresValue(postgresBind(b, 1), kindInt, Value{num: int64(key())}))
			return request{bytes: b, count: 1, rows: 1}
		}, postgresPrepare(nc, "SELECT * FROM "+name+" WHERE id = ?")
	})
}

// postgresCopy makes requests that send their rows without waiting for the server to ask.
func (w *writer) postgresCopy() func(buf []byte, rows int) []byte {
	const flagsAndExtension = "\x00\x00\x00\x00" + "\x00\x00\x00\x00"
	statement := postgresMessage("Q", "COPY "+w.name+" FROM STDIN (FORMAT binary)\x00")
	return func(buf []byte, rows int) []byte {
		b := append(append(buf[:0], statement...), "d\x00\x00\x00\x00"+"PGCOPY\n\xff\r\n\x00"+flagsAndExtension...)
		for range rows {
			b = w.source.appendRow(binary.BigEndian.AppendUint16(b, uint16(w.table.Columns())), w.format)
		}
		b = append(b, 0xff, 0xff)
		binary.BigEndian.PutUint32(b[len(statement)+1:], uint32(len(b)-len(statement)-1))
		return append(b, "c\x00\x00\x00\x04"...)
	}
}

// value runs a statement on a connection of its own, and returns its only value, if it has one.
func (d postgresDriver) value(ctx context.Context, sql string) (string, error) {
	nc, err := (&net.Dialer{Timeout: setupTimeout}).DialContext(ctx, "tcp", d.addr)
	if err != nil {
		return "", err
	}
	defer nc.Close()
	defer context.AfterFunc(ctx, func() { nc.Close() })()
	in, err := postgresExchange(nc, postgresMessage("Q", sql+"\x00"))
	if err != nil {
		return "", fmt.Errorf("%s: %w", sql, err)
	}
	const countAndLength = 2 + 4
	for tag, body, n := cutPostgres(in); n > 0; tag, body, n = cutPostgres(in) {
		if in = in[n:]; tag == 'D' && len(body) >= countAndLength {
			return string(body[countAndLength:]), nil
		}
	}
	return "", nil
}

const postgresSync = "S\x00\x00\x00\x04"

func postgresMessage(tag, body string) []byte {
	return append(binary.BigEndian.AppendUint32([]byte(tag), uint32(4+len(body))), body...)
}

// postgresExchange logs in, sends one request and returns the answer.
func postgresExchange(nc net.Conn, request []byte) (in []byte, err error) {
	if err := nc.SetDeadline(time.Now().Add(5 * setupTimeout)); err != nil { // COUNT(*) reads all rows
		return nil, err
	}
	for _, out := range [][]byte{postgresMessage("", "\x00\x03\x00\x00user\x00postgres\x00\x00"), request} {
		if _, err := nc.Write(out); err != nil {
			return nil, err
		}
		in = in[:0]
		for size := 0; size == 0; {
			in = slices.Grow(in, 4096)
			n, err := nc.Read(in[len(in):cap(in)])
			if err != nil {
				return nil, err
			}
			in = in[:len(in)+n]
			if size, _, err = postgresReply(in); err != nil {
				return nil, err
			}
		}
	}
	return in, nil
}

// postgresPrepare makes sql, with a question mark for each parameter, the statement s.
func postgresPrepare(nc net.Conn, sql string) error {
	parts := strings.Split(sql, "?")
	for i := range len(parts) - 1 {
		parts[i] += "$" + strconv.Itoa(i+1)
	}
	_, err := postgresExchange(nc, append(postgresMessage("P", "s\x00"+strings.Join(parts, "")+"\x00\x00\x00"), postgresSync...))
	return err
}

// postgresBind starts a Bind of s in buf. The caller appends the parameters.
func postgresBind(buf []byte, params int) []byte {
	// The length is still unknown, the portal has no name, and all parameters are binary.
	return binary.BigEndian.AppendUint16(append(buf[:0], "B\x00\x00\x00\x00"+"\x00s\x00"+"\x00\x01\x00\x01"...), uint16(params))
}

// postgresExecute ends a Bind, and has it executed and committed.
func postgresExecute(b []byte) []byte {
	b = append(b, 0, 0) // results are text
	binary.BigEndian.PutUint32(b[1:], uint32(len(b)-1))
	return append(b, "E\x00\x00\x00\x09"+"\x00\x00\x00\x00\x00"+postgresSync...)
}

func appendPostgresValue(b []byte, k kind, v Value) []byte {
	const epoch = 10957 // 2000-01-01
	at := len(b)
	switch b = append(b, 0, 0, 0, 0); k {
	case kindInt:
		b = binary.BigEndian.AppendUint32(b, uint32(v.num))
	case kindDate:
		b = binary.BigEndian.AppendUint32(b, uint32(v.num-epoch))
	case kindDecimal:
		// Three digits to the base 10,000, the first of weight 1; no sign; scale 2. All are below 100,000,000.
		for _, n := range [...]int64{3, 1, 0, 2, v.num / 1e6, v.num / 100 % 1e4, v.num % 100 * 100} {
			b = binary.BigEndian.AppendUint16(b, uint16(n))
		}
	case kindText:
		b = append(b, v.text...)
	}
	binary.BigEndian.PutUint32(b[at:], uint32(len(b)-at-4))
	return b
}

// cutPostgres reads the message at the start of b. Size 0 asks for more bytes.
func cutPostgres(b []byte) (tag byte, body []byte, size int) {
	if len(b) < 5 {
		return 0, nil, 0
	}
	if size = 1 + max(4, int(binary.BigEndian.Uint32(b[1:]))); size > len(b) {
		return 0, nil, 0
	}
	return b[0], b[5:size], size
}

// postgresReply reads up to ReadyForQuery.
func postgresReply(b []byte) (size int, rows int64, err error) {
	for {
		tag, body, n := cutPostgres(b[size:])
		switch size += n; {
		case n == 0:
			return 0, 0, nil
		case tag == 'D':
			rows++
		case tag == 'E':
			_, text, _ := bytes.Cut(body, []byte("\x00M"))
			text, _, _ = bytes.Cut(text, []byte{0})
			err = &ServerError{Text: string(text)}
		case tag == 'Z':
			return size, rows, err
		}
	}
}
