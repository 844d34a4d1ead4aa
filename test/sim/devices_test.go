package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/rpc/peer"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// deviceTable takes bursts of small direct writes, which share loads and are forwarded. It is in the database d, where
// nothing erases its rows. The protocols with tables of their own write into a database of the same name.
type deviceTable struct {
	name string
	// upToDate says that the cluster has started at this build's feature level. Any other gets no retries.
	upToDate bool

	mu       sync.Mutex
	requests []*deviceRequest
}

// deviceRequest has good rows whose n is its id, and whose line counts from 0. A bad row has the line badLine.
type deviceRequest struct {
	id, rows int64
	acked    bool

	path, contentType string
	body              []byte
	// An acknowledgement has this status, and this in its text.
	status int
	answer string
}

// linesPerRequest bounds the lines of a request, so that one number can say both id and line.
const linesPerRequest = 4

const badLine = -1

// badFields fail a line in the decoder, before its load, and in the conversion, which breaks up a shared load.
var badFields = []string{`small="open`, "small=1.5", "small=1000i"}

func defineDevices(d *drawnTable, rng *rand.Rand) {
	d.devices = &deviceTable{name: d.name + "_devices", upToDate: d.c.oldLevel == 0}
	d.chores = append(d.chores, fmt.Sprintf("CREATE TABLE IF NOT EXISTS d.%s (time DATETIME(6) NOT NULL, n BIGINT, line BIGINT, small TINYINT, message STRING, doc VARIANT) %s KEY(time, n, line) %s DISTRIBUTED BY HASH(n) %s)",
		d.devices.name, oneOf(rng, "DUPLICATE", "DUPLICATE", "UNIQUE"), oneOf(rng, "", "AUTO PARTITION BY RANGE (date_trunc(time, 'day')) ()"), d.c.tableProperties()))
}

// sendBurst sends some requests at about the same time, most of them to one node and in one mode. Those without an
// answer are sent again to any node, and so are some whose answer counts as lost.
func sendBurst(_ context.Context, a actor) {
	t, nodes := a.table.devices, a.table.c.nodes()
	usualNode, usualMode := oneOf(a.rng, nodes...), oneOf(a.rng, a.table.modes...)
	protocol := oneOf(a.rng, "influx", "telegraf", "bulk", "otlp", "prometheus")
	if !t.upToDate {
		protocol = "influx"
	}
	var burst sync.WaitGroup
	for range 2 + a.rng.IntN(8) {
		to, how := usualNode, usualMode
		if a.rng.IntN(5) == 0 {
			to, how = oneOf(a.rng, nodes...), oneOf(a.rng, a.table.modes...)
		}
		r, tries := t.newRequest(a.rng, protocol), []*node{to}
		if t.upToDate {
			tries = append(tries, oneOf(a.rng, nodes...), oneOf(a.rng, nodes...))
		}
		var later []*deviceRequest // Telegraf adds newer points to each retry
		for i := 1; i < len(tries) && protocol == "telegraf"; i++ {
			later = append(later, t.newRequest(a.rng, protocol))
		}
		patience := oneOf(a.rng, upTo(a.rng, 20*time.Millisecond), a.client.maxWait, a.client.maxWait, a.client.maxWait, a.client.maxWait)
		losesAnswers := a.rng.IntN(5) == 0
		burst.Go(func() {
			acked := false
			sent := []*deviceRequest{r}
			body := r.body
			for i, to := range tries {
				if i > 0 && later != nil {
					sent, body = append(sent, later[i-1]), slices.Concat(body, later[i-1].body)
				}
				status, text := a.client.post(patience, to.httpAddr()+r.path, how, r.contentType, body)
				ok := status == r.status && strings.Contains(text, r.answer)
				a.table.c.note(a.table.name, "request %d, %s, acknowledged %t: %s %s through %s: %d %s", r.id, a.feature, ok, protocol, how, to.name, status, text)
				if !ok && status != 0 && status != http.StatusServiceUnavailable {
					a.table.c.problem("%s: the request %q gets %d %s", t.name, r.body, status, text)
				}
				if ok {
					t.acknowledge(sent)
				}
				if acked, patience = acked || ok, a.client.maxWait; acked && !losesAnswers {
					break
				}
			}
		})
	}
	burst.Wait()
}

func (t *deviceTable) acknowledge(requests []*deviceRequest) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range requests {
		r.acked = true
	}
}

