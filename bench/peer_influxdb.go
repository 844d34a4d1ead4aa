package bench

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"syscall"
)

// influxDBConfig is for version 1. It reports nothing to its makers, and logs no requests.
const influxDBConfig = `reporting-disabled = true
bind-address = %q
meta = { dir = "meta" }
data = { dir = "data", wal-dir = "wal" }
monitor = { store-enabled = false }
http = { bind-address = %q, log-enabled = false }
`

var influxDB = &Peer{
	Name: "influxdb", title: "InfluxDB", program: "influxd", does: lineWrites, syncs: true,
	note: "has its default settings, without a log of requests.",
	start: func(ctx context.Context, s *Server, program string, _ []string) error {
		d, config := influxDBDriver{addr: loopback(s.FreePort(ctx))}, filepath.Join(s.Dir, "influxdb.conf")
		if err := os.WriteFile(config, fmt.Appendf(nil, influxDBConfig, loopback(s.FreePort(ctx)), d.addr), 0o600); err != nil {
			return err
		}
		s.driver = d
		ready := Answers(d.addr, "/query?q=CREATE+DATABASE+bench", "-") // the body makes it a POST
		return s.Serve(ctx, syscall.SIGKILL, ready, program, "run", "-config", config)
	},
}

type influxDBDriver struct{ addr string }

func influxQuery(query string) string { return "/query?db=bench&q=" + url.QueryEscape(query) }

func (d influxDBDriver) version(ctx context.Context) (string, error) {
	return find(ctx, d.addr, influxQuery("SHOW DIAGNOSTICS FOR 'build'"), `"([^"]*)"]]`)
}

func (d influxDBDriver) count(ctx context.Context, name string) (int64, error) {
	return parseNumber(find(ctx, d.addr, influxQuery("SELECT count(usage_user) FROM "+name), `(\d+)]]`))
}

func (d influxDBDriver) writers(ctx context.Context, w *writer, l *loop, n int) error {
	return w.postLines(ctx, d.addr, "bench", l, n)
}

func (influxDBDriver) create(context.Context, string, *Table, model) error { return nil }
func (influxDBDriver) size(context.Context, string) (int64, error)         { return 0, nil }
