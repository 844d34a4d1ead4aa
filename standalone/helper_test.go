package standalone

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/bench"
	"dorisgo/conf"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// noFaults keeps the backend from counting as dead on a busy machine.
const noFaults = "max_backend_heartbeat_failure_tolerance_count=1000"

func start(t testing.TB, settings []string, tunes ...func(*Config)) *Standalone {
	cfg := Config{DataDir: t.TempDir(), FE: conf.DefaultFE(), BE: conf.DefaultBE(), Host: "127.0.0.1", Logger: slog.New(slog.DiscardHandler)}
	for _, load := range []func(conf.Source) ([]string, error){cfg.FE.Load, cfg.BE.Load} {
		_, err := load(conf.Source{Sets: slices.Concat(Dirs(cfg.DataDir), []string{noFaults, "default_replication_num=1"}, settings), Shared: true})
		must(t, err)
	}
	for _, tune := range tunes {
		tune(&cfg)
	}
	s, err := Start(t.Context(), cfg)
	must(t, err)
	t.Cleanup(func() { must(t, s.Stop(context.Background())) })
	return s
}

// serve starts a server with the table d.t, whose key is its first column. Its groups are
// sealed by size, so that a slow machine makes the same ones.
func serve(t testing.TB, columns int, keys, properties string, tunes ...func(*Config)) (*Standalone, *bench.Table) {
	s := start(t, nil, tunes...)
	table, err := bench.TableByColumns(columns)
	must(t, err)
	key, _, _ := strings.Cut(table.Definitions(), " ")
	c := dialMySQL(t, s)
	c.query("CREATE DATABASE d")
	c.query(fmt.Sprintf(`CREATE TABLE d.t (%s) %s KEY(%s) DISTRIBUTED BY HASH(%[3]s) BUCKETS 1 `+
		`PROPERTIES ("replication_num" = "1", "group_commit_data_bytes" = "8388608"%s)`, table.Definitions(), keys, key, properties))
	return s, table
}

// client is a connection that speaks just enough of MySQL's protocol, or of HTTP.
type client struct {
	t testing.TB
	w io.Writer
	r *bufio.Reader
}

func dial(t testing.TB, port int) *client {
	nc, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	must(t, err)
	t.Cleanup(func() { nc.Close() })
	must(t, nc.SetDeadline(time.Now().Add(10*time.Minute)))
	return &client{t, nc, bufio.NewReader(nc)}
}

// load sends a Stream Load and reads its answer, which ends with a line of a brace.
func (c *client) load(request []byte) error { return c.send(request, "}\n", `"Message"`, `"OK"`) }

// writeLines sends an Influx request and reads its answer, which has no body.
func (c *client) writeLines(request []byte) error { return c.send(request, "\r\n", "HTTP/", " 204 ") }

// send reads the answer to a request up to the line last. The line that has key must also have want.
func (c *client) send(request []byte, last, key, want string) error {
	_, err := c.w.Write(request)
	for line := []byte(nil); err == nil && string(line) != last; line, err = c.r.ReadSlice('\n') {
		if bytes.Contains(line, []byte(key)) && !bytes.Contains(line, []byte(want)) {
			return fmt.Errorf("the load failed: %s", line)
		}
	}
	return err
}

func dialMySQL(t testing.TB, s *Standalone) *client {
	c, err := logIn(t, s, "root")
	must(t, err)
	return c
}

// logIn connects a user who has no password.
func logIn(t testing.TB, s *Standalone, user string) (*client, error) {
	const protocol41, secureConnection, utf8mb4 = 0x200, 0x8000, 45
	c := dial(t, s.Ports.MySQL)
	if _, err := c.read(); err != nil {
		return nil, err
	}
	login := binary.LittleEndian.AppendUint32(nil, protocol41|secureConnection)
	login = append(append(append(login, 0, 0, 0, 1, utf8mb4), make([]byte, 23)...), user+"\x00\x00"...)
	return c, c.exchange(packet(1, login), 0)
}

func packet(sequence int, payload []byte) []byte {
	return append(binary.LittleEndian.AppendUint32(nil, uint32(sequence<<24|len(payload))), payload...)
}

// read returns the next payload, which is valid until the one after it.
func (c *client) read() ([]byte, error) {
	p, err := c.r.Peek(4)
	if err == nil {
		p, err = c.r.Peek(4 + int(binary.LittleEndian.Uint32(p)&(1<<24-1)))
	}
	if err != nil {
		return nil, err
	}
	_, err = c.r.Discard(len(p))
	if p[4] == 0xff {
		return nil, fmt.Errorf("the server refused: %s", p[7:])
	}
	return p[4:], err
}

// exchange sends a packet, and reads one of the answer, or as many as have some EOF packets.
func (c *client) exchange(packet []byte, eofs int) error {
	if _, err := c.w.Write(packet); err != nil {
		return err
	}
	for {
		p, err := c.read()
		if err == nil && p[0] == 0xfe {
			eofs--
		}
		if err != nil || eofs == 0 {
			return err
		}
	}
}

func statement(sql string) []byte { return packet(0, []byte("\x03"+sql)) }

func (c *client) query(sql string) { must(c.t, c.exchange(statement(sql), 0)) }

// prepare prepares the connection's first statement and executes it once, with its types. It
// returns the packet of later executions. eofs is 2 for a statement with a result, or else 0.
func (c *client) prepare(sql string, types, values []byte, eofs int) []byte {
	must(c.t, c.exchange(packet(0, []byte("\x16"+sql)), max(eofs, 1)))
	head := append([]byte{0x17, 1, 0, 0, 0, 0, 1, 0, 0, 0}, make([]byte, (len(types)/2+7)/8)...)
	must(c.t, c.exchange(packet(0, bytes.Join([][]byte{head, {1}, types, values}, nil)), eofs))
	return packet(0, bytes.Join([][]byte{head, {0}, values}, nil))
}
