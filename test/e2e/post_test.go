package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

// TestPostJSON: one request stores the rows, or has a status that says why not.
func TestPostJSON(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults, "streaming_load_json_max_mb=1")
	s := connect(t, a.address(""))
	s.run("CREATE DATABASE db")
	s.run("USE db")
	s.run("CREATE TABLE keyed (id INT PRIMARY KEY, kind STRING)")
	s.run("INSERT INTO keyed VALUES (1, 'a')")
	s.run("CREATE VIEW v AS SELECT * FROM keyed")
	s.run("CREATE USER reader")
	s.run("GRANT SELECT_PRIV ON db.* TO reader")
	client := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	const row, contentType, key = `{"id": 1, "kind": "a"}`, "Content-Type", "Idempotency-Key"
	for node, port := range map[string]int{"frontend": a.feHTTP, "backend": a.beHTTP} {
		s.run("CREATE TABLE " + node + " (id INT, kind STRING)")
		var stored int64
		for _, c := range []struct {
			name, table, user, body string
			headers                 []string
			chunked, grouped        bool
			status                  int
			rows                    int64
		}{
			{name: "an object", body: row, status: 200, rows: 1},
			{name: "the same again", body: row, status: 200, rows: 1},
			{name: "an array", body: "[\n" + row + ",\n" + row + "\n]\n", status: 200, rows: 2},
			{name: "an empty array", body: "[]", status: 200},
			{name: "indented", body: "{\n  \"id\": 2,\n  \"kind\": {\"a\": [1]}\n}", headers: []string{contentType, "Application/JSON; charset=utf-8"}, status: 200, rows: 1},
			{name: "lines", body: row + "\n" + row + "\n", headers: []string{contentType, "application/x-ndjson"}, status: 200, rows: 2},
			{name: "chunks", body: row, chunked: true, grouped: true, status: 200, rows: 1},
			{name: "a root", body: `{"data": [` + row + `]}`, headers: []string{"json_root", "$.data"}, status: 200, rows: 1},
			{name: "CSV", body: "1\ta\n", headers: []string{contentType, "text/csv", "format", "csv"}, status: 200, rows: 1},
			{name: "a key", body: row, headers: []string{key, `"k"`}, grouped: true, status: 200, rows: 1},
			{name: "its repeat", body: row, headers: []string{key, `"k"`}, grouped: true, status: 200},
			{name: "its reuse", body: `{"id": 2}`, headers: []string{key, `"k"`}, status: 409},
			{name: "an empty key", body: row, headers: []string{key, ""}, status: 400},
			{name: "two phases", body: row, headers: []string{"two_phase_commit", "true"}, status: 400},
			{name: "a bad value", body: `[` + row + `, {"id": "x"}]`, status: 400},
			{name: "a cut array", body: `[` + row, status: 400},
			{name: "no object", body: `[1]`, status: 400},
			{name: "a key that exists", table: "keyed", body: row, status: 409},
			{name: "no table", table: "none", body: row, status: 404},
			{name: "a view", table: "v", body: row, status: 404},
			{name: "too large", body: strings.Repeat(row, 50_000), status: 413},
			{name: "too large, in chunks", body: strings.Repeat(row, 50_000), chunked: true, status: 413},
			{name: "an unknown format", body: row, headers: []string{"format", "xml"}, status: 415},
			{name: "a stranger", user: "nobody", body: row, status: 401},
			{name: "a reader", user: "reader", body: row, status: 403},
			{name: "a web page", body: row, headers: []string{"Origin", "http://example.com"}, status: 403},
			{name: "a form without Origin", body: row, headers: []string{contentType, "text/plain; json=json"}, status: 415},
		} {
			table, user, body := node, "root", io.Reader(strings.NewReader(c.body))
			if c.table != "" {
				table = c.table
			}
			if c.user != "" {
				user = c.user
			}
			if c.chunked {
				body = io.MultiReader(body)
			}
			r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, fmt.Sprintf("http://127.0.0.1:%d/api/db/%s/_stream_load", port, table), body)
			if err != nil {
				t.Fatal(err)
			}
			r.SetBasicAuth(user, "")
			r.Header.Set(contentType, "application/json")
			for i := 0; i < len(c.headers); i += 2 {
				r.Header.Set(c.headers[i], c.headers[i+1])
			}
			resp, err := client.Do(r)
			if err != nil {
				t.Fatalf("%s, %s: %v", node, c.name, err)
			}
			var got struct {
				Message     string
				GroupCommit bool
			}
			err = json.NewDecoder(resp.Body).Decode(&got)
			resp.Body.Close()
			if err != nil || resp.StatusCode != c.status || c.status == 200 && got.GroupCommit != c.grouped {
				t.Errorf("%s, %s: status %d, %+v, %v", node, c.name, resp.StatusCode, got, err)
			}
			stored += c.rows
			if n := s.value("SELECT count(*) FROM " + node); n != fmt.Sprint(stored) {
				t.Fatalf("%s, %s: %s rows, want %d", node, c.name, n, stored)
			}
		}
	}
}
