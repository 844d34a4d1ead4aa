package lakehouse

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"dorisgo/test/nodes"
)

// scanClient reads as ADBC's drivers do: all endpoints at once, each at its location, where it
// shakes hands with the frontend's token.
type scanClient struct {
	t        testing.TB
	ctx      context.Context
	frontend *flightsql.Client
}

func dialFlight(address string) (*flightsql.Client, error) {
	return flightsql.NewClient(address, nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
}

func dialScans(t testing.TB, address, user string, headers ...string) *scanClient {
	frontend, err := dialFlight(address)
	check(t, err)
	t.Cleanup(func() { frontend.Close() })
	ctx, err := frontend.Client.AuthenticateBasicToken(metadata.AppendToOutgoingContext(t.Context(), headers...), user, "")
	check(t, err)
	return &scanClient{t, ctx, frontend}
}

// scan gives the batches of a query to take, one at a time.
func (c *scanClient) scan(query string, take func(arrow.RecordBatch)) *flight.FlightInfo {
	c.t.Helper()
	info, err := c.frontend.Execute(c.ctx, query)
	if err != nil {
		c.t.Fatalf("%s: %v", query, err)
	}
	var g errgroup.Group
	var mu sync.Mutex
	for _, e := range info.Endpoint {
		g.Go(func() error {
			return c.fetch(e, func(b arrow.RecordBatch) {
				mu.Lock()
				defer mu.Unlock()
				take(b)
			})
		})
	}
	check(c.t, g.Wait())
	return info
}

func (c *scanClient) fetch(e *flight.FlightEndpoint, take func(arrow.RecordBatch)) (err error) {
	from := c.frontend
	if len(e.Location) > 0 {
		if from, err = dialFlight(strings.TrimPrefix(e.Location[0].Uri, "grpc+tcp://")); err != nil {
			return err
		}
		defer from.Close()
		if _, err := from.Client.AuthenticateBasicToken(c.ctx, "", ""); err != nil {
			return err
		}
	}
	r, err := from.DoGet(c.ctx, e.Ticket)
	if err != nil {
		return err
	}
	defer r.Release()
	for r.Next() {
		take(r.RecordBatch())
	}
	return r.Err()
}

// ask sends a request to a frontend's HTTP port, and reads the data of the reply, whose code it returns.
func (n node) ask(t *testing.T, user, method, path, body string, data any) int {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, n.URL+path, strings.NewReader(body))
	check(t, err)
	r.SetBasicAuth(user, "")
	reply, err := http.DefaultClient.Do(r)
	check(t, err)
	defer reply.Body.Close()
	all := struct {
		Code int
		Data any
	}{Data: data}
	check(t, json.NewDecoder(reply.Body).Decode(&all))
	return all.Code
}

// connectorTypes are the Arrow types that the RowBatch of both connectors takes for a type of _schema.
var connectorTypes = map[string]arrow.Type{
	"BOOLEAN": arrow.BOOL, "TINYINT": arrow.INT8, "SMALLINT": arrow.INT16, "INT": arrow.INT32, "BIGINT": arrow.INT64, "LARGEINT": arrow.STRING,
	"FLOAT": arrow.FLOAT32, "DOUBLE": arrow.FLOAT64, "DECIMAL32": arrow.DECIMAL128, "DECIMAL64": arrow.DECIMAL128, "DECIMAL128": arrow.DECIMAL128,
	"DECIMAL128I": arrow.DECIMAL128, "DATEV2": arrow.DATE32, "DATETIMEV2": arrow.TIMESTAMP, "CHAR": arrow.STRING, "VARCHAR": arrow.STRING,
	"STRING": arrow.STRING, "JSON": arrow.STRING, "JSONB": arrow.STRING, "VARIANT": arrow.STRING, "ARRAY": arrow.LIST, "MAP": arrow.MAP, "STRUCT": arrow.STRUCT,
}

