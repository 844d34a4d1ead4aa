package behttp

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/be/write"
	"dorisgo/load/loadtest"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// load sends a whole load over the connection and returns its answer, and whether the connection ends.
func (w *wire) load(body string, headers []string) (answer string, ends bool) {
	w.t.Helper()
	w.send(fmt.Sprintf("PUT %s HTTP/1.1\r\nHost: x\r\n%sContent-Length: %d\r\n\r\n%s", t3Path, strings.Join(headers, ""), len(body), body))
	res, err := http.ReadResponse(w.r, nil)
	if err != nil {
		w.t.Fatal(err)
	}
	text, err := io.ReadAll(res.Body)
	if err != nil || !json.Valid(text) {
		w.t.Fatalf("%s: %v", text, err)
	}
	return fmt.Sprintln(res.StatusCode, string(text)), res.Close
}

// varying is what differs between the answers to equal loads.
var varying = regexp.MustCompile(`(Ms|TxnId)": -?\d+|[0-9a-f]{8}-[-0-9a-f]{27}|__shard_\d+|[0-9a-f]{16}_[0-9a-f]{16}`)

// A connection that has loaded anything before answers as a new one does, whatever has changed since.
func TestAKeptSetupChangesNoAnswer(t *testing.T) {
	r := newRig(t)
	var table *meta.Table
	var zone *time.Location
	var keepsBad bool
	rejected := meta.NewRejected()
	rejected.Name = "t3" + meta.RejectedSuffix
	r.f.plan = func(p *write.Plan) {
		if p.Table, p.Location = table, zone; keepsBad {
			p.Rejected = rejected
		}
	}
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	choices := [][]string{
		{rootLogin, rootLogin, rootLogin, "Authorization: Basic cm9vdDp4\r\n"},
		{"group_commit: async_mode\r\n", "group_commit: sync_mode\r\n", ""},
		{"format: json\r\n", "format: json\r\n", "format: json\r\nstrip_outer_array: true\r\n", "column_separator: ,\r\n"},
		{"", "", "columns: id,at,s\r\n", "columns: id,s,at\r\n", "columns: id,s='k'\r\n", "jsonpaths: [\"$.id\",\"$.at\"]\r\n"},
		{"", "strict_mode: true\r\n", "max_filter_ratio: 1\r\n", "timezone: +03:00\r\n", "formats: csv\r\n", "timeout: 100\r\n"},
		{"", "", "label: a\r\n", "label: b\r\n", "label:\r\n", "label: not one\r\n"},
		{"", "comment: a\r\n", "comment: b\r\n"},
		{"", "group_commit_token: a\r\n", "group_commit_token: b\r\n", "group_commit_token: b\r\ngroup_commit_token_number: 2\r\n", "group_commit_token:\r\n"},
	}
	headers := make([]string, len(choices))
	changes := []func(){
		func() {
			table = loadtest.Table(t, pick("id INT NOT NULL, s STRING, at DATETIME", "id INT, at DATETIME, s VARCHAR(3)", `id INT, s STRING, at DATETIME, n INT DEFAULT "7"`))
			table.Props, table.Partitions = r.f.tables["db.t3"].Props, r.f.tables["db.t3"].Partitions
		},
		func() { zone = []*time.Location{nil, time.FixedZone("east", 7200)}[random.IntN(2)] },
		func() { keepsBad = random.IntN(3) == 0 },
		func() { r.limits.StringLimit = []int{4, 100}[random.IntN(2)] },
		func() { r.limits.MaxTimeout = []time.Duration{time.Minute, time.Hour, time.Hour}[random.IntN(3)] },
	}
	for i := range choices {
		changes = append(changes, func() { headers[i] = pick(choices[i]...) })
	}
	for _, change := range changes {
		change()
	}
	var token txn.Token
	r.f.sawToken = func(t write.Token) { token = t.WithSum() }
	send := func(w *wire, body string) (seen string, ends bool) {
		clear(r.f.labels)
		token = txn.Token{}
		answer, ends := w.load(body, headers)
		stored := slices.DeleteFunc(r.f.taken(), func(row string) bool { return strings.Contains(row, "127.0.0.1") }) // bad rows name their client
		return fmt.Sprintln(varying.ReplaceAllString(answer, ""), stored, token), ends
	}
	kept, stored := r.dial(), 0
	for i := range 600 {
		changes[random.IntN(len(changes))]()
		body := pick(`{"id":1,"s":"ab","at":"2024-01-02 03:04:05Z"}`, `{"at":"x","id":2,"s":"a\nlong one"}`, `{"id":3,"ss":"a"}`, `[{"id":4}]`, "5,ab,2024-01-02\n")
		fresh := r.dial()
		want, _ := send(fresh, body)
		fresh.c.Close()
		got, ends := send(kept, body)
		if got != want {
			t.Fatalf("load %d of %s with %q:\n%s\nwant\n%s", i, body, headers, got, want)
		}
		if strings.Contains(got, ingest.StatusSuccess) {
			stored++
		}
		if ends {
			kept = r.dial()
		}
	}
	if stored < 50 {
		t.Errorf("only %d loads were stored", stored)
	}
}
