package testcluster

import (
	"context"
	"crypto/tls"
	"database/sql"
	"encoding/base64"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/flight"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql"
	"github.com/apache/arrow-go/v18/arrow/flight/flightsql/driver"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"dorisgo/fe"
	"dorisgo/fe/exec"
	"dorisgo/internal/trust"
	"dorisgo/internal/trust/trusttest"
)

// flightCluster starts a frontend with a port for Flight SQL, whose address it returns, and a backend.
func flightCluster(t *testing.T, tune func(*fe.Config)) (*Cluster, string) {
	t.Helper()
	l, err := listen(t.Context())
	must(t, err)
	return startWith(t, Options{Frontends: 1, Backends: 1, TuneFrontend: func(c *fe.Config) {
		if c.Flight = l; tune != nil {
			tune(c)
		}
	}}), l.Addr().String()
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// flightClient is a connection, with the credentials that its calls carry in ctx.
type flightClient struct {
	*flightsql.Client
	t   *testing.T
	ctx context.Context
}

func flightDial(t *testing.T, address string, middleware []flight.ClientMiddleware, opts ...grpc.DialOption) *flightClient {
	t.Helper()
	c, err := flightsql.NewClient(address, nil, middleware, append([]grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials())}, opts...)...)
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // for all calls of a test together
	t.Cleanup(func() {
		cancel()
		c.Close()
	})
	return &flightClient{c, t, ctx}
}

// flightLogin opens a session of a user without a password.
func flightLogin(t *testing.T, address, user string, opts ...grpc.DialOption) *flightClient {
	t.Helper()
	c := flightDial(t, address, nil, opts...)
	var err error
	c.ctx, err = c.Client.Client.AuthenticateBasicToken(c.ctx, user, "")
	must(t, err)
	return c
}

func (c *flightClient) with(header, value string) *flightClient {
	return &flightClient{c.Client, c.t, metadata.AppendToOutgoingContext(c.ctx, header, value)}
}

