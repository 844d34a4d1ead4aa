package browsertest

import (
	"strings"
	"testing"

	dp "github.com/chromedp/chromedp"
)

func TestSQLView(t *testing.T) {
	c, b := enter(t)
	c.exec("CREATE DATABASE d")
	b.view("sql")
	downloadResults(b)
	drawResults(b)
	listTables(b)
	recallStatements(b)
}

func downloadResults(b *browser) {
	cells := []struct{ sql, csv, json string }{
		{"'=1+1'", `"'=1+1"`, `"=1+1"`},
		{"'+49 30'", `"'+49 30"`, `"+49 30"`},
		{"'-5'", `"'-5"`, `"-5"`},
		{"'@SUM(A1)'", `"'@SUM(A1)"`, `"@SUM(A1)"`},
		{`'\t=1'`, "\"'\t=1\"", `"\t=1"`},
		{`'\r-1'`, "\"'\r-1\"", `"\r-1"`},
		{`' \n=1'`, "\"' \n=1\"", `" \n=1"`},
		{`'a",=1'`, `"a"",=1"`, `"a\",=1"`},
		{"'Zoë'", `"Zoë"`, `"Zoë"`},
		{"''", `""`, `""`},
		{"NULL", "", "null"},
		{"-5", "-5", "-5"},
		{"-1.50", "-1.50", "-1.50"},
		{"CAST(-0.25 AS DOUBLE)", "-0.25", "-0.25"},
		{"CAST('-99999999999999999999' AS LARGEINT)", "-99999999999999999999", "-99999999999999999999"},
	}
	var query, head, row []string
	for i, c := range cells {
		name := "=" + string(rune('a'+i))
		query, head, row = append(query, c.sql+" AS `"+name+"`"), append(head, `"'`+name+`"`), append(row, c.csv)
	}
	b.query("SELECT " + strings.Join(query, ", "))
	want := "\ufeff" + strings.Join(head, ",") + "\r\n" + strings.Join(row, ",") + "\r\n"
	if got := b.download("CSV", "result.csv"); got != want {
		b.t.Errorf("the CSV is\n%q, want\n%q", got, want)
	}
	got := b.download("JSON", "result.json")
	for i, c := range cells {
		if member := `"=` + string(rune('a'+i)) + `": ` + c.json; !strings.Contains(got, member) {
			b.t.Errorf("the JSON lacks %s: %s", member, got)
		}
	}
}

// drawResults reads the marks of both axes, the highest value first.
func drawResults(b *browser) {
	for _, tt := range []struct{ x1, y1, x2, y2, marks string }{
		{"DATE '2025-01-01'", "1", "DATE '2025-01-03'", "10", "10,8,6,4,2,0,Jan 1,Jan 2,Jan 3"},
		{"'2025-01-01 23:00:00'", "-3", "'2025-01-02 01:00:00'", "3", "4,2,0,-2,-4,23:00,23:30,Jan 2,00:30,01:00"},
		{"'2025-01-01 10:00:00.1'", "0", "'2025-01-01 10:00:00.3'", "0", "1,0.8,0.6,0.4,0.2,0,10:00:00.100,10:00:00.150,10:00:00.200,10:00:00.250,10:00:00.300"},
		{"'2024-11'", "100.1", "'2025-04'", "100.3", "100.3,100.25,100.2,100.15,100.1,Nov 2024,Dec 2024,Jan 2025,Feb 2025,Mar 2025,Apr 2025"},
		{"DATE '1999-06-01'", "-2000000", "DATE '2021-01-01'", "NULL", "0,-500K,-1M,-1.5M,-2M,2000,2005,2010,2015,2020"},
	} {
		b.query("SELECT " + tt.x2 + " AS x, " + tt.y2 + " AS y UNION ALL SELECT " + tt.x1 + ", " + tt.y1)
		b.until(`[...document.querySelectorAll('.chart .plot span')].map(e => e.textContent).join() === %q`, tt.marks)
	}
	b.query("SELECT 1990 AS year, 4 AS n UNION ALL SELECT 2020, 5")
	b.see("year n")
	b.until("!document.querySelector('.chart')")
	b.choose("Chart")
	b.see("1990 1995 2000")
}

func listTables(b *browser) {
	b.query("USE d; CREATE TABLE t (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1; CREATE VIEW v AS SELECT id FROM t")
	b.see("History d t .*v view")
	b.press("[data-table=t]")
	b.see("id int")
	b.query("ALTER TABLE t ADD COLUMN `first name` VARCHAR(9)")
	b.see(`id int first name varchar\(9\)`)
	b.keys("#editor", "SELECT")
	b.press("[data-text*=id]")
	b.press("[data-text*=first]")
	b.keys("#search", "v")
	b.until("!document.querySelector('[data-table=t]') && editor.value === 'SELECT `id`, `first name`'")
}

func recallStatements(b *browser) {
	b.query("CREATE USER ann IDENTIFIED BY 'hush'")
	b.see("OK, 0 rows")
	b.query("SELECT nothing FROM t")
	b.see("Unknown column")
	run(b, dp.Reload())
	b.choose("History")
	b.see("SELECT nothing FROM t failed .* ALTER TABLE t")
	b.neverSee("hush")
	b.press("[data-do=recall]")
	b.until("editor.value === 'SELECT nothing FROM t' && db.value === 'd'")
	b.keys("#editor", "my draft")
	b.press("[data-do=recall]")
	b.until(`editor.value === 'my draft;\nSELECT nothing FROM t' && editor.selectionStart === 10`)
	b.until("colors.textContent.trim() === editor.value && colors.querySelectorAll('.token').length === 2")
	b.shoot("history")
	b.press("[data-do=logOut]")
	b.see("Log in with")
	b.until(`Object.keys(localStorage).join() === "ended"`)
}
