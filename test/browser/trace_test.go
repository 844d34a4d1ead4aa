package browsertest

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	dp "github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// A span's times are milliseconds. It has no parent or end where these are 0.
type span struct {
	id, parent    int
	service, name string
	start, end    float64
	failure       string
}

var checkout = []span{
	{1, 0, "gateway", "POST /checkout", 0, 400, ""},
	{2, 1, "gateway", "verify session", 2, 14, ""},
	{3, 1, "cart", "GetCart", 16, 95, ""},
	{4, 3, "cart", "redis GET", 18, 18.42, ""},
	{5, 3, "cart", "SELECT cart_items", 22, 88, ""},
	{6, 1, "payment", "Charge", 100, 300, ""},
	{7, 6, "payment", "POST /authorize", 104, 180, "connection refused"},
	{8, 6, "payment", "POST /authorize (retry)", 205, 296, ""},
	{9, 1, "stock", "Reserve", 102, 190, ""},
	{10, 9, "stock", "UPDATE stock", 110, 182, ""},
	{11, 1, "gateway", "publish order", 305, 330, ""},
	{12, 99, "mail", "send receipt", 340, 392, "mailbox full"},
}

func traceID(n int) string { return fmt.Sprintf("4bf92f3577b34da6a3ce929d%08x", n) }

// export sends spans by OTLP, and a log line for each.
func (c *cluster) export(db string, trace int, began time.Time, spans []span) {
	c.t.Helper()
	var traces, logs []string
	for _, s := range spans {
		start, more, level := began.UnixNano()+int64(s.start*1e6), "", "INFO"
		if s.parent != 0 {
			more += fmt.Sprintf(`,"parentSpanId":"%016x"`, s.parent)
		}
		if s.end != 0 {
			more += fmt.Sprintf(`,"endTimeUnixNano":"%d"`, began.UnixNano()+int64(s.end*1e6))
		}
		if s.failure != "" {
			more, level = more+fmt.Sprintf(`,"status":{"code":2,"message":%q},"events":[{"timeUnixNano":"%d","name":"exception",`+
				`"attributes":[{"key":"exception.stacktrace","value":{"stringValue":"Refused\n\tat C:\\new"}}]}]`, s.failure, start), "ERROR"
		}
		resource := fmt.Sprintf(`"resource":{"attributes":[{"key":"service.name","value":{"stringValue":%q}}]}`, s.service)
		shared := fmt.Sprintf(`"traceId":%q,"spanId":"%016x","attributes":[{"key":"thread.id","value":{"intValue":"%d"}}]`, traceID(trace), s.id, s.id)
		traces = append(traces, fmt.Sprintf(`{%s,"scopeSpans":[{"spans":[{%s,"name":%q,"startTimeUnixNano":"%d"%s}]}]}`, resource, shared, s.name, start, more))
		logs = append(logs, fmt.Sprintf(`{%s,"scopeLogs":[{"logRecords":[{%s,"timeUnixNano":"%d","severityText":%q,"body":{"stringValue":%q}}]}]}`,
			resource, shared, start, level, strings.TrimSpace(s.name+" "+s.failure)))
	}
	for signal, body := range map[string]string{"traces": `{"resourceSpans":[` + strings.Join(traces, ","), "logs": `{"resourceLogs":[` + strings.Join(logs, ",")} {
		_, err := ask(c.t.Context(), "POST", c.leader.URL+"/otlp/"+db+"/v1/"+signal, body+"]}", "group_commit:sync_mode", "Content-Type:application/json")
		check(c.t, err)
	}
}

func (b *browser) openTrace(id string) {
	b.t.Helper()
	b.until("location.hash = 'trace?id=' + encodeURIComponent(%q)", id)
}

// focused waits until the focus is on a span with a text, and so many spans are unfolded.
func (b *browser) focused(text string, unfolded int) {
	b.t.Helper()
	b.until("document.activeElement.matches('.span') && document.activeElement.textContent.includes(%q) && document.querySelectorAll('.span:not([hidden])').length === %d", text, unfolded)
}

