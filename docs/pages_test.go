// Package docs generates the pages that list what the code has, and checks the links and the
// size of all pages.
package docs

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	behttp "dorisgo/be/http"
	"dorisgo/be/ingest"
	"dorisgo/be/metrics"
	"dorisgo/be/streamload"
	"dorisgo/direct"
	"dorisgo/fe"
	fehttp "dorisgo/fe/http"
	"dorisgo/internal/metric"
	"dorisgo/internal/route"
	"dorisgo/internal/s3serve"
	"dorisgo/meta/priv"
)

var update = flag.Bool("update", false, "write metrics.md, http.md and speed.svg")

func TestPagesAreCurrent(t *testing.T) {
	for path, want := range map[string]string{"metrics.md": metricsPage(), "http.md": httpPage(), "speed.svg": chart(t)} {
		if *update {
			if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if read(t, path) != want {
			t.Errorf("docs/%s differs from what it is made of; run go test ./docs -update", path)
		}
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func metricsPage() string {
	var b strings.Builder
	b.WriteString(`# Metrics

Every node answers ` + "`GET /metrics`" + ` on its HTTP port for Prometheus, without a login. [alerts.md](alerts.md)
says which to watch, and the HELP line of a metric says more about it. This page is generated; ` + "`go test ./docs -update`" + ` updates it.

Metrics that begin with ` + "`process_` and `go_`" + ` are the standard ones of a Go program: memory, processor time, open files.
`)
	for _, part := range []struct {
		title string
		list  metric.List
	}{{"Frontend", fe.MetricList}, {"Backend", metrics.List}, {"Stream Load, on backends", ingest.Metrics}, {"Direct writes, on frontends and backends", direct.Metrics}, {"S3, on frontends and backends", s3serve.Metrics}} {
		fmt.Fprintf(&b, "\n## %s\n\n| metric | type | meaning |\n|---|---|---|\n", part.title)
		for _, m := range part.list {
			labels := ""
			if len(m.Labels) > 0 {
				labels = "{" + strings.Join(m.Labels, ",") + "}"
			}
			kind := fmt.Sprint(m.Type)
			if !strings.Contains(strings.ToLower(m.Name+m.Help), m.Unit) {
				kind += ", " + m.Unit
			}
			fmt.Fprintf(&b, "| `%s%s` | %s | %s |\n", m.Name, labels, kind, helpCell(m))
		}
	}
	return b.String()
}

// explanation matches what a help text adds to a label's value: "by kind: `a` (…), `b` (…)".
var explanation = regexp.MustCompile("` \\(.*?\\)")

// helpCell returns the first sentence of a metric's help, without the explanations of its labels' values.
// Every scrape comes with the whole text.
func helpCell(m *metric.Metric) string {
	first, _, _ := strings.Cut(explanation.ReplaceAllString(m.Help, "`"), ". ")
	return strings.TrimSuffix(first, ".")
}

func httpPage() string {
	var b strings.Builder
	b.WriteString(`# HTTP interface

Frontends listen on port 8030, backends on 8040. Users log in with Basic authentication
(` + "`curl -u user:password`" + `); ` + "`curl --location-trusted`" + ` sends the login along when a frontend redirects to a backend.
To load data, start with the [guide to Stream Load](stream-load.md). This page is generated; ` + "`go test ./docs -update`" + ` updates it.

Frontends and backends answer these health probes without a login, even while they are still starting:

| path | answers |
|---|---|
| ` + "`GET /api/health/ready`" + ` | 200 if the node is ready for clients; otherwise 503 and a line that says what the node is doing or waiting for |
| ` + "`GET /api/health/live`" + ` | 200 whether the node is starting, waiting or serving. A node that hangs does not answer |
`)
	described := map[string]string{}
	for _, server := range []struct {
		title, role, host, about, others string
		routes                           []route.Doc
	}{
		{"Frontend", "FE", "db1:8030", "The HTTP status is nearly always 200, as in Doris, so check `code` in the reply. It is 0 for success; otherwise `data` says what is wrong.", "These serve Doris' connectors and tools", fehttp.Routes()},
		{"Backend", "BE", "db1:8040", "Clients can send loads directly to a backend, which saves the redirect. Send all loads of a table to the same backend, or group commit cannot merge them.", "These work as on a frontend", behttp.Routes()},
	} {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n", server.title, server.about)
		var others []string
		for _, r := range server.routes {
			if r.Does == "" || unlisted.MatchString(r.Pattern) {
				continue
			}
			rule := priv.For(server.role + " " + r.Pattern)
			text := fmt.Sprintf("%s Needs %s.", r.Does, rule.Needs())
			if described[r.Pattern] == text || forConnectors.MatchString(r.Pattern) {
				others = append(others, "`"+r.Pattern+"`")
				continue
			}
			described[r.Pattern] = text
			fmt.Fprintf(&b, "\n### `%s`\n\n%s\n", strings.TrimSuffix(r.Pattern, "{$}"), text)
			if showsExample(r) {
				fmt.Fprintf(&b, "\n```\n$ %s\n%s\n```\n", curl(r, server.host, !rule.Open()), r.Answer)
			}
		}
		fmt.Fprintf(&b, "\n### Other paths\n\n%s: %s.\n", server.others, strings.Join(others, ", "))
	}
	b.WriteString("\n## Other products' protocols\n\nFrontends and backends both serve these paths for [direct writes](direct-writes.md).\n\n| path | does | needs |\n|---|---|---|\n")
	for _, r := range direct.Routes {
		if strings.HasSuffix(r.Pattern, "/_bulk/{$}") {
			continue // another spelling of the route before it
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", strings.TrimSuffix(r.Pattern, "{$}"), r.Does, r.Rule().Needs())
	}
	b.WriteString("\n## Headers of a Stream Load\n\n| header | meaning |\n|---|---|\n")
	for name, does := range streamload.Headers {
		if does == "" {
			continue
		}
		fmt.Fprintf(&b, "| `%s` | %s |\n", name, does)
	}
	return b.String()
}

var (
	// unlisted matches the routes that only dorisgo's own commands and redirects lead to, and those that always refuse.
	unlisted = regexp.MustCompile(`/(_load_label|_loaded_chunks|_stream_load_forward|orphans.*|dorisgo/|show_proc|_load)$`)
	// forConnectors matches the routes that Doris' connectors and tools call. The page only names them.
	forConnectors = regexp.MustCompile(`/(_query_plan|bootstrap|_count|backends|check_decommission|\{table\}/_stream_load_2pc)$|/(internal|enable_light_schema_change|rest)/`)
	// withoutExample matches the routes whose example only repeats their description or a guide.
	withoutExample = regexp.MustCompile(`/(_stream_load_2pc|health|get_wal_size|(_set|show|update)_config)$`)
)

// showsExample reports whether a reader needs the route's example. The guide to Stream Load has
// examples of the requests that are redirected.
func showsExample(d route.Doc) bool {
	return d.Example != "" && !strings.HasPrefix(d.Answer, "http://") && !withoutExample.MatchString(d.Pattern)
}

// curl is a route's example as a command, with root's login if it needs one.
func curl(d route.Doc, host string, login bool) string {
	method, _, _ := strings.Cut(d.Pattern, " ")
	path, headers, _ := strings.Cut(d.Example, "\n")
	args := "curl"
	if login {
		args += " -u root:"
	}
	for h := range strings.Lines(headers) {
		args += fmt.Sprintf(" -H '%s'", strings.TrimSpace(h))
	}
	switch {
	case method == http.MethodPost && d.Body != "":
		args += " -d '" + d.Body + "'"
	case d.Body != "":
		args += " -T rows.csv"
	case method != http.MethodGet:
		args += " -X " + method
	}
	url := "http://" + host + path
	if strings.Contains(path, "?") {
		url = "'" + url + "'"
	}
	return args + " " + url
}
