package browsertest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	dp "github.com/chromedp/chromedp"
)

// TestGaps counts the unbroken stretches of all lines, and the points that stand alone.
func TestGaps(t *testing.T) {
	c, b := enter(t)
	c.exec("SET GLOBAL time_zone = 'Europe/Berlin'")
	b.view("sql")
	const minutes = "minutes_add(t0, n)"
	for _, tt := range []struct {
		name, columns, where string
		stretches, dots      int
	}{
		{"even", minutes + ", n", "true", 1, 0},
		{"one missing", minutes + ", n", "n != 50", 2, 0},
		{"null", minutes + ", nullif(n, 50)", "true", 2, 0},
		{"alone at both ends", minutes + ", n", "n IN (0, 250, 299) OR n BETWEEN 100 AND 200", 1, 3},
		{"three points", minutes + ", n", "n IN (0, 1, 120)", 1, 1},
		{"jitter", "seconds_add(t0, 60 * n + n * n % 5), n", "n != 50", 2, 0},
		{"uneven", "seconds_add(t0, 60 * n + n * n * n % 59), n", "n NOT BETWEEN 100 AND 130", 2, 0},
		{"slower later", minutes + ", n", "n < 100 OR n % 10 = 0", 1, 0},
		{"months", "months_add(t0, n), n", "n != 13", 2, 0},
		{"unix times", "1700000000 + 300 * n, n", "n != 50", 2, 0},
		{"no times", "n, n * n", "n != 50", 1, 0},
		{"a repeated hour", "hours_add(t0, n DIV 2 - if(n > 5, 1, 0)), concat('d', n % 2), n", "true", 2, 0},
		{"devices out of step", minutes + ", concat('d', n % 2), n", "n != 51", 3, 0},
		{"a skipped hour", "hours_add(CAST('2025-03-29 00:00:00' AS TIMESTAMPTZ), n), n", "true", 1, 0},
		{
			"a silent device", "minutes_add(t0, n DIV 3 * 5) AS time, concat('sensor-', n % 3) AS device, round(20 + n % 3 * 2 + sin(n / 25 + n % 3), 2) AS celsius",
			"n % 3 != 1 OR n = 139 OR n NOT BETWEEN 100 AND 172", 4, 1,
		},
	} {
		b.query(fmt.Sprintf("SELECT %s, '' AS `%s`\nFROM (SELECT number AS n, TIMESTAMP '2025-01-01 00:00:00' AS t0 FROM numbers('number' = '300')) t WHERE %s", tt.columns, tt.name, tt.where))
		b.until("results.querySelector('th:last-child')?.textContent === %q", tt.name)
		b.until("(results.querySelector('[aria-pressed=false]')?.click(), results.querySelector('.chart'))")
		b.until(`['.curve', '.lone'].map(kind => [...results.querySelectorAll(kind)].flatMap(e => e.getAttribute('d').match(/M/g) ?? []).length).join() === '%d,%d'`, tt.stretches, tt.dots)
	}
	b.shoot("gaps")

	b.query(`SELECT minutes_add('2025-01-01', number DIV 12) AS time, concat('pod-', lpad(number % 12, 2, '0')) AS pod, if(number % 12 = 9, 100, 20 - number % 12) AS cpu
		FROM numbers('number' = '120')`)
	b.see("pod-00 20 pod-01 19 pod-02 18 pod-03 17 pod-04 16 pod-09 100 .* 6 smaller lines not drawn")
}

// shapes counts the unbroken lines, the dots and the bars of all charts.
const shapes = `[...['.curve', '.lone'].map(kind => [...results.querySelectorAll(kind)].flatMap(e => e.getAttribute('d').match(/M/g) ?? []).length), results.querySelectorAll('rect').length].join()`

func sheet(header string, rows int, row func(i int) string) string {
	lines := []string{header}
	for i := range rows {
		lines = append(lines, row(i))
	}
	return strings.Join(lines, "\n") + "\n"
}

// Each table is a counter that rises while the clocks are set back. The larger one is grouped.
func TestChartsOfARepeatedHour(t *testing.T) {
	c, b := enter(t)
	c.exec("SET GLOBAL time_zone = 'Europe/Berlin'")
	c.exec("CREATE DATABASE meters")
	for _, rows := range []int{40, 6000} {
		c.exec(fmt.Sprintf(`CREATE TABLE meters.m%d (time DATETIME WITH LOCAL TIME ZONE, reading INT);
			INSERT INTO meters.m%[1]d SELECT from_second(1761429600 + number * 18000 DIV %[1]d), number FROM numbers('number' = '%[1]d')`, rows))
	}
	b.view("sql")
	for _, table := range []string{"m40", "m6000"} {
		b.press("[data-do=toggleTable][data-table=" + table + "]")
		b.press("[data-do=chart][data-table=" + table + "]")
		b.until("editor.value.includes('`%s`') && results.querySelector('.chart')", table)
		b.see(`02:30:00[.0]*\+02:00 .* 02:30:00[.0]*\+01:00`)
		b.see(`The clocks changed. The whole axis is in UTC\+01:00`)
		b.until("%s === '1,0,0'", shapes)
	}
}

