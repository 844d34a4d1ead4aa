package otlp

import (
	"cmp"
	"slices"
	"strconv"

	commonpb "go.opentelemetry.io/proto/slim/otlp/common/v1"
	metricspb "go.opentelemetry.io/proto/slim/otlp/metrics/v1"
	"google.golang.org/protobuf/proto"

	"dorisgo/load/record"
)

const (
	exemplarsColumn   = "exemplars ARRAY<STRUCT<filtered_attributes:MAP<STRING, STRING>, timestamp:DATETIME(6), value:DOUBLE, span_id:STRING, trace_id:STRING>>"
	temporalityColumn = "aggregation_temporality STRING"
)

var (
	gaugeTable     = metricsTable("gauge", "value DOUBLE", exemplarsColumn)
	sumTable       = metricsTable("sum", "value DOUBLE", exemplarsColumn, temporalityColumn, "is_monotonic BOOLEAN")
	histogramTable = metricsTable("histogram", "count BIGINT", "sum DOUBLE", "bucket_counts ARRAY<BIGINT>", "explicit_bounds ARRAY<DOUBLE>",
		exemplarsColumn, "min DOUBLE", "max DOUBLE", temporalityColumn)
	exponentialTable = metricsTable("exponential_histogram", "count BIGINT", "sum DOUBLE", "scale INT", "zero_count BIGINT",
		"positive_offset INT", "positive_bucket_counts ARRAY<BIGINT>", "negative_offset INT", "negative_bucket_counts ARRAY<BIGINT>",
		exemplarsColumn, "min DOUBLE", "max DOUBLE", "zero_threshold DOUBLE", temporalityColumn)
	summaryTable = metricsTable("summary", "count BIGINT", "sum DOUBLE", "quantile_values ARRAY<STRUCT<quantile:DOUBLE, value:DOUBLE>>")
)

func metricsTable(kind string, own ...string) *table {
	first := []string{
		serviceColumn, timestampColumn, instanceColumn,
		"metric_name VARCHAR(65533)", "metric_description STRING", "metric_unit STRING", "attributes VARIANT", "start_time DATETIME(6)",
	}
	t := newTable("otel_metrics_"+kind, "", slices.Concat(first, own, []string{"resource_attributes VARIANT", "scope_name STRING", "scope_version STRING"})...)
	// service_instance_id is among the resource's attributes. As a tag it would go before the metric, which nearly every query names.
	t.Series, t.Tags = true, []string{"service_name", "metric_name", "attributes", "resource_attributes"}
	t.Exact = exactColumn
	return t
}

var metrics = &Signal{
	Rejected: "rejectedDataPoints", add: addMetric,
	request: (&metricspb.MetricsData{}).ProtoReflect().Descriptor(), item: func() proto.Message { return &metricspb.Metric{} },
}

// addMetric adds the points of the one kind that a metric has.
func addMetric(w *writer, item proto.Message) error {
	m := item.(*metricspb.Metric)
	return cmp.Or(
		addPoints(w, gaugeTable, m, m.GetGauge().GetDataPoints(), w.number),
		addPoints(w, sumTable, m, m.GetSum().GetDataPoints(), func(p *metricspb.NumberDataPoint) {
			w.number(p)
			w.temporality(m.GetSum().AggregationTemporality)
			w.put("is_monotonic", record.Boolean, func(dst []byte) []byte { return strconv.AppendBool(dst, m.GetSum().IsMonotonic) })
		}),
		addPoints(w, histogramTable, m, m.GetHistogram().GetDataPoints(), func(p *metricspb.HistogramDataPoint) {
			w.histogram(p)
			w.temporality(m.GetHistogram().AggregationTemporality)
		}),
		addPoints(w, exponentialTable, m, m.GetExponentialHistogram().GetDataPoints(), func(p *metricspb.ExponentialHistogramDataPoint) {
			w.exponential(p)
			w.temporality(m.GetExponentialHistogram().AggregationTemporality)
		}),
		addPoints(w, summaryTable, m, m.GetSummary().GetDataPoints(), w.summary),
	)
}

// point is what the data points of all kinds have.
type point interface {
	GetAttributes() []*commonpb.KeyValue
	GetStartTimeUnixNano() uint64
	GetTimeUnixNano() uint64
	GetFlags() uint32
}

// recorded is false for a point that only marks the end of its series. Its zeros would look like a reset.
func recorded(p point) bool {
	return p.GetFlags()&uint32(metricspb.DataPointFlags_DATA_POINT_FLAGS_NO_RECORDED_VALUE_MASK) == 0
}

