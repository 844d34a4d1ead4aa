package testcluster

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/labels"
	promvalue "github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/prompb"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"

	"dorisgo/fe"
	"dorisgo/test/effort"
)

var (
	promSeed  = flag.Uint64("promql.seed", 1, "first seed of TestPromQLShortcutsChangeNoAnswer")
	promSeeds = flag.Uint64("promql.seeds", 1, "how many seeds TestPromQLShortcutsChangeNoAnswer tries")
)

// plainStorage gives the engine all samples of each matching series in the period that it asks for.
type plainStorage struct {
	storage.Querier
	all []promql.Series
}

func (s plainStorage) Close() error { return nil }

func (s plainStorage) Select(_ context.Context, _ bool, hints *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	set := &plainSet{SeriesSet: storage.EmptySeriesSet()}
	for _, series := range s.all {
		if slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(series.Metric.Get(m.Name)) }) {
			continue
		}
		series.Floats = slices.DeleteFunc(slices.Clone(series.Floats), func(p promql.FPoint) bool { return p.T < hints.Start || p.T > hints.End })
		series.Histograms = slices.DeleteFunc(slices.Clone(series.Histograms), func(p promql.HPoint) bool { return p.T < hints.Start || p.T > hints.End })
		set.rest = append(set.rest, series)
	}
	return set
}

type plainSet struct {
	storage.SeriesSet
	at   promql.Series
	rest []promql.Series
}

func (s *plainSet) At() storage.Series { return promql.NewStorageSeries(s.at) }

func (s *plainSet) Next() bool {
	if len(s.rest) == 0 {
		return false
	}
	s.at, s.rest = s.rest[0], s.rest[1:]
	return true
}

// promDice draws series and queries. Times are milliseconds, and mostly multiples of 15 s, so that samples meet the edges of windows.
type promDice struct {
	*rand.Rand
	midnight int64
}

const promHours = 30

func (d promDice) of(choices ...string) string { return choices[d.IntN(len(choices))] }

func (d promDice) time() int64 {
	return d.midnight + 15_000*(d.Int64N(promHours*240)-promHours*120) + []int64{0, 0, 0, 1, -1, 7321}[d.IntN(6)]
}

// series has gaps, resets and stale markers. It changes between floats and histograms if it is mixed.
func (d promDice) series(name, pod string) promql.Series {
	s := promql.Series{Metric: labels.FromStrings("__name__", name, "pod", pod)}
	every, total, native := []int64{15_000, 30_000, 60_000}[d.IntN(3)], 0.0, name == "native"
	for ms := min(d.time(), d.time(), d.time()); ms < d.midnight+promHours*1_800_000; ms += every {
		total += float64(d.IntN(9))
		at := ms + []int64{0, 0, 0, 0, 1, -1}[d.IntN(6)]
		switch event := d.IntN(400); {
		case event < 2:
			ms += every * d.Int64N(600)
		case event < 4:
			total = 0
		case event < 10:
			s.Floats = append(s.Floats, promql.FPoint{T: at, F: math.Float64frombits(promvalue.StaleNaN)})
		case event < 14 && name == "mixed":
			native = !native
		case native:
			s.Histograms = append(s.Histograms, promql.HPoint{T: at, H: &histogram.FloatHistogram{
				Count: 3 * total, Sum: total, PositiveSpans: []histogram.Span{{Length: 2}}, PositiveBuckets: []float64{total, 2 * total},
			}})
		default:
			s.Floats = append(s.Floats, promql.FPoint{T: at, F: total})
		}
	}
	return s
}

var promPods = []string{"api-1", "API-2", "db", "größe", "Straße", "a\nb", "\u212a8s"}

