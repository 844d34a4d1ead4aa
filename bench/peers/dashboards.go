package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"dorisgo/bench"
	"dorisgo/internal/retry"
)

const (
	// liveRate is how many rows a second arrive beside the last measurement.
	liveRate = 50_000
	// compared is how many answers of each panel must agree. No panel is asked less often.
	compared  = 4
	panelTime = 2 * time.Second
	patience  = 5 * time.Minute
)

// dashboard is what was measured of one source. Times are medians in milliseconds.
type dashboard struct {
	name string
	// titles and times have one entry for each panel, and answers its first answers one after another.
	titles  []string
	times   []float64
	answers [][][]string
	// live is the time of the first panel beside writes, which reached liveRate rows a second.
	live, liveRate     float64
	loadRate, rowBytes float64
	// rowMicros is the server's CPU time for writing a row.
	rowMicros float64
}

// comparison is a table of queries, with a column for each trial.
type comparison struct {
	// name is for -only.
	name   string
	trials []trial
	table  func([]*dashboard) string
}

// trial is a comparison's work on one server, which is started for it.
type trial struct {
	*source
	measure func(context.Context, *connection, *dashboard) error
}

func (c *comparison) nameOf(t trial) string { return c.name + " " + t.name }

// run makes one trial after another, and prints those that did not fail. One whose answers differ from the first
// one's has failed.
func (c *comparison) run(ctx context.Context, out, log io.Writer) (failures error) {
	var done []*dashboard
	for _, t := range c.trials {
		if ctx.Err() != nil {
			break
		}
		start := time.Now()
		d, err := t.run(ctx)
		if err == nil && len(done) > 0 {
			err = d.agrees(done[0])
		}
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("%s: %w", c.nameOf(t), err))
			continue
		}
		done = append(done, d)
		fmt.Fprintf(log, "%s, measured in %s: %.1f ms\n", c.nameOf(t), time.Since(start).Round(time.Second), d.times)
	}
	if len(done) > 0 {
		fmt.Fprintln(out, c.table(done))
	}
	return failures
}

func (t trial) run(ctx context.Context) (*dashboard, error) {
	c, err := t.connect(ctx)
	if err != nil {
		return nil, err
	}
	d := &dashboard{name: t.name}
	return d, errors.Join(t.measure(ctx, c, d), c.close())
}

// add measures a panel, whose queries next makes.
func (d *dashboard) add(ctx context.Context, c *connection, title string, next func() string) error {
	median, answers, err := c.repeat(ctx, min(*duration, panelTime), next)
	d.titles = append(d.titles, title)
	d.times = append(d.times, median)
	d.answers = append(d.answers, answers)
	return err
}

func compareDashboards() *comparison {
	c := &comparison{name: "dashboards", table: dashboardTable}
	for _, s := range sources {
		c.trials = append(c.trials, trial{s, measureDashboard})
	}
	return c
}

func measureDashboard(ctx context.Context, c *connection, d *dashboard) error {
	f := newFleet(*hosts, !c.csv)
	if err := c.load(ctx, f, d); err != nil {
		return err
	}
	for i, p := range panels {
		v := viewer{c.dialect, rand.New(rand.NewPCG(2, uint64(i))), *hosts}
		if err := d.add(ctx, c, p.title, func() string { return v.fill(p, 0, *hours*hour) }); err != nil {
			return err
		}
	}
	return c.watch(ctx, f, d)
}

// load fills the table, and leaves the server some time for its merges.
func (c *connection) load(ctx context.Context, f *fleet, d *dashboard) error {
	var body []byte
	start := time.Now()
	for range *hours * hourlyReports {
		body = f.appendReport(body)
		if c.csv && f.reports%60 != 0 { // ClickHouse's manual asks for large batches
			continue
		}
		if err := c.write(ctx, body); err != nil {
			return err
		}
		body = body[:0]
	}
	if err := c.awaitRows(ctx, countReports, *hosts*f.reports); err != nil {
		return err
	}
	rows := float64(*hosts * f.reports)
	d.loadRate = rows / time.Since(start).Seconds()
	retry.Sleep(ctx, min(*duration*2, 20*time.Second))
	return c.weigh(ctx, d, rows)
}

// weigh notes the bytes on disk of each of so many rows.
func (c *connection) weigh(ctx context.Context, d *dashboard, rows float64) error {
	for _, sql := range c.size {
		size, err := c.sum(ctx, sql, c.sizeAt)
		if err != nil {
			return err
		}
		d.rowBytes += float64(size) / rows
	}
	if c.files == "" {
		return nil
	}
	return filepath.Walk(filepath.Join(c.server.Dir, c.files), func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			d.rowBytes += float64(info.Size()) / rows
		}
		return err
	})
}

func (c *connection) sum(ctx context.Context, sql string, column int) (sum int, _ error) {
	rows, _, err := c.ask(ctx, c, sql)
	for _, r := range rows {
		n, bad := strconv.Atoi(r[column])
		sum, err = sum+n, errors.Join(err, bad)
	}
	return sum, err
}

const countReports = "SELECT count(*) FROM cpu"

