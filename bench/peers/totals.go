package main

import (
	"context"
	"errors"
	"fmt"
	"io"
)

// A table of totals is seldom merged completely while it is loaded, so its queries follow the loads at once.
const totalLoads, totalLoadRows, totalKeys = 7, 50_000, 300_000

// totalsSource has a table of totals, or one that keeps every row.
type totalsSource struct {
	source
	// numbers is a relation of totalLoadRows numbers.
	numbers string
}

func (s *totalsSource) String() string { return "totals " + s.name }

func ourTotals(name, definition string) *totalsSource {
	setup := []string{"CREATE DATABASE bench", "USE bench", "CREATE TABLE visits " + definition + " KEY(page) DISTRIBUTED BY HASH(page) BUCKETS 1"}
	return &totalsSource{source{name: name, install: ours(0), ask: askOurs, setup: setup}, `numbers("number" = "%d")`}
}

var totalsSources = []*totalsSource{
	ourTotals("dorisgo", "(page VARCHAR(40), hits BIGINT SUM, slowest INT MAX) AGGREGATE"),
	ourTotals("dorisgo, DUPLICATE KEY", "(page VARCHAR(40), hits BIGINT, slowest INT) DUPLICATE"),
	{source{name: clickHouse.name, install: clickHouse.install, ask: askClickHouse, setup: []string{
		"CREATE TABLE visits (page String, hits SimpleAggregateFunction(sum, Int64), slowest SimpleAggregateFunction(max, Int32)) ENGINE AggregatingMergeTree ORDER BY page",
	}}, "numbers(%d)"},
}

var totalsQueries = [][2]string{
	{"sum and max of all keys", "SELECT sum(hits), max(slowest) FROM visits"},
	{"those of one key", "SELECT sum(hits), max(slowest) FROM visits WHERE page = 'page/7919'"},
	{"sums by a prefix of the key", "SELECT left(page, 6) AS p, sum(hits) FROM visits GROUP BY p ORDER BY p"},
}

func compareTotals(ctx context.Context, todo []*totalsSource, out, log io.Writer) error {
	done, err := measureEach(ctx, todo, log, func(s *totalsSource) (*dashboard, error) { return s.measure(ctx) })
	if len(done) > 0 {
		fmt.Fprintln(out, newTimeTable(fmt.Sprintf("totals of %s keys, median ms", figure(totalKeys)), done).text)
	}
	return err
}

func (s *totalsSource) measure(ctx context.Context) (_ *dashboard, err error) {
	c, err := s.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.close()) }()
	for i := range totalLoads {
		const insert = "INSERT INTO visits SELECT concat('page/', (number + %d) * 7919 %% %d), 1, number %% 500 FROM "
		if _, _, err := c.ask(ctx, c, fmt.Sprintf(insert+s.numbers, i*totalLoadRows, totalKeys, totalLoadRows)); err != nil {
			return nil, err
		}
	}
	d := &dashboard{name: s.name}
	for _, q := range totalsQueries {
		median, answers, err := c.repeat(ctx, min(*duration, panelTime), func() string { return q[1] })
		if err != nil {
			return nil, err
		}
		d.titles, d.times, d.answers = append(d.titles, q[0]), append(d.times, median), append(d.answers, answers)
	}
	return d, nil
}
