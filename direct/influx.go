package direct

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"dorisgo/internal/route"
	"dorisgo/load/influx"
	"dorisgo/load/record"
	"dorisgo/rpc/bepb"
)

// influxVersion is the first release of InfluxDB with both paths for writes.
const influxVersion = "1.8.0"

var influxProtocol = &Protocol{
	name:    "influx",
	headers: http.Header{"X-Influxdb-Version": {influxVersion}, "X-Influxdb-Build": {"dorisgo"}},
	Decode:  decodeInflux, answer: answerInflux, failure: influxFailure,
}

var influxRoutes = []Route{
	{Doc: route.Doc{
		Pattern: "POST /api/v2/write",
		Does:    "Stores [Influx lines](direct-writes.md#influx-line-protocol) in the database that the parameter `bucket` names. The parameter `precision` is the unit of their timestamps.",
	}, protocol: influxProtocol, describe: influxWrite("bucket")},
	{Doc: route.Doc{Pattern: "POST /write", Does: "Stores Influx lines in the database that the parameter `db` names."}, protocol: influxProtocol, describe: influxWrite("db")},
	{Doc: route.Doc{Pattern: "GET /ping", Does: "InfluxDB's ping: answers with status 204."}, protocol: influxProtocol, probe: influxPing},
	{Doc: route.Doc{Pattern: "GET /health", Does: "InfluxDB's health check: answers `pass`, or `fail` with status 503 while the node is not ready."}, protocol: influxProtocol, probe: influxHealth},
	{Doc: route.Doc{
		Pattern: "/query",
		Does:    "Answers InfluxQL's `SHOW DATABASES`. Accepts `CREATE DATABASE`, which some clients send first, but the database is created only by the first write. Other statements are refused.",
	}, protocol: influxProtocol, probe: influxQuery},
}

// precisions are the units of timestamps, by their names in both versions of the API.
var precisions = map[string]time.Duration{
	"": time.Nanosecond, "n": time.Nanosecond, "ns": time.Nanosecond, "u": time.Microsecond, "us": time.Microsecond,
	"ms": time.Millisecond, "s": time.Second, "m": time.Minute, "h": time.Hour,
}

func influxWrite(parameter string) func(*http.Request, *bepb.DirectHead) error {
	return func(r *http.Request, h *bepb.DirectHead) error {
		query := r.URL.Query()
		db, policy, _ := strings.Cut(query.Get(parameter), "/")
		if policy = cmp.Or(policy, query.Get("rp")); policy != "autogen" {
			h.Policy = []byte(policy)
		}
		h.Db = db
		if h.Option = query.Get("precision"); h.Db == "" {
			return invalid("the parameter %s must name a database", parameter)
		}
		return nil
	}
}

func decodeInflux(h *bepb.DirectHead, b *record.Batch) error {
	unit, ok := precisions[h.Option]
	if !ok {
		return invalid("invalid precision %.20q: use ns, us, ms, s, m or h", h.Option)
	}
	return influx.Decode(b, h.Policy, unit, time.Now())
}

func answerInflux(h *bepb.DirectHead, b *record.Batch) *bepb.DirectReply {
	bad, first := b.Bad()
	if bad == 0 {
		return &bepb.DirectReply{Status: http.StatusNoContent}
	}
	// Clients look for the first two words, and then do not send the lines again.
	line := 1 + bytes.Count(b.Body()[:first.Source.Start], []byte("\n"))
	return influxFailure(h, http.StatusBadRequest, fmt.Sprintf("partial write: %d of %d points rejected, the first in line %d: %s", bad, len(b.Rows), line, first.Reason))
}

var influxCodes = map[int]string{
	http.StatusUnauthorized: "unauthorized", http.StatusForbidden: "forbidden",
	http.StatusRequestEntityTooLarge: "request too large", http.StatusServiceUnavailable: "unavailable",
}

// influxFailure has the keys of both versions of the API.
func influxFailure(_ *bepb.DirectHead, status int, text string) *bepb.DirectReply {
	return jsonReply(status, object{"code": cmp.Or(influxCodes[status], "invalid"), "message": text, "error": text})
}

func influxPing(*Node, string, *http.Request) *bepb.DirectReply {
	return &bepb.DirectReply{Status: http.StatusNoContent}
}

func influxHealth(n *Node, _ string, _ *http.Request) *bepb.DirectReply {
	status, health := http.StatusOK, object{"name": "dorisgo", "message": "ready for writes", "status": "pass", "checks": []any{}, "version": influxVersion}
	if err := n.Ready(); err != nil {
		status, health["status"], health["message"] = http.StatusServiceUnavailable, "fail", err.Error()
	}
	return jsonReply(status, health)
}

func influxQuery(n *Node, user string, r *http.Request) *bepb.DirectReply {
	r.Body = http.MaxBytesReader(nil, r.Body, 64<<10)
	result := object{"statement_id": 0}
	switch statement := strings.Join(strings.Fields(strings.ToUpper(r.FormValue("q"))), " "); {
	case strings.TrimRight(statement, "; ") == "SHOW DATABASES":
		rows := [][]string{}
		for _, name := range slices.Sorted(slices.Values(n.Databases(user))) {
			rows = append(rows, []string{name})
		}
		result["series"] = []object{{"name": "databases", "columns": []string{"name"}, "values": rows}}
	case !strings.HasPrefix(statement, "CREATE DATABASE "):
		return influxFailure(nil, http.StatusBadRequest, "dorisgo takes InfluxDB's writes, but has no InfluxQL or Flux: query the tables with SQL")
	}
	return jsonReply(http.StatusOK, object{"results": []object{result}})
}
