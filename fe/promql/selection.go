package promql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/util/annotations"

	"dorisgo/block"
	"dorisgo/load/prometheus"
)

const (
	// A batch is planned to take maxBatchBytes, or half of a medium slot, and has at most maxBatchSeries.
	maxBatchBytes  = 32 << 20
	maxBatchSeries = 20_000
	// usualDensity is the bytes that a series takes for each millisecond if it is scraped every 15 seconds.
	usualDensity = sampleBytes / 15_000.0
	minDensity   = usualDensity / 1e6
)

// selection has the series of one selector, and implements storage.SeriesSet. A day of 10,000 series would take 900 MB,
// so the samples are fetched in batches while the engine goes through the series.
type selection struct {
	querier
	hints   storage.SelectHints
	windows windows
	all     []*series
	// wholeMetrics says that all has every series of its names.
	wholeMetrics bool
	// density is like usualDensity, and follows the batches.
	density float64
	// timesBytes is what the iterators for timestamp() hold until the engine turns to another selector.
	timesBytes int
	// given counts the calls of Next.
	given int
}

// series implements storage.Series.
type series struct {
	name   string
	id     int64
	labels labels.Labels
	// days are those for which the series has rows.
	days period
	// at is its index in of.all.
	of *selection
	at int
}

// batch has the samples of consecutive series of a selection, from the index first on. A series that is too
// large for a batch has several, each for a part of the selection's period.
type batch struct {
	of     *selection
	first  int
	period period
	series []samples
	bytes  int
}

// Select implements storage.Querier.
func (q *querier) Select(_ context.Context, sorted bool, hints *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	sel := &selection{querier: *q, windows: q.windows[selectorKey(matchers)]}
	sel.density = usualDensity * sel.windows.share()
	if hints != nil {
		sel.hints, sel.period = *hints, newPeriod(hints.Start, hints.End)
	}
	var err error
	if sel.all, err = sel.findSeries(matchers, sel.hints.Limit); err != nil {
		return storage.ErrSeriesSet(err)
	}
	sel.wholeMetrics = !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return m.Name != nameLabel })
	if sorted || len(sel.plan(0, sel.period)) == len(sel.all) {
		slices.SortFunc(sel.all, func(a, b *series) int { return labels.Compare(a.labels, b.labels) })
	} else { // in the table's order, each batch reads another part of the files
		slices.SortFunc(sel.all, func(a, b *series) int { return cmp.Or(strings.Compare(a.name, b.name), cmp.Compare(a.id, b.id)) })
	}
	for i, s := range sel.all {
		s.of, s.at = sel, i
	}
	return sel
}

func (sel *selection) Next() bool {
	sel.given++
	return sel.given <= len(sel.all)
}

func (sel *selection) At() storage.Series            { return sel.all[sel.given-1] }
func (*selection) Err() error                        { return nil }
func (*selection) Warnings() annotations.Annotations { return nil }

func (s *series) Labels() labels.Labels { return s.labels }

// Iterator implements storage.Series. The engine finishes with one series before it asks for the next, except in timestamp().
func (s *series) Iterator(chunkenc.Iterator) chunkenc.Iterator {
	sel, from := s.of, s.of.period.start
	it := &iterator{windows: sel.windows, more: func() (samples, bool, error) {
		found, until, err := sel.samplesOf(s.at, from)
		from = until + 1
		return found, until == sel.period.end, err
	}}
	if !sel.windows.onlyTimes {
		return it
	}
	times := it.times(sel.windows)
	if err := cmp.Or(it.err, sel.memory.take(sampleBytes*len(times))); err != nil {
		return &iterator{err: err}
	}
	sel.timesBytes += sampleBytes * len(times)
	return &iterator{rest: samples{floats: times}}
}

// samplesOf returns the samples of the series at an index, from one time until another.
func (sel *selection) samplesOf(at int, from int64) (_ samples, until int64, _ error) {
	b := sel.batch
	if b == nil || b.of != sel || at < b.first || at >= b.first+len(b.series) || b.period.start != from {
		if b != nil && b.of != sel {
			sel.memory.give(b.of.timesBytes)
			b.of.timesBytes = 0
		}
		needed := int64(math.MaxInt64)
		if from > sel.period.start {
			needed = from - sel.hints.Range
		}
		sel.dropBatch(needed)
		if err := sel.fetch(at, period{from, sel.period.end}); err != nil {
			return samples{}, 0, err
		}
		b = sel.batch
	}
	found := &b.series[at-b.first]
	found.settle()
	likely, atRisk := sel.resultBytes(found)
	if err := cmp.Or(sel.memory.risk(atRisk), sel.memory.expect(likely)); err != nil {
		return samples{}, 0, err
	}
	return *found, b.period.end, nil
}

