//go:build engines

package e2e

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// broker is a real Kafka, whose jars are in the directory that the argument names.
type broker struct {
	*process
	addr     string
	producer *kgo.Client
}

func startBroker(t *testing.T) *broker {
	dir, jars := t.TempDir(), filepath.Join(flag.Arg(0), "*")
	addr, controller := fmt.Sprint("127.0.0.1:", freePort(t)), fmt.Sprint("127.0.0.1:", freePort(t))
	config := writeConf(t, dir, "kafka.properties", "process.roles=broker,controller", "node.id=1", "listeners=PLAINTEXT://"+addr+",CONTROLLER://"+controller,
		"controller.listener.names=CONTROLLER", "controller.quorum.bootstrap.servers="+controller, "log.dirs="+filepath.Join(dir, "data"))
	format := exec.CommandContext(t.Context(), "java", "-cp", jars, "kafka.tools.StorageTool", "format", "--standalone", "--cluster-id", "dorisgoTestsAAAAAAAAAA", "--config", config)
	if out, err := format.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	b := &broker{process: newProcess(t, "kafka", dir, "-Xmx1G", "-cp", jars, "kafka.Kafka", config), addr: addr}
	b.exe = "java"
	b.launch()
	var err error
	b.producer, err = kgo.NewClient(kgo.SeedBrokers(addr), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(100*time.Millisecond),
		kgo.UnknownTopicRetries(-1), kgo.ProducerLinger(0))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.producer.Close)
	return b
}

// grow creates a topic, or gives it more partitions.
func (b *broker) grow(topic string, partitions int32) {
	create, more := kmsg.NewPtrCreateTopicsRequest(), kmsg.NewPtrCreatePartitionsRequest()
	create.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: partitions, ReplicationFactor: 1}}
	more.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: topic, Count: partitions}}
	inTime(b.tb, writerTime, "the topic has its partitions", func() (bool, string) {
		_, _ = create.RequestWith(b.tb.Context(), b.producer) // the next answer tells
		reply, err := more.RequestWith(b.tb.Context(), b.producer)
		if err != nil {
			return false, err.Error()
		}
		return reply.Topics[0].ErrorCode == kerr.InvalidPartitions.Code, fmt.Sprint(reply.Topics) // it has that many already
	})
	b.producer.ForceMetadataRefresh()
	time.Sleep(time.Second)
}

func appendMessage(b []byte, n int) []byte {
	return fmt.Appendf(b, `{"id":%d,"at":"2026-05-01 10:%02d:%02d","client":"10.0.%d.%d","request":"GET /images/%d.gif HTTP/1.1","status":200,"size":%d}`,
		n, n/60%60, n%60, n%251, n%241, n%9973, n%30011)
}

const messageTable = `(id BIGINT, at DATETIME, client VARCHAR(20), request STRING, status INT, size INT) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id)`

// produce sends the messages from first up to end. The producer is idempotent, so each is in the topic once.
func (b *broker) produce(topic string, first, end int, partitions int32) {
	for n := first; n < end; n++ {
		b.producer.Produce(b.tb.Context(), &kgo.Record{Topic: topic, Partition: int32(n/500) % partitions, Value: appendMessage(nil, n)}, func(_ *kgo.Record, err error) {
			if err != nil && b.tb.Context().Err() == nil {
				b.tb.Errorf("cannot produce: %v", err)
			}
		})
	}
	_ = b.producer.Flush(b.tb.Context()) // fails only if the test has
}

func (b *broker) job(name, table, topic string) string {
	return fmt.Sprintf(`CREATE ROUTINE LOAD db.%s ON %s PROPERTIES ("format" = "json")
		FROM KAFKA ("kafka_broker_list" = %q, "kafka_topic" = %q, "kafka_default_offsets" = "OFFSET_BEGINNING")`, name, table, b.addr, topic)
}

// TestKafka loads numbered messages while nodes and the broker fail, and wants each of them once.
func TestKafka(t *testing.T) {
	const each = 1_250_000
	kafka, base := startBroker(t), t.TempDir()
	fes, first := startFrontends(t, 3)
	backends := []*backend{first, startBackend(t, base, "be2", fes[0].rpc), startBackend(t, base, "be3", fes[0].rpc)}
	partitions := int32(3)
	kafka.grow("t", partitions)
	s := connect(t, leader(t, fes, nil).address())
	s.run("CREATE DATABASE db")
	s.run("CREATE TABLE db.t " + messageTable + ` BUCKETS 3 PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "auto")`)
	s.run(kafka.job("j", "t", "t"))

	// awaitRows fails at once if there are too many.
	awaitRows := func(least, most int) {
		s := connect(t, leader(t, fes, nil).address())
		eventually(t, writerTime, fmt.Sprint("the table has ", least, " rows"), func() (bool, string) {
			time.Sleep(200 * time.Millisecond)
			rows, err := s.try("SELECT count(*) FROM db.t")
			if err != nil {
				return false, err.Error()
			}
			n, _ := strconv.Atoi(rows[0][0])
			if n > most {
				t.Fatalf("the table has %d rows for %d messages", n, most)
			}
			job, _ := s.try("SHOW ROUTINE LOAD FOR db.j")
			return n >= least, fmt.Sprint(n, job)
		})
	}
	restart := func(p *process) func() { return func() { p.kill(); time.Sleep(3 * time.Second); p.start() } }
	faults := []func(){
		restart(backends[0].process),
		func() {
			gone := leader(t, fes, nil)
			gone.kill()
			leader(t, fes, gone)
			gone.start()
		},
		func() { kafka.kill(); time.Sleep(15 * time.Second); kafka.launch() },
		restart(backends[1].process),
		func() { // for longer than it takes to count as dead
			backends[2].signal(syscall.SIGSTOP)
			time.Sleep(20 * time.Second)
			backends[2].signal(syscall.SIGCONT)
		},
		restart(backends[2].process),
		func() { kafka.kill(); kafka.launch() },
		func() { leader(t, fes, nil).stop() },
	}
	for i, fault := range faults {
		if i%3 == 2 {
			partitions += 2
			kafka.grow("t", partitions)
		}
		produced := make(chan struct{})
		go func() {
			defer close(produced)
			kafka.produce("t", i*each, (i+1)*each, partitions)
		}()
		awaitRows(i*each+1, (i+1)*each)
		fault()
		<-produced
		if i < len(faults)-1 {
			awaitRows((i+1)*each, (i+1)*each)
		}
	}
	fes = slices.DeleteFunc(fes, func(f *frontend) bool { return f.endExpected })
	all := len(faults) * each
	awaitRows(all, all)
	s = connect(t, leader(t, fes, nil).address())
	if got, want := s.run("SELECT count(DISTINCT id), min(id), max(id) FROM db.t")[0], fmt.Sprint([]int{all, 0, all - 1}); fmt.Sprint(got) != want {
		t.Errorf("the table has %v ids, want %s", got, want)
	}
	t.Log(s.column("SHOW ROUTINE LOAD FOR db.j", "Statistic"))
}

