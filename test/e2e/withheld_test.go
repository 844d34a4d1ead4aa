package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestValuesAreWithheld sends a value that does not fit by each way in. Whoever may not read the table finds it in
// no list of loads, status, log or bundle.
func TestValuesAreWithheld(t *testing.T) {
	t.Parallel()
	const value = "DE8937040044"
	a := startAlone(t, noFaults)
	root := connect(t, a.address(""))
	for _, statement := range []string{
		"CREATE DATABASE hr", "CREATE TABLE hr.pay (time DATETIME(6), iban VARCHAR(5), wage INT)",
		"CREATE USER ann", "GRANT LOAD_PRIV ON hr.* TO ann", "CREATE USER bob", "GRANT LOAD_PRIV ON hr.* TO bob", "GRANT NODE_PRIV ON *.* TO bob",
	} {
		root.run(statement)
	}
	run := func(command ...string) string {
		out, _ := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput() // most are to fail
		return string(out)
	}
	sql := func(user, statement string) string {
		return run(binary, "sql", "-P", fmt.Sprint(a.mysql), "-u", user, "-e", statement)
	}
	for _, mode := range []string{"off_mode", "sync_mode", "async_mode"} {
		for _, request := range [][]string{
			{"/api/hr/pay/_stream_load", "-X", "PUT", "-d", "2026-01-01\t" + value + "\t1"},
			{"/api/hr/pay/_stream_load", "-X", "PUT", "-H", "strict_mode: false", "-d", "2026-01-01\tx\t" + value},
			{"/api/hr/pay/_stream_load", "-X", "PUT", "-H", "format: json", "-d", `{"wage": ` + value},
			{"/hr/_bulk", "-H", "Content-Type: application/x-ndjson", "--data-binary", `{"index": {"_index": "pay"}}` + "\n" + `{"wage": "` + value + `"}` + "\n"},
			{"/write?db=hr", "-d", "pay " + value},
			{"/write?db=hr", "-d", "pay,iban=" + value + " wage=1i"},
		} {
			run(append([]string{"curl", "-u", "ann:", "-H", "group_commit: " + mode, fmt.Sprint("http://127.0.0.1:", a.beHTTP, request[0])}, request[1:]...)...)
		}
		sql("ann", "SET group_commit = "+mode+"; INSERT INTO hr.pay (iban) VALUES ('"+value+"')")
	}
	const lists = "SHOW PROC '/cluster_health/notices'; SHOW PROC '/cluster_health/problems'"
	eventually(t, readyTime, "root sees the value in the status", func() (bool, string) {
		status := sql("root", lists)
		return strings.Contains(status, value), status
	})
	if own := sql("ann", "SHOW STREAM LOAD FROM hr"); !strings.Contains(own, value) {
		t.Errorf("the sender sees %s", own)
	}
	bundle := filepath.Join(t.TempDir(), "bundle.tgz")
	run(binary, "debug", "bundle", "-P", fmt.Sprint(a.mysql), "--profile-time", "0", "-f", bundle)
	log, err := os.ReadFile(a.log)
	if err != nil {
		t.Fatal(err)
	}
	for where, text := range map[string]string{
		"the loads": sql("bob", "SHOW STREAM LOAD FROM hr"), "the status": sql("bob", lists), "the log": string(log), "the bundle": run("tar", "-xzOf", bundle),
	} {
		if at := strings.Index(text, value); at >= 0 || !strings.Contains(text, "pay") {
			t.Errorf("%s must name the table, and not the value: %.400s", where, text[max(0, at-300):])
		}
	}
}
