package lakehouse

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/apache/iceberg-go/catalog"
	"github.com/apache/iceberg-go/catalog/rest"
	"github.com/apache/iceberg-go/table"

	"dorisgo/test/nodes"
)

// exchange is a request to the catalog, and its reply.
type exchange struct {
	method, uri, request string
	status               int
	reply                string
}

// balance starts a load balancer that sends requests to the catalog to each frontend in turn, and
// those for objects likewise. It shows the former to watch.
func balance(t *testing.T, watch func(exchange), frontends ...node) node {
	var catalogTurn, objectTurn atomic.Int64
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		uri, toCatalog := strings.CutPrefix(r.RequestURI, "/iceberg")
		turn := &objectTurn
		if toCatalog {
			turn = &catalogTurn
		}
		to, _ := url.Parse(frontends[int(turn.Add(1))%len(frontends)].URL)
		request, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(request))
		proxy := httputil.NewSingleHostReverseProxy(to)
		proxy.ModifyResponse = func(reply *http.Response) error {
			if !toCatalog {
				return nil
			}
			defer reply.Body.Close()
			body, err := io.ReadAll(reply.Body)
			reply.Body = io.NopCloser(bytes.NewReader(body))
			watch(exchange{r.Method, uri, string(request), reply.StatusCode, string(body)})
			return err
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(s.Close)
	return node{URL: s.URL}
}

func TestCatalogBehindBalancer(t *testing.T) {
	t.Parallel()
	useCatalog(t, func(exchange) {})
}

// useCatalog has iceberg-go use all of a catalog whose frontends take turns.
func useCatalog(t *testing.T, watch func(exchange)) {
	c := startCluster(t, nodes.NoFaults)
	nodes.Eventually(t, func() error {
		_, err := c.db.Exec("CREATE DATABASE IF NOT EXISTS `Läden`; CREATE TABLE `Läden`.t (k INT, v DECIMAL(9, 2), s STRING COMMENT 'any') UNIQUE KEY(k)" +
			` DISTRIBUTED BY HASH(k) BUCKETS 3 PROPERTIES ("replication_num" = "3")`)
		return err // until all backends have reported
	})
	db := c.leader.open(t, "Läden")
	run(t, db, "CREATE TABLE other LIKE t; CREATE VIEW v AS SELECT 1; CREATE USER u IDENTIFIED BY 'p+w%d:é'; GRANT SELECT_PRIV ON `Läden`.* TO u")
	cat := balance(t, watch, c.leader, c.follower).catalog(t, "u:p+w%d:é")
	load := func(t *testing.T, name string) *table.Table {
		tbl, err := cat.LoadTable(t.Context(), table.Identifier{"Läden", name})
		check(t, err)
		return tbl
	}

	t.Run("names", func(t *testing.T) { testNames(t, cat) })
	t.Run("snapshots that are some commits old", func(t *testing.T) {
		var tables []*table.Table
		var wanted []result
		for i := range 4 {
			tables, wanted = append(tables, load(t, "t")), append(wanted, selected(t, db, "SELECT * FROM t"))
			run(t, db, fmt.Sprintf(`INSERT INTO t SELECT number + %d, %d.5, 'a' FROM numbers("number" = "10")`, 5*i, i))
		}
		for i, tbl := range tables {
			for _, mode := range append(plannings, table.ScanPlanningRemote) {
				got, err := scan(t.Context(), tbl, table.WithScanPlanningMode(mode), table.WithSnapshotID(tbl.CurrentSnapshot().SnapshotID))
				check(t, err)
				check(t, got.differs(wanted[i]))
			}
		}
	})
	t.Run("plans", func(t *testing.T) { testPlans(t, cat) })
	t.Run("identity", func(t *testing.T) {
		first := load(t, "t").Metadata()
		for _, step := range []struct {
			statements, name    string
			sameTable, sameRows bool
		}{
			{"SELECT 1", "t", true, true},
			{"ALTER TABLE t RENAME `商品-1`", "商品-1", true, true},
			{"ALTER TABLE other REPLACE WITH TABLE `商品-1`", "other", true, true},
			{"SELECT 1", "商品-1", false, false},
			{"TRUNCATE TABLE other", "other", true, false},
			{"DROP TABLE other; CREATE TABLE other LIKE `商品-1`", "other", false, false},
		} {
			run(t, db, step.statements)
			m := load(t, step.name).Metadata()
			if m.TableUUID() == first.TableUUID() != step.sameTable || m.CurrentSnapshot().SnapshotID == first.CurrentSnapshot().SnapshotID != step.sameRows {
				t.Errorf("%+v: uuid %s, snapshot %d", step, m.TableUUID(), m.CurrentSnapshot().SnapshotID)
			}
			agree(t, db, cat, "Läden", step.name)
		}
	})
}

func testNames(t *testing.T, cat *rest.Catalog) {
	ctx, space := cat.SetPageSize(t.Context(), 1), table.Identifier{"Läden"}
	spaces, err := cat.ListNamespaces(ctx, nil)
	check(t, err)
	_, err = cat.LoadNamespaceProperties(ctx, space)
	check(t, err)
	got := fmt.Sprint(spaces)
	for name, err := range cat.ListTables(ctx, space) {
		check(t, err)
		got += fmt.Sprint(name)
	}
	for _, name := range []string{"t", "T", "v", "a b.c+"} {
		exists, err := cat.CheckTableExists(ctx, table.Identifier{"Läden", name})
		check(t, err)
		got += fmt.Sprint(" ", exists)
	}
	exists, err := cat.CheckNamespaceExists(ctx, space)
	check(t, err)
	if want := "[[Läden]][Läden other][Läden t] true false false false"; got != want || !exists {
		t.Errorf("%s, want %s; the namespace exists: %t", got, want, exists)
	}
	if _, err := cat.LoadTable(ctx, table.Identifier{"Läden", "v"}); !errors.Is(err, catalog.ErrNoSuchTable) {
		t.Errorf("a view: %v", err)
	}
}

func testPlans(t *testing.T, cat *rest.Catalog) {
	ctx, name := t.Context(), table.Identifier{"Läden", "t"}
	plan, err := cat.PlanTableScan(ctx, name, rest.PlanTableScanRequest{
		StatsFields: []string{"k", "v", "s"}, Filter: []byte(`{"type":"gt","term":"k","value":3}`),
	})
	check(t, err)
	for range 2 {
		again, err := cat.FetchPlanningResult(ctx, name, *plan.PlanID, rest.FetchPlanningResultOptions{})
		check(t, err)
		if len(plan.FileScanTasks) == 0 || len(again.FileScanTasks) != len(plan.FileScanTasks) {
			t.Errorf("%d tasks, then %d", len(plan.FileScanTasks), len(again.FileScanTasks))
		}
	}
	if _, err := cat.FetchScanTasks(ctx, name, rest.FetchScanTasksRequest{PlanTask: "none"}); !errors.Is(err, rest.ErrNoSuchPlanTask) {
		t.Errorf("an unknown task: %v", err)
	}
	check(t, cat.CancelPlanning(ctx, name, *plan.PlanID))
	if _, err := cat.FetchPlanningResult(ctx, name, *plan.PlanID, rest.FetchPlanningResultOptions{}); !errors.Is(err, rest.ErrPlanExpired) {
		t.Errorf("a cancelled plan: %v", err)
	}
}
