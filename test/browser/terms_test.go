package browsertest

import (
	"fmt"
	"strings"
	"testing"

	dp "github.com/chromedp/chromedp"
)

// lines makes a table of shop whose lines are a millisecond apart. Each run has a number of lines and their document, the oldest first.
func (c *cluster) lines(table string, runs ...any) {
	c.t.Helper()
	c.exec("CREATE DATABASE IF NOT EXISTS shop; CREATE TABLE shop." + table + " (time DATETIME(3), message STRING, doc VARIANT) DUPLICATE KEY(time)")
	for i, before := 0, 0; i < len(runs); i += 2 {
		c.exec(fmt.Sprintf("INSERT INTO shop.%s SELECT milliseconds_add('2025-03-04', %d + number), concat('line ', %[2]d + number), %q FROM numbers('number' = '%d')", table, before, runs[i+1], runs[i]))
		before += runs[i].(int)
	}
}

func TestLevelsAreCounted(t *testing.T) {
	c, b := enter(t)
	for i, tt := range []struct {
		runs          []any
		counts, found string
	}{
		{[]any{100, `{"log":{"level":"error"}}`, 6, `{"level":"error"}`, 294, `{"level":"info"}`}, " 400 lines .* 106 errors", " 106 lines"},
		{[]any{70000, `{}`, 100, `{"level":"ERROR"}`, 300, `{}`}, " 70,400 lines .* 100 errors", " 100 lines"},
		{[]any{3, `{"level":50}`, 2, `{"level":40}`, 1, `{"Level":"Error"}`, 300, `{"level":30}`}, " 306 lines .* 4 errors 2 warnings", " 4 lines"},
		{[]any{2, `{"level":"E","severity_number":18}`, 5, `{"level":"\u001b[31merror\u001b[0m"}`, 300, `{"level":"info","severity":"error"}`}, " 307 lines .* 7 errors", " 7 lines"},
	} {
		table := fmt.Sprint("t", i)
		c.lines(table, tt.runs...)
		b.visit("db", "shop", "table", table, "range", "all")
		b.found(tt.counts)
		b.search("level:error -level:info", tt.found)
	}

	c.exec(`CREATE TABLE shop.fixed (time DATETIME, message STRING, log STRUCT<origin:STRUCT<line:INT, severity:INT>, level:STRING>);
		INSERT INTO shop.fixed VALUES ('2025-03-04', 'a', named_struct('origin', NULL, 'level', 'error')), ('2025-03-04', 'b', NULL)`)
	b.visit("db", "shop", "table", "fixed", "range", "all")
	b.found(" 2 lines .* 1 error")
	b.search("level:error", " 1 line ")

	// A field with more values than an answer has rows.
	c.exec(`INSERT INTO shop.t0 SELECT '2025-03-04', 'odd', json_object('level', number + 100) FROM numbers('number' = '11000')`)
	b.visit("db", "shop", "table", "t0", "range", "all")
	b.found(" 11,400 lines .* 106 errors")
}

