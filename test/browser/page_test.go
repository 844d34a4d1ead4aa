package browsertest

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	dp "github.com/chromedp/chromedp"
)

// markup has to arrive as text.
const markup = "<img src=x onerror=alert>"

func TestPage(t *testing.T) {
	c := startCluster(t)
	c.exec("CREATE DATABASE shop")
	for table, interval := range map[string]int{"clicks": 5000, "orders": 900, "refunds": 10000} {
		c.exec(fmt.Sprintf(`CREATE TABLE shop.%s (id INT NOT NULL, city VARCHAR(20), amount DECIMAL(9, 2)) DISTRIBUTED BY HASH(id) BUCKETS 2
			PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "%d", "group_commit_data_bytes" = "524288")`, table, interval))
	}
	c.exec("CREATE USER ann IDENTIFIED BY 'secret'; GRANT SELECT_PRIV, LOAD_PRIV ON shop.clicks TO ann")
	b := open(t, c.follower.URL)

	b.keys("#user", "root\twrong\r")
	b.see("Access denied")
	b.shoot("sign-in")
	b.keys("#password", "\b\r")
	b.see("Backends up 3 of 3 .* No loads in the last")
	b.shoot("idle")

	keepLoading(c)
	watchQueues(b)
	runQueries(c, b)
	killStatement(c, b)
	errorURL := readErrorRows(c, b)
	importThroughObserver(b)
	watchJob(c, b)

	b.view("overview")
	b.see(`Loads and commits per second [1-9].* Rows per second [1-9].* Load latency [\d.]+ m?s.* Delay until visible [\d.]+ m?s`)
	b.until(`[...document.querySelectorAll('.plot .curve.accent')].filter(c => c.getBBox().height > 0).length === 4`)
	b.shoot("overview")
	findMetrics(c)

	b.press("[data-do=logOut]")
	seeLess(c, b, errorURL)

	b.keys("#user", "root\r")
	b.view("overview")
	check(t, c.backends[2].Process.Kill())
	b.see(`Backend 127\S+ does not answer. Start it.* Backends up 2 of 3`)
	b.shoot("backend-down")

	b.view("tables")
	check(t, c.follower.Process.Signal(os.Interrupt))
	b.see("Offline.* The frontend does not answer")
	b.until("trouble.querySelector('a')?.href === %q", c.leader.URL+"/#tables")
	b.shoot("offline")
}

func keepLoading(c *cluster) {
	ctx := c.t.Context()
	var wg sync.WaitGroup
	c.t.Cleanup(wg.Wait)
	// Errors show on the page, and are due once a backend is killed.
	repeat := func(load func(i int)) {
		wg.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				load(i)
				time.Sleep(40 * time.Millisecond)
			}
		})
	}
	repeat(func(i int) {
		c.load(ctx, "clicks", strings.Repeat(fmt.Sprintf("%d,Oslo,1.50\n", i), 100+i%150), "group_commit:async_mode")
	})
	for range 4 {
		repeat(func(int) {
			c.db.ExecContext(ctx, "SET group_commit = sync_mode; INSERT INTO shop.orders VALUES (1, 'Lima', 20); SET group_commit = off_mode")
		})
	}
}

func watchQueues(b *browser) {
	b.view("tables")
	const loads = `parseInt(document.querySelector('[data-label=Loads]')?.innerText)`
	b.see(`shop.clicks on backend \d+ [\d.]+ KB of 512 KB async`)
	b.until(`(before => (window.loads = %s) > before)(window.loads)`, loads) // it fills
	b.until(`(before => (window.loads = %s) < before)(window.loads)`, loads) // the next group
	b.until(`[...document.querySelectorAll('[data-label=Waiters]')].some(e => e.innerText > 0)`)
	b.see(`All tables.* shop.clicks [1-9]`)
	b.shoot("tables")
	b.keys("#filter", "refu")
	b.see("No group is open.* shop.refunds")
	b.keys("#filter", "\b")
	b.press("[data-do=browse]")
	b.see("100 rows .* Oslo")
}

func runQueries(c *cluster, b *browser) {
	c.exec("INSERT INTO shop.refunds VALUES (1, 'Oslo', 12.5), (2, 'Oslo', 30), (3, 'Lima', 8), (4, NULL, 5.25)")
	b.query("USE shop; SELECT '" + markup + "' AS x; SELECT a.id FROM clicks a, refunds b, refunds c, refunds d, refunds e LIMIT 10001")
	b.see("x " + markup + " 10,000 rows, the rest is cut off.* These are the first 1,000")
	b.query("SELECT city, COUNT(*) AS refunds,\n       SUM(amount) AS total\nFROM refunds\nGROUP BY city ORDER BY total DESC")
	b.see("city refunds total Oslo 2 42.50 Lima 1 8.00 NULL 1 5.25")
	b.shoot("query")
	b.press("#explain")
	b.see("Plan .*refunds")
	b.shoot("explain")
	b.query("INSERT INTO refunds VALUES (5, 'Rome', 1);\nSELECT town FROM refunds")
	b.see(`Error \d+ Unknown column 'town'.* statement 2 of 2.* OK, 1 row affected`)
	b.shoot("query-error")

	b.query("SELECT SLEEP(601)")
	b.view("activity")
	b.see(`SLEEP\(601\)`)
	b.view("sql")
	b.press("#stop")
	b.see("Stopped")
	b.view("activity")
	b.until("!document.querySelector('[data-do=askKill][data-sql*=SLEEP]')")
}

