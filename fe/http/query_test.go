package fehttp

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	"dorisgo/value"
)

// fakeEngine makes sessions that know a few statements. WAIT tells waiting, and waits for its end.
type fakeEngine struct {
	mysql.Handler
	manualCommit bool
	waiting      chan struct{}
}

func (e *fakeEngine) Connect(context.Context, *mysql.ConnInfo) (mysql.Session, error) {
	return &fakeSession{e: e, status: mysql.Status{Autocommit: !e.manualCommit}}, nil
}

type fakeSession struct {
	mysql.Session
	e        *fakeEngine
	status   mysql.Status
	warnings [][]string
}

func (s *fakeSession) Status() mysql.Status  { return s.status }
func (s *fakeSession) Refused([]byte, error) {}
func (s *fakeSession) DB() string            { return "db" }
func (s *fakeSession) MaxAllowedPacket() int { return 1000 }
func (s *fakeSession) Close()                {}

func (s *fakeSession) SetUser(_ context.Context, _, db string) error {
	if db != "db" && db != "" {
		return doriserr.New(doriserr.UnknownDatabase, "Unknown database '%s'", db)
	}
	return nil
}

func (s *fakeSession) Query(ctx context.Context, sql []byte, w result.Writer) error {
	switch verb, rest, _ := strings.Cut(string(sql), " "); verb {
	case "SELECT":
		return numbers(w, 1)
	case "ROWS":
		n, _ := strconv.Atoi(rest)
		return numbers(w, n)
	case "DOUBT":
		s.warnings = [][]string{{"Warning", "1105", rest}}
		return result.WriteTexts(w, []string{"n"}, nil, 1)
	case "SHOW":
		if rest == "WARNINGS" {
			return result.WriteTexts(w, []string{"Level", "Code", "Message"}, s.warnings, 0)
		}
		return result.WriteTexts(w, []string{"Host", "HttpPort"}, [][]string{{rest, "8030"}}, 0)
	case "INSERT":
		s.status.InTransaction = !s.status.Autocommit
		return w.OK(result.OK{Affected: 2})
	case "SET":
		s.status.Autocommit = true
	case "BEGIN":
		s.status.InTransaction = true
	case "WAIT":
		s.e.waiting <- struct{}{}
		<-ctx.Done()
		return ctx.Err()
	case "HALF":
		return errors.Join(w.Columns([]result.Column{{Name: "n"}}), doriserr.New(doriserr.UnknownTable, "gone"))
	}
	return w.OK(result.OK{})
}

// numbers writes a result of n rows, in blocks of one.
func numbers(w result.Writer, n int) error {
	typ := value.Type{Kind: value.Int}
	b := block.New([]value.Type{typ})
	b.Col(0).AppendInt64(1)
	b.EndRow()
	err := w.Columns([]result.Column{{Name: "n", Type: typ}})
	for ; n > 0 && err == nil; n-- {
		err = w.Block(b)
	}
	if err != nil {
		return err
	}
	return w.End(0)
}