// TestConnectorsRead sends what Doris' connectors for Flink and Spark send in their Flight mode.
func TestConnectorsRead(t *testing.T) {
	c := startCluster(t, nodes.NoFaults)
	c.exec(t, `CREATE DATABASE shop; CREATE TABLE shop.t (id INT, day DATE, b BOOLEAN, i1 TINYINT, i2 SMALLINT, i8 BIGINT, i16 LARGEINT, f FLOAT, d DOUBLE,
		d9 DECIMAL(9,2), d18 DECIMAL(18,2), d38 DECIMAL(38,2), at DATETIME(3), ch CHAR(2), name VARCHAR(9), s STRING, j JSON, v VARIANT,
		a ARRAY<INT>, m MAP<STRING,INT>, st STRUCT<x:INT>) UNIQUE KEY(id, day)
		PARTITION BY RANGE(day) (PARTITION p1 VALUES LESS THAN ('2025-01-10'), PARTITION p2 VALUES LESS THAN ('2026-01-01'))
		DISTRIBUTED BY HASH(id) BUCKETS 4 PROPERTIES ("replication_num" = "2");
		INSERT INTO shop.t SELECT number, date_add('2025-01-01', number), true, 1, 2, 3, 4, 0.5, 0.25, 1.5, 2.5, 3.5, '2025-03-30 02:30:00.5', 'ab', concat('n', number),
		's', '{}', '{"k":1}', '[1]', '{"k":1}', '{"x":1}' FROM numbers("number" = "40");
		CREATE TABLE shop.other (id INT) PROPERTIES ("replication_num" = "1"); CREATE USER reader; GRANT SELECT_PRIV ON shop.t TO reader`)
	fe := c.follower
	t.Run("port", func(t *testing.T) { testPortDiscovery(t, fe) })
	t.Run("refusals", func(t *testing.T) { testPlanRefusals(t, fe) })
	var schema struct{ Properties []struct{ Name, Type string } }
	fe.ask(t, "reader", "GET", "/api/shop/t/_schema", "", &schema)
	client := dialScans(t, fe.Flight, "reader")
	const flink, spark = "/* ApplicationName=Flink ArrowFlightSQL Query */ SELECT %s FROM `shop`.`t`  TABLET(%s) %s", "/* ApplicationName=Spark ArrowFlightSQL Query */SELECT %s FROM shop.t TABLET(%s)%s"
	for _, r := range []struct {
		form, fields, where, limit string
		// size is the setting doris.request.tablet.size.
		size, tablets, rows int
	}{
		{flink, "*", "", "", 1, 8, 40},
		{flink, "`id`, `name`", " WHERE (`id` = 7)", "", 1, 2, 1},
		{flink, "`id`", " WHERE (`day` >= '2025-01-10')\n\tAND (`name` LIKE 'n1%')", " LIMIT 100", 1, 4, 10},
		{spark, "`id`,`at`,`st`", "", "", 100, 8, 40},
		{spark, "`id`", " WHERE `name` IS NOT NULL AND `id` IN (1,2,39) AND `at` > '2025-01-01 00:00:00.0'", "", 3, -1, 3},
		{spark, "`id`", " WHERE `day` > '2030-01-01'", " LIMIT 5", 1, 0, 0},
	} {
		var plan struct {
			Status     int
			Opaque     string `json:"opaqued_query_plan"`
			Partitions map[string]struct{ Routings []string }
		}
		fe.ask(t, "reader", "POST", "/api/shop/t/_query_plan", `{"sql": "select `+r.fields+" from `shop`.`t`"+r.where+`"}`, &plan)
		if plan.Status != 200 || plan.Opaque == "" || plan.Partitions == nil || r.tablets >= 0 && len(plan.Partitions) != r.tablets {
			t.Fatalf("%s: the plan is %+v, want %d tablets", r.where, plan, r.tablets)
		}
		ids := map[string]bool{}
		for tablets := range slices.Chunk(slices.Sorted(maps.Keys(plan.Partitions)), r.size) {
			if routings := plan.Partitions[tablets[0]].Routings; len(routings) != 2 {
				t.Errorf("tablet %s is on %q", tablets[0], routings)
			}
			info := client.scan(fmt.Sprintf(r.form, r.fields, strings.Join(tablets, ","), r.where+r.limit), func(b arrow.RecordBatch) {
				for _, p := range schema.Properties {
					if f, ok := b.Schema().FieldsByName(p.Name); ok && f[0].Type.ID() != connectorTypes[p.Type] {
						t.Errorf("column %s of type %s comes as %s", p.Name, p.Type, f[0].Type)
					}
				}
				for i := range int(b.NumRows()) {
					if id := b.Column(0).ValueStr(i); ids[id] {
						t.Errorf("row %s comes twice", id)
					} else {
						ids[id] = true
					}
				}
			})
			if len(info.Endpoint) != 1 {
				t.Errorf("tablets %s have %d endpoints", tablets, len(info.Endpoint))
			}
		}
		if len(ids) != r.rows || len(schema.Properties) != 21 {
			t.Errorf("%s: %d rows of %d columns, want %d", r.where, len(ids), len(schema.Properties), r.rows)
		}
	}
	// A frontend that does not lead learns the backends' ports too.
	nodes.Eventually(t, func() error {
		info := client.scan("SELECT id FROM shop.t", func(arrow.RecordBatch) {})
		if len(info.Endpoint) != 3 || slices.ContainsFunc(info.Endpoint, func(e *flight.FlightEndpoint) bool { return len(e.Location) != 1 }) {
			return fmt.Errorf("the endpoints are %v", info.Endpoint)
		}
		return nil
	})
}

