package promql

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/histogram"
	promvalue "github.com/prometheus/prometheus/model/value"
	engine "github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/tsdb/chunkenc"

	"dorisgo/block"
	"dorisgo/load/prometheus"
)

var staleMarker = math.Float64frombits(promvalue.StaleNaN)

// samples are those of one series. Stale markers are among the floats.
type samples struct {
	floats     []engine.FPoint
	histograms []engine.HPoint
}

// addRows adds rows of id, time, value and histogram to their series, and returns by how many bytes those have grown.
func addRows(byID map[int64]*samples, rows *block.Block) (grown int, err error) {
	word := func(data []byte, row int) uint64 { return binary.LittleEndian.Uint64(data[8*row:]) }
	ids, times := rows.Col(0).Data(), rows.Col(1).Data()
	values, histograms := rows.Col(2), rows.Col(3)
	for start, end := 0, 0; start < rows.Rows(); start = end {
		id := word(ids, start)
		for end < rows.Rows() && word(ids, end) == id {
			end++
		}
		s := byID[int64(id)]
		if s == nil {
			continue
		}
		floats := slices.Grow(s.floats, end-start)
		grown += sampleBytes * (cap(floats) - cap(s.floats))
		for row := start; row < end; row++ {
			switch ms := int64(word(times, row)) / 1000; {
			case !values.IsNull(row):
				floats = append(floats, engine.FPoint{T: ms, F: math.Float64frombits(word(values.Data(), row))})
			case histograms.IsNull(row):
				floats = append(floats, engine.FPoint{T: ms, F: staleMarker})
			default:
				h, err := prometheus.ParseHistogram(histograms.Raw(row))
				if err != nil {
					return 0, fmt.Errorf("a histogram of id %d in the table samples is not valid: %w", int64(id), err)
				}
				s.histograms = append(s.histograms, engine.HPoint{T: ms, H: h})
				grown += 2*sampleBytes + h.Size()
			}
		}
		s.floats = floats
	}
	return grown, nil
}

// settle sorts the samples, and keeps the greatest for each time. So neither a retry nor the order of arrival changes an answer.
func (s *samples) settle() {
	if !increases(s.floats) {
		slices.SortFunc(s.floats, func(a, b engine.FPoint) int {
			if a.T != b.T {
				return cmp.Compare(a.T, b.T)
			}
			// The bits put 0 before -0, and NaN before a stale marker.
			return cmp.Or(cmp.Compare(b.F, a.F), cmp.Compare(int64(math.Float64bits(b.F)), int64(math.Float64bits(a.F))))
		})
		s.floats = slices.CompactFunc(s.floats, func(a, b engine.FPoint) bool { return a.T == b.T })
	}
	slices.SortFunc(s.histograms, func(a, b engine.HPoint) int {
		if order := cmp.Or(cmp.Compare(a.T, b.T), cmp.Compare(b.H.Count, a.H.Count)); order != 0 {
			return order
		}
		return strings.Compare(b.H.TestExpression(), a.H.TestExpression())
	})
	s.histograms = slices.CompactFunc(s.histograms, func(a, b engine.HPoint) bool { return a.T == b.T })
}

func increases(floats []engine.FPoint) bool {
	for i := 1; i < len(floats); i++ {
		if floats[i].T <= floats[i-1].T {
			return false
		}
	}
	return true
}

// span is about the time from the first of the sorted samples to the last.
func (s *samples) span() (ms int64) {
	if n := len(s.floats); n > 0 {
		ms += s.floats[n-1].T - s.floats[0].T
	}
	if n := len(s.histograms); n > 0 {
		ms += s.histograms[n-1].T - s.histograms[0].T
	}
	return ms
}

// iterator goes through settled samples. It implements chunkenc.Iterator.
type iterator struct {
	// rest are the samples after the current one.
	rest samples
	kind chunkenc.ValueType
	// point has the current time. h is nil unless the current sample is a histogram, and previous likewise for the one before.
	point       engine.FPoint
	h, previous *histogram.FloatHistogram
	err         error
}

// Next prefers a histogram to a float or a stale marker of the same time.
func (it *iterator) Next() chunkenc.ValueType {
	floats, histograms := it.rest.floats, it.rest.histograms
	switch {
	case len(histograms) > 0 && (len(floats) == 0 || histograms[0].T <= floats[0].T):
		it.kind, it.point.T = chunkenc.ValFloatHistogram, histograms[0].T
		it.previous, it.h = it.h, histograms[0].H
		it.rest.histograms = histograms[1:]
		if len(floats) > 0 && floats[0].T == it.point.T {
			it.rest.floats = floats[1:]
		}
	case len(floats) > 0:
		it.kind, it.point = chunkenc.ValFloat, floats[0]
		it.h, it.rest.floats = nil, floats[1:]
	default:
		it.kind = chunkenc.ValNone
	}
	return it.kind
}

func (it *iterator) Seek(ms int64) chunkenc.ValueType { //nolint:govet // the name and signature are those of chunkenc.Iterator
	if it.kind == chunkenc.ValNone {
		it.Next()
	}
	for it.kind != chunkenc.ValNone && it.point.T < ms {
		it.Next()
	}
	return it.kind
}

func (it *iterator) At() (int64, float64) { return it.point.T, it.point.F }
func (it *iterator) AtT() int64           { return it.point.T }
func (*iterator) AtST() int64             { return 0 }
func (it *iterator) Err() error           { return it.err }

// AtHistogram is never called, since Next reports all histograms as having float counts.
func (*iterator) AtHistogram(*histogram.Histogram) (int64, *histogram.Histogram) {
	panic("promql: AtHistogram called for a float histogram")
}

// AtFloatHistogram derives the hint about a counter's reset from the stored neighbor, as Prometheus' storage does.
// The sender's hint may be about a sample that never arrived.
func (it *iterator) AtFloatHistogram(h *histogram.FloatHistogram) (int64, *histogram.FloatHistogram) {
	if h == nil {
		h = &histogram.FloatHistogram{}
	}
	it.h.CopyTo(h)
	if sent := h.CounterResetHint; sent != histogram.GaugeType {
		h.CounterResetHint = histogram.UnknownCounterReset
		if sent != histogram.CounterReset && continues(it.previous, h) {
			h.CounterResetHint = histogram.NotCounterReset
		}
	}
	return it.point.T, h
}

// continues reports whether h is the same counter as previous, with the same buckets. previous may be nil.
func continues(previous, h *histogram.FloatHistogram) bool {
	return previous != nil && previous.CounterResetHint != histogram.GaugeType && previous.Schema == h.Schema && previous.ZeroThreshold == h.ZeroThreshold &&
		slices.Equal(previous.CustomValues, h.CustomValues) && !h.DetectReset(previous)
}
