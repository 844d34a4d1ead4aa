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
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/promqltest"
	"github.com/prometheus/prometheus/storage"

	"dorisgo/fe/admin"
	"dorisgo/fe/autotable"
	fehttp "dorisgo/fe/http"
	"dorisgo/fe/mysql"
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

func TestSuite(t *testing.T) {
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
	server := httptest.NewServer(fehttp.New(fehttp.Options{Frontend: node.HTTPFrontend(), Direct: node.Direct(), Logger: slog.New(slog.DiscardHandler)}))
	defer server.Close()

	databases := 0
	preparing := preparingEngine{promqltest.NewTestEngine(t, false, 0, promqltest.DefaultMaxSamplesPerQuery)}
	promqltest.RunBuiltinTestsWithStorage(t, preparing, func(t testing.TB) storage.Storage {
		session, err := node.MySQL.Open(t.Context(), mysql.Login{User: "root", Remote: server.Listener.Addr()})
		if err != nil {
			t.Fatal(err)
		}
		databases++
		name := fmt.Sprint("suite", databases)
		return &database{name: name, writeURL: server.URL + "/prometheus/" + name + "/api/v1/write", session: session, api: node.PromQL()}
	})
}
