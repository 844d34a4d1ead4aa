package route

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestRebound(t *testing.T) {
	const browser = "User-Agent: Mozilla/5.0 (X11; Linux x86_64)\nAccept-Language: en"
	for _, tc := range []struct {
		who, url, headers, password string
		want                        bool
	}{
		{"a web site", "http://site.example:8030", browser, "", true},
		{"one that begins like the node", "http://fe-1.site.example", browser, "", true},
		{"or like an address", "http://127.0.0.1.site.example", browser, "", true},
		{"its POST", "http://site.example", "Origin: null", "", true},
		{"its script with the headers of curl", "http://site.example", "User-Agent: curl/8.5.0\nAccept-Language:", "", true},
		{"or of Node", "http://site.example", "User-Agent: node\nAccept-Language: *", "", true},
		{"a browser without languages", "http://site.example", "User-Agent: Mozilla/5.0", "", true},

		{"a browser with a password", "http://proxy.example", browser, "secret", false},
		{"over HTTPS", "https://proxy.example", browser, "", true},
		{"at the node's name", "http://FE-1:8030", browser, "", false},
		{"at localhost", "http://localhost:8030", browser, "", false},
		{"at an address", "http://10.0.0.1:8030", browser, "", false},
		{"at one of IPv6", "http://[::1]:8030", browser, "", false},

		{"curl", "http://db1:8030", "User-Agent: curl/8.5.0\nAccept: */*", "", false},
		{"Go after a redirect", "http://be-1:8040", "User-Agent: Go-http-client/1.1\nReferer: http://fe-1:8030/", "", false},
		{"a connector", "http://db-fe.ns.svc.cluster.local:8030", "User-Agent: Apache-HttpClient/4.5.13", "", false},
		{"Node's fetch", "http://db1:8030", "User-Agent: node\nAccept-Language: *\nSec-Fetch-Mode: cors", "", false},
		{"PowerShell", "http://db1:8030", "User-Agent: Mozilla/5.0 (Windows NT 10.0) WindowsPowerShell/5.1", "", false},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, tc.url, http.NoBody)
		for line := range strings.Lines(tc.headers) {
			name, value, _ := strings.Cut(line, ":")
			r.Header.Set(name, strings.TrimSpace(value))
		}
		if got := Rebound(r, tc.password, "fe-1"); got != tc.want {
			t.Errorf("%s: got %t", tc.who, got)
		}
	}
}
