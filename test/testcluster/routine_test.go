package testcluster

import (
	"bytes"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"dorisgo/be"
	"dorisgo/fe"
	"dorisgo/fe/admin"
	"dorisgo/meta"
	"dorisgo/test/effort"
)

// feed is a topic, and a database of the same name with a session on it. Its job is named j.
type feed struct {
	*session
	broker   *kfake.Cluster
	producer *kgo.Client
	topic    string
}

func startBroker(t *testing.T, options ...kfake.Opt) *kfake.Cluster {
	broker, err := kfake.NewCluster(append(options, kfake.NumBrokers(1))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	return broker
}

func newFeed(t *testing.T, c *Cluster, broker *kfake.Cluster, name, table string) *feed {
	f := &feed{session: connect(t, c, 0), broker: broker, topic: name}
	if err := broker.CreateTopic(name, 2, nil); err != nil {
		t.Fatal(err)
	}
	f.producer = f.newProducer()
	f.exec("CREATE DATABASE " + name)
	f.exec("USE " + name)
	f.exec("CREATE TABLE t " + table)
	return f
}

func (f *feed) newProducer(options ...kgo.Opt) *kgo.Client {
	p, err := kgo.NewClient(append(options, kgo.SeedBrokers(f.broker.ListenAddrs()...), kgo.DefaultProduceTopic(f.topic),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(100<<20))...)
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(p.Close)
	return p
}

func (f *feed) produce(partition int32, values ...string) {
	f.t.Helper()
	var records []*kgo.Record
	for _, v := range values {
		records = append(records, &kgo.Record{Partition: partition, Value: []byte(v)})
	}
	if err := f.producer.ProduceSync(f.t.Context(), records...).FirstErr(); err != nil {
		f.t.Fatal(err)
	}
}

// statement creates j from the beginning of the topic, with more keys for its source.
func (f *feed) statement(clauses, source string) string {
	return fmt.Sprintf(`CREATE ROUTINE LOAD j ON t %s FROM KAFKA ("kafka_broker_list" = %q, "kafka_topic" = %q, "property.kafka_default_offsets" = "OFFSET_BEGINNING" %s)`,
		clauses, f.broker.ListenAddrs()[0], f.topic, source)
}

// shows waits until a column of SHOW ROUTINE LOAD has some texts.
func (f *feed) shows(column string, texts ...string) {
	f.t.Helper()
	var got string
	var err error
	for _, text := range texts {
		if !poll(f.t, time.Minute, func() bool {
			got, err = f.column("SHOW ALL ROUTINE LOAD FOR j", column)
			return strings.Contains(got, text)
		}) {
			all, _ := f.rows("SHOW ALL ROUTINE LOAD")
			f.t.Fatalf("%s is %s, %v, want %s: %s", column, got, err, text, all)
		}
	}
}

func (f *feed) has(rows ...string) {
	f.t.Helper()
	f.eventually(time.Minute, "SELECT * FROM t ORDER BY 1, 2", rows...)
}

const (
	plainTable = `(k INT NOT NULL, v STRING) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1`
	keptTable  = plainTable + ` PROPERTIES ("bad_rows_table" = "true")`
	keyTable   = `(k INT NOT NULL, v STRING, w INT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1`
	asJSON     = `PROPERTIES ("format" = "json")`
)

var routineFormats = []struct {
	name, table, clauses string
	messages, rows       []string
	// bad has the offset and the text of each row that is kept.
	bad []string
}{
	{
		"csv", keptTable, `COLUMNS TERMINATED BY "," PROPERTIES ("enclose" = "\"")`,
		[]string{"x,0", "1,a", `2,"open`, "3,b\n4\n5,c\n", "6,\"two\nlines\"", "\ufeff7,d\r\n", `8,"closed"`},
		[]string{"1,a", "3,b", "5,c", "6,two\nlines", "7,d", "8,closed"}, []string{"0,x,0", `2,2,"open`, "3,4"},
	},
	{
		"json", keptTable, asJSON,
		[]string{`{"k":1,"v":"a"}`, `{"k":2,"v":`, "{\n \"k\": 3,\n \"v\": \"b\"\n}", "{\"k\":4}\n{\"k\":5}\n", "{\n\"x\":\n{\"k\":6}\n", "[\n{\"k\":7}]", `{"k":8}`},
		[]string{"1,a", "3,b", "4,NULL", "5,NULL", "8,NULL"}, []string{`1,{"k":2,"v":`, "4,{\n\"x\":\n{\"k\":6}\n", "5,["},
	},
	{
		"paths", plainTable, `COLUMNS(k, s, v = upper(s)) PROPERTIES ("format" = "json", "strip_outer_array" = "true", "json_root" = "$.d", "jsonpaths" = '["$.a", "$.b.c"]')`,
		[]string{`{"d":[{"a":1,"b":{"c":"x"}},{"a":2}]}`}, []string{"1,X", "2,NULL"}, nil,
	},
	{
		"filters", keptTable, `COLUMNS(n, v, k = n * 2), PRECEDING FILTER v != 'early', WHERE k < 100`,
		[]string{"1\ta", "2\tearly", "\\N\tb\n\\N", "50\tlate", "3\tc"}, []string{"2,a", "6,c"}, []string{"2,\\N\tb", "2,\\N"},
	},
	{
		"merge", keyTable + ` PROPERTIES ("function_column.sequence_type" = "int")`, `WITH MERGE COLUMNS(k, v, w, op), DELETE ON op = 'd', ORDER BY w`,
		[]string{"1\tnew\t2\tu", "1\told\t1\tu", "2\tx\t1\tu", "2\tx\t2\td"}, []string{"1,new,2"}, nil,
	},
	{
		"partial", keyTable, `PROPERTIES ("format" = "json", "unique_key_update_mode" = "UPDATE_FLEXIBLE_COLUMNS")`,
		[]string{`{"k":1,"v":"a"}`, `{"k":1,"w":2}`}, []string{"1,a,2"}, nil,
	},
	{
		"sparse", keyTable, `COLUMNS(k, v, n, w = n * 2) PROPERTIES ("format" = "json", "partial_columns" = "true")`,
		[]string{`{"k":1,"v":"a"}`, `{"k":1,"n":2}`, `{"k":1}`}, []string{"1,a,4"}, nil,
	},
	{
		"unconverted", keyTable, `PROPERTIES ("max_error_number" = "1")`, []string{"1\ta\t1", "1\tb\tx", "2\tc\t"}, []string{"1,a,1", "2,c,NULL"}, nil,
	},
	{"lax", keyTable, `PROPERTIES ("strict_mode" = "false")`, []string{"1\ta\tx"}, []string{"1,a,NULL"}, nil},
	{
		"sums", `(k INT, n INT SUM) AGGREGATE KEY(k) PARTITION BY RANGE(k) (PARTITION p VALUES LESS THAN (5), PARTITION q VALUES LESS THAN (9)) DISTRIBUTED BY HASH(k) BUCKETS 1`,
		`PARTITION(p) PROPERTIES ("max_error_number" = "1")`, []string{"1\t2", "6\t1", "1\t3"}, []string{"1,5"}, nil,
	},
}

func TestRoutineLoad(t *testing.T) {
	t.Parallel()
	backups := t.TempDir()
	c := startWith(t, Options{
		Frontends: 1, Backends: 2, DefaultLimits: admin.Limits{ReplicationNum: 1, IntervalMs: 10, DataBytes: 64 << 20, MaxBuckets: 8, MaxRoutineLoads: 100, MaxAutoPartitions: 3},
		TuneBackend: func(c *be.Config) {
			c.UserFiles, c.MaxRowBytes = backups, func() int { return 1 << 20 }
			c.ErrorLogRetention, c.LoadRecords = time.Hour, 100
		},
	})
	broker := startBroker(t)
	run := func(name, table string, test func(*testing.T, *feed)) {
		t.Run(name, func(t *testing.T) { test(t, newFeed(t, c, broker, name, table)) })
	}
	for _, test := range routineFormats {
		run(test.name, test.table, func(t *testing.T, f *feed) {
			f.produce(1, test.messages...)
			f.exec(f.statement(test.clauses, ""))
			f.has(test.rows...)
			if test.bad != nil {
				f.want("SELECT row_num, line FROM `t$rejected` WHERE client = '"+test.name+"[1]' ORDER BY 1, 2 DESC", test.bad...)
			}
			f.shows("Progress", fmt.Sprintf(`{"0":"OFFSET_ZERO","1":"%d"}`, len(test.messages)-1))
			f.shows("State", "RUNNING")
			// The job that SHOW CREATE describes is the same, and loads nothing again.
			create, _ := f.column("SHOW CREATE ROUTINE LOAD FOR j", "CreateStmt")
			f.exec("STOP ROUTINE LOAD FOR j")
			f.exec(create)
			if again, err := f.column("SHOW CREATE ROUTINE LOAD FOR j", "CreateStmt"); again != create {
				t.Errorf("%s\nbecame %s, %v", create, again, err)
			}
		})
	}
	run("refusals", plainTable, routineRefusals)
	run("bad_rows", plainTable, routineBadRows)
	run("many_bad_rows", keptTable, routineManyBadRows)
	run("new_keys", keyTable+` PROPERTIES ("bad_rows_table" = "true")`, routineNewKeys)
	run("open_batch", plainTable+` PROPERTIES ("group_commit_interval_ms" = "3600000")`, func(t *testing.T, f *feed) { routineOpenBatch(t, f, c) })
	run("old_job", keyTable, func(t *testing.T, f *feed) { routineOfAnEarlierRelease(t, f, c) })
	run("no_partitions", plainTable, routineNoPartitions)
	const byValue = `(k INT, v VARCHAR(2000) NOT NULL) DUPLICATE KEY(k) AUTO PARTITION BY LIST(v) () DISTRIBUTED BY HASH(k) BUCKETS 1`
	run("fatal_rows", byValue, routineFatalRow(strings.Repeat("x", 2000), "takes more than 1024 bytes"))
	run("fatal_partitions", byValue, routineFatalRow("b\n3\tc\n3\td", "max_auto_partition_num"))
	run("owners", plainTable, func(t *testing.T, f *feed) { routineOwners(t, f, c) })
	run("readers", byValue+` PROPERTIES ("bad_rows_table" = "true")`, func(t *testing.T, f *feed) { routineReaders(t, f, c) })
	run("old_epochs", plainTable, routineWrongEpochs(2))
	run("no_epochs", plainTable, routineWrongEpochs(-1))
	run("wrong_epochs", plainTable, routineWrongEpochs(4))
	run("transactions", plainTable, routineTransactions)
	run("compaction", plainTable, routineCompaction)
	run("tables", plainTable, func(t *testing.T, f *feed) { routineTables(t, f, c) })
	run("offsets", plainTable, routineOffsets)
	run("topics", plainTable, routineOtherTopics)
	run("quota", plainTable, routineQuota)
	run("held_back", dynamicTable, routineHeldBack)
	run("codecs", plainTable, routineCodecs)
	run("inflation", plainTable, routineInflation)
	run("backups", plainTable, func(t *testing.T, f *feed) { routineBackup(t, f, backups) })
}

func routineRefusals(t *testing.T, f *feed) {
	for clauses, want := range map[string]string{
		"COLUMNS(k, nope = 1)":                    "unknown column nope",
		"WHERE nope > 1":                          "reference=nope",
		"WITH DELETE":                             "only supported in unique tables",
		"PARTITION(p)":                            "unknown partition p",
		`PROPERTIES ("strict_mode" = "yes")`:      "strict mode",
		`PROPERTIES ("two_phase_commit" = "1")`:   "two_phase_commit is invalid property",
		`PROPERTIES ("timezone" = "Moon/Crater")`: "Invalid timezone",
	} {
		f.refused(f.statement(clauses, ""), want)
	}
	f.refused(strings.Replace(f.statement("", ""), `"refusals"`, `"missing"`, 1), "cannot read topic missing: UNKNOWN_TOPIC_OR_PARTITION")
	f.refused(f.statement("", `, "kafka_partitions" = "2"`), "has no partition 2")
	f.refused(f.statement("COLUMNS TERMINATED BY '\xff'", ""), "must be valid UTF-8")
	f.refused(f.statement("", `, "property.ssl.endpoint.identification.algorithm" = "none"`), "always verifies")
	f.refused("PAUSE ROUTINE LOAD FOR j", "no running or paused routine load job named j")
	f.exec(f.statement("", `, "property.fetch.min.bytes" = "1"`))
	if warning, _ := f.column("SHOW WARNINGS", "Message"); warning != "property.fetch.min.bytes has no effect" {
		t.Errorf("the warning is %q", warning)
	}
	f.refused(f.statement("", ""), "Name j already used")
	f.refused(`ALTER ROUTINE LOAD FOR j PROPERTIES ("format" = "json")`, "Only supports modification of PAUSED jobs")
	f.eventually(time.Minute, "SHOW ROUTINE LOAD TASK WHERE JobName = 'other'")
	f.shows("CurrentTaskNum", "2")
	if offsets, err := f.column("SHOW ROUTINE LOAD TASK WHERE JobName = 'j' ORDER BY DataSourceProperties", "DataSourceProperties"); offsets != `{"0":0}` {
		t.Errorf("the first task has %s, %v", offsets, err)
	}
}

func routineNoPartitions(t *testing.T, f *feed) {
	f.broker = startBroker(t)
	f.broker.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.broker.KeepControl()
		reply := r.ResponseKind().(*kmsg.MetadataResponse)
		reply.Topics = []kmsg.MetadataResponseTopic{{Topic: &f.topic}}
		return reply, nil, true
	})
	f.refused(f.statement("", ""), "has no partitions")
}