// cpuSeconds is the CPU time of some processes so far, on Linux.
func cpuSeconds(tb testing.TB, all ...*process) (sum float64) {
	for _, p := range all {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.running.Process.Pid))
		if err != nil {
			tb.Fatal(err)
		}
		for _, field := range strings.Fields(string(stat))[13:15] {
			ticks, _ := strconv.Atoi(field)
			sum += float64(ticks) / 100
		}
	}
	return sum
}

// TestKafkaSpeed prints the delay and the cost of Routine Load. It checks the rows, and no time.
func TestKafkaSpeed(t *testing.T) {
	const rows, rounds, idleJobs, idleTime = 3_000_000, 3, 100, 30 * time.Second
	kafka, c := startBroker(t), startCluster(t, 1)
	nodes, s := []*process{c.fe, c.be[0].process}, connect(t, c.address(""))
	s.run("CREATE DATABASE db")
	create := func(table string) {
		s.run("CREATE TABLE db." + table + messageTable + ` BUCKETS 1 PROPERTIES ("group_commit_interval_ms" = "auto")`)
	}
	loaded := func(job string, n int, pause time.Duration) {
		for end := time.Now().Add(writerTime); !strings.Contains(s.column("SHOW ROUTINE LOAD FOR db."+job, "Statistic"), fmt.Sprintf(`"loadedRows":%d,`, n)); time.Sleep(pause) {
			if time.Now().After(end) {
				t.Fatal(s.run("SHOW ROUTINE LOAD FOR db." + job))
			}
		}
	}
	kafka.grow("backlog", 1)
	kafka.produce("backlog", 0, rows, 1)
	var body []byte
	for n := range rows {
		body = append(appendMessage(body, n), '\n')
	}
	ways := []struct {
		name string
		load func(table string)
	}{
		{"Stream Load", func(table string) {
			ctx, cancel := context.WithTimeout(t.Context(), writerTime)
			defer cancel()
			if _, err := streamLoad(ctx, c.be[0].http, "db", table, bytes.NewReader(body), "format", "json"); err != nil {
				t.Fatal(err)
			}
		}},
		{"Routine Load", func(table string) {
			s.run(kafka.job(table, table, "backlog"))
			loaded(table, rows, 20*time.Millisecond)
			s.run("STOP ROUTINE LOAD FOR db." + table)
		}},
	}
	for round := range rounds {
		for i, way := range ways {
			table := fmt.Sprintf("t%d_%d", round, i)
			create(table)
			start, cpu := time.Now(), cpuSeconds(t, nodes...)
			way.load(table)
			// A job counts a batch at its commit, which is before the rows are visible.
			eventually(t, writerTime, "all rows of the "+way.name+" are visible", func() (bool, string) {
				got := s.value("SELECT count(*) FROM db." + table)
				return got == strconv.Itoa(rows), got + " rows"
			})
			t.Logf("%s: %.0f rows/s, %.2f µs of CPU time a row", way.name, rows/time.Since(start).Seconds(), (cpuSeconds(t, nodes...)-cpu)*1e6/rows)
			s.run("DROP TABLE db." + table + " FORCE")
		}
	}

	kafka.grow("live", 1)
	create("live")
	s.run(kafka.job("live", "live", "live"))
	var waits []time.Duration
	for n := range 100 {
		time.Sleep(time.Duration(n%20) * 10 * time.Millisecond)
		start := time.Now()
		kafka.produce("live", n, n+1, 1)
		eventually(t, writerTime, "the message is visible", func() (bool, string) {
			return s.value("SELECT count(*) FROM db.live") == strconv.Itoa(n+1), "it is not"
		})
		waits = append(waits, time.Since(start).Round(time.Millisecond))
	}
	slices.Sort(waits)
	t.Logf("from a producer to a SELECT: median %s, 99 %% within %s", waits[50], waits[98])

	s.run("STOP ROUTINE LOAD FOR db.live")
	kafka.grow("idle", 1)
	for _, jobs := range []int{0, idleJobs} {
		for i := range jobs {
			s.run(kafka.job(fmt.Sprint("idle", i), "live", "idle"))
		}
		time.Sleep(10 * time.Second)
		cpu := cpuSeconds(t, nodes...)
		time.Sleep(idleTime)
		t.Logf("with %d idle jobs: %.1f %% of a core", jobs, 100*(cpuSeconds(t, nodes...)-cpu)/idleTime.Seconds())
	}
}
