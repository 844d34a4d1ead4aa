package promql

import (
	"math"
	"slices"

	"github.com/prometheus/prometheus/model/histogram"
	engine "github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
)

// iterator goes through settled samples. It implements chunkenc.Iterator.
//
// At each step without a new sample, the engine reads a range selector's last window again. So a pod of the first day would
// cost time all month. A stale marker just beyond that window empties the engine's buffer, and range selectors ignore it.
type iterator struct {
	// rest are the samples after the current one. more, if it is set, returns those that follow them.
	rest    samples
	more    func() (_ samples, last bool, _ error)
	windows windows
	// mayMark says that a gap after the current sample gets a stale marker.
	mayMark bool

	kind chunkenc.ValueType
	// point has the current time. h is nil unless the last stored sample is a histogram, and previous likewise for the one before.
	point       engine.FPoint
	h, previous *histogram.FloatHistogram
	err         error
}

// Next prefers a histogram to a float or a stale marker of the same time.
func (it *iterator) Next() chunkenc.ValueType {
	for it.more != nil && len(it.rest.floats)+len(it.rest.histograms) == 0 {
		var last bool
		it.rest, last, it.err = it.more()
		if last || it.err != nil {
			it.more = nil
		}
	}
	floats, histograms := it.rest.floats, it.rest.histograms
	next := int64(math.MaxInt64)
	if len(floats) > 0 {
		next = floats[0].T
	}
	if len(histograms) > 0 {
		next = min(next, histograms[0].T)
	}
	switch {
	case it.mayMark && it.err == nil && next > it.point.T+it.windows.length+it.windows.step+1:
		it.kind, it.point = chunkenc.ValFloat, engine.FPoint{T: it.point.T + it.windows.length + 1, F: staleMarker}
		it.mayMark = false
		return it.kind
	case len(histograms) > 0 && histograms[0].T == next:
		it.kind, it.point.T = chunkenc.ValFloatHistogram, next
		it.previous, it.h = it.h, histograms[0].H
		it.rest.histograms = histograms[1:]
		if len(floats) > 0 && floats[0].T == next {
			it.rest.floats = floats[1:]
		}
	case len(floats) > 0:
		it.kind, it.point = chunkenc.ValFloat, floats[0]
		it.h, it.rest.floats = nil, floats[1:]
	default:
		it.kind = chunkenc.ValNone
		return it.kind
	}
	it.mayMark = it.windows.ofRange && it.windows.step > 0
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

// times returns the samples that timestamp() can see, without their values: the last one for each step.
func (it *iterator) times(w windows) (floats []engine.FPoint) {
	for it.Next() != chunkenc.ValNone {
		point := engine.FPoint{T: it.point.T}
		if it.kind == chunkenc.ValFloat {
			point = it.point // which may be a stale marker
		}
		if n := len(floats); n > 0 && w.step > 0 && point.T <= w.endOf(floats[n-1].T) {
			floats = floats[:n-1]
		}
		floats = append(floats, point)
	}
	return slices.Clone(floats)
}
