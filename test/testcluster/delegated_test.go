package testcluster

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	fehttp "dorisgo/fe/http"
)

// A frontend passes on some Stream Loads and requests to the Iceberg catalog. They reach the other one without a connection to its HTTP port.
func TestAFollowerAnswersADelegatedRequest(t *testing.T) {
	t.Parallel()
	c := startWith(t, Options{Frontends: 2, Backends: 1})
	request := fehttp.Delegated(httptest.NewRequest(http.MethodGet, "/api/health/live", nil))
	answered := poll(t, time.Minute, func() bool {
		for _, f := range c.FEs {
			if reply, ok := f.Node.HTTPFrontend().Redirect(t.Context(), request); ok {
				return reply.Status == http.StatusOK
			}
		}
		return false
	})
	if !answered {
		t.Error("no follower answers")
	}
}
