package browsertest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	dp "github.com/chromedp/chromedp"

	"dorisgo/test/nodes"
)

// numbered waits until the lines within an element end with the numbers from first on, by a step.
func (b *browser) numbered(within string, lines, first, step int) {
	b.t.Helper()
	b.until(`(all => all.length === %d && all.every((e, i) => e.textContent.endsWith(' ' + (%d + i * %d))))([...document.querySelectorAll('%s .log code')])`, lines, first, step, within)
}

func TestIncident(t *testing.T) {
	c := &cluster{t: t, leader: nodes.StartStandalone(t, "data", "tablet_flush_rowsets=3", "compaction_min_files=2")}
	b := open(t, c.connect().leader.URL)
	b.keys("#user", "root\r")
	b.see("No loads in the last")
	readInOrder(c, b)
	searchFields(c, b)
	dropLog(b)
}

// readInOrder has lines of three times in merged files, flushed files and the key-value store. One time has more than an answer holds.
func readInOrder(c *cluster, b *browser) {
	c.exec(`CREATE DATABASE shop; CREATE TABLE shop.app (time DATETIME(6) WITH LOCAL TIME ZONE, message STRING, INDEX words (message) USING INVERTED PROPERTIES ("parser" = "unicode"))
		DUPLICATE KEY(time) DISTRIBUTED BY RANDOM BUCKETS 4 PROPERTIES ("group_commit_interval_ms" = "auto")`)
	const lines = 700
	var documents []string
	for i := range lines {
		documents = append(documents, fmt.Sprintf(`{"@timestamp":"2025-03-04T12:00:0%dZ","message":"at frame %d","service":"s%d","pad":%q}`, (i+480)/550, i, i%2, strings.Repeat("x", 2500)))
		if len(documents) == 50 {
			c.ship(documents...)
			documents = nil
		}
	}
	b.visit("db", "shop", "table", "app", "range", "all")
	b.found(" 700 lines")
	scrollToTheEnd(b, lines)
	b.numbered("#log-found", lines, lines-1, -1)
	b.search("/0$/", " 70 lines")
	b.numbered("#log-found", 70, 690, -10)
	b.press(`[data-do=logLine][data-row="10"]`)
	b.choose("Surrounding lines")
	b.numbered("[open]", 101, 490, 2)
	b.press(`[data-do=logNeighbor][data-row="0"]`)
	b.choose("Surrounding lines")
	b.numbered("[open]", 101, 390, 2)
	b.choose("From all sources")
	b.numbered("[open]", 101, 440, 1)
	b.choose("Later lines")
	b.numbered("[open]", 260, 440, 1)
	b.choose("Earlier lines")
	b.numbered("[open]", 460, 240, 1)
	b.choose("Later lines")
	b.see("There is no later line")
	b.press("[data-do=close]")
	c.exec("DROP TABLE shop.app")
}

func searchFields(c *cluster, b *browser) {
	const id = "4bf92f3577b34da6a3ce929d0e0e4736"
	var documents []string
	for i := range 300 {
		fields := `"message":"GET /cart took:9","status":200`
		switch {
		case i == 250:
			fields = `"message":"charge failed` + strings.Repeat(`\n\tat com.shop.Pay.run(Pay.java:88)`, 40) + `\nCaused by: disk full \u202e exe.txt","log.level":"ERROR","trace":{"id":"` + id + `"}`
		case i/10 == 23:
			fields = `"message":"error in mod_jk","log":{"level":"error"},"status":503`
		case i > 210 && i%3 == 0:
			fields = `"message":"slow, but no error","log":{"level":"warn"},"status":500`
		}
		documents = append(documents, fmt.Sprintf(`{"@timestamp":%d,%s}`, time.Now().Add(-time.Duration(i)*10*time.Second).UnixMilli(), fields))
	}
	c.ship(documents...)
	b.visit("db", "shop", "table", "app")
	b.found(" 300 lines .* 11 errors 26 warnings")
	for _, tt := range []struct{ words, want string }{
		{"log.level:error", " 11 lines"},
		{"NOT doc.log.level:err*", " 289 lines"},
		{"error NOT mod_jk", " 26 lines"},
		{`status:>=500 -message:"no error"`, " 10 lines"},
		{"status:>500 OR log.level:/^w/", " 36 lines"},
		{"took:9", "has a field took, so took: was searched as text.* 263 lines"},
		{id, " 1 line "},
		{`"by disk"`, `charge failed … Caused by: disk full <U\+202E> exe.txt`},
	} {
		b.search(tt.words, tt.want)
	}
	b.search("disk OR slow OR mod_jk", " 37 lines")
	b.shoot("logs-levels")

	_, err := ask(c.t.Context(), "POST", c.leader.URL+"/v1/logs", `{"resourceLogs":[{"scopeLogs":[{"logRecords":[
		{"severityNumber":17,"traceId":"`+id+`","body":{"stringValue":"declined"}},{"body":{"stringValue":"idle"}}]}]}]}`, "Content-Type:application/json", "group_commit:sync_mode")
	check(c.t, err)
	b.visit("db", "otel", "table", "otel_logs", "words", strings.ToUpper(id))
	run(b, dp.Reload())
	b.found(" 1 line .* 1 error .* ERROR ?declined")
}

func dropLog(b *browser) {
	var trace strings.Builder
	for i := range 5000 {
		fmt.Fprintf(&trace, "\tat frame %d\n", i)
	}
	for _, tt := range []struct{ name, head, want string }{
		{"bare.log", "WARN slow\n", " 5,001 warnings "},
		{"hadoop.log", "2015-10-18 18:01:47,978 ERROR [main] down\n", " 5,001 errors .* 2015-10-18 18:01:47.978 "},
	} {
		b.drop(tt.name, tt.head+trace.String())
		b.see("3 columns")
		b.choose("Create table and load")
		b.choose("Open in Logs")
		b.found(" 5,001 lines .*" + tt.want)
		b.numbered("#log-found", 200, 4999, -1)
	}
	// No bar leads to the oldest of these lines, since all have one time.
	b.until("(scrollTo(0, document.body.scrollHeight), document.querySelector('[data-do=moreLines]').textContent !== 'More lines')")
	b.choose("Show older lines instead")
	b.found("main. down These are the lines 5,001 to 5,001")

	b.drop("service.log", "09:00:01 [INF] token expired at 2026-12-01T10:00:00Z\n09:00:02 [ERR] charge failed\njava.lang.NullPointerException: WARNING\n\tat Pay.run\n")
	b.see("a time of day but no date")
	b.choose("Create table and load")
	b.choose("Open in Logs")
	b.found(" 4 lines .* 3 errors .* 09:00:02.* 09:00:01")
	b.search("level:error NullPointerException", " 1 line ")

	b.drop("pino.log", `{"level":30,"time":1445191307000,"msg":"up"}`+"\n"+`{"level":50,"time":1445191308000,"msg":"down"}`+"\n")
	b.see("pino.log .* 3 columns")
	b.choose("Create table and load")
	b.choose("Open in Logs")
	b.found(" 2 lines .* 1 error .* 2015-10-18")
}
