package browsertest

import (
	"encoding/json"
	"fmt"
	"net/url"
	"testing"
	"time"

	dp "github.com/chromedp/chromedp"
)

// podLines are what Fluent Bit sends from Kubernetes: 100 lines of each kind, newest first, and seven to a second.
func podLines(t *testing.T) (documents []string) {
	kinds := []struct{ pod, container, log string }{
		{"gateway-6f7c9d8b54-x2k9p", "nginx", `10.42.0.7 - - "GET /api/v2/cart/%d HTTP/1.1" 200 512 "-" "okhttp/4.12.0"`},
		{"gateway-6f7c9d8b54-x2k9p", "nginx", "upstream timeout after 30s, request %d answered with 504"},
		{"cart-7d5b8f6c49-m4tqz", "cart", "\x1b[32mINFO\x1b[0m cart %d \x1b[1msaved\x1b[0m to redis"},
		{"cart-7d5b8f6c49-r8wvn", "cart", "level=error msg=\"reserve failed\" order=%d err=context_deadline_exceeded"},
		{"payment-5c6d7e8f9a-h7j2l", "payment", "charge %d: java.lang.NullPointerException\n\tat com.shop.pay.Charge.run(Charge.java:88)"},
		{"payment-5c6d7e8f9a-h7j2l", "istio-proxy", "INFO dial 10.42.3.9:5432: connection refused, attempt %d before the deadline"},
	}
	now := time.Now().Truncate(time.Second)
	for i := range 100 * len(kinds) {
		k := kinds[i%len(kinds)]
		document, err := json.Marshal(map[string]any{
			"@timestamp": now.Add(-time.Duration(i/7*20) * time.Second), "log": fmt.Sprintf(k.log, 1000+i), "stream": "stdout",
			"kubernetes": map[string]any{
				"pod_name": k.pod, "container_name": k.container, "namespace_name": "shop", "host": fmt.Sprint("node-", i%len(kinds)/2),
				"labels": map[string]string{"app.kubernetes.io/version": "1.8.2"},
			},
		})
		check(t, err)
		documents = append(documents, string(document))
	}
	return documents
}

// found waits for the end of a search, and for text on the page.
func (b *browser) found(pattern string) {
	b.t.Helper()
	b.until("document.querySelector('#log-found[aria-busy=false]')")
	b.see(pattern)
}

func (b *browser) search(words, want string) {
	b.t.Helper()
	b.keys("#log-words", words+"\r")
	b.until("new URLSearchParams(location.hash).get('words') === %q", words)
	b.found(want)
}

// visit follows a link to a search. Names and values alternate.
func (b *browser) visit(pairs ...string) {
	b.t.Helper()
	query := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		query.Add(pairs[i], pairs[i+1])
	}
	run(b, dp.Evaluate[string](fmt.Sprintf("location.hash = %q", "logs?"+query.Encode())))
}

func TestKubernetesLogs(t *testing.T) {
	c, b := enter(t)
	c.exec("SET GLOBAL time_zone = 'Asia/Kolkata'")
	c.ship(podLines(t)...)
	b.view("logs")
	b.found("Time zone: Asia/Kolkata .* 600 lines .* cart-7d5b8f6c49-m4tqz cart INFO cart 1002 saved to redis")
	b.neverSee("\x1b")
	scrollToTheEnd(b, 600)
	searchParts(b)
	inspectPods(b)
	shareSearch(b)

	// The index of a table that release 0.5.0 has made takes color codes for parts of words.
	c.exec(`CREATE TABLE shop.old (time DATETIME, message STRING, INDEX words (message) USING INVERTED PROPERTIES ("parser" = "unicode")) DUPLICATE KEY(time);
		INSERT INTO shop.old SELECT time, message FROM shop.app; INSERT INTO shop.old VALUES (now(), concat(repeat('[', 20000), repeat(']', 20000)))`)
	b.visit("db", "shop", "table", "old", "words", `"INFO cart"`)
	b.found(" 100 lines .* INFO cart 1002 saved")
	b.search("32mINFO", " 0 lines")
	b.search("[[*", " 1 line ")
	b.press("[data-do=logLine]")
	b.until("(n => n > 40000 && n < 41000)(document.querySelector('[open] .values').textContent.length)")
}

// scrollToTheEnd expects each line once, although pages end among lines of one time.
func scrollToTheEnd(b *browser, lines int) {
	b.t.Helper()
	b.until("(scrollTo(0, document.body.scrollHeight), !document.querySelector('[data-do=moreLines]'))")
	b.until("(all => all.length === %[1]d && new Set(all).size === %[1]d)([...document.querySelectorAll('.log code')].map(e => e.textContent))", lines)
}

