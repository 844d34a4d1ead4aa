package testcluster

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"dorisgo/be"
)

func TestInstantsInSQL(t *testing.T) {
	t.Parallel()
	runScript(t, "testdata/instants.txt")
}

// In Berlin, both of these seconds are 2025-10-26 02:30:00.
const firstHalfPast, secondHalfPast = "1761438600", "1761442200"

func TestRepeatedHour(t *testing.T) {
	t.Parallel()
	o, dir := directOptions(1, 1), t.TempDir()
	o.DefaultLimits.OutfileToLocal = true
	o.TuneBackend = func(c *be.Config) {
		c.UserFiles, c.Storage.InlineLimitBytes = dir, 1
		c.ResultFiles = func() int64 { return 1 << 30 }
		c.SpoolLimit = c.ResultFiles
	}
	c := startWith(t, o)
	s, w := connect(t, c, 0), toBackend(t, c, 0)
	for _, sql := range []string{"SET GLOBAL time_zone = 'Europe/Berlin'", "SET time_zone = 'Europe/Berlin'", "CREATE DATABASE d", "USE d"} {
		s.exec(sql)
	}
	w.want("/write?db=d&precision=s", "m v=1 "+firstHalfPast+"\nm v=2 "+secondHalfPast, 204, "")
	s.want("SELECT time, second_timestamp(time) FROM m ORDER BY time", "2025-10-26 02:30:00.000000,"+firstHalfPast, "2025-10-26 02:30:00.000000,"+secondHalfPast)
	w.want("/write?db=d&precision=s", "days v=1 1761429599\ndays v=2 1761429600\ndays v=3 1761519599\ndays v=4 1761519600", 204, "")
	s.want("SELECT partition_description FROM information_schema.partitions WHERE table_name = 'days' AND partition_name = 'p20251026000000'",
		`[("2025-10-26 00:00:00.000000"), ("2025-10-27 00:00:00.000000"))`)
	s.exec("ALTER TABLE days DROP PARTITION p20251026000000")
	s.want("SELECT time FROM days ORDER BY time", "2025-10-25 23:59:59.000000", "2025-10-27 00:00:00.000000")
	s.want("SHOW PROC '/cluster_health/notices'")
	instantsInFiles(s, w, dir)
	localTimesInKeys(s, w)
	localTimesInMergingKeys(s, w)
	instantsToOtherTypes(s)
	checkedInstants(s)
}

// A write checks that no function loses a value. That must not turn arithmetic on instants into that of local times.
func checkedInstants(s *session) {
	s.exec("CREATE TABLE seconds (early BIGINT, late BIGINT) DISTRIBUTED BY RANDOM BUCKETS 1")
	s.exec("INSERT INTO seconds VALUES (" + firstHalfPast + " + 600, " + secondHalfPast + ")")
	s.exec("CREATE TABLE written (text STRING, at TIMESTAMPTZ) DISTRIBUTED BY RANDOM BUCKETS 1")
	for x, want := range map[string]string{
		"addtime(from_unixtime(early), '1:00:00')":                                           "2025-10-26 02:40:00.000000",
		"from_second(early) < from_second(late)":                                             "1",
		"size(array_range(from_second(early), from_second(late + 600), INTERVAL 30 MINUTE))": "2",
		"second_timestamp(element_at([from_second(late)], 1))":                               secondHalfPast,
		"(SELECT from_second(early) FROM seconds) + INTERVAL 1 HOUR":                         "2025-10-26 02:40:00",
		"greatest(from_second(early), from_second(late)) - INTERVAL 1 HOUR":                  "2025-10-26 02:30:00",
	} {
		s.want("SELECT "+x+" FROM seconds", want)
		s.exec("TRUNCATE TABLE written")
		s.exec("INSERT INTO written (text) SELECT " + x + " FROM seconds")
		s.want("SELECT text /* "+x+" */ FROM written", want)
	}
	s.exec("INSERT INTO written (at) SELECT if(early > 0, from_second(1743211800) + INTERVAL 1 DAY, 'never') FROM seconds") // a text of a skipped time
	s.want("SELECT at FROM written WHERE at IS NOT NULL", "2025-03-30 03:00:00+02:00")
	s.exec("INSERT INTO written (at) SELECT from_unixtime(early)" + strings.Repeat(" + INTERVAL 1 HOUR", 20) + " FROM seconds") // the checks must not multiply
	for _, x := range []string{
		"from_unixtime(-early)", "from_second(early * early)", "from_second(early * early) + INTERVAL 1 HOUR", "from_second(early) + INTERVAL early HOUR",
		"element_at([from_second(early * early)], 1)", "(SELECT from_second(early * early) FROM seconds)", "greatest(from_second(early * early), from_second(late))",
	} {
		s.refused("INSERT INTO written (at) SELECT "+x+" FROM seconds", "a value to store")
	}
}