func (d promDice) selector() string {
	name := d.of(`"gauge"`, `"gauge"`, `"native"`, `"mixed"`, `__name__=~"^gau?ge$"`, `__name__=~"(?i)NAT.*"`, `__name__!~"gauge|n.*",pod!=""`, `__name__=~"none.+"`)
	return "{" + name + d.of("", "", "", `,pod=~`+d.of("`^api-\\d+$`", "`(?i)api.*|K8S`", "`\\pL{2,5}`", "`a.b|d?b`", "`(?i)STRAßE`", "`(?:[^a-z]+|\\bd).*?`", "`(?P<x>d)b.*`", "`(?m)a$\\n^b`")) + "}"
}

func (d promDice) modifiers() string {
	return d.of("", "", "", " offset "+d.of("1ms", "7m", "-45s", "5h")) + d.of("", "", "", "", "", " @ "+d.of("start()", "end()", seconds(d.time())))
}

func (d promDice) query(depth int) string {
	overTime := d.of("rate", "increase", "count_over_time", "sum_over_time", "last_over_time", "resets", "changes", "irate")
	switch choice := d.IntN(7 + 3*depth); {
	case choice < 1:
		return d.selector() + d.modifiers()
	case choice < 2:
		return d.of("timestamp", "timestamp", "histogram_count") + "(" + d.selector() + d.modifiers() + ")"
	case choice < 7:
		return overTime + "(" + d.selector() + "[" + d.of("1ms", "15s", "1m", "5m", "5m1ms", "22m30s", "1h") + "]" + d.modifiers() + ")"
	case choice%3 == 0:
		return "(" + d.query(depth-1) + d.of(" + ", " or ", " unless ") + d.query(depth-1) + ")"
	}
	return overTime + "((" + d.query(depth-1) + ")[" + d.of("30m:7m", "1h:10m", "2h:17m1ms", "3h:1h", "10m:") + "]" + d.modifiers() + ")"
}

func seconds(ms int64) string { return fmt.Sprintf("%d.%03d", ms/1000, ms%1000) }

// send writes the series in pieces, in no order, and some of them twice.
func (m metrics) send(d promDice, all []promql.Series) {
	var pieces []prompb.TimeSeries
	for _, s := range all {
		set := prompb.FromLabels(s.Metric, nil)
		for floats := range slices.Chunk(s.Floats, 10+d.IntN(300)) {
			piece := prompb.TimeSeries{Labels: set}
			for _, p := range floats {
				piece.Samples = append(piece.Samples, prompb.Sample{Timestamp: p.T, Value: p.F})
			}
			pieces = append(pieces, piece)
		}
		for histograms := range slices.Chunk(s.Histograms, 100) {
			piece := prompb.TimeSeries{Labels: set}
			for _, p := range histograms {
				piece.Histograms = append(piece.Histograms, prompb.FromFloatHistogram(p.T, p.H))
			}
			pieces = append(pieces, piece)
		}
	}
	pieces = append(pieces, pieces[:5]...)
	d.Shuffle(len(pieces), func(i, j int) { pieces[i], pieces[j] = pieces[j], pieces[i] })
	for request := range slices.Chunk(pieces, 50) {
		m.write(204, "", request...)
	}
}

var withExponent = regexp.MustCompile(`"-?[\d.]+e[-+]\d+"`)

// sortedSeries returns the series of a result in JSON, each in a canonical form.
func sortedSeries(t testing.TB, result []byte) (texts []string) {
	result = withExponent.ReplaceAllFunc(result, func(quoted []byte) []byte {
		f, _ := strconv.ParseFloat(strings.Trim(string(quoted), `"`), 64)
		return strconv.AppendQuote(nil, strconv.FormatFloat(f, 'f', -1, 64))
	})
	var all []any
	if err := json.Unmarshal(result, &all); err != nil {
		t.Fatalf("%v: %.200s", err, result)
	}
	for _, s := range all {
		texts = append(texts, fmt.Sprint(s))
	}
	slices.Sort(texts)
	return texts
}

