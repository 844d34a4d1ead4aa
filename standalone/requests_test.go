package standalone

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

// A connection keeps the setup of its loads, and none of it outlives what it was made of.
func TestLoadsOfOneConnectionFollowTheCluster(t *testing.T) {
	s, _ := serve(t, 3, "DUPLICATE", "")
	root, c := dialMySQL(t, s), dial(t, s.Ports.BEHTTP)
	send := func(method, path, user, password, body string) string {
		req, err := http.NewRequest(method, "http://localhost"+path, strings.NewReader(body))
		must(t, err)
		req.Header = http.Header{"Format": {"json"}, "Group_commit": {"async_mode"}, "Strict_mode": {"true"}}
		req.SetBasicAuth(user, password)
		must(t, req.Write(c.w))
		res, err := http.ReadResponse(c.r, req)
		must(t, err)
		text, err := io.ReadAll(res.Body)
		must(t, err)
		return string(text)
	}
	const stored, filtered = `"Success"`, "too many filtered rows"
	for _, step := range []struct{ change, password, row, want string }{
		{"CREATE USER u IDENTIFIED BY 'a'", "a", `{"id":1}`, "command denied"},
		{"GRANT LOAD_PRIV ON d.* TO u", "a", `{"id":1,"note":"long"}`, stored},
		{"ALTER TABLE d.t ADD COLUMN note INT", "a", `{"id":1,"note":"long"}`, filtered},
		{"SET PASSWORD FOR u = PASSWORD('b')", "a", `{"id":1}`, "Access denied"},
		{"", "b", `{"id":1}`, stored},
		{"DROP TABLE d.t FORCE", "b", `{"id":1}`, "unknown table"},
		{`CREATE TABLE d.t (at DATETIME, note STRING) DUPLICATE KEY(at) PARTITION BY RANGE(at) (PARTITION p VALUES LESS THAN ('2024-01-02')) ` +
			`DISTRIBUTED BY HASH(at) BUCKETS 1 PROPERTIES ("replication_num" = "1")`, "b", `{"at":"2024-01-01 00:00:00","note":"long"}`, stored},
		{"SET GLOBAL time_zone = '+00:00'", "b", `{"at":"2024-01-01 23:00:00Z"}`, stored},
		{"SET GLOBAL time_zone = '+02:00'", "b", `{"at":"2024-01-01 23:00:00Z"}`, filtered},
		{"/api/update_config?string_type_length_soft_limit_bytes=1024", "b", fmt.Sprintf(`{"at":"2024-01-01","note":"%01025d"}`, 0), filtered},
		{"REVOKE LOAD_PRIV ON d.* FROM u", "b", `{"at":"2024-01-01"}`, "command denied"},
	} {
		if strings.HasPrefix(step.change, "/") {
			t.Log(send("POST", step.change, "root", "", ""))
		} else if step.change != "" {
			root.query(step.change)
		}
		// The backend hears of a change a moment after its client.
		for end := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
			answer := send("PUT", "/api/d/t/_stream_load", "u", step.password, step.row)
			if strings.Contains(answer, step.want) {
				break
			}
			if time.Now().After(end) {
				t.Fatalf("after %s: %s, want %s", step.change, answer, step.want)
			}
		}
	}
}
