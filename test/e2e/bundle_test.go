package e2e

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestBundle: a bug report has all that a node tells, and neither passwords nor rows.
func TestBundle(t *testing.T) {
	t.Parallel()
	const secret = "hunter2"
	a := newAlone(t, noFaults, "enable_pprof=true", "initial_root_password="+secret+"-root", "sys_log_level=DEBUG")
	log := filepath.Join(t.TempDir(), "node.log")
	a.args = append(a.args, "--set", "sys_log_file="+log)
	a.start()
	root := a.address("")
	root.Password = secret + "-root"
	s := connect(t, root)
	createT(s, "")
	s.run("CREATE USER app IDENTIFIED BY '" + secret + "-app'")
	s.run("SET group_commit = off_mode")
	for _, stmt := range []string{
		"INSERT INTO db.t (id, s) VALUES (1, '" + secret + "-row')",
		"INSERT INTO db.t (id, n) VALUES (1, '" + secret + "-row')",
		"SELECT CAST('" + secret + "-row' AS INT) + nothing FROM db.t",
		"CREATE USER IDENTIFIED BY '" + secret + "-app'",
	} {
		if _, err := s.try(stmt); err == nil {
			t.Errorf("%s has to fail", stmt)
		}
	}
	s.run("INSERT INTO db.t (id, s) VALUES (1, 'h2')")

	file := filepath.Join(t.TempDir(), "b.tar.gz")
	code, out, told := tool(t, "", "debug", "bundle", "-P", fmt.Sprint(a.mysql), "-p", root.Password, "--profile-time", "0", "--log", log, "-f", file)
	if code != 0 || strings.TrimSpace(out) != file {
		t.Fatalf("exit code %d, %s\n%s", code, told, out)
	}
	files := unpack(t, file)
	for name, text := range files {
		if bytes.Contains(text, []byte(secret)) {
			at := bytes.Index(text, []byte(secret))
			t.Errorf("%s has the secret: …%s…", name, text[max(0, at-200):min(len(text), at+50)])
		}
	}
	code, out, told = tool(t, "", "debug", "bundle", "-P", fmt.Sprint(a.mysql), "-p", root.Password, "--profile-time", "0", "-f", "-")
	if err := os.WriteFile(file, []byte(out), 0o600); code != 0 || err != nil {
		t.Fatalf("to standard output: exit code %d, %v, %s", code, err, told)
	}
	if again := unpack(t, file); len(again["status.json"]) == 0 {
		t.Errorf("standard output has %d files", len(again))
	}
	for _, want := range []string{"version.txt", "status.json", "transactions.json", "logs/1.log"} {
		if len(files[want]) == 0 {
			t.Errorf("%s is missing: %s", want, files["MISSING.txt"])
		}
	}
	for _, node := range []string{fmt.Sprintf("fe_127.0.0.1_%d/", a.feHTTP), fmt.Sprintf("be_127.0.0.1_%d/", a.beHTTP)} {
		for _, want := range []string{"config.json", "health.txt", "metrics.txt", "goroutines.txt", "heap.pprof", "end.log"} {
			if len(files[node+want]) == 0 {
				t.Errorf("%s%s is missing: %s", node, want, files["MISSING.txt"])
			}
		}
	}
}

// unpack reads an archive, and what is compressed in it.
func unpack(t *testing.T, path string) map[string][]byte {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	packed, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{}
	for r := tar.NewReader(packed); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		if z, err := gzip.NewReader(bytes.NewReader(text)); err == nil {
			if text, err = io.ReadAll(z); err != nil {
				t.Fatal(err)
			}
		}
		_, name, _ := strings.Cut(h.Name, "/")
		files[name] = text
	}
}
