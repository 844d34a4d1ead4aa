package prometheus

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	promvalue "github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/prompb"
	writev2 "github.com/prometheus/prometheus/prompb/io/prometheus/write/v2"
	"github.com/zeebo/xxh3"

	"dorisgo/doriserr"
	"dorisgo/load/record"
	"dorisgo/meta"
)

type sent struct {
	labels     []string
	samples    []prompb.Sample
	histograms []prompb.Histogram
}

func (s sent) encode(v2 bool) (body []byte) {
	if !v2 {
		series := prompb.TimeSeries{Samples: s.samples, Histograms: s.histograms, Exemplars: []prompb.Exemplar{{Value: 1}}}
		for l := range slices.Chunk(s.labels, 2) {
			series.Labels = append(series.Labels, prompb.Label{Name: l[0], Value: l[1]})
		}
		body, _ = (&prompb.WriteRequest{Timeseries: []prompb.TimeSeries{series}, Metadata: []prompb.MetricMetadata{{Help: "text"}}}).Marshal()
		return body
	}
	symbols, series := writev2.NewSymbolTable(), writev2.TimeSeries{Exemplars: []writev2.Exemplar{{Value: 1}}}
	for _, text := range s.labels {
		series.LabelsRefs = append(series.LabelsRefs, symbols.Symbolize(text))
	}
	for _, p := range s.samples {
		series.Samples = append(series.Samples, writev2.Sample{Value: p.Value, Timestamp: p.Timestamp, StartTimestamp: 1})
	}
	for _, h := range s.histograms {
		message, _ := h.Marshal()
		same := writev2.Histogram{StartTimestamp: 1}
		same.Unmarshal(message)
		series.Histograms = append(series.Histograms, same)
	}
	body, _ = (&writev2.Request{Symbols: symbols.Symbols(), Timeseries: []writev2.TimeSeries{series}}).Marshal()
	return body
}

func decode(body []byte, v2, known bool) (*record.Batch, error) {
	b := record.NewBatch(body, func(int) error { return nil })
	b.Find, b.KnowsSeries = func(string) *meta.Table { return nil }, func(uint64, int64) bool { return known }
	return b, Decode(b, v2, time.Time{})
}

// spell gives each row's reason, or its values from the time on.
func spell(b *record.Batch) (rows []string) {
	for i := range b.Rows {
		row := &b.Rows[i]
		text := row.Reason
		if text == "" {
			text = fmt.Sprint(row.Micros / 1000)
			for _, v := range b.Values(row)[3:] {
				text += " " + string(b.Bytes(v.Text))
			}
		}
		rows = append(rows, text)
	}
	return rows
}

var (
	up    = []string{"__name__", "up"}
	one   = []prompb.Sample{{Value: 1}}
	stale = math.Float64frombits(promvalue.StaleNaN)
)

func counts(total uint64, schema int32) []prompb.Histogram {
	return []prompb.Histogram{{
		Count: &prompb.Histogram_CountInt{CountInt: total}, Sum: 4, Schema: schema, PositiveSpans: []prompb.BucketSpan{{Offset: 1, Length: 2}}, PositiveDeltas: []int64{1, 1}, Timestamp: 7,
	}}
}

const storedHistogram = "CAMZAAAAAAAAEEAwAFoECAIQAmICAgI="

var cases = map[string]struct {
	sent sent
	// want has a part of each row.
	want []string
}{
	"labels": {sent{labels: []string{"b", `"`, "__name__", "up", "empty", "", "a", "1"}, samples: one}, []string{`86399999 {"a":"1","b":"\""}`, "0 1"}},
	"values": {sent{labels: up, samples: []prompb.Sample{{}, {Value: -2}, {Value: 0.1}, {Value: 1e15}, {Value: math.Inf(1)}, {Value: math.NaN()}}},
		[]string{"{}", "0 0", "0 -2", "0 0.1", "0 1e+15", "0 +Inf", "0 NaN"}},
	"three days": {sent{labels: up, samples: []prompb.Sample{{Timestamp: -1}, {Timestamp: Day - 1}, {Timestamp: Day}, {Timestamp: 5}}},
		[]string{"-1 {}", "-1 0", "86399999 {}", "86399999 0", "172799999 {}", "86400000 0", "5 0"}},
	"nanoseconds":     {sent{labels: up, samples: []prompb.Sample{{Timestamp: 1.7e18}}}, []string{"send milliseconds"}},
	"no samples":      {sent{labels: up}, nil},
	"no name":         {sent{labels: []string{"a", "1"}, samples: one}, []string{"no label __name__", "no label __name__"}},
	"no label name":   {sent{labels: []string{"__name__", "up", "", "1"}, samples: one}, []string{"has no name", "has no name"}},
	"repeated label":  {sent{labels: []string{"a", "1", "__name__", "up", "a", "2"}, samples: one}, []string{"two values", "two values"}},
	"not UTF-8":       {sent{labels: []string{"__name__", "up", "a", "\xff"}, samples: one}, []string{"UTF-8", "UTF-8"}},
	"long labels":     {sent{labels: []string{"__name__", "up", "a", strings.Repeat("x", maxLabelBytes)}, samples: one}, []string{"exceeds the limit"}},
	"histogram":       {sent{labels: up, histograms: counts(3, 0)}, []string{"{}", "7 " + storedHistogram}},
	"fine histogram":  {sent{labels: up, histograms: counts(3, 9)}, []string{"{}", "7 CAM"}},
	"wrong histogram": {sent{labels: up, histograms: counts(2, 0)}, []string{"the histogram is not valid"}},
}

