package browsertest

import (
	"fmt"
	"testing"

	dp "github.com/chromedp/chromedp"
)

func (b *browser) filter(field, sign, value string) {
	b.t.Helper()
	b.pick("log-field", field)
	b.pick("log-sign", sign)
	b.pick("log-value", value)
	b.press("#log-add")
}

// listed waits for the texts of all lines, joined by commas.
func (b *browser) listed(want string) {
	b.t.Helper()
	b.until(`document.querySelector('#log-found[aria-busy=false] .result') && [...document.querySelectorAll('.log code')].map(e => e.textContent).join() === %q`, want)
}

func TestLogFilters(t *testing.T) {
	c, b := enter(t)
	c.exec("SET GLOBAL time_zone = '+05:30'")
	c.exec("CREATE DATABASE d; CREATE TABLE d.t (at TIMESTAMPTZ(3), message STRING, `it's ?` STRING, " + `id BIGINT, f FLOAT, ok BOOLEAN, v VARIANT, j JSON,
			m MAP<STRING, STRING>, s STRUCT<n:INT>, byNumber MAP<INT, INT>) DUPLICATE KEY(at);
		INSERT INTO d.t VALUES
		(now() - INTERVAL 1 MINUTE, 'one', 'a''; --\\', 9007199254740993, 0.1, true,
			'{"a.b": 1, "a": {"b": 2}, "big": 12345678901234567891, "ms": 9.5, "on": true, "''] \\\\": "x\\ny", "none": "", "service": {"name": "cart"}}', '{"k": "x"}', {'k': 'x'}, {1}, {1: 2}),
		(now() - INTERVAL 2 MINUTE, 'two', '', 9007199254740992, 0.2, false,
			'{"a.b": 2, "a": {"b": 1}, "big": 12345678901234567890, "ms": 100, "on": false}', '{"k": "y"}', {'k': 'y'}, {2}, NULL),
		(now() - INTERVAL 3 MINUTE, 'three', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)`)
	b.view("logs")
	b.see("cart one")
	dropFilter := func() {
		b.press("[data-do=dropFilter]")
		b.listed("one,two,three")
	}

	// Each value of the first line is in no other.
	const fields = 17
	for i := range 2 * fields {
		b.press("[data-do=logLine]")
		b.until(`(all => all.length === %d && (all[%d].focus(), true))(document.querySelectorAll('[open] [data-do=addFilter]'))`, 2*fields, i)
		run(b, dp.KeyEvent("\r"))
		b.listed([]string{"one", "two,three"}[i%2])
		dropFilter()
	}
	for _, tt := range []struct{ field, sign, value, want string }{
		{"v['ms']", ">", "10", "two"},
		{"V['ms']", "<", "10", "one"},
		{"it's ?", "=", "", "two"},
		{"id", ">", "9007199254740992", "one"},
		{"v['missing']", "=", markup, ""},
	} {
		b.filter(tt.field, tt.sign, tt.value)
		b.listed(tt.want)
		dropFilter()
	}
	for _, tt := range []struct{ field, value, want string }{
		{"nothing", "1", "has no field nothing"},
		{"v['a'] OR v['b']", "1", "has no field v.* OR"},
		{"id", "1 OR true", "Enter a number to compare id with"},
	} {
		b.filter(tt.field, "=", tt.value)
		b.see(tt.want)
		b.until("!document.querySelector('[data-do=dropFilter]')")
	}

	b.keys("#log-field", "v['ms']\t\t")
	for list, value := range map[string]string{"log-fields": "v['a']['b']", "log-values": "9.5"} {
		b.until("document.querySelector(%q)", fmt.Sprintf("#%s [value=%q]", list, value))
	}
	b.filter("message", "≠", "one")
	b.filter("message", "≠", "three")
	b.listed("two")
	b.choose("Open in SQL")
	b.see("1 row .* two")
}
