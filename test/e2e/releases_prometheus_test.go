package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/klauspost/compress/s2"
	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/labels"
	promvalue "github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/prompb"
)

// firstSample is the time from which the scripts count seconds: a minute before midnight.
const firstSample = 1709337540

// remoteWrite sends a mode of group commit, the labels of a series as in `__name__=up,job=a`, and its samples as in `0=1 15=stale`.
func (p *player) remoteWrite(db, text string) string {
	p.t.Helper()
	words := strings.Fields(text)
	pairs := strings.FieldsFunc(words[1], func(r rune) bool { return r == '=' || r == ',' })
	series := prompb.TimeSeries{Labels: prompb.FromLabels(labels.FromStrings(pairs...), nil)}
	for _, sample := range words[2:] {
		at, value, _ := strings.Cut(sample, "=")
		second, err := strconv.ParseInt(at, 10, 64)
		must(p.t, err)
		ms := 1000 * (firstSample + second)
		switch value {
		case "histogram":
			series.Histograms = append(series.Histograms, prompb.FromIntHistogram(ms, &histogram.Histogram{
				Count: 4, Sum: 7.5, ZeroCount: 1, ZeroThreshold: 0.001, PositiveSpans: []histogram.Span{{Offset: 1, Length: 2}}, PositiveBuckets: []int64{2, -1},
			}))
		case "stale":
			series.Samples = append(series.Samples, prompb.Sample{Timestamp: ms, Value: math.Float64frombits(promvalue.StaleNaN)})
		default:
			v, err := strconv.ParseFloat(value, 64)
			must(p.t, err)
			series.Samples = append(series.Samples, prompb.Sample{Timestamp: ms, Value: v})
		}
	}
	message, err := (&prompb.WriteRequest{Timeseries: []prompb.TimeSeries{series}}).Marshal()
	must(p.t, err)
	return p.send("/prometheus/"+db+"/api/v1/write", words[0], string(s2.EncodeSnappy(nil, message)))
}

// promQL answers a second and a query with the result.
func (p *player) promQL(db, text string) string {
	p.t.Helper()
	at, query, _ := strings.Cut(text, " ")
	second, err := strconv.Atoi(at)
	must(p.t, err)
	ctx, cancel := context.WithTimeout(p.t.Context(), statementTime)
	defer cancel()
	form := url.Values{"query": {query}, "time": {strconv.Itoa(firstSample + second)}}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://root@127.0.0.1:%d/prometheus/%s/api/v1/query?%s", p.feHTTP, db, form.Encode()), nil)
	must(p.t, err)
	resp, err := http.DefaultClient.Do(r)
	must(p.t, err)
	defer resp.Body.Close()
	var reply struct {
		Error string
		Data  struct{ Result any }
	}
	must(p.t, json.NewDecoder(resp.Body).Decode(&reply))
	if reply.Error != "" {
		p.t.Fatalf("%s: %s", query, reply.Error)
	}
	result, err := json.Marshal(reply.Data.Result) // with sorted keys
	must(p.t, err)
	return string(result) + "\n"
}
