package clustertest

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"strings"
	"time"
)

// retryLevel is the feature level from which a repeated direct write is recognized.
const retryLevel = 8

// errFalseSuccess is a status at which a sender drops its rows, with a body that does not say that they are stored.
var errFalseSuccess = errors.New("the status says success, but the body does not")

// directProtocol writes one row with an id into the database direct. ids selects them.
type directProtocol struct {
	path, contentType, ids string
	body                   func(id int64, at time.Time) []byte
}

var directProtocols = []directProtocol{
	{"/write?db=direct", "", "id FROM points", func(id int64, at time.Time) []byte {
		return fmt.Appendf(nil, "points id=%di %d\n", id, at.UnixNano())
	}},
	{"/elasticsearch/direct/documents/_bulk", "application/x-ndjson", "message AS id FROM documents", func(id int64, at time.Time) []byte {
		return fmt.Appendf(nil, "{\"index\":{}}\n{\"@timestamp\":%q,\"message\":\"%d\"}\n", at.Format(time.RFC3339Nano), id)
	}},
	{"/otlp/direct/v1/logs", "application/json", "body AS id FROM otel_logs", func(id int64, at time.Time) []byte {
		return fmt.Appendf(nil, `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"timeUnixNano":"%d","body":{"stringValue":"%d"}}]}]}]}`, at.UnixNano(), id)
	}},
	{"/prometheus/direct/api/v1/write", "application/x-protobuf", "CAST(value AS BIGINT) AS id FROM samples", remoteWrite},
}

// remoteWrite is a WriteRequest with one sample, as a snappy block of one literal. This module has neither library.
func remoteWrite(id int64, at time.Time) []byte {
	field := func(number byte, b []byte) []byte { return append([]byte{number<<3 | 2, byte(len(b))}, b...) }
	sample := binary.LittleEndian.AppendUint64([]byte{1<<3 | 1}, math.Float64bits(float64(id)))
	sample = binary.AppendUvarint(append(sample, 2<<3), uint64(at.UnixMilli()))
	label := append(field(1, []byte("__name__")), field(2, []byte("ids"))...)
	request := field(1, append(field(1, label), field(2, sample)...))
	return append([]byte{byte(len(request)), byte(len(request)-1) << 2}, request...)
}

// loadDirect sends rows as a shipper does: the same bytes, to any frontend, until it has an answer. It takes every
// fifth answer for lost. Influx lines get a newer one at each retry, as from Telegraf.
func (w *workload) loadDirect(ctx context.Context, c *cluster, p directProtocol, r *rand.Rand, id int64) {
	client, pace := c.http(), time.NewTicker(200*time.Millisecond)
	defer client.CloseIdleConnections()
	defer pace.Stop()
	for ; ctx.Err() == nil; <-pace.C {
		if level, _ := c.level(ctx, pick(r, c.fes...)); level >= retryLevel {
			time.Sleep(5 * time.Second) // backends learn of a new level with their next heartbeats
			break
		}
	}
	for ctx.Err() == nil {
		var entries []*entry
		var body []byte
		start, err := time.Now(), errors.New("not sent")
		for ; err != nil && ctx.Err() == nil; <-pace.C {
			if body == nil || strings.HasPrefix(p.path, "/write") {
				id++
				e := &entry{mode: "direct", first: id, rows: 1}
				w.direct.add(e)
				entries = append(entries, e)
				body = append(body, p.body(id, time.Now().Truncate(time.Microsecond).Add(time.Nanosecond))...)
			}
			err = p.post(ctx, client, body)
			if errors.Is(err, errFalseSuccess) {
				w.report(fmt.Sprintf("%s, id %d: %s", p.path, id, err))
			}
			if err == nil && r.IntN(5) == 0 {
				err = errors.New("the answer is lost")
			}
		}
		for _, e := range entries {
			w.direct.done(e, 0, err)
		}
		w.done(&entry{mode: "direct"}, time.Since(start), err)
	}
}

func (p directProtocol) post(ctx context.Context, client *http.Client, body []byte) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+anyFE+":8030"+p.path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.SetBasicAuth("root", rootPassword)
	request.Header.Set("Content-Type", p.contentType)
	request.Close = true
	answer, err := client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode/100 != 2 {
		err = errors.New(answer.Status)
	}
	if err == nil && answer.StatusCode == http.StatusOK && len(text) == 0 && os.Getenv("CHAOS_BINARY") != "" {
		err = errors.New("an empty answer") // release 0.8.0 gives those when the upgraded cluster refuses it
	}
	if err == nil && answer.StatusCode != http.StatusNoContent && string(bytes.TrimSpace(text)) != "{}" && !bytes.Contains(text, []byte(`"errors":false`)) {
		err = fmt.Errorf("%w: %s %q", errFalseSuccess, answer.Status, text)
	}
	return err
}

// checkDirect is an error unless each acknowledged row of a direct write is there once.
func (c *cluster) checkDirect(ctx context.Context, w *workload) error {
	db := c.open(anyFE, "direct", nil)
	defer db.Close()
	var all []int64
	for _, p := range directProtocols {
		ids, err := countedIDs(ctx, db, "SELECT 1 AS n, "+p.ids)
		if err != nil {
			return err
		}
		all = append(all, ids...)
	}
	return w.direct.verdict("the tables of direct writes", all)
}
