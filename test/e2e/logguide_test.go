package e2e

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

// TestLogGuide takes the steps of Doris' guide to log storage, with a statement of the same
// form for each of the guide's. What dorisgo refuses there says what to use instead.
func TestLogGuide(t *testing.T) {
	t.Parallel()
	c := startClusterWith(t, []string{noFaults}, 2)
	s := connect(t, c.address(""))
	const create = "CREATE TABLE web (`ts` DATETIME, `host` TEXT, `path` TEXT, `message` TEXT," +
		" INDEX by_host (`host`) USING INVERTED, INDEX by_path (`path`) USING INVERTED," +
		" INDEX by_words (`message`) USING INVERTED PROPERTIES('parser' = 'unicode', 'support_phrase' = 'true'))" +
		" ENGINE = OLAP DUPLICATE KEY(`ts`) PARTITION BY RANGE(`ts`) () DISTRIBUTED BY RANDOM BUCKETS 60" + `
		PROPERTIES ("compression" = "zstd", "compaction_policy" = "time_series", "enable_single_replica_compaction" = "true",
			"dynamic_partition.enable" = "true", "dynamic_partition.create_history_partition" = "true", "dynamic_partition.time_unit" = "DAY",
			"dynamic_partition.start" = "-30", "dynamic_partition.end" = "1", "dynamic_partition.prefix" = "p", "dynamic_partition.buckets" = "60",
			"dynamic_partition.replication_num" = "2", -- as the table's
			"replication_num" = "2"%s)`
	s.run("CREATE DATABASE logs")
	s.run("USE logs")
	s.run(`CREATE RESOURCE "cold" PROPERTIES ("type" = "s3", "s3.endpoint" = "127.0.0.1:1", "s3.region" = "here", "s3.bucket" = "lake", "s3.root.path" = "logs",
		"s3.access_key" = "key", "s3.secret_key" = "secret", "s3.connection.maximum" = "50", "s3_validity_check" = "false")`)
	s.run(`CREATE STORAGE POLICY late PROPERTIES ("storage_resource" = "cold", "cooldown_ttl" = "259200")`)
	s.run(fmt.Sprintf(create, `, "storage_policy" = "late"`))

	// Logstash writes times as ISO 8601, and Filebeat passes on those of log4j.
	day := time.Now().AddDate(0, 0, -2).Format(time.DateOnly)
	var body strings.Builder
	for i, message := range []string{
		"GET /image/faq 200", "GET /faq/image 404", "upstream Error: no image", "errors: 4040", "image without faq", "GET / 200",
		"GET /a 200", "GET /b 200", "GET /c 200", "GET /d 200", "GET /e 200",
	} {
		layout := []string{"%sT12:00:%02d.250", "%s 12:00:%02d,481"}[i%2]
		fmt.Fprintf(&body, `{"ts": "`+layout+`", "host": "10.0.0.%d", "path": "/var/log/%d", "message": %q}`+"\n", day, i, i%4, i, message)
	}
	headers := []string{"format", "json", "read_json_by_line", "true", "load_to_single_tablet", "true", "timeout", "600"}
	first, rest, _ := strings.Cut(body.String(), "\n")
	mustLoad(t, c.feHTTP, "logs", "web", strings.NewReader(rest), headers...)
	// For small batches the guide advises group commit. In chunks they run as sync, but wait for no interval.
	s.run(`ALTER TABLE web SET ("group_commit_interval_ms" = "3600000")`)
	if r := mustLoad(t, c.be[0].http, "logs", "web", io.MultiReader(strings.NewReader(first)), append(headers, "group_commit", "async_mode")...); !r.GroupCommit {
		t.Errorf("a chunked async load joined no group: %+v", r)
	}

	for where, want := range map[string]string{
		"":                                       "10 9 8 7 6 5 4 3 2 1",
		"WHERE host = '10.0.0.1'":                "9 5 1",
		"WHERE message MATCH_ANY 'error 404'":    "2 1",
		"WHERE message MATCH_ALL 'image faq'":    "4 1 0",
		"WHERE message MATCH_PHRASE 'image faq'": "0",
	} {
		paths := s.columnOf("SELECT * FROM web "+where+" ORDER BY ts DESC LIMIT 10", "path")
		if got := strings.ReplaceAll(strings.Join(paths, " "), "/var/log/", ""); got != want {
			t.Errorf("%q finds the lines %s, want %s", where, got, want)
		}
	}
}
