package behttp

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dorisgo/be/ingest"
	"dorisgo/be/sink"
	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/load"
	"dorisgo/load/errlog"
	"dorisgo/load/loadtest"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
)

// fakeBackend is a backend in memory: it keeps the rows that were acknowledged.
type fakeBackend struct {
	t      testing.TB
	tables map[string]*meta.Table
	plan   func(*write.Plan)

	mu     sync.Mutex
	rows   []string
	labels map[string]int64
	calls  []string
	lastTx int64
	// requests are the ids of the loads into groups.
	requests [][16]byte

	// groupResult and normalErr change the next answers.
	groupResult groupcommit.Ack
	groupErr    error
	rejectedErr error
	normal      func(context.Context, *write.TxnLoad) (write.TxnResult, error)
	// finish answers the next second phases; finished are those that came.
	finish   func(*sink.TwoPhase) error
	finished []sink.TwoPhase
	// sawToken is called with the token of each load into a group.
	sawToken func(write.Token)
	// hold keeps GroupCommit waiting; started hears of every call that waits.
	hold    chan struct{}
	started chan *write.GroupLoad
}

func (f *fakeBackend) Authenticate(_ context.Context, l priv.Login, token string) (string, error) {
	user, _, _ := strings.Cut(l.User, "@")
	password := l.Password
	if token == "secret-token" || user == "root" && password == "" || user == "u" && password == "p@:/%25#é" {
		return user, nil
	}
	return user, doriserr.New(doriserr.AccessDenied, "Access denied for user '%s'", user)
}

// Authorize gives u LOAD on some tables of db.
func (f *fakeBackend) Authorize(_ context.Context, who priv.Who, rule *priv.Rule, on meta.Scope) error {
	load := meta.User{Name: "u"}
	for _, t := range []string{"t3", "none", "t x"} {
		load.Grants = append(load.Grants, meta.Grant{Scope: meta.Scope{DB: "db", Table: t}, Privileges: []string{"LOAD"}})
	}
	s := meta.New()
	for i, c := range []meta.Command{&meta.InitCluster{ClusterID: "c"}, &meta.CreateUser{User: load}} {
		if _, err := s.Apply(uint64(i)+1, c); err != nil {
			return err
		}
	}
	return rule.Check(s, who, on)
}

// Serves knows every backend on this machine.
func (f *fakeBackend) Serves(host string, _ int) bool { return host == "127.0.0.1" }

func (*fakeBackend) Refresh(context.Context, time.Duration) error { return nil }

func (f *fakeBackend) Plan(_ context.Context, db, table string) (*write.Plan, error) {
	t := f.tables[db+"."+table]
	if t == nil {
		return nil, doriserr.New(doriserr.UnknownTable, "unknown table, table=%s", table)
	}
	p := &write.Plan{Table: t}
	if f.plan != nil {
		f.plan(p)
	}
	return p, nil
}

func (f *fakeBackend) called(format string, args ...any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls = append(f.calls, fmt.Sprintf(format, args...))
}

func (f *fakeBackend) GroupCommit(ctx context.Context, l *write.GroupLoad) (groupcommit.Ack, error) {
	f.called("group async=%v own=%v%s", l.Async, l.Own != nil, map[bool]string{true: " switched"}[l.Switched != ""])
	if f.hold != nil {
		f.started <- l
		select {
		case <-f.hold:
		case <-ctx.Done():
			return groupcommit.Ack{}, ctx.Err()
		}
	}
	if l.Table.IsRejected() && f.rejectedErr != nil {
		return groupcommit.Ack{}, f.rejectedErr
	}
	f.mu.Lock()
	f.requests = append(f.requests, l.RequestID)
	f.mu.Unlock()
	if f.groupErr != nil {
		return groupcommit.Ack{}, f.groupErr
	}
	var rows []string
	var err error
	if l.Own == nil {
		rows = loadtest.Dump(f.t, l.Block)
	} else if rows, err = f.drain(ctx, l.Own); err != nil {
		return groupcommit.Ack{}, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.rows = append(f.rows, rows...)
	if f.sawToken != nil {
		f.sawToken(l.Token)
	}
	if l.Admitted != nil && f.hold == nil {
		l.Admitted()
	}
	if f.groupResult.Label != "" {
		return f.groupResult, nil
	}
	return groupcommit.Ack{Label: "group_commit_0a1b2c3d4e5f6071_8293a4b5c6d7e8f9", TxnID: 81, Async: l.Async, Switched: l.Switched, Visible: !l.Async}, nil
}

func (f *fakeBackend) TxnCommit(ctx context.Context, l *write.TxnLoad) (write.TxnResult, error) {
	f.called("normal %s two phases=%v", l.Label, l.TwoPhase)
	if f.normal != nil {
		return f.normal(ctx, l)
	}
	f.mu.Lock()
	if id, used := f.labels[l.Label]; used {
		f.mu.Unlock()
		return write.TxnResult{}, &txn.LabelUsed{Label: l.Label, TxnID: id, State: txn.Visible}
	}
	f.lastTx++
	id := f.lastTx
	f.labels[l.Label] = id
	f.mu.Unlock()
	rows, err := f.drain(ctx, l.Blocks)
	if err == nil {
		_, err = l.Written()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err != nil {
		delete(f.labels, l.Label)
		return write.TxnResult{TxnID: id}, err
	}
	f.rows = append(f.rows, rows...)
	return write.TxnResult{TxnID: id, Visible: !l.TwoPhase}, nil
}

func (f *fakeBackend) FinishTwoPhase(_ context.Context, p sink.TwoPhase) (txn.State, error) {
	if p.Who.User == "u" { // the transaction is of a table that is not his
		return 0, doriserr.New(doriserr.NoPrivilege, "LOAD command denied to user 'u' for table 'db.x'")
	}
	f.mu.Lock()
	f.finished = append(f.finished, p)
	f.mu.Unlock()
	if f.finish != nil {
		return 0, f.finish(&p)
	}
	return 0, nil
}

func (f *fakeBackend) drain(ctx context.Context, s write.Blocks) (rows []string, err error) {
	for {
		var b *block.Block
		b, err = s.Next(ctx)
		if errors.Is(err, io.EOF) {
			return rows, nil
		}
		if err != nil {
			return nil, err
		}
		rows = append(rows, loadtest.Dump(f.t, b)...)
	}
}

// taken returns and forgets the rows so far.
func (f *fakeBackend) taken() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	rows := f.rows
	f.rows = nil
	return rows
}

func (f *fakeBackend) lastCall() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.calls) == 0 {
		return ""
	}
	return f.calls[len(f.calls)-1]
}

