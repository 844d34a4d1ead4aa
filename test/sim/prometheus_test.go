package sim

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
	"github.com/zeebo/xxh3"

	"dorisgo/block"
	"dorisgo/internal/retry"
	"dorisgo/load/prometheus"
	"dorisgo/rpc/peer"
	"dorisgo/value"
)

const (
	// A request has liveSeries series, of which one is replaced after each churnTime. A backend that wrongly assumes that a series
	// is stored has little time to cover that up, as it would after a restart.
	liveSeries = 4
	churnTime  = 3 * time.Second
	// metricsTTL is in days.
	metricsTTL = 3
)

// metricTables are the two tables of remote write in a drawn table's database. Each has a model, whose keys are a series and a day.
// So a sample that is sent after an erasure of series needs its labels again, whatever a backend has known.
type metricTables struct {
	samples, series model

	mu     sync.Mutex
	writes []*remoteWrite
}

// remoteWrite is a request with all its tries. The id of its change of samples is the value of each sample.
type remoteWrite struct {
	samples, series change
	tries           int
}

func defineMetrics(d *drawnTable, _ *rand.Rand) {
	d.metrics = &metricTables{samples: model{keepsDays: metricsTTL}, series: model{keepsDays: metricsTTL}}
	d.chores = append(d.chores, fmt.Sprintf(`ALTER DATABASE $name SET PROPERTIES ("ttl" = "%dd")`, metricsTTL))
	if slices.ContainsFunc(d.features, func(f *feature) bool { return f.name == "storage policy" }) {
		d.chores = append(d.chores, `ALTER DATABASE $name SET PROPERTIES ("storage_policy" = "$name")`)
	}
}

func metricName(series int64) string { return fmt.Sprint("metric", series%2) }

// sampleTime is at the very start of the day, or at its very end. No two requests have the same time.
func sampleTime(w written) int64 {
	if w.k%3 == 0 {
		return (w.day + 1).start().UnixMilli() - w.by
	}
	return w.day.start().UnixMilli() + w.by - 1
}

// sendSamples repeats a request after a 5xx or no answer, as Prometheus does.
func sendSamples(ctx context.Context, a actor) {
	m, w := a.table.metrics, &remoteWrite{}
	oldest := time.Now().UnixNano() / int64(churnTime)
	for series := oldest; series < oldest+liveSeries; series++ {
		w.samples.writes = append(w.samples.writes, key{today(), series})
		if a.rng.IntN(4) == 0 {
			w.samples.writes = append(w.samples.writes, key{today() - 1, series})
		}
	}
	m.samples.begin(&w.samples)
	m.series.begin(&w.series)
	var request prompb.WriteRequest
	for _, k := range w.samples.writes {
		request.Timeseries = append(request.Timeseries, prompb.TimeSeries{
			Labels:  []prompb.Label{{Name: "__name__", Value: metricName(k.k)}, {Name: "pod", Value: fmt.Sprint(k.k)}},
			Samples: []prompb.Sample{{Timestamp: sampleTime(written{k, w.samples.id}), Value: float64(w.samples.id)}},
		})
	}
	message, _ := request.Marshal()
	acked := false
	for !acked && w.tries < 5 && retry.Sleep(ctx, time.Duration(w.tries)*100*time.Millisecond) {
		w.tries++
		to := oneOf(a.rng, a.table.c.nodes()...)
		how := oneOf(a.rng, a.table.modes...)
		status, text := a.client.postSamples(to.httpAddr(), a.table.name, how, message)
		acked = status == http.StatusNoContent
		a.table.c.note(a.table.name, "request %d, %s, acknowledged %t: %s through %s, %v: %d %s", w.samples.id, a.feature, acked, how, to.name, w.samples.writes, status, text)
		if status/100 == 4 {
			a.table.c.problem("%s: a sender would drop the valid request %d: %d %s", a.table.name, w.samples.id, status, text)
		}
	}
	inDoubt := !acked || w.tries > 1
	m.samples.end(&w.samples, acked, inDoubt)
	m.series.end(&w.series, acked, inDoubt)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.writes = append(m.writes, w)
}

func (cl *client) postSamples(addr, db string, how mode, message []byte) (status int, text string) {
	return cl.post(cl.maxWait, addr+"/prometheus/"+db+"/api/v1/write", how, "", snappy.Encode(nil, message))
}