// awaitRows waits until a query counts all that was written.
func (c *connection) awaitRows(ctx context.Context, count string, want int) error {
	deadline := time.Now().Add(patience)
	for now := range retry.NowAndEvery(ctx, 100*time.Millisecond) {
		got, err := c.sum(ctx, count, 0)
		if err != nil || got == want {
			return err
		}
		if got > want || now.After(deadline) {
			return fmt.Errorf("the table has %d rows, but %d were written", got, want)
		}
	}
	return ctx.Err()
}

// repeat asks one query after another. Those of the first half warm up caches and Java's compiler, and do not count.
func (c *connection) repeat(ctx context.Context, length time.Duration, next func() string) (median float64, answers [][]string, _ error) {
	var times []time.Duration
	for start := time.Now(); len(times) < compared || time.Since(start) < length; {
		sql := next()
		rows, took, err := c.ask(ctx, c, sql)
		if err := errors.Join(err, ctx.Err()); err != nil {
			return 0, nil, fmt.Errorf("%s: %w", sql, err)
		}
		if len(times) < compared {
			answers = append(answers, rows...)
		}
		times = append(times, took)
	}
	times = slices.Sorted(slices.Values(times[len(times)/2:]))
	return times[len(times)/2].Seconds() * 1000, answers, nil
}

// watch charts the newest hour of a host while the fleet goes on reporting.
func (c *connection) watch(ctx context.Context, f *fleet, d *dashboard) error {
	length, pause := *duration, time.Duration(*hosts)*time.Second/liveRate
	var newest atomic.Int64
	newest.Store(int64(f.reports * reportEvery))
	var writer errgroup.Group
	writer.Go(func() error {
		var body []byte
		for start, sent := time.Now(), 1; time.Since(start) < length; sent++ {
			body = f.appendReport(body[:0])
			if err := c.write(ctx, body); err != nil {
				return err
			}
			newest.Add(reportEvery)
			retry.Sleep(ctx, time.Duration(sent)*pause-time.Since(start))
			d.liveRate = float64(*hosts*sent) / time.Since(start).Seconds()
		}
		return nil
	})
	v := viewer{c.dialect, rand.New(rand.NewPCG(3, 0)), *hosts}
	median, _, err := c.repeat(ctx, length, func() string {
		// Without a pause, most queries would fall into the moments when queries are fast.
		retry.Sleep(ctx, time.Duration(v.rng.IntN(50))*time.Millisecond)
		now := int(newest.Load())
		return v.fill(panels[0], now-hour, now)
	})
	if err := errors.Join(err, writer.Wait()); err != nil {
		return err
	}
	d.live = median
	return c.awaitRows(ctx, countReports, *hosts*f.reports)
}

// agrees compares each value of the answers.
func (d *dashboard) agrees(other *dashboard) error {
	for i, got := range d.answers {
		want := other.answers[i]
		if len(got) != len(want) {
			return fmt.Errorf("%s: %d rows, but %s has %d", d.titles[i], len(got), other.name, len(want))
		}
		for n := range got {
			if !slices.EqualFunc(got[n], want[n], sameValue) {
				return fmt.Errorf("%s: %q, but %s has %q", d.titles[i], got[n], other.name, want[n])
			}
		}
	}
	return nil
}

var plainTime = strings.NewReplacer("T", " ", ".000000", "", "Z", "")

func sameValue(a, b string) bool {
	x, errA := strconv.ParseFloat(a, 64)
	y, errB := strconv.ParseFloat(b, 64)
	if errA == nil && errB == nil {
		return math.Abs(x-y) < 1e-9
	}
	return plainTime.Replace(a) == plainTime.Replace(b)
}

func (d *dashboard) geometricMean() float64 {
	sum := 0.0
	for _, ms := range d.times {
		sum += math.Log(ms)
	}
	return math.Exp(sum / float64(len(d.times)))
}

// timeTable is Markdown with a column for each source.
type timeTable struct {
	all  []*dashboard
	text string
}

// newTimeTable begins with the times of the panels, and their means.
func newTimeTable(corner string, all []*dashboard) *timeTable {
	head := []string{corner}
	for _, d := range all {
		head = append(head, d.name)
	}
	t := &timeTable{all, row(head) + "|---|" + strings.Repeat("--:|", len(all)) + "\n"}
	for i, title := range all[0].titles {
		t.add(title, func(d *dashboard) float64 { return d.times[i] })
	}
	t.add("**geometric mean**", (*dashboard).geometricMean)
	t.add(all[0].name+"'s mean divided by it", func(d *dashboard) float64 { return all[0].geometricMean() / d.geometricMean() })
	return t
}

func (t *timeTable) add(title string, value func(*dashboard) float64) {
	cells := []string{title}
	for _, d := range t.all {
		cells = append(cells, bench.Figure(value(d)))
	}
	t.text += row(cells)
}

func figure(n int) string { return bench.Figure(float64(n)) }

func dashboardTable(all []*dashboard) string {
	t := newTimeTable(fmt.Sprintf("%s rows of %s hosts, median ms", figure(*hosts**hours*hourlyReports), figure(*hosts)), all)
	t.add("one host, newest hour, beside writes", func(d *dashboard) float64 { return d.live })
	t.add("rows/s of those writes", func(d *dashboard) float64 { return d.liveRate })
	t.add("rows/s of the load, one client", func(d *dashboard) float64 { return d.loadRate })
	t.add("bytes a row", func(d *dashboard) float64 { return d.rowBytes })
	return t.text
}