func routineBadRows(t *testing.T, f *feed) {
	f.produce(0, "1\ta", "", "one\tb")
	f.exec(f.statement("", ""))
	f.shows("ReasonOfStateChanged", "too many bad rows: 1 of 2, and max_error_number is 0", "at offset 2 of bad_rows[0]")
	if what, _ := f.column("SHOW PROC '/cluster_health/problems'", "Problem"); !strings.Contains(what, "routine load bad_rows.j is paused") {
		t.Errorf("the problem is %q", what)
	}
	f.produce(0, "2\t"+strings.Repeat("x", 1<<20))
	f.exec("RESUME ALL ROUTINE LOAD")
	f.shows("ReasonOfStateChanged", "more than max_row_bytes")
	f.produce(0, "x", "3\tc")
	f.exec(`ALTER ROUTINE LOAD FOR j PROPERTIES ("max_error_number" = "1")`)
	f.exec("RESUME ROUTINE LOAD FOR j")
	f.has("1,a", "3,c")
	f.shows("Statistic", `"errorRows":3`, `"emptyMessages":1`, `"loadedRows":2`, `"totalRows":5`)
}

// These bad rows are found after their offsets are forgotten, and must not pass for repeats of each other.
func routineNewKeys(_ *testing.T, f *feed) {
	f.exec(f.statement(`COLUMNS(k, v) PROPERTIES ("partial_columns" = "true", "strict_mode" = "true")`, ""))
	for i, message := range []string{"1\ta", "2\tb", "2\tc"} {
		f.produce(0, message)
		f.shows("Progress", fmt.Sprintf(`"0":"%d"`, i))
	}
	f.want("SELECT line FROM `t$rejected` ORDER BY 1", "key=[1]", "key=[2]", "key=[2]")
}

