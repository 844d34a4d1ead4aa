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
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"dorisgo/bench"
	"dorisgo/conf"
)

// These benchmarks measure whole requests, from the socket to the answer. Their clients
// allocate nothing, so that bytes and allocations are the server's; CPU time includes the
// clients' system calls. Give them a fixed count, such as -benchtime 20000x.

// connections is how many clients send at a time.
const connections = 32

// BenchmarkInsert executes prepared INSERTs of lineitem rows in async_mode.
func BenchmarkInsert(b *testing.B) {
	for _, rows := range []int{1, 100} {
		b.Run(fmt.Sprintf("rows=%d", rows), func(b *testing.B) {
			s, table := serve(b, 16, "DUPLICATE", "")
			var csv strings.Builder
			must(b, bench.NewGenerator(table, 1).WriteCSV(&csv, rows))
			types, values := parameters(b, table, csv.String())
			row := "(?" + strings.Repeat(",?", table.Columns()-1) + ")"
			measure(b, rows, func() func(int) error {
				c := dialMySQL(b, s)
				c.query("SET group_commit = async_mode")
				packet := c.prepare("INSERT INTO d.t VALUES "+row+strings.Repeat(","+row, rows-1), types, values, 0)
				return func(int) error { return c.exchange(packet, 0) }
			})
		})
	}
}

// BenchmarkStreamLoad sends the web log as JSON in async_mode: one row, 10 kB and 1 MB.
func BenchmarkStreamLoad(b *testing.B) {
	for _, rows := range []int{1, 85, 8500} {
		b.Run(fmt.Sprintf("rows=%d", rows), func(b *testing.B) {
			s, table := serve(b, 5, "DUPLICATE", "")
			var body bytes.Buffer
			must(b, bench.NewGenerator(table, 1).WriteJSON(&body, rows))
			request := fmt.Appendf(nil, "PUT /api/d/t/_stream_load HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic cm9vdDo=\r\n"+
				"group_commit: async_mode\r\nformat: json\r\nread_json_by_line: true\r\nContent-Length: %d\r\n\r\n%s", body.Len(), &body)
			measure(b, rows, func() func(int) error {
				c := dial(b, s.Ports.BEHTTP)
				return func(int) error { return c.load(request) }
			})
		})
	}
}

// BenchmarkReadByKey executes a prepared SELECT of one row from a row store.
func BenchmarkReadByKey(b *testing.B) {
	const keys = 10_000
	s, _ := serve(b, 3, "UNIQUE", `, "store_row_column" = "true"`)
	rows := make([]string, keys)
	for i := range rows {
		rows[i] = fmt.Sprintf("(%d, 'name %d', %d)", i, i, i%100)
	}
	dialMySQL(b, s).query("INSERT INTO d.t VALUES " + strings.Join(rows, ","))
	measure(b, 1, func() func(int) error {
		c := dialMySQL(b, s)
		packet := c.prepare("SELECT * FROM d.t WHERE id = ?", []byte{typeLong, 0}, make([]byte, 4), 2)
		return func(i int) error {
			binary.LittleEndian.PutUint32(packet[len(packet)-4:], uint32(i*7919%keys))
			return c.exchange(packet, 2)
		}
	})
}

