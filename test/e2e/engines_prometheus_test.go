//go:build engines

package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// comparedQueries each have a result at some time. They add up only whole numbers, since the two sides order series differently.
var comparedQueries = []string{
	`{job=~"shop|leaving"}`,
	`up == 0`,
	`absent(shop_orders_total{job="leaving"})`,
	`count by (job) ({job!=""})`,
	`timestamp(shop_orders_total offset 3s)`,
	`rate(process_cpu_seconds_total[10s])`,
	`resets(process_cpu_seconds_total{job="backends"}[1h]) > 0`,
	`sum without (instance) (go_goroutines)`,
	`go_goroutines / on (instance) group_left (version) go_info`,
	`max_over_time(irate(shop_orders_total[10s])[20s:3s])`,
	`{"shop.level", "tank.name"=~"Zü.*|1\\.0", missing=""}`,
	`{"shop.level", "tank.name"!~"(?i)ZÜ.*", job!="leaving"}`,
	`sum(shop_order_items)`,
	`rate(shop_order_items[10s])`,
	`resets(shop_order_items[1h]) > 0`,
	`histogram_quantile(0.9, increase(prometheus_http_request_duration_seconds[20s]))`,
	`histogram_quantile(0.5, shop_order_items_bucket)`,
}

// startShop serves metrics with awkward labels and values, series that come and go, and a native histogram that resets.
func startShop(t *testing.T) *httptest.Server {
	registry := prometheus.NewRegistry()
	with := promauto.With(registry)
	orders := with.NewCounter(prometheus.CounterOpts{Name: "shop_orders_total"})
	levels := with.NewGaugeVec(prometheus.GaugeOpts{Name: "shop.level"}, []string{"tank.name"})
	items := with.NewHistogramVec(prometheus.HistogramOpts{Name: "shop_order_items", Buckets: prometheus.DefBuckets, NativeHistogramBucketFactor: 1.1}, nil)
	tanks := []string{"Zürich", "a \"b\"\n\\ 'c'", "1.0", "007", "null", `{"a":1}`, " ", ""}
	values := []float64{math.NaN(), math.Inf(1), math.Inf(-1), 0, math.MaxFloat64, math.SmallestNonzeroFloat64, 0.1} // Prometheus would send -0 as 0
	metrics := promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
	var scrapes atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n := int(scrapes.Add(1))
		if n%5 == 0 {
			items.Reset()
		}
		orders.Inc()
		levels.Reset()
		for i, v := range values {
			levels.WithLabelValues(tanks[(n+i)%len(tanks)]).Set(v)
			items.WithLabelValues().Observe(float64(n * (i - 1)))
		}
		r.Header.Set("Accept", strings.Replace(r.Header.Get("Accept"), ";", ";escaping=allow-utf-8;", 1)) // keeps the dots in names
		metrics.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server
}

// dataSource is the URL of a query API, as Grafana has it.
type dataSource string

// ask returns the elements of an answer as sorted texts.
func (a dataSource) ask(request string) ([]string, error) {
	res, err := (&http.Client{Timeout: time.Minute}).Get(string(a) + "/api/v1/" + request)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	var answer struct{ Data any }
	if err != nil || res.StatusCode != http.StatusOK || json.Unmarshal(body, &answer) != nil {
		return nil, fmt.Errorf("%s: %.500s: %v", res.Status, body, err)
	}
	if object, ok := answer.Data.(map[string]any); ok {
		answer.Data = object["result"]
	}
	var texts []string
	for _, element := range answer.Data.([]any) {
		text, _ := json.Marshal(element)
		texts = append(texts, plainHistograms(string(text)))
	}
	slices.Sort(texts)
	return texts, nil
}

var withExponent = regexp.MustCompile(`\d(\.\d+)?e[-+]\d+`)

// plainHistograms spells the numbers of native histograms without exponents, as dorisgo does.
func plainHistograms(element string) string {
	if !strings.HasPrefix(element, `{"histogram`) {
		return element
	}
	return withExponent.ReplaceAllStringFunc(element, func(number string) string {
		v, _ := strconv.ParseFloat(number, 64)
		return strconv.FormatFloat(v, 'f', -1, 64)
	})
}

// awaitScrape waits until a sample from now on has arrived.
func (a dataSource) awaitScrape(t *testing.T, when string) {
	t.Helper()
	request := "query?query=" + url.QueryEscape(fmt.Sprint("timestamp(shop_orders_total) > ", time.Now().Unix()+1))
	inTime(t, writerTime, fmt.Sprint(a, " gets samples ", when), func() (bool, string) {
		time.Sleep(200 * time.Millisecond)
		found, err := a.ask(request)
		return len(found) > 0, fmt.Sprint(err)
	})
}