func (t *deviceTable) newRequest(rng *rand.Rand, protocol string) *deviceRequest {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := &deviceRequest{id: int64(len(t.requests)), rows: 1 + rng.Int64N(linesPerRequest-1), status: http.StatusOK}
	t.requests = append(t.requests, r)
	at := time.Now().Truncate(time.Millisecond).Add(time.Microsecond)
	if rng.IntN(20) == 0 {
		at = at.AddDate(0, 0, -rng.IntN(oldestRow))
	}
	var lines []string
	var samples []prompb.Sample
	for line := range r.rows {
		switch number := r.id*linesPerRequest + line; protocol {
		case "influx":
			lines = append(lines, fmt.Sprintf("%s n=%di,line=%di %d", t.name, r.id, line, at.UnixNano()))
		case "telegraf":
			lines = append(lines, fmt.Sprintf("points,device=%d value=%di %d\n", r.id%3, number, at.UnixNano()+number))
		case "bulk":
			lines = append(lines, fmt.Sprintf("{\"index\":{}}\n{\"@timestamp\":%q,\"n\":%d,\"line\":%d}\n", at.Format(time.RFC3339Nano), r.id, line))
		case "otlp":
			lines = append(lines, fmt.Sprintf(`{"timeUnixNano":"%d","severityNumber":%d}`, at.UnixNano(), number))
		default:
			samples = append(samples, prompb.Sample{Timestamp: at.UnixMilli() + line, Value: float64(number)})
		}
	}
	switch protocol {
	case "influx":
		r.path, r.status = "/write?db=d", http.StatusNoContent
		if rng.IntN(6) == 0 {
			lines = slices.Insert(lines, rng.IntN(len(lines)+1), fmt.Sprintf("%s n=%di,line=%di,%s %d", t.name, r.id, badLine, oneOf(rng, badFields...), at.UnixNano()))
			r.status, r.answer = http.StatusBadRequest, fmt.Sprintf("partial write: 1 of %d points rejected", len(lines))
		}
		r.body = []byte(strings.Join(lines, "\n"))
	case "telegraf":
		r.path, r.status = "/write?db="+t.name, http.StatusNoContent
		r.body = []byte(strings.Join(lines, ""))
	case "bulk":
		r.path, r.body, r.answer = "/elasticsearch/d/"+t.name+"/_bulk", []byte(strings.Join(lines, "")), `"errors":false`
	case "otlp":
		r.path, r.contentType, r.answer = "/otlp/"+t.name+"/v1/logs", "application/json", "{}"
		r.body = []byte(`{"resourceLogs":[{"scopeLogs":[{"logRecords":[` + strings.Join(lines, ",") + `]}]}]}`)
	default:
		message, _ := (&prompb.WriteRequest{Timeseries: []prompb.TimeSeries{{Labels: []prompb.Label{{Name: "__name__", Value: "n"}}, Samples: samples}}}).Marshal()
		r.path, r.body, r.status = "/prometheus/"+t.name+"/api/v1/write", snappy.Encode(nil, message), http.StatusNoContent
	}
	return r
}

// auditDevices demands each good row of an acknowledged request once, and those of another request once or not at all.
// The clients must have stopped.
func (d *drawnTable) auditDevices() (wrong []string) {
	type row struct{ id, line int64 }
	t := d.devices
	rows, err := readTable(&drawnTable{c: d.c, name: "d"}, t.name, func(b *block.Block, i int) row { return row{b.Col(1).Int64(i), b.Col(2).Int64(i)} }, func([]row) {})
	if err != nil {
		return []string{err.Error()}
	}
	for _, name := range []string{"otel_logs", "samples", "points"} {
		var table *meta.Table
		d.c.view(func(st *meta.State) {
			if db := st.DatabaseByName(t.name); db != nil {
				table = st.TableByName(db.ID, name)
			}
		})
		if table == nil {
			continue
		}
		at := slices.IndexFunc(table.Columns, func(c meta.Column) bool { return c.Name == "severity_number" || c.Name == "value" })
		more, err := readTable(&drawnTable{c: d.c, name: t.name}, name, func(b *block.Block, i int) row {
			number, _ := strconv.ParseInt(string(value.AppendText(nil, b.Col(at).Type(), b.Col(at).Raw(i))), 10, 64)
			return row{number / linesPerRequest, number % linesPerRequest}
		}, func([]row) {})
		if err != nil {
			return []string{err.Error()}
		}
		rows = append(rows, more...)
	}
	stored := counted(rows)
	for _, r := range t.requests {
		want := min(stored[row{r.id, 0}], 1)
		if r.acked {
			want = 1
			d.demanded += int(r.rows)
		}
		for line := range r.rows {
			if n := stored[row{r.id, line}]; n != want {
				wrong = append(wrong, fmt.Sprintf("line %d of the direct write %d, acknowledged %t, has %d rows", line, r.id, r.acked, n))
			}
			delete(stored, row{r.id, line})
		}
	}
	for r := range stored {
		wrong = append(wrong, fmt.Sprintf("the direct write %d has no good line %d", r.id, r.line))
	}
	return wrong
}

// groupLoads counts the loads that have joined a group on any backend, and the further requests that shared them.
func (c *cluster) groupLoads() (loads, sharers int64) {
	for _, b := range c.be {
		counters := b.backend().Groups.Counters()
		loads += counters.Loads.Load()
		sharers += counters.Sharers.Load()
	}
	return loads, sharers
}