// measure spreads b.N requests of some rows each over the clients that connect returns.
func measure(b *testing.B, rows int, connect func() (send func(i int) error)) {
	clients := make([]func(int) error, connections)
	for i := range clients {
		clients[i] = connect()
	}
	var next atomic.Int64
	var wg sync.WaitGroup
	b.ReportAllocs()
	b.ResetTimer()
	before := cpuTime(b)
	for _, send := range clients {
		wg.Go(func() {
			for i := int(next.Add(1)); i <= b.N; i = int(next.Add(1)) {
				if err := send(i); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	wg.Wait()
	b.StopTimer()
	b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N*rows), "cpu-ns/row")
}

func cpuTime(b *testing.B) time.Duration {
	var u syscall.Rusage
	must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// serve starts a server with the table d.t, whose key is its first column. Its groups are
// sealed by size, so that a slow machine makes the same ones.
func serve(b *testing.B, columns int, keys, properties string) (*Standalone, *bench.Table) {
	cfg := Config{DataDir: b.TempDir(), FE: conf.DefaultFE(), BE: conf.DefaultBE(), Host: "127.0.0.1", Logger: slog.New(slog.DiscardHandler)}
	for _, load := range []func(conf.Source) ([]string, error){cfg.FE.Load, cfg.BE.Load} {
		_, err := load(conf.Source{Sets: Dirs(cfg.DataDir), Shared: true})
		must(b, err)
	}
	s, err := Start(b.Context(), cfg)
	must(b, err)
	b.Cleanup(func() { must(b, s.Stop(context.Background())) })
	table, err := bench.TableByColumns(columns)
	must(b, err)
	key, _, _ := strings.Cut(table.Definitions(), " ")
	c := dialMySQL(b, s)
	c.query("CREATE DATABASE d")
	c.query(fmt.Sprintf(`CREATE TABLE d.t (%s) %s KEY(%s) DISTRIBUTED BY HASH(%[3]s) BUCKETS 1 `+
		`PROPERTIES ("replication_num" = "1", "group_commit_data_bytes" = "8388608"%s)`, table.Definitions(), keys, key, properties))
	return s, table
}

// Types of parameters in the binary protocol.
const (
	typeLong    = 0x03
	typeDate    = 0x0a
	typeDecimal = 0xf6
	typeString  = 0xfd
)

// parameters turns rows of a table into the types and values of an execution.
func parameters(b *testing.B, table *bench.Table, csv string) (types, values []byte) {
	columns := strings.Split(table.Definitions(), ", ")
	for line := range strings.Lines(csv) {
		for i, field := range strings.Split(strings.TrimSuffix(line, "\n"), ",") {
			switch typ := strings.Fields(columns[i])[1]; {
			case typ == "INT":
				n, err := strconv.Atoi(field)
				must(b, err)
				types, values = append(types, typeLong, 0), binary.LittleEndian.AppendUint32(values, uint32(n))
			case typ == "DATE":
				day, err := time.Parse(time.DateOnly, field)
				must(b, err)
				types, values = append(types, typeDate, 0), append(values, 4, byte(day.Year()), byte(day.Year()>>8), byte(day.Month()), byte(day.Day()))
			case strings.HasPrefix(typ, "DECIMAL"):
				types, values = append(types, typeDecimal, 0), append(append(values, byte(len(field))), field...)
			default:
				types, values = append(types, typeString, 0), append(append(values, byte(len(field))), field...)
			}
		}
	}
	return types, values
}

// client is a connection that speaks just enough of MySQL's protocol, or of HTTP.
type client struct {
	b *testing.B
	w io.Writer
	r *bufio.Reader
}

func dial(b *testing.B, port int) *client {
	nc, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	must(b, err)
	b.Cleanup(func() { nc.Close() })
	must(b, nc.SetDeadline(time.Now().Add(10*time.Minute)))
	return &client{b, nc, bufio.NewReader(nc)}
}

// load sends a Stream Load and reads its answer, which ends with a line of a brace.
func (c *client) load(request []byte) error {
	_, err := c.w.Write(request)
	for line := []byte(nil); err == nil && string(line) != "}\n"; line, err = c.r.ReadSlice('\n') {
		if bytes.Contains(line, []byte(`"Message"`)) && !bytes.Contains(line, []byte(`"OK"`)) {
			return fmt.Errorf("the load failed: %s", line)
		}
	}
	return err
}

func dialMySQL(b *testing.B, s *Standalone) *client {
	const protocol41, secureConnection, utf8mb4 = 0x200, 0x8000, 45
	c := dial(b, s.Ports.MySQL)
	_, err := c.read()
	must(b, err)
	login := binary.LittleEndian.AppendUint32(nil, protocol41|secureConnection)
	login = append(append(append(login, 0, 0, 0, 1, utf8mb4), make([]byte, 23)...), "root\x00\x00"...)
	must(b, c.exchange(packet(1, login), 0))
	return c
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
	if p[4] == 0xff {
		return nil, fmt.Errorf("the server refused: %s", p[7:])
	}
	_, err = c.r.Discard(len(p))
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

func (c *client) query(sql string) { must(c.b, c.exchange(packet(0, []byte("\x03"+sql)), 0)) }

// prepare prepares the connection's first statement and executes it once, with its types. It
// returns the packet of later executions. eofs is 2 for a statement with a result, or else 0.
func (c *client) prepare(sql string, types, values []byte, eofs int) []byte {
	must(c.b, c.exchange(packet(0, []byte("\x16"+sql)), max(eofs, 1)))
	head := append([]byte{0x17, 1, 0, 0, 0, 0, 1, 0, 0, 0}, make([]byte, (len(types)/2+7)/8)...)
	must(c.b, c.exchange(packet(0, bytes.Join([][]byte{head, {1}, types, values}, nil)), eofs))
	return packet(0, bytes.Join([][]byte{head, {0}, values}, nil))
}