func addPoints[P point](w *writer, t *table, m *metricspb.Metric, points []P, putOwn func(P)) error {
	if len(points) == 0 {
		return nil
	}
	name, description, unit := w.keep(m.Name), w.keep(m.Description), w.keep(m.Unit)
	for _, p := range points {
		w.begin(t)
		w.shared("metric_name", record.String, name)
		w.shared("metric_description", record.String, description)
		w.shared("metric_unit", record.String, unit)
		w.attributes("attributes", p.GetAttributes())
		w.time("start_time", p.GetStartTimeUnixNano())
		putOwn(p)
		if err := w.end(p.GetTimeUnixNano()); err != nil {
			return err
		}
	}
	return nil
}

func (w *writer) number(p *metricspb.NumberDataPoint) {
	if p.Value != nil && recorded(p) {
		w.float("value", new(p.GetAsDouble()+float64(p.GetAsInt())))
		if doubleRounds(p.GetAsInt()) {
			w.integer(exactColumn, p.GetAsInt()) // as an attribute it would make a series of each point
		}
	}
	w.exemplars(p.Exemplars)
}

const exactColumn = "value_int"

func doubleRounds(n int64) bool { return float64(n) >= 1<<63 || int64(float64(n)) != n }

func (w *writer) histogram(p *metricspb.HistogramDataPoint) {
	if !recorded(p) {
		return
	}
	w.count("count", p.Count)
	w.float("sum", p.Sum)
	putArray(w, "bucket_counts", p.BucketCounts, appendCount)
	putArray(w, "explicit_bounds", p.ExplicitBounds, appendFloat)
	w.exemplars(p.Exemplars)
	w.float("min", p.Min)
	w.float("max", p.Max)
}

func (w *writer) exponential(p *metricspb.ExponentialHistogramDataPoint) {
	if !recorded(p) {
		return
	}
	w.count("count", p.Count)
	w.float("sum", p.Sum)
	w.integer("scale", int64(p.Scale))
	w.count("zero_count", p.ZeroCount)
	w.integer("positive_offset", int64(p.Positive.GetOffset()))
	putArray(w, "positive_bucket_counts", p.Positive.GetBucketCounts(), appendCount)
	w.integer("negative_offset", int64(p.Negative.GetOffset()))
	putArray(w, "negative_bucket_counts", p.Negative.GetBucketCounts(), appendCount)
	w.exemplars(p.Exemplars)
	w.float("min", p.Min)
	w.float("max", p.Max)
	w.float("zero_threshold", &p.ZeroThreshold)
}

func (w *writer) summary(p *metricspb.SummaryDataPoint) {
	if !recorded(p) {
		return
	}
	w.count("count", p.Count)
	w.float("sum", &p.Sum)
	putArray(w, "quantile_values", p.QuantileValues, func(dst []byte, q *metricspb.SummaryDataPoint_ValueAtQuantile) []byte {
		dst = appendFloat(append(dst, `{"quantile":`...), q.Quantile)
		return append(appendFloat(append(dst, `,"value":`...), q.Value), '}')
	})
}

func (w *writer) exemplars(exemplars []*metricspb.Exemplar) {
	putArray(w, "exemplars", exemplars, func(dst []byte, e *metricspb.Exemplar) []byte {
		dst = appendAttributes(append(dst, `{"filtered_attributes":`...), e.FilteredAttributes)
		if doubleRounds(e.GetAsInt()) {
			dst = append(strconv.AppendInt(reopen(dst, "otel.value_int"), e.GetAsInt(), 10), '}')
		}
		dst = appendTimestamp(append(dst, ','), e.TimeUnixNano)
		dst = appendFloat(append(dst, `,"value":`...), e.GetAsDouble()+float64(e.GetAsInt()))
		return append(appendIDs(append(dst, ','), e.TraceId, e.SpanId), '}')
	})
}

// temporalities are spelled as the Collector spells them.
var temporalities = map[metricspb.AggregationTemporality]string{
	metricspb.AggregationTemporality_AGGREGATION_TEMPORALITY_DELTA:      "Delta",
	metricspb.AggregationTemporality_AGGREGATION_TEMPORALITY_CUMULATIVE: "Cumulative",
}

func (w *writer) temporality(t metricspb.AggregationTemporality) {
	w.text("aggregation_temporality", cmp.Or(temporalities[t], "Unspecified"))
}
