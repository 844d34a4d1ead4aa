package fehttp

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"dorisgo/internal/s3serve"
	"dorisgo/meta"
)

func s3Server(routes map[int64]Route, httpsPort int) *Server {
	s3 := s3serve.New(s3serve.Options{Secrets: func() [][]byte { return [][]byte{{1}} }})
	return New(Options{S3: s3, BackendRoutes: func() map[int64]Route { return routes }, HTTPSPort: httpsPort})
}

// TestS3Access: where a client reads the files of backends 1 and 2.
func TestS3Access(t *testing.T) {
	be1, be2, balancer := Endpoint{"be1", 8040}, Endpoint{"fd00::2", 8040}, Endpoint{"203.0.113.7", 80}
	plain := map[int64]Route{1: {Endpoint: be1}, 2: {Endpoint: be2}, 3: {Endpoint: Endpoint{"be3", 8040}}}
	const relayed = "7=http://fe1:8030"
	for _, tt := range []struct {
		name, url, policy, client string
		routes                    map[int64]Route
		want                      string
	}{
		{"directly", "http://fe1:8030", "", "Apache Iceberg 1.10.0 (commit a)", plain, "7/=http://fe1:8030 7/be1/=http://be1:8040 7/be2/=http://[fd00::2]:8040"},
		{"by TLS", "https://fe1", "", "", plain, "7/=https://fe1 7/be1/=https://be1:8040 7/be2/=https://[fd00::2]:8040"},
		{"a client that takes one credential", "http://fe1:8030", "", "Apache Iceberg 1.9.2 (commit a)", plain, relayed},
		{"1.9.0, which does not know its version", "http://fe1:8030", "", "Apache Iceberg unspecified (commit 7dbafb4)", plain, relayed},
		{"proxy", "http://fe1:8030", "proxy", "", plain, relayed},
		{"a standalone", "http://fe1:8030", "", "", map[int64]Route{1: {Endpoint: be1}}, relayed},
		{"one public address", "http://fe1:8030", "public", "", map[int64]Route{1: {Endpoint: be1, Public: balancer}, 2: {Endpoint: be2}}, "7/=http://fe1:8030 7/be1/=http://203.0.113.7:80"},
		{"a load balancer", "http://fe1:8030", "public", "", map[int64]Route{1: {Endpoint: be1, Public: balancer}, 3: {Endpoint: be2, Public: balancer}}, relayed},
		{"an unknown policy", "http://fe1:8030", "nearest", "", plain, ""},
	} {
		r := httptest.NewRequest("GET", tt.url+"/iceberg", nil)
		r.Header.Set("redirect-policy", tt.policy)
		r.Header.Set("X-Client-Version", tt.client)
		a, err := s3Server(tt.routes, 0).S3Access(r, s3serve.Grant{User: &meta.User{Name: "u"}, Table: 7, Until: time.Unix(9, 5e8), Backends: []int64{2, 1, 2}})
		var got []string
		for _, c := range a.Credentials {
			got = append(got, strings.TrimPrefix(c.Prefix, "s3://dorisgo/")+"="+c.Config["s3.endpoint"])
			if a.Config["s3.endpoint"] != tt.url || c.Config["s3.session-token-expires-at-ms"] != "9000" {
				t.Errorf("%s: %v and %v", tt.name, a.Config, c.Config)
			}
		}
		if strings.Join(got, " ") != tt.want || (err != nil) != (tt.want == "") {
			t.Errorf("%s: %v, %v", tt.name, got, err)
		}
	}
}

func TestS3NeedsAKeyAndTLS(t *testing.T) {
	for url, want := range map[string]int{"http://fe1/dorisgo/7/be1/a": 307, "https://fe1/dorisgo/7/be1/a": 403, "https://fe1/dorisgo": 403} {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", url, nil)
		r.SetBasicAuth("root", "")
		if s3Server(nil, 8050).ServeHTTP(w, r); w.Code != want {
			t.Errorf("%s: %d %s", url, w.Code, w.Body)
		}
	}
}
