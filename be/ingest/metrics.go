package ingest

import (
	"github.com/prometheus/client_golang/prometheus"

	"dorisgo/internal/metric"
)

// Metrics lists the metrics of loads for docs/metrics.md. Those that dashboards read have Doris' names.
var Metrics metric.List

var (
	requests    = Metrics.Counter("doris_be_streaming_load_requests_total", "requests", "Stream Loads that arrived.")
	current     = Metrics.Gauge("doris_be_streaming_load_current_processing", "requests", "Stream Loads that are running.")
	results     = Metrics.Counter("dorisgo_stream_load_results_total", "requests", "Stream Loads that were answered, by the `Status` of their answer.", "status")
	duration    = Metrics.Histogram("doris_be_streaming_load_duration_ms", "milliseconds", "Time from a Stream Load's headers to its answer.")
	amounts     = Metrics.Counter("doris_be_stream_load", "bytes, rows", "Volume of Stream Loads, by type: `receive_bytes` (the size of their bodies) or `load_rows` (the number of stored rows).", "type")
	switched    = Metrics.Counter("dorisgo_group_commit_async_to_sync_total", "loads", "Stream Loads in `async_mode` that had to wait for their commit, by reason: chunked (no Content-Length), size (larger than a group), order (another backend collects the async loads of the UNIQUE KEY table), witness (no backend can keep the second copy of the WAL), forced (`wait_internal_group_commit_finish`), memory or wal_space (there was none left).", "reason")
	filtered    = Metrics.Counter("dorisgo_stream_load_bad_rows_total", "rows", "Rows that Stream Loads and LOAD DATA filtered out of tables with `bad_rows_table`, by outcome: kept, or omitted because of a limit. The outcome no_table counts the bad rows of direct writes that had no table to go to.", "outcome")
	unconverted = Metrics.Counter("dorisgo_stream_load_unconverted_values_total", "values", "Values that Stream Loads and LOAD DATA stored as NULL because they could not be converted to their columns' types.")
	overwrites  = Metrics.Counter("dorisgo_direct_write_overwrite_warnings_total", "loads", "Loads of direct writes whose rows may have overwritten different ones, mostly because a key drops digits of their times. The log and SHOW STREAM LOAD name the table and the fix.")
	memory      = Metrics.Gauge("dorisgo_stream_load_memory_bytes", "bytes", "Memory used by bodies that are still arriving. `group_commit_body_mem_limit` limits it.")
)

// metrics holds the values of one Pipeline.
type metrics struct {
	requests    prometheus.Counter
	current     prometheus.Gauge
	duration    prometheus.Observer
	bytes       prometheus.Counter
	rows        prometheus.Counter
	results     *prometheus.CounterVec
	switched    *prometheus.CounterVec
	badRows     *prometheus.CounterVec
	unconverted prometheus.Counter
	overwrites  prometheus.Counter
}

func newMetrics(reg prometheus.Registerer, heldBytes func() int64) *metrics {
	all, now, took, load := requests.CounterVec(), current.GaugeVec(), duration.HistogramVec(1, 4, 10), amounts.CounterVec()
	nulls, warnings := unconverted.CounterVec(), overwrites.CounterVec()
	m := &metrics{
		requests: all.WithLabelValues(), current: now.WithLabelValues(), duration: took.WithLabelValues(),
		bytes: load.WithLabelValues("receive_bytes"), rows: load.WithLabelValues("load_rows"),
		results: results.CounterVec(), switched: switched.CounterVec(), badRows: filtered.CounterVec(), unconverted: nulls.WithLabelValues(),
		overwrites: warnings.WithLabelValues(),
	}
	if reg != nil {
		held := memory.GaugeFunc(func() float64 { return float64(heldBytes()) })
		reg.MustRegister(all, now, took, load, m.results, m.switched, m.badRows, nulls, warnings, held)
	}
	return m
}

// count adds a load that has ended.
func (m *metrics) count(r *Result) {
	m.duration.Observe(float64(r.LoadTime.Milliseconds()))
	m.bytes.Add(float64(r.Bytes))
	m.rows.Add(float64(r.Counts.Loaded))
	if r.Counts.Unconverted > 0 && r.Err == nil && !r.Duplicate {
		m.unconverted.Add(float64(r.Counts.Unconverted))
	}
	m.results.WithLabelValues(r.Status).Inc()
}
