package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// logSource is a server in which logs are searched.
type logSource struct {
	source
	logDialect
	// send loads JSON lines. Each of senders sends so many batches at a time.
	send             func(ctx context.Context, c *connection, lines []byte) error
	senders, batches int
}

// logDialect has the formats of a server's filters, and of the statements that take those.
type logDialect struct {
	span, pod, word, phrase, part, pattern, errors, withUser string
	// and joins filters, and clock is the layout of a time.
	and, clock string
	// top takes the filters, a field and a limit.
	newest, count, minutes, top string
	service, user               string
}

// inSQL completes the dialect of a server with SQL, given how it spells a line's time and its minute.
func (d logDialect) inSQL(at, minute string) logDialect {
	d.span, d.and, d.clock = at+" >= '%s' AND "+at+" < '%s'", " AND ", time.DateTime
	d.part, d.pattern = "message LIKE '%%%s%%'", "message REGEXP '%s'"
	d.newest, d.count = "SELECT * FROM logs WHERE %s ORDER BY "+at+" DESC LIMIT 100", "SELECT count(*) FROM logs WHERE %s"
	d.minutes = "SELECT " + minute + " AS b, count(*) FROM logs WHERE %s GROUP BY b ORDER BY b"
	d.top = "SELECT %[2]s AS k, count(*) AS n FROM logs WHERE %[1]s GROUP BY k ORDER BY n DESC, k LIMIT %[3]d"
	return d
}

// logSources has dorisgo first, which makes the table from the first write. VictoriaLogs has a stream for each pod.
var logSources = []*logSource{{
	source: source{name: "dorisgo", install: ours(0), ask: askOurs, setup: sources[0].setup, size: []string{"SHOW TABLETS FROM logs"}, sizeAt: sources[0].sizeAt},
	logDialect: logDialect{
		pod: "doc['kubernetes']['pod_name'] = '%s'", word: "message MATCH_ALL '%s'", phrase: "message MATCH_PHRASE '%s'",
		errors: "doc['level'] = 'error'", withUser: "doc['user'] IS NOT NULL", service: "doc['kubernetes']['container_name']", user: "doc['user']",
	}.inSQL("`time`", "date_trunc(`time`, 'minute')"),
	send: sendBulk, senders: 4, batches: 1,
}, {
	source: source{name: victoriaLogs.name, install: victoriaLogs.install, ask: askVictoriaLogs, files: "data"},
	logDialect: logDialect{
		span: "_time:[%s, %s)", pod: `{kubernetes.pod_name="%s"}`, word: `"%s"`, phrase: `"%s"`, part: "*%s*", pattern: `~"%s"`, errors: "level:=error", withUser: "user:*",
		and: " ", clock: time.RFC3339, service: "kubernetes.container_name", user: "user",
		newest: "%s | sort by (_time desc) limit 100", count: "%s | stats count() n", minutes: "%s | stats by (_time:1m) count() n | sort by (_time)",
		top: "%s | stats by (%s) count() n | sort by (n desc, %[2]s) limit %[3]d",
	},
	send: sendJSONLines, senders: 4, batches: 1,
}, {
	source: source{name: clickHouse.name, install: clickHouse.install, ask: askClickHouse, size: []string{"SELECT bytes_on_disk FROM system.parts WHERE active AND table = 'logs'"}, setup: []string{
		"SET date_time_input_format = 'best_effort', use_query_condition_cache = 0",
		"CREATE TABLE logs (time DateTime64(6, 'UTC') CODEC(Delta, ZSTD), message String CODEC(ZSTD), " + each("%s LowCardinality(String)", []string{"level", "user", "stream"}) +
			", kubernetes " + podTuple + ", INDEX words message TYPE text(tokenizer = splitByNonAlpha, support_phrase_search = 1))" +
			" ENGINE MergeTree PARTITION BY toDate(time) ORDER BY time SETTINGS allow_experimental_text_index_phrase_search = 1",
	}},
	logDialect: logDialect{
		pod: "kubernetes.pod_name = '%s'", word: "hasAllTokens(message, '%s')", phrase: "hasPhrase(message, '%s')",
		errors: "level = 'error'", withUser: "user != ''", service: "kubernetes.container_name", user: "user",
	}.inSQL("time", "toStartOfMinute(time)"),
	send: sendFile, senders: 1, batches: 40, // its manual asks for large batches
}}

var podTuple = "Tuple(" + each("%s LowCardinality(String)", []string{"namespace_name", "pod_name", "container_name", "host"}) + ")"

func sendBulk(ctx context.Context, c *connection, lines []byte) error {
	body := make([]byte, 0, len(lines)*5/4)
	for line := range bytes.Lines(lines) {
		body = append(append(body, `{"create":{"_index":"logs"}}`+"\n"...), line...)
	}
	answer, _, err := c.request(ctx, http.MethodPost, "/elasticsearch/bench/_bulk", bytes.NewReader(body))
	if bytes.Contains(answer, []byte(`"errors":true`)) {
		return fmt.Errorf("a load failed: %.300s", answer)
	}
	return err
}

func sendJSONLines(ctx context.Context, c *connection, lines []byte) error {
	const path = "/insert/jsonline?_msg_field=message&_time_field=@timestamp&_stream_fields=kubernetes.namespace_name,kubernetes.pod_name,kubernetes.container_name"
	_, _, err := c.request(ctx, http.MethodPost, path, bytes.NewReader(lines))
	return err
}

func sendFile(ctx context.Context, c *connection, lines []byte) error {
	if err := os.WriteFile(filepath.Join(c.server.Dir, "lines.json"), lines, 0o600); err != nil {
		return err
	}
	_, _, err := c.ask(ctx, c, "INSERT INTO logs SELECT * FROM file('lines.json', JSONEachRow, $$`@timestamp` DateTime64(6, 'UTC'), "+
		"message String, level String, user String, stream String, kubernetes "+podTuple+"$$)")
	return err
}

// askVictoriaLogs returns a line's time and message, or a group's key and count.
func askVictoriaLogs(ctx context.Context, c *connection, query string) (rows [][]string, _ time.Duration, _ error) {
	text, took, err := c.request(ctx, http.MethodGet, "/select/logsql/query?query="+url.QueryEscape(query), nil)
	for line := range bytes.Lines(text) {
		var fields map[string]string
		err = errors.Join(err, json.Unmarshal(line, &fields))
		var values []string
		for _, name := range []string{"_time", "_msg", "kubernetes.container_name", "user", "n"} {
			if v, ok := fields[name]; ok {
				values = append(values, v)
			}
		}
		rows = append(rows, values)
	}
	return rows, took, err
}

// inUTC spells a time as all servers' are compared. Any other value stays as it is.
func inUTC(v string) string {
	for _, zone := range []string{"", "Z"} {
		if at, err := time.Parse(time.RFC3339Nano, strings.Replace(v, " ", "T", 1)+zone); err == nil {
			return at.UTC().Format(time.RFC3339Nano)
		}
	}
	return v
}