func TestDecode(t *testing.T) {
	for name, c := range cases {
		for _, v2 := range []bool{false, true} {
			b, err := decode(c.sent.encode(v2), v2, false)
			if got := spell(b); err != nil || !slices.EqualFunc(got, c.want, strings.Contains) {
				t.Errorf("%s, v2 %t: %q, %v, want %q", name, v2, got, err, c.want)
			}
		}
	}
}

func TestStaleMarkersOfAKnownSeries(t *testing.T) {
	b, err := decode(sent{up, []prompb.Sample{{Value: stale, Timestamp: 1}}, []prompb.Histogram{{Sum: stale, Timestamp: 2}}}.encode(true), true, true)
	if got := spell(b); err != nil || !slices.Equal(got, []string{"1", "2"}) || Count(b) != (Counts{Floats: 1, Histograms: 1}) {
		t.Errorf("%q, %+v, %v", got, Count(b), err)
	}
}

func TestStoredValues(t *testing.T) {
	const id = -7760734937844560172
	b, _ := decode(sent{labels: []string{"job", "größe", "__name__", "up", "a", ""}, samples: one}.encode(false), false, true)
	if got := string(b.Bytes(b.Values(&b.Rows[0])[1].Text)); got != fmt.Sprint(int64(id)) || int64(xxh3.HashString("\x08__name__\x02up\x03job\x07größe")) != id {
		t.Errorf("the id is %s", got)
	}
	if h, err := ParseHistogram([]byte(storedHistogram)); err != nil || h.String() != "{count:3, sum:4, (1,2]:1, (2,4]:2}" {
		t.Errorf("%s, %v", h, err)
	}
}

func TestRefusedBodies(t *testing.T) {
	references := func(series int, refs ...uint32) []byte {
		body, _ := (&writev2.Request{Symbols: []string{"", strings.Repeat("x", 1<<20)}, Timeseries: slices.Repeat([]writev2.TimeSeries{{LabelsRefs: refs}}, series)}).Marshal()
		return body
	}
	good := sent{labels: up, samples: one}
	for want, body := range map[string][]byte{
		"cut off": good.encode(true)[:20], "not of the version": good.encode(false),
		"missing symbol": references(1, 1, 2), "odd number": references(1, 0), "expand to more": references(200, 1, 1),
	} {
		if _, err := decode(body, true, false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// FuzzDecode counts the samples that Prometheus' own decoder finds.
func FuzzDecode(f *testing.F) {
	for _, c := range cases {
		if len(c.sent.encode(false)) < 1000 {
			f.Add(c.sent.encode(false), false)
			f.Add(c.sent.encode(true), true)
		}
	}
	f.Fuzz(func(t *testing.T, body []byte, v2 bool) {
		b, err := decode(body, v2, false)
		if err != nil {
			if !doriserr.Is(err, doriserr.DataQuality) && !doriserr.Is(err, doriserr.PacketTooLarge) {
				t.Fatalf("the sender would repeat the request: %v", err)
			}
			return
		}
		var request prompb.WriteRequest
		if err := request.Unmarshal(body); err != nil || v2 {
			return
		}
		want := 0
		for _, s := range request.Timeseries {
			want += len(s.Samples) + len(s.Histograms)
		}
		if got := Count(b); got.Floats+got.Histograms+got.Bad != want {
			t.Fatalf("%+v, want %d samples", got, want)
		}
	})
}
