package browsertest

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"sync/atomic"
	"testing"

	dp "github.com/chromedp/chromedp"
)

// balancer speaks HTTPS, and gives each request to the next frontend. While it is failing, it refuses statements.
func balancer(c *cluster, failing *atomic.Bool) (url string) {
	var turn atomic.Int32
	proxy := &httputil.ReverseProxy{ErrorLog: log.New(io.Discard, "", 0), Rewrite: func(r *httputil.ProxyRequest) {
		r.SetXForwarded()
		r.Out.URL.Scheme, r.Out.URL.Host, _ = strings.Cut([]string{c.leader.URL, c.follower.URL}[turn.Add(1)%2], "://")
	}}
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if failing.Load() && r.URL.Path == "/ui/sql" {
			w.WriteHeader(http.StatusBadGateway)
			fmt.Fprint(w, "<html>Bad Gateway</html>")
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	c.t.Cleanup(s.Close)
	return s.URL
}

// TestBehindABalancer imports and pages on three backends.
func TestBehindABalancer(t *testing.T) {
	c := startCluster(t)
	c.exec(`CREATE USER ann IDENTIFIED BY 'secret'; CREATE DATABASE shop; GRANT ALL ON shop.* TO ann;
		CREATE TABLE shop.spread (time DATETIME(6), level VARCHAR(16), message VARCHAR(100)) DUPLICATE KEY(time)
		DISTRIBUTED BY HASH(message) BUCKETS 6 PROPERTIES ("replication_num" = "1")`)
	var failing atomic.Bool
	b := open(t, balancer(c, &failing))
	b.keys("#user", "ann\tsecret\r")
	b.see("No loads in the last")
	const lines = 900
	text := sheet("2025-03-04 12:00:00 ERROR first", lines-1, func(i int) string { return fmt.Sprintf("2025-03-04 12:%02d:00 INFO line %d", 1+i/70, i) })
	for table, button := range map[string]string{"spread": "Load into this table", "fresh": "Create table and load"} {
		b.drop(table+".log", text)
		b.see(table + ".log .* 3 columns")
		b.choose(button)
		b.choose("Open in Logs")
		b.until("document.querySelector('#log-found [data-do=browse]')?.dataset.sql.includes('`%s`')", table)
		b.found(" 900 lines .* 1 error")

		failing.Store(true)
		b.until("(document.querySelector('[data-do=moreLines]').click(), document.querySelector('#log-found [role=alert]'))")
		b.see("The frontend does not answer. A proxy gave the HTTP status 502. These are the newest")
		failing.Store(false)
		b.choose("More lines")
		scrollToTheEnd(b, lines)

		b.drop(table+".log", text)
		b.choose("Load into this table")
		b.see("No row was added")
	}
	b.view("sql")
	failing.Store(true)
	b.query("DELETE FROM shop.fresh WHERE true")
	b.see("status 502. A change may have been made all the same")
}

// TestEveryViewTellsOfAnOutage uses a frontend's own HTTPS.
func TestEveryViewTellsOfAnOutage(t *testing.T) {
	c := startCluster(t)
	c.exec(`CREATE USER ann IDENTIFIED BY 'secret'; CREATE DATABASE shop; GRANT SELECT_PRIV ON shop.* TO ann; CREATE TABLE shop.t (id INT)`)
	check(t, c.load(t.Context(), "t", "1\n", "columns:id, id = no_such_"+strings.Repeat("function_", 100)+"(1)"))
	b := open(t, strings.Replace(c.follower.URL, "http:", "https:", 1))
	b.keys("#user", "root\r")
	b.view("errors")
	b.see("shop.t .* forgets its loads when it starts")
	b.neverSee("errCode")
	b.neverSee("_ERROR]")
	b.until("(e => e.offsetHeight < 100 && e.scrollHeight > 100)(view.querySelector('.clamped'))")
	b.shoot("errors-clamped")

	b.view("overview")
	b.see("Backends up 3 of 3")
	b.until(`new MutationObserver(() => window.contradicted ||= /Reads and writes work.*Backends up\s*3 of 3.*does not answer/s.test(view.textContent)).observe(view, {subtree: true, childList: true, characterData: true}), true`)
	check(t, c.backends[0].Process.Kill())
	b.see("Backends up 2 of 3")
	b.until("!window.contradicted")
	b.view("errors")
	b.see(`Degraded.* Only 2 of 3 backends can be reached.* Backend \d+ does not answer, so the loads that it took are missing`)
	b.shoot("errors-degraded")

	check(t, c.backends[1].Process.Kill())
	tell := func(want string) {
		for _, view := range []string{"tables", "logs", "activity", "errors", "import", "sql"} {
			b.press(`nav a[href="#` + view + `"]`)
			b.until("document.querySelector('[aria-current=page]').hash === '#%s'", view)
			b.see(want)
		}
	}
	tell("Outage.* writes .* See the Overview")
	b.shoot("sql-outage")
	b.choose("Log out")
	b.keys("#user", "ann\tsecret\r")
	tell("Degraded.* Only 1 of 3 backends can be reached")
	check(t, c.backends[2].Process.Kill())
	tell("Outage.* no backend answers")
	b.view("errors")
	b.see("only the loads of tables on which you have LOAD_PRIV.* No load with errors can be shown")
	if text := run(b, dp.Evaluate[string]("document.body.innerText")); strings.Contains(text, "127.0.0.1") {
		t.Errorf("a user who may not list the nodes sees an address:\n%s", text)
	}
}
