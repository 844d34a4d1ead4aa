package testcluster

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dorisgo/client/admin"
	"dorisgo/test/effort"
)

func TestARotationWaitsForABusyRepository(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	dir := t.TempDir()
	c, s := startForBackups(t, Options{Frontends: 1, Backends: 1}, dir)
	created(s, "d", "k INT", "DISTRIBUTED BY HASH(k) BUCKETS 1")
	s.exec("CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "/r'")
	conn, err := logIn(t, c, "root", "")
	must(t, err)
	rotation := admin.Rotation{Repository: "r", Prefix: "p", Keep: 1, Timeout: time.Hour}
	first, err := rotation.Run(t.Context(), conn, io.Discard)
	must(t, err)
	time.Sleep(time.Second) // a snapshot is named after its second

	// A backup that crashed leaves such a lease.
	lease := filepath.Join(dir, "r", "leases", fmt.Sprintf("%d.crashed.0.0", time.Now().Add(5*time.Minute).Unix()))
	must(t, os.MkdirAll(filepath.Dir(lease), 0o755))
	must(t, os.WriteFile(lease, nil, 0o600))
	removed := make(chan error)
	go func() {
		refused := poll(t, time.Minute, func() bool {
			w := httptest.NewRecorder()
			c.FEs[0].Node.Metrics(true).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
			return strings.Contains(w.Body.String(), "\ndorisgo_fe_drop_snapshot_failure_timestamp_seconds 1")
		})
		if !refused {
			t.Error("the lease has not held up the deletion")
		}
		removed <- os.Remove(lease)
	}()
	second, err := rotation.Run(t.Context(), conn, io.Discard)
	must(t, <-removed)
	if err != nil || second[0].Deleted != first[0].Snapshot {
		t.Errorf("after %v, the rotation gives %v, %v", first, second, err)
	}
}