func killStatement(c *cluster, b *browser) {
	var victim sync.WaitGroup
	victim.Go(func() { c.db.ExecContext(c.t.Context(), "SELECT SLEEP(600)") })
	c.t.Cleanup(victim.Wait)
	check(c.t, c.load(c.t.Context(), "refunds", "6,Rome,2\n", "label:checkpoint-17", "two_phase_commit:true"))
	b.see(`Action SELECT SLEEP\(600\) root \S+ – \d+ s.* checkpoint-17 shop.refunds precommitted.* Write-ahead logs.* shop.clicks`)
	b.shoot("activity")
	_, err := c.db.ExecContext(c.t.Context(), "SELECT /*+ SET_VAR(long_query_time = 0) */ count(DISTINCT md5(number)) FROM numbers('number' = '500000')")
	check(c.t, err)
	b.press("[data-do=askKill][data-sql*=SLEEP]")
	b.see("Kill this statement")
	b.shoot("kill")
	b.press("[data-do=kill]")
	b.until("!document.querySelector('[data-do=askKill][data-sql*=SLEEP]')")
	b.see(`Slow queries.* SELECT SLEEP\(600\) .*root at`) // of the other frontend
	b.pick("cost", "cpu_ms")
	b.see(`Slow queries.* SELECT /\*\+ SET_VAR.* SELECT SLEEP\(600\)`)
	b.shoot("slow")
	b.press("[data-do=slowQuery][data-sql*='600']")
	b.choose("Open in SQL")
	b.until("location.hash === '#sql' && editor.value === 'SELECT SLEEP(600)'")
}

func readErrorRows(c *cluster, b *browser) (url string) {
	b.view("errors")
	check(c.t, c.load(c.t.Context(), "clicks", "1,Oslo,1\n2,Oslo\n", "label:clicks-monday", "max_filter_ratio:0.5"))
	check(c.t, c.load(c.t.Context(), "refunds", "7,Rome,1\nseven,Rome,1\n"+markup+"\n", "label:refunds-monday"))
	b.see("refunds-monday .* fail 2 of 3.* clicks-monday .* filtered 1 of 2")
	b.shoot("errors")
	b.press("[data-url*=refunds]")
	b.see("error rows.* seven,Rome,1 .*" + markup)
	b.shoot("error-rows")
	b.press("[data-do=close]")
	return run(b, dp.Evaluate[string]("document.querySelector('[data-url*=refunds]').dataset.url"))
}

func importThroughObserver(b *browser) {
	b.drop("visits.jsonl", `{"page": "/", "seconds": 3}`+"\n"+`{"page": "/shop", "seconds": 41}`+"\n")
	b.see("2 columns")
	b.choose("Create table and load")
	b.see("Loaded into the new table shop.visits .*Rows loaded 2")
	b.choose("Draw a chart")
	b.see("seconds by page / 3 /shop 41")
	b.shoot("bars")
}

// seeLess logs in a user who has one table, until the password changes.
func seeLess(c *cluster, b *browser, errorURL string) {
	b.keys("#user", "ann\tsecret\r")
	b.see("To see the nodes you need")
	b.view("activity")
	b.see("only your own statements.* only your own statements.* only the transactions of tables on which you have LOAD_PRIV")
	run(b, dp.Reload())
	for _, view := range []string{"overview", "tables", "logs", "activity", "errors", "import", "sql"} {
		b.view(view)
		b.neverSee("refunds")
		b.neverSee("orders")
	}
	b.drop("stock.csv", "id,name\n1,Amy\n")
	b.see("denied to user 'ann'")
	b.view("sql")
	b.query("SHOW LOAD WARNINGS ON '" + errorURL + "'")
	b.see("into a table that you may load")
	c.exec("SET PASSWORD FOR ann = PASSWORD('other')")
	b.see("Your session has ended")
}

// findMetrics looks on the nodes for each metric that the page's downloads read.
func findMetrics(c *cluster) {
	get := func(urls ...string) (all string) {
		for _, url := range urls {
			text, err := ask(c.t.Context(), "GET", url, "")
			check(c.t, err)
			all += text
		}
		return all
	}
	exported := get(c.leader.URL + "/metrics")
	for _, n := range c.backends {
		exported += get(n.URL + "/metrics")
	}
	read := regexp.MustCompile(`(\w+_\w+)\{job=`).FindAllStringSubmatch(get(c.follower.URL+"/monitoring/alerts.yml", c.follower.URL+"/monitoring/dashboard.json"), -1)
	if len(read) == 0 {
		c.t.Error("the downloads read no metric")
	}
	for _, m := range read {
		if !regexp.MustCompile(`\n` + m[1] + `[ {]`).MatchString(exported) {
			c.t.Errorf("no node exports %s", m[1])
		}
	}
}
