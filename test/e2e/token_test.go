package e2e

import (
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"testing"
)

// TestStreamLoadTokens: whichever way a body comes again, it is stored once.
func TestStreamLoadTokens(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	s := connect(t, a.address(""))
	createV(s, "t", "id INT NOT NULL, n INT NULL", 20)
	s.run(`ALTER TABLE t SET ("group_commit_data_bytes" = "100000")`)
	packed := func(body string) io.Reader {
		var b bytes.Buffer
		z := gzip.NewWriter(&b)
		if _, err := z.Write([]byte(body)); err != nil || z.Close() != nil {
			t.Fatal("cannot compress the body")
		}
		return &b
	}
	load := func(body io.Reader, headers ...string) *reply {
		r, err := streamLoad(t.Context(), a.feHTTP, "db", "t", body, headers...)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	modes := []string{"async_mode", "sync_mode", "off_mode"}
	for size, body := range map[string]string{"small": "1\t1\n", "large": strings.Repeat("2\t2\n", 100_000)} {
		for _, mode := range modes {
			token := []string{"group_commit_token", size + mode}
			first := mustLoad(t, a.feHTTP, "db", "t", strings.NewReader(body), append(token, "group_commit", mode)...)
			if first.Duplicate {
				t.Errorf("%v, first try: %+v", token, *first)
			}
			for _, again := range modes {
				r := load(packed(body), append(token, "group_commit", again, "compress_type", "gz")...)
				if r.Status != "Success" || !r.Duplicate || r.TxnID != first.TxnID || r.Label != first.Label || r.Loaded != first.Loaded {
					t.Errorf("%v in %s: %+v after %+v", token, again, *r, *first)
				}
			}
			if r := load(strings.NewReader(body+"3\t3\n"), append(token, "group_commit", mode)...); r.Status != "Fail" || !strings.Contains(r.Message, "other rows") {
				t.Errorf("%v with other rows: %+v", token, *r)
			}
		}
	}
	mustLoad(t, a.feHTTP, "db", "t", strings.NewReader("1\t1\n"), "group_commit_token", "smalloff_mode", "group_commit_token_number", "2")
	mustLoad(t, a.feHTTP, "db", "t", strings.NewReader("4\t4\n"), "group_commit_token", "other")
	for text, headers := range map[string][]string{
		"other rows":       {"group_commit_token", "other", "columns", "n, id"},
		"is empty":         {"group_commit_token", ""},
		"at most 128":      {"group_commit_token", strings.Repeat("x", 129)},
		"two_phase_commit": {"group_commit_token", "x", "two_phase_commit", "true"},
		"needs header":     {"group_commit_token_number", "1"},
		"positive integer": {"group_commit_token", "x", "group_commit_token_number", "0"},
	} {
		if r := load(strings.NewReader("4\t4\n"), headers...); r.Status != "Fail" || !strings.Contains(r.Message, text) {
			t.Errorf("%v: %+v", headers, *r)
		}
	}
	if n := s.value("SELECT COUNT(*) FROM t"); n != "300005" {
		t.Errorf("%s rows, want 300005", n)
	}
}
