package main

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"dorisgo/bench"
)

// questDBConfig leaves only the HTTP port open.
const questDBConfig = `http.net.bind.to=%s
http.min.enabled=false
pg.enabled=false
line.tcp.enabled=false
telemetry.enabled=false
cairo.commit.mode=%s
`

// questDBLog spares it several lines for each commit.
const questDBLog = `writers=stdout
w.stdout.class=io.questdb.log.LogConsoleWriter
w.stdout.level=ERROR
`

func startQuestDB(commitMode string) starter {
	return func(ctx context.Context, s *bench.Server, installed string) error {
		q, conf := questDB{loopback + s.FreePort(ctx)}, filepath.Join(s.Dir, "conf")
		if err := os.Mkdir(conf, 0o700); err != nil {
			return err
		}
		for name, text := range map[string]string{"server.conf": fmt.Sprintf(questDBConfig, q.addr, commitMode), "log.conf": questDBLog} {
			if err := os.WriteFile(filepath.Join(conf, name), []byte(text), 0o600); err != nil {
				return err
			}
		}
		s.HTTP = q.addr
		s.Speak(q.addr, q, bench.Fields)
		ready := bench.Answers(q.addr, "/exp?query=SELECT+1", "")
		return s.Serve(ctx, syscall.SIGKILL, ready, "java", "-XX:+UseParallelGC", "-Djava.io.tmpdir="+s.Dir,
			"-p", installed, "-m", "io.questdb/io.questdb.ServerMain", "-d", s.Dir)
	}
}

// questDB takes InfluxDB's line protocol over HTTP, as its own clients send it. Over TCP nothing is acknowledged.
type questDB struct{ addr string }

// value is that of a query with one row and one column.
func (q questDB) value(ctx context.Context, sql string) (string, error) {
	csv, err := bench.Fetch(ctx, q.addr, "/exp?query="+url.QueryEscape(sql), "")
	_, row, _ := strings.Cut(csv, "\n")
	return row, err
}

func (q questDB) Version(ctx context.Context) (string, error) {
	build, err := q.value(ctx, "SELECT build()")
	_, version, _ := strings.Cut(build, "QuestDB ")
	return version, err
}

var (
	textWidths   = regexp.MustCompile(`\(\d+\)`)
	questDBTypes = strings.NewReplacer(" NOT NULL", "", " NULL", "", " CHAR", " SYMBOL", " DECIMAL(15,2)", " DOUBLE", " DATE", " TIMESTAMP")
)

// Create takes the types that are cheapest for it. The server stamps the rows, so they come in order.
func (q questDB) Create(ctx context.Context, name string, t *bench.Table) error {
	columns := questDBTypes.Replace(textWidths.ReplaceAllString(t.Definitions(), ""))
	sql := "CREATE TABLE " + name + " (" + columns + ", arrived TIMESTAMP) TIMESTAMP(arrived) PARTITION BY DAY WAL"
	_, err := bench.Fetch(ctx, q.addr, "/exec?query="+url.QueryEscape(sql), "")
	return err
}

func (q questDB) Count(ctx context.Context, name string) (int64, error) {
	n, err := q.value(ctx, "SELECT count() FROM "+name)
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(n, 10, 64)
}

func (questDB) Request(b []byte, name string, rows int, row func([]byte) []byte) []byte {
	const zeros, end = "0000000000", "\r\n\r\n"
	b = append(b, "POST /write HTTP/1.1\r\nHost: localhost\r\nContent-Length: "+zeros+end...)
	body := len(b)
	for range rows {
		b = row(append(append(b, name...), ' '))
	}
	length := strconv.Itoa(len(b) - body)
	copy(b[body-len(end)-len(length):], length)
	return b
}

func (questDB) Reply(b []byte) (size int, rows int64, err error) { return bench.HTTPReply(b) }
