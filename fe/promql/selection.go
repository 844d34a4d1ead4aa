package promql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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
	// A batch is planned to take maxBatchBytes, or an eighth of the request's memory, and has at most maxBatchSeries.
	maxBatchBytes  = 64 << 20
	maxBatchSeries = 20_000
	// usualDensity is the bytes that a series takes for each millisecond if it is scraped every 15 seconds.
	usualDensity = sampleBytes / 15_000.0
)

// selection has the series of one selector, and implements storage.SeriesSet. A day of 10,000 series would take 900 MB,
// so the samples are fetched in batches while the engine goes through the series.
type selection struct {
	querier
	hints storage.SelectHints
	all   []*series
	// wholeMetrics says that all has every series of its names.
	wholeMetrics bool
	// density is like usualDensity, and follows the batches.
	density float64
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

// batch has the samples of consecutive series of a selection, from the index first on.
type batch struct {
	of     *selection
	first  int
	series []samples
	bytes  int
}

// Select implements storage.Querier.
func (q *querier) Select(_ context.Context, sorted bool, hints *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	sel := &selection{querier: *q, density: usualDensity}
	if hints != nil {
		sel.hints, sel.period = *hints, newPeriod(hints.Start, hints.End)
	}
	var err error
	if sel.all, err = sel.findSeries(matchers, sel.hints.Limit); err != nil {
		return storage.ErrSeriesSet(err)
	}
	sel.wholeMetrics = !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return m.Name != nameLabel })
	if sorted || len(sel.plan(0)) == len(sel.all) {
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

// Iterator implements storage.Series. The engine passes its last iterator if it has finished with that one.
func (s *series) Iterator(finished chunkenc.Iterator) chunkenc.Iterator {
	sel := s.of
	if b := sel.batch; b == nil || b.of != sel || s.at < b.first || s.at >= b.first+len(b.series) {
		if b != nil && (b.of != sel || finished != nil) {
			sel.memory.give(b.bytes)
		}
		sel.batch = nil
		if err := sel.fetch(s.at); err != nil {
			return &iterator{err: err}
		}
	}
	found := &sel.batch.series[s.at-sel.batch.first]
	found.settle()
	likely, atRisk := sel.resultBytes(found)
	sel.memory.atRisk.Add(int64(atRisk))
	if err := sel.memory.take(likely); err != nil {
		return &iterator{err: err}
	}
	return &iterator{rest: *found}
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

func (sel *selection) batchBytes() int { return min(maxBatchBytes, sel.memory.limit()/8) }

// lifetime is the most milliseconds of the period for which a series can have samples.
func (sel *selection) lifetime(s *series) float64 {
	return float64(max(1, min(s.days.end, sel.period.end)-max(s.days.start, sel.period.start)))
}

// plan returns the series for a batch that begins at an index.
func (sel *selection) plan(first int) []*series {
	end, room := first, float64(sel.batchBytes())
	for ; end < min(len(sel.all), first+maxBatchSeries) && room > 0; end++ {
		room -= sel.density * sel.lifetime(sel.all[end])
	}
	return sel.all[first:end]
}

// errDense ends the statement of a batch that takes far more memory than was planned.
var errDense = errors.New("the series have more samples than expected")

// fetch sets sel.batch to a batch that begins at an index.
func (sel *selection) fetch(first int) error {
	for wanted := sel.plan(first); ; wanted = wanted[:(len(wanted)+3)/4] {
		b := &batch{of: sel, first: first, series: make([]samples, len(wanted))}
		err := sel.fill(b, wanted)
		if err == nil {
			lifetimes := 0.0
			for _, s := range wanted {
				lifetimes += sel.lifetime(s)
			}
			sel.batch, sel.density = b, max(float64(b.bytes)/lifetimes, sel.density/8)
			return nil
		}
		sel.memory.give(b.bytes)
		if !errors.Is(err, errDense) {
			return err
		}
	}
}

func (sel *selection) fill(b *batch, wanted []*series) error {
	byID := make(map[int64]*samples, len(wanted))
	for i, s := range wanted {
		byID[s.id] = &b.series[i]
	}
	return sel.read("id, time, value, histogram", prometheus.SamplesTable, sel.whereSamples(wanted), func(rows *block.Block) error {
		grown, err := addRows(byID, rows)
		if err != nil {
			return err
		}
		if len(wanted) > 1 && b.bytes+grown > 3*sel.batchBytes() {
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
func (sel *selection) whereSamples(wanted []*series) string {
	names, ids := make([]string, len(wanted)), make([]int64, len(wanted))
	for i, s := range wanted {
		names[i], ids[i] = s.name, s.id
	}
	names = slices.Compact(names)
	where := fmt.Appendf(nil, "name IN (%s) AND %s", sel.literals(names), sel.period.condition("time"))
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
