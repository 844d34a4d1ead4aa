package direct

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestUnsupported(t *testing.T) {
	const version, snappy, protobuf = "X-Prometheus-Remote-Write-Version=0.1.0", "Content-Encoding=snappy", "Content-Type=" + protobufType
	for want, requests := range map[string][]string{
		"/prometheus/DATABASE/": {
			"/api/v1/write", "/prometheus/api/v1/write", "/prometheus/db/api/v1/write/", "/api/v1/prom/write?db=d", "/api/v1/push", "/api/v1/receive",
			"/write?db=d " + version, "/api/prom/push " + version, "/api/v2/write " + snappy + " " + protobuf,
		},
		"Collector": {"/loki/api/v1/push", "/db/loki/api/v1/push " + snappy + " " + protobuf, "/loki/db/api/v1/push", "/api/prom/push"},
		"":          {"/write?db=d " + snappy, "/v1/logs " + snappy + " " + protobuf, "/api/query/v1/write", "/prometheus/db/api/v1/write " + version, "/elasticsearch/loki/_bulk"},
	} {
		for _, request := range requests {
			words, body, w := strings.Fields(request), strings.NewReader("body"), httptest.NewRecorder()
			r := httptest.NewRequest(http.MethodPost, words[0], body)
			for _, header := range words[1:] {
				name, value, _ := strings.Cut(header, "=")
				r.Header.Set(name, value)
			}
			h := (&Node{Refusals: NewRefusals(slog.Default())}).Unsupported(r)
			if (h == nil) != (want == "") {
				t.Errorf("%s: the answer is %q, want one that names %q", request, h, want)
			} else if h != nil {
				h.ServeHTTP(w, r)
				if w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), want) || body.Len() > 0 {
					t.Errorf("%s: %d %s, with %d bytes unread", request, w.Code, w.Body, body.Len())
				}
			}
		}
	}
}