func (c *flightClient) basic(login string) *flightClient {
	return c.with("authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(login)))
}

// read gives the rows of all endpoints, columns separated by commas. Like ADBC it insists on the announced schema.
func (c *flightClient) read(info *flight.FlightInfo, err error) (rows []string, _ error) {
	if err != nil {
		return nil, err
	}
	schema, err := flight.DeserializeSchema(info.Schema, memory.DefaultAllocator)
	for i := 0; err == nil && i < len(info.Endpoint); i++ {
		r, failed := c.DoGet(c.ctx, info.Endpoint[i].Ticket)
		if failed != nil {
			return nil, failed
		}
		if !r.Schema().Equal(schema) {
			c.t.Errorf("a stream has\n%s\nwhere GetFlightInfo announced\n%s", r.Schema(), schema)
		}
		for r.Next() {
			rows = append(rows, batchTexts(r.RecordBatch())...)
		}
		err = r.Err()
		r.Release()
	}
	return rows, err
}

func batchTexts(b arrow.RecordBatch) (rows []string) {
	for i := range int(b.NumRows()) {
		var cells []string
		for _, c := range b.Columns() {
			text := c.ValueStr(i)
			if schemas, ok := c.(*array.Binary); ok {
				s, _ := flight.DeserializeSchema(schemas.Value(i), memory.DefaultAllocator)
				text = fieldTexts(s)
			} else if c.IsNull(i) {
				text = "NULL"
			}
			cells = append(cells, text)
		}
		rows = append(rows, strings.Join(cells, ","))
	}
	return rows
}

func fieldTexts(s *arrow.Schema) string {
	var fields []string
	for _, f := range s.Fields() {
		fields = append(fields, f.Name+":"+f.Type.String()+map[bool]string{false: "!"}[f.Nullable])
	}
	return strings.Join(fields, " ")
}

func (c *flightClient) rows(query string) ([]string, error) { return c.read(c.Execute(c.ctx, query)) }

// gives returns a check of the answer to GetFlightInfo.
func (c *flightClient) gives(want ...string) func(*flight.FlightInfo, error) {
	return func(info *flight.FlightInfo, err error) {
		c.t.Helper()
		if got, err := c.read(info, err); err != nil || !slices.Equal(got, want) {
			c.t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

func (c *flightClient) want(query string, want ...string) {
	c.t.Helper()
	c.gives(want...)(c.Execute(c.ctx, query))
}

func (c *flightClient) refused(query string, code codes.Code, text string) {
	c.t.Helper()
	_, err := c.rows(query)
	wantStatus(c.t, err, code, text)
}

func (c *flightClient) id() string {
	c.t.Helper()
	rows, err := c.rows("SELECT connection_id()")
	must(c.t, err)
	return rows[0]
}

func wantStatus(t *testing.T, err error, code codes.Code, text string) {
	t.Helper()
	if status.Code(err) != code || !strings.Contains(fmt.Sprint(err), text) {
		t.Errorf("got %v, want %s with %q", err, code, text)
	}
}

func (c *flightClient) prepare(query string) *flightsql.PreparedStatement {
	c.t.Helper()
	p, err := c.Prepare(c.ctx, query)
	must(c.t, err)
	return p
}

// batchOf makes parameters of types from rows in JSON.
func batchOf(t *testing.T, rows string, types ...arrow.DataType) arrow.RecordBatch {
	t.Helper()
	var fields []arrow.Field
	for i, typ := range types {
		fields = append(fields, arrow.Field{Name: string(rune('a' + i)), Type: typ, Nullable: true})
	}
	b, _, err := array.RecordFromJSON(memory.DefaultAllocator, arrow.NewSchema(fields, nil), strings.NewReader(rows))
	must(t, err)
	return b
}

func flightDB(t *testing.T, config driver.DriverConfig) *sql.DB {
	t.Helper()
	var connector driver.Connector
	must(t, connector.Configure(&config))
	db := sql.OpenDB(&connector)
	t.Cleanup(func() { db.Close() })
	return db
}

const oneReplica = ` DISTRIBUTED BY HASH(k) BUCKETS 2 PROPERTIES ("replication_num" = "1")`

var (
	int64s = arrow.PrimitiveTypes.Int64
	texts  = arrow.BinaryTypes.String
)

type statementLog struct {
	mu    sync.Mutex
	lines []string
}

func (l *statementLog) Statement(e *exec.AuditEntry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, fmt.Sprintf("%s@%s %s", e.User, e.RemoteHost, e.Statement))
}

func TestFlightLogins(t *testing.T) {
	t.Parallel()
	authority := trusttest.NewAuthority(t)
	files := authority.Write(t, t.TempDir())
	certs, err := trust.Open(trust.Files{Cert: files.Cert, Key: files.Key}, slog.New(slog.DiscardHandler))
	must(t, err)
	var log statementLog
	var onlyTLS sync.Map
	c, address := flightCluster(t, func(c *fe.Config) {
		c.Audit, c.Protocol.TLS = &log, certs.Server()
		c.Protocol.RequireTLS = func() bool { _, on := onlyTLS.Load(true); return on }
	})
	root := connect(t, c, 0)
	root.exec("CREATE USER ann IDENTIFIED BY 'p:w ü'")
	_, port, _ := strings.Cut(address, ":")
	if got, err := root.column("SHOW FRONTENDS", "ArrowFlightSqlPort"); got != port {
		t.Errorf("SHOW FRONTENDS has port %s, %v; want %s", got, err, port)
	}

	plain := flightDial(t, address, nil)
	plain.refused("SELECT 1", codes.Unauthenticated, "send a user and password")
	plain.with("authorization", "Basic !").refused("SELECT 1", codes.Unauthenticated, "send a user and password")
	plain.with("authorization", "Bearer guess").refused("SELECT 1", codes.Unauthenticated, "Log in again")
	plain.basic("ann:wrong").refused("SELECT 1", codes.Unauthenticated, "Access denied for user 'ann' (using password: YES)")
	plain.basic("bob:wrong").refused("SELECT 1", codes.Unauthenticated, "Access denied for user 'bob' (using password: YES)")
	// The refusal comes without the request, which this call never sends.
	conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	defer conn.Close()
	silent, err := conn.NewStream(plain.ctx, &grpc.StreamDesc{ClientStreams: true}, "/arrow.flight.protocol.FlightService/GetFlightInfo")
	must(t, err)
	wantStatus(t, silent.RecvMsg(new(flight.FlightInfo)), codes.Unauthenticated, "Access denied")

	// With a password in each call, each user of a connection has a session.
	ann := plain.basic("ann:p:w ü")
	ann.want("SET @a = 5; SELECT @a + 1", "6")
	ann.want("SELECT @a", "5")
	plain.basic("root:").want("SELECT @a", "NULL")
	id := ann.id()
	root.want("SELECT user, command FROM information_schema.processlist WHERE id = "+id, "ann,Sleep")
	root.exec("KILL " + id)
	ann.refused("SELECT @a", codes.Unauthenticated, "the session has ended")
	ann.want("SELECT @a", "NULL")
	id = ann.id()
	plain.Close()
	root.eventually(time.Minute, "SELECT count(*) FROM information_schema.processlist WHERE id = "+id, "0")
	log.mu.Lock()
	if !slices.Contains(log.lines, "ann@127.0.0.1 SET @a = 5") {
		t.Errorf("the audit log has %q", log.lines)
	}
	log.mu.Unlock()

	// A cookie takes a session to another connection, but not to another user.
	jar := []flight.ClientMiddleware{flight.NewClientCookieMiddleware()}
	flightDial(t, address, jar).basic("root:").want("SET @a = 7", "0")
	second := flightDial(t, address, jar)
	second.basic("root:").want("SELECT @a", "7")
	second.basic("ann:p:w ü").refused("SELECT @a", codes.Unauthenticated, "the session has ended")
	second.basic("ann:p:w ü").want("SELECT @a", "NULL")

	bearer := flightLogin(t, address, "root")
	id = bearer.id()
	_, err = bearer.CloseSession(bearer.ctx, &flight.CloseSessionRequest{})
	must(t, err)
	root.want("SELECT count(*) FROM information_schema.processlist WHERE id = "+id, "0")
	bearer.refused("SELECT 1", codes.Unauthenticated, "the session has ended")

	// A session ends with its password and its user, however a call names it.
	for i, change := range []string{
		"SET PASSWORD FOR u = PASSWORD('new')",
		"DROP USER u; CREATE USER u IDENTIFIED BY 'new'",
	} {
		root.exec("CREATE USER u")
		jar := []flight.ClientMiddleware{flight.NewClientCookieMiddleware()}
		byToken, byLink := flightLogin(t, address, "u"), flightDial(t, address, nil)
		byToken.want("SELECT 1", "1")
		byLink.basic("u:").want("SET @a = 1", "0")
		flightDial(t, address, jar).basic("u:").want("SET @a = 1", "0")
		unread, err := byLink.Execute(byLink.basic("u:").ctx, "SELECT @a")
		must(t, err)
		for step := range strings.SplitSeq(change, "; ") {
			root.exec(step)
		}
		_, err = byLink.basic("u:new").read(unread, nil)
		if err == nil {
			t.Errorf("change %d: a result of the old login is read", i)
		}
		byToken.refused("SET PASSWORD = PASSWORD('mine')", codes.Unauthenticated, "password has changed")
		for _, c := range []*flightClient{byLink, flightDial(t, address, jar)} {
			c.basic("u:new").refused("SELECT @a", codes.Unauthenticated, "the session has ended")
			c.basic("u:new").want("SELECT @a", "NULL")
		}
		root.exec("DROP USER u")
	}
	root.exec("CREATE USER u")
	bearer = flightLogin(t, address, "u")
	root.exec("GRANT SELECT_PRIV ON *.* TO u")
	bearer.want("SELECT 1", "1")
	root.exec("DROP USER u")
	bearer.refused("SELECT 1", codes.Unauthenticated, "was dropped")

	onlyTLS.Store(true, true)
	flightDial(t, address, nil).basic("root:").refused("SELECT 1", codes.Unauthenticated, "require_secure_transport")
	flightLogin(t, address, "root", grpc.WithTransportCredentials(credentials.NewTLS(authority.Client()))).want("SELECT 1", "1")
	flightDial(t, address, nil, grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{}))).basic("root:").refused("SELECT 1", codes.Unavailable, "certificate")
}

func TestFlightStatements(t *testing.T) {
	t.Parallel()
	c, address := flightCluster(t, nil)
	root, f := connect(t, c, 0), flightLogin(t, address, "root")
	f.refused("SELECT * FROM t", codes.InvalidArgument, "No database selected")
	f.want("CREATE DATABASE db; USE db;", "0")
	f.want("CREATE TABLE t (k INT NOT NULL, v VARCHAR(20)) DUPLICATE KEY(k)"+oneReplica, "0")
	f.want("INSERT INTO t VALUES (1, 'a'), (2, NULL)", "0")
	_, err := f.Execute(f.ctx, "INSERT INTO t VALUES (3, 'c')") // takes effect although nobody reads its result
	must(t, err)
	if n, err := f.ExecuteUpdate(f.ctx, "INSERT INTO t VALUES (4, 'd'), (5, 'e'); INSERT INTO t VALUES (6, 'f')"); n != 3 {
		t.Errorf("%d rows affected, %v", n, err)
	}
	f.want("SELECT * FROM t WHERE k < 4 ORDER BY k", "1,a", "2,NULL", "3,c")
	f.want("SELECT * FROM t WHERE k > 9")
	f.want("SHOW TABLES", "t")
	f.refused("", codes.InvalidArgument, "Query was empty")
	f.refused("SELEC 1", codes.InvalidArgument, "errCode = 2, detailMessage = ")
	f.refused("SELECT * FROM nowhere", codes.NotFound, "nowhere")
	f.refused("CREATE DATABASE db", codes.AlreadyExists, "db")
	f.refused("SELECT 1; DROP TABLE t", codes.InvalidArgument, "only the last")
	f.refused("SET time_zone = 'Mars'", codes.InvalidArgument, "Mars")
	f.refused("LOAD DATA LOCAL INFILE 'x' INTO TABLE t", codes.Unimplemented, "")
	_, err = f.DoGet(f.ctx, &flight.Ticket{Ticket: []byte("nonsense")})
	wantStatus(t, err, codes.InvalidArgument, "not a Flight SQL command")

	for _, query := range []string{"SELECT * FROM t", "SELECT k + 1.5, upper(v), sum(k), avg(k), now(3), NULL FROM t GROUP BY k, v", "SELECT 1, 'a', NULL", "DESC t", "SET @a = 1"} {
		described, err := f.GetExecuteSchema(f.ctx, query)
		must(t, err)
		info, err := f.Execute(f.ctx, query)
		must(t, err)
		got, _ := flight.DeserializeSchema(described.Schema, memory.DefaultAllocator)
		if want, _ := flight.DeserializeSchema(info.Schema, memory.DefaultAllocator); fieldTexts(got) != fieldTexts(want) {
			t.Errorf("%s is described as %s, and gives %s", query, fieldTexts(got), fieldTexts(want))
		}
	}

	// A ticket is good once, in any session of its user.
	root.exec("CREATE USER ann")
	ann := flightLogin(t, address, "ann")
	ann.refused("SELECT * FROM db.t", codes.PermissionDenied, "denied")
	_, err = ann.Prepare(ann.ctx, "SELECT * FROM db.t WHERE k = ?")
	wantStatus(t, err, codes.PermissionDenied, "denied")
	_, err = ann.GetExecuteSchema(ann.ctx, "SELECT * FROM db.t")
	wantStatus(t, err, codes.PermissionDenied, "denied")
	info, err := f.Execute(f.ctx, "SELECT count(*) FROM t")
	_, stolen := ann.read(info, err)
	wantStatus(t, stolen, codes.NotFound, "names no result")
	flightLogin(t, address, "root").gives("6")(info, err)
	_, err = f.read(info, err)
	wantStatus(t, err, codes.NotFound, "names no result")

	// 15 MB go to a client that takes messages of 4, also when other statements come between.
	const large = "SELECT repeat('x', 70000) FROM t a, t b, t c"
	info, err = f.Execute(f.ctx, large)
	must(t, err)
	f.want("SELECT 1", "1")
	if rows, err := f.read(info, nil); len(rows) != 216 {
		t.Errorf("%d rows, %v", len(rows), err)
	}
	info, err = f.Execute(f.ctx, large)
	must(t, err)
	if r, err := f.CancelFlightInfo(f.ctx, &flight.CancelFlightInfoRequest{Info: info}); r.GetStatus() != flight.CancelStatusCancelled {
		t.Errorf("cancel: %v, %v", r, err)
	}
	_, err = f.read(info, nil)
	wantStatus(t, err, codes.NotFound, "names no result")

	id := f.id()
	var wg sync.WaitGroup
	wg.Go(func() { f.refused("SELECT sleep(50)", codes.Canceled, "interrupted") })
	root.eventually(time.Minute, "SELECT info FROM information_schema.processlist WHERE id = "+id, "SELECT sleep(50)")
	root.exec("KILL QUERY " + id)
	wg.Wait()
	for i := range 20 {
		wg.Go(func() { f.want(fmt.Sprintf("SELECT count(*) + %d FROM t", i), strconv.Itoa(6+i)) })
	}
	wg.Wait()

	options, err := flight.NewSessionOptionValues(map[string]any{
		"catalog": "internal", "schema": "information_schema", "query_timeout": int64(77), "time_zone": "+08:00", "autocommit": "'; DROP DATABASE db", "nonsense": true,
	})
	must(t, err)
	set, err := f.SetSessionOptions(f.ctx, &flight.SetSessionOptionsRequest{SessionOptions: options})
	if e := set.GetErrors(); len(e) != 2 || e["nonsense"].GetValue() != flight.SetSessionOptionsResultErrorInvalidName || e["autocommit"].GetValue() != flight.SetSessionOptionsResultErrorInvalidValue {
		t.Errorf("options: %v, %v", set, err)
	}
	f.want("SELECT database(), @@query_timeout", "information_schema,77")
	got, err := f.GetSessionOptions(f.ctx, &flight.GetSessionOptionsRequest{})
	if o := got.GetSessionOptions(); o["schema"].GetStringValue() != "information_schema" || o["time_zone"].GetStringValue() != "+08:00" {
		t.Errorf("options: %v, %v", got, err)
	}

	// A frontend that stops lets a client read what has begun.
	info, err = f.Execute(f.ctx, "USE db; "+large)
	must(t, err)
	wg.Go(func() { must(t, c.FEs[0].Node.StopClients(f.ctx)) })
	if rows, err := f.read(info, nil); len(rows) != 216 {
		t.Errorf("%d rows while stopping, %v", len(rows), err)
	}
	wg.Wait()
	f.refused("SELECT 1", codes.Unavailable, "")
	root.conn.Close()
	if held := c.FEs[0].Node.MySQL.StatementBytes(); held != 0 {
		t.Errorf("%d bytes of the budget are still held", held)
	}
}

// Rows that are bound to an INSERT come back as they were, and as SELECT over MySQL has them.
func TestFlightParameters(t *testing.T) {
	t.Parallel()
	c, address := flightCluster(t, nil)
	root, f := connect(t, c, 0), flightLogin(t, address, "root")
	created(root, "db", `k BIGINT, b BOOLEAN, f FLOAT, d DOUBLE, n DECIMAL(30,4), l LARGEINT, day DATE, at DATETIME(6), s STRING, j JSON, a ARRAY<INT>`, "UNIQUE KEY(k)"+oneReplica)
	f.want("USE db; SET time_zone = '+02:00'", "0")
	insert := f.prepare("INSERT INTO t VALUES (?,?,?,?,?,?,?,?,?,?,?)")
	insert.SetParameters(batchOf(t, `[
		{"a": -1, "b": true, "c": 1.5, "d": -0.1, "e": "-12345678901234567890.1234", "f": "170141183460469231731687303715884105727", "g": "1900-01-31",
		 "h": "2024-02-29T22:00:00.000001Z", "i": "'); DROP TABLE t; -- \\ ? ü", "j": "{\"a\":1}", "k": [1, null]}, {"a": 2}]`,
		int64s, arrow.FixedWidthTypes.Boolean, arrow.PrimitiveTypes.Float32, arrow.PrimitiveTypes.Float64, &arrow.Decimal128Type{Precision: 30, Scale: 4}, texts,
		arrow.PrimitiveTypes.Date32, arrow.FixedWidthTypes.Timestamp_us, texts, texts, arrow.ListOf(int64s)))
	before := c.version(t, "db", "t")
	if n, err := insert.ExecuteUpdate(f.ctx); n != 2 || c.version(t, "db", "t") != before+1 {
		t.Fatalf("%d rows in %d versions, %v", n, c.version(t, "db", "t")-before, err)
	}
	const same, nulls = `1.5,-0.1,-12345678901234567890.1234,170141183460469231731687303715884105727,1900-01-31,2024-03-01`, "2,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL"
	root.want("SELECT * FROM t ORDER BY k", `-1,1,`+same+` 00:00:00.000001,'); DROP TABLE t; -- \ ? ü,{"a":1},[1, null]`, nulls)
	f.want("SELECT * FROM t ORDER BY k", `-1,true,`+same+`T00:00:00.000001,'); DROP TABLE t; -- \ ? ü,{"a":1},[1,null]`, nulls)

	// One bad row keeps all out.
	insert = f.prepare("INSERT INTO t (k, day) VALUES (?, ?)")
	insert.SetParameters(batchOf(t, `[{"a": 3, "b": "2024-01-01"}, {"a": 4, "b": "never"}]`, int64s, texts))
	_, err := insert.ExecuteUpdate(f.ctx)
	wantStatus(t, err, codes.InvalidArgument, "never")
	root.want("SELECT count(*) FROM t", "2")
	update := f.prepare("UPDATE t SET s = ? WHERE k = ?")
	update.SetParameters(batchOf(t, `[{"a": "x", "b": -1}, {"a": "y", "b": 2}, {"a": "z", "b": 9}]`, texts, int64s))
	if n, err := update.ExecuteUpdate(f.ctx); n != 2 {
		t.Errorf("%d rows updated, %v", n, err)
	}

	query := f.prepare("SELECT k, s FROM t WHERE k >= 0-? AND s <> '?' ORDER BY k LIMIT ?")
	if got := fieldTexts(query.DatasetSchema()); got != "k:int64 s:utf8" {
		t.Errorf("prepared with %s", got)
	}
	_, err = query.Execute(f.ctx)
	wantStatus(t, err, codes.InvalidArgument, "has 2 parameters")
	query.SetParameters(batchOf(t, `[{"a": -1, "b": 5}]`, int64s, int64s))
	f.gives("2,y")(query.Execute(f.ctx))
	query.SetParameters(batchOf(t, `[{"a": 1, "b": 1}, {"a": 1, "b": 1}]`, int64s, int64s))
	_, err = query.Execute(f.ctx)
	wantStatus(t, err, codes.InvalidArgument, "one row of parameters")
	other := flightLogin(t, address, "root")
	_, err = flightsql.NewPreparedStatement(other.Client, query.Handle()).Execute(other.ctx)
	wantStatus(t, err, codes.NotFound, "another session")

	// database/sql's driver chooses the types, and opens as many sessions as it has connections.
	db := flightDB(t, driver.DriverConfig{Address: address, Username: "root", Params: map[string]string{"database": "db"}})
	_, err = db.Exec("INSERT INTO t (k, b, d, at, s) VALUES (?, ?, ?, ?, ?)", math.MaxInt64, false, 1e300, time.Date(2020, 1, 2, 3, 4, 5, 6000, time.UTC), "ü")
	must(t, err)
	var k int64
	var d float64
	var s string
	must(t, db.QueryRow("SELECT k, d, s FROM t WHERE at = ?", time.Date(2020, 1, 2, 3, 4, 5, 6000, time.UTC)).Scan(&k, &d, &s))
	if k != math.MaxInt64 || d != 1e300 || s != "ü" {
		t.Errorf("got %d, %g, %q", k, d, s)
	}
}

func TestFlightTransactions(t *testing.T) {
	t.Parallel()
	c, address := flightCluster(t, nil)
	root, f := connect(t, c, 0), flightLogin(t, address, "root")
	created(root, "db", "k INT, v INT", "UNIQUE KEY(k)"+oneReplica)
	run := func(tx *flightsql.Txn, stmt string) {
		t.Helper()
		_, err := tx.ExecuteUpdate(f.ctx, stmt)
		must(t, err)
	}
	tx, err := f.BeginTransaction(f.ctx)
	must(t, err)
	run(tx, "INSERT INTO db.t VALUES (1, 1)")
	mark, err := tx.BeginSavepoint(f.ctx, "mark")
	must(t, err)
	run(tx, "INSERT INTO db.t VALUES (2, 2)")
	must(t, tx.RollbackSavepoint(f.ctx, mark))
	f.gives("1,1")(tx.Execute(f.ctx, "SELECT * FROM db.t"))
	root.want("SELECT * FROM t")
	sharer := flightDial(t, address, nil)
	sharer.ctx = f.ctx
	sharer.refused("INSERT INTO db.t VALUES (3, 3)", codes.FailedPrecondition, "in a transaction")
	_, err = f.BeginTransaction(f.ctx)
	wantStatus(t, err, codes.FailedPrecondition, "in a transaction")
	must(t, tx.Commit(f.ctx))
	sharer.want("SELECT * FROM db.t", "1,1")

	// DDL commits, and what follows can still be rolled back.
	db := flightDB(t, driver.DriverConfig{Address: address, Username: "root"})
	sqlTx, err := db.Begin()
	must(t, err)
	for _, stmt := range []string{"INSERT INTO db.t VALUES (4, 4)", "CREATE DATABASE other", "INSERT INTO db.t VALUES (5, 5)"} {
		_, err = sqlTx.Exec(stmt)
		must(t, err)
	}
	must(t, sqlTx.Rollback())
	f.want("BEGIN; INSERT INTO db.t VALUES (6, 6)", "0")
	_, err = f.CloseSession(f.ctx, &flight.CloseSessionRequest{})
	must(t, err)
	root.want("SELECT k FROM t ORDER BY k", "1", "4")

	// A client without a token or a cookie would not notice that a new connection has a new session.
	plain := flightDial(t, address, nil).basic("root:")
	plain.want("BEGIN; INSERT INTO db.t VALUES (7, 7); COMMIT", "0")
	plain.want("BEGIN; INSERT INTO db.t VALUES (8, 8)", "0")
	plain.refused("COMMIT", codes.FailedPrecondition, "rolled back")
	plain.want("SELECT k FROM db.t WHERE k > 4", "7")
	cookies := flightDial(t, address, []flight.ClientMiddleware{flight.NewClientCookieMiddleware()}).basic("root:")
	for _, stmt := range []string{"BEGIN", "INSERT INTO db.t VALUES (9, 9)", "COMMIT"} {
		cookies.want(stmt, "0")
	}
	root.want("SELECT k FROM t WHERE k > 7", "9")
}

func TestFlightCatalog(t *testing.T) {
	t.Parallel()
	c, address := flightCluster(t, nil)
	root := connect(t, c, 0)
	created(root, "secret", "k INT, v INT", "UNIQUE KEY(k)"+oneReplica)
	created(root, "db", "k INT NOT NULL, day DATE, v STRING", "UNIQUE KEY(k, day)"+oneReplica)
	for _, stmt := range []string{
		"CREATE TABLE log (k INT, v INT) DUPLICATE KEY(k)" + oneReplica, "CREATE VIEW v AS SELECT k FROM t", "CREATE USER ann", "GRANT SELECT_PRIV ON db.t TO ann",
	} {
		root.exec(stmt)
	}
	f, ann := flightLogin(t, address, "root"), flightLogin(t, address, "ann")
	f.gives("internal")(f.GetCatalogs(f.ctx))
	f.gives("BASE TABLE", "SYSTEM VIEW", "VIEW")(f.GetTableTypes(f.ctx))
	f.gives("internal,secret")(f.GetDBSchemas(f.ctx, &flightsql.GetDBSchemasOpts{DbSchemaFilterPattern: new("s_c%")}))
	f.gives()(f.GetDBSchemas(f.ctx, &flightsql.GetDBSchemasOpts{Catalog: new("hive")}))
	f.gives("internal,db,log,BASE TABLE", "internal,db,t,BASE TABLE", "internal,db,v,VIEW")(f.GetTables(f.ctx, &flightsql.GetTablesOpts{DbSchemaFilterPattern: new("db")}))
	f.gives("internal,db,v,VIEW,k:int32")(f.GetTables(f.ctx, &flightsql.GetTablesOpts{TableTypes: []string{"VIEW"}, IncludeSchema: true}))
	f.gives()(f.GetTables(f.ctx, &flightsql.GetTablesOpts{TableNameFilterPattern: new("LOG")}))
	f.gives()(f.GetPrimaryKeys(f.ctx, flightsql.TableRef{Table: "log"}))
	f.gives()(f.GetImportedKeys(f.ctx, flightsql.TableRef{Table: "t"}))
	f.gives()(f.GetExportedKeys(f.ctx, flightsql.TableRef{Table: "t"}))
	f.gives()(f.GetCrossReference(f.ctx, flightsql.TableRef{Table: "t"}, flightsql.TableRef{Table: "log"}))
	f.gives(`DATETIME,93,26,',',["scale"],1,false,3,NULL,false,false,DATETIME,0,6,9,3,NULL,NULL`)(f.GetXdbcTypeInfo(f.ctx, new(int32(93))))
	f.gives(`0,[0,"dorisgo"]`)(f.GetSqlInfo(f.ctx, []flightsql.SqlInfo{flightsql.SqlInfoFlightSqlServerName, 99999}))
	f.gives()(f.GetSqlInfo(f.ctx, []flightsql.SqlInfo{99999}))
	types, err := f.read(f.GetXdbcTypeInfo(f.ctx, nil))
	must(t, err)
	for _, row := range types {
		name, _, _ := strings.Cut(row, ",")
		root.want("SELECT CAST(NULL AS "+name+") IS NULL", "1")
	}

	ann.gives("internal,db", "internal,information_schema", "internal,mysql")(ann.GetDBSchemas(ann.ctx, &flightsql.GetDBSchemasOpts{}))
	ann.gives("internal,db,t,BASE TABLE,k:int32! day:date32 v:utf8")(ann.GetTables(ann.ctx, &flightsql.GetTablesOpts{TableTypes: []string{"TABLE", "VIEW"}, IncludeSchema: true}))
	ann.gives("internal,db,t,k,1,PRIMARY", "internal,db,t,day,2,PRIMARY")(ann.GetPrimaryKeys(ann.ctx, flightsql.TableRef{Table: "t"}))
	ann.with("database", "secret").basic("ann:").refused("SELECT 1", codes.PermissionDenied, "secret")
}
