// Package s3test runs an S3 service inside a test.
package s3test

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

// Bucket is the service's only bucket.
const Bucket = "lake"

// Server is the service. It checks no signatures.
type Server struct {
	// Endpoint is its host and port; it speaks plain HTTP.
	Endpoint string
	handler  http.Handler
}

// Start starts a service. intercept, if not nil, sees each request first and reports whether
// it has answered it.
func Start(t testing.TB, intercept func(http.ResponseWriter, *http.Request) bool) *Server {
	t.Helper()
	backend := s3mem.New()
	if err := backend.CreateBucket(Bucket); err != nil {
		t.Fatal(err)
	}
	s := &Server{handler: gofakes3.New(backend).Server()}
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if intercept == nil || !intercept(w, r) {
			s.handler.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(srv.Close)
	s.Endpoint = srv.Listener.Addr().String()
	return s
}

var key = regexp.MustCompile(`<Key>(.*?)</Key>`)

// Keys lists the objects, then the unfinished uploads.
func (s *Server) Keys(t *testing.T) (keys []string) {
	for _, query := range []string{"", "?uploads"} {
		w := httptest.NewRecorder()
		s.handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/"+Bucket+query, nil))
		for _, m := range key.FindAllStringSubmatch(w.Body.String(), -1) {
			keys = append(keys, m[1])
		}
	}
	return keys
}