func TestChartsOfFiles(t *testing.T) {
	_, b := enter(t)
	month := func(i int) time.Time { return time.Date(2022, time.Month(1+i), 1, 0, 0, 0, 0, time.UTC) }
	for _, tt := range []struct{ name, csv, want, shapes string }{
		{"months", sheet("Month,Sales", 30, func(i int) string { return fmt.Sprint(month(i).Format("2006-01,"), 100+i*i%17) }), "30 rows .* Sales 108 by Month · 2024-06", "1,0,0"},
		{"firsts", sheet("Date,Sales", 36, func(i int) string { return fmt.Sprint(month(i).Format("2006-01-02,"), i) }), "Sales 35 by Date · 2024-12-01", "1,0,0"},
		{"squares", "x,y\n1,10\n2,40\n3,90\n", "y 90 by x · 3", "1,0,0"},
		{"shares", "x,share\n1,12%\n2,15%\n", "share 15% by x · 2", "1,0,0"},
		{"calendar", sheet("Month,Sales,Cost", 12, func(i int) string { return fmt.Sprint(month(i).Format("Jan,"), i*7%12, ",", i) }), "Sales by Month Jan 0 Feb 7 Mar 2 .* Cost by Month Jan 0 Feb 1", "0,0,24"},
		{"one_day", "Date,Shop,Sales\n2025-01-01,Oslo,1\n2025-01-01,Lima,2\n2025-01-01,Rome,3\n", "2025-01-01 · Oslo 1 2025-01-01 · Lima 2 2025-01-01 · Rome 3", "0,0,3"},
		{"scatter", "height,weight\n170,60\n170,80\n180,75\n,70\n", "weight 75 by height .* 1 row without height not drawn", "0,3,0"},
		{"names", "name,city\nAmy,Oslo\nBo,Oslo\nAmy,Lima\n", "no amounts to draw, so this is the number of rows for each name.* Amy 2 Bo 1", "0,0,2"},
		{"many_names", sheet("name,n", 600, func(i int) string { return fmt.Sprint("n", i, ",", i) }), "average for each name. These are the 50 largest of 600.* n599 599", "0,0,50"},
		{
			"many_times", sheet("time,n", 6000, func(i int) string {
				return fmt.Sprint(month(0).Add(time.Duration(i)*time.Minute).Format(time.DateTime), ",", i)
			}),
			"6,000 rows are too many .* average for each hour. A point stands at the start of its hour", "1,0,0",
		},
		{"many_months", sheet("Date,share", 6000, func(i int) string { return fmt.Sprint(month(i%30).Format("2006-01-02,"), i%30, "%") }), "average for each Date. 30 rows .* 29 by Date · 2024-06-01", "1,0,0"},
		{"shops", "Date,Shop,Sales\n2025-01-01,Oslo,1\n2025-01-02,Lima,20\n2025-01-03,Rome,30\n2025-01-04,Oslo,2\n2025-01-05,Lima,21\n", "Lima 21 Oslo – Rome – Sales by Date and Shop", "2,1,0"},
	} {
		b.drop(tt.name+".csv", tt.csv)
		b.see(tt.name + ".csv .* 2 columns|" + tt.name + ".csv .* 3 columns")
		b.choose("Create table and load")
		b.choose("Draw a chart")
		b.see(tt.want)
		b.until("%s === %q", shapes, tt.shapes)
		if slices.Contains([]string{"calendar", "scatter", "many_times", "shops"}, tt.name) {
			b.shoot("chart-" + tt.name)
		}
	}
	b.keys(`[name="Split by"]`, "n")
	b.see("Sales 21 by Date · 2025-01-05")
	b.keys(`[name="Draw over"]`, "Sh")
	b.see("Sales by Shop Oslo 1 Lima 20")
}

// readCharts gives the values that the charts show, each as place|shop|column|value, and the points of their lines.
// A point has its share of the width, and the value of its height on the axis.
const readCharts = `(() => {
	const values = [], points = [];
	for (const chart of results.querySelectorAll('.chart')) {
		const texts = selector => [...chart.querySelectorAll(selector)].map(e => e.textContent);
		const area = chart.querySelector('.area'), column = texts('figcaption.muted, figcaption small')[0].match(/^(\w+) by /)?.[1];
		texts('.bars span').forEach((text, i, all) => i % 2 || values.push([...(text + ' · ').split(' · ', 2), column, all[i + 1]].join('|')));
		for (let stop = 0; area && stop <= area.ariaValueMax; stop++) {
			area.dispatchEvent(new KeyboardEvent('keydown', {key: stop ? 'ArrowRight' : 'Home'}));
			texts('.legend span').forEach((name, i) => texts('.legend b')[i].split('; ').forEach(value =>
				value === '–' || values.push([texts('small span')[0], ...column ? [name, column] : ['', name], value].join('|'))));
		}
		const marks = texts('.y span').map(Number), top = marks[0], bottom = marks.at(-1);
		for (const path of chart.querySelectorAll('.curve, .lone')) {
			for (const [, x, y] of path.getAttribute('d').matchAll(/([\d.]+) ([\d.]+)/g)) points.push([x / 100, Math.round(top - y / 100 * (top - bottom))]);
		}
	}
	return {values, points};
})()`

