package testcluster

import (
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/be"
	behttp "dorisgo/be/http"
	"dorisgo/fe"
	"dorisgo/query/duck/ducktest"
)

// twins are a cluster and a stock DuckDB that hold the same tables.
type twins struct {
	*session
	cluster *Cluster
	stock   *ducktest.Stock
	loader  http.Handler
}

// namedQuery is valid in both dialects.
type namedQuery struct {
	name, sql string
	// anyRows is set if only the number of rows is determined.
	anyRows bool
}

// twinsPatience bounds a step of a benchmark on a busy machine.
const twinsPatience = 5 * time.Minute

func startTwins(t testing.TB, backends int, tune func(*be.Config)) *twins {
	t.Helper()
	c := startWith(t, Options{Frontends: 1, Backends: backends, TuneBackend: tune, TuneFrontend: func(cfg *fe.Config) {
		// A tablet that moves would count as traffic.
		cfg.PollEvery, cfg.CompareEvery = time.Hour, time.Hour
	}})
	w := &twins{session: connect(t, c, 0), cluster: c, stock: openStock(t)}
	w.loader = locally(c.BEs[0].Node.Handler(behttp.Options{}))
	w.exec("CREATE DATABASE d")
	w.exec("USE d")
	return w
}

func openStock(t testing.TB) *ducktest.Stock {
	t.Helper()
	s, err := ducktest.OpenStock()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func (w *twins) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *twins) stockTexts(query string) []string {
	w.t.Helper()
	out, err := w.stock.Texts(query)
	w.must(err)
	return out
}

func (w *twins) tables() []string { return w.stockTexts("SHOW TABLES") }

// load creates the tables of a schema file and fills them from the stock engine. It
// returns once the frontend knows their sizes, on which plans depend.
func (w *twins) load(schemaFile string) {
	w.t.Helper()
	schema, err := os.ReadFile(schemaFile)
	w.must(err)
	for statement := range strings.SplitSeq(strings.TrimSpace(string(schema)), ";\n") {
		w.exec(statement)
	}
	for _, table := range w.tables() {
		w.streamLoad(table, "FROM "+table)
	}
	for _, table := range w.tables() {
		want := w.stockTexts("SELECT count(*) FROM " + table)[0]
		if !poll(w.t, twinsPatience, func() bool {
			got, err := w.column("SHOW TABLE STATUS LIKE '"+table+"'", "Rows")
			w.must(err)
			return got == want
		}) {
			w.t.Fatalf("the backends did not report %s rows of %s", want, table)
		}
	}
}

// streamLoad loads the result of a query of the stock engine into a table of the cluster.
func (w *twins) streamLoad(table, query string) {
	w.t.Helper()
	path := filepath.Join(w.t.TempDir(), "rows.csv")
	w.must(w.stock.Exec(fmt.Sprintf("COPY (%s) TO '%s' (HEADER false, DELIMITER '\t', QUOTE '')", query, path)))
	defer os.Remove(path)
	body, err := os.Open(path)
	w.must(err)
	defer body.Close()
	columns, err := w.stock.Columns("FROM " + table + " LIMIT 0")
	w.must(err)
	r := httptest.NewRequestWithContext(w.t.Context(), http.MethodPut, "/api/d/"+table+"/_stream_load", body)
	r.SetBasicAuth("root", "")
	r.Header.Set("columns", strings.Join(columns, ","))
	reply := httptest.NewRecorder()
	w.loader.ServeHTTP(reply, r)
	if !strings.Contains(reply.Body.String(), `"Success"`) {
		w.t.Fatalf("loading %s: %s", table, reply.Body)
	}
}

// traffic counts the bytes that have passed the backends' RPC ports in either direction:
// all that backends exchange, plus plans from the frontend and results for it.
func (w *twins) traffic() (n int64) {
	for _, b := range w.cluster.BEs {
		n += b.rpc.sent.Load() + b.rpc.received.Load()
	}
	return n
}

// compare checks the cluster's answers against the stock engine's and returns a Markdown
// table of the traffic that each query caused.
func (w *twins) compare(queries []namedQuery) string {
	w.t.Helper()
	var table strings.Builder
	table.WriteString("| query | rows | bytes |\n|---|--:|--:|\n")
	var total int64
	for _, q := range queries {
		before := w.traffic()
		got, err := w.joinedRows(q.sql, "\t", twinsPatience)
		n := w.traffic() - before
		if err == nil {
			err = w.checkAnswer(q, got)
		}
		if err != nil {
			w.t.Errorf("%s: %v", q.name, err)
		}
		total += n
		fmt.Fprintf(&table, "| %s | %s | %s |\n", q.name, thousands(int64(len(got))), thousands(n))
	}
	fmt.Fprintf(&table, "| all | | %s |\n", thousands(total))
	return table.String()
}

func (w *twins) checkAnswer(q namedQuery, got []string) error {
	types := w.stockTexts("SELECT column_type FROM (DESCRIBE " + q.sql + ")")
	want := w.stockTexts("SELECT concat_ws('\t', *COLUMNS(*)) FROM (SELECT coalesce(COLUMNS(*)::VARCHAR, 'NULL') FROM (" + q.sql + "))")
	if len(got) != len(want) {
		return fmt.Errorf("got %d rows, want %d", len(got), len(want))
	}
	for i := range want {
		if !q.anyRows && !sameRow(types, strings.Split(got[i], "\t"), strings.Split(want[i], "\t")) {
			return fmt.Errorf("row %d is %q, want %q", i+1, got[i], want[i])
		}
	}
	return nil
}

// sameRow compares texts exactly, except where DuckDB computes a DOUBLE: in Doris,
// quotients and averages of decimals are decimals with at least four fraction digits.
func sameRow(types, got, want []string) bool {
	if len(got) != len(want) {
		return false
	}
	for i := range want {
		if got[i] == want[i] {
			continue
		}
		a, errA := strconv.ParseFloat(got[i], 64)
		b, errB := strconv.ParseFloat(want[i], 64)
		near := errA == nil && errB == nil && math.Abs(a-b) < 1e-4
		if types[i] != "DOUBLE" || !near {
			return false
		}
	}
	return true
}

func thousands(n int64) string {
	if n < 1000 {
		return strconv.FormatInt(n, 10)
	}
	return fmt.Sprintf("%s,%03d", thousands(n/1000), n%1000)
}