// sessions makes a server, and demands that the test leaves nothing open on it.
func sessions(t *testing.T, e *fakeEngine, o mysql.Options) *mysql.Server {
	s := mysql.New(e, o)
	t.Cleanup(func() {
		if s.Connections() != 0 || s.StatementBytes() != 0 {
			t.Errorf("%d sessions and %d bytes are left", s.Connections(), s.StatementBytes())
		}
		if err := s.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return s
}

var elapsed = regexp.MustCompile(`"time":\d+`)

// serve answers a request of root, whose target is a method and a path.
func serve(ctx context.Context, o Options, target, body string, headers ...string) string {
	o.Frontend, o.Logger = &fakeFrontend{}, slog.New(slog.DiscardHandler)
	method, path, _ := strings.Cut(target, " ")
	r := httptest.NewRequestWithContext(ctx, method, path, strings.NewReader(body))
	r.SetBasicAuth("root", "")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	o.Host = r.Host
	New(o).ServeHTTP(w, r)
	if w.Code != http.StatusOK {
		return "HTTP " + strconv.Itoa(w.Code)
	}
	return elapsed.ReplaceAllString(w.Body.String(), `"time":0`)
}

const queryPath = "POST /api/query/default_cluster/db"

func TestQueryAnswers(t *testing.T) {
	o := Options{Sessions: sessions(t, &fakeEngine{}, mysql.Options{})}
	const change = "GET /api/enable_light_schema_change/db/"
	for _, tt := range []struct{ target, body, want string }{
		{queryPath, `{"stmt":"ROWS 2;"}`, `{"msg":"success","code":0,"data":{"type":"result_set","meta":[{"name":"n","type":"INT"}],"data":[[1],[1]],"time":0},"count":0}`},
		{queryPath, `{"stmt":"ALTER","is_sync":1}`, `{"msg":"success","code":0,"data":{"type":"exec_status","status":{},"time":0},"count":0}`},
		{queryPath, `{"stmt":"INSERT","limit":null}`, `"status":{"affected_rows":2}`},
		{queryPath, `{"stmt":"DOUBT no word"}`, `"data":[],"warnings":["no word"],"time"`},
		{queryPath, `{"stmt":"ROWS 0"}`, `"data":[],"time"`},
		{queryPath, `{"stmt":"ROWS 2","limit":2}`, `"data":[[1],[1]],"time"`},
		{queryPath, `{"stmt":"ROWS 2000000000","limit":2}`, `"data":[[1],[1]],"truncated":true,`},
		{queryPath, `{"stmt":"ROWS 1000"}`, `[1]],"time"`},
		{queryPath, `{"stmt":"ROWS 1001"}`, `[1]],"truncated":true,`},
		{queryPath, `{"stmt":"HALF"}`, `"code":1,"data":"Failed to execute sql: ERROR 1051 (42S02): gone"`},
		{queryPath, `{"stmt":"INSERT; INSERT"}`, "Only one statement"},
		{queryPath, `{"stmt":"BEGIN"}`, "a transaction needs a connection"},
		{queryPath, ``, `"code":403,"data":"Missing statement`},
		{queryPath, `SELECT 1`, `"code":403,"data":"Cannot read the request body`},
		{queryPath, "{\"stmt\":\"SELECT '\xe9'\"}", "not UTF-8"},
		{queryPath, `{"stmt":"SELECT","limit":-1}`, "Invalid limit"},
		{queryPath, `{"stmt":"SELECT","is_sync":false}`, "Not support async"},
		{queryPath, `{"stmt":"SELECT` + strings.Repeat(" ", 1000) + `"}`, "bigger than 'max_allowed_packet'"},
		{"POST /api/query/hive/db", `{"stmt":"SELECT"}`, `"code":404,"data":"Unknown catalog 'hive'`},
		{"POST /api/query/internal/none", `{"stmt":"SELECT"}`, `"code":404,"data":"Unknown database`},
		{"GET /rest/v2/manager/node/frontends", "", `"data":{"columnNames":["Host","HttpPort"],"rows":[["FRONTENDS","8030"]]}`},
		{"GET /rest/v2/manager/node/backends", "", `"rows":[["BACKENDS","8030"]]`},
		{change + "t3", `{"isDropColumn":false,"columnName":"id"}`, `"code":0`},
		{change + "t3", `{"isDropColumn":true,"columnName":"v"}`, `"code":0`},
		{change + "t3", ``, `"code":0`},
		{change + "t3", `{"isDropColumn":1,"columnName":"ID"}`, `"code":1,"data":"Column ID is a key column`},
		{change + "t3", `{"isDropColumn":"maybe"}`, `"code":403`},
		{change + "t3", strings.Repeat(" ", changeBytes+1), "may have 64 KB"},
		{change + "heavy", `{}`, `"code":1,"data":"table heavy disable light schema change"`},
		{change + "none", `{}`, `"code":404`},
		{"GET /api/enable_light_schema_change/t3/_count", "", `"size":12`}, // a database may have that name
	} {
		if got := serve(t.Context(), o, tt.target, tt.body); !strings.Contains(got, tt.want) {
			t.Errorf("%s %.60s: %.300s\nwant %s", tt.target, tt.body, got, tt.want)
		}
	}
}

func TestQueryObeysTheMySQLPortsRules(t *testing.T) {
	memory := func(n int64) mysql.Options { return mysql.Options{StatementMem: func() int64 { return n }} }
	for _, tt := range []struct {
		name, stmt, off string
		o               mysql.Options
		e               fakeEngine
		headers         []string
		want            string
	}{
		{name: "turned off", off: "why", want: "SQL over HTTP is off: why"},
		{name: "a browser", headers: []string{"Origin", "http://example.com"}, want: `"code":401,"data":"Browsers may not`},
		{name: "the cluster token", headers: []string{"token", "secret-token"}, want: `"code":401,"data":"This request needs a user`},
		{name: "no TLS", o: mysql.Options{RequireTLS: func() bool { return true }}, want: "require_secure_transport"},
		{name: "no connection", o: mysql.Options{MaxConnections: func() int { return 0 }}, want: `"code":1,"data":"Too many connections`},
		{name: "no memory for the request", o: memory(5), want: "mysql_statement_mem_limit"},
		{name: "no memory for the result", stmt: "ROWS 100", o: memory(100), want: "mysql_statement_mem_limit"},
		{name: "autocommit is off globally", stmt: "INSERT", e: fakeEngine{manualCommit: true}, want: `"affected_rows":2`},
	} {
		o := Options{Sessions: sessions(t, &tt.e, tt.o), NoSQL: tt.off}
		if got := serve(t.Context(), o, queryPath, `{"stmt":"`+tt.stmt+`"}`, tt.headers...); !strings.Contains(got, tt.want) {
			t.Errorf("%s: %.300s\nwant %s", tt.name, got, tt.want)
		}
	}
}

func TestQueryEndsByKillOrWithItsClient(t *testing.T) {
	e := &fakeEngine{waiting: make(chan struct{})}
	s := sessions(t, e, mysql.Options{})
	answer := make(chan string)
	go func() { answer <- serve(t.Context(), Options{Sessions: s}, queryPath, `{"stmt":"WAIT"}`) }()
	<-e.waiting
	s.Kill(s.ProcessList()[0].Id, true)
	if got := <-answer; !strings.Contains(got, "Query execution was interrupted") {
		t.Errorf("after KILL QUERY: %s", got)
	}

	// Close waits for the handler, and so for the statement.
	web := httptest.NewServer(New(Options{Frontend: &fakeFrontend{}, Sessions: s}))
	defer web.Close()
	c, err := net.Dial("tcp", web.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Write([]byte(queryPath + " HTTP/1.1\r\nHost: fe\r\n" + basic("root", "") + "Content-Length: 15\r\n\r\n" + `{"stmt":"WAIT"}`)); err != nil {
		t.Fatal(err)
	}
	<-e.waiting
}

func TestValuesAsJSON(t *testing.T) {
	types := []value.Type{
		{Kind: value.Boolean}, {Kind: value.BigInt}, {Kind: value.Decimal, Precision: 5, Scale: 2}, {Kind: value.LargeInt},
		{Kind: value.Double}, {Kind: value.Double}, {Kind: value.Date}, {Kind: value.String}, {Kind: value.Int},
	}
	b := block.New(types)
	b.Col(0).AppendBool(true)
	b.Col(1).AppendInt64(math.MinInt64)
	b.Col(2).AppendInt128(value.Int128FromInt64(-5))
	b.Col(3).AppendInt128(value.Int128FromInt64(7))
	b.Col(4).AppendFloat64(1e20)
	b.Col(5).AppendFloat64(math.Inf(-1))
	b.Col(6).AppendInt64(1)
	b.Col(7).AppendBytes([]byte("\"é\n\xff"))
	b.Col(8).AppendNull()
	b.EndRow()
	const want = `[true,-9223372036854775808,-0.05,"7",1e+20,"-Infinity","1970-01-02","\"é\n` + "\uFFFD" + `",null]`
	if got := string(appendRow(nil, types, b, 0)); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
