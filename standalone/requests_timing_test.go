package standalone

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"dorisgo/bench"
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
			measureStreamLoads(b, s, table, rows)
		})
	}
}

func measureStreamLoads(b *testing.B, s *Standalone, table *bench.Table, rows int) {
	var body bytes.Buffer
	must(b, bench.NewGenerator(table, 1).WriteJSON(&body, rows))
	request := fmt.Appendf(nil, "PUT /api/d/t/_stream_load HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic cm9vdDo=\r\n"+
		"group_commit: async_mode\r\nformat: json\r\nread_json_by_line: true\r\nContent-Length: %d\r\n\r\n%s", body.Len(), &body)
	measure(b, rows, func() func(int) error {
		c := dial(b, s.Ports.BEHTTP)
		return func(int) error { return c.load(request) }
	})
}

// BenchmarkAudit sends Stream Loads of one row in async_mode: without an audit log, with the default rate of lines, and with a line for each load.
func BenchmarkAudit(b *testing.B) {
	for _, rate := range []int{0, 100, 1_000_000} {
		b.Run(fmt.Sprintf("lines_per_second=%d", rate), func(b *testing.B) {
			s, table := serve(b, 5, "DUPLICATE", "", func(c *Config) {
				if rate > 0 {
					log, _ := auditFile(b, rate)
					b.Cleanup(func() { must(b, log.Close()) })
					c.Audit = log
				}
			})
			measureStreamLoads(b, s, table, 1)
		})
	}
}

// BenchmarkInflux sends one Influx line in each request.
func BenchmarkInflux(b *testing.B) {
	s, _ := serve(b, 3, "DUPLICATE", "")
	const line = "cpu,host=a,region=eu usage=0.5,cores=8i"
	request := fmt.Appendf(nil, "POST /write?db=d HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic cm9vdDo=\r\n"+
		"Content-Length: %d\r\n\r\n%s", len(line), line)
	must(b, dial(b, s.Ports.BEHTTP).writeLines(request)) // creates the table
	measure(b, 1, func() func(int) error {
		c := dial(b, s.Ports.BEHTTP)
		return func(int) error { return c.writeLines(request) }
	})
}

// BenchmarkChunkedLoad sends one row after the other in async_mode and in chunks, as Flink does.
// Its time is how long a writer waits, though the table's interval is 10 s.
func BenchmarkChunkedLoad(b *testing.B) {
	s, table := serve(b, 5, "DUPLICATE", "")
	var body bytes.Buffer
	must(b, bench.NewGenerator(table, 1).WriteJSON(&body, 1))
	request := fmt.Appendf(nil, "PUT /api/d/t/_stream_load HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic cm9vdDo=\r\n"+
		"group_commit: async_mode\r\nformat: json\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\n\r\n", body.Len(), &body)
	c := dial(b, s.Ports.BEHTTP)
	for b.Loop() {
		must(b, c.load(request))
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