func TestEachProtocolSharesLoads(t *testing.T) {
	const requests = 24
	protocols := []struct {
		path, contentType, table string
		body                     func(i int) []byte
	}{
		{"/write?db=d", "", "m", func(i int) []byte { return fmt.Appendf(nil, "m n=%di", i) }},
		{"/elasticsearch/d/logs/_bulk", "", "logs", func(i int) []byte { return fmt.Appendf(nil, "{\"index\":{}}\n{\"message\":\"%d\"}\n", i) }},
		{"/otlp/d/v1/logs", "application/json", "otel_logs", func(i int) []byte {
			return fmt.Appendf(nil, `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"%d"}}]}]}]}`, i)
		}},
		{"/prometheus/d/api/v1/write", "", "samples", func(i int) []byte {
			message, _ := (&prompb.WriteRequest{Timeseries: []prompb.TimeSeries{{
				Labels: []prompb.Label{{Name: "__name__", Value: "up"}}, Samples: []prompb.Sample{{Timestamp: time.Now().UnixMilli() + int64(i)}},
			}}}).Marshal()
			return snappy.Encode(nil, message)
		}},
	}
	simulate(t, automatic, func(c *cluster) {
		cl := c.client()
		for _, p := range protocols {
			send := func(i int) {
				if status, text := cl.post(cl.maxWait, c.be[0].httpAddr()+p.path, async, p.contentType, p.body(i)); status/100 != 2 {
					c.problem("%s answers %d %s", p.path, status, text)
				}
			}
			send(0) // creates the tables
			send(1) // from now on, the series is known
			slow := c.whenever(event{kind: walSync}, func(o *op) { o.delay = 5 * time.Millisecond })
			loadsBefore, sharersBefore := c.groupLoads()
			var senders sync.WaitGroup
			for i := range requests {
				senders.Go(func() { send(2 + i) })
			}
			senders.Wait()
			slow.disarm()
			loads, sharers := c.groupLoads()
			loads, sharers = loads-loadsBefore, sharers-sharersBefore
			if loads+sharers != requests {
				c.problem("%s: the metric counts %d of %d requests", p.path, loads+sharers, requests)
			}
			time.Sleep(5 * time.Second)
			if rows := c.commitsOf(p.table).rows; loads > requests/3 || rows != 2+requests {
				c.problem("%s: %d requests took %d loads, and the table has %d rows", p.path, requests, loads, rows)
			}
		}
	})
}

// The requests of a burst meet on one backend, and the backends take turns.
func TestAFrontendKeepsABurstTogether(t *testing.T) {
	simulate(t, automatic, func(c *cluster) {
		c.createMeasurement("m", "DUPLICATE")
		cl := c.client()
		for range c.be { // a burst does not wait for a connection
			time.Sleep(time.Second)
			cl.mustSendLines(c.fe[0], "m n=0i")
		}
		var mu sync.Mutex
		served := map[*node]bool{}
		c.whenever(event{kind: reply, name: peer.DirectService}, func(o *op) {
			mu.Lock()
			defer mu.Unlock()
			served[o.node] = true
		})
		for bursts := 1; bursts <= len(c.be); bursts++ {
			time.Sleep(time.Second)
			var senders sync.WaitGroup
			for range 6 {
				senders.Go(func() { cl.mustSendLines(c.fe[0], "m n=1i") })
			}
			senders.Wait()
			mu.Lock()
			if len(served) != bursts {
				c.problem("%d bursts have reached %d backends", bursts, len(served))
			}
			mu.Unlock()
		}
	})
}

// The frontend has not yet noticed that a backend has died.
func TestADeadBackendLosesItsTurn(t *testing.T) {
	for try := range effort.Pick(3, 3, 15) { // each victim has the turn in about a third of the runs
		victim := try % 3
		simulate(t, automatic, func(c *cluster) {
			c.createMeasurement("m", "DUPLICATE")
			cl := c.client()
			cl.mustSendLines(c.fe[0], "") // with a row, a second backend would take part
			c.be[victim].kill()
			time.Sleep(10 * time.Millisecond)
			failures := 0
			for range 6 {
				if !cl.sendLines(c.fe[0], "") {
					failures++
				}
			}
			if failures > 0 {
				c.problem("%d requests fail without backend %d", failures, victim)
			}
		})
	}
}

// Each backend gets many loads during its turn, but too few in the long run to keep groups of its own.
func TestTurnsDoNotSpreadATable(t *testing.T) {
	effort.Needs(t, effort.Broad)
	const backends, rate, seconds = 12, 1000, 3
	s := automatic
	s.delay, s.fsync = 30*time.Microsecond, 100*time.Microsecond // so that few requests share a load
	simulate(t, s, func(c *cluster) {
		for len(c.be) < backends {
			c.addBackend()
		}
		c.until(time.Minute, "all nodes are up", c.up)
		c.createMeasurement("m", "DUPLICATE")
		cl := c.client()
		var senders sync.WaitGroup
		for range rate * seconds {
			senders.Go(func() { cl.mustSendLines(c.fe[0], "m n=1i") })
			time.Sleep(time.Second / rate)
		}
		senders.Wait()
		time.Sleep(3 * time.Second)
		// In each second, one turn may go on into the next.
		if log := c.commitsOf("m"); log.rows != rate*seconds || len(log.origins) > 1+seconds {
			c.problem("%d backends took %d rows", len(log.origins), log.rows)
		}
	})
}
