package testcluster

import (
	"database/sql"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/prometheus/prometheus/prompb"

	"dorisgo/fe"
)

// everyQueryReadsAllWrites writes through one frontend, and reads through another.
func everyQueryReadsAllWrites(t *testing.T, c *Cluster) {
	w, r := connect(t, c, 1), connect(t, c, 2)
	created(w, "every", "id INT", never+")")
	const byKey = " (id INT, n INT) UNIQUE KEY(id) " + never + `, "store_row_column" = "true")`
	w.exec("CREATE TABLE u" + byKey)
	w.exec("CREATE TABLE w" + byKey)
	w.exec("CREATE VIEW v AS SELECT max(id) m FROM t")
	w.exec("CREATE MATERIALIZED VIEW counts AS SELECT id, count(*) AS n FROM t GROUP BY id")
	r.exec("USE every")
	r.exec("SET read_own_writes = all, read_own_writes_timeout_ms = 60000")

	for i, query := range []string{"SELECT max(id) FROM t", "SELECT * FROM v", "SELECT max(id) FROM counts", "SELECT (SELECT count(*) FROM t)"} {
		id := strconv.Itoa(i + 1)
		w.exec("INSERT INTO t VALUES (" + id + ")")
		r.want(query, id)
	}
	w.exec("INSERT INTO u VALUES (1, 1)")
	r.want("SELECT n FROM u WHERE id = 1", "1")
	w.exec("INSERT INTO u VALUES (1, 2)")
	var n int
	if err := r.conn.QueryRowContext(t.Context(), "SELECT n FROM u WHERE id = ?", 1).Scan(&n); err != nil || n != 2 {
		t.Errorf("a prepared statement reads %d, %v", n, err)
	}
	r.exec("BEGIN")
	r.exec("INSERT INTO u VALUES (2, 2)")
	w.exec("INSERT INTO u VALUES (1, 3)")
	r.want("SELECT n FROM u WHERE id = 1", "3")
	r.exec("ROLLBACK")

	// Reads by key that arrive together.
	db, err := sql.Open("mysql", "root@tcp("+c.FEs[2].MySQL+")/every?multiStatements=true&read_own_writes=all&read_own_writes_timeout_ms=60000")
	must(t, err)
	defer db.Close()
	w.exec("INSERT INTO u VALUES (5, 5), (6, 6)")
	w.exec("INSERT INTO w VALUES (7, 7)")
	rows, err := db.QueryContext(t.Context(), "SELECT n FROM u WHERE id = 5; SELECT n FROM u WHERE id = 6; SELECT n FROM w WHERE id = 7")
	must(t, err)
	defer rows.Close()
	if !rows.Next() || !rows.NextResultSet() || !rows.Next() || !rows.NextResultSet() || !rows.Next() {
		t.Errorf("one of three statements that came together finds no row: %v", rows.Err())
	}

	// An UPDATE reads under its lease, for which the groups of this writer wait.
	var writing sync.WaitGroup
	writing.Go(func() {
		for i := range 50 {
			if err := w.try(fmt.Sprintf("INSERT INTO u VALUES (%d, 0)", 100+i)); err != nil {
				t.Error(err)
			}
		}
	})
	r.exec("SET insert_visible_timeout_ms = 60000")
	for range 3 {
		r.exec("UPDATE u SET n = n + 1 WHERE n > 5")
	}
	writing.Wait()
	r.want("SELECT count(*), max(n) FROM u WHERE id > 5", "51,9")
}

// TestReadAllWritesGlobally: clients without a SET of their own.
func TestReadAllWritesGlobally(t *testing.T) {
	t.Parallel()
	l, err := listen(t.Context())
	must(t, err)
	o := directOptions(1, 1)
	o.TuneFrontend = func(c *fe.Config) { c.Flight = l }
	m := newMetrics(t, startWith(t, o), "d")
	m.exec("SET GLOBAL read_own_writes = all, GLOBAL read_own_writes_timeout_ms = 60000")
	m.exec("CREATE TABLE t (id INT) " + never + ")")

	flight := flightLogin(t, l.Addr().String(), "root")
	for i, query := range []string{"SELECT id FROM d.t WHERE id = 1", "SELECT count(*) FROM d.t"} { // the first one gets tickets
		id := strconv.Itoa(i + 1)
		m.exec("INSERT INTO t VALUES (" + id + ")")
		if got, err := flight.read(flight.Execute(flight.ctx, query)); err != nil || !slices.Equal(got, []string{id}) {
			t.Errorf("%s: %q, %v", query, got, err)
		}
	}

	m.exec("INSERT INTO t VALUES (3)")
	get := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/api/d/t/_count", nil)
	get.SetBasicAuth("root", "")
	count := httptest.NewRecorder()
	m.to.node.ServeHTTP(count, get)
	if !strings.Contains(count.Body.String(), `"size":3,`) {
		t.Errorf("_count of three rows: %s", count.Body)
	}

	m.write(204, "", m.series("first", map[int64]float64{90: 1}))
	tables, err := m.rows("SHOW TABLES")
	must(t, err)
	for _, name := range tables {
		if !strings.Contains(name, "$") {
			m.exec("ALTER TABLE " + name + ` SET ("group_commit_interval_ms" = "3600000")`)
		}
	}
	m.is("first", 1)
	// m.write would use sync_mode, whose samples are visible anyway.
	second, err := (&prompb.WriteRequest{Timeseries: []prompb.TimeSeries{m.series("second", map[int64]float64{90: 2})}}).Marshal()
	must(t, err)
	m.to.want("/prometheus/d/api/v1/write", string(s2.EncodeSnappy(nil, second)), 204, "", "group_commit", "async_mode")
	m.is("second", 2)
}