// agrees waits until the answer is that of the reference, which must not be empty.
func (a dataSource) agrees(t *testing.T, reference dataSource, request string) {
	t.Helper()
	eventually(t, time.Minute, fmt.Sprint(a, " agrees on ", request), func() (bool, string) {
		want, err := reference.ask(request)
		if len(want) == 0 {
			t.Fatalf("Prometheus has no answer to %s: %v", request, err)
		}
		got, err := a.ask(request)
		for i := range min(len(got), len(want)) {
			if got[i] != want[i] {
				return false, fmt.Sprintf("got\n%.5000s\nwant\n%.5000s", got[i], want[i])
			}
		}
		return len(got) == len(want), fmt.Sprintf("%d elements of %d: %v", len(got), len(want), err)
	})
}

func comparedRequests(start, end int64) []string {
	shop := "?match[]=" + url.QueryEscape(`{job="shop"}`)
	requests := []string{
		fmt.Sprintf("query?time=%d&query=%s", end, url.QueryEscape(`{job!=""}[1h]`)), // all raw samples
		fmt.Sprintf("query?time=%d&query=%s", end, url.QueryEscape(`{job!=""}`)),
		"series?match[]=" + url.QueryEscape(`{job!=""}`), "series" + shop + "&match[]=up",
		"labels", "labels" + shop,
		"label/__name__/values", "label/le/values", "label/le/values" + shop, "label/U__tank_2e_name/values",
	}
	for _, query := range comparedQueries {
		requests = append(requests, fmt.Sprintf("query_range?start=%d&end=%d&step=0.7&query=%s", start, end, url.QueryEscape(query)))
	}
	return requests
}

// documentedRemoteWrite creates a database as docs/prometheus.md does, and returns that page's entry of remote_write for it.
func documentedRemoteWrite(t *testing.T, s *session, db string, port int) string {
	local := strings.NewReplacer("metrics", db, "db1:8030", fmt.Sprint("127.0.0.1:", port), "CREATE USER", "CREATE USER IF NOT EXISTS")
	page := local.Replace(read(t, "../..", "docs/prometheus.md"))
	for statement := range strings.Lines(example.FindStringSubmatch(page)[2]) {
		s.run(statement)
	}
	return regexp.MustCompile(`(?s)\n    remote_write:\n(.*?)\n\n`).FindStringSubmatch(page)[1]
}

// TestBesidePrometheus has the Prometheus that the argument names send version 1.0 to the leader and 2.0 to a backend, while
// each backend and the leader are killed. Afterwards both databases must answer as that Prometheus does.
func TestBesidePrometheus(t *testing.T) {
	fes, first := startFrontends(t, 3, "default_replication_num = 3")
	base := t.TempDir()
	backends := []*backend{first, startBackend(t, base, "be2", fes[0].rpc), startBackend(t, base, "be3", fes[0].rpc)}
	front := leader(t, fes, nil)
	s, own := connect(t, front.address()), fmt.Sprint("127.0.0.1:", freePort(t))
	shop, leaving := startShop(t), startShop(t)
	job := func(name string, target any) string {
		return fmt.Sprintf("  - {job_name: %s, static_configs: [{targets: ['%s']}]}", name, target)
	}
	conf := writeConf(t, base, "prometheus.yml",
		"global: {scrape_interval: 1s, scrape_native_histograms: true, always_scrape_classic_histograms: true}",
		"scrape_configs:", job("prometheus", own), job("backends", fmt.Sprint("127.0.0.1:", first.http)),
		job("shop", shop.Listener.Addr()), job("leaving", leaving.Listener.Addr()),
		"remote_write:", documentedRemoteWrite(t, s, "v1", front.http), documentedRemoteWrite(t, s, "v2", first.http),
		"        protobuf_message: io.prometheus.write.v2.Request")
	sender := newProcess(t, "prometheus", base, "--config.file", conf, "--storage.tsdb.path", filepath.Join(base, "tsdb"), "--web.listen-address", own)
	sender.exe = flag.Arg(0)
	sender.launch()

	source := dataSource(fmt.Sprintf("http://dashboards:secret@127.0.0.1:%d/prometheus/", front.http))
	v1, v2 := source+"v1", source+"v2"
	v1.awaitScrape(t, "at first")
	v2.awaitScrape(t, "at first")
	start := time.Now().Unix()
	for _, b := range backends {
		b.kill()
		v1.awaitScrape(t, "without "+b.name)
		b.start()
		v2.awaitScrape(t, "with "+b.name)
	}
	leaving.Close()
	gone := leader(t, fes, nil)
	gone.kill()
	leader(t, fes, gone)
	gone.start()
	v1.awaitScrape(t, "under a new leader")

	requests := comparedRequests(start, time.Now().Unix())
	for _, api := range []dataSource{v1, v2} {
		api.awaitScrape(t, "at the end")
		for _, request := range requests {
			api.agrees(t, dataSource("http://"+own), request)
		}
	}
	s = connect(t, front.address())
	for _, db := range []string{"v1", "v2"} {
		t.Logf("the series, samples, rows and histograms of %s: %s", db, s.run("SELECT count(DISTINCT id), count(DISTINCT id, time), count(*), count(histogram) FROM "+db+".samples"))
	}
}