func searchParts(b *browser) {
	for _, tt := range []struct{ words, want, mark string }{
		{"INFO", " 200 lines", "INFO"},
		{`"1002 saved"`, " 1 line ", "1002 saved"},
		{"*32m*", " 0 lines", ""},
		{"timeout OR refused", " 200 lines", "timeout"},
		{"attempt AND timeout OR refused", " 100 lines", "refused"},
		{"OR", " 0 lines", ""},
		{"NullPointer*", " 100 lines", "NullPointer"},
		{"Pointer*", " 0 lines", ""},
		{"*pointerEx*on -charge OR 1004", " 1 line ", "1004"},
		{`/WITH 5\d\d$/`, " 100 lines", "with 504"},
		{"-/^[a-z]/", " 100 lines", ""},
		{"/api/v2/", " 100 lines", "/api/v2/"},
		{"/(a/", "missing closing", ""},
		{`*');\%_* OR /'\\/ OR "*` + markup + `"`, " 0 lines", ""},
		{"exceeded", `No line has these as whole words. These lines match \*exceeded\*. 100 lines`, "exceeded"},
		{"deadline", "More lines have these words inside longer ones.* 100 lines", "deadline"},
	} {
		b.search(tt.words, tt.want)
		b.until("%[1]q === '' || [...document.querySelectorAll('mark')].some(e => e.textContent === %[1]q)", tt.mark)
	}
	b.shoot("logs-whole-words")
	b.choose("Search parts of words")
	b.found(" 200 lines .*context_deadline_exceeded")
}

func inspectPods(b *browser) {
	b.search("*deadline* OR timeout OR INFO", " 400 lines")
	b.press(`[data-do=showField][data-field*=container_name]`)
	b.press(`[data-do=showField][data-field*=host]`)
	b.see("cart-7d5b8f6c49-r8wvn node-1 level=error")
	b.shoot("logs-pods")
	b.press("[data-do=topValues][data-field*=container_name]")
	b.see("Top values .* cart 200 50.0 % =≠ istio-proxy 100 25.0 % =≠ nginx 100 25.0 %")
	b.shoot("logs-top-values")
	b.press(`[open] [data-sign="≠"][data-value=cart]`)
	b.found(" 200 lines")

	b.search("1301", " 1 line ")
	b.press("[data-do=logLine]")
	b.choose("Surrounding lines")
	b.see("Surrounding lines gateway-6f7c9d8b54-x2k9p · nginx .*cart/1312 .* request 1301 .*cart/1294 ")
	b.until(`(all => all.length === 101 && all.every(e => /GET|upstream/.test(e.textContent)) && all[50].ariaCurrent === 'true' &&
		all.filter(e => e.textContent.includes('request 1301')).length === 1)([...document.querySelectorAll('[open] .log > div')])`)
	b.choose("From all sources")
	b.see("From this source only .* charge 1304")
	b.shoot("logs-surrounding")
	b.press("[open] [aria-current=true] button")
	b.see("Line Surrounding lines .* request 1301")
	b.press("[data-do=close]")
}

func shareSearch(b *browser) {
	const filtered = `doc\['kubernetes'\]\['container_name'\] ≠ cart.*`
	run(b, dp.Reload())
	b.found(filtered + " 1 line .* gateway-6f7c9d8b54-x2k9p node-0 upstream")
	run(b, dp.Evaluate[bool]("history.back(), true"))
	b.found(filtered + " 200 lines")
	b.press("[data-do=zoom]")
	b.found(`From To .* \d lines? `)
	before := run(b, dp.Evaluate[string]("document.querySelector('.log').textContent"))
	run(b, dp.Reload())
	b.until("document.querySelector('.log')?.textContent === %q", before)

	for _, tt := range []struct{ table, field, sign, want string }{
		{markup, "message", "=", "There is no table shop." + markup},
		{"app", "message", "= '' OR true OR '' =", "must compare with one of"},
		{"app", "doc['a'] OR true OR doc['b']", "=", "has no field"},
		{"app", "message", "=", " 0 lines"},
	} {
		b.visit("db", "shop", "table", tt.table, "field", tt.field, "sign", tt.sign, "value", "' OR '?&#' != '", "show", markup, "range", "1; DROP TABLE app", "column", "`")
		b.found(tt.want)
	}
}

func TestOneTimeZone(t *testing.T) {
	c, b := enter(t)
	c.exec("CREATE DATABASE shop; SET GLOBAL time_zone = '+05:30'")
	// The answer is an error, and no table is made.
	ask(t.Context(), "POST", c.leader.URL+"/write?db=shop", "cpu,host=a")
	b.see("Loads and commits per second")
	b.view("errors")
	b.see(`Time zone: \+05:30 .* shop.cpu`)
	b.until(`(shown => Math.abs(Date.parse(shown.replace(',', ' ' + new Date(Date.now() + 198e5).getUTCFullYear()) + ' +0530') - Date.now()) < 6e5)(
		document.querySelector('[data-label=Finished] .lines').firstChild.data)`)

	// Pages of lines end within the hour that the clocks repeat.
	c.exec("SET GLOBAL time_zone = 'Europe/Berlin'")
	var documents []string
	for i := range 450 {
		documents = append(documents, fmt.Sprintf(`{"@timestamp":%d,"MESSAGE":"line %d"}`, time.Date(2025, 10, 26, 0, 0, 16*i, 0, time.UTC).UnixMilli(), i))
	}
	c.ship(documents...)
	c.exec("CREATE TABLE shop.local (time DATETIME, message STRING) DUPLICATE KEY(time); INSERT INTO shop.local SELECT CAST(time AS STRING), message FROM shop.app")
	for _, table := range []string{"app", "local"} {
		b.visit("db", "shop", "table", table, "range", "all")
		b.until("document.querySelector('[data-do=browse]')?.dataset.sql.includes('`%s`')", table)
		b.see("The bars of the repeated hour count both")
		scrollToTheEnd(b, len(documents))
	}
	b.see("Time zone: Europe/Berlin")
}
