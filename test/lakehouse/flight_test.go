package lakehouse

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/apache/arrow-adbc/go/adbc"
	adbcflight "github.com/apache/arrow-adbc/go/adbc/driver/flightsql"
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	_ "github.com/apache/arrow-go/v18/arrow/flight/flightsql/driver"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"dorisgo/test/nodes"
)

// flightReader runs a query with one of the clients.
type flightReader func(ctx context.Context, query string) (result, error)

// adbc connects with the driver that Python's package wraps.
func (n node) adbc(t testing.TB, user, password string) (adbc.Connection, error) {
	db, err := adbcflight.NewDriver(memory.DefaultAllocator).NewDatabase(map[string]string{
		adbc.OptionKeyURI: "grpc://" + n.Flight, adbc.OptionKeyUsername: user, adbc.OptionKeyPassword: password,
	})
	check(t, err)
	t.Cleanup(func() { db.Close() })
	conn, err := db.Open(t.Context())
	if err == nil {
		t.Cleanup(func() { conn.Close() })
	}
	return conn, err
}

// execute does what a cursor of Python's DB-API does: it prepares, binds if there are parameters, and reads.
func execute(ctx context.Context, conn adbc.Connection, query string, parameters arrow.RecordBatch) (r result, _ error) {
	stmt, err := conn.NewStatement()
	if err != nil {
		return r, err
	}
	defer stmt.Close()
	if err = stmt.SetSqlQuery(query); err == nil {
		err = stmt.Prepare(ctx)
	}
	if err == nil && parameters != nil {
		err = stmt.Bind(ctx, parameters)
	}
	if err != nil {
		return r, err
	}
	batches, _, err := stmt.ExecuteQuery(ctx)
	if err == nil {
		err = r.add(batches)
	}
	return r.sorted(), err
}

// add reads batches to their end.
func (r *result) add(batches array.RecordReader) error {
	defer batches.Release()
	r.columns = nil
	for _, f := range batches.Schema().Fields() {
		r.columns = append(r.columns, f.Name)
	}
	for row := make([]string, len(r.columns)); batches.Next(); {
		for i := range int(batches.RecordBatch().NumRows()) {
			for j, column := range batches.RecordBatch().Columns() {
				row[j] = flightText(column, i)
				if name, _ := batches.Schema().Field(j).Metadata.GetValue(flightsql.TypeNameKey); name == "TIME" && !column.IsNull(i) {
					row[j] = fmt.Sprintf(`"%d"`, int64(column.(*array.Float64).Value(i))) // microseconds, as in Doris
				}
			}
			r.rows = append(r.rows, strings.Join(row, " "))
		}
	}
	return batches.Err()
}

// flightText is icebergText for the types in which Flight differs.
func flightText(column arrow.Array, i int) string {
	if column.IsNull(i) {
		return "NULL"
	}
	switch c := column.(type) {
	case *array.Timestamp:
		typ := c.DataType().(*arrow.TimestampType)
		return strconv.Quote(c.Value(i).ToTime(typ.Unit).Format(timestampLayout) + typ.TimeZone)
	case *array.Map, *array.List, *array.Struct:
		return strconv.Quote(nestedText(c, i))
	}
	return icebergText(column, i)
}