func TestTermsFindWhatIsShown(t *testing.T) {
	c, b := enter(t)
	c.lines("app",
		1, `{"tags":["prod","eu"],"codes":[404,503],"host":{"name":"web2"},"kubernetes":{"pod_name":"cart-1"},"user":{"names":["Zoë"]}}`,
		2, `{"tags":["production","a,prod,b"],"codes":[200],"host":{"name":"web2-b"},"k8s.pod.name":"cart-2","service":{"name":"cart"}}`,
		4, `{"tags":"prod","host":"web2","delta":-1,"app":"pay"}`)
	c.exec(`INSERT INTO shop.app (time, message) VALUES ('2025-03-04', 'git push --force -> exit code -1'), ('2025-03-04', 'exit code 1'), ('2025-03-04', '- "GET /a" 404 NOT FOUND');
		CREATE TABLE shop.typed (time DATETIME, message STRING, tags ARRAY<STRING>, hostname STRING);
		INSERT INTO shop.typed VALUES ('2025-03-04', 'a', ['prod', 'eu'], 'web2'), ('2025-03-04', 'b', [], 'web3'), ('2025-03-04', 'c', NULL, NULL)`)
	_, err := ask(t.Context(), "POST", c.leader.URL+"/otlp/shop/v1/logs", `{"resourceLogs":[{"resource":{"attributes":[
		{"key":"host.name","value":{"stringValue":"web2"}},{"key":"k8s.pod.name","value":{"stringValue":"cart-1"}},{"key":"service.name","value":{"stringValue":"cart"}}]},
		"scopeLogs":[{"logRecords":[{"severityNumber":17},{"severityText":"Error"},{"severityText":"INFO"}]}]}]}`, "Content-Type:application/json", "group_commit:sync_mode")
	check(t, err)
	for _, tt := range []struct {
		table, words string
		lines        int
	}{
		{"app", "tags:prod", 5}, {"app", "-tags:prod", 5}, {"app", "tags:prod*", 7}, {"app", "tags:/^eu$/", 1},
		{"app", "codes:404", 1}, {"app", "codes:>=500", 1}, {"app", "user:ZOË", 1}, {"app", "user:names", 0},
		{"app", "host:web2", 5}, {"app", "pod:cart*", 3}, {"app", "service:cart OR service:pay", 6}, {"app", "delta:-1", 4},
		{"app", "-", 2}, {"app", "code -1", 1}, {"app", "code NOT 1", 0}, {"app", "git push --force -> exit code -1", 1},
		{"app", `tags:"'\) OR 1 --"`, 0},
		{"typed", "tags:eu host:web2", 1}, {"typed", "-tags:eu", 2},
		{"otel_logs", "level:error", 2}, {"otel_logs", "level:err* host:web2 pod:cart* service:cart", 2},
	} {
		b.visit("db", "shop", "table", tt.table, "range", "all", "words", tt.words)
		b.until("document.querySelector('#log-words').value === %q && document.querySelector('#log-found[aria-busy=false]')", tt.words)
		if got := run(b, dp.Evaluate[string]("document.querySelector('#log-found').innerText")); !strings.Contains("\n"+got, fmt.Sprintf("\n%d line", tt.lines)) {
			t.Errorf("%s in %s should find %d lines:\n%s", tt.words, tt.table, tt.lines, got)
		}
	}
	b.visit("db", "shop", "table", "app", "range", "all", "words", "host:web2 -line")
	b.found(`Lines with “web2” in doc\['host'\] or doc\['host'\]\['name'\], without “line”`)
	b.search(`- "GET /a" 404 NOT FOUND`, " 0 lines .* without “FOUND”")
	b.shoot("logs-reading")
	b.choose("Search the text as it is")
	b.found(" 1 line .* 404 NOT FOUND")

	b.pick("log-range", "between")
	entries := run(b, dp.Evaluate[int]("history.length"))
	b.keys("#log-from", "01022024")
	b.until("new URLSearchParams(location.hash).get('from').startsWith('2024-') && history.length === %d", entries+1)
}

func TestLongLines(t *testing.T) {
	c, b := enter(t)
	c.lines("app", 450, `{}`)
	c.exec(fmt.Sprintf(`INSERT INTO shop.app VALUES ('2025-03-04 00:00:00.100', '%s', '{}'), ('2025-03-04 00:00:00.300', 'second', '{"body":"%s"}')`,
		strings.Repeat("😀", 350000), strings.Repeat("x", 1400000)))
	b.visit("db", "shop", "table", "app", "range", "all")
	b.found(" 452 lines")
	scrollToTheEnd(b, 452)
	b.search("second", " 1 line ")
	b.press("[data-do=logLine]")
	b.see(`x… \(cut off: dorisgo sql shows the rest\)`)
	b.choose("Surrounding lines")
	b.until("document.querySelectorAll('[open] .log > div').length === 101")
}