// A place is what a row of a random table is drawn over. One that is no name has a position on the axis.
type place struct {
	text string
	at   float64
}

func timePlace(layout string, at time.Time) place {
	return place{at.Format(layout), float64(at.Unix())}
}

var placeKinds = []struct {
	column string
	nth    func(n int) place
}{
	{"day DATE", func(n int) place { return timePlace(time.DateOnly, time.Date(2022, 1, 1+n, 0, 0, 0, 0, time.UTC)) }},
	{"first DATE", func(n int) place { return timePlace(time.DateOnly, time.Date(1980+n, 1, 1, 0, 0, 0, 0, time.UTC)) }},
	{"time DATETIME", func(n int) place { return timePlace(time.DateTime, time.Date(2022, 1, 1+9*n, 12, 30, n, 0, time.UTC)) }},
	{"month STRING", func(n int) place {
		return timePlace("2006-01", time.Date(2022, time.Month(1+n), 1, 0, 0, 0, 0, time.UTC))
	}},
	{"year INT", func(n int) place { return place{fmt.Sprint(1980 + n), float64(n)} }},
	{"x DOUBLE", func(n int) place { return place{fmt.Sprint(float64(n*n) - 7.5), float64(n * n)} }},
	{"name STRING", func(n int) place { return place{fmt.Sprint("item ", n), 0} }},
}

// TestRandomCharts compares the suggested chart of a small table with its rows.
func TestRandomCharts(t *testing.T) {
	c, b := enter(t)
	c.exec("CREATE DATABASE d")
	b.view("sql")
	type cell struct {
		place
		shop, column string
		value        int
	}
	tables := make([][]cell, 6*len(placeKinds))
	for seed := range tables {
		r, kind := rand.New(rand.NewPCG(uint64(seed), 0)), placeKinds[seed%len(placeKinds)]
		amounts, shops, spread := []string{"sales", "cost"}[:1+r.IntN(2)], r.IntN(5), []int{1, 4, 60}[r.IntN(3)]
		var rows []string
		seen := map[place]int{}
		for range 1 + r.IntN(40) {
			at, shop := kind.nth(r.IntN(spread)), fmt.Sprint("shop", r.IntN(shops+1))
			seen[at]++
			if seen[at] > 3 { // a legend reads out no more
				continue
			}
			row := fmt.Sprintf("'%s', '%s'", at.text, shop)
			for _, column := range amounts {
				value := r.IntN(600) - 100
				tables[seed] = append(tables[seed], cell{at, shop, column, value})
				row += fmt.Sprint(", ", value)
			}
			rows = append(rows, "("+row+")")
		}
		c.exec(fmt.Sprintf("CREATE TABLE d.seed%d (`%s, shop STRING, %s INT); INSERT INTO d.seed%[1]d VALUES %[4]s",
			seed, strings.Replace(kind.column, " ", "` ", 1), strings.Join(amounts, " INT, "), strings.Join(rows, ", ")))
	}
	for seed, cells := range tables {
		b.press(fmt.Sprintf("[data-do=toggleTable][data-table=seed%d]", seed))
		b.press(fmt.Sprintf("[data-do=chart][data-table=seed%d]", seed))
		b.until("editor.value.includes('`seed%d`') && results.querySelector('.chart')", seed)
		got := run(b, dp.Evaluate[struct {
			Values []string    `json:"values"`
			Points [][]float64 `json:"points"`
		}](readCharts))
		split := run(b, dp.Evaluate[bool]("results.querySelector('figcaption').textContent.includes(' and shop')"))
		first, last := math.Inf(1), math.Inf(-1)
		var want []string
		for _, c := range cells {
			first, last = min(first, c.at), max(last, c.at)
			want = append(want, fmt.Sprintf("%s|%s|%s|%d", c.text, map[bool]string{true: c.shop}[split], c.column, c.value))
		}
		slices.Sort(want)
		slices.Sort(got.Values)
		if !slices.Equal(got.Values, want) {
			t.Errorf("seed %d: the chart shows\n%q, and the table has\n%q", seed, got.Values, want)
		}
		if first == last { // bars
			continue
		}
		if len(got.Points) != len(cells) {
			t.Errorf("seed %d: %d points for %d values", seed, len(got.Points), len(cells))
		}
		for _, c := range cells {
			if !slices.ContainsFunc(got.Points, func(p []float64) bool { return math.Abs(p[0]-(c.at-first)/(last-first)) < 1e-4 && int(p[1]) == c.value }) {
				t.Errorf("seed %d: no point stands for %v: %v", seed, c, got.Points)
			}
		}
	}
}
