// Package routetest compares a server with the descriptions of its paths.
package routetest

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dorisgo/internal/route"
)

var digits = regexp.MustCompile(`\d+`)

// Examples sends the examples to a server, as root, and demands the answers that the
// descriptions have. Numbers may differ: they are times and ids.
func Examples(t *testing.T, server http.Handler, docs []route.Doc) {
	t.Helper()
	for _, d := range docs {
		if d.Example == "" {
			continue
		}
		method, _, _ := strings.Cut(d.Pattern, " ")
		path, headers, _ := strings.Cut(d.Example, "\n")
		r := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(d.Body))
		r.SetBasicAuth("root", "")
		for line := range strings.Lines(headers) {
			name, value, _ := strings.Cut(line, ":")
			r.Header.Set(name, strings.TrimSpace(value))
		}
		w := httptest.NewRecorder()
		server.ServeHTTP(w, r)
		got := w.Header().Get("Location")
		if got == "" {
			got = strings.TrimSpace(w.Body.String())
		}
		if digits.ReplaceAllString(got, "0") != digits.ReplaceAllString(d.Answer, "0") {
			t.Errorf("%s answers %d\n%s\nand not as its description says\n%s", d.Pattern, w.Code, got, d.Answer)
		}
	}
}

// ForeignName has a browser send root without a password to a route, under a web site's name and under
// the node's own. It demands that only the first is refused.
func ForeignName(t *testing.T, server http.Handler, method, path, own string, headers ...string) {
	t.Helper()
	for _, host := range []string{"site.example", own} {
		r := httptest.NewRequestWithContext(t.Context(), method, "http://"+host+":8030"+path, strings.NewReader("1,a\n"))
		r.SetBasicAuth("root", "")
		r.Header.Set("User-Agent", "Mozilla/5.0")
		for h := range slices.Chunk(headers, 2) {
			r.Header.Set(h[0], h[1])
		}
		w := httptest.NewRecorder()
		server.ServeHTTP(w, r)
		refused := w.Code == http.StatusUnauthorized && strings.Contains(w.Body.String(), "IP address")
		if refused != (host != own) {
			t.Errorf("%s %s under the name %s: %d %s", method, path, host, w.Code, w.Body)
		}
	}
}