// dropBatch frees s.batch. The engine has copied the samples from a time on into its window, so their bytes stay taken.
func (s *Storage) dropBatch(needed int64) {
	if s.batch != nil {
		s.inWindow = append(s.inWindow, batch{period: s.batch.period, bytes: s.batch.bytes})
		s.batch = nil
	}
	for len(s.inWindow) > 0 && s.inWindow[0].period.end < needed {
		s.memory.give(s.inWindow[0].bytes)
		s.inWindow = s.inWindow[1:]
	}
}

// resultBytes estimates what the engine will make of a series. The engine's own limit knows nothing of other requests.
func (sel *selection) resultBytes(s *samples) (likely, atRisk int) {
	points, size := len(s.floats)+len(s.histograms), pointBytes
	if len(s.histograms) > 0 {
		size += s.histograms[0].H.Size()
	}
	switch h := &sel.hints; {
	case points == 0:
		return 0, 0
	case h.Step > 0:
		window := cmp.Or(h.Range, lookback.Milliseconds())
		points = int(max(0, min(s.span()+window, sel.period.length()-window))/h.Step + 1)
	case h.Range == 0 || h.Func != "":
		points = 1
	}
	return points * size, max(0, sel.room-points) * pointBytes
}

func (sel *selection) batchBytes() int {
	return min(maxBatchBytes, mediumSlot.bytes(sel.memory.budget.Limit())/2)
}

// lifetime is the most milliseconds of a period for which some series can have samples, added up.
func lifetime(p period, all ...*series) (ms float64) {
	for _, s := range all {
		ms += float64(max(1, min(s.days.end, p.end)-max(s.days.start, p.start)))
	}
	return ms
}

// plan returns the series for a batch that begins at an index. The rest of a series gets a batch of its own.
func (sel *selection) plan(first int, p period) []*series {
	end, room := first, float64(sel.batchBytes())
	for ; end < min(len(sel.all), first+maxBatchSeries); end++ {
		room -= sel.density * lifetime(p, sel.all[end])
		if end > first && (room < 0 || p != sel.period) {
			break
		}
	}
	return sel.all[first:end]
}

// errDense ends the statement of a batch that takes far more memory than was planned.
var errDense = errors.New("the series have more samples than expected")

// fetch sets sel.batch to a batch that begins at an index, and at the start of a period.
func (sel *selection) fetch(first int, p period) error {
	for {
		wanted := sel.plan(first, p)
		b := &batch{of: sel, first: first, period: p, series: make([]samples, len(wanted))}
		if fits := float64(sel.batchBytes()) / sel.density; len(wanted) == 1 && fits < lifetime(p, wanted...) {
			b.period.end = min(p.end, max(p.start, wanted[0].days.start)+int64(fits))
		}
		ms := lifetime(b.period, wanted...)
		// If the statement had begun before the wait, the backends would have to keep its rows meanwhile.
		if err := sel.memory.admit(int(sel.memory.charged.Load()) + min(int(sel.density*ms), sel.batchBytes())); err != nil {
			return err
		}
		err := sel.fill(b, wanted)
		if err == nil {
			sel.batch, sel.density = b, max(float64(b.bytes)/ms, sel.density/8, minDensity)
			return nil
		}
		sel.memory.give(b.bytes)
		if !errors.Is(err, errDense) {
			return err
		}
		sel.density = 4 * max(sel.density, float64(sel.batchBytes())/ms)
	}
}

func (sel *selection) fill(b *batch, wanted []*series) error {
	byID := make(map[int64]*samples, len(wanted))
	for i, s := range wanted {
		byID[s.id] = &b.series[i]
	}
	divisible := len(wanted) > 1 || lifetime(b.period, wanted...) > 1
	return sel.read("id, time, value, histogram", prometheus.SamplesTable, sel.whereSamples(wanted, b.period), func(rows *block.Block) error {
		grown, err := addRows(byID, rows)
		if err != nil {
			return err
		}
		if divisible && b.bytes+grown > 2*sel.batchBytes() {
			return errDense
		}
		if err := sel.memory.take(grown); err != nil {
			return err
		}
		b.bytes += grown
		return nil
	})
}

// whereSamples lists the ids only if a range of them would not do, since a long list costs as much as its rows.
func (sel *selection) whereSamples(wanted []*series, p period) string {
	names, ids := make([]string, len(wanted)), make([]int64, len(wanted))
	for i, s := range wanted {
		names[i], ids[i] = s.name, s.id
	}
	names = slices.Compact(names)
	where := fmt.Appendf(nil, "name IN (%s) AND %s", sel.literals(names), sel.windows.condition(p))
	switch {
	case sel.wholeMetrics && len(wanted) == len(sel.all):
	case sel.wholeMetrics && len(names) == 1:
		where = fmt.Appendf(where, " AND id BETWEEN %d AND %d", slices.Min(ids), slices.Max(ids))
	default:
		where = append(where, " AND id IN ("...)
		for _, id := range ids {
			where = append(strconv.AppendInt(where, id, 10), ',')
		}
		where[len(where)-1] = ')'
	}
	return string(where)
}