func testPortDiscovery(t *testing.T, fe node) {
	var flink struct {
		Meta []struct{ Name string }
		Data [][]any
	}
	fe.ask(t, "root", "POST", "/api/query/default_cluster/information_schema", `{"stmt":"show frontends"}`, &flink)
	var spark struct {
		ColumnNames []string
		Rows        [][]any
	}
	fe.ask(t, "root", "GET", "/rest/v2/manager/node/frontends", "", &spark)
	for at, rows := range map[int][][]any{
		slices.IndexFunc(flink.Meta, func(c struct{ Name string }) bool { return c.Name == "ArrowFlightSqlPort" }): slices.Concat(flink.Data, spark.Rows),
		slices.Index(spark.ColumnNames, "ArrowFlightSqlPort"):                                                      slices.Concat(spark.Rows, flink.Data),
	} {
		for _, row := range rows {
			dialScans(t, fmt.Sprint("127.0.0.1:", row[at]), "reader")
		}
		if len(rows) != 4 {
			t.Errorf("the frontends are %v", rows)
		}
	}
}

func testPlanRefusals(t *testing.T, fe node) {
	for _, c := range []struct {
		user, table, body string
		code              int
		want              string
	}{
		{"reader", "other", `{"sql": "select * from shop.other"}`, 401, "denied"},
		{"reader", "t", `{"sql": "select * from shop.other"}`, 0, "denied"},
		{"root", "t", ``, 403, "POST body must contains [sql] root object"},
		{"root", "t", `{"sql": `, 403, "malformed json"},
		{"root", "gone", `{"sql": "select * from shop.gone"}`, 1, "gone"},
		{"root", "t", `{"sql": "drop table shop.t"}`, 0, "Select statement needed"},
		{"root", "t", `{"sql": "select nothing from shop.t"}`, 0, "status:400"},
		{"root", "t", `{"sql": "select * from shop.other"}`, 0, "requested database and table must consistent with sql"},
		{"root", "t", `{"sql": "select 1 from shop.t, shop.other"}`, 0, "must have only one table"},
		{"root", "t", `{"sql": "select count(*) from shop.t"}`, 0, "only support single table filter-prune-scan"},
		{"root", "t", `{"sql": "select * from shop.t limit 1"}`, 0, "only support single table filter-prune-scan"},
	} {
		var data any
		if code := fe.ask(t, c.user, "POST", "/api/shop/"+c.table+"/_query_plan", c.body, &data); code != c.code || !strings.Contains(fmt.Sprint(data), c.want) {
			t.Errorf("%s: code %d and %v, want %d and %q", c.body, code, data, c.code, c.want)
		}
	}
}

// TestScanOfRelease reads the files of 0.2.0, which the start has converted.
func TestScanOfRelease(t *testing.T) {
	c := startRelease(t, "0.2.0")
	client := dialScans(t, c.leader.Flight, "root")
	read := func(query string) (r result) {
		client.scan(query, func(b arrow.RecordBatch) {
			for i := range int(b.NumRows()) {
				var row []string
				for _, column := range b.Columns() {
					row = append(row, column.ValueStr(i))
				}
				r.rows = append(r.rows, strings.Join(row, " "))
			}
		})
		return r.sorted()
	}
	for _, table := range []string{"filed", "keyed", "sums", "cut", "nested", "types", "ranged"} {
		got := read("SELECT * FROM db." + table)
		if err := got.differs(read("SELECT * FROM db." + table + " LIMIT 1000000")); err != nil || got.rows == nil {
			t.Errorf("%s, with %d rows: %v", table, len(got.rows), err)
		}
	}
}