func TestTraceView(t *testing.T) {
	c, b := enter(t)
	c.exec("SET GLOBAL time_zone = 'Europe/Berlin'")
	b.openTrace(markup)
	b.see(markup + " was not found. You have access to no table of spans")
	began := time.Now().Add(-time.Minute).Truncate(time.Second)
	c.export("otel", 1, began, checkout)

	b.view("logs")
	b.see("12 lines .* mail ERROR ?send receipt mailbox full Trace")
	b.filter("service_name", "≠", "mail")
	b.filter("thread.id", ">", "2")
	b.see(" 9 lines")
	b.shoot("logs-filtered")
	b.press("[data-do=logLine]")
	b.shoot("log-fields")
	b.press("[data-do=close]")
	b.press(".log a")
	b.see("POST /checkout [-0-9]+ [:0-9]+ · 400 ms · 12 spans · 5 services 2 errors .* redis GET 420 µs .* send receipt error no parent 52 ms")
	walkSpans(b)
	b.until("(history.back(), true)")
	b.until("document.activeElement.matches('.log a')")

	b.pick("log-table", "`otel`.`otel_traces`")
	b.see("12 lines .* payment ERROR ?POST /authorize 76 ms Trace")
	b.view("sql")
	b.query("SELECT DISTINCT trace_id FROM otel.otel_traces")
	b.press("#results a")
	b.see("12 spans")
	b.choose("Open in SQL")
	b.see("12 rows")

	oddTrace(c, b, began)
	longTrace(c, b, began)
	b.openTrace(`' OR 1 = 1 -- \`)
	b.see("was not found. otel.otel_traces: no spans.* other.otel_traces: no spans")

	c.exec("CREATE USER ann; GRANT LOAD_PRIV ON otel.* TO ann; GRANT SELECT_PRIV ON other.* TO ann")
	b.openTrace(strings.ToUpper(traceID(1)))
	b.see("12 spans")
	b.press("[data-do=logOut]")
	b.keys("#user", "ann\r")
	b.see("was not found.* denied")
	b.openTrace(traceID(2))
	b.see("7 spans")
}

func walkSpans(b *browser) {
	b.focused("POST /checkout", 12)
	for _, tt := range []struct {
		keys, want string
		unfolded   int
	}{
		{kb.ArrowDown + kb.ArrowDown + kb.ArrowLeft, "GetCart", 10},
		{kb.ArrowDown + kb.ArrowRight, "POST /authorize", 10},
		{kb.ArrowLeft, "Charge", 10},
		{kb.End + kb.ArrowDown, "send receipt", 10},
		{kb.Home + kb.ArrowLeft, "POST /checkout", 2},
	} {
		run(b, dp.KeyEvent(tt.keys))
		b.focused(tt.want, tt.unfolded)
	}
	b.choose("Next error")
	b.focused("POST /authorize", 10)
	run(b, dp.KeyEvent("\r"))
	b.see(`starts at 104 ms connection refused .* thread.id 7 .*"exception".* status_message connection refused`)
	b.see(`"Refused at C:\\\\new"`)
	b.shoot("span")
	b.press("[data-do=close]")
	b.focused("POST /authorize", 10)
	b.until("(document.querySelector('.span[aria-expanded=false] i').click(), true)")
	b.focused("GetCart", 12)
	b.shoot("trace")
	// Charge begins after a quarter of the trace, and takes half of it.
	b.until(`(([whole, bar]) => [bar.marginLeft, bar.width].map(px => Math.round(100 * parseFloat(px) / parseFloat(whole.width))).join() === '25,50')(
		[0, 5].map(i => getComputedStyle(document.querySelectorAll('.span')[i], '::after')))`)
}

func oddTrace(c *cluster, b *browser, began time.Time) {
	spans := []span{
		{1, 0, markup, markup, 1, 9, markup},
		{2, 1, strings.Repeat("s", 150), strings.Repeat("W", 5000), 0, 3, ""},
		{3, 1, "\u202eab", "open", 2, 0, ""},
		{4, 1, "", "backwards", 5, 4, ""},
		{5, 5, "a", "its own parent", 6, 6, ""},
		{6, 7, "a", "hen", 7, 8, ""},
		{7, 6, "a", "egg", 8, 9, ""},
	}
	c.export("other", 2, began, append(spans, spans...))
	b.openTrace(traceID(2))
	b.see(regexp.QuoteMeta(markup) + " .* 9 ms · 7 spans .* open no end .*backwards -1 ms a its own parent no parent 0 a hen no parent 1 ms a egg 1 ms")
	b.until("[...document.querySelectorAll('.span')].map(e => e.ariaLevel).join('') === '1222112' && !waterfall.querySelector('img')")
	b.shoot("trace-odd")
}

// longTrace is one chain, whose names take more than one answer.
func longTrace(c *cluster, b *browser, began time.Time) {
	var spans []span
	for i := range 10050 {
		spans = append(spans, span{i + 1, i, "batch", fmt.Sprintf("step %d %s", i+1, strings.Repeat("x", 100)), float64(i), 20000, ""})
	}
	spans[9000].failure = "deep"
	c.export("other", 3, began, spans)
	b.openTrace(traceID(3))
	b.focused("step 1 ", 10000)
	b.see("These are the first 10,000 spans")
	run(b, dp.KeyEvent(kb.End))
	b.focused("step 10000 ", 10000)
	run(b, dp.KeyEvent(kb.Home+kb.ArrowLeft))
	b.focused("step 1 ", 1)
	b.choose("Next error")
	b.focused("step 9001 ", 10000)
	b.until("(box => box.top > 0 && box.bottom < innerHeight)(document.activeElement.getBoundingClientRect())")
}
