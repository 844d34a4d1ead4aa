package testcluster

import (
	"bufio"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/be"
	"dorisgo/be/ingest"
	"dorisgo/fe"
	"dorisgo/fe/exec"
	"dorisgo/fe/page"
)

// visitor uses the web page of a frontend as its script does.
type visitor struct {
	t           *testing.T
	url, Ticket string
}

func (v visitor) ask(path, body string, headers ...string) *http.Response {
	v.t.Helper()
	r, _ := http.NewRequestWithContext(v.t.Context(), "POST", v.url+path, strings.NewReader(body))
	if body == "" {
		r.Method = "GET"
	}
	r.Header.Set("Authorization", "Bearer "+v.Ticket)
	for h := range strings.Lines(strings.Join(headers, "\n")) {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Set(name, strings.TrimSpace(value))
	}
	r.Host = cmp.Or(r.Header.Get("Host"), r.Host)
	reply, err := (&http.Client{Timeout: time.Minute}).Do(r)
	if err != nil {
		v.t.Fatal(err)
	}
	v.t.Cleanup(func() { reply.Body.Close() })
	return reply
}

func (v visitor) as(user, password string) visitor {
	v.t.Helper()
	if err := json.NewDecoder(v.ask("/ui/sign-in", fmt.Sprintf(`{"user":%q,"password":%q}`, user, password)).Body).Decode(&v); err != nil {
		v.t.Fatal(err)
	}
	return v
}

// await is the first event of a feed that has a text.
func (v visitor) await(feed, text string) (event string) {
	v.t.Helper()
	body := v.ask("/ui/events?feed="+feed, "").Body
	defer body.Close()
	for lines := bufio.NewScanner(body); lines.Scan(); {
		if event = cmp.Or(lines.Text(), event); strings.Contains(event, text) {
			return event
		}
	}
	v.t.Fatalf("feed %s lacks %s: %s", feed, text, event)
	return ""
}

// refusals is an audit log of the statements that failed.
type refusals struct{ sync.Map }

func (r *refusals) Statement(e *exec.AuditEntry) {
	if e.Err != nil {
		r.Store(e.User+"@"+e.RemoteHost, string(e.Statement))
	}
}

// rootUntil is the header with a ticket of root, as a frontend would have made it.
func rootUntil(c *Cluster, d time.Duration) string {
	self, claim := c.pools[0].Self(), fmt.Sprintf("%x.%d.", "root", time.Now().Add(d).Unix())
	return fmt.Sprintf("Authorization: Bearer %s%x", claim, self.Sign([]byte("ticket "+claim+" "+self.Identity().Cluster+"  ")))
}