// streamLoad loads into a table of database d, and returns the answer. headers are names and values in turns.
func (s sender) streamLoad(table, body string, headers ...string) string {
	s.t.Helper()
	r, answer := httptest.NewRequest(http.MethodPut, "/api/d/"+table+"/_stream_load", strings.NewReader(body)), httptest.NewRecorder()
	r.SetBasicAuth("root", "")
	for ; len(headers) > 0; headers = headers[2:] {
		r.Header.Set(headers[0], headers[1])
	}
	s.node.ServeHTTP(answer, r)
	if !strings.Contains(answer.Body.String(), `"Success"`) {
		s.t.Errorf("%v: %s", r.Header, answer.Body)
	}
	return answer.Body.String()
}

func instantsInFiles(s *session, w sender, dir string) {
	exported := func(column, prefix, format string) []byte {
		s.exec("SELECT " + column + " AS at FROM m INTO OUTFILE 'file://" + dir + "/" + prefix + "_' FORMAT AS " + format)
		names, _ := filepath.Glob(dir + "/" + prefix + "_*")
		data, err := os.ReadFile(names[0])
		must(w.t, err)
		return data
	}
	const withZone = "CAST(time AS TIMESTAMPTZ)"
	const rows = `[{"at":"2025-10-26T00:30:00Z"},{"at":"2025-10-26T01:30:00Z"}]`
	schema := arrow.NewSchema([]arrow.Field{{Name: "at", Type: arrow.FixedWidthTypes.Timestamp_s}}, nil)
	batch, _, err := array.RecordFromJSON(memory.DefaultAllocator, schema, strings.NewReader(rows))
	must(w.t, err)
	var stream bytes.Buffer
	out := ipc.NewWriter(&stream, ipc.WithSchema(schema))
	must(w.t, out.Write(batch))
	must(w.t, out.Close())

	s.exec("CREATE TABLE z (at TIMESTAMPTZ) DISTRIBUTED BY HASH(at) BUCKETS 1")
	for headers, body := range map[string][]byte{
		"format csv": exported(withZone, "csv", "csv"), "format parquet": exported("time", "parquet", "parquet"), "columns at": exported("time", "local", "csv"),
		"format arrow": stream.Bytes(), "format json strip_outer_array true": []byte(rows),
		"columns n,at=from_unixtime(n)": []byte(firstHalfPast + "\n" + secondHalfPast), "timezone -01:00": []byte("2025-10-25 23:30:00\n2025-10-26 00:30:00"),
	} {
		w.streamLoad("z", string(body), strings.Fields(headers)...)
	}
	s.exec("INSERT INTO z SELECT * FROM local('file_path' = 'parquet_*', 'format' = 'parquet')")
	s.exec("CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "/vault'")
	s.job("BACKUP SNAPSHOT d.saved TO r ON (z)")
	s.job("RESTORE SNAPSHOT d.saved FROM r ON (z AS restored)")
	s.want("SELECT at, count(*) FROM restored GROUP BY at ORDER BY at", "2025-10-26 02:30:00+02:00,8", "2025-10-26 02:30:00+01:00,8")

	var zoned, local string // the binary protocol
	must(w.t, s.conn.QueryRowContext(w.t.Context(), "SELECT at, time FROM z JOIN m ON at = time WHERE at > ?", "2025-10-26 02:45:00").Scan(&zoned, &local))
	if zoned != "2025-10-26 02:30:00+01:00" || local != "2025-10-26 02:30:00.000000" {
		w.t.Errorf("a prepared statement gives %s and %s", zoned, local)
	}
}

func localTimesInKeys(s *session, w sender) {
	const path, key = "/write?db=d&precision=s", " KEY(k, time) DISTRIBUTED BY HASH(k) BUCKETS 1"
	s.exec("CREATE TABLE u (k VARCHAR(9), time DATETIME(6), v INT) UNIQUE" + key)
	s.exec("SET group_commit = async_mode")
	s.exec("INSERT INTO u VALUES ('a', '2025-10-26 02:30:00', 1)") // the backend does not remember its instant
	s.exec("SET group_commit = off_mode")
	for range 2 {
		w.want(path, "u,k=a v=2i "+secondHalfPast, 400, "repeats this hour")
		w.want(path, "u,k=b v=3i "+secondHalfPast, 204, "")
		w.want(path, "u,k=b v=4i "+firstHalfPast, 400, "WITH LOCAL TIME ZONE")
	}
	s.want("SELECT v FROM u ORDER BY k", "1", "3")
	if table, err := s.column("SHOW PROC '/cluster_health/notices'", "TableName"); table != "u" {
		w.t.Errorf("the notices name %q, %v", table, err)
	}
	s.exec("CREATE TABLE a (k VARCHAR(9), time DATETIME(6), v INT REPLACE) AGGREGATE" + key)
	w.want(path, "a,k=a v=1i "+secondHalfPast, 400, "repeats this hour")
	w.want(path, "a,k=a v=1i "+firstHalfPast, 204, "")

	// The manual's conversion.
	s.exec("CREATE TABLE spare (k VARCHAR(9), time DATETIME(6) WITH LOCAL TIME ZONE, v INT) UNIQUE" + key)
	s.exec("ALTER TABLE u REPLACE WITH TABLE spare")
	s.exec("INSERT INTO u SELECT * FROM spare")
	w.want(path, "u,k=a v=2i "+secondHalfPast, 204, "")
	s.want("SELECT v, second_timestamp(time) FROM u WHERE k = 'a' ORDER BY time", "1,"+firstHalfPast, "2,"+secondHalfPast)
}

// These tables merge the points of one second on purpose, but not those that lie an hour apart.
func localTimesInMergingKeys(s *session, w sender) {
	const path, key = "/write?db=d&precision=ms", " KEY(time) DISTRIBUTED BY HASH(time) BUCKETS 1"
	for table, rest := range map[string]string{
		"sequenced": "NOT NULL) UNIQUE" + key + " PROPERTIES ('function_column.sequence_col' = 'v')",
		"counted":   "REPLACE, n INT SUM DEFAULT '1') AGGREGATE" + key,
		"peaks":     "MAX) AGGREGATE" + key,
	} {
		s.exec("CREATE TABLE " + table + " (time DATETIME, v INT " + rest)
		w.want(path, table+" v=1i "+firstHalfPast+"100\n"+table+" v=2i "+firstHalfPast+"200", 204, "")
		w.want(path, table+" v=3i "+secondHalfPast+"100", 400, "WITH LOCAL TIME ZONE")
		s.exec("INSERT INTO " + table + " (time, v) VALUES ('2025-10-26 02:30:01', 4)")
		w.want(path, table+" v=5i 1761442201000", 400, "repeats this hour")
		s.want("SELECT v FROM "+table+" ORDER BY time", "2", "4")
	}
	w.want(path, "sequenced v=6i 1761442202000", 204, "")
	s.exec("CREATE TABLE sums (time DATETIME, v INT SUM) AGGREGATE" + key)
	w.want(path, "sums v=1i "+firstHalfPast+"000\nsums v=2i "+secondHalfPast+"000", 204, "")
	s.want("SELECT v FROM sums", "3")
}

func instantsToOtherTypes(s *session) {
	const local = " DATETIME WITH LOCAL TIME ZONE"
	s.exec("CREATE TABLE retyped (k" + local + ", a" + local + ", b" + local + ", c TIMESTAMPTZ) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1")
	s.exec("INSERT INTO retyped SELECT time, time, '2025-07-01 00:30:00', time FROM m")
	s.exec("ALTER TABLE retyped MODIFY COLUMN k VARCHAR(30) KEY, MODIFY COLUMN a VARCHAR(19), MODIFY COLUMN b DATE, MODIFY COLUMN c STRING")
	s.eventually(time.Minute, "SELECT * FROM retyped ORDER BY k", "2025-10-26 02:30:00,2025-10-26 02:30:00,2025-07-01,2025-10-26 02:30:00+02:00",
		"2025-10-26 02:30:00+01:00,2025-10-26 02:30:00,2025-07-01,2025-10-26 02:30:00+01:00")
}
