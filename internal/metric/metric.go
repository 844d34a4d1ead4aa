// Package metric declares the metrics of nodes. docs/metrics.md is made of the lists.
package metric

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// List are the metrics of a part of a node, in the order of the page.
type List []*Metric

// Metric is what Prometheus and operators are told of a metric. Its values come from a
// collector (Send) or are counted where things happen (CounterVec and the like).
type Metric struct {
	Name, Unit, Help string
	// Type is counter, gauge, histogram or summary.
	Type   string
	Labels []string
	desc   *prometheus.Desc
}

func (l *List) add(kind, name, unit, help string, labels []string) *Metric {
	m := &Metric{name, unit, help, kind, labels, prometheus.NewDesc(name, help, labels, nil)}
	*l = append(*l, m)
	return m
}

// Counter adds a metric that only grows, until its node restarts.
func (l *List) Counter(name, unit, help string, labels ...string) *Metric {
	return l.add("counter", name, unit, help, labels)
}

// Gauge adds a metric that goes up and down.
func (l *List) Gauge(name, unit, help string, labels ...string) *Metric {
	return l.add("gauge", name, unit, help, labels)
}

// Histogram adds a metric of which each value is sorted into a bucket.
func (l *List) Histogram(name, unit, help string, labels ...string) *Metric {
	return l.add("histogram", name, unit, help, labels)
}

// Summary adds a metric of which the node itself computes quantiles, as Doris does.
func (l *List) Summary(name, unit, help string) *Metric {
	return l.add("summary", name, unit, help, nil)
}

// Quantiles is a summary of the last minute to register and observe with.
func (m *Metric) Quantiles() prometheus.Summary {
	return prometheus.NewSummary(prometheus.SummaryOpts{
		Name: m.Name, Help: m.Help, MaxAge: time.Minute, AgeBuckets: 2,
		Objectives: map[float64]float64{0.5: 0.05, 0.75: 0.025, 0.95: 0.005, 0.98: 0.002, 0.99: 0.001, 0.999: 0.0005},
	})
}

// Send gives Prometheus the present value of a counter or gauge.
func (m *Metric) Send(to chan<- prometheus.Metric, value float64, labels ...string) {
	kind := prometheus.GaugeValue
	if m.Type == "counter" {
		kind = prometheus.CounterValue
	}
	to <- prometheus.MustNewConstMetric(m.desc, kind, value, labels...)
}

func (m *Metric) opts() prometheus.Opts { return prometheus.Opts{Name: m.Name, Help: m.Help} }

// CounterVec is a counter to register and count with.
func (m *Metric) CounterVec() *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts(m.opts()), m.Labels)
}

// CounterFunc is a counter to register that asks for its value.
func (m *Metric) CounterFunc(value func() uint64) prometheus.CounterFunc {
	return prometheus.NewCounterFunc(prometheus.CounterOpts(m.opts()), func() float64 { return float64(value()) })
}

// GaugeVec is a gauge to register and set.
func (m *Metric) GaugeVec() *prometheus.GaugeVec {
	return prometheus.NewGaugeVec(prometheus.GaugeOpts(m.opts()), m.Labels)
}

// GaugeFunc is a gauge to register that asks for its value.
func (m *Metric) GaugeFunc(value func() float64) prometheus.GaugeFunc {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts(m.opts()), value)
}

// HistogramVec is a histogram to register and observe with. Each bucket ends at a multiple
// of the one before.
func (m *Metric) HistogramVec(first, factor float64, buckets int) *prometheus.HistogramVec {
	return prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: m.Name, Help: m.Help, Buckets: prometheus.ExponentialBuckets(first, factor, buckets),
	}, m.Labels)
}
