package main

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"dorisgo/bench"
)

// source is a server that dashboards read.
type source struct {
	name    string
	install installer
	dialect
	// ask returns the rows of a statement, and the time until the last had arrived.
	ask func(ctx context.Context, c *connection, sql string) ([][]string, time.Duration, error)
	// setup runs before the first write.
	setup []string
	// Its bytes on disk are those of the folder files, or else the sum of column sizeAt of the statements in size.
	files  string
	size   []string
	sizeAt int
	// csv says that it takes no Influx lines.
	csv bool
}

// sources has dorisgo first. It and QuestDB make the table from the first write.
var sources = []*source{{
	name: "dorisgo", install: ours(0), ask: askOurs,
	dialect: dialect{"`time`", "date_trunc(`time`, 'minute')", "date_trunc(`time`, 'hour')", each("max_by(%s, `time`)", fields) + " FROM cpu GROUP BY hostname"},
	setup:   []string{"SET GLOBAL time_zone = 'UTC'", "SET time_zone = 'UTC'", "CREATE DATABASE bench", "USE bench"},
	size:    []string{"SHOW TABLETS FROM cpu"}, sizeAt: 8,
}, {
	name: questDBPlain.title(questDBVersion), install: questDBPlain.install, ask: askQuestDB,
	dialect: dialect{"timestamp", "timestamp_floor('m', timestamp)", "timestamp_floor('h', timestamp)", each("%s", fields) + " FROM (cpu LATEST ON timestamp PARTITION BY hostname)"},
	size:    []string{"SELECT diskSize FROM table_partitions('cpu')"},
}, {
	name: clickHouse.name, install: clickHouse.install, ask: askClickHouse, csv: true,
	dialect: dialect{"time", "toStartOfMinute(time)", "toStartOfHour(time)", each("argMax(%s, time)", fields) + " FROM cpu GROUP BY hostname"},
	setup: []string{"CREATE TABLE cpu (hostname LowCardinality(String), " + each("%s LowCardinality(String)", tags) + ", " +
		each("%s Int64 CODEC(Delta, ZSTD)", fields) + ", time DateTime('UTC') CODEC(Delta, ZSTD)) ENGINE MergeTree ORDER BY (hostname, time)"},
	size: []string{"SELECT bytes_on_disk FROM system.parts WHERE active AND table = 'cpu'"},
}}

var clickHouse = &server{name: "ClickHouse 26.11", install: added(startClickHouse, "pip", "chdb-core==26.11.1")}

//go:embed clickhouse.py
var clickHouseServer string

func startClickHouse(ctx context.Context, s *bench.Server, installed string) error {
	port := s.FreePort(ctx)
	s.HTTP = loopback + port
	ready := bench.Answers(s.HTTP, "/", "SELECT 1")
	return s.Serve(ctx, syscall.SIGKILL, ready, filepath.Join(installed, "bin", "python"), "-c", clickHouseServer, port)
}

// connection is a client of a running source. One goroutine may write while another asks.
type connection struct {
	*source
	server *bench.Server
	web    http.Client
	mysql  *bench.Conn
}

// connect starts the server, and runs its setup.
func (s *source) connect(ctx context.Context) (*connection, error) {
	who, err := s.install(ctx)
	if err != nil {
		return nil, err
	}
	c := &connection{source: s, web: http.Client{Transport: &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 8}, Timeout: patience}}
	c.server, err = who.Start(ctx)
	if err != nil {
		return nil, err
	}
	if c.server.Doris {
		c.mysql, err = bench.Dial(ctx, c.server.Login)
	}
	for i := 0; i < len(s.setup) && err == nil; i++ {
		_, _, err = c.ask(ctx, c, s.setup[i])
	}
	if err != nil {
		return nil, errors.Join(err, c.close())
	}
	return c, nil
}

// close stops the server.
func (c *connection) close() error {
	if c.mysql != nil {
		c.mysql.Close()
	}
	c.web.CloseIdleConnections()
	return c.server.Stop()
}

func (c *connection) request(ctx context.Context, method, path string, body io.Reader) ([]byte, time.Duration, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+c.server.HTTP+path, body)
	if err != nil {
		return nil, 0, err
	}
	req.SetBasicAuth("root", "")
	start := time.Now()
	resp, err := c.web.Do(req)
	if err != nil {
		return nil, 0, err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s: %.300s", resp.Status, answer)
	}
	return answer, time.Since(start), err
}

func (c *connection) write(ctx context.Context, rows []byte) error {
	if !c.csv {
		_, _, err := c.request(ctx, http.MethodPost, "/write?db=bench", bytes.NewReader(rows))
		return err
	}
	if err := os.WriteFile(filepath.Join(c.server.Dir, "rows.csv"), rows, 0o600); err != nil {
		return err
	}
	_, _, err := c.ask(ctx, c, "INSERT INTO cpu FROM INFILE 'rows.csv' FORMAT CSV")
	return err
}

func askOurs(_ context.Context, c *connection, sql string) ([][]string, time.Duration, error) {
	start := time.Now()
	rows, err := c.mysql.Query(sql)
	return rows, time.Since(start), err
}

func askQuestDB(ctx context.Context, c *connection, sql string) ([][]string, time.Duration, error) {
	text, took, err := c.request(ctx, http.MethodGet, "/exec?query="+url.QueryEscape(sql), nil)
	if err != nil {
		return nil, 0, err
	}
	var answer struct{ Dataset [][]json.RawMessage }
	err = json.Unmarshal(text, &answer)
	rows := make([][]string, len(answer.Dataset))
	for i, values := range answer.Dataset {
		for _, v := range values {
			rows[i] = append(rows[i], strings.Trim(string(v), `"`))
		}
	}
	return rows, took, err
}

func askClickHouse(ctx context.Context, c *connection, sql string) ([][]string, time.Duration, error) {
	text, took, err := c.request(ctx, http.MethodPost, "/", strings.NewReader(sql))
	if err != nil {
		return nil, 0, err
	}
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	return rows, took, err
}