// post sends a direct write to an address with a path. It returns status 0 if the request gets no response.
func (cl *client) post(wait time.Duration, to string, how mode, contentType string, sent []byte) (status int, text string) {
	ctx, cancel := context.WithTimeout(cl.c.users.ctx, wait)
	defer cancel()
	r, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://root@"+to, bytes.NewReader(sent))
	r.Header.Set("Content-Type", contentType)
	r.Header.Set("group_commit", string(how))
	answer, err := cl.http.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer answer.Body.Close()
	body, _ := io.ReadAll(answer.Body)
	return answer.StatusCode, string(bytes.TrimSpace(body))
}

// eraseMetrics erases rows of one table, or of both in either order. Without FORCE, the groups of a dropped table would wait for a RECOVER.
func eraseMetrics(_ context.Context, a actor) {
	const samples, series = prometheus.SamplesTable, prometheus.SeriesTable
	statement, chosen := oneOf(a.rng, "TRUNCATE TABLE %s", "DROP TABLE %s FORCE"), anyKey
	if a.rng.IntN(2) == 0 {
		name := metricName(a.rng.Int64())
		statement, chosen = "DELETE FROM %s WHERE name = '"+name+"'", func(k key) bool { return metricName(k.k) == name }
	}
	for _, table := range oneOf(a.rng, []string{samples, series}, []string{series, samples}, []string{series}, []string{samples}) {
		a.eraseFrom(table, statement, chosen)
	}
}

func anyKey(key) bool { return true }

// eraseFrom runs a statement in which %s is a table of metrics.
func (a actor) eraseFrom(table, statement string, chosen func(key) bool) error {
	m, c := &a.table.metrics.samples, &change{erases: chosen}
	if table == prometheus.SeriesTable {
		m = &a.table.metrics.series
	}
	statement = fmt.Sprintf(statement, a.table.name+"."+table)
	m.begin(c)
	err := a.client.exec(statement)
	m.end(c, err == nil, err != nil && !refused(err))
	a.table.c.note(a.table.name, "%s, acknowledged %t: %s: %s", a.feature, err == nil, statement, describe(err))
	return err
}

// metricRow is a row of either table.
type metricRow struct {
	name   string
	id, ms int64
	value  float64
	labels string
}

func decodeMetric(b *block.Block, i int) metricRow {
	r := metricRow{name: string(b.Col(0).Raw(i)), id: b.Col(1).Int64(i), ms: b.Col(2).Int64(i) / 1000}
	if last := b.Col(3); last.Type().Kind == value.Double {
		r.value = last.Float64(i)
	} else {
		r.labels = string(last.Raw(i))
	}
	return r
}

// seriesID follows docs/internals/format/prometheus.md.
func seriesID(series int64) int64 {
	var hashed []byte
	for _, text := range []string{"__name__", metricName(series), "pod", fmt.Sprint(series)} {
		hashed = append(append(hashed, byte(len(text))), text...)
	}
	return int64(xxh3.Hash(hashed))
}

// auditMetrics demands what PromQL, which needs DuckDB, relies on to find a sample once: the row of its series and day,
// and a row of samples that differs in nothing from its repetitions. The clients must have stopped.
func (d *drawnTable) auditMetrics() (wrong []string) {
	report := func(format string, args ...any) { wrong = append(wrong, fmt.Sprintf(format, args...)) }
	var rows []metricRow
	for _, table := range []string{prometheus.SamplesTable, prometheus.SeriesTable} {
		found, err := readTable(d, table, decodeMetric, func([]metricRow) {})
		if err != nil {
			return []string{err.Error()}
		}
		rows = append(rows, found...)
	}
	m, stored := d.metrics, counted(rows)
	unsent, demanded := maps.Clone(stored), 0
	for _, w := range m.writes {
		for _, k := range w.samples.writes {
			name, id := metricName(k.k), seriesID(k.k)
			sample := metricRow{name: name, id: id, ms: sampleTime(written{k, w.samples.id}), value: float64(w.samples.id)}
			series := metricRow{name: name, id: id, ms: (k.day + 1).start().UnixMilli() - 1, labels: fmt.Sprintf(`{"pod":"%d"}`, k.k)}
			f := m.samples.demand(&w.samples, k, false, today())
			if f == kept {
				demanded++
			}
			if n := stored[sample]; n == 0 && f == kept || n > 0 && f == gone || n > w.tries {
				report("the sample %v of request %d should be %s after %d tries, and has %d rows", k, w.samples.id, f, w.tries, n)
			}
			w.series.acked = w.series.acked || stored[sample] > 0 // even a failed request stores no sample without labels
			if stored[series] == 0 && m.series.demand(&w.series, k, false, today()) == kept {
				report("the sample %v of request %d has no row of series", k, w.samples.id)
			}
			delete(unsent, sample)
			delete(unsent, series)
		}
	}
	for r := range unsent {
		report("nobody has sent the row %+v", r)
	}
	d.c.note(d.name, "an audit has found %d rows of metrics, and demanded %d samples", len(rows), demanded)
	d.demanded += demanded
	return wrong
}

