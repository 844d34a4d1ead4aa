// Package promql runs Prometheus' own PromQL suite on a cluster in this process (make promql). Samples go in by remote
// write, and the suite's engine reads them through dorisgo/fe/promql.
//
// It is a separate module, since the suite imports the SDKs of three clouds. Tidy it by go mod tidy -e: without
// that flag, the command stops at an import in the tests of Prometheus' package config.
package promql

import (
	"context"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/promqltest"
	"github.com/prometheus/prometheus/storage"

	"dorisgo/fe/admin"
	"dorisgo/fe/autotable"
	fehttp "dorisgo/fe/http"
	"dorisgo/fe/mysql"
	"dorisgo/internal/origin"
	"dorisgo/test/testcluster"
)

// leftOut names the cases that fail, by their lines in promql/promqltest/testdata of Prometheus' module.
var leftOut = []struct {
	file  string
	lines []int
}{
	// These need start times, which dorisgo drops.
	{"start_timestamps.test", []int{
		8, 13, 18, 24, 29, 34, 47, 71, 79, 87, 149, 174, 194, 259, 282, 299, 326,
		418, 422, 438, 441, 444, 448, 465, 471, 477, 490, 507, 515, 520, 536,
	}},
	// The first histogram of a selected range has the reset hint "unknown", since the sample before the range is not read.
	// Prometheus says the same of the first in each chunk. These cases want the hint "not_reset", which the API never shows.
	{"range_queries.test", []int{93}},
	{"native_histograms.test", []int{1884, 1889, 1958, 1963}},
	// For the same reason, these lack a warning about conflicting resets.
	{"native_histograms.test", []int{2017, 2022}},
}

// TestMain makes leftOut the default of -skip, since the suite has no other way to leave out one case. -skip= runs all.
func TestMain(m *testing.M) {
	var patterns []string
	for _, cases := range leftOut {
		for _, line := range cases.lines {
			patterns = append(patterns, fmt.Sprintf("TestSuite/testdata/^%s$/^line_%d$", cases.file, line))
		}
	}
	if err := flag.Set("test.skip", strings.Join(patterns, "|")); err != nil {
		log.Fatal(err)
	}
	m.Run()
}

func newEngine(t *testing.T) preparingEngine {
	return preparingEngine{promqltest.NewTestEngine(t, false, 0, promqltest.DefaultMaxSamplesPerQuery)}
}

func TestSuite(t *testing.T) {
	promqltest.RunBuiltinTestsWithStorage(t, newEngine(t), startCluster(t))
}

// timestamp() ignores the offset of a selector with @, but the period that the engine asks the storage for does not.
// So these answers depend on the storage returning no sample outside that period.
const offsetAndAt = `
load 1m
	x 0+1x30

eval instant at 20m timestamp(x offset 2m @ 900)
	{} 780

eval instant at 20m timestamp(x offset 7m @ 900)

eval instant at 20m timestamp(x offset -2m @ 900)
	{} 900

eval instant at 20m timestamp(x offset -7m @ 900)

eval range from 10m to 20m step 5m timestamp(x offset 2m @ end())
	{} 1080 1080 1080

eval range from 10m to 20m step 5m timestamp(x offset 1ms @ start())
	{} 540 540 540

eval range from 10m to 20m step 5m timestamp(x offset 7m @ 900)

eval instant at 20m max_over_time(timestamp(x offset 2m @ 900)[10m:1m])
	{} 780
`

func TestTimestampWithOffsetAndAt(t *testing.T) {
	t.Run("Prometheus", func(t *testing.T) { promqltest.RunTest(t, offsetAndAt, newEngine(t).Engine) })
	t.Run("dorisgo", func(t *testing.T) { promqltest.RunTestWithStorage(t, offsetAndAt, newEngine(t), startCluster(t)) })
}

// startCluster returns a function that creates an empty database.
func startCluster(t *testing.T) func(testing.TB) storage.Storage {
	limits := admin.Limits{ReplicationNum: 1, IntervalMs: 10, DataBytes: 64 << 20, Auto: autotable.Limits{MaxDatabases: 1000, MaxTables: 10, MaxColumns: 10}}
	c, err := testcluster.Start(t.Context(), testcluster.Options{Dir: t.TempDir(), Frontends: 1, Backends: 1, DefaultLimits: limits})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	node := c.FEs[0].Node
	server := httptest.NewUnstartedServer(fehttp.New(fehttp.Options{Frontend: node.HTTPFrontend(), Direct: node.Direct(), Logger: slog.New(slog.DiscardHandler)}))
	server.Config.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		return origin.With(ctx, origin.Of(c.RemoteAddr(), c.LocalAddr()))
	}
	server.Start()
	t.Cleanup(server.Close)

	databases := 0
	return func(t testing.TB) storage.Storage {
		session, err := node.MySQL.Open(t.Context(), mysql.Login{User: "root", Remote: server.Listener.Addr()})
		if err != nil {
			t.Fatal(err)
		}
		databases++
		name := fmt.Sprint("suite", databases)
		return &database{name: name, writeURL: server.URL + "/prometheus/" + name + "/api/v1/write", session: session, api: node.PromQL()}
	}
}
