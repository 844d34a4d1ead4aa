package promql

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	promvalue "github.com/prometheus/prometheus/model/value"
	engine "github.com/prometheus/prometheus/promql"

	"dorisgo/block"
	"dorisgo/load/prometheus"
)

var staleMarker = math.Float64frombits(promvalue.StaleNaN)

// samples are those of one series. Stale markers are among the floats.
type samples struct {
	floats     []engine.FPoint
	histograms []engine.HPoint
	// runs have more floats, until settle joins them. A file has a series' samples in order, but files and
	// backends come in any order. So sorting the runs usually is enough, and takes far less time than sorting the samples.
	runs [][]engine.FPoint
}

// minRun is the least capacity of a run.
const minRun = 32

// grow makes room for n more floats, and returns the bytes that this has taken.
func (s *samples) grow(n int) (bytes int) {
	before := cap(s.floats)
	if len(s.floats) > 0 && (n >= minRun || len(s.floats) >= minRun && len(s.floats)+n > before) {
		s.runs = append(s.runs, s.floats)
		s.floats, before = nil, 0
		n = max(n, minRun)
	}
	s.floats = slices.Grow(s.floats, n)
	return sampleBytes * (cap(s.floats) - before)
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
		grown += s.grow(end - start)
		floats := s.floats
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
	if s.runs != nil {
		if len(s.floats) > 0 {
			s.runs = append(s.runs, s.floats)
		}
		s.floats, s.runs = joinRuns(s.runs), nil
	}
	if !increases(s.floats) {
		slices.SortFunc(s.floats, compareFloats)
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

// compareFloats orders samples by time, and the greatest of a time first.
func compareFloats(a, b engine.FPoint) int {
	if a.T != b.T {
		return cmp.Compare(a.T, b.T)
	}
	// The bits put 0 before -0, and NaN before a stale marker.
	return cmp.Or(cmp.Compare(b.F, a.F), cmp.Compare(int64(math.Float64bits(b.F)), int64(math.Float64bits(a.F))))
}

// joinRuns returns the samples of all runs, which are in order if each run is. It sorts only those of runs that overlap.
func joinRuns(runs [][]engine.FPoint) []engine.FPoint {
	slices.SortFunc(runs, func(a, b []engine.FPoint) int { return cmp.Compare(a[0].T, b[0].T) })
	all := slices.Concat(runs...)
	for start := 0; len(runs) > 0; {
		n, end := 0, start
		latest := runs[0][0].T
		for ; n < len(runs) && runs[n][0].T <= latest; n++ {
			end += len(runs[n])
			latest = max(latest, runs[n][len(runs[n])-1].T)
		}
		if n > 1 {
			slices.SortFunc(all[start:end], compareFloats)
		}
		start, runs = end, runs[n:]
	}
	return all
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