// A backend that knows a series stores its row again after each kind of erasure.
func TestErasedSeriesAreStoredAgain(t *testing.T) {
	s := defaults
	s.interval, s.buckets = "auto", 1
	s.features = [][]string{{"remote write"}}
	simulate(t, s, func(c *cluster) {
		c.createDrawn([]mode{synced})
		a := actor{c.drawn[0], "remote write", c.client(), c.random("sender")}
		send := func() {
			for range 8 {
				sendSamples(c.users.ctx, a)
			}
		}
		send()
		for _, statement := range []string{"DROP TABLE %s", "TRUNCATE TABLE %s", "DELETE FROM %s WHERE name != ''"} {
			if err := a.eraseFrom(prometheus.SeriesTable, statement, anyKey); err != nil {
				c.t.Fatal(err)
			}
			send()
			c.auditDrawn()
		}
	})
}

// mustSendMetric sends one sample to a backend.
func (cl *client) mustSendMetric(to *node, name string) {
	message, _ := (&prompb.WriteRequest{Timeseries: []prompb.TimeSeries{{
		Labels: []prompb.Label{{Name: "__name__", Value: name}}, Samples: []prompb.Sample{{Timestamp: time.Now().UnixMilli()}},
	}}}).Marshal()
	if status, text := cl.postSamples(to.addr(beHTTPPort), "d", synced, message); status != http.StatusNoContent {
		cl.c.t.Fatalf("the write gets %d %s", status, text)
	}
}

// A backend notices that the table of series is a new one, also if a write of another series has created the table.
func TestDroppedSeriesAreStoredAgain(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		cl := c.client()
		for drops := range 2 {
			cl.mustSendMetric(c.be[0], "other")
			_, before := c.table(prometheus.SeriesTable)
			cl.mustSendMetric(c.be[0], "up")
			if _, after := c.table(prometheus.SeriesTable); after == before {
				c.t.Errorf("after %d drops, the sample has no row of series", drops)
			}
			cl.mustExec("DROP TABLE d.series")
		}
	})
}

// The frontend of a DELETE from series dies after the commit, and before it has notified the backends.
func TestTheLeaderFinishesAnErasureOfSeries(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		sender := c.client()
		storesLabels := func() bool {
			_, before := c.table(prometheus.SeriesTable)
			sender.mustSendMetric(c.be[0], "up")
			time.Sleep(15 * time.Second)
			_, after := c.table(prometheus.SeriesTable)
			return after > before
		}
		sender.mustSendMetric(c.be[0], "up") // creates the tables
		sender.mustSendMetric(c.be[0], "up")
		for _, frontend := range []*node{c.followers()[0], c.leader()} {
			c.before(1, event{kind: reply, peer: frontend, name: peer.LoadService}, func(*op) { frontend.kill() })
			if err := c.clientOf(frontend).exec("DELETE FROM d.series WHERE name = 'up'"); err == nil {
				c.t.Fatal("the DELETE was answered")
			}
			time.Sleep(15 * time.Second)
			if !storesLabels() {
				c.t.Errorf("the sample has no row of series after %s has died", frontend.name)
			}
			if storesLabels() {
				c.t.Error("the backend keeps forgetting the series")
			}
			c.heal()
		}
	})
}

// An erasure of series waits for a backend with a stale catalog, which still assumes that the series are stored.
func TestAnErasureOfSeriesWaitsForBackends(t *testing.T) {
	simulate(t, defaults, func(c *cluster) {
		cl, away := c.client(), c.be[0]
		send := func() { cl.mustSendMetric(away, "up") }
		send()
		day := time.Now().UTC().Format(time.DateTime)
		for _, statement := range []string{"TRUNCATE TABLE d.series", "DELETE FROM d.series WHERE name = 'up'", "INSERT OVERWRITE TABLE d.series VALUES ('other', 1, '" + day + "', '{}')"} {
			send()
			time.Sleep(10 * time.Second) // the groups end
			c.isolate(away)
			time.AfterFunc(3*time.Second, c.mend)
			cl.mustExec(statement)
			_, erased := c.table(prometheus.SeriesTable)
			send()
			if _, version := c.table(prometheus.SeriesTable); version == erased {
				c.t.Errorf("the sample has no row of series after %s", statement)
			}
		}
	})
}