func TestPage(t *testing.T) {
	t.Parallel()
	var log refusals
	c := startWith(t, Options{Frontends: 3, Backends: 1, TuneFrontend: func(c *fe.Config) { c.Audit = &log }, TuneBackend: func(c *be.Config) { c.LoadRecords = 2 }})
	visit := func(frontend int) visitor {
		server := httptest.NewServer(locally(c.FEs[frontend].Node.Page()))
		t.Cleanup(server.Close)
		return visitor{t: t, url: server.URL}
	}
	s := connect(t, c, 0)
	s.exec("CREATE DATABASE d")
	s.exec("SET group_commit = async_mode")
	remember := c.BEs[0].Node.History.Add
	for table, rows := range map[string]string{"hers": "(1), (2)", "hidden": "(1), (2), (3), (4), (5)"} {
		s.exec("CREATE TABLE d." + table + ` (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES ("group_commit_interval_ms" = "600000")`)
		s.exec("INSERT INTO d." + table + " VALUES " + rows)
		remember(&ingest.Result{DB: "d", Table: table, Status: "Fail"})
		remember(&ingest.Result{DB: "d", Table: table, Status: "Success"})
	}
	s.exec("CREATE USER ann IDENTIFIED BY 'secret'")
	s.exec("CREATE USER bob")
	s.exec("GRANT LOAD_PRIV ON d.hers TO ann")
	nobody := visit(1)
	root, bob, ann := nobody.as("root", ""), nobody.as("bob", ""), visit(2).as("ann", "secret")
	ann.url = nobody.url // a ticket is good at every frontend

	for _, feed := range []string{"activity", "tables", "relations", "transactions", "errors"} {
		root.await(feed, "hidden")
		if event := ann.await(feed, "hers"); strings.Contains(event, "hidden") {
			t.Errorf("ann sees %s", event)
		}
	}
	ann.await("activity", `"async":true,"loads":1,"rows":2`)
	root.await("activity", `"d.hidden":[`)
	if event := ann.await("activity", `"d.hers":[`); !strings.Contains(event, `"loads":1,"failed":0,"rows":2`) || strings.Count(event, "p50") != 1 {
		t.Errorf("ann's curves are not those of her one load: %s", event)
	}
	ann.await("cluster", `"denied":true`)
	root.await("cluster", `"leads":true`)
	root.await("statements", `"items":[]`)
	bob.await("databases", `"items":[]`)

	const query = `{"sql":"SHOW CREATE TABLE d.hidden"}`
	forged := "Authorization: Bearer " + hex.EncodeToString([]byte("root")) + bob.Ticket[strings.Index(bob.Ticket, "."):]
	for _, tt := range []struct {
		who                      visitor
		path, body, header, want string
	}{
		{root, "/ui/sql", query, "", "200 OK.*BUCKETS"},
		{ann, "/ui/sql", query, "", "200 OK.*denied to user 'ann'@'127.0.0.1'"},
		{ann, "/ui/columns?db=d&table=hers", "", "", `200 OK.*[{"name":"id","type":"int"}]`},
		{ann, "/ui/columns?db=d&table=hidden", "", "", "400.*denied to user 'ann'"},
		{ann, "/ui/columns?db=d&table=none", "", "", "400.*denied to user 'ann'"},
		{root, "/ui/columns?db=d&file=new+(1).csv", "", "", `200 OK.*{"columns":null,"table":"new_1"}`},
		{nobody, "/ui/sql", query, "", "401"},
		{nobody, "/ui/events?feed=tables", "", "", "401"},
		{nobody, "/ui/sql", query, rootUntil(c, time.Hour), "200"},
		{nobody, "/ui/sql", query, rootUntil(c, 0), "401"},
		{nobody, "/ui/sql", query, forged, "401"},
		{nobody, "/ui/sql", query, "Authorization: Bearer " + strings.Replace(root.Ticket, ".", ".9", 1), "401"},
		{nobody, "/ui/sql", query, "Authorization: Basic cm9vdDo=", "401"},
		{root, "/ui/sql", query, "Sec-Fetch-Site: same-site", "403"},
		{root, "/ui/events?feed=none", "", "", "400"},
		{nobody, "/ui/sign-in", `{"user":"ann"}`, "", "401.*wrong user or password"},
		{nobody, "/ui/sign-in", `{"user":"eve"}`, "", "401.*wrong user or password"},
		{nobody, "/ui/sign-in", `{"user":"root"}`, "Host: rebound.example\nAccept-Language: en", "401.*IP address"},
		{nobody, "/ui/sign-in", `{"user":"root"}` + strings.Repeat(" ", 5000), "", "400.*4 KB"},
		{nobody, "/", "", "", "200 OK.*doctype"},
	} {
		reply := tt.who.ask(tt.path, tt.body, cmp.Or(tt.header, "Accept: */*"))
		body, _ := io.ReadAll(reply.Body)
		status, text, _ := strings.Cut(tt.want, ".*")
		if !strings.HasPrefix(reply.Status, status) || !strings.Contains(string(body), text) || reply.Header.Get("Content-Security-Policy") == "" {
			t.Errorf("%s %.40s with %q: %s %.200s, want %s", tt.path, tt.body, tt.header, reply.Status, body, tt.want)
		}
	}
	if stmt, _ := log.Load("ann@127.0.0.1"); stmt != "SHOW CREATE TABLE d.hidden" {
		t.Errorf("the audit log has %v of ann", stmt)
	}

	const cheap = "/ui/events?feed=transactions"
	streams := []*http.Response{ann.ask(cheap, ""), bob.ask(cheap, "")}
	for n := 0; bob.ask(cheap, "").StatusCode != 429; n++ {
		if n > 16 {
			t.Fatal("a user has any number of streams")
		}
	}
	root.await("transactions", "hers")
	s.exec("SET PASSWORD FOR ann = PASSWORD('other')")
	s.exec("DROP USER bob")
	for i, v := range []visitor{ann, bob} {
		if !poll(t, time.Minute, func() bool { return v.ask("/ui/sql", query).StatusCode == 401 }) {
			t.Fatalf("ticket %d is still good", i)
		}
		if _, err := io.Copy(io.Discard, streams[i].Body); err != nil {
			t.Errorf("stream %d does not end: %v", i, err)
		}
	}
}

