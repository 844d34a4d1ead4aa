package e2e

import (
	"encoding/base64"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestLoadsNeedPrivileges: the backend knows a user and its privilege as soon as the
// frontend has answered, and takes loads into the granted table alone. Passwords and the
// cluster token are in none of the node's files.
func TestLoadsNeedPrivileges(t *testing.T) {
	t.Parallel()
	const password, token = "p4ss-w0rd-of-app", "t0ken-of-the-cluster-in-a-file"
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte(token+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	audit := filepath.Join(t.TempDir(), "audit.log")
	a := startAlone(t, noFaults, "cluster_token_file="+file, "audit_log_file="+audit)
	s := connect(t, a.address(""))
	for _, table := range []string{"mine", "other"} {
		createV(s, table, "id INT NOT NULL, n INT NULL", 50)
	}
	login := "Basic " + base64.StdEncoding.EncodeToString([]byte("app:"+password))
	load := func(table string, headers ...string) (status, message string) {
		t.Helper()
		headers = append(headers, "Authorization", login, "column_separator", ",")
		r, err := streamLoad(t.Context(), a.beHTTP, "db", table, strings.NewReader("1,1\n"), headers...)
		if err != nil {
			t.Fatal(err)
		}
		return r.Status, r.Message
	}
	s.run("CREATE USER app IDENTIFIED BY '" + password + "'")
	if status, message := load("mine"); status != "Fail" || !strings.Contains(message, "LOAD command denied to user 'app'") {
		t.Errorf("without the privilege: %s, %s", status, message)
	}
	s.run("GRANT INSERT ON db.mine TO app")
	if status, message := load("mine"); status != "Success" {
		t.Errorf("right after the GRANT: %s, %s", status, message)
	}
	if status, _ := load("other"); status != "Fail" {
		t.Errorf("into another table: %s", status)
	}
	precommit(t, a.beHTTP, "other", "roots", 2)
	path := "/api/db/_stream_load_2pc"
	second(t, a.feHTTP, path, "NOT_AUTHORIZED", "denied to user 'app'", "Authorization", login, "label", "roots", "txn_operation", "commit")
	second(t, a.feHTTP, path, "Success", "", "label", "roots", "txn_operation", "abort")
	s.run("REVOKE INSERT ON db.mine FROM app")
	eventually(t, time.Minute, "a load after the REVOKE is refused", func() (bool, string) {
		status, message := load("mine")
		return status == "Fail" && strings.Contains(message, "denied"), message
	})
	ask(t, http.MethodGet, a.beHTTP, "/api/show_config", new([][]string), "Authorization", "", "token", token)
	a.stop()
	for _, path := range append(filesBelow(t, a.dir), audit, a.log) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(text), password) || strings.Contains(string(text), token) {
			t.Errorf("%s has a secret", path)
		}
	}
}
