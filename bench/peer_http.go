package bench

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// clickHouseConfig has no other port than HTTP's, and is its own file of users.
const clickHouseConfig = `<yandex>
  <logger><level>error</level><console>1</console></logger>
  <send_crash_reports><enabled>false</enabled></send_crash_reports>
  <listen_host>127.0.0.1</listen_host><http_port>%s</http_port><keep_alive_timeout>600</keep_alive_timeout>
  <path>./data/</path><tmp_path>./tmp/</tmp_path><mark_cache_size>268435456</mark_cache_size><timezone>UTC</timezone>
  <users_config>config.xml</users_config><profiles><default/></profiles><quotas><default/></quotas>
  <users><default><password/><networks><ip>127.0.0.1</ip></networks><profile>default</profile><quota>default</quota></default></users>
</yandex>
`

var clickHouse = &Peer{
	Name: "clickhouse", title: "ClickHouse", program: "clickhouse-server", places: []string{"/usr/sbin"}, does: loads,
	note: "takes the rows into a Buffer table, which a MergeTree gets once a second.",
	start: func(ctx context.Context, s *Server, program string, _ []string) error {
		port := s.FreePort(ctx)
		config := filepath.Join(s.Dir, "config.xml")
		if err := os.WriteFile(config, fmt.Appendf(nil, clickHouseConfig, port), 0o600); err != nil {
			return err
		}
		d := clickHouseDriver{addr: loopback(port)}
		s.driver = d
		return s.Serve(ctx, syscall.SIGTERM, Answers(d.addr, "/", "SELECT 1"), program, "--config-file="+config)
	},
}

type clickHouseDriver struct{ addr string }

func (d clickHouseDriver) version(ctx context.Context) (string, error) {
	return Fetch(ctx, d.addr, "/", "SELECT version()")
}

func (d clickHouseDriver) create(ctx context.Context, name string, t *Table, _ model) error {
	types := [...]string{kindInt: "Int32", kindDecimal: "Decimal(15,2)", kindDate: "Date", kindText: "String"}
	var columns []string
	for _, c := range t.columns {
		columns = append(columns, c.name+" "+types[c.kind])
	}
	_, err := Fetch(ctx, d.addr, "/", fmt.Sprintf("CREATE TABLE %s_parts (%s) ENGINE=MergeTree ORDER BY (%s)", name, strings.Join(columns, ", "), t.names(t.keys)))
	if err == nil {
		// One buffer, flushed after a second, a million rows or 100 MB.
		_, err = Fetch(ctx, d.addr, "/", fmt.Sprintf("CREATE TABLE %s AS %[1]s_parts ENGINE=Buffer(default, %[1]s_parts, 1, 1, 1, 1000000, 1000000, 100000000, 100000000)", name))
	}
	return err
}

func (d clickHouseDriver) writers(ctx context.Context, w *writer, l *loop, n int) error {
	path := "/?query=" + url.QueryEscape("INSERT INTO "+w.name+" FORMAT JSONEachRow")
	return w.post(ctx, d.addr, "POST "+path+" HTTP/1.1\r\nHost: "+d.addr+"\r\n", l, n, HTTPReply)
}

// count asks the MergeTree: through the buffer, rows on their way may be counted twice.
func (d clickHouseDriver) count(ctx context.Context, name string) (int64, error) {
	return parseNumber(Fetch(ctx, d.addr, "/", "SELECT COUNT(*) FROM "+name+"_parts"))
}

func (d clickHouseDriver) size(ctx context.Context, name string) (int64, error) {
	return parseNumber(Fetch(ctx, d.addr, "/", "SELECT sum(bytes_on_disk) FROM system.parts WHERE active AND table = '"+name+"_parts'"))
}

var victoriaLogs = &Peer{
	Name: "victorialogs", title: "VictoriaLogs", program: "victoria-logs", does: loads,
	note: "keeps the rows as one stream. A rising key is their time, a random one an ordinary field.",
	start: func(ctx context.Context, s *Server, program string, _ []string) error {
		port := s.FreePort(ctx)
		d := victoriaLogsDriver{addr: loopback(port)}
		s.driver, s.HTTP = d, d.addr
		return s.Serve(ctx, syscall.SIGTERM, Answers(d.addr, "/metrics", ""), program,
			"-storageDataPath="+filepath.Join(s.Dir, "data"), "-httpListenAddr="+d.addr, "-retentionPeriod=100y", "-loggerLevel=WARN")
	},
}

// victoriaLogsDriver has no tables: the server holds the rows of one measurement.
type victoriaLogsDriver struct{ addr string }

func (d victoriaLogsDriver) version(ctx context.Context) (string, error) {
	return find(ctx, d.addr, "/metrics", `short_version="([^"]*)"`)
}

func (victoriaLogsDriver) create(context.Context, string, *Table, model) error { return nil }

func (d victoriaLogsDriver) writers(ctx context.Context, w *writer, l *loop, n int) error {
	path := "/insert/jsonline?_msg_field=request"
	// It has a partition for each day, and random times would span 68 years.
	if !w.randomKeys {
		path += "&_time_field=" + w.table.names(1)
	}
	return w.post(ctx, d.addr, "POST "+path+" HTTP/1.1\r\nHost: "+d.addr+"\r\nContent-Type: application/stream+json\r\n", l, n, HTTPReply)
}

func (d victoriaLogsDriver) count(ctx context.Context, _ string) (int64, error) {
	return parseNumber(find(ctx, d.addr, "/select/logsql/query?query="+url.QueryEscape("* | count() n"), `"n":"(\d+)"`))
}

func (d victoriaLogsDriver) size(ctx context.Context, _ string) (int64, error) {
	text, err := Fetch(ctx, d.addr, "/metrics", "")
	return metric(text, "vl_compressed_data_size_bytes"), err
}