func TestLogOutVoidsATicketEverywhere(t *testing.T) {
	t.Parallel()
	c := startWith(t, Options{Frontends: 3, Backends: 1})
	connect(t, c, 0).exec("CREATE USER ann IDENTIFIED BY 'secret'")
	var urls []string
	for _, frontend := range c.FEs {
		server := httptest.NewServer(locally(frontend.Node.Page()))
		t.Cleanup(server.Close)
		urls = append(urls, server.URL)
	}
	check := func(v visitor, what string, want int) {
		t.Helper()
		for _, url := range urls {
			v.url = url
			if got := v.ask("/ui/sql", `{"sql":"SHOW DATABASES"}`).StatusCode; got != want {
				t.Errorf("%s gets %d, want %d", what, got, want)
			}
		}
	}
	elsewhere := visitor{t: t, url: urls[0]}.as("ann", "secret")
	time.Sleep(time.Second) // logins of the same second are one
	for _, url := range urls {
		ann := visitor{t: t, url: url}.as("ann", "secret")
		check(ann, "a new login", http.StatusOK)
		stream := ann.ask("/ui/events?feed=databases", "")
		if reply := ann.ask("/ui/sign-out", "{}"); reply.StatusCode != http.StatusOK {
			t.Fatalf("Log out gets %s", reply.Status)
		}
		check(ann, "a login that has ended", http.StatusUnauthorized)
		if _, err := io.Copy(io.Discard, stream.Body); err != nil {
			t.Errorf("the stream does not end: %v", err)
		}
	}
	check(elsewhere, "the user's other login", http.StatusOK)
}

// TestANewPageHasADeadBackendsPast: nobody has logged in before the backend dies.
func TestANewPageHasADeadBackendsPast(t *testing.T) {
	t.Parallel()
	c := startForFaults(t, 1, 2)
	s := connect(t, c, 0)
	created(s, "d", "k INT", `DISTRIBUTED BY HASH(k) BUCKETS 1`)
	s.exec("INSERT INTO t VALUES (1), (2), (3)")
	time.Sleep(time.Second) // backends report whole seconds
	handler := c.FEs[0].Node.Page()
	for range 5 { // on a busy machine, a round may give up on a backend
		handler.(*page.Page).Record(t.Context())
	}
	c.KillBackend(0)
	c.KillBackend(1)
	server := httptest.NewServer(locally(handler))
	t.Cleanup(server.Close)
	if event := (visitor{t: t, url: server.URL}).as("root", "").await("activity", "does not answer"); !strings.Contains(event, `"loads":1,"failed":0,"rows":3`) {
		t.Errorf("the curves lack the load: %.300s", event)
	}
}

// TestDorisDashboardFindsItsSeries has the names and labels that "Doris Overview" asks for.
func TestDorisDashboardFindsItsSeries(t *testing.T) {
	c := start(t, 1, 1)
	s := connect(t, c, 0)
	s.exec("CREATE DATABASE d")
	s.exec("CREATE TABLE d.t (id INT) DISTRIBUTED BY HASH(id) BUCKETS 2")
	s.refused("SELECT * FROM d.nothing", "nothing")
	w := httptest.NewRecorder()
	for _, h := range []http.Handler{c.FEs[0].Node.Metrics(true), c.BEs[0].Node.Metrics.Handler()} {
		h.ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	}
	want := []string{
		`node_info{state="",type="is_master"} 1`, `doris_fe_request_total `, `doris_fe_query_total `, `doris_fe_query_err 1`, `doris_fe_connection_total 1`,
		`doris_fe_query_latency_ms{quantile="0.99"}`, `doris_fe_editlog_write_latency_ms{quantile="0.99"}`, `doris_fe_max_journal_id `,
		`doris_fe_image_push{type="success"}`, `doris_fe_txn_status{type="precommitted"} 0`, `doris_fe_scheduled_tablet_num 0`,
		`doris_fe_tablet_num{backend="127.0.0.1:9050"} 2`, `doris_fe_tablet_max_compaction_score{`, `doris_fe_max_tablet_compaction_score `,
		`doris_be_disks_state{`, `doris_be_disks_local_used_capacity{`, `doris_be_disks_total_capacity{`, `doris_be_disks_avail_capacity{`,
		`doris_be_compaction_bytes_total{type="cumulative"}`, `doris_be_engine_requests_total{status="total",type="cumulative_compaction"}`,
	}
	if runtime.GOOS == "linux" {
		want = append(want, `doris_be_cpu{device="cpu",mode="idle"}`, `doris_be_memory_allocated_bytes `, `doris_be_process_thread_num `,
			`doris_be_process_fd_num_used `, `doris_be_process_fd_num_limit_soft `, `doris_be_network_send_bytes{`, `doris_be_network_receive_bytes{`)
	}
	for _, series := range want {
		if !strings.Contains(w.Body.String(), "\n"+series) {
			t.Errorf("no node exports %s", series)
		}
	}
}