// nestedText is a member of an ARRAY, a MAP or a STRUCT as SELECT writes it.
func nestedText(column arrow.Array, i int) string {
	if column.IsNull(i) {
		return "null"
	}
	var parts []string
	switch c := column.(type) {
	case *array.Map:
		for at, end := c.ValueOffsets(i); at < end; at++ {
			parts = append(parts, nestedText(c.Keys(), int(at))+":"+nestedText(c.Items(), int(at)))
		}
	case *array.Struct:
		for n, f := range c.DataType().(*arrow.StructType).Fields() {
			parts = append(parts, strconv.Quote(f.Name)+":"+nestedText(c.Field(n), i))
		}
	case *array.List:
		for at, end := c.ValueOffsets(i); at < end; at++ {
			parts = append(parts, nestedText(c.ListValues(), int(at)))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case *array.Timestamp:
		unit := c.DataType().(*arrow.TimestampType).Unit
		return strconv.Quote(c.Value(i).ToTime(unit).Format("2006-01-02 15:04:05" + []string{"", ".000", ".000000"}[unit]))
	case *array.String, *array.Date32:
		return icebergText(c, i)
	default:
		return strings.Trim(icebergText(c, i), `"`)
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// flightReaders are root's clients of a frontend. ADBC goes where an endpoint says; the other
// brings all tickets to the frontend.
func (n node) flightReaders(t testing.TB) map[string]flightReader {
	conn, err := n.adbc(t, "root", "")
	check(t, err)
	client, err := flightsql.NewClient(n.Flight, nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
	check(t, err)
	t.Cleanup(func() { client.Close() })
	login, err := client.Client.AuthenticateBasicToken(t.Context(), "root", "")
	check(t, err)
	return map[string]flightReader{
		"ADBC": func(ctx context.Context, query string) (result, error) { return execute(ctx, conn, query, nil) },
		"arrow-go": func(_ context.Context, query string) (r result, _ error) {
			info, err := client.Execute(login, query)
			for i := 0; err == nil && i < len(info.Endpoint); i++ {
				var batches array.RecordReader
				if batches, err = client.DoGet(login, info.Endpoint[i].Ticket); err == nil {
					err = r.add(batches)
				}
			}
			return r.sorted(), err
		},
	}
}

// flightAgrees compares a plain scan of a table, and a query that is none, with SELECT. It returns the number of rows.
func flightAgrees(t testing.TB, db *sql.DB, readers map[string]flightReader, table string) int {
	t.Helper()
	want := selected(t, db, "SELECT * FROM "+table)
	flightGives(t, readers, table, want)
	return len(want.rows)
}

func flightGives(t testing.TB, readers map[string]flightReader, table string, want result) {
	t.Helper()
	for name, read := range readers {
		for _, query := range []string{"SELECT * FROM " + table, "SELECT * FROM " + table + " ORDER BY 1"} {
			got, err := read(t.Context(), query)
			if err == nil {
				err = got.differs(want)
			}
			if err != nil {
				t.Fatalf("%s with %s: %v", query, name, err)
			}
		}
	}
}

func TestFlightHistories(t *testing.T) {
	t.Parallel()
	scripts, err := filepath.Glob("testdata/*.sql")
	check(t, err)
	c := startStandalone(t)
	c.exec(t, "SET GLOBAL time_zone = 'Europe/Berlin'")
	c.exec(t, `CREATE DATABASE zoned; CREATE TABLE zoned.t (at DATETIME(3) WITH LOCAL TIME ZONE); INSERT INTO zoned.t VALUES ('2025-10-26 01:30:00Z'), (NULL)`)
	flightGives(t, c.leader.flightReaders(t), "zoned.t", selected(t, c.leader.open(t, "zoned"), "SELECT CAST(at AS TIMESTAMPTZ(3)) AS at FROM t"))
	for _, path := range scripts {
		database := strings.TrimSuffix(filepath.Base(path), ".sql")
		t.Run(database, func(t *testing.T) {
			t.Parallel()
			c.exec(t, "CREATE DATABASE `"+database+"`")
			db, readers := c.leader.open(t, database), c.leader.flightReaders(t)
			play(t, db, path, func(t *testing.T) int { return flightAgrees(t, db, readers, "`"+database+"`.t") })
		})
	}
}

// TestFlightADBC makes the calls of a Python program that was written for Doris.
func TestFlightADBC(t *testing.T) {
	t.Parallel()
	c, ctx := startStandalone(t), t.Context()
	conn, err := c.leader.adbc(t, "root", "")
	check(t, err)
	// Python goes on with a warning. If this succeeded, rows that are never committed would be lost.
	if err := conn.(adbc.PostInitOptions).SetOption(adbc.OptionKeyAutoCommit, adbc.OptionValueDisabled); adbcStatus(err) != adbc.StatusNotImplemented {
		t.Errorf("turning autocommit off: %v", err)
	}
	want := func(query string, parameters arrow.RecordBatch, columns string, rows ...string) {
		t.Helper()
		got, err := execute(ctx, conn, query, parameters)
		check(t, err)
		check(t, got.differs(result{strings.Fields(columns), rows}))
	}
	for _, stmt := range []string{
		"DROP DATABASE IF EXISTS shop FORCE;", "create database shop;", "use shop;", "set exec_mem_limit=2000;",
		`CREATE TABLE t (k INT, price DECIMAL(27,9) DEFAULT "0") DISTRIBUTED BY HASH(k) BUCKETS 5 PROPERTIES("replication_num" = "1");`,
		"INSERT INTO t VALUES ('0', 0.1), ('1', 0.20);", "CREATE USER ann IDENTIFIED BY 'secret'",
	} {
		want(stmt, nil, "StatusResult", `"0"`)
	}
	want("show tables;", nil, "Tables_in_shop", `"t"`)
	want("select k, sum(price) s, count(1) n from t group by k;", nil, "k s n", `"0" "0.100000000" "1"`, `"1" "0.200000000" "1"`)

	keys := func(from, to int64) arrow.RecordBatch {
		b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{{Name: "0", Type: arrow.PrimitiveTypes.Int64}}, nil))
		for k := from; k < to; k++ {
			b.Field(0).(*array.Int64Builder).Append(k)
		}
		return b.NewRecordBatch()
	}
	stmt, err := conn.NewStatement()
	check(t, err)
	defer stmt.Close()
	check(t, errors.Join(stmt.SetSqlQuery("INSERT INTO t (k) VALUES (?)"), stmt.Prepare(ctx), stmt.Bind(ctx, keys(2, 100000))))
	if n, err := stmt.ExecuteUpdate(ctx); n != 99998 {
		t.Errorf("executemany: %d rows, %v", n, err)
	}
	want("SELECT count(*) n FROM t WHERE k >= ?", keys(99990, 99991), "n", `"10"`)

	// Another connection reads the partitions.
	other, err := c.leader.adbc(t, "root", "")
	check(t, err)
	for _, query := range []string{"SELECT k FROM shop.t", "SELECT DISTINCT k FROM shop.t"} {
		stmt, err := conn.NewStatement()
		check(t, errors.Join(err, stmt.SetSqlQuery(query)))
		_, partitions, _, err := stmt.ExecutePartitions(ctx)
		check(t, errors.Join(err, stmt.Close()))
		var got result
		for _, id := range partitions.PartitionIDs {
			batches, err := other.ReadPartition(ctx, id)
			check(t, err)
			check(t, got.add(batches))
		}
		check(t, got.sorted().differs(selected(t, c.db, query)))
	}

	if db, err := conn.(adbc.GetSetOptions).GetOption(adbc.OptionKeyCurrentDbSchema); db != "shop" {
		t.Errorf("the current database is %q, %v", db, err)
	}
	if schema, err := conn.GetTableSchema(ctx, nil, new("shop"), "t"); err != nil || schema.Field(1).Type.String() != "decimal(27, 9)" {
		t.Errorf("the table's schema is %v, %v", schema, err)
	}
	objects := func(conn adbc.Connection) string {
		batches, err := conn.GetObjects(ctx, adbc.ObjectDepthAll, nil, new("shop"), nil, nil, nil)
		check(t, err)
		defer batches.Release()
		var text []byte
		for batches.Next() {
			b, err := batches.RecordBatch().MarshalJSON()
			check(t, err)
			text = append(text, b...)
		}
		return string(text)
	}
	if got := objects(conn); !strings.Contains(got, `"column_name":"price"`) {
		t.Errorf("root's objects are %s", got)
	}
	info, err := conn.GetInfo(ctx, []adbc.InfoCode{adbc.InfoVendorName})
	check(t, err)
	var vendor result
	if check(t, vendor.add(info)); !strings.Contains(fmt.Sprint(vendor.rows), "dorisgo") {
		t.Errorf("the vendor is %q", vendor.rows)
	}

	if _, err := c.leader.adbc(t, "ann", "guess"); adbcStatus(err) != adbc.StatusUnauthenticated {
		t.Errorf("with a wrong password: %v", err)
	}
	ann, err := c.leader.adbc(t, "ann", "secret")
	check(t, err)
	if _, err := execute(ctx, ann, "SELECT * FROM shop.t", nil); adbcStatus(err) != adbc.StatusUnauthorized || strings.Contains(objects(ann), "shop") {
		t.Errorf("without the privilege: %v, %s", err, objects(ann))
	}
}

func adbcStatus(err error) adbc.Status {
	e, _ := errors.AsType[adbc.Error](err)
	return e.Code
}

func TestFlightCluster(t *testing.T) {
	t.Parallel()
	c := startCluster(t, "compaction_min_files=2", "tablet_flush_rowsets=4")
	nodes.Eventually(t, func() error {
		_, err := c.db.Exec(`CREATE DATABASE IF NOT EXISTS d; CREATE TABLE d.events (part INT, batch INT) UNIQUE KEY(part, batch)
			DISTRIBUTED BY HASH(part) BUCKETS 6 PROPERTIES ("replication_num" = "3")`)
		return err // until all backends have reported
	})
	pool, err := sql.Open("flightsql", "flightsql://root:@"+c.follower.Flight+"?database=d")
	check(t, err)
	defer pool.Close()
	readers := c.follower.flightReaders(t)
	readers["database/sql"] = func(ctx context.Context, query string) (result, error) { return pairs(ctx, pool, query) }

	t.Run("under load", func(t *testing.T) { testFlightMoments(t, pool, readers) })
	t.Run("at rest", func(t *testing.T) { flightAgrees(t, c.db, readers, "d.events") })
	t.Run("the ports of all frontends", func(t *testing.T) {
		nodes.Eventually(t, func() error {
			shown := fmt.Sprint(selected(t, c.db, "SHOW FRONTENDS").rows)
			if slices.ContainsFunc([]node{c.leader, c.follower}, func(n node) bool { return !strings.Contains(shown, strings.TrimPrefix(n.Flight, "127.0.0.1:")) }) {
				return errors.New(shown)
			}
			return nil
		})
	})
	t.Run("after a backend's death", func(t *testing.T) {
		check(t, c.backends[0].Process.Kill())
		// A frontend relays from other replicas at once. A client that goes to the backends is
		// sent to the dead one until that is known to be missing.
		flightAgrees(t, c.db, map[string]flightReader{"arrow-go": readers["arrow-go"], "database/sql": readers["database/sql"]}, "d.events")
		nodes.Eventually(t, func() error {
			if alive := selected(t, c.db, "SHOW BACKENDS").rows; !slices.ContainsFunc(alive, func(row string) bool { return strings.Contains(row, `"false" "false"`) }) {
				return fmt.Errorf("all backends are alive: %q", alive)
			}
			_, err := readers["ADBC"](t.Context(), "SELECT * FROM d.events")
			return err
		})
		flightAgrees(t, c.db, readers, "d.events")
		nodes.Eventually(t, func() error {
			_, err := pool.Exec("DELETE FROM events WHERE part = ?", 1)
			return err
		})
		flightAgrees(t, c.db, readers, "d.events")
	})
}

// pairs reads rows of two numbers.
func pairs(ctx context.Context, db *sql.DB, query string) (r result, _ error) {
	rows, err := db.QueryContext(ctx, query)
	if err != nil {
		return r, err
	}
	defer rows.Close()
	r.columns, err = rows.Columns()
	for err == nil && rows.Next() {
		var a, b int
		err = rows.Scan(&a, &b)
		r.rows = append(r.rows, fmt.Sprintf(`"%d" "%d"`, a, b))
	}
	return r.sorted(), errors.Join(err, rows.Err())
}

// testFlightMoments reads with all clients at once, twice on each session, while every commit changes
// several tablets and compactions replace their files. Each result has whole commits, and all that were acknowledged.
func testFlightMoments(t *testing.T, writer *sql.DB, readers map[string]flightReader) {
	const parts, commits = 6, 60
	var acknowledged atomic.Int64
	group, ctx := errgroup.WithContext(t.Context())
	group.Go(func() (err error) {
		for i := 0; i < commits && err == nil; i++ {
			if _, err = writer.ExecContext(ctx, "INSERT INTO events VALUES (0, ?), (1, ?), (2, ?), (3, ?), (4, ?), (5, ?)", i, i, i, i, i, i); err == nil {
				acknowledged.Add(1)
			}
		}
		return err
	})
	for name, read := range readers {
		for _, query := range []string{"SELECT * FROM d.events", "SELECT DISTINCT * FROM d.events"} {
			group.Go(func() error {
				for seen := 0; seen < commits; {
					seen = int(acknowledged.Load())
					got, err := read(ctx, query)
					want := result{columns: []string{"part", "batch"}}
					for i := range max(len(got.rows), seen*parts) / parts * parts {
						want.rows = append(want.rows, fmt.Sprintf(`"%d" "%d"`, i%parts, i/parts))
					}
					if err = errors.Join(err, ctx.Err(), got.differs(want.sorted())); err != nil {
						return fmt.Errorf("%s with %s: %w", query, name, err)
					}
				}
				return nil
			})
		}
	}
	check(t, group.Wait())
}