func (f *fakeBackend) labelFree(label string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, used := f.labels[label]
	return !used
}

// rig is a server over the loopback, with a pipeline in front of a fakeBackend.
type rig struct {
	t        *testing.T
	f        *fakeBackend
	s        *Server
	server   *httptest.Server
	registry *prometheus.Registry
	addr     string

	// The configuration, which a test may change between requests.
	limits        ingest.Limits
	forward       bool
	errorLogBytes int64
}

// options are those of a rig's pipeline and server.
type options struct {
	ingest.Config
	http Options
}

func newRig(t *testing.T, change ...func(*options)) *rig {
	t.Helper()
	t3 := loadtest.Table(t, loadtest.T3)
	t3.Props = meta.Properties{LightSchemaChange: true, GroupCommitMode: "off_mode", GroupCommitDataBytes: 64 << 20}
	t3.Partitions = []*meta.Partition{{ID: 1, Name: "t3"}}
	f := &fakeBackend{t: t, started: make(chan *write.GroupLoad, 8), labels: map[string]int64{}, tables: map[string]*meta.Table{"db.t3": t3, "db.t x": t3, "db.secret": t3}}
	quiet := slog.New(slog.DiscardHandler)
	logs, err := errlog.Open(errlog.Options{Dir: t.TempDir(), Retention: time.Hour, Logger: quiet})
	if err != nil {
		t.Fatal(err)
	}
	r := &rig{t: t, f: f, server: httptest.NewUnstartedServer(nil), registry: prometheus.NewRegistry(), limits: ingest.DefaultLimits(), errorLogBytes: 1 << 30}
	r.addr = r.server.Listener.Addr().String()
	o := options{
		ingest.Config{
			Tables: f, Store: f, ErrorLogs: logs, ErrorURL: ErrorURL(r.addr, false), Registerer: r.registry, Logger: quiet,
			Limits: func() ingest.Limits { return r.limits },
			Compile: func(context.Context, *load.ProgramSpec) (*load.Program, error) {
				return nil, doriserr.New(doriserr.Unsupported, "this backend cannot evaluate expressions")
			},
		},
		Options{
			Accounts: f, FinishTwoPhase: f.FinishTwoPhase, IsBackend: f.Serves, ErrorLogs: logs,
			Forward: func() bool { return r.forward }, ErrorLogBytes: func() int64 { return r.errorLogBytes },
			Stopping: func() bool { return false },
		},
	}
	for _, c := range change {
		c(&o)
	}
	o.http.Pipeline = ingest.NewPipeline(o.Config)
	o.http.Logger = o.Logger
	r.s = New(o.http)
	r.s.drainIdle = time.Minute // a test may stall between the head and the body of a request
	r.server.Config = &http.Server{Handler: r.s, ConnContext: ConnContext, ErrorLog: slog.NewLogLogger(o.Logger.Handler(), slog.LevelDebug)}
	r.server.Start()
	t.Cleanup(func() {
		r.server.CloseClientConnections() // those that the test left open
		r.server.Close()
	})
	return r
}

// openLoads is the number of loads that run, heldBytes what they have of the memory budget.
func (r *rig) openLoads() int { return r.gauge("doris_be_streaming_load_current_processing") }
func (r *rig) heldBytes() int { return r.gauge("dorisgo_stream_load_memory_bytes") }

func (r *rig) gauge(name string) int {
	r.t.Helper()
	all, err := r.registry.Gather()
	for _, m := range all {
		if m.GetName() == name {
			return int(m.Metric[0].GetGauge().GetValue())
		}
	}
	r.t.Fatalf("no metric %s: %v", name, err)
	return 0
}

// reply is a decoded Stream Load reply.
type reply struct {
	code int
	text string
	load replyFields
}

type replyFields struct {
	TxnId                                                                              int64
	Label, Status, ExistingJobStatus, Message, ErrorURL, FirstErrorMsg, TwoPhaseCommit string
	GroupCommit                                                                        bool
	NumberTotalRows, NumberLoadedRows, NumberFilteredRows, NumberUnselectedRows        int64
	LoadBytes                                                                          int64
}

func (r *rig) request(method, path string, body io.Reader, headers ...string) *http.Request {
	r.t.Helper()
	req, err := http.NewRequestWithContext(r.t.Context(), method, "http://"+r.addr+path, body)
	if err != nil {
		r.t.Fatal(err)
	}
	req.SetBasicAuth("root", "")
	for i := 0; i+1 < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	return req
}