// Such a job has no property strict_mode, and stores NULL for a value that cannot be converted.
func routineOfAnEarlierRelease(t *testing.T, f *feed, c *Cluster) {
	f.exec(f.statement("", ""))
	f.exec("PAUSE ROUTINE LOAD FOR j")
	var job meta.RoutineLoad
	c.FEs[0].Node.Raft.View(func(st *meta.State) { job = *st.RoutineLoadByName(f.topic, "j") })
	job.Properties = map[string]string{"timezone": job.Properties["timezone"]}
	_, err := c.FEs[0].Node.Admin.Change(t.Context(), &meta.PutRoutineLoad{Job: job})
	must(t, err)
	f.exec("RESUME ROUTINE LOAD FOR j")
	f.produce(0, "1\ta\tx")
	f.has("1,a,NULL")

	f.exec("PAUSE ROUTINE LOAD FOR j")
	f.exec(`ALTER ROUTINE LOAD FOR j PROPERTIES ("strict_mode" = "")`)
	f.exec("RESUME ROUTINE LOAD FOR j")
	f.produce(0, "2\tb\ty")
	f.shows("ReasonOfStateChanged", "cannot convert 'y'")
}

// A table keeps at most 10,000 bad rows of one load.
func routineManyBadRows(_ *testing.T, f *feed) {
	f.produce(0, strings.Fields(strings.Repeat("bad ", 10_500))...)
	f.exec(f.statement("", ""))
	f.shows("Progress", `"0":"10499"`)
	f.want("SELECT count(*), count(DISTINCT row_num), sum(omitted) FROM `t$rejected`", "10500,10500,0")
	f.shows("State", "RUNNING")
}

