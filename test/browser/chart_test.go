package browsertest

import (
	"fmt"
	"testing"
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
