package health

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
)

func get(ctx context.Context, f *Front, path string) (int, string) {
	w := httptest.NewRecorder()
	f.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, path, http.NoBody))
	return w.Code, w.Body.String()
}

// TestProbes: a node that starts, waits or stops is alive and not ready.
func TestProbes(t *testing.T) {
	f := New()
	for _, step := range []struct {
		do    func()
		ready int
		text  string
	}{
		{func() {}, 503, "it is starting\n"},
		{func() { f.While("it is reading") }, 503, "it is reading\n"},
		{func() { f.Ask(func() error { return nil }) }, 200, "ready\n"},
		{func() { f.Open(http.NotFoundHandler()) }, 200, "ready\n"},
		{func() { f.Ask(func() error { return errors.New("it waits") }) }, 503, "it waits\n"},
	} {
		step.do()
		for path, want := range map[string]int{"/api/health/live": 200, "/api/health/ready": step.ready} {
			if code, text := get(t.Context(), f, path); code != want || text != step.text {
				t.Errorf("%s: %d %q, want %d %q", path, code, text, want, step.text)
			}
		}
	}
}

// TestOthersWait until the node's own handler is there, or they give up.
func TestOthersWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := New()
		ctx, cancel := context.WithCancel(t.Context())
		answers := make(chan int, 2)
		ask := func(ctx context.Context) {
			code, _ := get(ctx, f, "/api/health")
			answers <- code
		}
		go ask(ctx)
		go ask(t.Context())
		synctest.Wait()
		if len(answers) > 0 {
			t.Error("a request did not wait")
		}
		cancel()
		if code := <-answers; code != 503 { // after 200, a sender would drop its rows
			t.Errorf("who gave up got %d", code)
		}
		f.Open(http.NotFoundHandler())
		if code := <-answers; code != 404 {
			t.Errorf("who waited got %d", code)
		}
	})
}
