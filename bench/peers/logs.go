package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"dorisgo/internal/retry"
)

// logBatch is how many lines a shipper sends at a time.
const logBatch = 5000

// searcher asks about other words and times in each query.
type searcher struct {
	logDialect
	rng  *rand.Rand
	logs *podLogs
}

// between is the filter for the seconds of the day from one up to another.
func (s searcher) between(from, to int) string {
	at := func(second int) string { return time.Unix(firstReport+int64(second), 0).UTC().Format(s.clock) }
	return fmt.Sprintf(s.span, at(from), at(to))
}

// today adds a range of nearly the whole day to some filters, as a search page does.
func (s searcher) today(filters ...string) string {
	return strings.Join(append([]string{s.between(s.rng.IntN(600), day-s.rng.IntN(600))}, filters...), s.and)
}

// anyOf fills a filter with one of some texts.
func (s searcher) anyOf(filter string, texts []string) string {
	return fmt.Sprintf(filter, pick(s.rng, texts))
}

// request finds the lines with an id.
func (s searcher) request(filter, id string) string {
	return fmt.Sprintf(s.newest, s.between(0, day)+s.and+fmt.Sprintf(filter, id))
}

var questions = []struct {
	title string
	query func(s searcher) string
}{
	{"newest 100 lines", func(s searcher) string { return fmt.Sprintf(s.newest, s.today()) }},
	{"newest 100 of one pod", func(s searcher) string { return fmt.Sprintf(s.newest, s.today(s.anyOf(s.pod, s.logs.pods))) }},
	{"newest 100 with a common word", func(s searcher) string { return fmt.Sprintf(s.newest, s.today(s.anyOf(s.word, commonWords))) }},
	{"lines of a request id", func(s searcher) string { return s.request(s.word, pick(s.rng, s.logs.ids)) }},
	{"lines with a part of an id", func(s searcher) string { return s.request(s.part, pick(s.rng, s.logs.ids)[11:21]) }},
	{"count of a common word", func(s searcher) string { return fmt.Sprintf(s.count, s.today(s.anyOf(s.word, commonWords))) }},
	{"count of a phrase", func(s searcher) string { return fmt.Sprintf(s.count, s.today(s.anyOf(s.phrase, phrases))) }},
	{"count of a regular expression", func(s searcher) string {
		return fmt.Sprintf(s.count, s.today(fmt.Sprintf(s.pattern, s.anyOf(" %s [0-9]{4,} ms", timings))))
	}},
	{"a word by minute, 6 hours", func(s searcher) string {
		from := 60 * s.rng.IntN(18*60)
		return fmt.Sprintf(s.minutes, s.between(from, from+6*hour)+s.and+s.anyOf(s.word, commonWords))
	}},
	{"errors by service", func(s searcher) string { return fmt.Sprintf(s.top, s.today(s.errors), s.service, 20) }},
	{"top ten users", func(s searcher) string { return fmt.Sprintf(s.top, s.today(s.withUser), s.user, 10) }},
}

// logFile has the lines that all servers get.
type logFile struct {
	*podLogs
	file *os.File
	// ends are the offsets between its batches, from 0 on.
	ends []int64
}

// newLogFile writes the lines to a file without a name, which goes with the process.
func newLogFile() (*logFile, error) {
	file, err := os.CreateTemp("", "dorisgo-bench-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, err
	}
	f := &logFile{podLogs: newPodLogs(*logLines), file: file, ends: []int64{0}}
	var batch []byte
	for f.written < f.lines {
		batch = batch[:0]
		for range min(logBatch, f.lines-f.written) {
			batch = f.appendLine(batch)
		}
		if _, err := file.Write(batch); err != nil {
			return nil, err
		}
		f.ends = append(f.ends, f.ends[len(f.ends)-1]+int64(len(batch)))
	}
	return f, nil
}

func compareLogs() *comparison {
	var f *logFile // the first trial makes it
	c := &comparison{name: "logs", table: func(done []*dashboard) string {
		t := newTimeTable(fmt.Sprintf("%s lines of %d bytes, median ms", figure(f.lines), f.ends[len(f.ends)-1]/int64(f.lines)), done)
		t.add("lines/s of the load, until visible", func(d *dashboard) float64 { return d.loadRate })
		t.add("bytes a line", func(d *dashboard) float64 { return d.rowBytes })
		return t.text
	}}
	for _, s := range logSources {
		c.trials = append(c.trials, trial{&s.source, func(ctx context.Context, conn *connection, d *dashboard) (err error) {
			if f == nil {
				if f, err = newLogFile(); err != nil {
					return err
				}
			}
			return s.measure(ctx, conn, f, d)
		}})
	}
	return c
}

func (s *logSource) measure(ctx context.Context, c *connection, f *logFile, d *dashboard) error {
	if err := s.load(ctx, c, f, d); err != nil {
		return err
	}
	for i, q := range questions {
		who := searcher{s.logDialect, rand.New(rand.NewPCG(4, uint64(i))), f.podLogs}
		if err := d.add(ctx, c, q.title, func() string { return q.query(who) }); err != nil {
			return err
		}
		// Only a line's time and message are spelled alike by all servers.
		for n, values := range d.answers[i] {
			d.answers[i][n] = slices.Concat([]string{inUTC(values[0])}, values[1:min(len(values), 2)])
		}
	}
	return nil
}

// load sends all lines, and leaves the server some time for its merges.
func (s *logSource) load(ctx context.Context, c *connection, f *logFile, d *dashboard) error {
	start := time.Now()
	senders, sending := errgroup.WithContext(ctx)
	senders.SetLimit(s.senders)
	for i := 0; i+1 < len(f.ends); i += s.batches {
		from, to := f.ends[i], f.ends[min(i+s.batches, len(f.ends)-1)]
		senders.Go(func() error {
			lines := make([]byte, to-from)
			if _, err := f.file.ReadAt(lines, from); err != nil {
				return err
			}
			return s.send(sending, c, lines)
		})
	}
	if err := senders.Wait(); err != nil {
		return err
	}
	if err := c.awaitRows(ctx, fmt.Sprintf(s.count, searcher{logDialect: s.logDialect}.between(0, day)), f.lines); err != nil {
		return err
	}
	d.loadRate = float64(f.lines) / time.Since(start).Seconds()
	// VictoriaLogs counts new lines a moment before it finds them.
	retry.Sleep(ctx, mergeTime())
	return c.weigh(ctx, d, float64(f.lines))
}
