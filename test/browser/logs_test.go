package browsertest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	dp "github.com/chromedp/chromedp"
)

// ship sends documents to the index app of the database shop.
func (c *cluster) ship(documents ...string) {
	c.t.Helper()
	const action = `{"create":{}}` + "\n"
	_, err := ask(c.t.Context(), "POST", c.leader.URL+"/elasticsearch/shop/app/_bulk", action+strings.Join(documents, "\n"+action), "group_commit:sync_mode")
	check(c.t, err)
}

// pick chooses an option of a select.
func (b *browser) pick(id, value string) {
	b.t.Helper()
	run(b, dp.Evaluate[bool](fmt.Sprintf("(e => (e.value = %q, e.dispatchEvent(new Event('change', {bubbles: true}))))(document.getElementById(%q))", value, id)))
}

func TestLogsView(t *testing.T) {
	c, b := enter(t)
	b.view("logs")
	b.see("No tables yet")
	b.view("tables") // or the view might choose the first table before the second is there
	c.exec("CREATE DATABASE archive; CREATE TABLE archive.plain (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1; SET GLOBAL time_zone = '-07:00'")
	ago := func(d time.Duration) int64 { return time.Now().Add(-d).UnixMilli() }
	documents := []string{fmt.Sprintf(`{"@timestamp":%d,"message":"the first start"}`, ago(50*time.Hour))}
	for i := range 600 {
		message := []string{"GET /cart 200 in 12 ms", "connection refused by 10.0.0.7", "GET /pay 500: java.lang.NullPointerException, connection kept"}[i%6/4+i%6/5]
		documents = append(documents, fmt.Sprintf(`{"@timestamp":%d,"message":%q,"host":{"name":"web-%d"}}`, ago(time.Duration(i*i)*7*time.Millisecond), message, i%3))
	}
	c.ship(documents...)
	b.view("logs")
	b.see("600 lines .* These are the newest 200")
	searchWords(b)

	b.keys("#log-words", "\b\r")
	b.pick("log-range", "all")
	b.see("601 lines")
	b.press("[data-do=zoom]")
	b.see("From To .* Add filter .* 1 line .* the first start")
	b.shoot("logs-zoomed")

	b.keys("#log-follow", " ")
	b.see(`\d\d+ lines`)
	c.ship(`{"message":"` + markup + `","user":{"id":12345678901234567890,"tags":["a: b, c",{}]}}`)
	b.see(markup)
	b.keys("#log-follow", " ")
	b.choose("Search")
	b.until(`(e => (e?.focus(), e === document.activeElement))([...document.querySelectorAll('[aria-busy=false] .log button')].find(e => e.textContent.includes(%q)))`, markup)
	run(b, dp.KeyEvent("\r"))
	b.see(`message ` + markup + ` = ≠ doc user.id 12345678901234567890 = ≠ user.tags \[ "a: b, c", {} \]`)
	b.shoot("log-line")
	b.press("[data-do=close]")
	b.choose("Open in SQL")
	b.see("200 rows .*time message doc")

	b.view("logs")
	b.pick("log-table", "`archive`.`plain`")
	b.see("Choose a table that has a column of type DATETIME")
	sortTables(b)
}

func TestLogsAcrossClockChanges(t *testing.T) {
	c, b := enter(t)
	c.exec("SET GLOBAL time_zone = 'Europe/Berlin'")
	c.ship(`{"@timestamp":"2025-10-25T20:00:00Z","message":"evening"}`,
		`{"@timestamp":"2025-10-26T00:50:00Z","message":"summer"}`,
		`{"@timestamp":"2025-10-26T01:10:00Z","message":"winter"}`)
	b.view("logs")
	b.see("0 lines")
	for at, want := range map[string]string{"02:10": "winter", "02:50": "summer"} {
		b.pick("log-range", "all")
		b.see("3 lines")
		b.press(`[data-do=zoom][title="1 line from 2025-10-26 ` + at + `:00"]`)
		b.listed(want)
	}
}

func searchWords(b *browser) {
	for _, tt := range []struct{ words, want string }{
		{"connection", "200 lines"},
		{`"connection kept" GET`, "100 lines .* java.lang"},
		{`it's\ (`, "0 lines .* No line matches"},
		{"connection -10.0.0.7", "100 lines .* java.lang"},
		{"-GET", "100 lines .* refused"},
		{"nullpointerexception", "100 lines .* java.lang"},
	} {
		b.keys("#log-words", tt.words+"\r")
		b.until("document.querySelector('#log-found[aria-busy=false]')")
		b.see(tt.want)
	}
	b.until("document.querySelector('mark').textContent === 'NullPointerException'")
	b.shoot("logs")
}

func sortTables(b *browser) {
	b.view("tables")
	b.see("All tables.* shop.app 602 .* archive.plain")
	b.keys("#view [data-sql*=plain]", "")
	b.pick("order", "name")
	b.see("All tables.* archive.plain .* shop.app")
	b.until("document.activeElement.textContent === 'archive.plain'")
}
