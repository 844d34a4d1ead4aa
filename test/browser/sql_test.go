package browsertest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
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

// click presses the mouse on an element, as the nth click of a series.
func (b *browser) click(selector string, n int64) {
	b.t.Helper()
	at := run(b, dp.Evaluate[[]float64](fmt.Sprintf("(box => [box.x + 9, box.y + 9])(document.querySelector(%q).getBoundingClientRect())", selector)))
	for _, step := range []input.DispatchMouseEventType{"mousePressed", "mouseReleased"} {
		_, err := dp.Call(b.ctx, input.DispatchMouseEvent, input.DispatchMouseEventParams{Type: step, X: at[0], Y: at[1], Button: "left", ClickCount: n})
		check(b.t, err)
	}
}

func TestRunOnce(t *testing.T) {
	c, b := enter(t)
	c.exec("CREATE DATABASE d; CREATE TABLE d.t (id INT)")
	b.view("sql")
	// The page's clock moves only when the test says so. A request that has begun has disabled Run.
	b.until("(window.time = 0, performance.now = () => time, true)")
	idle := func() { b.until("run.ariaDisabled === 'false' && results.innerText.includes('1 row affected')") }
	b.keys("#editor", "INSERT INTO d.t VALUES (1)")
	b.click("#run", 1)
	idle()
	b.until("time += 250")
	b.click("#run", 1)
	idle()
	b.keys("#editor", "\r", dp.KeyModifiers(dp.ModifierCtrl))
	idle()
	b.until("time += 5000")
	b.click("#run", 2)
	idle()
	b.until("editor.dispatchEvent(new KeyboardEvent('keydown', {key: 'Enter', ctrlKey: true, repeat: true, bubbles: true})), true")
	idle()
	b.query("SELECT count(*) AS once FROM d.t")
	b.see("once 1 ")

	b.query("INSERT INTO d.t VALUES (1)")
	idle()
	b.query("SELECT count(*) AS again FROM d.t")
	b.see("again 2 ")
}

func TestScriptErrors(t *testing.T) {
	c, b := enter(t)
	c.exec("CREATE DATABASE d; CREATE TABLE d.t (id INT)")
	b.view("sql")
	run(b, dp.EmulateViewport(1280, 800))
	script := "-- the tables\nUSE d;\n" + strings.Repeat("SELECT * FROM t;\n", 20) + "SELECT id\nFROM t WHERE );\nSELECT 1;\nSELECT 2"
	b.query(script)
	b.see(`line 24, pos 13\) This is statement 22 of 24, which begins in line 23. The rest of the script was skipped`)
	b.until("results.querySelector('[role=alert]').getBoundingClientRect().bottom < innerHeight")
	b.shoot("script-error")
	b.until("(editor.setSelectionRange(editor.value.indexOf('SELECT id'), 1e6), true)")
	b.press("#run")
	b.see(`line 24, pos 13\) This is statement 1 of 3`)

	run(b, dp.Reload())
	b.until("editor.value === %q && db.value === 'd'", script)
	b.keys("#editor", "/* first */ USE d; SELECT * FROM t")
	b.press("#explain")
	b.see("OK, 0 rows affected .* Plan")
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
		{"true", `"1"`, "true"},
		{"1 > 2", `"0"`, "false"},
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
	b.query("SELECT 'Secretary', 'unidentified'")
	b.see("1 row")
	b.query("SELECT nothing FROM t")
	b.see("Unknown column")
	run(b, dp.Reload())
	b.choose("History")
	b.see("SELECT nothing FROM t failed .* 'Secretary'.* ALTER TABLE t")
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
