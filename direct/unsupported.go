package direct

import (
	"io"
	"net/http"
	"strings"
	"time"
)

const (
	// Each advice is one short line, since senders log no more of an answer.
	remoteWriteAdvice = "dorisgo takes Prometheus' remote write at the path /prometheus/DATABASE/api/v1/write: see docs/prometheus.md"
	lokiAdvice        = "dorisgo does not take Loki's push. Send it to the OpenTelemetry Collector, which relays it as OTLP: see Loki in docs/direct-writes.md"
	// anonymousDrain is drainBytes for a sender whose login nobody has checked.
	anonymousDrain = 64 << 20
)

// Unsupported returns the handler for a request in a protocol that needs a relay or another path, and nil for any other request.
// n may be nil.
func (n *Node) Unsupported(r *http.Request) http.Handler {
	h := adviceFor(r)
	if h != nil && n != nil {
		n.Refusals.Counter.WithLabelValues("other", reasonWrongPath).Inc()
	}
	return h
}

// adviceFor goes by the end of the path, since users put a database or a tenant before it.
func adviceFor(r *http.Request) http.Handler {
	if r.Method != http.MethodPost {
		return nil
	}
	ends := func(suffix string) bool { return strings.HasSuffix(strings.TrimSuffix(r.URL.Path, "/"), suffix) }
	switch {
	case strings.HasPrefix(r.URL.Path, "/prometheus/") && strings.HasSuffix(r.URL.Path, "/api/v1/write") && strings.Count(r.URL.Path, "/") == 5:
		return nil
	case r.Header.Get("X-Prometheus-Remote-Write-Version") != "":
		return advice(remoteWriteAdvice)
	case ends("/api/v1/push") && strings.Contains(r.URL.Path, "/loki/"), ends("/api/prom/push"):
		return advice(lokiAdvice)
	case ends("/api/v1/write"), ends("/api/v1/prom/write"), ends("/api/v1/push"), ends("/api/v1/receive"),
		ends("/write") && r.Header.Get("Content-Encoding") == "snappy" && strings.HasPrefix(r.Header.Get("Content-Type"), protobufType):
		return advice(remoteWriteAdvice)
	}
	return nil
}

type advice string

// ServeHTTP answers with status 400, which senders log with its text, and after which they do not retry.
func (a advice) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(requestTime)) // without a connection no read blocks
	if r.Header.Get("Expect") == "" {
		_, _ = io.CopyN(io.Discard, r.Body, anonymousDrain) // or else the sender may see only a broken connection
	}
	http.Error(w, string(a), http.StatusBadRequest)
}