// TestPromQLShortcutsChangeNoAnswer compares the API with an engine that has all samples at hand. The API skips samples
// between windows, adds stale markers, narrows matchers in SQL, and with little memory fetches series in parts.
func TestPromQLShortcutsChangeNoAnswer(t *testing.T) {
	t.Parallel()
	var memory atomic.Int64
	o := directOptions(1, 2)
	o.DefaultLimits.ReplicationNum = 1 // so that a query needs both backends
	o.TuneFrontend = func(c *fe.Config) { c.Protocol.StatementMem, c.DeadAfter = memory.Load, time.Minute }
	c := startWith(t, o)
	for seed := *promSeed; seed < *promSeed+*promSeeds; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			memory.Store(1 << 30)
			m := newMetrics(t, c, fmt.Sprint("random", seed))
			d := promDice{rand.New(rand.NewPCG(seed, 0)), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()}
			var plain plainStorage
			for i, pod := range promPods {
				plain.all = append(plain.all, d.series("gauge", pod), d.series([]string{"native", "mixed"}[i%2], pod))
			}
			m.send(d, plain.all)
			queries, answered := effort.Pick(30, 100, 250), 0
			for range queries {
				memory.Store([]int64{4 << 20, 1 << 30}[d.IntN(2)])
				if m.compare(d, plain) {
					answered++
				}
			}
			if answered < queries/3 {
				t.Errorf("only %d of %d queries had a result", answered, queries)
			}
		})
	}
}

// compare draws a query, and reports whether it had a result.
func (m metrics) compare(d promDice, plain plainStorage) bool {
	engine := promql.NewEngine(promql.EngineOpts{
		Parser: parser.NewParser(parser.Options{}), MaxSamples: math.MaxInt, Timeout: time.Hour, EnableAtModifier: true, EnableNegativeOffset: true,
		NoStepSubqueryIntervalFn: func(int64) int64 { return 60_000 },
	})
	source := storage.QueryableFunc(func(_, _ int64) (storage.Querier, error) { return plain, nil })
	text, start := d.query(2), min(d.time(), d.time())
	step := []int64{1000, 15_000, 60_000, 400_000, 600_000, 1_800_000, 1_800_001, 7_200_000}[d.IntN(8)]
	end := start + min(d.Int64N(100*step), promHours*3_600_000)
	lookback := []int64{300_000, 300_000, 15_000, 1_200_000}[d.IntN(4)]
	options := promql.NewPrometheusQueryOpts(false, time.Duration(lookback)*time.Millisecond, nil)

	path := "query_range"
	query, err := engine.NewRangeQuery(m.t.Context(), source, options, text, time.UnixMilli(start), time.UnixMilli(end), time.Duration(step)*time.Millisecond)
	if d.IntN(8) == 0 {
		path = "query"
		query, err = engine.NewInstantQuery(m.t.Context(), source, options, text, time.UnixMilli(start))
	}
	if err != nil {
		m.t.Fatalf("%s: %v", text, err)
	}
	defer query.Close()
	want := query.Exec(m.t.Context())
	form := []string{"query", text, "time", seconds(start), "start", seconds(start), "end", seconds(end), "step", seconds(step), "lookback_delta", seconds(lookback)}
	w := m.post(path, form...)
	var got struct {
		Data  struct{ Result json.RawMessage }
		Error string
	}
	if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil {
		m.t.Fatal(err)
	}
	if strings.Contains(got.Error, "select fewer series") && strings.Contains(text, ":") { // a subquery may exceed the small budget
		return false
	}
	if want.Err != nil || got.Error != "" {
		if got.Error != fmt.Sprint(want.Err) {
			m.t.Errorf("%s %q\n got %s\nwant %v", path, form, got.Error, want.Err)
		}
		return false
	}
	wanted, _ := json.Marshal(want.Value)
	a, b := sortedSeries(m.t, got.Data.Result), sortedSeries(m.t, wanted)
	if !slices.Equal(a, b) {
		m.t.Errorf("%s %q\n got %.2000q\nwant %.2000q", path, form, a, b)
	}
	return len(b) > 0
}
