package main

import (
	"context"
	"fmt"
)

// suite is a few queries on one table, which follow its loads at once.
type suite struct {
	// name is for -only.
	name, title string
	// insert is a load, given its first number and a relation of suiteLoadRows numbers.
	insert string
	// queries have a title, a text, and ClickHouse's text if that differs.
	queries [][]string
}

const suiteLoads, suiteLoadRows = 7, 50_000

// A table of totals is seldom merged completely while it is loaded.
var totals = &suite{"totals", "totals of 300,000 keys", "INSERT INTO visits SELECT concat('page/', (number + %d) * 7919 %% 300000), 1, number %% 500 FROM %s", [][]string{
	{"sum and max of all keys", "SELECT sum(hits), max(slowest) FROM visits"},
	{"those of one key", "SELECT sum(hits), max(slowest) FROM visits WHERE page = 'page/7919'"},
	{"sums by a prefix of the key", "SELECT left(page, 6) AS p, sum(hits) FROM visits GROUP BY p ORDER BY p"},
}}

var nested = &suite{"nested", "arrays and maps in 350,000 rows", `INSERT INTO visits SELECT concat('page/', n), [concat('tag', n %% 300), concat('tag', n %% 71), concat('tag', n %% 13)],
	[n %% 1000, n %% 999, n %% 97, n %% 7], map('host', concat('h', n %% 4001), 'app', concat('a', n %% 30)) FROM (SELECT number + %d AS n FROM %s) AS numbered`, [][]string{
	{"an array has a value", "SELECT count(*) FROM visits WHERE array_contains(tags, 'tag7')", "SELECT count(*) FROM visits WHERE has(tags, 'tag7')"},
	{"a value of a map", "SELECT count(*) FROM visits WHERE labels['app'] = 'a7'"},
	{"the sum of an array", "SELECT sum(array_sum(counts)) FROM visits", "SELECT sum(arraySum(counts)) FROM visits"},
}}

func compareTotals() *comparison {
	return totals.compare(
		totals.onOurs("dorisgo", "(page VARCHAR(40), hits BIGINT SUM, slowest INT MAX) AGGREGATE"),
		totals.onOurs("dorisgo, DUPLICATE KEY", "(page VARCHAR(40), hits BIGINT, slowest INT) DUPLICATE"),
		totals.onClickHouse("(page String, hits SimpleAggregateFunction(sum, Int64), slowest SimpleAggregateFunction(max, Int32)) ENGINE AggregatingMergeTree"))
}

func compareNested() *comparison {
	return nested.compare(
		nested.onOurs("dorisgo", "(page VARCHAR(40), tags ARRAY<STRING>, counts ARRAY<INT>, labels MAP<STRING, STRING>) DUPLICATE"),
		nested.onClickHouse("(page String, tags Array(String), counts Array(Int32), labels Map(String, String)) ENGINE MergeTree"))
}

func (s *suite) compare(trials ...trial) *comparison {
	return &comparison{s.name, trials, func(done []*dashboard) string { return newTimeTable(s.title+", median ms", done).text }}
}

func (s *suite) onOurs(name, definition string) trial {
	setup := []string{"CREATE DATABASE bench", "USE bench", "CREATE TABLE visits " + definition + " KEY(page) DISTRIBUTED BY HASH(page) BUCKETS 1"}
	return trial{&source{name: name, install: ours(0), ask: askOurs, setup: setup}, s.measure}
}

func (s *suite) onClickHouse(definition string) trial {
	setup := []string{"CREATE TABLE visits " + definition + " ORDER BY page"}
	return trial{&source{name: clickHouse.name, install: clickHouse.install, ask: askClickHouse, setup: setup}, s.measure}
}

func (s *suite) measure(ctx context.Context, c *connection, d *dashboard) error {
	numbers := `numbers("number" = "%d")`
	if c.name == clickHouse.name {
		numbers = "numbers(%d)"
	}
	for i := range suiteLoads {
		if _, _, err := c.ask(ctx, c, fmt.Sprintf(s.insert, i*suiteLoadRows, fmt.Sprintf(numbers, suiteLoadRows))); err != nil {
			return err
		}
	}
	for _, q := range s.queries {
		text := q[1]
		if c.name == clickHouse.name {
			text = q[len(q)-1]
		}
		if err := d.add(ctx, c, q[0], func() string { return text }); err != nil {
			return err
		}
	}
	return nil
}