// A row that fails its whole load is found among the others.
func routineFatalRow(value, reason string) func(*testing.T, *feed) {
	return func(_ *testing.T, f *feed) {
		f.produce(0, "0\ta", "1\ta", "2\ta", "3\t"+value, "4\ta")
		f.exec(f.statement("", ""))
		f.shows("ReasonOfStateChanged", reason, "offset 3 of "+f.topic+"[0]")
		f.has("0,a", "1,a", "2,a")
		f.exec(`ALTER ROUTINE LOAD FOR j FROM KAFKA ("kafka_partitions" = "0", "kafka_offsets" = "4")`)
		f.exec("RESUME ROUTINE LOAD FOR j")
		f.has("0,a", "1,a", "2,a", "4,a")
	}
}

// The log has gaps, and then a batch has only a tombstone.
func routineCompaction(t *testing.T, f *feed) {
	f.topic = "compacted"
	if err := f.broker.CreateTopic(f.topic, 1, map[string]string{"cleanup.policy": "compact"}); err != nil {
		t.Fatal(err)
	}
	f.producer = f.newProducer()
	send := func(key string, value []byte) {
		if err := f.producer.ProduceSync(t.Context(), &kgo.Record{Key: []byte(key), Value: value}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	for i, key := range []string{"a", "b", "b", "b", "c"} {
		send(key, fmt.Append(nil, i, "\t", key))
	}
	f.broker.Compact()
	f.exec(f.statement("", ""))
	f.has("0,a", "3,b", "4,c")
	send("a", nil)
	f.shows("Progress", `{"0":"5"}`)
	f.shows("Statistic", `"emptyMessages":1`, `"missedMessages":0`)
}

func routineTransactions(t *testing.T, f *feed) {
	f.producer = f.newProducer(kgo.TransactionalID("producer"))
	for i, commit := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit, kgo.TryAbort} {
		if err := f.producer.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		f.produce(0, fmt.Sprint(i, "\tx"))
		if i == 0 {
			f.exec(f.statement("", ""))
		}
		if err := f.producer.EndTransaction(t.Context(), commit); err != nil {
			t.Fatal(err)
		}
	}
	f.shows("Progress", `"0":"5"`) // the last marker
	f.shows("Lag", `{"0":0,"1":0}`)
	f.has("1,x")
}

func routineTables(t *testing.T, f *feed, c *Cluster) {
	f.exec(f.statement(asJSON, ""))
	for i, change := range []string{"ALTER TABLE t RENAME u; ALTER TABLE u RENAME t", "TRUNCATE TABLE t", "CREATE TABLE u LIKE t; ALTER TABLE t REPLACE WITH TABLE u"} {
		for statement := range strings.SplitSeq(change, ";") {
			f.exec(statement)
		}
		f.produce(0, fmt.Sprintf(`{"k":%d}`, i))
		f.has(fmt.Sprint(i, ",NULL"))
	}
	f.exec("ALTER TABLE t ADD COLUMN w INT")
	f.produce(0, `{"k":3,"w":4}`)
	f.has("2,NULL,NULL", "3,NULL,4")

	// This batch is open until its second message. The TRUNCATE must not take the first with it.
	f.exec("PAUSE ROUTINE LOAD FOR j")
	f.exec(`ALTER TABLE t SET ("group_commit_interval_ms" = "3600000")`)
	f.exec(`ALTER ROUTINE LOAD FOR j PROPERTIES ("max_batch_rows" = "2", "max_batch_interval" = "3600")`)
	f.produce(0, `{"k":4}`, `{"k":5}`)
	f.exec("RESUME ROUTINE LOAD FOR j")
	f.shows("Progress", `"0":"5"`)
	f.produce(0, `{"k":6}`)
	f.awaitBatch()
	f.exec("TRUNCATE TABLE t")
	f.produce(0, `{"k":7}`)
	f.has("6,NULL,NULL", "7,NULL,NULL")
	f.produce(0, `{"k":16}`)
	f.awaitBatch()
	f.exec("INSERT OVERWRITE TABLE t (k) VALUES (15)")
	f.produce(0, `{"k":17}`)
	f.has("15,NULL,NULL", "16,NULL,NULL", "17,NULL,NULL")

	f.exec("PAUSE ROUTINE LOAD FOR j")
	f.exec("ALTER ROUTINE LOAD FOR j WHERE w > 0")
	f.exec("RESUME ROUTINE LOAD FOR j")
	f.exec("ALTER TABLE t DROP COLUMN w")
	catchUpBackends(t, c)
	f.produce(0, `{"k":8}`)
	f.shows("ReasonOfStateChanged", "reference=w")

	f.exec("DROP TABLE t")
	f.want("SHOW ROUTINE LOAD")
	f.shows("State", "CANCELLED")
	f.shows("Progress", `"0":"9"`)
}

func (f *feed) awaitBatch() {
	f.t.Helper()
	if !poll(f.t, time.Minute, func() bool {
		source, _ := f.column("SHOW TRANSACTION WHERE status = 'PREPARE'", "LoadJobSourceType")
		return source == "ROUTINE_LOAD_TASK"
	}) {
		f.t.Fatal("no batch is open")
	}
}

func catchUpBackends(t *testing.T, c *Cluster) {
	for _, b := range c.BEs {
		if err := b.Node.Resolver.CatchUp(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// A message that is sent after ADD COLUMN must not join a batch that lacks the column.
func routineOpenBatch(t *testing.T, f *feed, c *Cluster) {
	f.produce(0, `{"k":1}`)
	f.exec(f.statement(`PROPERTIES ("format" = "json", "max_batch_rows" = "2")`, ""))
	f.has("1,NULL")
	f.produce(0, `{"k":2}`)
	f.awaitBatch()
	f.exec("ALTER TABLE t ADD COLUMN w INT")
	catchUpBackends(t, c)
	f.produce(0, `{"k":3,"w":3}`, `{"k":4,"w":4}`)
	f.eventually(time.Minute, "SELECT w FROM t WHERE k = 3", "3")
}

func routineOffsets(t *testing.T, f *feed) {
	for i := range 4 {
		at := time.Date(2026, 5, 1, 10+i, 0, 0, 0, time.UTC)
		if err := f.producer.ProduceSync(t.Context(), &kgo.Record{Timestamp: at, Value: fmt.Append(nil, i, "\tx")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	f.produce(1, "9\tother")
	f.exec("SET time_zone = '+02:00'")
	f.exec(strings.Replace(f.statement("", `, "kafka_partitions" = "0"`), "OFFSET_BEGINNING", "2026-05-01 13:30:00", 1))
	f.has("2,x", "3,x")
	f.exec("PAUSE ALL ROUTINE LOAD")
	const move = `ALTER ROUTINE LOAD FOR j FROM KAFKA ("kafka_partitions" = "%d", "kafka_offsets" = "%d")`
	f.refused(fmt.Sprintf(move, 1, 0), "not in the consumed partitions")
	f.refused(fmt.Sprintf(move, 0, 5), "offsets from 0 to 4, and not at 5")
	f.exec(fmt.Sprintf(move, 0, 3))
	f.exec("RESUME ROUTINE LOAD FOR j")
	f.has("2,x", "3,x", "3,x")
}

// ALTER keeps the partitions and the default offset that it does not name.
func routineOtherTopics(t *testing.T, f *feed) {
	f.exec(f.statement("", `, "kafka_partitions" = "1"`))
	f.exec("PAUSE ROUTINE LOAD FOR j")
	f.topic = "next"
	if err := f.broker.CreateTopic(f.topic, 3, nil); err != nil {
		t.Fatal(err)
	}
	f.producer = f.newProducer()
	f.produce(1, "1\ta")
	f.exec(`ALTER ROUTINE LOAD FOR j FROM KAFKA ("kafka_topic" = "next")`)
	f.want("SHOW ROUTINE LOAD WHERE Progress != '" + `{"1":"OFFSET_ZERO"}'`)
	f.exec("RESUME ROUTINE LOAD FOR j")
	f.shows("Lag", `{"1":0}`)
	f.has("1,a")
}

// One fetch has all these batches, and more than a task may unpack at a time.
func routineCodecs(_ *testing.T, f *feed) {
	padding := "\t" + strings.Repeat("x", 1<<20-10)
	for i, codec := range []kgo.CompressionCodec{kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()} {
		f.producer = f.newProducer(kgo.ProducerBatchCompression(codec))
		f.produce(0, fmt.Sprint(i, padding))
	}
	messages := effort.Pick(4, 4, 40)
	for k := 4; k < messages; k++ {
		f.produce(0, fmt.Sprint(k, padding))
	}
	f.exec(f.statement("COLUMNS(k, padding)", ""))
	f.eventually(time.Minute, "SELECT count(*), count(DISTINCT k) FROM t", fmt.Sprintf("%d,%[1]d", messages))
}

// Each of the producer's batches is small until it is unpacked.
func routineInflation(_ *testing.T, f *feed) {
	f.producer = f.newProducer(kgo.ProducerBatchCompression(kgo.ZstdCompression()))
	f.produce(0, "1\ta")
	f.produce(0, string(make([]byte, 65<<20)))
	f.exec(f.statement("", ""))
	f.shows("ReasonOfStateChanged", "from offset 1 to 1 of partition 0 take more than 67108864 bytes unpacked")
	f.has("1,a") // or else the ALTER that skips them would skip this one too
}

// Without kafka_broker_white_list, only administrators have jobs.
func routineOwners(t *testing.T, f *feed, c *Cluster) {
	f.exec("CREATE USER loader")
	f.exec("GRANT LOAD_PRIV ON owners.t TO loader")
	loader := connectAs(t, c, 0, "loader")
	loader.exec("USE owners")
	loader.refused(f.statement("", ""), "may only name brokers that are in kafka_broker_white_list")
	f.exec("GRANT ADMIN_PRIV ON *.* TO loader")
	loader.exec(f.statement("", ""))
	f.shows("CurrentTaskNum", "2")
	scrape := httptest.NewRecorder()
	c.FEs[0].Node.Metrics(true).ServeHTTP(scrape, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
	if lag := `dorisgo_fe_routine_load_lag{db="owners",name="j"} 0`; !strings.Contains(scrape.Body.String(), lag) {
		t.Errorf("the metrics lack %s", lag)
	}
	f.exec("ALTER USER loader ACCOUNT_LOCK")
	f.shows("ReasonOfStateChanged", "Account is locked")
	f.exec("ALTER USER loader ACCOUNT_UNLOCK")
	f.exec("RESUME ROUTINE LOAD FOR j")
	f.shows("CurrentTaskNum", "2")
	f.exec("REVOKE ADMIN_PRIV ON *.* FROM loader")
	f.shows("ReasonOfStateChanged", "may only name brokers")
}

// A user who may only load finds no part of a message, and no way to its error log.
func routineReaders(t *testing.T, f *feed, c *Cluster) {
	f.exec("CREATE USER device")
	f.exec("GRANT LOAD_PRIV ON readers.t TO device")
	f.exec("GRANT NODE_PRIV ON *.* TO device")
	device := connectAs(t, c, 0, "device")
	device.exec("USE readers")
	seen := func() (all string) {
		for _, show := range []string{"ALL ROUTINE LOAD", "STREAM LOAD", "LOAD", "TRANSACTION WHERE status != 'PREPARE'", "PROC '/cluster_health/problems'"} {
			rows, err := device.rows("SHOW " + show)
			if err != nil {
				t.Fatal(err)
			}
			all += fmt.Sprintln(rows)
		}
		return all
	}
	blind := func(want string) {
		t.Helper()
		if all := seen(); strings.Contains(all, "private") || strings.Contains(all, "error_log") || !strings.Contains(all, want) {
			t.Errorf("the user sees %s", all)
		}
	}
	f.produce(0, "private")
	f.exec(f.statement(`PROPERTIES ("max_error_number" = "0")`, ""))
	f.shows("ReasonOfStateChanged", "private")
	url, _ := f.column("SHOW ROUTINE LOAD", "ErrorLogUrls")
	warnings := "SHOW LOAD WARNINGS ON '" + url + "'"
	if !poll(t, time.Minute, func() bool { return f.try(warnings) == nil }) {
		t.Fatal("no backend remembers the batch")
	}
	blind("too many bad rows: 1 of 1")
	if end := url[len(url)-12:]; strings.Contains(seen(), end) {
		t.Errorf("a label gives away the end of %s", url)
	}
	device.refused(warnings, "that you may load and read")
	device.refused("SELECT * FROM `t$rejected`", "denied")
	for _, change := range []string{asJSON, "COLUMNS(v, k)", "WHERE v LIKE 'p%'"} {
		device.refused("ALTER ROUTINE LOAD FOR j "+change, "belongs to user root")
	}
	device.exec(`ALTER ROUTINE LOAD FOR j PROPERTIES ("max_batch_rows" = "300000") COMMENT "tuned"`)
	f.produce(0, "1\t"+strings.Repeat("private", 200))
	device.exec("RESUME ROUTINE LOAD FOR j")
	f.shows("ReasonOfStateChanged", "cannot load the message")
	blind("a batch of a routine load has failed")
	device.exec("PAUSE ROUTINE LOAD FOR j") // which keeps the reason
	blind("at offset 1 of readers[0]")
	f.exec("GRANT SELECT_PRIV ON readers.t TO device")
	device.exec(warnings)
	device.refused("ALTER ROUTINE LOAD FOR j COLUMNS(k, v)", "belongs to user root") // a message may have fields that the table lacks
	if all := seen(); !strings.Contains(all, "private") || !strings.Contains(all, url) {
		t.Errorf("a reader sees only %s", all)
	}
}

// The broker has this version of OffsetForLeaderEpoch, and says that every epoch has ended at offset 0.
func routineWrongEpochs(version int16) func(*testing.T, *feed) {
	return func(t *testing.T, f *feed) {
		versions, key := kversion.Stable(), kmsg.OffsetForLeaderEpoch.Int16()
		versions.SetMaxKeyVersion(key, version)
		f.broker = startBroker(t, kfake.SeedTopics(1, f.topic), kfake.MaxVersions(versions))
		f.broker.ControlKey(key, func(r kmsg.Request) (kmsg.Response, error, bool) {
			f.broker.KeepControl()
			reply := r.ResponseKind().(*kmsg.OffsetForLeaderEpochResponse)
			reply.Topics = []kmsg.OffsetForLeaderEpochResponseTopic{{Topic: f.topic, Partitions: make([]kmsg.OffsetForLeaderEpochResponseTopicPartition, 1)}}
			return reply, nil, true
		})
		f.producer = f.newProducer()
		f.produce(0, "1\ta")
		f.exec(f.statement("", `, "property.ssl.endpoint.identification.algorithm" = "HTTPS"`))
		f.has("1,a")
		f.exec("PAUSE ROUTINE LOAD FOR j")
		f.produce(0, "2\tb")
		f.exec("RESUME ROUTINE LOAD FOR j")
		if version >= 3 {
			f.shows("ReasonOfStateChanged", "truncated to offset 0", "set kafka_check_truncation to false")
			f.exec(`ALTER ROUTINE LOAD FOR j FROM KAFKA ("kafka_check_truncation" = "false")`)
			f.exec("RESUME ROUTINE LOAD FOR j")
		}
		f.has("1,a", "2,b")
		f.exec("STOP ROUTINE LOAD FOR j")
	}
}

func routineBackup(t *testing.T, f *feed, dir string) {
	f.produce(0, "1\ta")
	f.exec(f.statement("", `, "property.sasl.password" = "hush-hush"`))
	f.has("1,a")
	f.exec(fmt.Sprintf("CREATE REPOSITORY kafka WITH LOCAL ON LOCATION 'file://%s/repository'", dir))
	f.job("BACKUP SNAPSHOT backups.s TO kafka")
	if err := filepath.WalkDir(dir, func(path string, _ os.DirEntry, err error) error {
		if data, _ := os.ReadFile(path); bytes.Contains(data, []byte("hush-hush")) {
			t.Errorf("%s has the password", path)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	f.produce(0, "2\tb")
	f.job("RESTORE SNAPSHOT restored.s FROM kafka")
	f.exec("USE restored")
	f.shows("State", "PAUSED")
	f.want("SELECT * FROM t", "1,a")
	f.exec("RESUME ROUTINE LOAD FOR j")
	f.has("1,a", "2,b")
}

func TestRoutineLoadSecurity(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(nil) // for its certificate, which is good for 127.0.0.1
	server.Close()
	authority := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	open, unlisted := startBroker(t), startBroker(t)
	secure := startBroker(t, kfake.SeedTopics(1, "secure"), kfake.TLS(&tls.Config{Certificates: server.TLS.Certificates, MinVersion: tls.VersionTLS12}), kfake.EnableSASL(),
		kfake.Superuser("PLAIN", "u", "hush-hush"), kfake.Superuser("SCRAM-SHA-256", "u", "hush-hush"), kfake.Superuser("SCRAM-SHA-512", "u", "hush-hush"))
	c := startWith(t, Options{Frontends: 1, Backends: 1, TuneFrontend: func(c *fe.Config) { c.KafkaBrokers = open.ListenAddrs()[0] + "," + secure.ListenAddrs()[0] }})
	f := newFeed(t, c, open, "secure", plainTable)
	for _, statement := range []string{"CREATE USER owner", "CREATE USER other", "CREATE USER stranger", "GRANT LOAD_PRIV ON secure.t TO owner", "GRANT LOAD_PRIV ON secure.t TO other"} {
		f.exec(statement)
	}
	owner, other, stranger := connectAs(t, c, 0, "owner"), connectAs(t, c, 0, "other"), connectAs(t, c, 0, "stranger")
	owner.exec("USE secure")
	create := func(broker *kfake.Cluster, mechanism, password, authority string) string {
		return (&feed{broker: broker, topic: "secure"}).statement("", fmt.Sprintf(`, "property.security.protocol" = "SASL_SSL", "property.ssl.ca.pem" = %q,
			"property.sasl.mechanism" = %q, "property.sasl.username" = "u", "property.sasl.password" = %q`, authority, mechanism, password))
	}
	owner.refused(create(unlisted, "PLAIN", "hush-hush", authority), "is not in kafka_broker_white_list")
	owner.refused(create(secure, "PLAIN", "hush-hush", ""), "certificate")
	owner.refused(create(secure, "PLAIN", "wrong", authority), "cannot read topic secure")
	for _, mechanism := range []string{"PLAIN", "SCRAM-SHA-256"} {
		owner.exec(create(secure, mechanism, "hush-hush", authority))
		owner.exec("STOP ROUTINE LOAD FOR j")
	}
	owner.exec(create(secure, "SCRAM-SHA-512", "hush-hush", authority))
	for _, show := range []string{"SHOW ALL ROUTINE LOAD", "SHOW ALL CREATE ROUTINE LOAD"} {
		if rows, err := owner.rows(show); len(rows) != 3 || strings.Contains(fmt.Sprint(rows), "hush") {
			t.Errorf("%s: %v, %v", show, rows, err)
		}
		stranger.want(show)
	}
	stranger.refused("PAUSE ROUTINE LOAD FOR secure.j", "Access denied")
	other.exec("PAUSE ROUTINE LOAD FOR secure.j")
	move := fmt.Sprintf(`ALTER ROUTINE LOAD FOR secure.j FROM KAFKA ("kafka_broker_list" = %q`, open.ListenAddrs()[0])
	other.refused(move+")", "belongs to user owner")
	f.refused(move+")", "needs property.sasl.username and property.sasl.password")
	owner.exec(move + `, "property.security.protocol" = "", "property.sasl.username" = "", "property.ssl.ca.pem" = "", "kafka_default_offsets" = "OFFSET_BEGINNING")`)
	c.FEs[0].Node.Raft.View(func(st *meta.State) {
		if secrets := st.RoutineLoadByName("secure", "j").Secrets; len(secrets) > 0 {
			t.Errorf("other brokers have the secrets %v", secrets)
		}
	})
	owner.exec("RESUME ROUTINE LOAD FOR j")
	f.produce(0, "1\ta")
	f.has("1,a")
	f.exec("REVOKE LOAD_PRIV ON secure.t FROM owner")
	if err := c.BEs[0].Node.Resolver.CatchUp(t.Context()); err != nil {
		t.Fatal(err)
	}
	f.produce(0, "2\tb")
	f.eventually(time.Minute, "SHOW ROUTINE LOAD WHERE State != 'PAUSED'")
	f.has("1,a")
}
