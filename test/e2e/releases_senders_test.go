package e2e

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

// The scripts name these topics and this login.
const feedTopic, changesTopic, feedUser, feedPassword = "feed", "changes", "loader", "secret"

// startFeed starts a mock broker with empty topics, and returns its address.
// A stored job knows its topic by an id, which only the mock's files can set.
func startFeed(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"meta.json": `{"version": 1}`,
		"topics.json": `{"version": 1, "topics": [
			{"name": "` + feedTopic + `", "id": "AQIDBAUGBwgJCgsMDQ4PEA==", "partitions": 2, "replicas": 1},
			{"name": "` + changesTopic + `", "id": "AgIDBAUGBwgJCgsMDQ4PEA==", "partitions": 3, "replicas": 1}]}`,
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.DataDir(dir), kfake.EnableSASL(), kfake.Superuser("PLAIN", feedUser, feedPassword))
	must(t, err)
	t.Cleanup(broker.Close)
	return broker.ListenAddrs()[0]
}

// onlyBroker is the setting that keeps a stored job from dialing the broker of its recording,
// whose port may be another test's by now.
func onlyBroker(address string) string { return "DORISGO_KAFKA_BROKER_WHITE_LIST=" + address }

func (p *player) produce(target, messages string) {
	p.t.Helper()
	topic, partition, named := strings.Cut(target, "/")
	if !named {
		topic, partition = feedTopic, target
	}
	n, err := strconv.ParseInt(partition, 10, 32)
	must(p.t, err)
	producer, err := kgo.NewClient(kgo.SeedBrokers(p.broker), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.SASL(plain.Auth{User: feedUser, Pass: feedPassword}.AsMechanism()))
	must(p.t, err)
	defer producer.Close()
	var records []*kgo.Record
	for message := range strings.FieldsSeq(messages) {
		r := &kgo.Record{Topic: topic, Partition: int32(n), Value: []byte(message)}
		if key, tombstone := strings.CutSuffix(message, "=>"); tombstone {
			r.Key, r.Value = []byte(key), nil
		}
		records = append(records, r)
	}
	ctx, cancel := context.WithTimeout(p.t.Context(), statementTime)
	defer cancel()
	must(p.t, producer.ProduceSync(ctx, records...).FirstErr())
}

func (p *player) post(path, text string) string {
	p.t.Helper()
	mode, body, _ := strings.Cut(text, " ")
	return p.send(path, mode, strings.ReplaceAll(body, `\n`, "\n"))
}

// send answers with the status alone: the wording of a body may change.
func (p *player) send(path, mode, body string) string {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), statementTime)
	defer cancel()
	url := "http://" + net.JoinHostPort(p.beHost, strconv.Itoa(p.beHTTP)) + path
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	must(p.t, err)
	r.SetBasicAuth("root", "")
	r.Header.Set("group_commit", mode)
	if strings.HasPrefix(body, "{") {
		r.Header.Set("Content-Type", "application/json")
	}
	resp, err := http.DefaultClient.Do(r)
	must(p.t, err)
	defer resp.Body.Close()
	return fmt.Sprintln(resp.StatusCode)
}

// burst makes a table busy, so that its loads share commits and entries of the log.
func (p *player) burst(mode, stmt string) {
	p.t.Helper()
	const sessions, rounds = 6, 5
	var wg sync.WaitGroup
	errs := make([]error, sessions)
	for i := range sessions {
		s := connect(p.t, p.address("db"))
		s.run("SET group_commit = " + mode)
		wg.Go(func() {
			for round := 0; round < rounds && errs[i] == nil; round++ {
				_, errs[i] = s.try(strings.ReplaceAll(stmt, "$N", strconv.Itoa(i*rounds+round)))
			}
		})
	}
	wg.Wait()
	must(p.t, errors.Join(errs...))
}
