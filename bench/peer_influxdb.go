package bench

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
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
		ready := func(ctx context.Context) error {
			_, err := Fetch(ctx, d.addr, "/query?q=CREATE+DATABASE+bench", "-") // the body makes it a POST
			return err
		}
		return s.Serve(ctx, syscall.SIGKILL, ready, program, "run", "-config", config)
	},
}

type influxDBDriver struct {
	disposable
	addr string
}

// find is the first group of a pattern in the answer to a query.
func (d influxDBDriver) find(ctx context.Context, query, pattern string) (string, error) {
	text, err := Fetch(ctx, d.addr, "/query?db=bench&q="+url.QueryEscape(query), "")
	if err != nil {
		return "", err
	}
	if m := regexp.MustCompile(pattern).FindStringSubmatch(text); m != nil {
		return m[1], nil
	}
	return "", fmt.Errorf("%s gives %.300s", query, text)
}

func (d influxDBDriver) version(ctx context.Context) (string, error) {
	return d.find(ctx, "SHOW DIAGNOSTICS FOR 'build'", `"([^"]*)"]]`)
}

func (d influxDBDriver) count(ctx context.Context, name string) (int64, error) {
	return parseNumber(d.find(ctx, "SELECT count(usage_user) FROM "+name, `(\d+)]]`))
}

func (d influxDBDriver) writers(ctx context.Context, w *writer, l *loop, n int) error {
	return w.postLines(ctx, d.addr, "bench", l, n)
}

func (influxDBDriver) create(context.Context, string, *Table, model) error { return nil }
func (influxDBDriver) size(context.Context, string) (int64, error)         { return 0, nil }
