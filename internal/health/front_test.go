package health

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
)

// A node may stop or fail before it serves. A write that has waited for it must not look stored then.
func TestARequestThatWaitedInVainIsRefused(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	stop()
	answer := httptest.NewRecorder()
	New().ServeHTTP(answer, httptest.NewRequestWithContext(ctx, http.MethodPost, "/write?db=d", nil))
	if answer.Code != http.StatusServiceUnavailable {
		t.Errorf("got status %d, want 503", answer.Code)
	}
}
